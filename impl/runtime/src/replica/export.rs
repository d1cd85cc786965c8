//! Exports a replica's state, and founds a cluster from an export.

use super::layout::layout;
use super::service::State;
use crate::config::Config;
use crate::error::{Error, ErrorKind};
use crate::identity::Identity;
use crate::storage::export::{self, ExportFile, Manifest};
use crate::storage::{inspect, stored_identity};
use crate::system::random;
use quorate_core::paxos::server::{self, Server, ServerChunk, clients::Limits};
use quorate_core::paxos::{Durable, Slot, Snapshot};
use quorate_machine::{Driver, Machine, NodeId, Replicated};
use std::path::Path;

/// The fixed settings of a cluster that was founded from an export. They keep out the peers that were not.
const EXPORT_ID: &str = "paxos.export.id";
const EXPORT_INDEX: &str = "paxos.export.index";

type Disk<A> = <Server<State<A>> as Machine>::Durable;

/// The position in the log at which a state was exported.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub struct Export {
    /// The state includes the entries before this index.
    pub index: u64,
    /// The entries before this index were known to be committed. The later ones were only accepted.
    pub committed: u64,
}

pub(super) fn write<A: Replicated>(
    config: &Config,
    file: &Path,
    position: Export,
    view: &A::View,
) -> Result<Export, Error> {
    let manifest = Manifest {
        id: random(),
        cluster: config.cluster.clone(),
        version: *config.versions.end(),
        index: position.index,
        chunks: A::chunks(view),
    };
    export::write(file, &manifest, |at| A::chunk(view, at))?;
    Ok(position)
}

pub(super) fn of_directory<A: Replicated>(config: &Config, file: &Path) -> Result<Export, Error> {
    let directory = &config.directory;
    let mut identity = config.identity()?;
    if let Some(Identity { node, mut fixed, .. }) = stored_identity(directory) {
        fixed.insert("cluster".to_owned(), config.cluster.clone());
        identity = Identity { node, fixed, ..identity };
    }
    let mut disk = inspect(directory, &identity, layout::<A>())?.log;
    let Some(clients) = client_limits(&identity) else {
        return Err(Error::in_file(ErrorKind::Mismatch, directory, "the directory is not that of a replica"));
    };

    // The entries after a hole are left out, because they may depend on the missing one.
    let committed = disk.chosen.0;
    while disk.vote(disk.chosen).is_some() {
        disk.chosen = disk.chosen.after(1);
    }

    let settings = server::Config { clients, compact_every: 0, ..server::Config::new(1) };
    let driver = Driver::<Server<State<A>>>::start_owned(&settings, NodeId(0), disk, &mut Vec::new());
    let server = driver.machine();
    if server.is_blind() {
        return Err(unreadable_snapshot(directory, server.replica().compacted()));
    }
    write::<A>(config, file, Export { index: server.applied().0, committed }, &server.state().view())
}

/// The limits with which a log was executed.
fn client_limits(identity: &Identity) -> Option<Limits> {
    let limit = |name| identity.fixed.get(&format!("paxos.clients.{name}"))?.parse().ok();
    Some(Limits {
        residents: limit("residents")?,
        sessions: limit("sessions")?,
        pipeline: limit("pipeline")?,
    })
}

pub(super) fn unreadable_snapshot(path: &Path, upto: Slot) -> Error {
    let message = format!("`Replicated::restore` rejects the snapshot at index {upto}");
    Error::in_file(ErrorKind::Mismatch, path, message)
}

/// The slot at which the log of a cluster with this identity begins.
pub(super) fn first_slot(identity: &Identity) -> Slot {
    Slot(identity.fixed.get(EXPORT_INDEX).and_then(|index| index.parse().ok()).unwrap_or(0))
}

/// Adds the export from which the cluster was founded, if any, to the fixed settings. Also returns the state with
/// which a new directory begins.
pub(super) fn origin<A: Replicated>(
    mut config: Config,
    file: Option<&Path>,
) -> Result<(Config, Disk<A>), Error> {
    let stored = stored_identity(&config.directory);
    let mut disk = Durable::blank(random().max(1));
    let Some(path) = file else {
        for (name, value) in stored.into_iter().flat_map(|identity| identity.fixed) {
            if name == EXPORT_ID || name == EXPORT_INDEX {
                config = config.fixed(name, value);
            }
        }
        return Ok((config, disk));
    };

    let file = ExportFile::open(path)?;
    let Manifest { id, ref cluster, version, index, .. } = file.manifest;
    let id = format!("{id:016x}");
    // A snapshot covers at least one slot.
    let upto = Slot(index.max(1));
    if *cluster == config.cluster {
        let message =
            format!("the new cluster needs another name than that of the exported one, {cluster:?}");
        return Err(Error::in_file(ErrorKind::Invalid, path, message));
    }

    match stored {
        Some(stored) if stored.fixed.get(EXPORT_ID) == Some(&id) => {}
        Some(_) => {
            let message = "founding needs an empty directory, but this one has data from elsewhere";
            return Err(Error::in_file(ErrorKind::Mismatch, &config.directory, message));
        }
        None if !config.versions.contains(&version) => {
            let message =
                format!("the export has version {version}, but this program reads {:?}", config.versions);
            return Err(Error::in_file(ErrorKind::Mismatch, path, message));
        }
        None => {
            let mut chunks = Vec::new();
            file.for_each_chunk(|chunk| chunks.push(ServerChunk::State(chunk)))?;
            disk.snapshot = Some(Snapshot { upto, chunks });
            disk.chosen = upto;
            disk.log.cut(upto.0);
        }
    }
    Ok((config.fixed(EXPORT_ID, id).fixed(EXPORT_INDEX, upto), disk))
}
