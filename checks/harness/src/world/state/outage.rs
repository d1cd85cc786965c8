//! The partition and the failed links of a world.

use crate::world::{Links, Partition, Renaming};

/// What blocks messages now. Most worlds have none, and then pay only for a null pointer.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Outage {
    pub(crate) split: Partition,
    pub(crate) down: Links,
}

impl Outage {
    /// This outage, with the node ids permuted by `ids`.
    pub(crate) fn renamed(&self, ids: &Renaming) -> Outage {
        Outage { split: self.split.renamed(ids), down: self.down.renamed(ids) }
    }
}
