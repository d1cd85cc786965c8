//! The order in which a directory is listed, which is arbitrary on real file systems.
//!
//! By default the newest entry is first, and a deviation reverses that. Any assumption about two entries then
//! fails in one of the orders. As on Linux, a directory keeps its order for as long as it is unchanged.

use super::Kernel;
use super::disks::{file_id, path_of};
use crate::history::hash;
use libc::dirent64;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::os::fd::RawFd;
use std::path::PathBuf;

#[derive(Default)]
pub(super) struct Listings {
    /// By the address of their `DIR`.
    open: BTreeMap<usize, Listing>,
    latest: BTreeMap<PathBuf, Order>,
}

struct Listing {
    entries: Vec<dirent64>,
    position: usize,
}

/// How a directory was last listed.
#[derive(Clone, Copy, Default)]
struct Order {
    names_digest: u64,
    is_reversed: bool,
}

fn name(entry: &dirent64) -> Vec<u8> {
    entry.d_name.iter().map(|character| character.to_ne_bytes()[0]).take_while(|byte| *byte != 0).collect()
}

impl Kernel {
    /// Begins a listing of the entries that `read` returns. Returns `None` unless the directory is simulated.
    pub(crate) fn open_listing(
        &mut self,
        stream: usize,
        fd: RawFd,
        read: impl FnOnce() -> Vec<dirent64>,
    ) -> Option<()> {
        let path = Kernel::path_of_open_file(fd).ok()?;
        let directory = self.disks.name_of(&path)?;
        let (device, _) = file_id(&path_of(fd))?;

        let (mut entries, mut files): (Vec<_>, Vec<_>) =
            read().into_iter().partition(|entry| matches!(&name(entry)[..], b"." | b".."));
        entries.sort_by_key(name);
        files.sort_by_cached_key(|file| Reverse((self.disks.stamps.rank((device, file.d_ino)), name(file))));

        let mut order = self.listings.latest.get(&path).copied().unwrap_or_default();
        let names_digest = hash(&Vec::from_iter(files.iter().map(name)));
        if files.len() > 1
            && names_digest != order.names_digest
            && self.current.is_some()
            && self.alive().is_ok()
        {
            order = Order { names_digest, is_reversed: order.is_reversed != self.listing_point(&directory) };
            self.listings.latest.insert(path, order);
        }
        self.log_file_call("lists", || directory);

        if order.is_reversed {
            files.reverse();
        }
        entries.append(&mut files);
        for (entry, next) in entries.iter_mut().zip(1..) {
            entry.d_off = next;
        }
        self.listings.open.insert(stream, Listing { entries, position: 0 });
        Some(())
    }

    /// The entry stays where it is until its listing is closed.
    pub(crate) fn next_listed(&mut self, stream: usize) -> Option<&dirent64> {
        let listing = self.listings.open.get_mut(&stream)?;
        let entry = listing.entries.get(listing.position)?;
        listing.position += 1;
        Some(entry)
    }

    pub(crate) fn listing_position(&mut self, stream: usize) -> Option<&mut usize> {
        self.listings.open.get_mut(&stream).map(|listing| &mut listing.position)
    }

    pub(crate) fn close_listing(&mut self, stream: usize) {
        self.listings.open.remove(&stream);
    }
}
