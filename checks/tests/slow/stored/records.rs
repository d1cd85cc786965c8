//! Reads the stored logs and snapshots, and compares values with their stored JSON.

use crate::data;
use quorate_core::incarnation;
use quorate_machine::Plain;
use quorate_wire::Records;
use serde::Serialize;
use std::fs;

/// The records of a file, which must all decode, and encode to the same bytes again.
pub(crate) fn decode<T: Plain>(file: &str) -> Vec<T> {
    let bytes = fs::read(data("logs").join(file)).unwrap();
    let mut reader = Records::<T>::new(&bytes);
    let records: Vec<T> = reader.by_ref().collect();
    assert_eq!(reader.whole(), bytes.len(), "record {} of {file} does not decode", records.len() + 1);

    let mut encoded = Vec::new();
    for record in &records {
        quorate_wire::append(record, &mut encoded);
    }
    assert!(encoded == bytes, "{file} encodes to other bytes");
    records
}

/// The records of the Paxos server in the log of a node, which was started twice.
pub(crate) fn decode_node<W: Plain>(file: &str) -> Vec<W> {
    let mut records = Vec::new();
    let mut starts = Vec::new();
    for record in decode::<incarnation::Write<W>>(file) {
        match record {
            incarnation::Write::Log(record) => records.push(record),
            incarnation::Write::Life(start) => starts.push(start),
        }
    }
    assert_eq!(starts, [1, 2], "the incarnations in {file}");
    records
}

/// The lines of a stored JSON file.
pub(crate) fn lines(file: &str) -> Vec<String> {
    fs::read_to_string(data("logs").join(file)).unwrap().lines().map(str::to_owned).collect()
}

/// Asserts that `file` has one line of JSON for each value. JSON names the variants and fields in their order.
pub(crate) fn assert_lines<T: Serialize>(values: &[T], file: &str) {
    let expected = lines(file);
    for (number, (value, expected)) in (1..).zip(values.iter().zip(&expected)) {
        let found = serde_json::to_string(value).unwrap();
        assert!(found == *expected, "line {number} of {file}\nexpected {expected}\n   found {found}");
    }
    assert_eq!(values.len(), expected.len(), "the number of lines of {file}");
}
