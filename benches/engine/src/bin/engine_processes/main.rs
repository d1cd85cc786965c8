//! Compares a search on two processes with the same search in one process with one thread. Linux only.
//!
//! `cargo run --release --bin engine_processes [ROUNDS [SCOPE…]]` prints the medians of interleaved rounds, and
//! fails if the results differ. With the arguments `check` or `worker`, it is the program that is measured.

use quorate::prelude::*;
use quorate_allocator as _;
use quorate_checks_node::scopes::{Checked, deletion, failover, handshake};
use quorate_model_checks::calibration::two_phase_commit::{TwoPhaseCommit, packed::PackedTwoPhaseCommit};
use serde_json::Value;
use std::process::{Command, ExitCode};
use std::time::Instant;

const SCOPES: [&str; 6] = ["2pc-9", "2pc-9-u64", "deletion", "failover", "handshake", "2pc-7-planted"];

fn registry() -> Registry {
    let rich = |scope, model| Search::new("bench", "2pc", model, Form::debug()).scope(scope, "");
    let node =
        |name, checked: Checked| Search::new("bench", "node", checked.model, Form::debug()).scope(name, "");
    let packed = PackedTwoPhaseCommit(TwoPhaseCommit::new(9));
    let mut registry = Registry::new("engine_processes", "The searches of this benchmark");
    registry
        .add(rich(SCOPES[0], TwoPhaseCommit::new(9)))
        .add(Search::new("bench", "packed", packed, Form::debug()).scope(SCOPES[1], ""))
        .add(node(SCOPES[2], deletion()))
        .add(node(SCOPES[3], failover()))
        .add(node(SCOPES[4], handshake()))
        .add(rich(SCOPES[5], TwoPhaseCommit::planted(7)).violated("2PC-1", None));
    quorate_distributed::enable(&mut registry);
    registry
}

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let first = arguments.first().map_or("3", String::as_str);
    if ["check", "worker"].contains(&first) {
        let code = quorate::cli::main(registry());
        let kilobytes = numbers(&proc("status"), "VmHWM:")[0];
        eprintln!("peak memory {}", kilobytes * 1024.0 / 1e6);
        return code;
    }
    let named: Vec<&str> = arguments.iter().skip(1).map(String::as_str).collect();
    let (Ok(rounds @ 1..), true) = (first.parse::<usize>(), named.iter().all(|name| SCOPES.contains(name)))
    else {
        eprintln!("usage: engine_processes [ROUNDS [{}]…]", SCOPES.join(" | "));
        return ExitCode::FAILURE;
    };
    println!("| scope | states | counterexample | MB of the larger process | CPU s of both | wall s |");
    println!("|---|--:|--:|--:|--:|--:|");
    for scope in SCOPES.into_iter().filter(|scope| named.is_empty() || named.contains(scope)) {
        compare(scope, rounds);
    }
    ExitCode::SUCCESS
}

/// Prints one row of the table.
fn compare(scope: &str, rounds: usize) {
    let pairs: Vec<[Sample; 2]> =
        (0..rounds).map(|_| ["1", "2"].map(|count| measure(scope, count))).collect();
    pairs.iter().for_each(|[one, two]| assert_eq!(one.results, two.results, "expected equal results"));
    let cells = [0, 1, 2].map(|figure| {
        let [one, two] = [0, 1].map(|side| {
            let mut values: Vec<f64> = pairs.iter().map(|pair| pair[side].figures[figure]).collect();
            values.sort_by(f64::total_cmp);
            values[rounds / 2]
        });
        format!("{two:.1} / {one:.1} = {:.2}×", two / one)
    });
    let results = &pairs[0][0].results;
    let violated = results.iter().find(|result| result["verdict"] == "violated");
    let steps =
        violated.map_or_else(String::new, |result| format!("{} steps in both", result["trace_steps"]));
    println!("| {scope} | {} | {steps} | {} |", results[0]["unique_states"], cells.join(" | "));
}

struct Sample {
    /// The JSON results, without times.
    results: Vec<Value>,
    /// Peak megabytes, CPU seconds and wall seconds, from the start of the program to its end.
    figures: [f64; 3],
}

fn measure(scope: &str, processes: &str) -> Sample {
    let (cpu, start) = (children_seconds(), Instant::now());
    let output = Command::new(std::env::current_exe().expect("expected a running program to have a path"))
        .args(["check", "--threads", "1", "--json", "-", "--traces", "target/quorate/bench-traces"])
        .args(["--scope", scope, "--processes", processes])
        .output()
        .expect("expected this program to start a copy of itself");
    let (cpu, wall) = (children_seconds() - cpu, start.elapsed().as_secs_f64());
    let text = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && !text.contains("not distributed"), "a measurement failed:\n{text}");
    let parse = |line| serde_json::from_str(line).expect("expected JSON Lines");
    let json = String::from_utf8_lossy(&output.stdout);
    let mut results: Vec<Value> = json.lines().map(parse).collect();
    results.iter_mut().for_each(|result| result["cpu_seconds"] = Value::Null);
    Sample { results, figures: [numbers(&text, "peak memory").into_iter().fold(0.0, f64::max), cpu, wall] }
}

/// CPU seconds of all descendants that have ended: fields 16 and 17 in proc(5). The numbers begin at field 4.
fn children_seconds() -> f64 {
    numbers(&proc("stat"), ") ")[12..14].iter().sum::<f64>() / 100.0
}

fn proc(file: &str) -> String {
    std::fs::read_to_string(format!("/proc/self/{file}")).expect("expected /proc; this benchmark needs Linux")
}

/// The numbers that follow `key` on its lines.
fn numbers(text: &str, key: &str) -> Vec<f64> {
    let rests = text.lines().filter_map(|line| Some(line.split_once(key)?.1));
    rests.flat_map(str::split_whitespace).filter_map(|word| word.parse().ok()).collect()
}
