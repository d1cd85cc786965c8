//! The file descriptors that clients and probes share.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// The file descriptors that they may not take, so that others can still open theirs. A quarter is for HTTP,
/// a quarter for handshakes on the peer port, and the rest for storage, listeners and peers.
const RESERVED: u64 = 256;
/// A higher limit is treated as this one, which a semaphore can count on every platform.
const MAX_LIMIT: u64 = 1 << 28;

/// The right to open one socket, until it is dropped.
pub(crate) type File = OwnedSemaphorePermit;

fn limit() -> u64 {
    getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX).min(MAX_LIMIT)
}

fn reserved() -> u64 {
    RESERVED.min(limit() / 2)
}

/// The most unfinished handshakes on the peer port.
pub(crate) fn peer_handshakes() -> usize {
    reserved() as usize / 4
}

#[derive(Clone)]
pub(crate) struct Files {
    total: u32,
    shared: Arc<Semaphore>,
    /// A quarter of the reserve.
    http: Arc<Semaphore>,
}

impl Files {
    /// Raises the soft limit on open files to the hard one, as the JVM does.
    pub(crate) fn new() -> Files {
        let maximum = getrlimit(Resource::Nofile).maximum;
        // If this fails, the old limit is read below.
        let _ = setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum });

        let shared = limit() - reserved();
        Files {
            total: shared as u32,
            shared: Arc::new(Semaphore::new(shared as usize)),
            http: Arc::new(Semaphore::new(reserved() as usize / 4)),
        }
    }

    /// The number of shared descriptors.
    pub(crate) fn total(&self) -> u32 {
        self.total
    }

    /// Takes a shared descriptor, if one is free.
    pub(crate) fn take(&self) -> Option<File> {
        Arc::clone(&self.shared).try_acquire_owned().ok()
    }

    /// Takes a descriptor that is reserved for HTTP, or else a shared one.
    pub(crate) fn take_for_http(&self) -> Option<File> {
        Arc::clone(&self.http).try_acquire_owned().ok().or_else(|| self.take())
    }

    /// Waits until a shared descriptor is free, and takes it.
    pub(crate) async fn wait(&self) -> Option<File> {
        Arc::clone(&self.shared).acquire_owned().await.ok()
    }
}
