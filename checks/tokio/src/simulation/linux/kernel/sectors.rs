//! The unsynced changes of one file, and what a power cut leaves of them.
//!
//! The file is real. Before a page first changes after a sync, its bytes are saved, so the cost follows the bytes
//! that are written, and not the size of the file. Writes through a map are not seen, so all pages of a mapped file
//! are saved after each sync, except its holes.

use crate::simulation::run::{Length, Sectors};
use rustix::fs::{SeekFrom, seek};
use rustix::io::Errno;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;

pub(super) const PAGE: u64 = 4096;

/// Up to this many changed sectors are lost in every combination.
const FEW_SECTORS: usize = 4;

/// With more sectors, a file is torn at this many places, and by these irregular patterns.
const TEARS: usize = 8;
const SCATTERED: [u16; 2] = [0b0110_1001_1100_0101, 0b1001_0110_0011_1010];

#[derive(Default)]
pub(super) struct Unsynced {
    synced_length: u64,
    /// By their offsets.
    pages: BTreeMap<u64, Page>,
    /// If so, the disk has zeros for each page that is not saved.
    is_mapped: bool,
}

struct Page {
    /// What the disk has. Zeros follow it.
    synced: Vec<u8>,
    state: State,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    /// Only a map may have changed it.
    Watched,
    Written,
    /// After a failed sync, Linux regards the page as clean, and does not write it again.
    Dropped,
}

/// How a file differs from what the disk has.
pub(super) struct Changes {
    sectors: Vec<Range<u64>>,
    length: u64,
    synced_length: u64,
}

/// What a power cut does to a file.
pub(super) struct Loss {
    /// The bytes within both lengths that get their earlier values again.
    pub(super) reverted: Vec<Range<u64>>,
    pub(super) length_before: u64,
    pub(super) length_after: u64,
}

/// The bytes of the page at `start`, filled up with zeros from `end` or from the end of the file.
fn read_page(file: &File, start: u64, end: u64) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; PAGE as usize];
    let wanted = end.saturating_sub(start).min(PAGE) as usize;
    let mut filled = 0;
    while filled < wanted {
        match file.read_at(&mut bytes[filled..wanted], start + filled as u64)? {
            0 => break,
            count => filled += count,
        }
    }
    Ok(bytes)
}

/// The offsets of the pages that overlap `range`.
fn pages_in(range: Range<u64>) -> impl Iterator<Item = u64> {
    (range.start / PAGE * PAGE..range.end).step_by(PAGE as usize)
}

/// The parts of `range` that are no holes, of which a preallocated file has many.
fn data_in(file: &File, mut range: Range<u64>) -> io::Result<Vec<Range<u64>>> {
    let mut parts = Vec::new();
    while !range.is_empty() {
        let start = match seek(file, SeekFrom::Data(range.start)) {
            Ok(start) if start < range.end => start,
            Ok(_) | Err(Errno::NXIO) => break,
            Err(error) => return Err(error.into()),
        };
        range.start = seek(file, SeekFrom::Hole(start))?.min(range.end);
        parts.push(start..range.start);
    }
    Ok(parts)
}

impl Unsynced {
    /// The state of a mapped `file` that the disk has as it is now.
    pub(super) fn copy_of(file: &File) -> io::Result<Unsynced> {
        let mut copy = Unsynced { is_mapped: true, ..Unsynced::default() };
        copy.sync(file, 0..u64::MAX).map(|()| copy)
    }

    pub(super) fn is_mapped(&self) -> bool {
        self.is_mapped
    }

    /// Must precede each change of these bytes.
    pub(super) fn save(&mut self, file: &File, range: Range<u64>) -> io::Result<()> {
        for start in pages_in(range) {
            if let Some(page) = self.pages.get_mut(&start) {
                page.state = State::Written;
                continue;
            }
            let is_new = self.is_mapped || start >= self.synced_length;
            let synced = if is_new { Vec::new() } else { read_page(file, start, self.synced_length)? };
            self.pages.insert(start, Page { synced, state: State::Written });
        }
        Ok(())
    }

    /// Must precede the removal of these bytes.
    pub(super) fn save_data(&mut self, file: &File, range: Range<u64>) -> io::Result<()> {
        data_in(file, range)?.into_iter().try_for_each(|part| self.save(file, part))
    }

    /// Must precede each shared map of the file.
    pub(super) fn map(&mut self, file: &File) -> io::Result<()> {
        if std::mem::replace(&mut self.is_mapped, true) {
            Ok(())
        } else {
            self.watch(file, 0..self.synced_length)
        }
    }

    /// Saves the pages in `range` that are not saved yet, and which the disk must have as they are.
    fn watch(&mut self, file: &File, range: Range<u64>) -> io::Result<()> {
        for start in data_in(file, range)?.into_iter().flat_map(pages_in) {
            if let Entry::Vacant(page) = self.pages.entry(start) {
                page.insert(Page {
                    synced: read_page(file, start, self.synced_length)?,
                    state: State::Watched,
                });
            }
        }
        Ok(())
    }

    /// Saves the pages that overlap `range`, and the length, without which they could not be read.
    pub(super) fn sync(&mut self, file: &File, range: Range<u64>) -> io::Result<()> {
        self.synced_length = file.metadata()?.len();
        let range = range.start / PAGE * PAGE..range.end.min(self.synced_length);
        self.pages.retain(|start, page| {
            page.state == State::Dropped || *start < self.synced_length && !range.contains(start)
        });
        if self.is_mapped { self.watch(file, range) } else { Ok(()) }
    }

    /// A page that only a map has changed is not dropped, since a second write to it would not be seen.
    pub(super) fn fail_sync(&mut self, range: Range<u64>) {
        for (_, page) in self.pages.range_mut(range.start / PAGE * PAGE..range.end) {
            if page.state == State::Written {
                page.state = State::Dropped;
            }
        }
    }

    /// After a power cut, the disk has the file as it is. A sync must follow.
    pub(super) fn forget(&mut self) {
        self.pages.clear();
    }

    /// What the disk has in a range within one page.
    fn synced(&self, range: &Range<u64>) -> &[u8] {
        static ZEROS: [u8; PAGE as usize] = [0; PAGE as usize];
        let start = range.start / PAGE * PAGE;
        let within = (range.start - start) as usize..(range.end - start) as usize;
        self.pages.get(&start).and_then(|page| page.synced.get(within.clone())).unwrap_or(&ZEROS[within])
    }

    /// `None` if the disk has the file as it is.
    pub(super) fn changes(&self, file: &File, sector_size: usize) -> io::Result<Option<Changes>> {
        let length = file.metadata()?.len();
        let mut pages = BTreeSet::from_iter(self.pages.range(..length).map(|(start, _)| *start));
        if self.is_mapped {
            pages.extend(data_in(file, 0..length)?.into_iter().flat_map(pages_in));
        }

        let mut sectors = Vec::new();
        for page in pages {
            let current = read_page(file, page, length)?;
            for start in (page..length.min(page + PAGE)).step_by(sector_size) {
                let sector = start..length.min(start + sector_size as u64);
                if current[(start - page) as usize..(sector.end - page) as usize] != *self.synced(&sector) {
                    sectors.push(sector);
                }
            }
        }

        let is_changed = !sectors.is_empty() || length != self.synced_length;
        Ok(is_changed.then_some(Changes { sectors, length, synced_length: self.synced_length }))
    }

    /// What [`Unsynced::tear`] would do.
    pub(super) fn loss(
        &self,
        file: &File,
        changes: &Changes,
        kept: Sectors,
        length: Length,
    ) -> io::Result<Loss> {
        let length_after = changes.length_after(kept, length);
        let mut reverted: Vec<Range<u64>> = Vec::new();
        let mut previous_end = None;
        for (_, sector) in changes.sectors.iter().enumerate().filter(|(index, _)| !kept.contains(*index)) {
            let current = read_page(file, sector.start, sector.end.min(length_after))?;
            let offsets = (sector.start..length_after).zip(self.synced(sector).iter().zip(&current));
            let changed =
                offsets.filter(|(_, (synced, current))| synced != current).map(|(offset, _)| offset);
            let Some((first, last)) = changed.clone().next().zip(changed.last()) else { continue };

            match reverted.last_mut().filter(|_| previous_end == Some(sector.start)) {
                Some(range) => range.end = last + 1,
                None => reverted.push(first..last + 1),
            }
            previous_end = Some(sector.end);
        }
        Ok(Loss { reverted, length_before: changes.length, length_after })
    }

    /// Undoes the changes that do not survive.
    pub(super) fn tear(
        &self,
        file: &File,
        changes: &Changes,
        kept: Sectors,
        length: Length,
    ) -> io::Result<()> {
        for (index, sector) in changes.sectors.iter().enumerate() {
            if !kept.contains(index) {
                file.write_all_at(self.synced(sector), sector.start)?;
            }
        }

        // If a truncation is lost, the bytes behind it return.
        let length = changes.length_after(kept, length);
        for page in self.pages.keys() {
            let returned = changes.length.max(*page)..length.min(page + PAGE);
            if !returned.is_empty() {
                file.write_all_at(self.synced(&returned), returned.start)?;
            }
        }
        file.set_len(length)
    }
}

impl Changes {
    fn length_after(&self, kept: Sectors, length: Length) -> u64 {
        match length {
            Length::Current => self.length,
            Length::Synced => self.synced_length,
            Length::LastSector => {
                let last = (0..self.sectors.len()).rfind(|index| kept.contains(*index));
                last.map_or(0, |last| self.sectors[last].end).max(self.synced_length)
            }
        }
    }

    /// The ways to keep a part of the changes, each with a different result.
    pub(super) fn tears(&self) -> Vec<(Sectors, Length)> {
        let mut results = vec![
            self.result(Sectors::From(0), Length::Current),
            self.result(Sectors::Before(0), Length::Synced),
        ];
        let mut tears = Vec::new();
        for (kept, length) in self.candidates() {
            let result = self.result(kept, length);
            if !results.contains(&result) {
                results.push(result);
                tears.push((kept, length));
            }
        }
        tears
    }

    /// The length, and which sectors within it survive.
    fn result(&self, kept: Sectors, length: Length) -> (u64, Vec<bool>) {
        let length = self.length_after(kept, length);
        let within = self.sectors.partition_point(|sector| sector.start < length);
        (length, (0..within).map(|index| kept.contains(index)).collect())
    }

    fn candidates(&self) -> Vec<(Sectors, Length)> {
        let count = self.sectors.len();
        let lengths = [Length::Current, Length::Synced, Length::LastSector];
        let mut patterns = vec![Sectors::Before(0), Sectors::From(0)];
        let places = (0..TEARS).map(|tear| tear * count.saturating_sub(1) / (TEARS - 1));
        patterns.extend(places.clone().map(Sectors::Before));

        if count <= FEW_SECTORS {
            patterns.extend(places.map(Sectors::Without));
            patterns.extend((0..1 << count).map(Sectors::Mask));
            return patterns.into_iter().flat_map(|kept| lengths.map(|length| (kept, length))).collect();
        }
        let holes = places.map(Sectors::Without).chain([Sectors::From(count / 2)]);
        let holes = holes.chain(SCATTERED.map(Sectors::Mask)).map(|kept| (kept, Length::Current));
        patterns.into_iter().flat_map(|kept| lengths.map(|length| (kept, length))).chain(holes).collect()
    }
}
