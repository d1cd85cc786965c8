//! The file with the ends of the agent's TTLs. It is never synced: an old or damaged one can only end a TTL early.

use quorate_core::node::HostAgent;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;
use tokio::task::JoinHandle;

pub(super) struct ExpiryFile {
    path: PathBuf,
    write: Option<JoinHandle<()>>,
}

impl ExpiryFile {
    pub(super) fn new(data_dir: &Path) -> ExpiryFile {
        ExpiryFile { path: data_dir.join("expiries.json"), write: None }
    }

    pub(super) fn restore(&self, agent: &mut HostAgent) {
        let stored = match fs::read(&self.path) {
            // The directory is new, or from an older release.
            Err(error) if error.kind() == ErrorKind::NotFound => return,
            read => read.ok().and_then(|bytes| serde_json::from_slice(&bytes).ok()),
        };
        agent.restore_expiries(stored.as_ref(), now_ms());
    }

    /// Begins to write what has changed, unless the last write is still running.
    pub(super) fn update(&mut self, agent: &mut HostAgent) {
        if self.write.as_ref().is_some_and(|write| !write.is_finished()) {
            return;
        }
        let Some(expiries) = agent.take_expiries(now_ms()) else { return };

        let path = self.path.clone();
        let write = move || -> io::Result<()> {
            let draft = path.with_extension("new");
            fs::write(&draft, serde_json::to_vec(&expiries)?)?;
            fs::rename(draft, path)
        };
        self.write = Some(tokio::task::spawn_blocking(move || {
            if let Err(error) = write() {
                tracing::debug!("cannot store the ends of the TTLs: {error}");
            }
        }));
    }
}

fn now_ms() -> u64 {
    UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as u64
}
