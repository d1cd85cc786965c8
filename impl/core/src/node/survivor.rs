//! The newest state that the remaining disks of a cluster can give, once no majority is sound.

use super::entry::Entry;
use super::history::History;
use super::snapshot::Chunk;
use super::state::State;
use crate::lock::Zxid;
use crate::paxos::{self, Slot};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// What one node knows beside its state: the history that led there, and the entries that it has stored but not executed.
///
/// Such an entry may have been acknowledged. If several nodes have one for a slot, that of the highest ballot counts, as in an election.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Survivor {
    zxid: Zxid,
    applied: Slot,
    history: History,
    configuration: u64,
    votes: BTreeMap<Slot, paxos::Entry<Entry>>,
}

impl Survivor {
    /// Describes a node whose `state` has every entry that its `log` records as chosen. The log belongs to this `configuration`.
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

    /// The zxid of its state.
    pub fn zxid(&self) -> Zxid {
        self.zxid
    }

    /// The number of its entries that are not known to be chosen.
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

    /// Adds the entries of another node of the cluster that continue this history.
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

    /// Executes the entries on this node's state, up to the first gap. Returns the number of entries behind that gap: without their
    /// predecessors they would give a state that no client has seen.
    pub fn complete(&self, state: &mut State) -> usize {
        // A stop entry ends its configuration, whose later entries never execute.
        while state.configuration() <= self.configuration {
            let Some(vote) = self.votes.get(&state.applied()) else {
                return self.votes.range(state.applied()..).count();
            };
            state.apply(&vote.value);
        }
        0
    }
}
