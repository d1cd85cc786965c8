//! What a replica begins with: its directory, an empty disk, or an export.
//!
//! A cluster that was founded from an export has that file's id and index among its fixed settings, which keep out the
//! peers that were not. A replica without the file marks both as unknown, and learns them in its first handshake. It lacks
//! the exported state, so it never founds.

use super::layout::layout;
use super::service::{Service, State};
use crate::config::Config;
use crate::error::{Error, ErrorKind};
use crate::identity::{Identity, UNKNOWN};
use crate::storage::export::{ExportFile, Manifest};
use crate::storage::{Initial, inspect, stored_identity};
use crate::system::random;
use quorate_core::paxos::server::{Server, ServerChunk};
use quorate_core::paxos::{Durable, Slot, Snapshot};
use quorate_machine::{Machine, Replicated};
use std::path::Path;

type Stored<A> = <Service<A> as Machine>::Durable;

const EXPORT_ID: &str = "paxos.export.id";
const EXPORT_INDEX: &str = "paxos.export.index";

type Disk<A> = <Server<State<A>> as Machine>::Durable;

pub(super) struct Origin<A: Replicated> {
    /// With the export among the fixed settings.
    pub(super) config: Config,
    pub(super) initial: Initial<Stored<A>>,
    /// Why the file is of no use, if the directory needs it to found.
    pub(super) flaw: Option<Error>,
}

/// The slot at which the log of a cluster with this identity begins; `None` if that is unknown.
pub(super) fn first_slot(identity: &Identity) -> Option<Slot> {
    match identity.fixed.get(EXPORT_INDEX) {
        Some(index) => index.parse().ok().map(Slot),
        None => Some(Slot(0)),
    }
}

impl<A: Replicated> Origin<A> {
    pub(super) fn find(config: Config, file: Option<&Path>) -> Result<Self, Error> {
        let stored = stored_identity(&config.directory);
        let Some(path) = file else { return Ok(Origin::as_stored(config, stored.as_ref())) };

        let file = ExportFile::open(path);
        if file.as_ref().is_ok_and(|file| file.manifest.cluster == config.cluster) {
            let message = format!(
                "the new cluster needs another name than that of the exported one, {:?}",
                config.cluster
            );
            return Err(Error::in_file(ErrorKind::Invalid, path, message));
        }

        let Some(stored) = stored else {
            let founded = file.and_then(|file| with_state::<A>(blank::<A>(), file, &config));
            return Origin::of_new_disk(config, founded, Initial::IfNew);
        };
        let is_own = |id: &String| file.as_ref().map_or(true, |file| *id == id_of(&file.manifest));
        match stored.fixed.get(EXPORT_ID) {
            Some(id) if id == UNKNOWN => Origin::of_joining_disk(config, &stored, file),
            Some(id) if is_own(id) => Ok(Origin::as_stored(config, Some(&stored))),
            _ => {
                let message = "founding needs an empty directory, but this one has data from elsewhere";
                Err(Error::in_file(ErrorKind::Mismatch, &config.directory, message))
            }
        }
    }

    fn as_stored(mut config: Config, stored: Option<&Identity>) -> Self {
        for name in [EXPORT_ID, EXPORT_INDEX] {
            if let Some(value) = stored.and_then(|identity| identity.fixed.get(name)) {
                config = config.fixed(name, value);
            }
        }
        Origin { config, initial: Initial::IfNew(blank::<A>().into()), flaw: None }
    }

    /// The directory was created without the file. If it has got no data since, the file may still let it found.
    fn of_joining_disk(
        config: Config,
        stored: &Identity,
        file: Result<ExportFile<'_>, Error>,
    ) -> Result<Self, Error> {
        let joining = Origin::as_stored(config.clone(), Some(stored));
        let durable = inspect(&config.directory, &joining.config.identity()?, layout::<A>())?;
        if durable.log.end() > Slot(0) || durable.log.partial.is_some() || !durable.history.chosen.is_empty()
        {
            return Ok(joining);
        }

        // The peers may have recorded this disk's epoch, so it stays.
        let founded = file.and_then(|file| with_state::<A>(durable.log, file, &config));
        Origin::of_new_disk(config, founded, Initial::Amended)
    }

    fn of_new_disk(
        config: Config,
        founded: Result<(String, Disk<A>), Error>,
        initial: fn(Stored<A>) -> Initial<Stored<A>>,
    ) -> Result<Self, Error> {
        match founded {
            Ok((id, disk)) => {
                let config = config.fixed(EXPORT_ID, id).fixed(EXPORT_INDEX, disk.chosen);
                Ok(Origin { config, initial: initial(disk.into()), flaw: None })
            }
            // A sole member has no cluster to join.
            Err(flaw) if config.member_count()? == 1 => Err(flaw),
            Err(flaw) => {
                let config = config.fixed(EXPORT_ID, UNKNOWN).fixed(EXPORT_INDEX, UNKNOWN);
                Ok(Origin { config, initial: Initial::IfNew(blank::<A>().into()), flaw: Some(flaw) })
            }
        }
    }
}

fn blank<A: Replicated>() -> Disk<A> {
    Durable::blank(random().max(1))
}

fn id_of(manifest: &Manifest) -> String {
    format!("{:016x}", manifest.id)
}

/// Gives an empty disk the exported state as its snapshot. Also returns the export's id.
fn with_state<A: Replicated>(
    mut disk: Disk<A>,
    file: ExportFile<'_>,
    config: &Config,
) -> Result<(String, Disk<A>), Error> {
    let Manifest { version, index, .. } = file.manifest;
    if !config.versions.contains(&version) {
        let message =
            format!("the export has version {version}, but this program reads {:?}", config.versions);
        return Err(Error::in_file(ErrorKind::Mismatch, file.path, message));
    }

    let id = id_of(&file.manifest);
    let mut chunks = Vec::new();
    file.for_each_chunk(|chunk| chunks.push(ServerChunk::State(chunk)))?;

    // A snapshot covers at least one slot.
    let upto = Slot(index.max(1));
    disk.snapshot = Some(Snapshot { upto, chunks });
    disk.chosen = upto;
    disk.log.cut(upto.0);
    Ok((id, disk))
}
