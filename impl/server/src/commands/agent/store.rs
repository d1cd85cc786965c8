//! An agent's data directory: one file of JSON, and one mark.
//!
//! The file is replaced as a whole. Only to a large one are changes of its records appended, a line for each write, until those
//! lines are as large as the rest. Releases up to 0.1.17 refuse such lines, so a stopping agent leaves none.

use crate::consul::uplink::ServiceTokens;
use anyhow::{Context, Result, anyhow, ensure};
use quorate_core::catalog::HostChanges;
use quorate_core::node::Registrations;
use serde::{Deserialize, Serialize};
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

const FILE: &str = "agent.json";
/// An empty file that exists while the servers have no scopes.
const UNSCOPED: &str = "unscoped";
const FORMAT: u32 = 1;
/// Replacing a smaller file costs little more than appending to it.
const LARGE_BYTES: usize = 16 << 10;

#[derive(Serialize, Deserialize)]
struct Contents {
    format: u32,
    node: String,
    seed: [u8; 16],
    registrations: Registrations,
    #[serde(default)]
    tokens: ServiceTokens,
}

/// What changes in the directory.
#[derive(Clone, PartialEq, Default)]
pub(super) struct Snapshot {
    pub(super) registrations: Registrations,
    pub(super) tokens: ServiceTokens,
    /// Whether the servers had no scopes at the last contact, for a start at which none of them answers.
    pub(super) is_unscoped: bool,
    /// Whether the agent is stopping.
    pub(super) is_final: bool,
}

/// What a large file holds, and the bytes that may still be appended to it.
struct Appendable {
    snapshot: Arc<Snapshot>,
    room: usize,
}

pub(super) struct Store {
    path: PathBuf,
    /// Locked for as long as the agent runs.
    directory: File,
    node: String,
    /// The random bytes from which the node's id is derived.
    pub(super) seed: [u8; 16],
    /// `None` at the start and after a failure, when the file may end in a torn line.
    appendable: Mutex<Option<Appendable>>,
}

impl Store {
    /// Opens or creates the directory of the agent with this name.
    pub(super) fn open(dir: &Path, node: &str) -> Result<(Store, Snapshot)> {
        create_durably(&std::path::absolute(dir)?)?;
        let directory = File::open(dir)?;
        directory.try_lock().context("cannot lock it; does another agent use it?")?;

        let (seed, snapshot) = Store::read(dir, node)?;
        Ok((
            Store {
                path: dir.join(FILE),
                directory,
                node: node.to_owned(),
                seed,
                appendable: Mutex::default(),
            },
            snapshot,
        ))
    }

    /// The seed and the registrations in a directory, which may be missing or in use.
    pub(super) fn read(dir: &Path, node: &str) -> Result<([u8; 16], Snapshot)> {
        ensure!(!dir.join("manifest").exists(), "it belongs to a server");

        let contents = match fs::read(dir.join(FILE)) {
            Ok(bytes) => decode(&bytes)
                .with_context(|| format!("{FILE} is damaged; delete it to start without registrations"))?,
            Err(error) if error.kind() == ErrorKind::NotFound => {
                let mut seed = [0; 16];
                getrandom::fill(&mut seed).map_err(|error| anyhow!("cannot draw a node id: {error}"))?;
                Contents {
                    format: FORMAT,
                    node: node.to_owned(),
                    seed,
                    registrations: Registrations::default(),
                    tokens: ServiceTokens::new(),
                }
            }
            Err(error) => return Err(error).context(FILE),
        };

        let Contents { format, node: owner, seed, mut registrations, tokens } = contents;
        ensure!(format == FORMAT, "{FILE} has format {format}, and this release reads {FORMAT}");
        if owner != node {
            tracing::info!("the node {owner} becomes {node}, once the servers no longer hear from it");
            registrations.rename(node);
        }
        Ok((
            seed,
            Snapshot { registrations, tokens, is_unscoped: dir.join(UNSCOPED).exists(), is_final: false },
        ))
    }

    /// A crash leaves the old snapshot or the new one.
    pub(super) fn save(&self, snapshot: Arc<Snapshot>) -> Result<()> {
        let mut appendable = self.appendable.lock().expect("no write has panicked");

        if let Some(Appendable { snapshot: old, room }) = appendable.take()
            && let Some(line) = line_between(&old, &snapshot)
            && line.len() <= room
        {
            let mut file = File::options().append(true).open(&self.path)?;
            file.write_all(&line)?;
            file.sync_data()?;
            *appendable = Some(Appendable { snapshot, room: room - line.len() });
            return Ok(());
        }

        let bytes = self.replace(Snapshot::clone(&snapshot))?;
        *appendable = (bytes >= LARGE_BYTES).then_some(Appendable { snapshot, room: bytes });
        Ok(())
    }

    /// Writes the whole file, and returns its size.
    fn replace(&self, snapshot: Snapshot) -> Result<usize> {
        let Snapshot { registrations, tokens, is_unscoped, .. } = snapshot;
        // This comes first, since it succeeds on a full disk too.
        let mark = self.path.with_file_name(UNSCOPED);
        if !is_unscoped && mark.exists() {
            fs::remove_file(&mark)?;
        }

        let contents =
            Contents { format: FORMAT, node: self.node.clone(), seed: self.seed, registrations, tokens };
        let draft = self.path.with_extension("new");

        // Tokens and the headers of checks are secret.
        let mut file = File::options().write(true).create(true).truncate(true).mode(0o600).open(&draft)?;
        let bytes = serde_json::to_vec(&contents)?;
        file.write_all(&bytes)?;
        file.sync_all()?;

        fs::rename(draft, &self.path)?;
        if is_unscoped && !mark.exists() {
            File::create(mark)?;
        }
        self.directory.sync_all()?;
        Ok(bytes.len())
    }
}

/// The line that turns one snapshot into the next; `None` if that needs a new file.
fn line_between(old: &Snapshot, new: &Snapshot) -> Option<Vec<u8>> {
    if new.is_final || new.tokens != old.tokens || new.is_unscoped != old.is_unscoped {
        return None;
    }

    let mut line = b"\n".to_vec();
    serde_json::to_writer(&mut line, &new.registrations.changes_since(&old.registrations)?).ok()?;
    Some(line)
}

/// The contents of the file, with the appended changes applied.
fn decode(bytes: &[u8]) -> Result<Contents> {
    let mut values = serde_json::Deserializer::from_slice(bytes).into_iter::<Contents>();
    let mut contents = values.next().context("it is empty")??;

    let lines = bytes[values.byte_offset()..].split(|byte| *byte == b'\n');
    let mut lines = lines.filter(|line| !line.trim_ascii().is_empty()).peekable();
    let mut series: Vec<HostChanges> = Vec::new();
    while let Some(line) = lines.next() {
        match serde_json::from_slice(line) {
            Ok(changes) => series.push(changes),
            // Each line is synced before the next is written, so a crash can tear only the last.
            Err(_) if lines.peek().is_none() => {
                tracing::warn!("{FILE} ends in an incomplete change, which is dropped")
            }
            Err(error) => return Err(error.into()),
        }
    }

    contents.registrations.apply(series);
    Ok(contents)
}

/// Creates a directory with its ancestors. Each survives a loss of power only once its parent is synced.
fn create_durably(dir: &Path) -> Result<()> {
    let missing = dir.ancestors().take_while(|path| !path.exists()).count();
    fs::create_dir_all(dir)?;
    for parent in dir.ancestors().skip(1).take(missing) {
        File::open(parent)?.sync_all()?;
    }
    Ok(())
}
