//! Accounts for the threads that runs have abandoned. Their stacks, and all that they own, stay allocated.

use super::libraries;
use std::fs;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};

/// The process is examined whenever this many more threads are abandoned.
const INTERVAL: usize = 64;

/// No search continues once the process has a half of the machine's memory, or nearly all of the mappings that
/// Linux allows by default. Counting those takes long, so it is done in every so many examinations.
const MAX_MAPPINGS: usize = 55_000;
const MAPPINGS_INTERVAL: usize = 16;

static ABANDONED: AtomicUsize = AtomicUsize::new(0);
static IS_TOO_MUCH: AtomicBool = AtomicBool::new(false);

pub(super) fn is_too_much() -> bool {
    IS_TOO_MUCH.load(Relaxed)
}

pub(super) fn run_out_of_files() {
    IS_TOO_MUCH.store(true, Relaxed);
}

/// A run has abandoned `threads`.
pub(super) fn record(threads: usize) {
    let before = ABANDONED.fetch_add(threads, Relaxed);
    let examination = (before + threads) / INTERVAL;
    if examination == before / INTERVAL {
        return;
    }
    libraries::reserve_parking_lot(2 * INTERVAL);

    let mappings = || fs::read_to_string("/proc/self/maps").map_or(0, |maps| maps.lines().count());
    if has_half_of_memory() || examination.is_multiple_of(MAPPINGS_INTERVAL) && mappings() > MAX_MAPPINGS {
        IS_TOO_MUCH.store(true, Relaxed);
    }
}

/// A run has abandoned the statics of its hosts, with all that they own.
pub(super) fn record_statics() {
    static RUNS: AtomicUsize = AtomicUsize::new(0);
    if RUNS.fetch_add(1, Relaxed).is_multiple_of(INTERVAL) && has_half_of_memory() {
        IS_TOO_MUCH.store(true, Relaxed);
    }
}

fn has_half_of_memory() -> bool {
    let memory = kibibytes("/proc/self/status", "VmRSS:").zip(kibibytes("/proc/meminfo", "MemTotal:"));
    memory.is_some_and(|(resident, total)| resident > total / 2)
}

fn kibibytes(file: &str, key: &str) -> Option<u64> {
    let text = fs::read_to_string(file).ok()?;
    text.lines().find_map(|line| line.strip_prefix(key))?.split_whitespace().next()?.parse().ok()
}
