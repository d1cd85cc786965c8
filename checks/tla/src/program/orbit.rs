//! [`Orbits`]: a hash that is the same for all images of a state under a symmetry, and builds none of them.
//!
//! Each value gets a *row*: the hash of its image under each permutation. The hash of a set or a function is a sum over
//! its parts, so their order in the image does not matter. A step changes few values, and the rows of the others are
//! cached.

use crate::pool::{Held, Pool};
use crate::value::{Digest, Sequence, Table, Value};
use smallvec::SmallVec;
use std::cell::Cell;
use std::sync::Arc;

/// The model values that it moves, in order, each with its image.
pub(super) type Permutation = Vec<(Value, Value)>;

type Hash = [u64; 2];

#[derive(Clone)]
enum Row {
    /// The value has no part that moves.
    Fixed(Hash),
    Moved(Arc<[Hash]>),
}

thread_local! {
    static ROWS: Held<Table<Row>> = const { Cell::new(None) };
}

pub(super) struct Orbits {
    /// The number of permutations, with the identity.
    size: usize,
    /// The model values that move.
    moved: Vec<(Value, Row)>,
    rows: Pool<Table<Row>>,
}

impl Row {
    #[inline]
    fn at(&self, permutation: usize) -> Hash {
        match self {
            Row::Fixed(hash) => *hash,
            Row::Moved(hashes) => hashes[permutation],
        }
    }
}

impl Orbits {
    /// With the identity, the `permutations` must be a group.
    pub(super) fn new(permutations: &[Permutation]) -> Orbits {
        let mut moved: Vec<(Value, Row)> = Vec::new();
        for (value, _) in permutations.iter().flatten() {
            if moved.iter().any(|(known, _)| known == value) {
                continue;
            }
            let images = permutations.iter().map(|permutation| {
                permutation.iter().find(|(own, _)| own == value).map_or(value, |(_, image)| image)
            });
            let hashes = [value].into_iter().chain(images).map(|image| Digest::of_value(image).mixed());
            moved.push((value.clone(), Row::Moved(hashes.collect())));
        }
        Orbits { size: permutations.len() + 1, moved, rows: Pool::new() }
    }

    /// The hash of the image whose variables, in order, have the least hashes.
    pub(super) fn identity(&self, state: &[Value]) -> Sequence {
        let mut digest = Digest::EMPTY;
        let mut least = SmallVec::<u32, 160>::from_iter(0..self.size as u32);
        self.rows.with(&ROWS, |rows| {
            for value in state {
                let row = self.row(value, rows);
                if let (Row::Moved(hashes), 2..) = (&row, least.len()) {
                    let hash = least.iter().map(|permutation| hashes[*permutation as usize]).min();
                    least.retain(|permutation| Some(hashes[*permutation as usize]) == hash);
                }
                digest.add_hash(row.at(least[0] as usize));
            }
        });
        Sequence::new(digest.mixed().map(|lane| Value::Int(lane.cast_signed())))
    }

    fn row(&self, value: &Value, rows: &mut Table<Row>) -> Row {
        let digest = Digest::of_value(value);
        if digest.height() == 0 {
            let moved = self.moved.iter().find(|(own, _)| matches!(value, Value::Model(_)) && own == value);
            return moved.map_or_else(|| Row::Fixed(digest.mixed()), |(_, row)| row.clone());
        }
        if let Some(row) = rows.get(&digest) {
            return row.clone();
        }

        let row = self.row_of_collection(value, rows).map_or_else(|| Row::Fixed(digest.mixed()), Row::Moved);
        // Unlike values, rows share nothing, so they count for more.
        rows.insert(&digest, row.clone(), if matches!(row, Row::Moved(_)) { 4 * self.size } else { 1 });
        row
    }

    /// There is none if no part moves.
    fn row_of_collection(&self, value: &Value, rows: &mut Table<Row>) -> Option<Arc<[Hash]>> {
        let mut rows_of =
            |items: &[Value]| SmallVec::<Row, 16>::from_iter(items.iter().map(|item| self.row(item, rows)));
        let (tag, keys, items) = match value {
            Value::Set(elements) => (0, SmallVec::new(), rows_of(elements)),
            Value::Sequence(items) => (1, SmallVec::new(), rows_of(items)),
            Value::Function(function) => (2, rows_of(function.domain()), rows_of(function.values())),
            _ => unreachable!("expected a collection"),
        };
        if keys.iter().chain(&items).all(|row| matches!(row, Row::Fixed(_))) {
            return None;
        }

        let mut sums: Arc<[Hash]> = std::iter::repeat_n([0; 2], self.size).collect();
        let hashes = Arc::get_mut(&mut sums).expect("expected a new row to have one owner");
        for (position, item) in items.iter().enumerate() {
            match value {
                Value::Set(_) => add_each(hashes, |permutation| item.at(permutation)),
                Value::Sequence(_) => {
                    add_each(hashes, |permutation| paired([position as u64; 2], item.at(permutation)))
                }
                _ => add_each(hashes, |permutation| {
                    paired(keys[position].at(permutation), item.at(permutation))
                }),
            }
        }
        for hash in hashes {
            *hash = paired([tag; 2], *hash);
        }
        Some(sums)
    }
}

#[inline]
fn add_each(sums: &mut [Hash], hash_at: impl Fn(usize) -> Hash) {
    for (permutation, sum) in sums.iter_mut().enumerate() {
        let hash = hash_at(permutation);
        *sum = [sum[0].wrapping_add(hash[0]), sum[1].wrapping_add(hash[1])];
    }
}

#[inline]
fn paired(one: Hash, other: Hash) -> Hash {
    let mut digest = Digest::EMPTY;
    digest.add_hash(one);
    digest.add_hash(other);
    digest.mixed()
}
