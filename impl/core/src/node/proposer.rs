//! Gets this node's commands into the log: in order, each once, whoever leads.
//!
//! Commands are numbered, and the state executes one only directly after its predecessor. So the proposer may forward everything that is
//! not yet executed again at any time. It does so for each new leader, and when nothing has been executed for a while. The node learns each
//! result by executing the entry itself, so no reply is stored or sent.
//!
//! `pending` has the commands not yet executed, and `first` is the sequence number of the oldest. The first
//! `forwarded` of them were sent to the leader; `rewind` makes them count as unsent. `stalled` counts the ticks
//! without progress.

use super::entry::{Command, Entry, EntryKind, Proposal, ProposerId};
use super::{Config, Node, message::Peer};
use crate::catalog::{Operation, Transaction};
use crate::paxos::Value;
use quorate_machine::{Connection, Effects, NodeId, Weigh};
use serde::{Deserialize, Serialize};
use std::{collections::VecDeque, sync::Arc};

/// The interval between two retries doubles at most this many times.
const MAX_DOUBLINGS: u32 = 3;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Proposer {
    pub(super) id: ProposerId,
    /// The sequence number of the first pending command.
    first: u64,
    /// The commands that are not yet executed, each with the connection that waits for it.
    pending: VecDeque<(Connection, Arc<Command>)>,
    /// How many of them were forwarded since the last retry, and their weight.
    forwarded: usize,
    forwarded_bytes: u64,
    /// The ticks since the last progress or retry, and the retries since the last progress.
    stalled: u32,
    retries: u32,
    /// The weight of the pending commands.
    #[serde(default)]
    pub(super) pending_bytes: u64,
    /// See [`Node::disk_limit`].
    #[serde(default)]
    pub(super) disk_limit: Option<u64>,
}

impl Proposer {
    pub(super) fn new(id: ProposerId) -> Proposer {
        Proposer {
            id,
            first: 0,
            pending: VecDeque::new(),
            forwarded: 0,
            forwarded_bytes: 0,
            stalled: 0,
            retries: 0,
            pending_bytes: 0,
            disk_limit: None,
        }
    }

    pub(super) fn len(&self) -> usize {
        self.pending.len()
    }

    /// The operations of the catalog that are not yet executed.
    pub(super) fn catalog_operations(&self) -> impl Iterator<Item = &Operation> {
        self.pending.iter().flat_map(|(_, command)| match &**command {
            Command::Catalog(transaction) => &transaction.operations[..],
            _ => &[],
        })
    }

    /// Takes the oldest command of an agent that has no log, and proposes only transactions.
    pub(super) fn take_transaction(&mut self) -> Option<(Connection, Transaction)> {
        let (connection, command) = self.pending.pop_front()?;
        self.pending_bytes -= command.weight();
        let Command::Catalog(transaction) = Arc::unwrap_or_clone(command) else { return None };
        Some((connection, transaction))
    }

    /// The sequence numbers of the pending commands.
    pub(super) fn sequences(&self) -> impl Iterator<Item = u64> {
        (self.first..).take(self.pending.len())
    }

    pub(super) fn propose(&mut self, connection: Connection, command: Command) {
        self.pending_bytes += command.weight();
        self.pending.push_back((connection, Arc::new(command)));
    }

    /// Forwards the commands that fit into the window.
    pub(super) fn forward(&mut self, leader: Option<NodeId>, config: &Config, effects: &mut Effects<Node>) {
        let Some(leader) = leader else { return };

        while let Some((_, command)) = self.pending.get(self.forwarded) {
            let bytes = self.forwarded_bytes + command.weight();
            let is_full = self.forwarded >= config.window as usize || bytes > config.window_bytes.into();
            // A command that is larger than the whole window is sent alone.
            if is_full && self.forwarded > 0 {
                return;
            }

            let sequence = self.first + self.forwarded as u64;
            let proposal = Proposal { proposer: self.id, sequence, command: Arc::clone(command) };
            effects.send(leader, Peer::Forward(proposal).into());
            self.forwarded += 1;
            self.forwarded_bytes = bytes;
        }
    }

    /// Whether this run explains that the state expects the sequence number `next` from it after executing `value`. Otherwise the disk has
    /// forgotten a start, and the log has the commands of another run under this run's id or a later one.
    pub(super) fn accounts_for(&self, value: &Value<Entry>, next: Option<u64>) -> bool {
        if next == Some(self.first) {
            return true;
        }

        let Value::Command(Entry(EntryKind::Client { proposal, .. })) = value else { return false };
        let is_oldest = self.pending.front().is_some_and(|(_, command)| *command == proposal.command);
        is_oldest && next == Some(self.first + 1)
    }

    /// Like [`Proposer::accounts_for`], for a snapshot or a peer's log, of which only the number of commands is known.
    pub(super) fn has_proposed(&self, next: Option<u64>) -> bool {
        next.is_some_and(|next| next <= self.first + self.pending.len() as u64)
    }

    /// Takes the oldest command if its sequence number is below `next`, which means that it was executed. Returns its connection.
    pub(super) fn settle(&mut self, next: u64) -> Option<Connection> {
        if self.first >= next {
            return None;
        }

        let (connection, command) = self.pending.pop_front()?;
        self.first += 1;
        // After a `rewind`, the command may not count as forwarded.
        if self.forwarded > 0 {
            self.forwarded -= 1;
            self.forwarded_bytes -= command.weight();
        }

        self.stalled = 0;
        self.retries = 0;
        self.pending_bytes -= command.weight();
        Some(connection)
    }

    /// Makes [`Proposer::forward`] begin again with the oldest command.
    pub(super) fn rewind(&mut self) {
        self.forwarded = 0;
        self.forwarded_bytes = 0;
        self.stalled = 0;
    }

    /// Retries if nothing was executed for long. Copies would keep a slow log slow, so the interval grows.
    pub(super) fn tick(&mut self, retry_ticks: u32) {
        if self.pending.is_empty() {
            return;
        }

        self.stalled += 1;
        if self.stalled >= retry_ticks.saturating_mul(1 << self.retries) {
            self.retries = MAX_DOUBLINGS.min(self.retries + 1);
            self.rewind();
        }
    }
}
