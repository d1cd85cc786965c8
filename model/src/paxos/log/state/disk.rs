//! Slow disks: writes become durable only when they are synced.

use super::{Acceptor, Ballot, Slot, State, Value};
use quorate_flat::{Map, Set};
use serde::{Deserialize, Serialize};

/// An acceptor's slow disk: the writes that are not durable yet, and the promises and votes that were sent.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Disk {
    /// The highest ballot that the acceptor has promised, synced or not. The acceptor checks messages against
    /// it.
    pub promised: Ballot,
    /// The votes that the acceptor has written but not synced.
    pub unsynced: Map<(Slot, Ballot), Value>,
    /// The promises and votes that the acceptor has sent.
    #[serde(rename = "told")]
    pub sent: Revealed,
    /// The ballot promised on disk at the acceptor's last restart, unless the acceptor had already voted at
    /// that ballot. Only the claim PX-R4 uses this field.
    pub promised_at_restart: Ballot,
}

/// Everything that the messages of one acceptor reveal: its promises (1b) and its votes (2b).
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Revealed {
    /// The highest promise that the acceptor has sent.
    pub promised: Ballot,
    /// The votes that the acceptor has sent.
    #[serde(with = "quorate_spec::set")]
    pub votes: Set<(Slot, Ballot)>,
}

impl State {
    /// Gives every acceptor an empty disk that must be synced.
    pub fn with_disks(mut self) -> Self {
        self.disks = vec![Disk::default(); self.promised.len()];
        self
    }

    /// The disk of `acceptor`, if disks are slow.
    pub fn disk(&self, acceptor: Acceptor) -> Option<&Disk> {
        self.disks.get(acceptor.0 as usize)
    }

    /// The highest ballot that `acceptor` has promised, synced or not. The acceptor checks messages against
    /// it.
    ///
    /// # Panics
    /// If there is no such acceptor.
    pub fn believed(&self, acceptor: Acceptor) -> Ballot {
        self.disk(acceptor).map_or(self.promised(acceptor), |disk| disk.promised)
    }

    /// Whether `acceptor` has voted in `slot` at `ballot`, synced or not.
    ///
    /// # Panics
    /// If there is no such acceptor.
    pub fn has_voted(&self, acceptor: Acceptor, slot: Slot, ballot: Ballot) -> bool {
        let unsynced = self.disk(acceptor).is_some_and(|disk| disk.unsynced.contains_key(&(slot, ballot)));
        unsynced || self.vote(acceptor, slot, ballot).is_some()
    }

    /// The highest promise that `acceptor` has sent.
    ///
    /// # Panics
    /// If there is no such acceptor.
    pub fn sent_promise(&self, acceptor: Acceptor) -> Ballot {
        self.disk(acceptor).map_or(self.promised(acceptor), |disk| disk.sent.promised)
    }

    /// Whether `acceptor` has sent a vote in `slot` at `ballot`.
    ///
    /// # Panics
    /// If there is no such acceptor.
    pub fn has_sent_vote(&self, acceptor: Acceptor, slot: Slot, ballot: Ballot) -> bool {
        match self.disk(acceptor) {
            Some(disk) => disk.sent.votes.contains(&(slot, ballot)),
            None => self.vote(acceptor, slot, ballot).is_some(),
        }
    }
}
