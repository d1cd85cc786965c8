//! An agent's data directory: one JSON file, which is replaced as a whole, and one mark.

use crate::consul::uplink::ServiceTokens;
use anyhow::{Context, Result, anyhow, ensure};
use quorate_core::node::Registrations;
use serde::{Deserialize, Serialize};
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

const FILE: &str = "agent.json";
/// An empty file that exists while the servers have no scopes.
const UNSCOPED: &str = "unscoped";
const FORMAT: u32 = 1;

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
}

pub(super) struct Store {
    path: PathBuf,
    /// Locked for as long as the agent runs.
    directory: File,
    node: String,
    /// The random bytes from which the node's id is derived.
    pub(super) seed: [u8; 16],
}

impl Store {
    /// Opens or creates the directory of the agent with this name.
    pub(super) fn open(dir: &Path, node: &str) -> Result<(Store, Snapshot)> {
        create_durably(&std::path::absolute(dir)?)?;
        let directory = File::open(dir)?;
        directory.try_lock().context("cannot lock it; does another agent use it?")?;

        let (seed, snapshot) = Store::read(dir, node)?;
        Ok((Store { path: dir.join(FILE), directory, node: node.to_owned(), seed }, snapshot))
    }

    /// The seed and the registrations in a directory, which may be missing or in use.
    pub(super) fn read(dir: &Path, node: &str) -> Result<([u8; 16], Snapshot)> {
        ensure!(!dir.join("manifest").exists(), "it belongs to a server");

        let contents = match fs::read(dir.join(FILE)) {
            Ok(bytes) => serde_json::from_slice(&bytes)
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
        Ok((seed, Snapshot { registrations, tokens, is_unscoped: dir.join(UNSCOPED).exists() }))
    }

    /// A crash leaves the old file or the new one.
    pub(super) fn save(&self, snapshot: Snapshot) -> Result<()> {
        let Snapshot { registrations, tokens, is_unscoped } = snapshot;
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
        file.write_all(&serde_json::to_vec(&contents)?)?;
        file.sync_all()?;

        fs::rename(draft, &self.path)?;
        if is_unscoped && !mark.exists() {
            File::create(mark)?;
        }
        Ok(self.directory.sync_all()?)
    }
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
