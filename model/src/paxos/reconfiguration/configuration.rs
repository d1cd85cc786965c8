//! The voters of an instance of Paxos.

use serde::Serialize;
use std::sync::Arc;

/// A node and one of its disks, which are numbered from 0.
pub type Voter = (usize, u8);

/// The voters of one instance of Paxos.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize)]
pub struct Configuration {
    pub(super) number: usize,
    pub(super) voters: Arc<[Voter]>,
}

impl Configuration {
    /// The configuration after `number` changes.
    pub fn new(number: usize, voters: impl IntoIterator<Item = Voter>) -> Configuration {
        Configuration { number, voters: voters.into_iter().collect() }
    }
}
