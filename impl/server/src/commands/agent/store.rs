//! An agent's data directory: one JSON file, which is replaced as a whole, and one mark.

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
    pub(super) fn open(dir: &Path, node: &str) -> Result<(Store, Registrations)> {
        fs::create_dir_all(dir)?;
        let directory = File::open(dir)?;
        directory.try_lock().context("cannot lock it; does another agent use it?")?;

        let (seed, registrations) = Store::read(dir, node)?;
        Ok((Store { path: dir.join(FILE), directory, node: node.to_owned(), seed }, registrations))
    }

    /// The seed and the registrations in a directory, which may be missing or in use.
    pub(super) fn read(dir: &Path, node: &str) -> Result<([u8; 16], Registrations)> {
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
                }
            }
            Err(error) => return Err(error).context(FILE),
        };

        let Contents { format, node: owner, seed, registrations } = contents;
        ensure!(format == FORMAT, "{FILE} has format {format}, and this release reads {FORMAT}");
        ensure!(
            owner == node,
            "it belongs to the node {owner}, not {node}: pass --node-name {owner}, or empty it"
        );
        Ok((seed, registrations))
    }

    pub(super) fn was_unscoped(&self) -> bool {
        self.path.with_file_name(UNSCOPED).exists()
    }

    pub(super) fn set_unscoped(&self, is_unscoped: bool) -> Result<()> {
        let path = self.path.with_file_name(UNSCOPED);
        if is_unscoped {
            File::create(path)?;
        } else {
            fs::remove_file(path)?;
        }
        Ok(self.directory.sync_all()?)
    }

    /// A crash leaves the old file or the new one.
    pub(super) fn save(&self, registrations: Registrations) -> Result<()> {
        let contents = Contents { format: FORMAT, node: self.node.clone(), seed: self.seed, registrations };
        let draft = self.path.with_extension("new");

        // The headers of a check may hold secrets.
        let mut file = File::options().write(true).create(true).truncate(true).mode(0o600).open(&draft)?;
        file.write_all(&serde_json::to_vec(&contents)?)?;
        file.sync_all()?;

        fs::rename(draft, &self.path)?;
        Ok(self.directory.sync_all()?)
    }
}
