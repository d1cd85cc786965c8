//! The planted livelock.

/// A planted defect. The ids are those of the table in [`crate::paxos`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Defect {
    /// There is no stable leader: both proposers retry whenever they are rejected. *Paxos Made Simple* §2.4.
    P29,
}
