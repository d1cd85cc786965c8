//! The throughput and the latency percentiles of one operation of shipped code.

use crate::measured::Measured;
use crate::overview;
use criterion::{Criterion, Throughput};
use std::panic::Location;
use std::time::{Duration, Instant};
use std::{env, io};

/// The percentiles are those of this many of the last rounds.
const SAMPLES: usize = 100_000;

/// Measures rounds of `operations` concurrent operations under criterion, in the group `PROTOCOL/shipped`. `round` returns
/// the time from the start of its operations to the end of the last.
///
/// Criterion sees only the sums of many rounds, so this also prints the percentiles of single rounds, and stores them
/// for the explorer.
#[track_caller]
pub fn measure(
    criterion: &mut Criterion,
    protocol: &str,
    name: &str,
    operations: u64,
    mut round: impl FnMut() -> Duration,
) {
    let mut times = vec![Duration::ZERO; SAMPLES];
    let mut rounds = 0;

    let group_name = format!("{protocol}/shipped");
    let mut group = criterion.benchmark_group(&group_name);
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
    if times.is_empty() {
        return;
    }

    let name = format!("{group_name}/{name}");
    let per_second = (operations * times.len() as u64) as f64 / times.iter().sum::<Duration>().as_secs_f64();
    let [p50, p99] = [50, 99].map(|percent| times[times.len() * percent / 100]);
    println!("{name}: {per_second:.0} per second, p50 {p50:.1?}, p99 {p99:.1?}\n");

    if overview::is_measuring() {
        let (unit, says) = overview::describe(&group_name).unwrap_or(("operations", ""));
        let caller = Location::caller();
        let place = format!("{}:{}", caller.file(), caller.line());
        let measured =
            Measured { name, unit, says, per_second, p50_ns: p50.as_nanos(), p99_ns: p99.as_nanos(), place };
        if let Err(error) = store(&measured) {
            eprintln!("cannot store the figures for the explorer: {error}");
        }
    }
}

fn store(measured: &Measured<'_>) -> io::Result<()> {
    // Cargo runs a bench as `target/PROFILE/deps/NAME`.
    let program = env::current_exe()?;
    let target = program.ancestors().nth(3).ok_or(io::ErrorKind::NotFound)?;
    measured.save(&target.join("quorate"))
}

/// The wall-clock time of `act`. It includes one reading of the clock, which takes some tens of nanoseconds.
pub fn elapsed(act: impl FnOnce()) -> Duration {
    let start = Instant::now();
    act();
    start.elapsed()
}
