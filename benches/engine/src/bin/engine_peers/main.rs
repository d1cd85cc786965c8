//! Compares the engine with stateright's breadth-first search in one run: CPU seconds, peak memory, two threads.
//!
//! Every measurement is a separate process, so that none benefits from memory or caches used by another. Each
//! is repeated five times, with the engines interleaved, and the median is reported. Both engines search the
//! same model for the same claims. `cargo run --release --bin engine_peers [PATH.json]`
//! prints a table, and writes JSON. With the argument `liveness`, it compares liveness with safety instead.

mod measure;
mod settling;
mod table;

use measure::{Engine, Sample, Subject};
use std::process::{Command, ExitCode};

/// The number of repetitions of each measurement; the median is reported.
const ROUNDS: usize = 5;

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>().as_slice() {
        ["measure", subject, engine, threads] => {
            let (Some(subject), Some(engine), Ok(threads)) =
                (Subject::named(subject), Engine::named(engine), threads.parse())
            else {
                eprintln!("unknown subject, engine or number of threads");
                return ExitCode::FAILURE;
            };
            println!("{}", measure::measure(subject, engine, threads).to_line());
            ExitCode::SUCCESS
        }
        [] => compare(table::PLAN, None),
        ["liveness"] => compare(table::LIVENESS, None),
        [path] if !path.starts_with('-') => compare(table::PLAN, Some(path)),
        _ => {
            eprintln!("usage: engine_peers [PATH.json | liveness]");
            ExitCode::FAILURE
        }
    }
}

/// Runs all measurements, prints the table, and writes the JSON file.
fn compare(plan: table::Plan, path: Option<&str>) -> ExitCode {
    let rows: Vec<table::Row> = plan
        .iter()
        .map(|(subject, engines)| {
            eprintln!("measuring {} ...", subject.name());
            let samples = rounds(*subject, engines);
            table::Row::new(*subject, engines, &samples)
        })
        .collect();
    print!("{}", table::text(&rows));
    if let Some(path) = path
        && let Err(error) = std::fs::write(path, table::json(&rows))
    {
        eprintln!("{path}: {error}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

/// Measures each engine repeatedly. The runs are interleaved, so that noise on the machine affects all
/// engines alike.
fn rounds(subject: Subject, engines: &[(Engine, usize)]) -> Vec<Vec<Sample>> {
    let mut samples = vec![Vec::new(); engines.len()];
    for _ in 0..ROUNDS {
        for ((engine, threads), list) in engines.iter().zip(&mut samples) {
            list.push(apart(subject, *engine, *threads));
        }
    }
    samples
}

/// Makes one measurement in a separate process.
fn apart(subject: Subject, engine: Engine, threads: usize) -> Sample {
    let program = std::env::current_exe().expect("expected a running program to have a path");
    let output = Command::new(program)
        .args(["measure", subject.name(), engine.name(), &threads.to_string()])
        .output()
        .expect("expected this program to start a copy of itself");
    let line = String::from_utf8_lossy(&output.stdout);
    Sample::from_line(&line).unwrap_or_else(|| panic!("a measurement failed: {output:?}"))
}
