//! Disaster recovery: reconstructs the newest possible state from the surviving disks, after a cluster has
//! lost a majority of its disks.

use super::entry::Entry;
use super::history::History;
use super::snapshot::Chunk;
use super::state::State;
use crate::lock::Zxid;
use crate::paxos::{self, Slot};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The recovery data of one surviving node: the hash of its executed history, and the entries that it has
/// stored but not executed.
///
/// An unexecuted entry may already have been acknowledged to a client. If several nodes have an entry for the
/// same slot, the one with the highest ballot wins, as in a Paxos election.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Survivor {
    zxid: Zxid,
    applied: Slot,
    history: History,
    configuration: u64,
    votes: BTreeMap<Slot, paxos::Entry<Entry>>,
}

impl Survivor {
    /// Collects a node's recovery data. `state` must reflect every entry that `log` records as chosen, and
    /// `configuration` is the number of the configuration that `log` belongs to.
    pub fn new(state: &State, log: &paxos::Durable<Entry, Chunk>, configuration: u64) -> Survivor {
        let slots = (state.applied().0..log.end().0).map(Slot);
        Survivor {
            zxid: state.zxid(),
            applied: state.applied(),
            history: state.history.clone(),
            configuration,
            votes: slots.filter_map(|slot| Some((slot, log.entry(slot)?))).collect(),
        }
    }

    /// The zxid of the node's last executed entry.
    pub fn zxid(&self) -> Zxid {
        self.zxid
    }

    /// The number of stored entries that are not known to be chosen.
    pub fn unconfirmed(&self) -> usize {
        self.votes.len()
    }

    /// Whether two nodes of one cluster have executed different entries.
    pub fn differs_from(&self, other: &Survivor) -> bool {
        if self.applied == other.applied {
            return self.history.hash != other.history.hash;
        }

        let (earlier, later) = if self.applied < other.applied { (self, other) } else { (other, self) };
        later.history.contradicts(&earlier.history.position(earlier.applied))
    }

    /// Merges the unexecuted entries of another node into this node's entries, keeping the highest ballot for
    /// each slot. Does nothing if the two nodes have different configurations or histories.
    pub fn merge(&mut self, other: &Survivor) {
        if self.configuration != other.configuration || self.differs_from(other) {
            return;
        }

        for (slot, vote) in other.votes.range(self.applied..) {
            if self.votes.get(slot).is_none_or(|known| known.ballot < vote.ballot) {
                self.votes.insert(*slot, vote.clone());
            }
        }
    }

    /// Executes on `state` the stored entries that are not known to be chosen, up to the first missing slot.
    /// Returns the number of entries after that gap. Those entries are skipped, because executing them
    /// without their predecessors would produce a state that never existed.
    pub fn complete(&self, state: &mut State) -> usize {
        // End the loop after a stop entry (a membership change). Entries that the old configuration accepted
        // after its stop entry must never execute.
        while state.configuration() <= self.configuration {
            let Some(vote) = self.votes.get(&state.applied()) else {
                return self.votes.range(state.applied()..).count();
            };
            state.apply(&vote.value);
        }
        0
    }
}
