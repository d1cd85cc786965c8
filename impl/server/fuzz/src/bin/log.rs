//! Fuzzes the reader of manifests, segments and snapshots. Each input is read twice: as it is, and with the right checksums.
//!
//! The offsets are those of format version 1, in the server's `storage/format.rs`.

#![no_main]

use quorate_core::node::Write;
use quorate_fuzz::cluster::Cluster;
use quorate_fuzz::{decoder_limit, within_memory, write_seeds};
use quorate_server::replay_untrusted;
use std::fs;

const FILE_HEADER: usize = 96;
const BATCH_HEADER: usize = 28;
/// The length in a sync mark, which has no records.
const MARK_LENGTH: u64 = u64::MAX;

/// The data directories of the storage tests. They hold every variant of every stored type.
const DIRECTORIES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../src/storage/tests/data");

fn number(bytes: &[u8], at: usize) -> u64 {
    u64::from_le_bytes(*bytes[at..].first_chunk().expect("the header is whole"))
}

/// Recomputes the checksums of the file header and of each batch. A batch that claims too much keeps its length. Returns the records of
/// each batch.
fn repair(file: &mut [u8]) -> Vec<&[u8]> {
    let Some((header, mut rest)) = file.split_first_chunk_mut::<FILE_HEADER>() else { return Vec::new() };
    for (from, to) in [(0, 12), (16, 92)] {
        let checksum = crc32fast::hash(&header[from..to]);
        header[to..to + 4].copy_from_slice(&checksum.to_le_bytes());
    }
    let (salt, mut batches) = (number(header, 60), Vec::new());
    while let Some((header, after)) = rest.split_first_chunk_mut::<BATCH_HEADER>() {
        if header.iter().all(|byte| *byte == 0) {
            break;
        }
        let records;
        (records, rest) = after.split_at_mut(number(header, 8).min(after.len() as u64) as usize);
        if number(header, 8) != MARK_LENGTH {
            header[16..20].copy_from_slice(&crc32fast::hash(records).to_le_bytes());
        }
        let check = u64::from(crc32fast::hash(&header[..20])) ^ salt;
        header[20..].copy_from_slice(&check.to_le_bytes());
        batches.push(&*records);
    }
    batches
}

fn records(writes: &[Write]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for write in writes {
        let mut record = Vec::new();
        quorate_wire::encode(write, &mut record);
        quorate_wire::encode(&record, &mut bytes);
    }
    assert_eq!(replay_untrusted(&bytes), writes.len(), "a seed is valid");
    bytes
}

fn seeds() -> Vec<Vec<u8>> {
    let mut seeds = Vec::new();
    let directories = fs::read_dir(DIRECTORIES).unwrap().map(|entry| entry.unwrap().path());
    for entry in directories.filter(|path| path.is_dir()).flat_map(|path| fs::read_dir(path).unwrap()) {
        let file = fs::read(entry.unwrap().path()).unwrap();
        let mut repaired = file.clone();
        seeds.extend(repair(&mut repaired).into_iter().map(<[u8]>::to_vec));
        assert!(repaired == file, "repairing a sound file changes nothing");
        seeds.push(file);
    }
    for member in Cluster::recorded().members {
        seeds.extend(member.writes.chunks(6).map(records));
    }
    seeds
}

libfuzzer_sys::fuzz_target!(init: write_seeds(seeds()), |input: &[u8]| {
    let mut repaired = input.to_vec();
    repair(&mut repaired);
    for bytes in [input, &repaired] {
        within_memory(decoder_limit(bytes), || replay_untrusted(bytes));
    }
});
