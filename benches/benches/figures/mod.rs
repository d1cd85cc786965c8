//! Individual measurements: latency at a fixed load, cost per message, memory per entry, and snapshot stalls.

mod pages;

use crate::shared;
use quorate_benches::applied::{Applied, Weighing};
use quorate_benches::clock::{now, timed};
use quorate_benches::ours::Ours;
use quorate_benches::rounding::rounded;
use quorate_benches::trio::{Trio, decide};
use quorate_core::batch::Batch;
use std::time::Duration;

/// The number of heartbeats in one election period.
const BEATS: usize = 5;

/// One measurement.
#[derive(Clone, Debug, serde::Serialize)]
pub(crate) struct Figure {
    pub(crate) what: String,
    pub(crate) value: f64,
    pub(crate) unit: &'static str,
}

/// The amount of work per measurement.
pub(crate) struct Effort {
    /// The number of runs; the median is reported.
    runs: usize,
    /// The number of commands in one run.
    commands: usize,
    /// The number of 64 KiB pages in the state that the snapshot bench uses.
    pub(crate) pages: usize,
    /// The number of snapshots to take.
    pub(crate) captures: usize,
}

impl Effort {
    /// The amount of work for published figures.
    pub(crate) const FULL: Effort = Effort { runs: 5, commands: 200_000, pages: 16 * 1024, captures: 5 };
    /// The amount of work for a smoke test.
    pub(crate) const SMOKE: Effort = Effort { runs: 1, commands: 1000, pages: 64, captures: 2 };
}

pub(crate) fn measure(effort: &Effort) -> Vec<Figure> {
    let mut figures = Vec::new();
    let mut record = |what: String, value: f64, unit| {
        figures.push(Figure { what, value: rounded(value), unit });
    };
    for load in [100_000, 500_000] {
        let times = latency(effort, load);
        for (name, time) in ["p50", "p99", "p99.9"].into_iter().zip(times) {
            record(format!("{name} latency at {load} commands/s"), time, "µs");
        }
    }
    for window in [1, 64, 256] {
        let (ns, each) = message_cost(effort, window);
        let in_flight = format!("{window} in flight");
        record(format!("messages per command, {in_flight}"), each, "");
        record(format!("CPU time per message, {in_flight}"), ns, "ns");
        let (bytes, allocations) = footprint(effort, window);
        record(format!("memory kept per command, {in_flight}"), bytes, "bytes");
        record(format!("allocations per command, {in_flight}"), allocations, "");
    }
    for (variant, checks) in [("with quorum check", true), ("without quorum check", false)] {
        let (ns, messages) = idle_cost(effort, checks);
        let period = format!("{BEATS} idle heartbeats {variant}");
        record(format!("{period}: messages"), messages, "");
        record(format!("{period}: CPU time"), ns, "ns");
    }
    let stalls = pages::measure(effort);
    record(format!("size of a snapshot of {} chunks", stalls.chunks), stalls.gigabytes, "GB");
    for (what, value) in [
        ("longest command between snapshots", stalls.quiet_ms),
        ("longest command during a snapshot", stalls.command_ms),
        ("command that starts the snapshot", stalls.first_ms),
        ("longest step that writes a chunk", stalls.part_ms),
        ("last step, which frees the previous snapshot", stalls.last_ms),
        ("restoring the snapshot", stalls.restored_ms),
    ] {
        record(what.to_owned(), value, "ms");
    }
    figures
}

pub(crate) fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied().unwrap_or(f64::NAN)
}

/// The p50, p99 and p99.9 latency in µs from a command's arrival to its reply, with evenly spaced arrivals.
/// Each is the median over all runs. The network and the disk take no time. The clock is the thread's CPU
/// time, and idle time is skipped, so that other programs and thread wake-ups do not affect the result.
fn latency(effort: &Effort, per_second: u64) -> [f64; 3] {
    let runs: Vec<[f64; 3]> = (0..effort.runs).map(|_| latency_once(effort.commands, per_second)).collect();
    std::array::from_fn(|at| median(runs.iter().map(|run| run[at]).collect()))
}

fn latency_once(commands: usize, per_second: u64) -> [f64; 3] {
    let mut trio = Applied::<Weighing<Batch<u8>>>::start(256);
    let command = shared();
    decide(&mut trio, &command, 10_000, 256);
    let gap = Duration::from_nanos(1_000_000_000 / per_second);
    let (start, mut skipped) = (now(), Duration::ZERO);
    let mut arrived = [Duration::ZERO; 256];
    let (mut sent, mut in_flight, mut times) = (0_u32, 0, Vec::with_capacity(commands));
    while times.len() < commands {
        let time = now() - start + skipped;
        let due = gap * sent;
        if due <= time && (sent as usize) < commands && in_flight < 256 {
            let client = trio.send(command.clone()).expect("expected fewer than 256 commands in flight");
            arrived[client as usize] = due;
            (sent, in_flight) = (sent + 1, in_flight + 1);
            continue;
        }
        if in_flight == 0 {
            skipped += due - time;
            continue;
        }
        trio.exchange();
        let time = now() - start + skipped;
        in_flight -= trio.host.answered.len();
        times.extend(trio.host.answered.iter().map(|(client, _)| time - arrived[*client as usize]));
    }
    times.sort_unstable();
    let at = |share: f64| times[(share * (times.len() - 1) as f64) as usize].as_secs_f64() * 1e6;
    [0.5, 0.99, 0.999].map(at)
}

/// Returns the CPU time per message in ns, and the number of messages per command.
fn message_cost(effort: &Effort, window: usize) -> (f64, f64) {
    let runs: Vec<(f64, f64)> = (0..effort.runs)
        .map(|_| {
            let mut trio = Applied::<Weighing<Batch<u8>>>::start(window);
            let command = shared();
            decide(&mut trio, &command, 1000, window);
            let before = trio.host.messages;
            let ((), time) = timed(|| decide(&mut trio, &command, effort.commands, window));
            let messages = (trio.host.messages - before) as f64;
            (time.as_secs_f64() * 1e9 / messages, messages / effort.commands as f64)
        })
        .collect();
    (median(runs.iter().map(|run| run.0).collect()), median(runs.iter().map(|run| run.1).collect()))
}

/// Returns the CPU time in ns, and the number of messages, of one election period without requests.
fn idle_cost(effort: &Effort, checks: bool) -> (f64, f64) {
    let periods = (effort.commands / BEATS).max(1);
    let runs: Vec<(f64, f64)> = (0..effort.runs)
        .map(|_| {
            let mut trio = Ours::<Batch<u8>, false>::led(1, checks);
            decide(&mut trio, &shared(), 1000, 1);
            let mut messages = 0;
            let ((), time) = timed(|| (0..periods).for_each(|_| messages += trio.idle_period(BEATS)));
            (time.as_secs_f64() * 1e9 / periods as f64, messages as f64 / periods as f64)
        })
        .collect();
    (median(runs.iter().map(|run| run.0).collect()), median(runs.iter().map(|run| run.1).collect()))
}

/// The bytes retained and the number of allocations per command, counted by `paxos_footprint`.
fn footprint(effort: &Effort, window: usize) -> (f64, f64) {
    // The full command count is just below a power of two, so that spare capacity in the queues adds little
    // to the result.
    let commands = (effort.commands * 5).to_string();
    let output = std::process::Command::new(env!("CARGO_BIN_EXE_paxos_footprint"))
        .args([window.to_string(), commands])
        .output()
        .expect("expected cargo to build paxos_footprint for this bench");
    let line = String::from_utf8_lossy(&output.stdout);
    let mut numbers = line.split_whitespace().filter_map(|number| number.parse().ok());
    match (numbers.next(), numbers.next()) {
        (Some(bytes), Some(allocations)) => (bytes, allocations),
        _ => panic!("paxos_footprint: {line}{}", String::from_utf8_lossy(&output.stderr)),
    }
}
