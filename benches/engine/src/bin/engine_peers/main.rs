//! Compares the engine with stateright's breadth-first search in one run: CPU seconds, peak memory, two threads.
//!
//! Every measurement is a separate process, so that none benefits from memory or caches used by another. Each
//! is repeated three times, with the engines interleaved, and the median is reported. Both engines search the
//! same node code or model for the same claims. `cargo run --release --bin engine_peers [PATH.json]`
//! prints a table, and writes JSON. With the argument `unreduced`, our searches keep their dead messages. With
//! `liveness`, it compares liveness with safety instead.

mod measure;
mod race;
mod settling;
mod table;

use measure::Sample;
use std::process::{Command, ExitCode};

/// The number of repetitions of each measurement; the median is reported.
const ROUNDS: usize = 3;

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>().as_slice() {
        ["measure", subject, engine, threads] => {
            let Some(sample) =
                threads.parse().ok().and_then(|threads| measure::measure(subject, engine, threads))
            else {
                eprintln!("unknown subject, engine or number of threads");
                return ExitCode::FAILURE;
            };
            println!("{}", sample.to_line());
            ExitCode::SUCCESS
        }
        [] => compare(table::RACE, None),
        ["unreduced"] => compare(table::UNREDUCED, None),
        ["liveness"] => compare(table::LIVENESS, None),
        [path] if !path.starts_with('-') => compare(table::RACE, Some(path)),
        _ => {
            eprintln!("usage: engine_peers [PATH.json | unreduced | liveness]");
            ExitCode::FAILURE
        }
    }
}

/// Runs all measurements, prints the table, and writes the JSON file.
fn compare(plan: table::Plan, path: Option<&str>) -> ExitCode {
    println!("{}", plan.header);
    let mut all = Vec::new();
    for subject in plan.subjects {
        let medians = rounds(subject, plan.engines);
        println!("| {subject} | {} |", (plan.cells)(&medians));
        all.extend(
            plan.engines.iter().zip(medians).map(|(engine, median)| table::json(subject, *engine, median)),
        );
    }

    let json = serde_json::json!({ "rounds": ROUNDS, "medians": all });
    if let Some(path) = path
        && let Err(error) = std::fs::write(path, format!("{json:#}\n"))
    {
        eprintln!("{path}: {error}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

/// Measures each engine repeatedly, and returns the medians. The runs are interleaved, so that noise on the machine affects all
/// engines alike.
fn rounds(subject: &str, engines: &[(&str, usize)]) -> Vec<Sample> {
    let mut samples = vec![Vec::new(); engines.len()];
    for _ in 0..ROUNDS {
        for ((engine, threads), list) in engines.iter().zip(&mut samples) {
            list.push(apart(subject, engine, *threads));
        }
    }
    samples.iter().map(|list| table::median(list)).collect()
}

/// Makes one measurement in a separate process.
fn apart(subject: &str, engine: &str, threads: usize) -> Sample {
    let program = std::env::current_exe().expect("expected a running program to have a path");
    let output = Command::new(program)
        .args(["measure", subject, engine, &threads.to_string()])
        .output()
        .expect("expected this program to start a copy of itself");
    let line = String::from_utf8_lossy(&output.stdout);
    Sample::from_line(&line).unwrap_or_else(|| panic!("a measurement failed: {output:?}"))
}
