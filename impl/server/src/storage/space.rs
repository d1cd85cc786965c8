//! Measures the space for the log and the snapshots, and keeps a little in reserve.

use super::format::{Header, Name, RESERVE};
use super::recover::is_obsolete;
use nix::sys::statvfs::statvfs;
use quorate_core::node::DiskSpace;
use rustix::fs::{FallocateFlags, fallocate};
use rustix::process::{Resource, getrlimit};
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use tokio::sync::watch;

const RESERVE_BYTES: u64 = 4 << 20;
/// The space is measured again once the free bytes divided by this are written.
const MEASURE_DIVISOR: u64 = 32;
/// A volume with this much left is not nearly full, however large it is.
const AMPLE_BYTES: u64 = 16 << 30;

#[derive(Clone, Copy)]
pub(crate) struct Measurement {
    pub(crate) space: DiskSpace,
    /// Whether 98 % of the volume are in use, by whatever program.
    pub(crate) is_crowded: bool,
}

pub(super) struct Gauge {
    dir: PathBuf,
    /// `None` on a file system that does not report its size.
    pub(super) space: watch::Sender<Option<Measurement>>,
    /// The sum of the used and the free bytes, at the last measurement.
    total: u64,
    /// The snapshot at that time, and the count of written bytes at which the next one is due.
    snapshot: u64,
    due_at: u64,
}

impl Gauge {
    pub(super) fn new(dir: PathBuf) -> Gauge {
        Gauge { dir, space: watch::Sender::new(None), total: 0, snapshot: 0, due_at: 0 }
    }

    pub(super) fn is_due(&self, newest: &Header, written: u64) -> bool {
        written >= self.due_at || newest.snapshot != self.snapshot
    }

    pub(super) fn is_nearly_full(&self) -> bool {
        self.space.borrow().is_some_and(|last| last.space.free < 2 * RESERVE_BYTES)
    }

    /// Publishes the space of a log that ends in the segment `newest`. After a failure, the last measurement stands.
    pub(super) fn measure(&mut self, newest: &Header, written: u64) {
        self.snapshot = newest.snapshot;
        self.due_at = u64::MAX;
        let Ok(DiskSpace { used, free, .. }) = self.read(newest) else { return };

        // A deleted file loses its name before its blocks are free, so a loss of space counts only when it is seen twice.
        let earlier_total = std::mem::replace(&mut self.total, used.saturating_add(free));
        let free = self.total.max(earlier_total) - used;

        self.due_at = written + free / MEASURE_DIVISOR;
        let is_crowded = free < AMPLE_BYTES
            && statvfs(&self.dir).is_ok_and(|volume| volume.blocks_available() <= volume.blocks() / 50);
        self.space.send_replace(Some(Measurement { space: DiskSpace::new(used, free), is_crowded }));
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

    /// Creates the reserve if it is missing and there is room. The server also works without one.
    pub(super) fn refill_reserve(&self) {
        let path = self.dir.join(RESERVE);
        // Exceeding a limit on the size of files would end the process.
        if !path.exists()
            && getrlimit(Resource::Fsize).current.is_none_or(|limit| limit >= RESERVE_BYTES)
            && available(&self.dir).is_ok_and(|bytes| bytes >= 2 * RESERVE_BYTES)
            && let Ok(file) = File::options().write(true).create_new(true).mode(0o600).open(path)
        {
            let _ = fallocate(&file, FallocateFlags::empty(), 0, RESERVE_BYTES);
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
