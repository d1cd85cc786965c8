//! Measures how many entries per second our Paxos log decides, compared with omnipaxos and raft-rs. Also
//! measures the overhead of the server on top of the log.
//!
//! The setup is the same for all: three replicas in one thread, commands of 100 bytes, messages passed in
//! memory, storage in memory, no syncs, a perfect network, each library's own batching, and growing logs. A
//! closed loop keeps `window` commands in flight; an entry counts when the leader knows that it is decided.
//! In Quorate and raft-rs, followers also output every decided entry; in omnipaxos the bench does not read
//! them. omnipaxos announces decisions in a separate message, while Quorate and raft-rs piggyback them on the
//! next proposal or heartbeat. One row shows Quorate with a separate message.
//!
//! There are two kinds of commands: `owned` bytes are copied whenever a protocol clones an entry, `shared` bytes are
//! reference-counted. raft-rs only takes owned bytes.
//!
//! `cargo bench --bench paxos -- --brief` prints the shipped replica's throughput, p50 and p99, and compares the libraries.
//! `-- --summary [FILE]`, or `-- --rates [FILE]`, prints all medians with ratios, and writes them as JSON.
//! Without these options criterion measures the rates, and `-- --test` runs everything once.

mod peers;
mod report;

use criterion::{BatchSize, BenchmarkGroup, BenchmarkId, Throughput, measurement::WallTime};
use peers::{omni::Omni, raft::Raft};
use quorate_benches::applied::{Applied, Weighing};
use quorate_benches::clock::{median, timed};
use quorate_benches::ours::Ours;
use quorate_benches::overview;
use quorate_benches::shipped::{self, Report};
use quorate_benches::trio::{Trio, decide};
use quorate_core::batch::Batch;
use quorate_core::paxos::server::Command;
use quorate_core::paxos::server::clients::{ClientId, CommandId, Sequence};

const WINDOWS: [usize; 3] = [1, 64, 256];
const COMMAND_BYTES: usize = 100;
/// The number of runs; the median is reported.
const RUNS: usize = 11;

fn owned() -> Vec<u8> {
    vec![7; COMMAND_BYTES]
}

fn shared() -> Batch<u8> {
    owned().into()
}

/// Wraps a client's command in the record that a server stores in its log.
fn record<C>(command: C) -> Command<C> {
    let stamp = CommandId { client: ClientId(0), sequence: Sequence(0), acknowledged: Sequence(0) };
    Command::Execute { stamp, command }
}

/// The number of entries in one run, which takes about 50 ms.
fn entries(window: usize) -> usize {
    if window == 1 { 50_000 } else { 200_000 }
}

/// Performs one run, and returns the decided entries per second.
fn once<T: Trio>(command: &T::Command, window: usize) -> f64 {
    let mut trio = T::start(window);
    decide(&mut trio, command, 1000, window);
    let ((), time) = timed(|| decide(&mut trio, command, entries(window), window));
    entries(window) as f64 / time.as_secs_f64()
}

/// A replicated log to measure: its name, the kind of commands, and a function that performs one run with a
/// given number of commands in flight.
struct Contender {
    name: &'static str,
    command: &'static str,
    run: Box<dyn Fn(usize) -> f64>,
}

fn contenders() -> Vec<Contender> {
    let new = |name, command, run: Box<dyn Fn(usize) -> f64>| Contender { name, command, run };
    vec![
        new("quorate", "shared", Box::new(|window| once::<Ours<Batch<u8>, false>>(&shared(), window))),
        new("omnipaxos", "shared", Box::new(|window| once::<Omni<Batch<u8>>>(&shared(), window))),
        new("quorate", "owned", Box::new(|window| once::<Ours<Vec<u8>, false>>(&owned(), window))),
        new("omnipaxos", "owned", Box::new(|window| once::<Omni<Vec<u8>>>(&owned(), window))),
        new("raft-rs", "owned", Box::new(|window| once::<Raft>(&owned(), window))),
        new(
            "quorate, commit messages",
            "owned",
            Box::new(|window| once::<Ours<Vec<u8>, true>>(&owned(), window)),
        ),
        new(
            "quorate, records of a server",
            "shared",
            Box::new(|window| once::<Ours<Command<Batch<u8>>, false>>(&record(shared()), window)),
        ),
        new(
            "quorate, applied",
            "shared",
            Box::new(|window| once::<Applied<Weighing<Batch<u8>>>>(&shared(), window)),
        ),
        new(
            "quorate, records of a server",
            "owned",
            Box::new(|window| once::<Ours<Command<Vec<u8>>, false>>(&record(owned()), window)),
        ),
        new(
            "quorate, applied",
            "owned",
            Box::new(|window| once::<Applied<Weighing<Vec<u8>>>>(&owned(), window)),
        ),
    ]
}

/// The rate of each contender. Their runs are interleaved, so that noise on the machine affects all alike.
fn median_rates(contenders: &[Contender], window: usize) -> Vec<f64> {
    let mut rates = vec![Vec::new(); contenders.len()];
    for _ in 0..RUNS {
        for (rates, contender) in rates.iter_mut().zip(contenders) {
            rates.push((contender.run)(window));
        }
    }
    rates.into_iter().map(median).collect()
}

/// Measures all contenders with each window.
fn rates() -> Vec<report::Rate> {
    let contenders = contenders();
    let mut rows = Vec::new();
    for window in WINDOWS {
        for (rate, Contender { name, command, .. }) in
            median_rates(&contenders, window).iter().zip(&contenders)
        {
            rows.push(report::Rate { name, command, window, per_second: rate.round() });
        }
    }
    rows
}

/// Prints the figures of the shipped replica, and compares the three libraries with the commands that all of them take.
fn brief() {
    shipped::table(decisions);

    let mut contenders = contenders();
    contenders
        .retain(|one| one.command == "owned" && ["quorate", "omnipaxos", "raft-rs"].contains(&one.name));
    let busy = median_rates(&contenders, 64);
    let lone = median_rates(&contenders, 1);

    println!("{}", report::PREAMBLE);
    println!(
        "| | million commands per second, 64 in flight | latency of a lone command, µs |\n|---|--:|--:|"
    );
    for (index, contender) in contenders.iter().enumerate() {
        println!("| {} | {:.2} | {:.2} |", contender.name, busy[index] / 1e6, 1e6 / lone[index]);
    }
}

fn summary(path: Option<&String>) {
    let rates = rates();
    print!("{}", report::rates(&rates));
    write(path, &serde_json::json!({ "rates": rates }));
}

fn write(path: Option<&String>, results: &serde_json::Value) {
    if let Some(path) = path {
        let json = serde_json::to_string_pretty(results).expect("expected a JSON value to serialise");
        std::fs::write(path, json).unwrap_or_else(|error| panic!("{path}: {error}"));
    }
}

fn bench<T: Trio>(group: &mut BenchmarkGroup<'_, WallTime>, name: &str, command: &T::Command) {
    for window in WINDOWS {
        let count = 10_000;
        group.throughput(Throughput::Elements(count as u64));
        group.sample_size(10);
        group.bench_function(BenchmarkId::new(name, window), |bencher| {
            let measured = |mut trio: T| {
                decide(&mut trio, command, count, window);
                trio
            };
            bencher.iter_batched(|| T::start(window), measured, BatchSize::LargeInput);
        });
    }
}

/// The replica with commit messages, as `quorated` runs it.
fn decisions(report: &mut Report<'_>) {
    let command = shared();
    for (name, window) in [("one command", 1), ("64 commands", 64)] {
        let mut trio = Ours::<Batch<u8>, true>::start(window);
        shipped::measure(report, "paxos", name, window as u64, || {
            // Nothing compacts these logs.
            if trio.decided() >= entries(window) {
                trio = Trio::start(window);
            }
            shipped::elapsed(|| decide(&mut trio, &command, window, window))
        });
    }
}

fn main() {
    let arguments: Vec<String> = std::env::args().collect();
    // Returns `None` if the flag is absent, and otherwise the optional path that follows the flag.
    let after = |flag: &str| {
        let at = arguments.iter().position(|argument| argument == flag)?;
        Some(arguments.get(at + 1).filter(|argument| !argument.starts_with('-')))
    };
    if after("--brief").is_some() {
        return brief();
    }
    if let Some(path) = after("--summary").or(after("--rates")) {
        return summary(path);
    }
    overview::run(env!("CARGO_TARGET_TMPDIR"), "paxos", |criterion| {
        decisions(&mut Report::Criterion(criterion));
        let mut group = criterion.benchmark_group("paxos/decided");
        bench::<Ours<Batch<u8>, false>>(&mut group, "quorate-shared", &shared());
        bench::<Omni<Batch<u8>>>(&mut group, "omnipaxos-shared", &shared());
        bench::<Ours<Vec<u8>, false>>(&mut group, "quorate-owned", &owned());
        bench::<Omni<Vec<u8>>>(&mut group, "omnipaxos-owned", &owned());
        bench::<Applied<Weighing<Batch<u8>>>>(&mut group, "quorate-applied-shared", &shared());
        bench::<Applied<Weighing<Vec<u8>>>>(&mut group, "quorate-applied-owned", &owned());
        bench::<Raft>(&mut group, "raft-rs-owned", &owned());
    });
}
