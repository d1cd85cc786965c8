//! Makes the timer expiries of a deposed leader ineffective. The leader times each server's heartbeats, and
//! proposes an expiry to mark a silent server as failed. A new leader may since have received a heartbeat from
//! that server, so the old leader's expiry must be ignored.
//!
//! [`Operation::Elapse`] carries no ballot, so stale expiries are rejected by the rule that deduplicates
//! commands. Each command carries its proposer's *start number*, which normally counts process starts. Once a
//! command is executed, the state machine ignores that proposer's commands with lower start numbers. Older
//! releases follow this rule too, so the mechanism also works during a rolling upgrade.
//!
//! All leaders propose expiries under one shared proposer id, and each uses its term number as the start
//! number. A leader opens its term with an empty transaction, and runs timers only after that transaction is
//! executed. Every later leader then picks a higher term number.

use crate::catalog::Operation;
use crate::node::State;
use crate::node::entry::{Command, EntryKind, Proposal, ProposerId};
use crate::paxos::Ballot;
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// The template for the proposer id under which a leader proposes timer expiries. Each leader copies it, and
/// sets the field `start` to its own term number. The node id `u16::MAX` belongs to no real member. Log
/// entries contain this id, so it must not change.
const PROPOSER: ProposerId = ProposerId { node: NodeId(u16::MAX), disk: 0, start: 0 };

/// Identifies a leader's term by the configuration number and the leader's ballot.
pub(super) type Leadership = (u64, Ballot);

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Term {
    pub(super) leadership: Leadership,
    pub(super) number: u32,
    next_sequence: u64,
    /// The proposals that the local replica has not accepted yet. They are dropped when the term ends, and
    /// never forwarded to another leader.
    queue: VecDeque<Proposal>,
}

impl Term {
    /// Creates a term whose number is one above the newest term recorded in `state`.
    pub(super) fn new(leadership: Leadership, state: &State) -> Term {
        Term { leadership, number: state.timer_term() + 1, next_sequence: 0, queue: VecDeque::new() }
    }

    /// Proposes the empty transaction that records this term's number in the log, unless it was already
    /// proposed. Once that transaction is executed, timer expiries from earlier terms are ignored.
    pub(super) fn open(&mut self) {
        if self.next_sequence == 0 {
            self.propose(Vec::new());
        }
    }

    pub(super) fn propose(&mut self, operations: Vec<Operation>) {
        self.queue.push_back(Proposal {
            proposer: ProposerId { start: self.number, ..PROPOSER },
            sequence: self.next_sequence,
            command: Command::Catalog(operations.into()).into(),
        });
        self.next_sequence += 1;
    }

    /// Passes the queued entries to `submit` in order, and stops when `submit` returns false.
    pub(super) fn flush(&mut self, at_ms: u64, mut submit: impl FnMut(EntryKind) -> bool) {
        while let Some(proposal) = self.queue.front().cloned()
            && submit(EntryKind::Client { proposal, at_ms })
        {
            self.queue.pop_front();
        }
    }
}

impl State {
    /// The term number of the newest leader that has taken over the catalog's timers; 0 if no leader has.
    #[doc(hidden)]
    pub fn timer_term(&self) -> u32 {
        self.newest_start_of(PROPOSER)
    }
}
