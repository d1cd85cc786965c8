//! Options and limits of a search.

use crate::engine::ThreadBudget;
use std::sync::{Arc, atomic::AtomicBool};

/// How the engine stores visited states.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Store {
    /// A 128-bit hash per state. Two states may collide; the report gives the probability.
    #[default]
    Fingerprint,
    /// Whole states, compared by `Eq`. Slow and large, but it detects a `Hash` that omits a field.
    Audit,
}

/// Limits that stop a search early. Such a search ends in [`Ended::Bounded`](super::Ended::Bounded) and never
/// passes.
#[derive(Clone, Copy, PartialEq, Debug, Default)]
pub struct Limits {
    /// The maximum number of distinct states. The search may overshoot by the states that its threads are
    /// working on.
    pub states: Option<u64>,
    /// The maximum number of steps from an initial state. States at this depth are checked, but not expanded.
    pub depth: Option<u32>,
    /// The maximum duration, in wall-clock seconds.
    pub seconds: Option<f64>,
    /// Bytes by which the memory of this process (its resident set) may grow during the search.
    pub bytes: Option<u64>,
    /// Bytes of memory that this process may hold during the search, including what it held before the search began.
    pub process: Option<u64>,
}

impl Limits {
    /// Returns these limits, with unset ones taken from `others`. For `process`, the lower of the two
    /// applies.
    pub fn or(self, others: Limits) -> Limits {
        Limits {
            states: self.states.or(others.states),
            depth: self.depth.or(others.depth),
            seconds: self.seconds.or(others.seconds),
            bytes: self.bytes.or(others.bytes),
            process: self.process.into_iter().chain(others.process).min(),
        }
    }
}

/// When to end a search early.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Stop {
    /// Do not end early: examine every reachable state.
    #[default]
    Exhausted,
    /// End as soon as every claim is either violated or, for a `sometimes` claim, reached.
    AllDecided,
    /// End at the first violation. Its counterexample is a shortest one.
    FirstViolation,
}

/// Options of a search. `Options::default()` uses all cores, stores fingerprints and has no limits.
#[derive(Clone, Debug)]
pub struct Options {
    /// Worker threads, at least 1. The result does not depend on their number.
    pub threads: usize,
    /// The thread budget shared with concurrent searches; `None` if this search runs alone.
    pub crew: Option<Arc<ThreadBudget>>,
    /// How visited states are stored.
    pub store: Store,
    /// Limits that stop the search early.
    pub limits: Limits,
    /// The condition under which the search ends early.
    pub stop: Stop,
    /// Whether the run that reaches a `sometimes` claim must be a shortest one. That can take a search much longer if it
    /// skips covered states.
    pub shortest_witnesses: bool,
    /// Show a progress line on stderr: states per second, depth, frontier, memory.
    pub progress: bool,
    /// The name of the search in the progress line.
    pub label: String,
    /// Set this flag from another thread (for example by [`on_ctrl_c`](super::on_ctrl_c)) to end the search
    /// as bounded.
    pub interrupt: Option<Arc<AtomicBool>>,
}

impl Default for Options {
    fn default() -> Self {
        Options {
            threads: std::thread::available_parallelism().map_or(1, |cores| cores.get()),
            crew: None,
            store: Store::default(),
            limits: Limits::default(),
            stop: Stop::default(),
            shortest_witnesses: false,
            progress: false,
            label: String::new(),
            interrupt: None,
        }
    }
}

impl Options {
    /// The default options, but with one thread. Use them in tests, which already run in parallel.
    pub fn single() -> Self {
        Options { threads: 1, ..Options::default() }
    }
}
