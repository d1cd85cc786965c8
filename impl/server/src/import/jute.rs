//! ZooKeeper's encoding: big-endian integers, and buffers and lists after their lengths, with -1 for null.

use quorate_core::lock::Permissions;
use quorate_core::node::AclEntry;
use std::rc::Rc;

/// The unread bytes.
#[derive(Clone, Copy)]
pub(super) struct Input<'b>(pub(super) &'b [u8]);

impl<'b> Input<'b> {
    pub(super) fn bytes(&mut self, length: usize) -> Result<&'b [u8], String> {
        Ok(self.0.split_off(..length).ok_or("the data ends unexpectedly")?)
    }

    pub(super) fn int(&mut self) -> Result<i32, String> {
        Ok(i32::from_be_bytes(self.bytes(4)?.try_into().expect("4 bytes were read")))
    }

    pub(super) fn long(&mut self) -> Result<u64, String> {
        Ok(u64::from_be_bytes(self.bytes(8)?.try_into().expect("8 bytes were read")))
    }

    pub(super) fn buffer(&mut self) -> Result<Option<&'b [u8]>, String> {
        usize::try_from(self.int()?).ok().map(|length| self.bytes(length)).transpose()
    }

    pub(super) fn text(&mut self) -> Result<&'b str, String> {
        str::from_utf8(self.buffer()?.unwrap_or_default()).map_err(|_| "a string is not UTF-8".to_owned())
    }

    pub(super) fn list<T, C: FromIterator<T>>(
        &mut self,
        mut item: impl FnMut(&mut Self) -> Result<T, String>,
    ) -> Result<C, String> {
        (0..self.int()?).map(|_| item(self)).collect()
    }

    pub(super) fn acl(&mut self) -> Result<Rc<[AclEntry]>, String> {
        self.list(|it| Ok(AclEntry::new(Permissions(it.int()? as u8), it.text()?, it.text()?)))
    }

    pub(super) fn file_header(&mut self, magic: &str) -> Result<(), String> {
        if (self.bytes(4)?, self.int()?) != (magic.as_bytes(), 2) {
            return Err(format!("expected a file that begins with {magic} and version 2"));
        }
        self.long().map(drop)
    }
}
