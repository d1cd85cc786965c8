//! The figures that a benchmark has stored beside the results of the checks, for the explorer's matrix.

use super::last_run::LastRun;
use serde::{Deserialize, Serialize};
use std::fs;
use std::path::Path;

/// The extension of a file with one measurement, as JSON.
const EXTENSION: &str = "measured";

/// The throughput and the latency of one operation.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Measurement {
    /// The name that a cell of the matrix selects, such as `paxos/shipped/one command`.
    pub(crate) name: String,
    /// What the throughput counts, in the plural.
    unit: String,
    /// The workload, in a sentence or two.
    says: String,
    per_second: f64,
    p50_ns: u64,
    p99_ns: u64,
    /// The file and line of the benchmark.
    pub(crate) place: String,
    /// When the benchmark ended, in seconds since 1970.
    written: u64,
}

impl Measurement {
    /// Every readable measurement that belongs to `traces`.
    pub(crate) fn load_all(traces: &Path) -> Vec<Measurement> {
        let entries = fs::read_dir(LastRun::folder(traces)).into_iter().flatten().flatten();
        entries
            .map(|entry| entry.path())
            .filter(|file| file.extension().is_some_and(|extension| extension == EXTENSION))
            .filter_map(|file| serde_json::from_str(&fs::read_to_string(file).ok()?).ok())
            .collect()
    }
}
