//! The mean time of a repeated call.

use quorate_benches::clock;

/// The mean nanoseconds per call over `count` calls of `run`.
pub(crate) fn each(count: u64, mut run: impl FnMut(u64)) -> f64 {
    let start = clock::now();
    for number in 0..count {
        run(number);
    }

    let elapsed = clock::now() - start;
    elapsed.as_secs_f64() * 1e9 / count as f64
}
