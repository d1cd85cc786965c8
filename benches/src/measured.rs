// Stores a benchmark's figures beside the results of the checks, where the explorer's matrix finds them. A test of the
// explorer includes this file.

use serde::Serialize;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};
use std::{fs, io};

/// The figures of one benchmark. The harness reads them in `registry/measurement.rs`.
#[derive(Serialize)]
pub(crate) struct Measured<'a> {
    /// The name that criterion gives the benchmark.
    pub(crate) name: String,
    /// What the throughput counts, in the plural.
    pub(crate) unit: &'a str,
    pub(crate) says: &'a str,
    pub(crate) per_second: f64,
    pub(crate) p50_ns: u128,
    pub(crate) p99_ns: u128,
    /// The file and line of the benchmark.
    pub(crate) place: String,
}

impl Measured<'_> {
    /// Replaces the earlier figures of this benchmark. `output` is the folder `target/quorate`.
    pub(crate) fn save(&self, output: &Path) -> io::Result<()> {
        let mut json = serde_json::to_value(self)?;
        json["written"] = UNIX_EPOCH.elapsed().unwrap_or(Duration::ZERO).as_secs().into();

        let folder = output.join("traces.results");
        let stem = self.name.replace(['/', ' '], "-");
        fs::create_dir_all(&folder)?;
        fs::write(folder.join(stem + ".measured"), json.to_string())
    }
}
