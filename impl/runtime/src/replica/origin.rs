//! What a replica begins with: its directory, an empty disk, or an export.
//!
//! A cluster that was founded from an export has that file's id and index among its fixed settings, which keep out the
//! peers that were not. A replica without the file marks both as unknown, and learns them in its first handshake. It lacks
//! the exported state, so it never founds. An unused directory that may not found learns them too, or that there was no export.

use super::layout::layout;
use super::service::{Service, State};
use crate::config::Config;
use crate::error::{Error, ErrorKind};
use crate::identity::{Identity, UNKNOWN};
use crate::storage::export::{ExportFile, Manifest};
use crate::storage::{Initial, inspect, log_size, stored_identity};
use crate::system::random;
use quorate_core::paxos::server::{Server, ServerChunk};
use quorate_core::paxos::{Durable, Slot, Snapshot};
use quorate_machine::{Machine, Replicated};
use std::path::Path;

type Stored<A> = <Service<A> as Machine>::Durable;

const EXPORT_ID: &str = "paxos.export.id";
const EXPORT_INDEX: &str = "paxos.export.index";

/// A larger log certainly holds data, and is not read twice to find that out.
const MAX_UNUSED_LOG_BYTES: u64 = 1 << 20;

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
    pub(super) fn find(config: Config, file: Option<&Path>, may_found: bool) -> Result<Self, Error> {
        let stored = stored_identity(&config.directory);
        let is_alone = config.member_count()? == 1;
        if is_alone && !may_found && stored.is_none() {
            if log_size(&config.directory).is_some() {
                // This names the damage, if there is any.
                inspect(&config.directory, &config.identity()?, layout::<A>())?;
            }
            let message = "the directory is empty, and `may_found` is off";
            return Err(Error::in_file(ErrorKind::Invalid, &config.directory, message));
        }
        if let Some(path) = file {
            return Origin::with_file(config, stored, path);
        }

        let mut origin = Origin::as_stored(config, stored.as_ref());
        let is_undecided = |stored: &Identity| !stored.fixed.contains_key(EXPORT_ID) && origin.is_unused();
        if !may_found && !is_alone && stored.as_ref().is_none_or(is_undecided) {
            origin.config.undecided = &[EXPORT_ID, EXPORT_INDEX];
        }
        Ok(origin)
    }

    fn with_file(config: Config, stored: Option<Identity>, path: &Path) -> Result<Self, Error> {
        let mut file = ExportFile::open(path);
        let has_same_name = file.as_ref().is_ok_and(|file| file.manifest.cluster == config.cluster);
        if has_same_name {
            let message = format!(
                "the new cluster needs another name than that of the exported one, {:?}",
                config.cluster
            );
            file = Err(Error::in_file(ErrorKind::Invalid, path, message));
        }

        let Some(stored) = stored else {
            let founded = file.and_then(|file| with_state::<A>(blank::<A>(), file, &config));
            return Origin::of_new_disk(config, founded, Initial::IfNew);
        };
        let origin = Origin::as_stored(config.clone(), Some(&stored));

        match (stored.fixed.get(EXPORT_ID), file) {
            (Some(id), file) if id == UNKNOWN => Origin::of_joining_disk(config, &stored, file),
            (Some(id), Ok(file)) if *id == id_of(&file.manifest) => {
                // It may have learned of the export from a peer, without getting the state.
                if origin.is_unused() {
                    Origin::of_joining_disk(config, &stored, Ok(file))
                } else {
                    Ok(origin)
                }
            }
            (Some(_), Err(_)) => {
                if has_same_name {
                    let path = path.display();
                    tracing::warn!(
                        "ignoring {path}: it is an export of this cluster, which is already founded"
                    );
                }
                Ok(origin)
            }
            (None, Err(error)) if has_same_name => Err(error),
            _ => {
                let message = "founding needs an empty directory, but this one has data from elsewhere";
                Err(Error::in_file(ErrorKind::Mismatch, &config.directory, message))
            }
        }
    }

    /// Whether the directory has neither data nor a vote. One that cannot be read is refused when the replica starts.
    fn is_unused(&self) -> bool {
        let directory = &self.config.directory;
        if log_size(directory).is_none_or(|bytes| bytes > MAX_UNUSED_LOG_BYTES) {
            return false;
        }

        let durable =
            self.config.identity().and_then(|identity| inspect(directory, &identity, layout::<A>()));
        durable.is_ok_and(|durable| !has_data::<A>(&durable) && !durable.log.may_vote())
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
        if has_data::<A>(&durable) {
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

fn has_data<A: Replicated>(durable: &Stored<A>) -> bool {
    durable.log.end() > Slot(0) || durable.log.partial.is_some() || !durable.history.chosen.is_empty()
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
