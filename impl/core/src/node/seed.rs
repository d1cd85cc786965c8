//! The initial state of a cluster that is restored from a backup, or imports the tree of another system.

use super::durable::{Checkpoint, Write};
use super::identity::{AclEntry, stored_acl};
use super::operation::CONFIG;
use super::snapshot::Chunk;
use super::state::State;
use crate::lock::{self, Grant, Holder, Kind, Path, Tree, Zxid};
use crate::pages::Pages;
use crate::paxos::{self, Snapshot};
use quorate_machine::Replicated;

/// The highest zxid at which a restored or imported cluster may start. Clients read zxids as signed 64-bit
/// numbers, so this leaves room for the log to grow.
const MAX_ZXID: u64 = 1 << 62;

/// The initial state of a new cluster. It keeps the data of its source, but not the source's sessions,
/// leaders or members.
///
/// ```
/// use quorate_core::node::{Seed, State};
///
/// let backup = State::default().to_snapshot();
/// let seed = Seed::restored(&State::from_snapshot(&backup).unwrap(), 1000).unwrap();
/// assert_eq!(seed.state().zxid().0, 1000);
/// ```
///
/// Paxos treats the seed as the result of slot 0, and never compares the seeds of different nodes. So the
/// calling program must ensure that nodes vote together only if they all have the same seed. The same
/// arguments always produce the same snapshot chunks.
#[derive(Clone, Debug)]
pub struct Seed(State);

/// The reason why data cannot seed a cluster.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SeedError {
    /// The jump (the amount added to the source's last zxid) is 0, or would raise the zxid above 2^62.
    #[error("the zxid jump must be at least 1, and lead to a zxid of at most 2^62")]
    Jump,
    /// The parent of this znode is missing or ephemeral.
    #[error("the node {0:?} has no parent")]
    Orphan(Path),
    /// This znode was changed at a zxid later than the source's last zxid.
    #[error("the node {0:?} was changed after the last transaction, so transactions are missing")]
    Ahead(Path),
    /// The root is not persistent, or a counter is out of range.
    #[error("the nodes do not form a valid tree")]
    Invalid,
}

impl Seed {
    /// Builds a seed from the state `old` of a backup, with a zxid that is `jump` higher. All sessions end at
    /// the new zxid, and all servers are removed from the catalog.
    ///
    /// # Errors
    /// If the jump is out of range.
    pub fn restored(old: &State, jump: u64) -> Result<Seed, SeedError> {
        let nodes =
            old.tree.nodes().map(|(path, node)| (path.clone(), node.clone(), old.null_data.contains(path)));
        let Seed(mut state) = Seed::imported(nodes.collect(), old.zxid(), jump)?;
        state.catalog = old.catalog.restored(state.zxid().0);
        Ok(Seed(state))
    }

    /// Builds a seed from the znodes of a tree whose last zxid is `last`. The flag beside each znode says
    /// whether its data is null. Child counts are recomputed. The new cluster's zxids begin at `last + jump`.
    ///
    /// Ephemeral znodes are deleted. `/zookeeper/config` is emptied, because clients would otherwise connect
    /// to the old servers that it lists.
    ///
    /// # Errors
    /// If the jump is out of range, or the znodes do not form a valid tree as of the zxid `last`.
    pub fn imported(all: Vec<(Path, lock::Node, bool)>, last: Zxid, jump: u64) -> Result<Seed, SeedError> {
        let zxid = match last.0.checked_add(jump) {
            Some(zxid) if jump > 0 && zxid <= MAX_ZXID => Zxid(zxid),
            _ => return Err(SeedError::Jump),
        };

        let mut state = State::after_first_slot(zxid);
        // The initial tree has the root and ZooKeeper's reserved znodes, none with null data.
        let reserved = state.tree.nodes().map(|(path, node)| (path.clone(), node.clone(), false));
        let mut all: Vec<_> = all.into_iter().chain(reserved).collect();

        // Sorting puts parents before their children. The sort is stable, so if a path occurs twice,
        // deduplication keeps the imported znode and drops the built-in znode.
        all.sort_by(|(path, ..), (other, ..)| path.cmp(other));
        all.dedup_by(|(path, ..), (other, ..)| path == other);

        let mut nodes = Pages::default();
        for (path, mut node, is_null) in all {
            if node.created.max(node.changed).max(node.children_changed) > last {
                return Err(SeedError::Ahead(path));
            }

            // Dropping an ephemeral znode counts as a change of its parent's children at the new zxid.
            let is_kept = !matches!(node.kind, Kind::Ephemeral(_));
            let update_parent = |parent: &mut lock::Node| {
                if is_kept {
                    parent.children += 1;
                } else {
                    parent.children_changed = zxid;
                }
            };
            if path.as_str() != "/" {
                // Look up the parent's entry by its path, and update it.
                let updated = nodes.update_at(|other: &Path| other.order(path.parent()), update_parent);
                if updated.is_none() {
                    return Err(SeedError::Orphan(path));
                }
            }

            if path.as_str() == CONFIG {
                node.data = Vec::new().into();
            } else if is_kept && is_null {
                state.null_data.insert(path.clone(), ());
            }

            if is_kept {
                // The child count starts at 0, and is incremented as the loop reaches each child.
                nodes.insert(path, lock::Node { children: 0, ..node });
            }
        }

        // Restoring the tree from chunks validates it, and builds its indexes.
        let head = Tree::chunk(&state.tree, 0);
        let pages = (0..nodes.pages()).filter_map(|index| nodes.page(index)).map(lock::Chunk::Nodes);
        let chunks: Vec<_> = std::iter::once(head).chain(pages).collect();
        state.tree = Tree::restore(&chunks).ok_or(SeedError::Invalid)?;
        Ok(Seed(state))
    }

    /// The state with which the new cluster starts.
    pub fn state(&self) -> &State {
        &self.0
    }

    /// The records that initialize a new disk with this seed: the chunks of a snapshot, and the checkpoint to
    /// write after them. `epoch` becomes the disk's unique id.
    ///
    /// # Panics
    /// If `epoch` is 0.
    pub fn records(&self, epoch: u64) -> (Vec<Write>, Write) {
        let state = self.state();
        let upto = state.applied();
        let count = state.chunks();

        let mut disk = paxos::Durable::blank(epoch);
        let mut chunks = Vec::new();
        for index in 0..count {
            let write = paxos::Write::Chunk { upto, at: index, of: count, chunk: state.chunk(index) };
            disk.apply(&write);
            chunks.push(Write::Log(write));
        }
        disk.apply(&paxos::Write::Snapshot { upto, cut: upto });

        let starts = 0;
        let checkpoint = Write::Checkpoint(Box::new(Checkpoint::of(&disk, starts)));
        (chunks, checkpoint)
    }
}

impl State {
    /// Returns a snapshot of the state. Its chunks share memory with the state.
    pub fn to_snapshot(&self) -> Snapshot<Chunk> {
        let chunks = (0..self.chunks()).map(|index| self.chunk(index)).collect();
        Snapshot { upto: self.applied(), chunks }
    }

    /// The inverse of [`State::to_snapshot`]; `None` if the chunks are incomplete or contradict each other.
    pub fn from_snapshot(snapshot: &Snapshot<Chunk>) -> Option<State> {
        State::restore(snapshot)
    }

    /// Replaces the password of every session by zeros. A backup needs none, because a [`Seed`] has no sessions.
    #[doc(hidden)]
    pub fn erase_passwords(&mut self) {
        self.tree.erase_passwords();
    }
}

impl AclEntry {
    /// Converts this ACL entry to the form that the tree stores; `None` unless it is a valid entry of the
    /// scheme `world`, `digest`, `ip`, `sasl` or `x509`.
    pub fn to_grant(&self) -> Option<Grant> {
        let grants = stored_acl(std::slice::from_ref(self));
        grants.iter().find(|grant| grant.to != Holder::Caller).cloned()
    }
}
