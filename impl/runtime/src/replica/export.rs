//! Exports a replica's state.

use super::layout::layout;
use super::service::{Entry, State};
use crate::config::Config;
use crate::error::{Error, ErrorKind};
use crate::identity::Identity;
use crate::storage::export::{self, Manifest};
use crate::storage::{inspect, stored_identity};
use crate::system::random;
use quorate_core::paxos::server::{self, Command, Server, clients::Limits};
use quorate_core::paxos::{Slot, Value};
use quorate_machine::{Driver, NodeId, Replicated};
use std::fmt;
use std::path::Path;

/// The position in the log at which a state was exported.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub struct Export {
    /// The state includes the entries before this index.
    pub index: u64,
    /// The entries before this index are certainly committed. A directory records that index at intervals, so after a
    /// crash it is a low bound: the later entries may be committed too.
    pub committed: u64,
}

impl fmt::Display for Export {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Export { index, committed } = self;
        write!(formatter, "the state before index {index}")?;
        if committed < index {
            write!(
                formatter,
                "; the directory does not record which entries from index {committed} on are committed"
            )?;
        }
        Ok(())
    }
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
    let mut slot = committed;
    while let Some((_, value)) = disk.log.get(slot) {
        slot += 1;
        // A hand-over at a shutdown may leave a term's entry open. It has no effect, so it casts no doubt on the export.
        if !matches!(value, Value::Command(Command::Execute { command: Entry::Term, .. })) {
            disk.chosen = Slot(slot);
        }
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
