//! Data directories that earlier builds wrote, which every later build must read in the same way.
//!
//! Each directory in `data/` has a text file with its records, and with the state that executing them gives. A released directory never
//! changes, nor does the backup of its state that stands beside it. To cover a new variant, extend `workload::every_variant`, give [`NEWEST`] a new value, and run these tests once with
//! `QUORATE_PIN=data`. After renaming a field or a variant, `QUORATE_PIN=text` rewrites only the texts; read their diff.

use super::simulated::{Files, Simulated};
use super::variants::Variants;
use super::{SMALL, catalog, identity, workload};
use crate::storage::backup::Backup;
use crate::storage::format::{BATCH_HEADER, BatchBuffer, FILE_HEADER, Header, Kind, Manifest, mark};
use crate::storage::origin::Generation;
use crate::storage::reader::Reader;
use crate::storage::{Identity, Storage, Tuning};
use quorate_core::node::{Config, Durable, Fault, Node, Seed, State, Write};
use quorate_core::paxos::{self, Slot};
use quorate_machine::{Driver, NodeId};
use serde::{Serialize, de::DeserializeOwned};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::{fmt::Debug, fs, io::Cursor};

/// The prefix of the directories that `QUORATE_PIN=data` writes.
const NEWEST: &str = "v1-ipv6";

static PINNED: LazyLock<Vec<(PathBuf, Files)>> = LazyLock::new(|| {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../src/storage/tests/data");
    let pin = std::env::var("QUORATE_PIN").unwrap_or_default();
    if pin == "data" {
        write_directories(&root);
    }
    let paths = |dir: &Path| fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    let file =
        |path: PathBuf| (path.file_name().unwrap().to_str().unwrap().to_owned(), fs::read(&path).unwrap());
    let directories = paths(&root).filter(|path| path.is_dir());
    let pinned: Vec<(PathBuf, Files)> =
        directories.map(|dir| (dir.clone(), paths(&dir).map(file).collect())).collect();
    if pin == "data" || pin == "text" {
        pinned.iter().for_each(|(dir, files)| fs::write(dir.with_extension("txt"), describe(files)).unwrap());
    }
    if pin == "data" {
        for (dir, files) in pinned.iter().filter(|(dir, _)| !dir.with_extension("backup").exists()) {
            fs::write(dir.with_extension("backup"), encode_backup(files)).unwrap();
        }
    }
    assert!(pinned.len() >= 2, "{} holds no pinned directories", root.display());
    pinned
});

/// Writes a directory that was closed before its first snapshot, and one whose process was killed after it.
fn write_directories(root: &Path) {
    let writes = workload::every_variant();
    let first_chunk = writes.iter().position(|write| matches!(write, Write::Log(paxos::Write::Chunk { .. })));
    for (name, count, segment) in [("log", first_chunk.unwrap(), 2000), ("snapshot", writes.len(), 300)] {
        let disk = Simulated::new(count as u64);
        let (mut storage, _) = disk.storage(Tuning { segment, ..SMALL }).unwrap();
        writes[..count].chunks(3).for_each(|batch| storage.append(batch).unwrap());
        if name == "log" {
            storage.close().unwrap();
        }
        let dir = root.join(format!("{NEWEST}-{name}"));
        let _ = fs::remove_dir_all(&dir);
        fs::create_dir_all(&dir).unwrap();
        disk.files().iter().for_each(|(name, bytes)| fs::write(dir.join(name), bytes).unwrap());
    }
}

/// The header of a file, and its records by batch.
fn decode<T: DeserializeOwned>(file: &[u8]) -> (Header, Vec<Vec<T>>) {
    let (mut reader, mut batches) = (Reader::new(Cursor::new(file)).unwrap(), Vec::new());
    while let Some(batch) = reader.next().unwrap() {
        let mut records = Vec::new();
        let keep = |_, record| {
            records.push(record);
            Ok(())
        };
        batch.for_each(keep).unwrap();
        batches.push(records);
    }
    (reader.header(), batches)
}

fn is_manifest(file: &[u8]) -> bool {
    Reader::new(Cursor::new(file)).unwrap().header().kind == Kind::Manifest
}

fn describe(files: &Files) -> String {
    fn records<T: DeserializeOwned + Debug>(name: &str, file: &[u8]) -> Vec<String> {
        let (header, batches) = decode::<T>(file);
        let records = batches.iter().flatten().map(|record| format!("{record:?}"));
        [format!("# {name}"), format!("{header:?}")].into_iter().chain(records).collect()
    }
    let mut lines = Vec::new();
    for (name, file) in files {
        lines.extend(if is_manifest(file) {
            records::<Manifest>(name, file)
        } else {
            records::<Write>(name, file)
        });
    }
    lines.extend(describe_state(&open(files)));
    lines.join("\n") + "\n"
}

fn open(files: &Files) -> Durable {
    Simulated::holding(files, 0).storage(SMALL).unwrap().1
}

/// The state after the whole log.
fn final_state(durable: &Durable) -> State {
    let chosen = durable.log().chosen;
    let mut state =
        Driver::<Node>::start(&Config::new(3), NodeId(1), durable, &mut Vec::new()).machine().state().clone();
    assert_eq!(state.applied(), chosen);
    for slot in chosen.0..durable.log().end().0 {
        state.apply(&durable.log().entry(Slot(slot)).unwrap().value);
    }
    state
}

fn encode_backup(files: &Files) -> Vec<u8> {
    let state = final_state(&open(files));
    let backup = Backup { unix_time: 0, server: 1, is_stale: false, generation: Generation::First, state };
    backup.encode().flatten().collect()
}

/// The replica's disk, and the state after its whole log.
fn describe_state(durable: &Durable) -> Vec<String> {
    let paxos::Durable { epoch, admitted, known, incarnation, promised, chosen, .. } = durable.log();
    let state = final_state(durable);
    let mut lines = vec![
        "# state".to_owned(),
        format!("starts {}, epoch {epoch}, admitted {admitted}, known {known:?}", durable.starts()),
        format!("incarnation {incarnation}, promised {promised}, chosen {chosen}"),
        format!("{:?}, leader {:?}, {:?}", state.zxid(), state.leader(), state.tree().limits()),
    ];
    lines.extend(state.tree().sessions().map(|(id, _)| format!("{id:?}: {:?}", state.session(id))));
    lines.extend(state.tree().nodes().map(|(path, node)| format!("{path:?}: {node:?}")));
    lines.extend(state.membership().map(|membership| format!("{membership:?}")));
    if state.format() > 0 {
        // Servers of different releases compare this hash.
        let chunks = state.to_snapshot().chunks.into_iter().map(|chunk| format!("{chunk:?}"));
        lines.extend(chunks.filter(|chunk| chunk.starts_with("Chunk(History")));
    }
    if let Some(quota) = state.quota() {
        lines.push(format!("{} stored bytes, quota {quota}", state.stored_bytes()));
    }
    lines.extend(catalog::describe(state.catalog()));
    lines
}

#[test]
fn pinned_directories_open_to_their_recorded_state() {
    for (dir, files) in PINNED.iter() {
        let (found, recorded) = (describe(files), fs::read_to_string(dir.with_extension("txt")).unwrap());
        found
            .lines()
            .zip(recorded.lines())
            .for_each(|(found, recorded)| assert_eq!(found, recorded, "{dir:?}"));
        assert_eq!(found.lines().count(), recorded.lines().count(), "{dir:?}");
    }
}

#[test]
fn pinned_backups_of_every_cluster_format_hold_the_state_of_their_directories() {
    let mut formats = BTreeSet::new();
    for (dir, files) in PINNED.iter() {
        let state = Backup::read(&dir.with_extension("backup")).unwrap().state;
        assert_eq!(state, final_state(&open(files)), "{dir:?}");

        let restored = Seed::restored(&state, 1000).unwrap();
        assert_eq!(restored.state().zxid().0, state.zxid().0 + 1000, "{dir:?}");
        formats.insert(state.format());
    }
    assert_eq!(formats, BTreeSet::from_iter(0..=quorate_core::node::FORMAT));
}

#[test]
fn a_pinned_quarantine_lasts() {
    for name in ["v1-history-snapshot", "v1-policy-snapshot", "v1-ipv6-snapshot"] {
        let (_, files) = PINNED.iter().find(|(dir, _)| dir.ends_with(name)).unwrap();
        assert_eq!(open(files).fault(), Some(Fault::Diverged), "{name}");
    }
}

#[test]
fn the_encoder_produces_the_pinned_bytes() {
    fn encode_again<T: DeserializeOwned + Serialize>(file: &[u8]) -> Vec<u8> {
        let (header, batches) = decode::<T>(file);
        let mark = mark(header.salt, header.first_batch + batches.len() as u64);
        let mut bytes = header.encode();
        for (number, records) in (header.first_batch..).zip(batches) {
            let mut batch = BatchBuffer::default();
            records.iter().for_each(|record| batch.push(record));
            bytes.extend(batch.finish(header.salt, number));
        }
        if file[bytes.len()..].starts_with(&mark) {
            bytes.extend(mark);
        }
        bytes
    }
    for (dir, files) in PINNED.iter() {
        for (name, file) in files {
            let mut bytes =
                if is_manifest(file) { encode_again::<Manifest>(file) } else { encode_again::<Write>(file) };
            bytes.resize(bytes.len().max(file.len()), 0);
            assert!(bytes == *file, "{name} of {dir:?}");
        }
    }
}

#[test]
fn pinned_directories_hold_every_variant_of_every_stored_type() {
    let mut variants = Variants::default();
    for file in PINNED.iter().flat_map(|(_, files)| files.values()).filter(|file| !is_manifest(file)) {
        for write in decode::<Write>(file).1.iter().flatten() {
            variants.note::<Write>(&postcard::to_vec(write).unwrap());
        }
    }
    // A node writes a checkpoint in the place of this record of its replica.
    assert_eq!(variants.missing(), ["Write::Snapshot"]);
}

#[test]
fn the_manifest_of_a_server_that_has_joined_has_fixed_records() {
    let (disk, joined) = (Simulated::new(0), Identity { node: NodeId(9), joined: Some(300), ..identity() });
    drop(Storage::open_on(disk.disk(), &joined, None, SMALL).unwrap());
    assert_eq!(
        disk.files()["manifest"][FILE_HEADER + BATCH_HEADER..],
        [8, 4, 1, 2, 3, 7, 3, 1, 2, 3, 0, 0xac, 2]
    );
    let configured = Identity { members: vec![5, 300], voters: 2, ..identity() };
    assert_eq!(*Storage::open_on(disk.disk(), &configured, None, SMALL).unwrap().0.identity(), joined);
}
