//! The planted livelocks.

/// A planted defect. The ids are those of the table in [`crate::paxos`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Defect {
    /// A new leader does not fill the holes, so nothing above them is executed. *Paxos Made Simple* §3.
    P17,
    /// A follower ignores a proposal that it has already voted for, so a lost acknowledgement is never repeated.
    P31,
    /// The leader ignores a retry of an executed command as a duplicate, so a lost reply is never repeated.
    P33,
}
