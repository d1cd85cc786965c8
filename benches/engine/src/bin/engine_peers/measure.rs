//! One measurement in this process: one model, searched by one engine.

use crate::race::protocols::{Abd, Commit, Paxos, Protocol, Size};
use crate::race::{self, Net};
use crate::settling::Settling;
use quorate::engine::{Options, search};
use quorate_model_checks::calibration::paxos_register::PaxosRegister;
use quorate_model_checks::calibration::two_phase_commit::{TwoPhaseCommit, packed::PackedTwoPhaseCommit};
use stateright::Checker;
use std::hash::Hash;
use std::time::Instant;

/// The result of one measurement.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sample {
    /// Distinct states.
    pub(crate) states: u64,
    /// CPU seconds of all threads.
    pub(crate) cpu: f64,
    /// Wall-clock seconds.
    pub(crate) wall: f64,
    /// Peak memory in bytes, minus the memory used before the search.
    pub(crate) memory: f64,
}

impl Sample {
    /// Formats the sample as one line, for the parent process to read.
    pub(crate) fn to_line(self) -> String {
        format!("{} {} {} {}", self.states, self.cpu, self.wall, self.memory)
    }

    /// Parses the output of [`Sample::to_line`].
    pub(crate) fn from_line(line: &str) -> Option<Self> {
        let mut words = line.split_whitespace();
        let states = words.next()?.parse().ok()?;
        let mut number = || words.next()?.parse().ok();
        Some(Sample { states, cpu: number()?, wall: number()?, memory: number()? })
    }
}

/// Searches `subject` with `engine` in this process; `None` if a name is unknown.
///
/// Node code is named `PROTOCOL-NODES-ACTIVE-NETWORK`. The models are `2pc-MANAGERS`, the same packed into a `-u64`, and
/// `paxos-CLIENTS`.
pub(crate) fn measure(subject: &str, engine: &str, threads: usize) -> Option<Sample> {
    let commit = |managers: &str| managers.parse().ok().map(TwoPhaseCommit::new);
    match subject.split('-').collect::<Vec<_>>()[..] {
        ["2pc", managers] => of_model(commit(managers)?, engine, threads),
        ["2pc", managers, "u64"] => of_model(PackedTwoPhaseCommit(commit(managers)?), engine, threads),
        ["paxos", clients] => of_model(PaxosRegister { clients: clients.parse().ok()? }, engine, threads),
        [protocol, nodes, active, network] => {
            let size = Size { nodes: nodes.parse().ok()?, active: active.parse().ok()? };
            match protocol {
                "paxos" => of_nodes::<Paxos>(size, network, engine, threads),
                "2pc" => of_nodes::<Commit>(size, network, engine, threads),
                "abd" => of_nodes::<Abd>(size, network, engine, threads),
                _ => None,
            }
        }
        _ => None,
    }
}

fn of_nodes<P: Protocol>(size: Size, network: &str, engine: &str, threads: usize) -> Option<Sample> {
    let net = match network {
        "repeating" => Net::Repeating,
        "once" => Net::Once,
        "fifo" => Net::Fifo,
        _ => return None,
    };
    match engine {
        "stateright" => Some(sample(|| race::theirs::<P>(size, net, threads))),
        "quorate" | "quorate-unreduced" => {
            Some(sample(|| race::ours::<P>(size, net, threads, engine == "quorate")))
        }
        _ => None,
    }
}

fn of_model<M>(model: M, engine: &str, threads: usize) -> Option<Sample>
where
    M: quorate_spec::Spec + Send + Sync + 'static,
    M::State: Clone + Eq + Hash + Send + Sync + 'static,
    M::Action: Clone + PartialEq + Send + Sync,
{
    let options = &Options { threads, ..Options::default() };
    Some(match engine {
        "stateright" => {
            sample(|| model.checker().threads(threads).spawn_bfs().join().unique_state_count() as u64)
        }
        "quorate" => sample(|| search(&model, options).unique_states),
        "quorate-liveness" => sample(|| {
            let report = search(&Settling::new(model), options);
            assert!(report.findings[0].verdict.is_green(), "expected the liveness claim to be decided");
            report.unique_states
        }),
        _ => return None,
    })
}

fn sample(search: impl FnOnce() -> u64) -> Sample {
    let (before, used, started) = (kilobytes("VmRSS:"), cpu_seconds(), Instant::now());
    let states = search();
    Sample {
        states,
        cpu: cpu_seconds() - used,
        wall: started.elapsed().as_secs_f64(),
        memory: (kilobytes("VmHWM:") - before) * 1024.0,
    }
}

/// The value in kB of one line of `/proc/self/status`.
fn kilobytes(key: &str) -> f64 {
    let status = std::fs::read_to_string("/proc/self/status")
        .expect("expected /proc/self/status; measuring memory needs Linux");
    let line =
        status.lines().find(|line| line.starts_with(key)).expect("expected the key in /proc/self/status");
    line.split_whitespace()
        .nth(1)
        .and_then(|number| number.parse().ok())
        .expect("expected the value to be a number")
}

/// CPU seconds of this process, including threads that have ended.
fn cpu_seconds() -> f64 {
    let stat = std::fs::read_to_string("/proc/self/stat")
        .expect("expected /proc/self/stat; measuring CPU time needs Linux");
    let after_name =
        stat.rsplit(')').next().expect("expected the process name in parentheses in /proc/self/stat");
    // Fields 14 and 15 in proc(5) are the user and system time, in hundredths of a second. The name is field
    // 2.
    let ticks: f64 =
        after_name.split_whitespace().skip(11).take(2).filter_map(|n| n.parse::<f64>().ok()).sum();
    ticks / 100.0
}
