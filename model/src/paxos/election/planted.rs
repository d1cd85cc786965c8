//! The planted livelocks. Jensen, Howard and Mortier describe both.

/// A planted defect. The ids are those of the table in [`crate::paxos`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Defect {
    /// There is no quorum check: a leader steps down only if it learns of a higher ballot.
    P39,
    /// There are no pre-votes: a replica campaigns whenever it has lost contact.
    P41,
}
