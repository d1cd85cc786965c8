//! Times searches of four protocols with a crash and a slow disk, with the reductions and without them.
//!
//! `cargo run --release --bin engine_scopes` prints a table. With the name of a search and `reduced` or `unreduced`, it
//! makes that one measurement. Each runs in a process of its own, so that its peak memory is its own.

mod commit;
mod raft;
mod register;
mod synod;

use quorate::engine::{Options, Stop, search};
use quorate::prelude::*;
use quorate::refine::Shadow;
use quorate::world::Checkable;
use register::Request::{Read, Write};
use std::hash::Hash;
use std::process::{Command, ExitCode};

const NODES: u16 = 3;

const SEARCHES: [&str; 6] =
    ["raft", "raft-refinement", "raft-defect", "register", "synod-refinement", "commit"];

fn peers(id: NodeId) -> impl Iterator<Item = NodeId> {
    (0..NODES).map(NodeId).filter(move |peer| *peer != id)
}

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match &arguments[..] {
        [] => compare(),
        [name, form] if SEARCHES.contains(&&**name) && ["reduced", "unreduced"].contains(&&**form) => {
            measure(name, form == "reduced");
        }
        _ => {
            eprintln!("usage: engine_scopes [SEARCH reduced|unreduced], with one of {SEARCHES:?}");
            return ExitCode::FAILURE;
        }
    }
    ExitCode::SUCCESS
}

fn compare() {
    println!("| search | states | unreduced states | CPU seconds | times as fast | memory, of unreduced |");
    println!("|---|--:|--:|--:|--:|--:|");
    for name in SEARCHES {
        let [states, seconds, memory] = apart(name, "reduced");
        let [all_states, all_seconds, all_memory] = apart(name, "unreduced");

        let speed = all_seconds / seconds;
        let size = memory / all_memory;
        println!("| {name} | {states} | {all_states} | {seconds:.2} | {speed:.1} | {size:.2} |");
    }
}

/// The states, CPU seconds and peak memory of one search, in a new process.
fn apart(name: &str, form: &str) -> [f64; 3] {
    let program = std::env::current_exe().expect("expected a running program to have a path");
    let output = Command::new(program).args([name, form]).output().expect("expected this program to start");
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("a measurement failed: {output:?}"))
}

fn measure(name: &str, reduced: bool) {
    fn slow<M: Checkable, G: Ghost<M>>(scope: Scope<M, G>, reduced: bool) -> Scope<M, G> {
        Scope { reduced, ..scope.slow_disk() }
    }

    match name {
        "raft" => run(&raft::with_claims(slow(raft::bounds(2, 2, false), reduced))),
        "raft-defect" => run(&raft::with_claims(slow(raft::bounds(2, 2, true), reduced))),
        "raft-refinement" => {
            let scope = slow(raft::bounds::<Shadow<raft::Log>>(2, 2, false), reduced);
            run(&raft::asking_leaders(scope).following(raft::Log));
        }
        "register" => run(&register::with_claims(slow(register::bounds(&[Write(1), Read]), reduced))),
        "synod-refinement" => run(&slow(synod::bounds(2), reduced).following(synod::Voting)),
        _ => run(&commit::with_claims(slow(commit::bounds(2, 2), reduced))),
    }
}

fn run<M>(model: &M)
where
    M: Spec + Sync,
    M::State: Clone + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Send + Sync + 'static,
{
    let report = search(model, &Options { stop: Stop::FirstViolation, ..Options::single() });
    println!("{}", serde_json::json!([report.unique_states, report.cpu_seconds, peak_kilobytes()]));
}

/// The peak of the resident memory; 0 where the system has no `/proc`.
fn peak_kilobytes() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    peak.and_then(|text| text.trim().trim_end_matches(" kB").parse().ok()).unwrap_or(0)
}
