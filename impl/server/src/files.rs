//! The file descriptors that clients and probes share.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// The file descriptors that they may not take, so that storage, peers and monitoring can still open theirs.
const RESERVED: u64 = 256;

/// The right to open one socket, until it is dropped.
pub(crate) type File = OwnedSemaphorePermit;

#[derive(Clone)]
pub(crate) struct Files {
    total: u32,
    shared: Arc<Semaphore>,
    /// Half of the reserve.
    http: Arc<Semaphore>,
}

impl Files {
    /// Raises the soft limit on open files to the hard one, as the JVM does.
    pub(crate) fn new() -> Files {
        let maximum = getrlimit(Resource::Nofile).maximum;
        // If this fails, the old limit is read below.
        let _ = setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum });
        let limit = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX).min(1 << 28);
        let reserved = RESERVED.min(limit / 2);
        let [shared, http] =
            [limit - reserved, reserved / 2].map(|count| Arc::new(Semaphore::new(count as usize)));
        Files { total: (limit - reserved) as u32, shared, http }
    }

    pub(crate) fn total(&self) -> u32 {
        self.total
    }

    pub(crate) fn take(&self) -> Option<File> {
        Arc::clone(&self.shared).try_acquire_owned().ok()
    }

    pub(crate) fn take_for_http(&self) -> Option<File> {
        Arc::clone(&self.http).try_acquire_owned().ok().or_else(|| self.take())
    }

    pub(crate) async fn wait(&self) -> Option<File> {
        Arc::clone(&self.shared).acquire_owned().await.ok()
    }
}
