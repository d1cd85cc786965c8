//! Reads and verifies a data directory. Nothing here changes it.

use super::Identity;
use super::directory::Source;
use super::disk::Disk;
use super::error::{Problem, StorageError};
use super::format::{
    ASIDE_PREFIX, BATCH_HEADER, CONFIGURED_ID_BYTES, CUT_PREFIX, FILE_HEADER, Header, Kind, Manifest, Name,
    Owner, Supplement,
};
use super::reader::{Batch, End, ReadError, Reader, decode};
use quorate_core::node::{Durable, Node, Write};
use quorate_core::paxos;
use quorate_machine::Machine;
use std::collections::BTreeMap;
use std::io::{Cursor, Read, Seek};

/// The contents of a directory.
#[derive(Default)]
pub(super) struct Recovered {
    /// `None` if there is no manifest yet.
    pub(super) owner: Option<Owner>,
    pub(super) stored: Option<Identity>,
    pub(super) durable: Durable,
    /// `None` if there is no segment yet.
    pub(super) tail: Option<Tail>,
    /// Temporary files, and those that the newest checkpoint does not need.
    pub(super) obsolete: Vec<Name>,
}

/// The newest segment.
pub(super) struct Tail {
    pub(super) header: Header,
    pub(super) end: End,
    /// Its last whole batch, unless that is known to be durable.
    pub(super) unsealed: Option<Batch>,
}

/// Reads the directory of `identity`. Its cluster id must be `cluster`, if that is given.
pub(super) fn read(
    disk: &Disk,
    identity: &Identity,
    cluster: Option<[u8; 16]>,
) -> Result<Recovered, StorageError> {
    let mut listed = disk.list()?;
    listed.sort();
    let names: Vec<Name> = listed.iter().filter_map(|name| Name::parse(name)).collect();
    if !names.contains(&Name::MANIFEST) {
        check_new(disk, &listed)?;
        return Ok(Recovered { obsolete: names, ..Recovered::default() });
    }

    let (owner, stored, manifest) =
        with_file(disk, Name::MANIFEST, |reader| read_own_manifest(reader, identity, cluster))?;
    let mut headers = BTreeMap::new();
    for name in names.iter().filter(|name| matches!(name, Name::Final(..))) {
        let header = with_file(disk, *name, |reader| check_owner(reader.header(), &owner))?;
        headers.insert(*name, header);
    }

    let newest = headers.values().rfind(|header| header.kind == Kind::Segment);
    let newest_number = newest.map_or(0, |header| header.number);
    let has_snapshot = headers.values().any(|header| header.kind == Kind::Snapshot);
    if newest_number < manifest.segment || (newest.is_none() && has_snapshot) {
        let missing = Name::Final(Kind::Segment, manifest.segment.max(1));
        return Err(disk.error(missing, Problem::Missing("the log had reached it".to_owned())));
    }

    let Some(newest) = newest else {
        // The creation of the directory was interrupted after the manifest.
        let obsolete = names.into_iter().filter(|name| *name != Name::MANIFEST).collect();
        check_members(disk, identity, &stored)?;
        return Ok(Recovered { owner: Some(owner), stored: Some(stored), obsolete, ..Recovered::default() });
    };

    let (durable, tail) = replay(disk, &headers, newest, manifest.next_batch)?;
    // Once the log holds a membership, the configured members no longer count.
    if durable.membership().is_none() {
        check_members(disk, identity, &stored)?;
    }

    let obsolete = names.into_iter().filter(|name| is_obsolete(*name, newest)).collect();
    Ok(Recovered { owner: Some(owner), stored: Some(stored), durable, tail: Some(tail), obsolete })
}

/// Checks only that the directory belongs to this server.
pub(super) fn check_manifest(
    disk: &Disk,
    identity: &Identity,
    cluster: Option<[u8; 16]>,
) -> Result<(), StorageError> {
    with_file(disk, Name::MANIFEST, |reader| read_own_manifest(reader, identity, cluster))?;
    Ok(())
}

/// The identity that the manifest stores.
pub(super) fn identity(disk: &Disk) -> Result<Identity, StorageError> {
    let (identity, _) = with_file(disk, Name::MANIFEST, read_manifest)?;
    Ok(identity)
}

/// Whether a log that ends in the segment `newest` does not need this file.
pub(super) fn is_obsolete(name: Name, newest: &Header) -> bool {
    match name {
        Name::Final(Kind::Manifest, _) => false,
        Name::Final(Kind::Segment, number) => number < newest.base,
        Name::Final(Kind::Snapshot, number) => number != newest.snapshot,
        Name::Temporary(_) => true,
    }
}

/// Checks that a directory without a manifest has never held data, and is not another program's.
fn check_new(disk: &Disk, listed: &[String]) -> Result<(), StorageError> {
    let is_data =
        |text: &&String| Name::parse(text).is_some_and(|name| name != Name::Temporary(Kind::Manifest));
    if let Some(name) = listed.iter().find(is_data) {
        return Err(disk.error(Name::MANIFEST, Problem::Missing(format!("the directory holds {name}"))));
    }
    if let Some(name) = listed.iter().find(|name| *name == "version-2") {
        return Err(disk.error(name, Problem::ZooKeeper));
    }

    match listed.iter().find(|name| Name::parse(name).is_none() && !is_tolerated(name)) {
        Some(name) => Err(disk.error(name, Problem::NotEmpty)),
        None => Ok(()),
    }
}

/// Whether operators or file systems commonly put such a file into a new data directory.
fn is_tolerated(name: &str) -> bool {
    ["myid", "initialize", "lost+found", "conf"].contains(&name)
        || name.starts_with('.')
        || name.starts_with(CUT_PREFIX)
        || name.starts_with(ASIDE_PREFIX)
        || [".cfg", ".toml", ".pid", ".log"].iter().any(|ending| name.ends_with(ending))
}

/// Opens a file, checks that its header has its name, and calls `read`. An error names the file.
fn with_file<T>(
    disk: &Disk,
    name: Name,
    read: impl FnOnce(Reader<Box<dyn Source>>) -> Result<T, Problem>,
) -> Result<T, StorageError> {
    let in_file = |problem| disk.error(name, problem);
    let reader = Reader::new(disk.read(name)?).map_err(in_file)?;
    check_equal("file name", name.to_string(), reader.header().name().to_string()).map_err(in_file)?;
    read(reader).map_err(in_file)
}

fn check_equal<T: PartialEq + ToString>(what: &'static str, expected: T, found: T) -> Result<(), Problem> {
    if expected == found {
        return Ok(());
    }
    Err(Problem::Mismatch { what, expected: expected.to_string(), found: found.to_string() })
}

/// Checks that a file's header names the same cluster, node and directory as `owner`.
fn check_owner(header: Header, owner: &Owner) -> Result<Header, Problem> {
    let hex = |cluster: [u8; 16]| format!("{:032x}", u128::from_be_bytes(cluster));
    check_equal("cluster", hex(owner.cluster), hex(header.owner.cluster))?;
    check_equal("node index", owner.node, header.owner.node)?;
    check_equal("configuration", owner.configuration, header.owner.configuration)?;
    check_equal("data directory", owner.directory, header.owner.directory)?;
    Ok(header)
}

/// Reads the manifest, and returns the stored identity with it.
fn read_manifest(mut reader: Reader<impl Read + Seek>) -> Result<(Identity, Manifest), Problem> {
    let header = reader.header();
    let mut manifest = None::<Manifest>;
    let mut supplement = None;
    while let Some(batch) = reader.next()? {
        batch.for_each_encoded(|offset, record| {
            match (&manifest, supplement) {
                (None, _) => manifest = Some(decode(offset, record)?),
                (_, None) => supplement = Some(decode(offset, record)?),
                // A later release may add records, which this one must not ignore.
                _ => return Err(ReadError::UnknownRecord { offset }),
            }
            Ok(())
        })?;
    }

    // A published manifest was durable, so its first batch must be whole.
    let end = reader.finish(header.first_batch.saturating_add(1))?;
    let manifest = manifest.ok_or_else(|| Problem::damaged(end.offset, "it has no record"))?;
    if !(1..=manifest.members.len()).contains(&manifest.voters.into()) {
        return Err(Problem::damaged(end.offset, "its number of voters is impossible"));
    }

    let stored = Identity {
        cluster: header.owner.cluster,
        node: header.owner.node,
        members: manifest.members.clone(),
        voters: manifest.voters,
        joined: supplement.map(|Supplement::Joined(id)| id),
    };
    Ok((stored, manifest))
}

/// Like [`read_manifest`], and checks that the manifest belongs to this server.
fn read_own_manifest(
    reader: Reader<impl Read + Seek>,
    identity: &Identity,
    cluster: Option<[u8; 16]>,
) -> Result<(Owner, Identity, Manifest), Problem> {
    let header = reader.header();
    let (stored, manifest) = read_manifest(reader)?;
    check_equal("server id", identity.server_id(), stored.server_id())?;

    // A restore or an import replaces the rest of the cluster id, so only its configured part must match.
    let expected_cluster = match cluster {
        Some(configured) if !stored.cluster.starts_with(&configured[..CONFIGURED_ID_BYTES]) => configured,
        _ => stored.cluster,
    };
    let owner = Owner { cluster: expected_cluster, configuration: 0, ..header.owner };
    check_owner(header, &owner)?;
    Ok((owner, stored, manifest))
}

/// In configuration 0, a member list that differs from the stored one is a mistake, unless the server is told to join.
fn check_members(disk: &Disk, configured: &Identity, stored: &Identity) -> Result<(), StorageError> {
    let expected = describe_members(configured);
    let found = describe_members(stored);
    if expected == found || configured.joined.is_some() || stored.joined.is_some() {
        return Ok(());
    }

    let found = found + ". Only `quorated member` changes the members; with --join, the stored ones count";
    Err(disk.error(Name::MANIFEST, Problem::Mismatch { what: "member list", expected, found }))
}

fn describe_members(identity: &Identity) -> String {
    let voter_count = identity.members.len().min(identity.voters.into());
    let (voters, observers) = identity.members.split_at(voter_count);
    format!("voters {voters:?} and observers {observers:?}")
}

/// Folds the snapshot and the segments that the newest segment needs. Every batch before `sealed` must be whole.
fn replay(
    disk: &Disk,
    headers: &BTreeMap<Name, Header>,
    newest: &Header,
    sealed: u64,
) -> Result<(Durable, Tail), StorageError> {
    let needed = |kind: Kind, number: u64| {
        let name = Name::Final(kind, number);
        let missing = || disk.error(name, Problem::Missing(format!("{} needs it", newest.name())));
        headers.get(&name).ok_or_else(missing)
    };

    let mut durable = Durable::default();
    if newest.snapshot > 0 {
        let name = needed(Kind::Snapshot, newest.snapshot)?.name();
        with_file(disk, name, |reader| read_snapshot(reader, &mut durable))?;
    }

    for number in newest.base..newest.number {
        let header = needed(Kind::Segment, number)?;
        let next = needed(Kind::Segment, number + 1)?;
        let tail =
            with_file(disk, header.name(), |reader| read_segment(reader, next.first_batch, &mut durable))?;

        let is_continued = next.first_batch == tail.end.next_batch
            && next.base == header.base
            && next.snapshot == header.snapshot;
        if !is_continued {
            let what = format!("it does not continue {}", header.name());
            return Err(disk.error(next.name(), Problem::damaged(0, what)));
        }
    }

    let tail = with_file(disk, newest.name(), |reader| read_segment(reader, sealed, &mut durable))?;
    Ok((durable, tail))
}

fn misplaced(offset: u64) -> ReadError {
    ReadError::damaged(offset, "a record of this kind is not allowed at this position")
}

/// Folds the chunks of a snapshot, which must be complete and in order.
fn read_snapshot(mut reader: Reader<impl Read + Seek>, durable: &mut Durable) -> Result<(), Problem> {
    while let Some(batch) = reader.next()? {
        batch.for_each(|offset, write: Write| {
            let Write::Log(paxos::Write::Chunk { upto, at, of, .. }) = write else {
                return Err(misplaced(offset));
            };

            let is_next = match &durable.log().partial {
                Some(partial) => partial.expects(upto, at, of),
                None => at == 0,
            };
            if !is_next {
                return Err(misplaced(offset));
            }

            Node::persist(durable, &write);
            Ok(())
        })?;
    }

    // No batch counts as sealed here: the count of chunks below detects a missing one.
    let end = reader.finish(0)?;
    let missing = match &durable.log().partial {
        Some(partial) if partial.next() == partial.of => return Ok(()),
        Some(partial) => partial.next(),
        None => 0,
    };
    Err(Problem::damaged(end.offset, format!("chunk {missing} is incomplete or fails its checksum")))
}

/// Folds a segment whose batches before `sealed` were durable. Its first batch always was.
fn read_segment(
    mut reader: Reader<impl Read + Seek>,
    sealed: u64,
    durable: &mut Durable,
) -> Result<Tail, Problem> {
    let header = reader.header();
    let sealed = sealed.max(header.first_batch.saturating_add(1));
    let mut unsealed = None;
    while let Some(batch) = reader.next()? {
        batch.for_each(|offset, write| fold(offset, &write, durable))?;
        unsealed = (batch.number >= sealed).then_some(batch);
    }

    let end = reader.finish(sealed)?;
    if durable.log().partial.is_some() || durable.log().epoch == 0 {
        return Err(Problem::damaged(
            FILE_HEADER as u64,
            "the log begins with neither an epoch nor a checkpoint",
        ));
    }
    Ok(Tail { header, end, unsealed })
}

/// Folds a record of a segment. A checkpoint stands directly behind the chunks of its snapshot, and nothing else does.
fn fold(offset: u64, write: &Write, durable: &mut Durable) -> Result<(), ReadError> {
    let snapshot = durable.log().partial.as_ref().map(|partial| partial.upto);
    let is_in_place = match write {
        Write::Checkpoint(checkpoint) => snapshot == Some(checkpoint.upto()),
        Write::Log(paxos::Write::Chunk { .. } | paxos::Write::Snapshot { .. }) => false,
        _ => snapshot.is_none(),
    };
    if !is_in_place || !write.is_plausible() {
        return Err(misplaced(offset));
    }

    Node::persist(durable, write);
    Ok(())
}

/// The entry point for fuzzing: reads arbitrary bytes as a file of each kind. A fuzzer cannot forge checksums, so this also folds them as
/// the records of a sound batch. Returns the number of those records that were decoded.
#[doc(hidden)]
pub fn replay_untrusted(bytes: &[u8]) -> usize {
    let file = || Reader::new(Cursor::new(bytes));
    let identity =
        Identity { cluster: [0; 16], node: Default::default(), members: vec![1], voters: 1, joined: None };
    let _ = file().and_then(|reader| read_own_manifest(reader, &identity, None));
    let _ = file().and_then(|reader| read_snapshot(reader, &mut Durable::default()));
    let _ = file().and_then(|reader| read_segment(reader, 0, &mut Durable::default()));

    let batch = Batch { number: 1, offset: 0, bytes: [&[0; BATCH_HEADER], bytes].concat() };
    let mut durable = Durable::default();
    let mut records = 0;
    let _ = batch.for_each(|_, write: Write| {
        records += 1;
        if write.is_plausible() {
            Node::persist(&mut durable, &write);
        }
        Ok(())
    });
    records
}
