//! A torn write is cut and kept aside, and damage to a synced batch is refused.

use super::damage::{FIRST, assert_refused, batches, edited};
use super::simulated::{Fault, Files, Simulated};
use super::{SMALL, identity};
use crate::storage::format::{BATCH_HEADER, CUT_PREFIX, Header, mark};
use crate::storage::{Storage, Tuning};
use quorate_core::node::Write;
use quorate_core::paxos::{self, Ballot, Slot, Value};
use std::fs;
use std::time::{Duration, Instant};

const SECTOR: usize = 32;

/// A record that ends in this many zeros, because a no-op is encoded as one.
fn zeros(count: usize) -> Write {
    let values = vec![Value::Noop; count].into();
    Write::Log(paxos::Write::Accept { ballot: Ballot::ZERO, first: Slot(0), values })
}

fn kept_aside(disk: &Simulated) -> Vec<Vec<u8>> {
    disk.files()
        .into_iter()
        .filter(|(name, _)| name.starts_with(CUT_PREFIX))
        .map(|(_, bytes)| bytes)
        .collect()
}

fn in_a_second() -> Instant {
    Instant::now() + Duration::from_secs(1)
}

/// Every file that has each sector from one of these versions, which are equally long.
fn mixtures(versions: &[&[u8]]) -> Vec<Vec<u8>> {
    let mut files = vec![Vec::new()];
    for index in 0..versions[0].len().div_ceil(SECTOR) {
        let mut sectors: Vec<&[u8]> =
            versions.iter().map(|version| version.chunks(SECTOR).nth(index).unwrap()).collect();
        sectors.dedup();
        files =
            files.iter().flat_map(|file| sectors.iter().map(|sector| [&file[..], sector].concat())).collect();
    }
    files
}

/// Loses power while `writes`, which begin with `Started(2)`, overwrite a mark. Returns the number of outcomes.
fn tear_in_every_way(padding: usize, writes: &[Write]) -> usize {
    let disk = Simulated::new(padding as u64);
    let (mut storage, _) = disk.storage(SMALL).unwrap();
    storage.append(&[Write::Started(1), zeros(padding)]).unwrap();
    let marked = disk.files();
    storage.append(writes).unwrap();

    let batch = batches(&disk.files()[FIRST]).pop().unwrap();
    let unmarked = edited(&marked, FIRST, |bytes| bytes[batch.start..].fill(0));
    let written = edited(&disk.files(), FIRST, |bytes| bytes[batch.end..].fill(0));
    let outcomes = mixtures(&[&unmarked[FIRST], &marked[FIRST], &written[FIRST]]);

    for torn in &outcomes {
        let disk = Simulated::holding(&edited(&marked, FIRST, |bytes| bytes.clone_from(torn)), 0);
        let (_, durable) = disk.storage(SMALL).unwrap();
        assert_eq!(durable.starts(), if *torn == written[FIRST] { 2 } else { 1 });

        if [&unmarked, &marked, &written].iter().any(|files| files[FIRST] == *torn) {
            assert!(kept_aside(&disk).is_empty());
        } else {
            let last = torn.iter().rposition(|byte| *byte != 0).unwrap();
            assert_eq!(kept_aside(&disk), [&torn[batch.start..=last]]);
        }
    }
    outcomes.len()
}

#[test]
fn every_subset_of_torn_sectors_recovers_and_is_kept_aside() {
    assert!(postcard::to_vec(&zeros(100)).unwrap().ends_with(&[0; 100]));
    let started = Write::Started(2);

    // The padding moves the mark to every position in a sector.
    for padding in 1..=SECTOR {
        assert!(tear_in_every_way(padding, &vec![started.clone(); 40]) >= 48);
        assert!(tear_in_every_way(padding, &[started.clone(), zeros(100), started.clone()]) >= 12);
        assert!(tear_in_every_way(padding, &[started.clone(), zeros(100)]) >= 6);
    }
}

#[test]
fn every_flipped_bit_of_a_marked_batch_of_zeros_is_refused() {
    // A large batch extends the file, and has no preallocated space behind it.
    for large_batch in [0, SMALL.large_batch] {
        let disk = Simulated::new(0);
        disk.storage(Tuning { large_batch, ..SMALL }).unwrap().0.append(&[zeros(100)]).unwrap();
        let batch = batches(&disk.files()[FIRST]).pop().unwrap();

        for bit in batch.start * 8..batch.end * 8 {
            let files = edited(&disk.files(), FIRST, |bytes| bytes[bit / 8] ^= 1 << (bit % 8));
            assert_refused(&files, FIRST, "although it is marked as synced");
        }
    }
}

#[test]
fn a_log_that_has_paused_for_a_second_is_sealed_once() {
    let disk = Simulated::new(0);
    let (mut storage, _) = disk.storage(SMALL).unwrap();
    let before_the_batch = Instant::now();
    storage.append(&[Write::Started(1)]).unwrap();

    let under_load = storage.stats();
    storage.maintain(before_the_batch + Duration::from_millis(600)).unwrap();
    assert_eq!(storage.stats(), under_load);

    storage.maintain(in_a_second()).unwrap();
    let sealed = storage.stats();
    storage.maintain(in_a_second() + Duration::from_secs(60)).unwrap();
    assert_eq!(storage.stats(), sealed);

    disk.lose_power();
    let batch = batches(&disk.files()[FIRST]).pop().unwrap();
    let truncated = edited(&disk.files(), FIRST, |bytes| bytes.truncate(batch.start));
    assert_refused(&truncated, FIRST, "although it was durable");
}

/// The directory of a process that was killed after its first write. It never changes.
fn pinned() -> Files {
    Files::from([
        ("manifest".to_owned(), include_bytes!("marked/manifest").to_vec()),
        (FIRST.to_owned(), include_bytes!("marked/segment-0000000001").to_vec()),
    ])
}

#[test]
fn the_pinned_mark_is_written_and_read_in_the_same_way() {
    let files = pinned();
    let batch = batches(&files[FIRST]).pop().unwrap();
    let salt = Header::decode(&files[FIRST]).unwrap().salt;
    assert_eq!(files[FIRST][batch.end..][..BATCH_HEADER], mark(salt, 3));

    let disk = Simulated::holding(&files, 0);
    assert_eq!(disk.storage(SMALL).unwrap().1.starts(), 1);
    assert!(kept_aside(&disk).is_empty());
    assert_refused(&edited(&files, FIRST, |bytes| bytes[batch.end - 1] ^= 1), FIRST, "marked as synced");
}

#[test]
fn a_power_loss_in_recovery_does_not_lose_the_cut_bytes() {
    let batch = batches(&pinned()[FIRST]).pop().unwrap();
    let files = edited(&pinned(), FIRST, |bytes| bytes.truncate(batch.end - 1));

    for seed in 0..600 {
        let disk = Simulated::holding(&files, seed);
        disk.fail_after(seed as usize % 60, Fault::Crash);
        drop(disk.storage(SMALL));
        disk.lose_power();

        disk.storage(SMALL).unwrap();
        assert!(kept_aside(&disk).iter().any(|bytes| *bytes == files[FIRST][batch.start..]), "seed {seed}");
    }
}

#[test]
fn a_segment_that_is_deleted_or_replaced_by_a_copy_is_noticed() {
    for is_replaced in [false, true] {
        let dir = tempfile::tempdir().unwrap();
        let (mut storage, _) = Storage::open(dir.path(), &identity()).unwrap();
        let path = dir.path().join(FIRST);
        let copy = fs::read(&path).unwrap();
        fs::remove_file(&path).unwrap();
        if is_replaced {
            fs::write(&path, copy).unwrap();
        }

        let error = storage.maintain(in_a_second()).unwrap_err().to_string();
        assert!(error.contains(&format!("{FIRST}: the file was deleted")), "{error}");
    }
}
