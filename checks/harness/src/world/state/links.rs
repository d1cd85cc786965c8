//! The one-way links that have failed.

use crate::world::Renaming;
use quorate_machine::NodeId;
use serde::{Serialize, Serializer};
use std::fmt;

/// The set of failed one-way links. A failed link blocks messages from one replica to another, but not the
/// reverse direction. So connectivity can be partial: a replica may receive but not send, or two replicas may
/// reach a third but not each other. Covers the replicas `0..`[`Links::REPLICAS`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Links {
    /// For each sender, a bit for each receiver.
    failed: [u32; Links::REPLICAS as usize],
}

impl Links {
    /// Every link works.
    pub const NONE: Links = Links { failed: [0; _] };

    /// The maximum number of replicas in a scope with link failures.
    pub const REPLICAS: u16 = 32;

    /// Every link of a network of `replicas` nodes.
    pub fn all(replicas: u16) -> impl Iterator<Item = (NodeId, NodeId)> {
        let ids = move || (0..replicas).map(NodeId);
        ids().flat_map(move |from| ids().map(move |to| (from, to))).filter(|(from, to)| from != to)
    }

    /// Whether every link works.
    #[inline]
    pub fn is_none(&self) -> bool {
        *self == Links::NONE
    }

    /// Whether the link from `from` to `to` has failed.
    #[inline]
    pub fn is_down(&self, from: NodeId, to: NodeId) -> bool {
        from.0.max(to.0) < Links::REPLICAS && (self.failed[usize::from(from.0)] >> to.0) & 1 == 1
    }

    /// Returns this set with the link from `from` to `to` added, unless one of them is beyond [`Links::REPLICAS`].
    #[must_use]
    pub fn with(mut self, from: NodeId, to: NodeId) -> Links {
        if from.0.max(to.0) < Links::REPLICAS {
            self.failed[usize::from(from.0)] |= 1 << to.0;
        }
        self
    }

    /// These failed links, with the node ids permuted by `ids`.
    pub(crate) fn renamed(&self, ids: &Renaming) -> Links {
        self.pairs().fold(Links::NONE, |renamed, (from, to)| renamed.with(ids.of(from), ids.of(to)))
    }

    /// The sender and the receiver of each failed link.
    fn pairs(&self) -> impl Iterator<Item = (NodeId, NodeId)> {
        let ids = || (0..Links::REPLICAS).map(NodeId);
        let senders = ids().filter(|from| self.failed[usize::from(from.0)] != 0);
        senders
            .flat_map(move |from| ids().map(move |to| (from, to)))
            .filter(|(from, to)| self.is_down(*from, *to))
    }

    /// The form in stored traces, a byte for each sender; `None` unless the links are among the first eight replicas.
    fn as_word(&self) -> Option<u64> {
        self.pairs().map(|(from, to)| (from.0.max(to.0) < 8).then(|| 1 << (from.0 * 8 + to.0))).sum()
    }
}

impl fmt::Debug for Links {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.as_word() {
            Some(word) => f.debug_tuple("Links").field(&word).finish(),
            None => f.debug_tuple("Links").field(&Vec::from_iter(self.pairs())).finish(),
        }
    }
}

impl Serialize for Links {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.as_word() {
            Some(word) => serializer.serialize_u64(word),
            None => Vec::from_iter(self.pairs()).serialize(serializer),
        }
    }
}
