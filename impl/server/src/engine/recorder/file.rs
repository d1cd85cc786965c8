//! The file of events, which the engine and the storage thread share.

use super::digest::Digests;
use super::log;
use anyhow::{Context, Result, ensure};
use quorate_core::node::Write;
use serde_json::Value;
use std::fs::File;
use std::io::Write as _;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use tracing::error;

/// Every recording begins with this.
const BEGINNING: &[u8] = br#"{"action":"Start""#;

#[derive(Clone)]
pub(crate) struct EventFile {
    /// `None` after a failed write.
    file: Arc<Mutex<Option<File>>>,
    digests: Digests,
}

impl EventFile {
    pub(super) fn open(path: &Path, digests: Digests) -> Result<EventFile> {
        let file = resume(path).with_context(|| format!("cannot record events in {}", path.display()))?;
        Ok(EventFile { file: Arc::new(Mutex::new(Some(file))), digests })
    }

    /// Records that these writes have become durable.
    pub(crate) fn record_sync(&self, writes: &[Write]) {
        self.append(&log::sync(self.digests, writes));
    }

    /// Writes one line, without a buffer. After a failure the server goes on, and records nothing more.
    pub(super) fn append(&self, event: &Value) {
        let line = format!("{event}\n");
        let mut file = self.file.lock().unwrap_or_else(PoisonError::into_inner);

        if let Some(open) = file.as_mut()
            && let Err(error) = open.write_all(line.as_bytes())
        {
            error!(%error, "cannot write to the file of --trace-events, so the recording ends here");
            *file = None;
        }
    }
}

/// Opens a recording for appending, and removes a last line that a kill has left unfinished.
fn resume(path: &Path) -> Result<File> {
    let file = File::options().read(true).append(true).create(true).mode(0o600).open(path)?;
    ensure!(file.metadata()?.is_file(), "expected a regular file");
    file.try_lock().context("each server needs a file of its own")?;

    let mut end = file.metadata()?.len();
    let mut beginning = vec![0; end.min(BEGINNING.len() as u64) as usize];
    file.read_exact_at(&mut beginning, 0)?;
    ensure!(BEGINNING.starts_with(&beginning), "the file exists, and is not a recording");

    let mut last = [0];
    while end > 0 {
        file.read_exact_at(&mut last, end - 1)?;
        if last == *b"\n" {
            break;
        }
        end -= 1;
    }

    file.set_len(end)?;
    Ok(file)
}
