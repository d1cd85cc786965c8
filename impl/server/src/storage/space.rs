//! Measures the space for the log and the snapshots, and keeps a little in reserve.

use super::directory::RESERVE_STEP_BYTES;
use super::format::{Header, Name, RESERVE};
use super::recover::is_obsolete;
use nix::sys::statvfs::statvfs;
use quorate_core::node::DiskSpace;
use quorate_core::node::timed::DISK_RESERVE_BYTES;
use rustix::fs::{FallocateFlags, fallocate};
use rustix::process::{Resource, getrlimit};
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

/// The space is measured again once the free bytes divided by this are written.
const MEASURE_DIVISOR: u64 = 32;
/// A volume with this much left is not nearly full, however large it is.
const AMPLE_BYTES: u64 = 16 << 30;
const AMPLE_INODES: u64 = 100_000;
/// A volume with this little left is nearly full, however small it is. A snapshot needs three inodes.
const SCARCE_BYTES: u64 = DISK_RESERVE_BYTES / 4 * 5;
const SCARCE_INODES: u64 = 16;

#[derive(Clone, Copy)]
pub(crate) struct Measurement {
    pub(crate) space: DiskSpace,
    pub(crate) shortage: Option<Shortage>,
}

/// What a volume is about to run out of, whichever program has used it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Shortage {
    Bytes,
    Inodes,
}

/// How far a measurement that shows a loss of space can be trusted. A deleted file loses its name before its blocks are
/// free.
#[derive(Clone, Copy)]
pub(super) enum Trust {
    /// Files are being deleted.
    Never,
    /// Some file systems free the blocks even later.
    IfSeenTwice,
    /// A write has found the disk full.
    AtOnce,
}

pub(super) struct Gauge {
    dir: PathBuf,
    /// The last measurement, until it is taken. A file system that does not report its size gives none.
    pub(super) news: Option<Measurement>,
    /// The free bytes in that measurement.
    free: u64,
    /// The sum of the used and the free bytes, at the last measurement.
    total: u64,
    /// The snapshot at that time, and the count of written bytes at which the next one is due.
    snapshot: u64,
    due_at: u64,
}

impl Gauge {
    pub(super) fn new(dir: PathBuf) -> Gauge {
        Gauge { dir, news: None, free: u64::MAX, total: 0, snapshot: 0, due_at: 0 }
    }

    pub(super) fn is_due(&self, newest: &Header, written: u64) -> bool {
        written >= self.due_at || newest.snapshot != self.snapshot
    }

    pub(super) fn is_nearly_full(&self) -> bool {
        self.free < 2 * DISK_RESERVE_BYTES
    }

    /// Measures the space of a log that ends in the segment `newest`. After a failure, the last measurement stands.
    pub(super) fn measure(&mut self, newest: &Header, written: u64, trust: Trust) {
        self.snapshot = newest.snapshot;
        self.due_at = u64::MAX;
        let Ok(DiskSpace { used, free, .. }) = self.read(newest) else { return };

        let seen = used.saturating_add(free);
        let total = if let Trust::AtOnce = trust { seen } else { seen.max(self.total) };
        self.total = if let Trust::Never = trust { total } else { seen };

        self.free = total - used;
        self.due_at = written + self.free / MEASURE_DIVISOR;
        self.news = Some(Measurement { space: DiskSpace::new(used, self.free), shortage: self.shortage() });
    }

    #[allow(clippy::useless_conversion, reason = "the types differ between systems")]
    fn shortage(&self) -> Option<Shortage> {
        let volume = statvfs(&self.dir).ok()?;
        let is_crowded = self.free < AMPLE_BYTES && volume.blocks_available() <= volume.blocks() / 50;
        if is_crowded || self.free < SCARCE_BYTES {
            return Some(Shortage::Bytes);
        }

        // A file system without a fixed number of inodes reports none.
        let inodes = u64::from(volume.files());
        let few = (inodes / 50).clamp(SCARCE_INODES, AMPLE_INODES);
        (inodes > 0 && u64::from(volume.files_available()) <= few).then_some(Shortage::Inodes)
    }

    fn read(&self, newest: &Header) -> io::Result<DiskSpace> {
        let mut space = DiskSpace::new(0, available(&self.dir)?);
        for entry in fs::read_dir(&self.dir)? {
            let entry = entry?;
            let bytes = entry.metadata().map_or(0, |file| file.len());
            match Name::parse(&entry.file_name().to_string_lossy()) {
                Some(name) if !is_obsolete(name, newest) => space.used += bytes,
                None if entry.file_name() != RESERVE => {}
                _ => space.free = space.free.saturating_add(bytes),
            }
        }
        Ok(space)
    }

    /// Creates the reserve if there is room, or takes back what it can of the part that was given up. The server also
    /// works without one.
    pub(super) fn refill_reserve(&self) {
        let path = self.dir.join(RESERVE);
        let spare = || available(&self.dir).unwrap_or(0);
        let bytes = match path.metadata().map(|file| file.len()) {
            Ok(DISK_RESERVE_BYTES..) => return,
            // The next writes would only take a smaller amount again.
            Ok(held) => DISK_RESERVE_BYTES.min(held + spare().saturating_sub(2 * RESERVE_STEP_BYTES)),
            Err(_) if spare() >= 2 * DISK_RESERVE_BYTES => DISK_RESERVE_BYTES,
            Err(_) => return,
        };

        // Exceeding a limit on the size of files would end the process.
        if getrlimit(Resource::Fsize).current.is_none_or(|limit| limit >= bytes)
            && let Ok(file) = File::options().write(true).create(true).truncate(false).mode(0o600).open(path)
        {
            let _ = fallocate(&file, FallocateFlags::empty(), 0, bytes);
        }
    }
}

/// The bytes that this process may still write to the file system of `dir`.
#[allow(clippy::useless_conversion, reason = "the types differ between systems")]
pub(super) fn available(dir: &Path) -> io::Result<u64> {
    let volume = statvfs(dir)?;
    if volume.blocks() == 0 {
        return Err(io::ErrorKind::Unsupported.into());
    }
    Ok(u64::from(volume.blocks_available()).saturating_mul(volume.fragment_size().into()))
}
