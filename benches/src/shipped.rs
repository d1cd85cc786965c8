//! The throughput and the latency percentiles of one operation of shipped code.

use criterion::{Criterion, Throughput};
use std::time::{Duration, Instant};

/// The percentiles are those of this many of the last rounds.
const SAMPLES: usize = 100_000;

/// Measures rounds of `operations` concurrent operations under criterion, in the group `PROTOCOL/shipped`. `round` returns
/// the time from the start of its operations to the end of the last.
///
/// Criterion sees only the sums of many rounds, so this also prints the percentiles of single rounds.
pub fn measure(
    criterion: &mut Criterion,
    protocol: &str,
    name: &str,
    operations: u64,
    mut round: impl FnMut() -> Duration,
) {
    let mut times = vec![Duration::ZERO; SAMPLES];
    let mut rounds = 0;

    let mut group = criterion.benchmark_group(format!("{protocol}/shipped"));
    group.throughput(Throughput::Elements(operations));
    group.bench_function(name, |bencher| {
        bencher.iter_custom(|count| {
            let mut total = Duration::ZERO;
            for _ in 0..count {
                let time = round();
                times[rounds % SAMPLES] = time;
                rounds += 1;
                total += time;
            }
            total
        });
    });
    group.finish();

    times.truncate(rounds);
    times.sort_unstable();
    if !times.is_empty() {
        let rate = (operations * times.len() as u64) as f64 / times.iter().sum::<Duration>().as_secs_f64();
        let [p50, p99] = [50, 99].map(|percent| times[times.len() * percent / 100]);
        println!("{protocol}/shipped/{name}: {rate:.0} per second, p50 {p50:.1?}, p99 {p99:.1?}\n");
    }
}

/// The wall-clock time of `act`. It includes one reading of the clock, which takes some tens of nanoseconds.
pub fn elapsed(act: impl FnOnce()) -> Duration {
    let start = Instant::now();
    act();
    start.elapsed()
}
