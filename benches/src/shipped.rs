//! The throughput and the latency percentiles of one operation of shipped code.

use crate::clock::median;
use crate::measured::Measured;
use crate::overview;
use crate::rounding::rounded;
use criterion::{Criterion, Throughput};
use std::panic::Location;
use std::path::Path;
use std::time::{Duration, Instant};
use std::{env, io};

/// The percentiles are those of at most this many rounds.
const SAMPLES: usize = 100_000;

/// A row of the table has the medians of this many passes. One more pass comes first, and does not count.
const PASSES: usize = 5;

/// A pass ends after this time, or after [`SAMPLES`] rounds.
const PASS_TIME: Duration = Duration::from_millis(500);

/// Where the figures of [`measure`] go.
pub enum Report<'a> {
    /// To criterion, in the group `PROTOCOL/shipped`, and to the explorer.
    Criterion(&'a mut Criterion),
    /// To a row of the table that [`table`] prints.
    Row,
}

/// The figures of a number of rounds.
struct Figures {
    per_second: f64,
    p50: Duration,
    p99: Duration,
}

impl Figures {
    /// `times` has the duration of each round, and must not be empty.
    fn of(mut times: Vec<Duration>, operations: u64) -> Figures {
        times.sort_unstable();
        let seconds = times.iter().sum::<Duration>().as_secs_f64();
        let [p50, p99] = [50, 99].map(|percent| times[times.len() * percent / 100]);
        Figures { per_second: (operations * times.len() as u64) as f64 / seconds, p50, p99 }
    }
}

/// Prints a table, with a row for each time that `rows` calls [`measure`].
pub fn table(rows: impl FnOnce(&mut Report<'_>)) {
    println!("| shipped code | operations per second | p50, µs | p99, µs |\n|---|--:|--:|--:|");
    rows(&mut Report::Row);
    println!();
}

/// Measures rounds of `operations` concurrent operations. `round` returns the time from the start of its operations to
/// the end of the last.
#[track_caller]
pub fn measure(
    report: &mut Report<'_>,
    protocol: &str,
    name: &str,
    operations: u64,
    round: impl FnMut() -> Duration,
) {
    match report {
        Report::Criterion(criterion) => under_criterion(criterion, protocol, name, operations, round),
        Report::Row => print_row(protocol, name, operations, round),
    }
}

fn print_row(protocol: &str, name: &str, operations: u64, mut round: impl FnMut() -> Duration) {
    let mut passes = Vec::new();
    for _ in 0..=PASSES {
        let mut times = Vec::with_capacity(SAMPLES);
        let mut total = Duration::ZERO;
        while times.len() < SAMPLES && total < PASS_TIME {
            total += *times.push_mut(round());
        }
        passes.push(Figures::of(times, operations));
    }

    let of = |figure: fn(&Figures) -> f64| rounded(median(passes[1..].iter().map(figure).collect()));
    let per_second = of(|pass| pass.per_second);
    let p50_us = of(|pass| pass.p50.as_secs_f64() * 1e6);
    let p99_us = of(|pass| pass.p99.as_secs_f64() * 1e6);
    println!("| {protocol}: {name} | {per_second} | {p50_us} | {p99_us} |");
}

/// Criterion sees only the sums of many rounds, so this also prints the percentiles of the last single rounds, and stores
/// them for the explorer.
#[track_caller]
fn under_criterion(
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
    if times.is_empty() {
        return;
    }

    let name = format!("{group_name}/{name}");
    let Figures { per_second, p50, p99 } = Figures::of(times, operations);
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
    // Cargo builds a bench somewhere below `target/PROFILE`, which holds this lock file.
    let program = env::current_exe()?;
    let profile = program.ancestors().find(|folder| folder.join(".cargo-build-lock").exists());
    let target = profile.and_then(Path::parent).ok_or(io::ErrorKind::NotFound)?;
    measured.save(&target.join("quorate"))
}

/// The wall-clock time of `act`. It includes one reading of the clock, which takes some tens of nanoseconds.
pub fn elapsed(act: impl FnOnce()) -> Duration {
    let start = Instant::now();
    act();
    start.elapsed()
}
