//! What the judge has counted in some runs.

use super::evidence::{Evidence, Extent, Tested};
use super::table::{ClaimKind, Method};
use quorate_flat::Map;
use quorate_spec::words::plural;
use quorate_spec::{Bound, Gap, Kind};

/// A claim that fewer runs than this have triggered is rare: other seeds might not trigger it at all.
const MIN_RUNS: u64 = 5;

/// How a run has stopped without a violation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Ending {
    /// In a state that only a fault can change.
    AtRest,
    /// At the model's boundary, or where its steering offers no step.
    Cornered,
    /// At the step limit.
    Unfinished,
    /// At a step limit by which it need not have ended, because the run is short or puts off some kinds of step.
    Short,
}

#[derive(Clone, Default)]
pub(crate) struct Counts {
    pub(crate) runs: u64,
    pub(crate) steps: u64,
    pub(crate) faults: u64,
    /// Each claim, with the number of runs that have triggered it.
    pub(crate) claims: Vec<(Tested, u64)>,
    pub(crate) kinds: Map<Kind, u64>,
    /// The number of runs for each [`Ending`].
    pub(super) endings: [u64; 4],
}

impl Counts {
    /// Adds other runs, whose model may have other claims.
    pub(crate) fn add(&mut self, other: Counts) {
        self.runs += other.runs;
        self.steps += other.steps;
        self.faults += other.faults;

        for (claim, runs) in other.claims {
            match self.claims.iter_mut().find(|(known, _)| known.id == claim.id) {
                Some((known, known_runs)) => {
                    known.triggers += claim.triggers;
                    *known_runs += runs;
                }
                None => self.claims.push((claim, runs)),
            }
        }
        for (kind, count) in other.kinds {
            *self.kinds.entry(kind).or_default() += count;
        }
        for (sum, count) in self.endings.iter_mut().zip(other.endings) {
            *sum += count;
        }
    }

    pub(crate) fn taken(&self, kind: Kind) -> u64 {
        self.kinds.get(&kind).copied().unwrap_or(0)
    }

    pub(crate) fn claim(&self, id: &str) -> Option<&Tested> {
        self.claims.iter().map(|(claim, _)| claim).find(|claim| claim.id == id)
    }

    /// The evidence of these runs, which had a limit of `steps`.
    pub(crate) fn evidence(&self, method: Method, steps: usize) -> Evidence {
        let extent = Extent::Sampled { runs: self.runs, steps: self.steps, faults: self.faults };
        let claims = self.claims.iter().map(|(claim, _)| claim.clone());
        let mut evidence = Evidence::new(method, extent, claims.collect());
        evidence.remarks.statistics = self.statistics();

        let about_ends = evidence.claims.iter().filter(|claim| claim.kind == ClaimKind::AtEnd);
        let claims = Vec::from_iter(about_ends.map(|claim| claim.id.clone()));
        for (ending, cause) in [(Ending::Short, "the step limit"), (Ending::Cornered, "the boundary")] {
            let count = self.endings[ending as usize];
            let why = format!("in {count} of {}, which {cause} cut before an end", plural(self.runs, "run"));
            evidence.remarks.bounds.extend(Bound::unevaluated(&claims, why).filter(|_| count > 0));
        }

        // A run that goes on may be a livelock.
        let runs = self.endings[Ending::Unfinished as usize];
        if runs > 0 && !claims.is_empty() {
            evidence.remarks.gap(Gap::Unfinished { claims, runs, steps });
        }
        evidence
    }

    fn statistics(&self) -> Vec<String> {
        let kinds = self.kinds.iter().map(|(kind, count)| format!("{kind} {count}"));
        let triggers =
            self.claims.iter().map(|(claim, runs)| format!("{} ×{} in {runs}", claim.id, claim.triggers));
        let rare = self.claims.iter().filter(|(_, runs)| (1..MIN_RUNS).contains(runs));
        let lists = [
            ("taken".to_owned(), Vec::from_iter(kinds)),
            (format!("triggered, in {}", plural(self.runs, "run")), triggers.collect()),
            (
                format!("rarely triggered, in fewer than {MIN_RUNS} runs"),
                rare.map(|(claim, _)| claim.id.clone()).collect(),
            ),
        ];

        let lists = lists.into_iter().filter(|(_, items)| !items.is_empty());
        lists.map(|(title, items)| format!("{title}: {}", items.join(", "))).collect()
    }
}
