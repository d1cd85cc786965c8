//! Keeps large data from flooding a link. `../transit.rs` has the rule for retransmissions.

use super::message::Data;
use crate::paxos::Ballot;
use crate::paxos::forwarder::Propose;
use crate::paxos::server::clients::{ClientId, CommandId};
use crate::paxos::transit::{Lane, Lanes};
use quorate_machine::{RequestId, Weigh};
use serde::Serialize;
use std::collections::{BTreeMap, VecDeque};

/// The data in transit to one peer.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(super) struct Transit {
    pub(super) log: Lanes,
    /// The sequence numbers of forwarded commands.
    commands: Lane,
    /// The configuration, the leader's ballot and the session for which those were sent.
    term: Option<(u64, Ballot, ClientId)>,
}

impl Transit {
    pub(super) fn lane(&mut self, data: Data) -> &mut Lane {
        match data {
            Data::Entries => &mut self.log.entries,
            Data::Chunks => &mut self.log.chunks,
            Data::Commands => &mut self.commands,
        }
    }

    /// Whether to forward this command to the leader of `ballot`.
    pub(super) fn admit_command(&mut self, configuration: u64, ballot: Ballot, stamp: &CommandId) -> bool {
        let term = (configuration, ballot, stamp.client);
        if self.term.replace(term) != Some(term) {
            self.commands.clear();
        }
        self.commands.admit(stamp.sequence.0..stamp.sequence.0 + 1)
    }
}

/// Commands up to this weight are not counted. The client table's pipeline limits them.
const LIGHT: u64 = 1 << 10;

/// Limits the weight of the commands that a member has in flight, since votes and heartbeats queue behind them.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub(super) struct Window<C> {
    /// A single command may exceed it, and 0 means no limit.
    limit: u64,
    in_flight: BTreeMap<RequestId, u64>,
    /// The sum of `in_flight`.
    weight: u64,
    queue: VecDeque<(RequestId, Propose<C>)>,
}

impl<C: Weigh> Window<C> {
    pub(super) fn new(limit: u32) -> Self {
        Window { limit: limit.into(), in_flight: BTreeMap::new(), weight: 0, queue: VecDeque::new() }
    }

    pub(super) fn queued(&self) -> usize {
        self.queue.len()
    }

    pub(super) fn push(&mut self, id: RequestId, request: Propose<C>) {
        self.queue.push_back((id, request));
    }

    /// The oldest queued request, if it fits.
    pub(super) fn pop(&mut self) -> Option<(RequestId, Propose<C>)> {
        let (id, request) = self.queue.front()?;
        let weight = request.command.weight();
        if self.limit > 0 && weight > LIGHT {
            if self.weight > 0 && self.weight + weight > self.limit {
                return None;
            }
            self.in_flight.insert(*id, weight);
            self.weight += weight;
        }
        self.queue.pop_front()
    }

    pub(super) fn note_response(&mut self, id: RequestId) {
        self.weight -= self.in_flight.remove(&id).unwrap_or(0);
    }
}
