//! What the processes tell each other after a level and after the search, and its sum.
//!
//! * A *level* is the set of states at one distance from the initial states.
//! * A *path* is the index of an initial state, followed by the index of each action taken.
//! * A claim is *decided* once it is violated or, for a `sometimes` claim, reached.
//! * A search is *void* if the model has found its own reduction unsound.

use crate::engine::expand::tally::{Position, Tally};
use crate::engine::search::Decision;
use crate::verdict::Limit;
use quorate_spec::Kind;
use serde::{Deserialize, Serialize};

/// A state, or a step from it.
#[derive(Serialize, Deserialize)]
pub(super) struct Location {
    pub(super) path: Vec<u32>,
    pub(super) action: Option<u32>,
}

/// One process's results for one level.
#[derive(Serialize, Deserialize)]
pub(super) struct Summary {
    /// For each claim: its triggers, and where it was first decided.
    pub(super) claims: Vec<(u64, Option<Location>)>,
    pub(super) coverage: Vec<(String, u64)>,
    pub(super) transitions: u64,
    pub(super) outside: u64,
    pub(super) examined: u64,
    pub(super) found: u64,
    /// The sum of the fingerprints of the rebuilt states, minus that of the stored ones. Over all processes it is 0.
    pub(super) checksum: u128,
    /// The paths to the states that the coordinator must expand too.
    pub(super) evidence: Vec<Vec<u32>>,
    pub(super) panic: Option<(Location, String)>,
    pub(super) limit: Option<Limit>,
    /// Whether a violation ended the expansion of the level.
    pub(super) is_partial: bool,
    pub(super) is_void: bool,
    pub(super) has_diverged: bool,
}

/// The results of a worker's tests of the search's assumptions, and its CPU time.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Flaws {
    pub(super) impure: Vec<String>,
    pub(super) merged: Vec<String>,
    pub(super) failures: Vec<String>,
    pub(super) hash_broken: u64,
    pub(super) eq_broken: u64,
    pub(super) is_void: bool,
    pub(super) nanoseconds: u64,
}

impl Flaws {
    /// Adds another worker's results. Of each kind of message, only the first worker's are kept.
    pub(super) fn add(&mut self, other: Flaws) {
        if self.impure.is_empty() {
            self.impure = other.impure;
        }
        if self.merged.is_empty() {
            self.merged = other.merged;
        }
        if self.failures.is_empty() {
            self.failures = other.failures;
        }

        self.hash_broken += other.hash_broken;
        self.eq_broken += other.eq_broken;
        self.is_void |= other.is_void;
        self.nanoseconds += other.nanoseconds;
    }
}

/// How the search ended.
pub(super) enum End {
    Complete,
    Stopped,
    Bounded(Limit, u64),
    Panicked(Location, String),
}

/// The sum of all summaries so far. It is the same in every process.
pub(super) struct Merged {
    pub(super) total: Tally,
    /// In a decision, the rank is the index of a process, and the id is an index into `paths`.
    pub(super) decisions: Vec<Option<Decision>>,
    pub(super) paths: Vec<Vec<u32>>,
    pub(super) levels: Vec<u64>,
    pub(super) end: Option<End>,
    /// Whether a violation ended the expansion of the last level.
    pub(super) is_partial: bool,
}

impl Merged {
    pub(super) fn new(total: Tally) -> Self {
        let decisions = vec![None; total.triggers.len()];
        let levels = vec![total.found];
        Merged { total, decisions, paths: Vec::new(), levels, end: None, is_partial: false }
    }

    /// Adds the summary of the next process, except for the work that one thread would have skipped: everything after
    /// a panic, and all steps after a violation that stops the search.
    /// `is_about_states` says whether the claim with an index is evaluated without expanding a state.
    pub(super) fn add(&mut self, process: u32, summary: Summary, is_about_states: &dyn Fn(usize) -> bool) {
        if self.end.is_some() {
            return;
        }

        let total = &mut self.total;
        // False once an earlier process has met a violation that stops the search.
        let expands = !self.is_partial;
        for (claim, (triggers, location)) in summary.claims.into_iter().enumerate() {
            if !expands && !is_about_states(claim) {
                continue;
            }

            total.triggers[claim] += triggers;
            if total.positions[claim].is_none()
                && let Some(Location { path, action }) = location
            {
                // Processes are added in order, so the first location wins. It has no table id, so `id`
                // indexes `paths`.
                total.positions[claim] =
                    Some(Position { rank: process, action, id: self.paths.len() as u32 });
                self.paths.push(path);
            }
        }

        total.examined += summary.examined;
        if let Some((location, message)) = summary.panic
            && (expands || location.action.is_none())
        {
            self.end = Some(End::Panicked(location, message));
        }

        if expands {
            for (name, count) in summary.coverage {
                let known = total.coverage.counts().iter().map(|(kind, _)| *kind).find(|kind| kind.0 == name);
                // `Kind` needs a `&'static str`. Each undeclared kind is leaked once.
                total.coverage.put(known.unwrap_or_else(|| Kind(name.leak())), count);
            }

            total.transitions += summary.transitions;
            total.outside += summary.outside;
            total.found += summary.found;
            self.is_partial = summary.is_partial;
        }
    }
}
