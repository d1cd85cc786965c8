//! The mean time of a repeated call.

use quorate_benches::clock::timed;

/// The mean nanoseconds per call over `count` calls of `run`.
pub(crate) fn each(count: u64, mut run: impl FnMut(u64)) -> f64 {
    let ((), time) = timed(|| (0..count).for_each(&mut run));
    time.as_secs_f64() * 1e9 / count as f64
}
