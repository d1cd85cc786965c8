//! The results of timed runs.

use super::faults::Fault;
use super::plan::Seconds;
use crate::judge::{
    Ability, ClaimKind, Evidence, Extent, Identity, Method, Outcome, Terms, Tested, Waivers, decide,
};
use quorate_spec::words::plural;
use quorate_spec::{Bound, Gap};
use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

/// The result of one timed run, or the sum of several.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct TimedReport {
    /// The number of runs.
    pub runs: u64,
    /// The number of steps.
    pub steps: u64,
    /// The simulated time.
    pub simulated: Duration,
    /// The claims and the deadlines.
    pub claims: Vec<Tally>,

    /// The violations. A run stops at its first.
    pub failures: Vec<Failure>,
    /// The bounds of the scope that the runs ignored, such as its timer budgets.
    pub ignored: Vec<&'static str>,
    /// The number of requests that nodes got.
    pub requests: u64,
    /// The number of faults that began within their runs.
    pub faults: u64,
    pub(super) waivers: Waivers,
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
    pub(super) bound: Duration,
    pub(crate) kind: ClaimKind,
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
            kind: ClaimKind::Invariant,
        }
    }

    /// What the runs leave open of a deadline.
    fn untried(&self) -> Option<Bound> {
        let id = self.id;
        if self.open_waits > 0 {
            let waits = plural(self.open_waits, "wait");
            let longest = Seconds(self.longest_open_wait);
            return Some(Bound::Untried(format!(
                "the rest of {waits} of {id} (still open at the end of a run, for up to {longest})"
            )));
        }
        let never_waited = self.waits == 0 && !self.bound.is_zero();
        never_waited.then(|| Bound::Untried(format!("the time limit of {id} (it never waited)")))
    }

    /// Whether timed runs must trigger the claim.
    pub(crate) fn is_decided(&self) -> bool {
        Method::Timed.ability(self.kind) == Ability::Decides
    }

    pub(crate) fn tested(&self) -> Tested {
        Tested { triggers: self.triggers, ..Tested::new(self.id, self.text, self.kind) }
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

impl TimedReport {
    /// Adds the results of other runs.
    pub fn add(&mut self, other: TimedReport) {
        self.runs += other.runs;
        self.steps += other.steps;
        self.simulated += other.simulated;
        self.failures.extend(other.failures);
        self.requests += other.requests;
        self.faults += other.faults;
        self.scope_has_requests |= other.scope_has_requests;
        self.requested_faults.extend(other.requested_faults);
        self.planned_faults.extend(other.planned_faults);

        self.waivers = other.waivers;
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

    /// The outcome of a check that expects every claim and deadline to hold in these runs.
    pub fn outcome(&self) -> Outcome {
        let terms = Terms::new(Identity { runs_code: true, ..Identity::default() });
        decide(&Terms { waivers: self.waivers.clone(), ..terms }, self.evidence())
    }

    /// Whether that check passes: no claim is violated, and there is no gap.
    pub fn is_green(&self) -> bool {
        self.outcome().is_pass()
    }

    fn totals(&self) -> String {
        let runs = plural(self.runs, "timed run");
        format!("{runs}, {} simulated, {}", Seconds(self.simulated), plural(self.steps, "step"))
    }

    pub(crate) fn evidence(&self) -> Evidence {
        if let Some(Failure { claim, reason, .. }) = self.failures.first() {
            let tally = self.claims.iter().find(|tally| tally.id == *claim);
            let tested = tally.map_or_else(|| Tested::no_panic(true), Tally::tested);
            return Evidence::of_violation(
                Method::Timed,
                Tested { sentence: Some(reason.clone()), ..tested },
                None,
            );
        }

        let extent = Extent::Sampled { runs: self.runs, steps: self.steps, faults: self.faults };
        let mut evidence =
            Evidence::new(Method::Timed, extent, self.claims.iter().map(Tally::tested).collect());
        if self.claims.is_empty() {
            evidence.flaws.push(("claims", "the runs have no claims or deadlines".to_owned()));
        }

        let remarks = &mut evidence.remarks;
        if self.scope_has_requests {
            remarks.demand(Gap::Unrequested, self.requests);
        }
        for fault in &self.requested_faults {
            remarks.demand(fault.gap(), self.planned_faults.contains(fault).into());
        }
        for tally in self.claims.iter().filter(|tally| tally.waits > 0) {
            remarks.demand(Gap::Unexpired(tally.id), tally.waits - tally.open_waits);
            remarks.statistics.push(format!("longest wait of {}: {}", tally.id, Seconds(tally.longest_wait)));
        }

        remarks.statistics.push(self.totals());
        remarks.bounds.extend(self.claims.iter().filter_map(Tally::untried));
        if !self.ignored.is_empty() {
            let ignored =
                format!("the scope's {} (a timed run follows only its plan)", self.ignored.join(", "));
            remarks.bounds.push(Bound::Untried(ignored));
        }
        remarks.bounds.extend(self.machine_caveats.iter().map(|caveat| Bound::Untried((*caveat).to_owned())));
        evidence
    }
}

fn unite(all: &mut Vec<&'static str>, more: Vec<&'static str>) {
    all.retain(|known| !more.contains(known));
    all.extend(more);
}

impl fmt::Display for TimedReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.totals())?;

        for Tally { id, text, triggers, longest_wait, .. } in
            self.claims.iter().filter(|tally| tally.is_decided() || tally.triggers > 0)
        {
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

        let outcome = self.outcome();
        for line in outcome.caveats() {
            write!(f, "\n  {line}")?;
        }
        for gap in outcome.gaps() {
            write!(f, "\n  FAILED: {gap}")?;
        }
        self.failures.iter().try_for_each(|failure| write!(f, "\n  {failure}"))
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "seed {} violates {} at {}: {}", self.seed, self.claim, Seconds(self.at), self.reason)
    }
}
