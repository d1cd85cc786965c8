//! What the fuzzers in `bin/` share. `quorate-ci deep fuzz` runs each for ten minutes.
//!
//! To run one by hand, call `cargo run --release --bin peer -- DIRECTORY` in this package's directory. The fuzzer writes its seeds into
//! that corpus directory, which must exist. A file in place of the directory replays one input.

#[cfg(feature = "server")]
pub mod cluster;
#[cfg(feature = "server")]
pub mod requests;

use std::path::PathBuf;

/// The password of the stores in `seeds/`. Their key protects nothing.
pub const STORE_PASSWORD: &str = "changeit";

/// Separates the parts of an input. Unlike a length, it stays right when a mutation inserts or removes bytes.
const SEPARATOR: &[u8; 3] = b"\xfe|\xfe";

/// The parts of an input.
pub fn split(input: &[u8]) -> impl Iterator<Item = &[u8]> {
    let mut rest = Some(input);
    std::iter::from_fn(move || {
        let bytes = rest?;
        let end = bytes.windows(SEPARATOR.len()).position(|window| window == SEPARATOR);
        rest = end.map(|end| &bytes[end + SEPARATOR.len()..]);
        Some(&bytes[..end.unwrap_or(bytes.len())])
    })
}

/// The input that has these parts.
pub fn join(parts: &[Vec<u8>]) -> Vec<u8> {
    parts.join(&SEPARATOR[..])
}

/// Writes the seeds into the corpus directory, if the first argument names one.
pub fn write_seeds(seeds: Vec<Vec<u8>>) {
    let Some(corpus) = std::env::args_os().nth(1).map(PathBuf::from).filter(|path| path.is_dir()) else {
        return;
    };
    for (number, seed) in seeds.iter().enumerate() {
        std::fs::write(corpus.join(format!("seed-{number}")), seed).expect("the corpus is writable");
    }
}

/// The memory that decoding these bytes may take. A no-op in the log has one byte, and about a hundred in memory.
pub fn decoder_limit(bytes: &[u8]) -> u64 {
    4096 + 300 * bytes.len() as u64
}

/// The memory that a node may take for the messages of one input.
pub const NODE_LIMIT: u64 = 16 << 20;

/// Runs `work`, and panics if it ever holds more than `limit` bytes. libFuzzer's `-malloc_limit_mb` has no effect without a sanitizer.
#[track_caller]
pub fn within_memory<T>(limit: u64, work: impl FnOnce() -> T) -> T {
    let mut result = None;
    let peak = allocation_counter::measure(|| result = Some(work())).bytes_max;
    assert!(peak <= limit, "expected at most {limit} allocated bytes, got {peak}");
    result.expect("the work has run")
}
