//! The result of a check as a type, so that a search that was cut short is never mistaken for a complete one.
//!
//! Seven types hold results, from the smallest subject to the largest:
//!
//! | type | subject | values |
//! |---|---|---|
//! | [`Truth`](quorate_spec::Truth) | a claim, at one point of one run | it holds, it is broken, or it does not apply there |
//! | [`Ended`](crate::engine::Ended), in a `Report` | one search | every reachable state was examined, or the reason why not |
//! | [`Verdict`], in a `Finding` | a claim, after one search | violated or reached, with the run that shows it; without such a run, how far the search went |
//! | [`Conclusion`](crate::judge::Conclusion), in a `PropertyResult` | a property, after one check of any kind | the cases of `Verdict` without the run, and so without the model's types, or `Sampled` after random runs; `--json` writes it under the key `verdict` |
//! | [`Judgement`](crate::judge::Judgement), in a `PropertyResult` | a property, compared with its expectation | met, not met, or undecided because the check was cut |
//! | [`CheckInfo::verdict`](crate::trace::CheckInfo), in a trace | one run | `violated`, `reached`, `panicked` or `open`, computed again from the states of the run; `unmet` is set if the check expected something else |
//! | `ListedRun::group`, in `explorer/listed.rs` | one run, on the explorer's page of runs | where it is listed: unexpected, refuted as expected, planted, … |
//!
//! A planted defect shows the difference: its claim is [`Verdict::Violated`], and its judgement is that the expectation
//! is met. The printed line combines conclusion and judgement: `refuted as expected`. The explorer shows `CAUGHT`.
//!
//! A search returns a [`Report`](crate::engine::Report), with one [`Finding`](crate::engine::Finding) for each
//! claim. A check returns an [`Outcome`](crate::judge::Outcome), with one
//! [`PropertyResult`](crate::judge::PropertyResult) for each property that it reports. The result for one
//! history of clients is a [`Linearizability`](crate::linear::Linearizability).
//!
//! ```
//! use quorate::prelude::*;
//! use quorate::{engine::{Limits, Options, search}, verdict::Verdict};
//!
#![doc = include_str!("../snippets/count.rs")]
//!
//! // The claim breaks in the seventh step. A search that ends before it is not green.
//! let limits = Limits { depth: Some(3), ..Limits::default() };
//! let report = search(&Count, &Options { limits, ..Options::single() });
//! let verdict = &report.findings[0].verdict;
//! assert!(matches!(verdict, Verdict::Bounded { .. }) && !verdict.is_green());
//! ```

use indicatif::HumanBytes;
use quorate_spec::words::plural;
use serde::{Deserialize, Serialize};
use stateright::Model;
use std::fmt;

/// A path through a model: an initial state, then actions with the states they lead to.
pub struct Run<M: Model> {
    /// The initial state.
    pub init: M::State,
    /// Every action taken, with the state after it.
    pub steps: Vec<(M::Action, M::State)>,
}

impl<M: Model> Run<M> {
    /// The number of actions; 0 for a run that is only an initial state.
    pub fn len(&self) -> usize {
        self.steps.len()
    }

    /// Whether the run is only an initial state.
    pub fn is_empty(&self) -> bool {
        self.steps.is_empty()
    }

    /// The last state.
    pub fn last(&self) -> &M::State {
        self.steps.last().map_or(&self.init, |(_, state)| state)
    }

    /// Every state of the run, the initial one first.
    pub fn states(&self) -> impl Iterator<Item = &M::State> {
        std::iter::once(&self.init).chain(self.steps.iter().map(|(_, state)| state))
    }

    /// Every action of the run.
    pub fn actions(&self) -> impl Iterator<Item = &M::Action> {
        self.steps.iter().map(|(action, _)| action)
    }
}

impl<M: Model> Clone for Run<M>
where
    M::State: Clone,
    M::Action: Clone,
{
    fn clone(&self) -> Self {
        Run { init: self.init.clone(), steps: self.steps.clone() }
    }
}

impl<M: Model> fmt::Debug for Run<M>
where
    M::State: fmt::Debug,
    M::Action: fmt::Debug,
{
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "  {:?}", self.init)?;
        for (number, (action, state)) in self.steps.iter().enumerate() {
            writeln!(f, "{:>3} {action:?}\n  {state:?}", number + 1)?;
        }
        Ok(())
    }
}

/// What has kept a check from deciding a claim.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub enum Limit {
    /// The limit on distinct states.
    States(u64),
    /// The limit on the steps from an initial state.
    Depth(u32),
    /// The limit on wall-clock seconds.
    Seconds(f64),
    /// The limit on the bytes by which memory may grow.
    Memory(u64),
    /// The limit on the bytes of the whole process.
    ProcessMemory(u64),
    /// The bound on deviations. Every run within it was examined.
    Deviations(u8),
    /// The limit on the steps of one random run.
    Steps(usize),
    /// The steps that a search after a cut may take.
    StepBudget,
    /// A signal, or the end of `--time`.
    Interrupted,
    /// The check has stopped on purpose, usually at a violation.
    Stopped,
    /// A panic of the checked code.
    Panic,
    /// A process of a distributed search was lost, as this phrase says.
    Lost(String),
    /// The claim was not evaluated, for this reason.
    Unevaluated(String),
    /// Anything else, as a phrase.
    Other(String),
}

impl fmt::Display for Limit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Limit::States(max) => f.write_str(&plural(max, "state")),
            Limit::Depth(max) => write!(f, "depth {max}"),
            Limit::Seconds(max) => f.write_str(&plural(max, "second")),
            Limit::Memory(max) => write!(f, "{} of memory", HumanBytes(*max)),
            Limit::ProcessMemory(max) => write!(f, "{} of memory in this process", HumanBytes(*max)),
            Limit::Deviations(max) => f.write_str(&plural(max, "deviation")),
            Limit::Steps(max) => f.write_str(&plural(max, "step")),
            Limit::StepBudget => f.write_str("its budget of steps"),
            Limit::Interrupted => f.write_str("interrupted"),
            Limit::Stopped => f.write_str("stopped on purpose"),
            Limit::Panic => f.write_str("a panic"),
            Limit::Unevaluated(why) => write!(f, "not evaluated: {why}"),
            Limit::Lost(phrase) | Limit::Other(phrase) => f.write_str(phrase),
        }
    }
}

/// A model that is read from files stops a check by a panic with this text, if those files have an error. The reader has
/// written no Rust, so reports do not call that a panic.
#[doc(hidden)]
pub const NO_VERDICT: &str = "error, so there is no verdict: ";

/// The error that such a model has reported, if `message` has one.
#[doc(hidden)]
pub fn error_in(message: &str) -> Option<&str> {
    message.split_once(NO_VERDICT).map(|(_, error)| error)
}

/// The result of one search for one claim.
#[must_use]
pub enum Verdict<M: Model> {
    /// Every reachable state within the model's bounds was examined, and the claim holds.
    Complete {
        /// The number of distinct states.
        unique_states: u64,
        /// The number of levels of the breadth-first search; an initial state alone is one level.
        depth: u32,
        /// The probability that a fingerprint collision hid a state. 0 if whole states are compared.
        collision_odds: f64,
    },
    /// No violation in the states examined, but the search was cut. States beyond the cut may violate the claim. A
    /// liveness claim is also bounded if a bound of the model disables a fair action.
    Bounded {
        /// The limit that cut the search.
        limit: Limit,
        /// The number of states found and not expanded; 0 if the search was stopped on purpose or by a panic.
        frontier: u64,
    },
    /// The claim is false, and this run shows it. For a liveness claim the run is a lasso: its last state occurred
    /// before, and the steps since then repeat forever; or no fair action is enabled there, and the run stops.
    Violated(Run<M>),
    /// A `sometimes` claim is satisfied in a reachable state, and this run leads there.
    Reached(Run<M>),
    /// Every reachable state was examined, and none satisfies the `sometimes` claim.
    Unreached,
    /// The claim was never tested: its trigger never fired, or no run had to wait for its goal.
    Vacuous,
    /// The result is unreliable, because the search may have missed states. Either the model is
    /// nondeterministic, or its `Hash` omits part of the state, or a canonical form merges inequivalent states.
    Unsound {
        /// The defect found, in one sentence.
        why: String,
    },
}

impl<M: Model> Verdict<M> {
    /// One word, as in reports: `complete`, `bounded`, `violated`, `reached`, `unreached`, `vacuous`,
    /// `unsound`.
    pub fn word(&self) -> &'static str {
        match self {
            Verdict::Complete { .. } => "complete",
            Verdict::Bounded { .. } => "bounded",
            Verdict::Violated(_) => "violated",
            Verdict::Reached(_) => "reached",
            Verdict::Unreached => "unreached",
            Verdict::Vacuous => "vacuous",
            Verdict::Unsound { .. } => "unsound",
        }
    }

    /// The counterexample or the witness, if there is one.
    pub fn run(&self) -> Option<&Run<M>> {
        match self {
            Verdict::Violated(run) | Verdict::Reached(run) => Some(run),
            _ => None,
        }
    }

    /// Whether the verdict is a pass: `Complete` or `Reached`.
    pub fn is_green(&self) -> bool {
        matches!(self, Verdict::Complete { .. } | Verdict::Reached(_))
    }
}

impl<M: Model> fmt::Debug for Verdict<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Verdict::Complete { unique_states, depth, .. } => {
                write!(f, "complete ({}, depth {depth})", plural(unique_states, "state"))
            }
            Verdict::Bounded { limit, frontier } => {
                write!(f, "bounded ({limit}, {} unexplored)", plural(frontier, "state"))
            }
            Verdict::Violated(run) => write!(f, "violated ({})", plural(run.len(), "step")),
            Verdict::Reached(run) => write!(f, "reached ({})", plural(run.len(), "step")),
            Verdict::Unreached => f.write_str("unreached (no reachable state satisfies it)"),
            Verdict::Vacuous => {
                f.write_str("vacuous (it applies to no state, step or end that the search reached)")
            }
            Verdict::Unsound { why } => write!(f, "unsound ({why})"),
        }
    }
}
