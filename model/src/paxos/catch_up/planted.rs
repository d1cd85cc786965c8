//! The planted livelocks.

/// A planted defect. The ids are those of the table in [`crate::paxos`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Defect {
    /// The leader answers a request for compacted slots with nothing, instead of a snapshot.
    P35,
    /// The leader keeps only its newest snapshot, so each new one restarts the transfer.
    P37,
}
