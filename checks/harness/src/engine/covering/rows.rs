//! Interns short lists of numbers, such as cores and sets of messages.

use foldhash::fast::FixedState;
use hashbrown::HashTable;
use std::hash::BuildHasher;

/// A row is its length, a note, and its numbers. Its id is its offset, so that one memory access reaches all three.
#[derive(Default)]
pub(super) struct Rows {
    cells: Vec<u32>,
    /// The hash and the id of each row.
    table: HashTable<(u32, u32)>,
}

#[inline]
fn spread(hash: u32) -> u64 {
    u64::from(hash).wrapping_mul(0x9e37_79b9_7f4a_7c15)
}

impl Rows {
    /// The id of `row`. A new row has the note 0.
    #[inline]
    pub(super) fn id(&mut self, row: &[u32]) -> u32 {
        let hash = FixedState::default().hash_one(row) as u32;
        let known = self.table.find(spread(hash), |(other, id)| *other == hash && self.get(*id) == row);
        if let Some((_, id)) = known {
            return *id;
        }

        let id = u32::try_from(self.cells.len()).expect("expected less than 16 GiB of states");
        self.cells.extend([row.len() as u32, 0]);
        self.cells.extend_from_slice(row);
        self.table.insert_unique(spread(hash), (hash, id), |(hash, _)| spread(*hash));
        id
    }

    #[inline]
    pub(super) fn get(&self, id: u32) -> &[u32] {
        let id = id as usize;
        &self.cells[id + 2..][..self.cells[id] as usize]
    }

    /// A number that the caller keeps with the row.
    #[inline]
    pub(super) fn note(&mut self, id: u32) -> &mut u32 {
        &mut self.cells[id as usize + 1]
    }

    pub(super) fn bytes(&self) -> u64 {
        (size_of_val(&self.cells[..]) + self.table.allocation_size()) as u64
    }
}
