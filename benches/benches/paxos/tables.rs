//! The measurements behind `--brief` and `--summary`: the comparison of `comparison.rs`, as medians of interleaved
//! runs, and the overhead of a server on top of the log.

use crate::load::{WINDOWS, entries, owned, shared};
use crate::peers::{omni::Omni, raft::Raft};
use crate::report;
use quorate_benches::applied::{Applied, Weighing};
use quorate_benches::clock::{median, timed};
use quorate_benches::ours::Ours;
use quorate_benches::trio::{Trio, decide};
use quorate_core::batch::Batch;
use quorate_core::paxos::server::Command;
use quorate_core::paxos::server::clients::{ClientId, CommandId, Sequence};

/// The number of runs; the median is reported.
const RUNS: usize = 11;

/// Compares the three libraries with the commands that all of them take.
pub(crate) fn brief() {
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

pub(crate) fn summary(path: Option<&String>) {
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

/// Performs one run, and returns the decided entries per second.
fn once<T: Trio>(command: &T::Command, window: usize) -> f64 {
    let mut trio = T::start(window);
    decide(&mut trio, command, 1000, window);
    let ((), time) = timed(|| decide(&mut trio, command, entries(window), window));
    entries(window) as f64 / time.as_secs_f64()
}

/// Wraps a client's command in the record that a server stores in its log.
fn record<C>(command: C) -> Command<C> {
    let stamp = CommandId { client: ClientId(0), sequence: Sequence(0), acknowledged: Sequence(0) };
    Command::Execute { stamp, command }
}
