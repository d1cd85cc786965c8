//! Encodes batches and marks.

use serde::Serialize;

/// The size of a batch header, and of a mark.
pub const BATCH_HEADER: usize = 28;

/// The bytes from `offset` on, which must exist.
pub fn field<const N: usize>(bytes: &[u8], offset: usize) -> [u8; N] {
    let mut field = [0; N];
    field.copy_from_slice(&bytes[offset..offset + N]);
    field
}

#[derive(Clone, Copy, Debug)]
pub(super) struct BatchHeader {
    pub(super) number: u64,
    pub(super) length: u64,
    pub(super) checksum: u32,
}

impl BatchHeader {
    fn encode(&self, salt: u64, bytes: &mut [u8]) {
        bytes[..8].copy_from_slice(&self.number.to_le_bytes());
        bytes[8..16].copy_from_slice(&self.length.to_le_bytes());
        bytes[16..20].copy_from_slice(&self.checksum.to_le_bytes());
        let check = u64::from(crc32fast::hash(&bytes[..20])) ^ salt;
        bytes[20..BATCH_HEADER].copy_from_slice(&check.to_le_bytes());
    }

    /// The header that these [`BATCH_HEADER`] bytes hold, if it is sound.
    pub(super) fn decode(salt: u64, bytes: &[u8]) -> Option<BatchHeader> {
        // Half of the salt is stored unchanged, so a search rarely computes a checksum.
        let check = u32::try_from(u64::from_le_bytes(field(bytes, 20)) ^ salt).ok()?;
        if check != crc32fast::hash(&bytes[..20]) {
            return None;
        }

        Some(BatchHeader {
            number: u64::from_le_bytes(field(bytes, 0)),
            length: u64::from_le_bytes(field(bytes, 8)),
            checksum: u32::from_le_bytes(field(bytes, 16)),
        })
    }
}

/// The evidence that the batch before `next_batch` was synced: a header of `next_batch` with an impossible length.
///
/// The real batch overwrites it, and is the same evidence.
pub fn mark(salt: u64, next_batch: u64) -> [u8; BATCH_HEADER] {
    let mut bytes = [0; BATCH_HEADER];
    BatchHeader { number: next_batch, length: u64::MAX, checksum: 0 }.encode(salt, &mut bytes);
    bytes
}

/// A batch that is being encoded.
pub struct BatchBuffer {
    /// Room for the header, and the records.
    bytes: Vec<u8>,
}

impl Default for BatchBuffer {
    fn default() -> BatchBuffer {
        BatchBuffer { bytes: vec![0; BATCH_HEADER] }
    }
}

impl BatchBuffer {
    /// The capacity that is always kept from one batch to the next.
    const KEPT: usize = 1 << 20;

    /// A batch with one record.
    pub fn of(record: &impl Serialize) -> BatchBuffer {
        let mut batch = BatchBuffer::default();
        batch.push(record);
        batch
    }

    /// The size in bytes, with the header.
    pub fn len(&self) -> usize {
        self.bytes.len()
    }

    /// Whether the batch has no record.
    pub fn is_empty(&self) -> bool {
        self.bytes.len() == BATCH_HEADER
    }

    /// Appends a record with its length in front.
    pub fn push(&mut self, record: &impl Serialize) {
        let start = self.bytes.len();
        self.encode(record);

        // The size of the length is not known in advance, so it is appended and then rotated to the front.
        let length = self.bytes.len() - start;
        self.encode(&(length as u64));
        let prefix = self.bytes.len() - start - length;
        self.bytes[start..].rotate_right(prefix);
    }

    fn encode(&mut self, value: &impl Serialize) {
        postcard::to_extend(value, &mut self.bytes).expect("a record encodes into a growing buffer");
    }

    /// The bytes of the whole batch.
    pub fn finish(&mut self, salt: u64, number: u64) -> &[u8] {
        let (header, records) = self.bytes.split_at_mut(BATCH_HEADER);
        let length = records.len() as u64;
        let checksum = crc32fast::hash(records);
        BatchHeader { number, length, checksum }.encode(salt, header);
        &self.bytes
    }

    /// Removes the records.
    pub fn clear(&mut self) {
        // Large batches come in series, so the buffer shrinks only after a much smaller one.
        self.bytes.shrink_to(Self::KEPT.max(self.bytes.len().saturating_mul(16)));
        self.bytes.truncate(BATCH_HEADER);
    }
}
