//! The results of timed runs.

use super::faults::Fault;
use super::plan::Seconds;
use crate::caveats::{NOT_TRIED, NOTE};
use crate::plural::plural;
use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

/// The result of one timed run, or the sum of several.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Report {
    /// The number of runs.
    pub runs: u64,
    /// The number of steps.
    pub steps: u64,
    /// The simulated time.
    pub simulated: Duration,
    /// The claims that were evaluated.
    pub claims: Vec<Tally>,
    /// The ids of the `at_end` and liveness claims, which timed runs cannot evaluate.
    pub unevaluated: Vec<&'static str>,
    /// The violations. A run stops at its first.
    pub failures: Vec<Failure>,
    /// The bounds of the scope that the runs ignored, such as its timer budgets.
    pub ignored: Vec<&'static str>,
    /// The number of requests that nodes got.
    pub requests: u64,
    pub(super) scope_has_requests: bool,
    pub(super) requested_faults: BTreeSet<Fault>,
    pub(super) planned_faults: BTreeSet<Fault>,
    pub(super) machine_caveats: BTreeSet<&'static str>,
}

/// How thoroughly a claim was tested.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Tally {
    /// The claim's id.
    pub id: &'static str,
    /// Its sentence.
    pub text: &'static str,
    /// How often it was triggered or reached. For a deadline: the periods in which its premise held, and its goal was met.
    pub triggers: u64,
    /// The longest time for which the goal of a deadline was missed.
    pub longest_wait: Duration,
    /// How often a wait for that goal began.
    pub waits: u64,
    /// The waits that had neither ended nor expired when their run reached its end.
    pub open_waits: u64,
    /// The longest of those.
    pub longest_open_wait: Duration,
    /// How long a wait may last; zero for an invariant.
    bound: Duration,
}

impl Tally {
    pub(super) fn new(id: &'static str, text: &'static str, bound: Duration) -> Tally {
        Tally {
            id,
            text,
            triggers: 0,
            longest_wait: Duration::ZERO,
            waits: 0,
            open_waits: 0,
            longest_open_wait: Duration::ZERO,
            bound,
        }
    }

    fn caveat(&self) -> Option<String> {
        let id = self.id;
        if self.open_waits > 0 {
            let waits = plural(self.open_waits, "wait");
            let longest = Seconds(self.longest_open_wait);
            return Some(format!(
                "{NOTE}{id} had {waits} still open at the end of a run, for up to {longest}"
            ));
        }

        let never_waited = self.waits == 0 && !self.bound.is_zero();
        never_waited.then(|| format!("{NOTE}{id} never waited, so its time limit was not tested"))
    }
}

/// A violation in a timed run.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Failure {
    /// The seed of the plan.
    pub seed: u64,
    /// The claim's id, or `no-panic`.
    pub claim: &'static str,
    /// The time of the violation.
    pub at: Duration,
    /// The claim's reason, or else its sentence.
    pub reason: String,
}

impl Report {
    /// Adds the results of other runs.
    pub fn add(&mut self, other: Report) {
        self.runs += other.runs;
        self.steps += other.steps;
        self.simulated += other.simulated;
        self.failures.extend(other.failures);
        self.requests += other.requests;
        self.scope_has_requests |= other.scope_has_requests;
        self.requested_faults.extend(other.requested_faults);
        self.planned_faults.extend(other.planned_faults);

        unite(&mut self.unevaluated, other.unevaluated);
        unite(&mut self.ignored, other.ignored);
        self.machine_caveats.extend(other.machine_caveats);

        for tally in other.claims {
            match self.claims.iter_mut().find(|known| known.id == tally.id) {
                Some(known) => {
                    known.triggers += tally.triggers;
                    known.longest_wait = known.longest_wait.max(tally.longest_wait);
                    known.waits += tally.waits;
                    known.open_waits += tally.open_waits;
                    known.longest_open_wait = known.longest_open_wait.max(tally.longest_open_wait);
                }
                None => self.claims.push(tally),
            }
        }
    }

    /// Whether there are claims, and each was triggered and has held. If the scope has requests, a run must have had one.
    /// Each kind of fault that it has must have been in a plan. If a deadline had waits, one of them must have ended.
    pub fn is_green(&self) -> bool {
        self.failures.is_empty()
            && !self.claims.is_empty()
            && self.claims.iter().all(|tally| tally.triggers > 0)
            && self.omissions().is_empty()
    }

    /// What a pass leaves open, one line each.
    pub fn caveats(&self) -> Vec<String> {
        let mut lines: Vec<String> = self.claims.iter().filter_map(Tally::caveat).collect();
        for id in &self.unevaluated {
            lines.push(format!("not evaluated: {id} (a timed run neither comes to rest nor loops)"));
        }
        if !self.ignored.is_empty() {
            lines.push(format!(
                "{NOT_TRIED}the scope's {} (a timed run follows only its plan)",
                self.ignored.join(", ")
            ));
        }
        lines.extend(self.machine_caveats.iter().copied().map(str::to_owned));
        lines
    }

    pub(crate) fn totals(&self) -> String {
        let runs = plural(self.runs, "timed run");
        format!("{runs}, {} simulated, {}", Seconds(self.simulated), plural(self.steps, "step"))
    }

    /// One failure for each thing that the runs were given and have not tried.
    pub(crate) fn omissions(&self) -> Vec<String> {
        // A violation ends the runs early.
        if !self.failures.is_empty() {
            return Vec::new();
        }

        let mut omissions = Vec::new();
        if self.scope_has_requests && self.requests == 0 {
            let advice = "a timed run does not send those of the scope, so add `plan.request(…)`";
            omissions.push(format!("no node got a request: {advice}"));
        }
        omissions.extend(self.requested_faults.difference(&self.planned_faults).map(|fault| fault.failure()));

        for Tally { id, waits, open_waits, .. } in &self.claims {
            if *waits > 0 && open_waits == waits {
                omissions.push(format!(
                    "every wait of {id} was still open at the end of its run: lengthen the plans"
                ));
            }
        }
        omissions
    }
}

fn unite(all: &mut Vec<&'static str>, more: Vec<&'static str>) {
    all.retain(|known| !more.contains(known));
    all.extend(more);
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.totals())?;

        for Tally { id, text, triggers, longest_wait, .. } in &self.claims {
            let verdict = match self.failures.iter().filter(|failure| failure.claim == *id).count() {
                0 if *triggers == 0 => "NEVER TRIGGERED".to_owned(),
                0 => format!("sampled, triggered ×{triggers}"),
                runs => format!("VIOLATED in {}", plural(runs, "run")),
            };
            write!(f, "\n  {id} ({text}): {verdict}")?;
            if !longest_wait.is_zero() {
                write!(f, ", longest wait {}", Seconds(*longest_wait))?;
            }
        }

        for line in self.caveats() {
            write!(f, "\n  {line}")?;
        }
        for reason in self.omissions() {
            write!(f, "\n  FAILED: {reason}")?;
        }
        self.failures.iter().try_for_each(|failure| write!(f, "\n  {failure}"))
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "seed {} violates {} at {}: {}", self.seed, self.claim, Seconds(self.at), self.reason)
    }
}
