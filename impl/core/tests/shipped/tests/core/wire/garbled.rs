//! Corrupt bytes from a disk or a peer cause no panic, and are never accepted as a valid record.

use proptest::prelude::*;
use quorate_wire::{Records, append, decode, encode};
use std::collections::BTreeMap;

/// A record type with lengths, tags, text, options and maps, to exercise the decoder's error paths.
type Write = (u64, Option<String>, Vec<u16>, Result<bool, char>, BTreeMap<u8, i32>);

fn write() -> impl Strategy<Value = Write> {
    let either = prop_oneof![any::<bool>().prop_map(Ok), any::<char>().prop_map(Err)];
    let map = prop::collection::btree_map(any::<u8>(), any::<i32>(), 0..4);
    (any::<u64>(), any::<Option<String>>(), prop::collection::vec(any::<u16>(), 0..9), either, map)
}

/// A log of these writes, and where each of its records ends.
fn log(writes: &[Write]) -> (Vec<u8>, Vec<usize>) {
    let mut log = Vec::new();
    let ends = writes.iter().map(|write| {
        append(write, &mut log);
        log.len()
    });
    let ends = ends.collect();
    (log, ends)
}

/// Reads a log, and returns its valid writes and their total length in bytes.
fn recovered(log: &[u8]) -> (Vec<Write>, usize) {
    let mut records = Records::new(log);
    (records.by_ref().collect(), records.whole())
}

proptest! {
    #[test]
    fn decoding_rejects_truncated_and_trailing_bytes(write in write()) {
        let mut bytes = vec![7];
        encode(&write, &mut bytes);
        prop_assert_eq!(decode(&bytes[1..]), Some(write));
        prop_assert_eq!(decode::<Write>(&bytes[1..bytes.len() - 1]), None);
        bytes.push(0);
        prop_assert_eq!(decode::<Write>(&bytes[1..]), None);
    }

    #[test]
    fn a_torn_log_holds_the_records_before_the_tear(
        writes in prop::collection::vec(write(), 0..6),
        tear in any::<prop::sample::Index>(),
    ) {
        let (mut log, ends) = log(&writes);
        log.truncate(tear.index(log.len() + 1));
        let whole = ends.iter().filter(|end| **end <= log.len()).count();
        let end = whole.checked_sub(1).map_or(0, |last| ends[last]);
        prop_assert_eq!(recovered(&log), (writes[..whole].to_vec(), end));
    }

    /// CRC-32 detects every burst error of up to 32 bits, so a wrong byte in a payload is always detected.
    #[test]
    fn reading_a_log_stops_before_a_record_with_a_corrupted_byte(
        writes in prop::collection::vec(write(), 1..6),
        position in any::<prop::sample::Index>(),
        change in 1..=u8::MAX,
    ) {
        let (mut log, ends) = log(&writes);
        let at = position.index(log.len());
        log[at] ^= change;
        let before = ends.iter().filter(|end| **end <= at).count();
        prop_assert_eq!(recovered(&log).0, &writes[..before]);
    }

    #[test]
    fn garbage_is_read_without_a_panic(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
        let _ = decode::<Write>(&bytes);
        prop_assert!(recovered(&bytes).1 <= bytes.len());
    }

    /// Random bytes behind a valid record header pass the checksum, and so reach the value decoder.
    #[test]
    fn garbage_with_a_valid_checksum_is_read_without_a_panic(bytes in prop::collection::vec(any::<u8>(), 1..200)) {
        let length = bytes.len() as u32;
        let header = [length.to_le_bytes(), crc32fast::hash(&bytes).to_le_bytes()].concat();
        let log = [header, bytes].concat();
        prop_assert!(recovered(&log).1 <= log.len());
    }
}

#[test]
fn trailing_zeros_are_not_a_record() {
    let (mut log, ends) = log(&[(1, None, vec![], Ok(true), BTreeMap::new())]);
    log.extend_from_slice(&[0; 64]);
    assert_eq!(recovered(&log).1, ends[0]);
}
