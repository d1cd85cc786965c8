//! What a node keeps of its earlier disks, so that a [disk fault](crate::world::DiskFaults) can bring one back.
//!
//! Its size depends on the budgets, and not on the length of a run.

use crate::world::cache::interner::{Interner, Part};
use crate::world::{Renaming, Shared, Symmetric};
use quorate_machine::Machine;
use std::collections::VecDeque;
use std::hash::{Hash, Hasher};
use std::panic::UnwindSafe;

pub(crate) type SharedDisk<M> = Shared<<M as Machine>::Durable>;

/// The newest synced writes, oldest first, and the disk before them.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Tail<M: Machine> {
    pub(crate) base: SharedDisk<M>,
    pub(crate) writes: VecDeque<M::Write>,
}

/// A copy of a disk. It can be truncated after it is restored, so it has its own tail.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct DiskCopy<M: Machine> {
    pub(crate) disk: SharedDisk<M>,
    pub(crate) tail: Option<Tail<M>>,
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Past<M: Machine> {
    pub(crate) tail: Option<Tail<M>>,
    pub(crate) copies: Vec<Shared<DiskCopy<M>>>,
    /// The number of each fault that the node has had.
    pub(crate) truncations: u8,
    pub(crate) reverts: u8,
    pub(crate) clones: u8,
    /// With a codec: the disk that the last rollback left. The bytes of the log begin there.
    pub(crate) log_base: Option<SharedDisk<M>>,
    /// The disk and the past after the rollback that is being computed. `None` in every state of a run.
    pub(crate) pending: Option<(SharedDisk<M>, DiskPast<M>)>,
}

impl<M: Machine> Default for Past<M> {
    fn default() -> Self {
        Past {
            tail: None,
            copies: Vec::new(),
            truncations: 0,
            reverts: 0,
            clones: 0,
            log_base: None,
            pending: None,
        }
    }
}

/// The past of a node's disk; `None` if it is empty, so that it adds nothing to the hash of a plain node.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct DiskPast<M: Machine>(Option<Shared<Past<M>>>);

// A past is replaced and never changed in place, so a panic leaves it whole. It must add no bound to the public `Node`.
impl<M: Machine> UnwindSafe for DiskPast<M> {}

impl<M: Machine + Hash> Hash for DiskPast<M> {
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        if let Some(past) = &self.0 {
            past.hash(state);
        }
    }
}

impl<M: Machine> DiskPast<M> {
    pub(crate) const EMPTY: Self = DiskPast(None);

    pub(crate) fn get(&self) -> Option<&Past<M>> {
        self.0.as_deref()
    }

    pub(crate) fn copies(&self) -> &[Shared<DiskCopy<M>>] {
        self.get().map_or(&[], |past| &past.copies)
    }

    pub(crate) fn tail(&self) -> Option<&Tail<M>> {
        self.get()?.tail.as_ref()
    }

    pub(crate) fn pending(&self) -> Option<&(SharedDisk<M>, DiskPast<M>)> {
        self.get()?.pending.as_ref()
    }
}

impl<M: Machine + Clone + Eq + Hash> DiskPast<M> {
    pub(crate) fn edit(&mut self, interner: &Interner, edit: &dyn Fn(&mut Past<M>)) {
        let mut past = self.get().cloned().unwrap_or_default();
        edit(&mut past);
        self.0 = (past != Past::default()).then(|| Shared::wrap(past, interner.is_digested));
    }
}

impl<M: Machine> Tail<M> {
    /// Moves all but the newest `length` writes into the base.
    pub(crate) fn shorten(
        &mut self,
        length: usize,
        persist: fn(&mut M::Durable, &M::Write),
        interner: &Interner,
    ) {
        let excess = self.writes.len().saturating_sub(length);
        if excess == 0 {
            return;
        }

        let mut base = M::Durable::clone(&self.base);
        for write in self.writes.drain(..excess) {
            persist(&mut base, &write);
        }
        self.base = interner.share(Part::Disk, base);
    }
}

impl<M: Symmetric + Clone + Hash> DiskPast<M> {
    /// This past, with the node ids permuted by `ids`.
    pub(crate) fn renamed(&self, ids: &Renaming) -> Self {
        let Some(past) = self.get() else { return DiskPast::EMPTY };
        let rename_disk = |disk: &SharedDisk<M>| {
            let mut disk = M::Durable::clone(disk);
            M::rename_durable(&mut disk, ids);
            Shared::new(disk)
        };
        let rename_tail = |tail: &Tail<M>| {
            let mut writes = tail.writes.clone();
            for write in &mut writes {
                M::rename_write(write, ids);
            }
            Tail { base: rename_disk(&tail.base), writes }
        };
        let rename_copy = |copy: &Shared<DiskCopy<M>>| {
            Shared::new(DiskCopy { disk: rename_disk(&copy.disk), tail: copy.tail.as_ref().map(rename_tail) })
        };

        DiskPast(Some(Shared::new(Past {
            tail: past.tail.as_ref().map(rename_tail),
            copies: past.copies.iter().map(rename_copy).collect(),
            log_base: past.log_base.as_ref().map(rename_disk),
            pending: None,
            ..*past
        })))
    }
}
