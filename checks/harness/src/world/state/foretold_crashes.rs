//! The crashes that an initial state assigns to each replica.

use quorate_machine::NodeId;
use serde::ser::{Serialize, SerializeTuple, Serializer};
use std::fmt;

/// The maximum number of replicas in a scope that chooses its crashes in advance
/// ([`Scope::foretold`](crate::world::Scope::foretold)).
pub const MAX_PROPHECY_REPLICAS: usize = 16;

/// Up to this many replicas have a byte each. More of them have four bits each, since every step copies the budgets.
const BYTES: usize = MAX_PROPHECY_REPLICAS / 2;

/// A budget of crashes for each replica.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ForetoldCrashes {
    is_packed: bool,
    bytes: [u8; BYTES],
}

impl ForetoldCrashes {
    /// No crashes, for a scope of this many replicas.
    pub(crate) fn none(replicas: u16) -> Self {
        ForetoldCrashes { is_packed: usize::from(replicas) > BYTES, bytes: [0; BYTES] }
    }

    /// The largest budget that a replica can have.
    #[inline]
    pub(crate) fn capacity(self) -> u8 {
        if self.is_packed { 0xf } else { u8::MAX }
    }

    /// How many crashes of replica `id` may still happen.
    #[inline]
    pub fn of(self, id: NodeId) -> u8 {
        let (index, shift) = self.position(id);
        (self.bytes[index] >> shift) & self.capacity()
    }

    /// These budgets, with `crashes` for the replica `id`.
    pub(crate) fn with(mut self, id: NodeId, crashes: u8) -> Self {
        let (index, shift) = self.position(id);
        self.bytes[index] = (self.bytes[index] & !(self.capacity() << shift)) | (crashes << shift);
        self
    }

    /// The budgets by id.
    pub(crate) fn counts(self) -> impl ExactSizeIterator<Item = u8> {
        let replicas = if self.is_packed { MAX_PROPHECY_REPLICAS } else { BYTES };
        (0..replicas as u16).map(move |id| self.of(NodeId(id)))
    }

    /// The byte of a replica, and its lowest bit there.
    #[inline]
    fn position(self, id: NodeId) -> (usize, u16) {
        if self.is_packed { (usize::from(id.0 / 2), id.0 % 2 * 4) } else { (usize::from(id.0), 0) }
    }
}

impl fmt::Debug for ForetoldCrashes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.counts()).finish()
    }
}

impl Serialize for ForetoldCrashes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let counts = self.counts();
        let mut tuple = serializer.serialize_tuple(counts.len())?;
        for count in counts {
            tuple.serialize_element(&count)?;
        }
        tuple.end()
    }
}
