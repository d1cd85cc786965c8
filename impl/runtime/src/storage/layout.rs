//! How a machine's state and writes become records.

use quorate_machine::Machine;
use quorate_wire::log::{BatchBuffer, ReadError, decode};

/// A record, with its offset in the file.
pub(crate) type Record<'a> = (u64, &'a [u8]);

pub(crate) struct Layout<M: Machine> {
    /// The oldest format version that can hold this state.
    pub(crate) version: fn(&M::Durable) -> u32,
    pub(crate) push_state: fn(&M::Durable, &mut BatchBuffer),
    /// Decodes the first record of a state, and the further ones.
    pub(crate) decode_state: fn(Record<'_>, &[Record<'_>]) -> Result<M::Durable, ReadError>,
    /// Whether a write may hold a value that has never been decoded.
    pub(crate) is_unverified: fn(&M::Write) -> bool,
    /// A write that adds no record is stored only as part of the next checkpoint.
    pub(crate) push_write: fn(&M::Write, &mut BatchBuffer),
    pub(crate) decode_write: fn(Record<'_>) -> Result<M::Write, ReadError>,
}

impl<M: Machine> Layout<M> {
    /// The state and each write are one record.
    pub(crate) fn plain() -> Self {
        Layout {
            version: |_| 1,
            push_state: |state, batch| batch.push(state),
            decode_state: |(offset, state), further| match further {
                [] => decode(offset, state),
                [(offset, _), ..] => Err(ReadError::UnknownRecord { offset: *offset }),
            },
            is_unverified: |_| true,
            push_write: |write, batch| batch.push(write),
            decode_write: |(offset, write)| decode(offset, write),
        }
    }
}

impl<M: Machine> Clone for Layout<M> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<M: Machine> Copy for Layout<M> {}
