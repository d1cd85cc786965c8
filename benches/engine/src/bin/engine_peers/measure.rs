//! One measurement in this process: one model, searched by one engine.

use crate::settling::Settling;
use quorate::engine::{
    Options, Store, Symmetry, search, search_encoded, search_packed, search_symmetric, search_typed,
};
use quorate_model_checks::calibration::paxos_register::PaxosRegister;
use quorate_model_checks::calibration::two_phase_commit::{
    TwoPhaseCommit, canonical, packed::PackedTwoPhaseCommit, swaps,
};
use serde::{Serialize, de::DeserializeOwned};
use stateright::Checker;
use std::hash::Hash;
use std::time::Instant;

/// The model to search.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Subject {
    /// Two-phase commit with 8 managers, with states as structs.
    Rich8,
    /// Two-phase commit with 8 managers, with each state packed into a `u64`.
    Packed8,
    /// Two-phase commit with 9 managers, with states as structs.
    Rich9,
    /// Two-phase commit with 9 managers, with each state packed into a `u64`.
    Packed9,
    /// The Paxos register with 3 clients.
    Register3,
}

impl Subject {
    const ALL: [Subject; 5] =
        [Subject::Rich8, Subject::Packed8, Subject::Rich9, Subject::Packed9, Subject::Register3];

    /// The subject's name on the command line.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Subject::Rich8 => "2pc-8",
            Subject::Packed8 => "2pc-8-u64",
            Subject::Rich9 => "2pc-9",
            Subject::Packed9 => "2pc-9-u64",
            Subject::Register3 => "paxos-3",
        }
    }

    /// The subject with this name.
    pub(crate) fn named(name: &str) -> Option<Self> {
        Subject::ALL.into_iter().find(|subject| subject.name() == name)
    }
}

/// The engine that runs the search.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Engine {
    /// Quorate's default engine: it stores fingerprints, and is type-erased.
    Quorate,
    /// Quorate's fingerprint search, monomorphised for the model's types.
    Typed,
    /// Quorate's search, with the states of the frontier serialised to bytes.
    Encoded,
    /// Quorate's search, storing each state's packed bytes instead of a fingerprint. Only for packable
    /// states.
    Exact,
    /// Quorate's audit mode, which compares whole states instead of fingerprints.
    Audit,
    /// Quorate's search with symmetry reduction, including all soundness checks of the canonical form.
    Orbits,
    /// Quorate's default engine, with a liveness claim in place of the invariants.
    Liveness,
    /// stateright's `spawn_bfs`.
    Stateright,
}

impl Engine {
    /// The engine's name on the command line.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Engine::Quorate => "quorate",
            Engine::Typed => "quorate-typed",
            Engine::Encoded => "quorate-encoded",
            Engine::Exact => "quorate-exact",
            Engine::Audit => "quorate-audit",
            Engine::Orbits => "quorate-orbits",
            Engine::Liveness => "quorate-liveness",
            Engine::Stateright => "stateright",
        }
    }

    /// The engine with this name.
    pub(crate) fn named(name: &str) -> Option<Self> {
        let all = [
            Engine::Quorate,
            Engine::Typed,
            Engine::Encoded,
            Engine::Exact,
            Engine::Audit,
            Engine::Orbits,
            Engine::Liveness,
            Engine::Stateright,
        ];
        all.into_iter().find(|engine| engine.name() == name)
    }
}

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

/// Searches `subject` with `engine` in this process, and returns the time and memory used.
pub(crate) fn measure(subject: Subject, engine: Engine, threads: usize) -> Sample {
    let packed = |managers| PackedTwoPhaseCommit(TwoPhaseCommit::new(managers));
    match (subject, engine) {
        (Subject::Rich8, Engine::Orbits) => orbits(&TwoPhaseCommit::new(8), threads),
        (Subject::Rich8, _) => rich(TwoPhaseCommit::new(8), engine, threads),
        (Subject::Rich9, _) => rich(TwoPhaseCommit::new(9), engine, threads),
        (Subject::Register3, _) => rich(PaxosRegister { clients: 3 }, engine, threads),
        (Subject::Packed8, Engine::Exact) => exact(&packed(8), threads),
        (Subject::Packed9, Engine::Exact) => exact(&packed(9), threads),
        (Subject::Packed8, _) => by_hash(packed(8), engine, threads),
        (Subject::Packed9, _) => by_hash(packed(9), engine, threads),
    }
}

fn by_hash<M>(model: M, engine: Engine, threads: usize) -> Sample
where
    M: quorate_spec::Spec + Send + Sync + 'static,
    M::State: Clone + Eq + Hash + Send + Sync + 'static,
    M::Action: Clone + PartialEq + Send + Sync,
{
    sample(|| match engine {
        Engine::Stateright => model.checker().threads(threads).spawn_bfs().join().unique_state_count() as u64,
        Engine::Audit => ours(threads, |options| {
            search(&model, &Options { store: Store::Audit, ..options.clone() }).unique_states
        }),
        Engine::Liveness => ours(threads, |options| {
            let report = search(&Settling::new(model), options);
            assert!(report.findings[0].verdict.is_green(), "expected the liveness claim to be decided");
            report.unique_states
        }),
        Engine::Typed => ours(threads, |options| search_typed(&model, options).unique_states),
        _ => ours(threads, |options| search(&model, options).unique_states),
    })
}

fn rich<M>(model: M, engine: Engine, threads: usize) -> Sample
where
    M: quorate_spec::Spec + Send + Sync + 'static,
    M::State: Clone + Eq + Hash + Send + Sync + Serialize + DeserializeOwned + 'static,
    M::Action: Clone + PartialEq + Send + Sync,
{
    match engine {
        Engine::Encoded => sample(|| ours(threads, |options| search_encoded(&model, options).unique_states)),
        _ => by_hash(model, engine, threads),
    }
}

fn exact(model: &PackedTwoPhaseCommit, threads: usize) -> Sample {
    sample(|| ours(threads, |options| search_packed(model, options).unique_states))
}

fn orbits(model: &TwoPhaseCommit, threads: usize) -> Sample {
    let symmetry = Symmetry { canonical, images: swaps };
    sample(|| ours(threads, |options| search_symmetric(model, &symmetry, options).unique_states))
}

fn ours(threads: usize, search: impl FnOnce(&Options) -> u64) -> u64 {
    search(&Options { threads, ..Options::default() })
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
