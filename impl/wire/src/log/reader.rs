//! Reads the batches of one file, and tells a torn end from damage. No input makes it panic, or allocate by an unchecked length.

use super::batch::{BATCH_HEADER, BatchHeader, mark};
use serde::de::DeserializeOwned;
use std::io::{self, BufReader, Read, Seek, SeekFrom};

/// The bytes that are read at a time.
const BLOCK: usize = 64 << 10;

/// Reads batches in order.
pub struct Reader<R> {
    source: BufReader<R>,
    length: u64,
    salt: u64,
    /// The offset and the number of the next batch.
    offset: u64,
    next_batch: u64,
}

/// A batch whose checksums are right.
pub struct Batch {
    /// Its number.
    pub number: u64,
    /// Its offset in the file.
    pub offset: u64,
    /// Its header and its records.
    pub bytes: Vec<u8>,
}

/// The end of the last whole batch of a file.
#[derive(Clone, Copy, Debug)]
pub struct End {
    /// The offset of the next batch.
    pub offset: u64,
    /// The number of the next batch.
    pub next_batch: u64,
    /// The bytes from there to the last one that is not zero; 0 if they are only a mark.
    pub torn: u64,
}

/// Why a file cannot be read.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "each message describes its variant")]
pub enum ReadError {
    #[error("cannot read: {0}")]
    Io(#[from] io::Error),
    #[error("the file is damaged at offset {offset}: {what}")]
    Damaged { offset: u64, what: String },
    #[error("the record at offset {offset} is intact, but does not decode as the expected type")]
    UnknownRecord { offset: u64 },
}

impl ReadError {
    /// Damage at this offset of the file.
    pub fn damaged(offset: u64, what: impl Into<String>) -> ReadError {
        ReadError::Damaged { offset, what: what.into() }
    }
}

impl<R: Read + Seek> Reader<R> {
    /// Expects batch `next_batch` at the current position of `source`.
    pub fn new(mut source: R, salt: u64, next_batch: u64) -> Result<Reader<R>, ReadError> {
        let offset = source.stream_position()?;
        let length = source.seek(SeekFrom::End(0))?.max(offset);
        source.seek(SeekFrom::Start(offset))?;

        let source = BufReader::with_capacity(length.min(BLOCK as u64) as usize, source);
        Ok(Reader { source, length, salt, offset, next_batch })
    }

    /// The next batch; `None` at the end of the file, or at an incomplete or corrupt batch. Only
    /// [`Reader::finish`], which tells those cases apart, may be called then.
    pub fn next_batch(&mut self) -> Result<Option<Batch>, ReadError> {
        let Some(left) = (self.length - self.offset).checked_sub(BATCH_HEADER as u64) else {
            return Ok(None);
        };

        let mut bytes = vec![0; BATCH_HEADER];
        self.source.read_exact(&mut bytes)?;
        let Some(header) = BatchHeader::decode(self.salt, &bytes) else { return Ok(None) };

        let number = self.next_batch;
        let offset = self.offset;
        if header.number != number || number == u64::MAX {
            return Err(ReadError::damaged(
                offset,
                format!("expected batch {number}, found batch {}", header.number),
            ));
        }

        let Ok(length) = usize::try_from(header.length) else { return Ok(None) };
        if header.length > left {
            return Ok(None);
        }

        bytes.resize(BATCH_HEADER + length, 0);
        self.source.read_exact(&mut bytes[BATCH_HEADER..])?;
        if crc32fast::hash(&bytes[BATCH_HEADER..]) != header.checksum {
            return Ok(None);
        }

        self.offset = offset + bytes.len() as u64;
        self.next_batch = number + 1;
        Ok(Some(Batch { number, offset, bytes }))
    }

    /// Examines the rest of the file. It is damaged if a batch before `sealed` is missing, or if a mark or a later batch follows.
    pub fn finish(mut self, sealed: u64) -> Result<End, ReadError> {
        let offset = self.offset;
        let next_batch = self.next_batch;
        let damaged = |reason: &str| {
            ReadError::damaged(
                offset,
                format!("batch {next_batch} is incomplete or fails its checksum, {reason}"),
            )
        };
        if next_batch < sealed {
            return Err(damaged("although it was durable"));
        }

        self.source.seek(SeekFrom::Start(offset))?;
        let mut window = Vec::new();
        let mut window_offset = offset;
        let mut torn = 0;
        let mut is_marked = false;

        loop {
            let count = self.source.by_ref().take(BLOCK as u64).read_to_end(&mut window)?;
            if count == 0 {
                break;
            }

            if window_offset == offset {
                is_marked = window.starts_with(&mark(self.salt, next_batch));
            }

            // Zeros are preallocated space, and need no search.
            if let Some(last_nonzero) = window.iter().rposition(|byte| *byte != 0) {
                torn = window_offset + last_nonzero as u64 + 1 - offset;
                if let Some(index) = window.windows(BATCH_HEADER).position(|bytes| self.is_later_batch(bytes))
                {
                    if window[index..].starts_with(&mark(self.salt, next_batch + 1)) {
                        return Err(damaged("although it is marked as synced"));
                    }

                    let later_offset = window_offset + index as u64;
                    return Err(damaged(&format!("and a later batch follows at offset {later_offset}")));
                }
            }

            // A header may begin in this block and end in the next.
            let searched = window.len().saturating_sub(BATCH_HEADER - 1);
            window.drain(..searched);
            window_offset += searched as u64;
        }

        if is_marked && torn <= BATCH_HEADER as u64 {
            torn = 0;
        }
        Ok(End { offset, next_batch, torn })
    }

    /// Whether the bytes are the header of a later batch. An earlier batch does not count: a client may have stored a backup of this file.
    fn is_later_batch(&self, bytes: &[u8]) -> bool {
        BatchHeader::decode(self.salt, bytes).is_some_and(|header| header.number > self.next_batch)
    }
}

impl Batch {
    /// Decodes each record, and passes it on with its offset in the file.
    pub fn for_each<T: DeserializeOwned>(
        &self,
        mut visit: impl FnMut(u64, T) -> Result<(), ReadError>,
    ) -> Result<(), ReadError> {
        self.for_each_encoded(|offset, record| visit(offset, decode(offset, record)?))
    }

    /// Passes the bytes of each record to `visit`, with its offset in the file.
    pub fn for_each_encoded<'a>(
        &'a self,
        mut visit: impl FnMut(u64, &'a [u8]) -> Result<(), ReadError>,
    ) -> Result<(), ReadError> {
        let mut rest = &self.bytes[BATCH_HEADER..];
        while !rest.is_empty() {
            let offset = self.offset + (self.bytes.len() - rest.len()) as u64;
            let (record, after) = postcard::take_from_bytes::<&[u8]>(rest)
                .map_err(|_| ReadError::damaged(offset, "a record is longer than its batch"))?;
            visit(offset, record)?;
            rest = after;
        }
        Ok(())
    }
}

/// Decodes the record at this offset of its file.
pub fn decode<T: DeserializeOwned>(offset: u64, record: &[u8]) -> Result<T, ReadError> {
    postcard::from_bytes_exact(record).map_err(|_| ReadError::UnknownRecord { offset })
}
