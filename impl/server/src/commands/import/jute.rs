//! ZooKeeper's encoding: big-endian integers, and buffers and lists after their lengths, with -1 for null.

use anyhow::{Context, Result, ensure};
use quorate_core::lock::{Data, Permissions};
use quorate_core::node::AclEntry;
use std::rc::Rc;

#[derive(Clone, Copy)]
pub(super) struct Input<'b> {
    pub(super) unread: &'b [u8],
}

impl<'b> Input<'b> {
    pub(super) fn new(bytes: &'b [u8]) -> Input<'b> {
        Input { unread: bytes }
    }

    pub(super) fn bytes(&mut self, length: usize) -> Result<&'b [u8]> {
        self.unread.split_off(..length).context("the data ends unexpectedly")
    }

    pub(super) fn boolean(&mut self) -> Result<bool> {
        Ok(self.bytes(1)? != [0])
    }

    pub(super) fn int(&mut self) -> Result<i32> {
        Ok(i32::from_be_bytes(self.bytes(4)?.try_into()?))
    }

    pub(super) fn long(&mut self) -> Result<u64> {
        Ok(u64::from_be_bytes(self.bytes(8)?.try_into()?))
    }

    /// `None` if the buffer is null.
    pub(super) fn buffer(&mut self) -> Result<Option<&'b [u8]>> {
        let Ok(length) = usize::try_from(self.int()?) else { return Ok(None) };
        Ok(Some(self.bytes(length)?))
    }

    /// The data of a node, or `None` if it is null.
    pub(super) fn data(&mut self) -> Result<Option<Data>> {
        Ok(self.buffer()?.map(|bytes| bytes.to_vec().into()))
    }

    pub(super) fn text(&mut self) -> Result<&'b str> {
        let bytes = self.buffer()?.unwrap_or_default();
        str::from_utf8(bytes).context("a string is not UTF-8")
    }

    pub(super) fn list<T, C: FromIterator<T>>(
        &mut self,
        mut read_item: impl FnMut(&mut Self) -> Result<T>,
    ) -> Result<C> {
        let length = self.int()?;
        (0..length).map(|_| read_item(self)).collect()
    }

    pub(super) fn acl(&mut self) -> Result<Rc<[AclEntry]>> {
        self.list(|entry| {
            let permissions = Permissions(entry.int()? as u8);
            let scheme = entry.text()?;
            let id = entry.text()?;
            Ok(AclEntry::new(permissions, scheme, id))
        })
    }

    /// Consumes a file's header, and checks its magic and format version.
    pub(super) fn file_header(&mut self, expected_magic: &str) -> Result<()> {
        let magic = self.bytes(4)?;
        let version = self.int()?;
        ensure!(
            magic == expected_magic.as_bytes() && version == 2,
            "expected a file that begins with {expected_magic} and version 2"
        );

        let _database_id = self.long()?;
        Ok(())
    }
}
