//! The resources that a server uses, and whether they grow.

use quorate_server_fixtures::cluster::Server;
use std::fs::{self, DirEntry};

struct Resource {
    name: &'static str,
    measure: fn(&Server) -> u64,
    /// The growth that still counts as flat. Usage rises and falls with each snapshot.
    tolerance: u64,
}

const RESOURCES: [Resource; 4] = [
    Resource { name: "memory (KiB)", measure: memory_kib, tolerance: 2048 },
    Resource { name: "open files", measure: open_files, tolerance: 2 },
    Resource { name: "disk use (KiB)", measure: disk_kib, tolerance: 1024 },
    Resource { name: "data files", measure: |server| data_files(server).count() as u64, tolerance: 1 },
];

/// One figure for each resource.
pub(crate) type Sample = [u64; RESOURCES.len()];

pub(crate) fn sample(server: &Server) -> Sample {
    RESOURCES.map(|resource| (resource.measure)(server))
}

/// Prints the median of each quarter of the run. Returns the resources that grew from the second quarter to the last.
pub(crate) fn report_growth(samples: &[Sample]) -> Vec<&'static str> {
    let mut grown = Vec::new();
    for (index, resource) in RESOURCES.iter().enumerate() {
        let mut figures: Vec<u64> = samples.iter().map(|sample| sample[index]).collect();
        let medians: Vec<u64> = figures.chunks_exact_mut(samples.len() / 4).map(median).collect();
        println!("  {}, by quarter: {medians:?}", resource.name);

        if medians[3] > medians[1] + resource.tolerance {
            grown.push(resource.name);
        }
    }
    grown
}

fn median(figures: &mut [u64]) -> u64 {
    figures.sort_unstable();
    figures[figures.len() / 2]
}

/// The number of snapshots that the server has written.
pub(crate) fn snapshots(server: &Server) -> u64 {
    let number = |file: DirEntry| file.file_name().to_str()?.strip_prefix("snapshot-")?.parse().ok();
    data_files(server).filter_map(number).max().unwrap_or(0)
}

/// The resident memory without the pages of the program's file, which the kernel loads and evicts as it likes.
fn memory_kib(server: &Server) -> u64 {
    let status = fs::read_to_string(format!("/proc/{}/status", server.pid())).unwrap();
    let kib = status.lines().find_map(|line| line.strip_prefix("RssAnon:")?.strip_suffix("kB"));
    kib.expect("the server is running").trim().parse().unwrap()
}

fn open_files(server: &Server) -> u64 {
    fs::read_dir(format!("/proc/{}/fd", server.pid())).unwrap().count() as u64
}

fn disk_kib(server: &Server) -> u64 {
    // The server may delete a file at any moment.
    let sizes = data_files(server).filter_map(|file| file.metadata().ok()).map(|metadata| metadata.len());
    sizes.sum::<u64>() / 1024
}

fn data_files(server: &Server) -> impl Iterator<Item = DirEntry> {
    fs::read_dir(server.data_dir()).unwrap().map(Result::unwrap)
}
