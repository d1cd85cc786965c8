//! The batches in the logs of `quorated` and `quorate-runtime`. This module serves only those packages, so its interface may
//! change. Its bytes may not.
//!
//! Integers are little-endian, and checksums are CRC-32 (IEEE).
//!
//! | offset | bytes | batch |
//! |--:|--:|---|
//! | 0 | 8 | its number |
//! | 8 | 8 | the length of its records |
//! | 16 | 4 | the checksum of its records |
//! | 20 | 8 | the checksum of the bytes before, XOR the file's salt |
//! | 28 | | records, each a length (LEB128) and one value in postcard's encoding |
//!
//! The salt is random and never leaves the file, so neither a client's data nor a stale block of another file passes for a batch header.
//!
//! A batch is written only once the one before it is durable, so a crash can tear only the last. Three things show that a
//! bad batch was durable, and so is damaged: a later batch, a [`mark`], or a *seal*, which is a batch number in another file.

mod batch;
mod reader;

pub use batch::{BATCH_HEADER, BatchBuffer, field, mark};
pub use reader::{Batch, End, ReadError, Reader, decode};
