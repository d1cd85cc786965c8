//! The crashes that an initial state assigns to each replica.

use quorate_machine::NodeId;
use serde::ser::{Serialize, SerializeTuple, Serializer};
use std::fmt;

/// The maximum number of replicas in a scope that chooses its crashes in advance
/// ([`Scope::foretold`](crate::world::Scope::foretold)).
pub const MAX_PROPHECY_REPLICAS: usize = 16;

/// The maximum number of crashes in such a scope.
pub(crate) const MAX_FORETOLD_CRASHES: u8 = 15;

/// A budget of crashes for each replica. Each takes four bits, since every step copies them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct ForetoldCrashes([u8; MAX_PROPHECY_REPLICAS / 2]);

impl ForetoldCrashes {
    /// How many crashes of replica `id` may still happen.
    #[inline]
    pub fn of(self, id: NodeId) -> u8 {
        let (index, shift) = position(id);
        (self.0[index] >> shift) & MAX_FORETOLD_CRASHES
    }

    /// These budgets, with `crashes` for the replica `id`.
    pub(crate) fn with(mut self, id: NodeId, crashes: u8) -> Self {
        let (index, shift) = position(id);
        self.0[index] = (self.0[index] & !(MAX_FORETOLD_CRASHES << shift)) | (crashes << shift);
        self
    }

    /// The budgets by id. Those beyond the first eight are left out if they are all 0, as in stored traces.
    pub(crate) fn counts(self) -> Vec<u8> {
        let mut counts = Vec::from_iter((0..MAX_PROPHECY_REPLICAS as u16).map(|id| self.of(NodeId(id))));
        if counts[8..].iter().all(|count| *count == 0) {
            counts.truncate(8);
        }
        counts
    }
}

/// The byte of a replica, and its lowest bit there. The first replica has the highest bits, so that budgets sort as lists do.
#[inline]
fn position(id: NodeId) -> (usize, u32) {
    (usize::from(id.0 / 2), if id.0.is_multiple_of(2) { 4 } else { 0 })
}

impl fmt::Debug for ForetoldCrashes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.counts().fmt(f)
    }
}

impl Serialize for ForetoldCrashes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let counts = self.counts();
        let mut tuple = serializer.serialize_tuple(counts.len())?;
        for count in &counts {
            tuple.serialize_element(count)?;
        }
        tuple.end()
    }
}
