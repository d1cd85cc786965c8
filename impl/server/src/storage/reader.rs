//! Reads the header of one file, and then its batches.

use super::error::Problem;
use super::format::{FILE_HEADER, Header};
use std::io::{Read, Seek};

pub(super) use quorate_wire::log::{Batch, End, ReadError, decode};

pub(super) struct Reader<R> {
    header: Header,
    batches: quorate_wire::log::Reader<R>,
}

impl<R: Read + Seek> Reader<R> {
    pub(super) fn new(mut source: R) -> Result<Reader<R>, Problem> {
        let mut bytes = Vec::with_capacity(FILE_HEADER);
        source.by_ref().take(FILE_HEADER as u64).read_to_end(&mut bytes).map_err(Problem::io("read"))?;
        let header = Header::decode(&bytes)?;
        Ok(Reader {
            header,
            batches: quorate_wire::log::Reader::new(source, header.salt, header.first_batch)?,
        })
    }

    pub(super) fn header(&self) -> Header {
        self.header
    }

    /// See [`quorate_wire::log::Reader::next_batch`].
    pub(super) fn next(&mut self) -> Result<Option<Batch>, Problem> {
        Ok(self.batches.next_batch()?)
    }

    /// See [`quorate_wire::log::Reader::finish`].
    pub(super) fn finish(self, sealed: u64) -> Result<End, Problem> {
        Ok(self.batches.finish(sealed)?)
    }
}
