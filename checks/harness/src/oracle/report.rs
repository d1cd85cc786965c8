//! What an oracle reports: the trace of a failure, and at the end of the test what no run has exercised.

use super::judge::{Failure, Shown};
use super::observer::Reported;
use super::receipt::Receipt;
use crate::check::{Check, Property};
use crate::escape::{file_name, printable};
use crate::judge::{
    ClaimKind, Evidence, Expect, Extent, Identity, Method, Outcome, Terms, Tested, Waivers, decide, show_now,
};
use crate::refine::Consulted;
use crate::registry::LastRun;
use crate::test::{Written, folder, look, show, steps_of, test_name};
use crate::trace::{self, Lane, PLACE, REFINES, Trace, TraceStep, excerpts};
use crate::validate::{Rejection, Taken, TraceBuilder};
use quorate_spec::{Bound, Gap, Kind};
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::thread;

const TEXT: &str = "the model allows what the code did";

const NO_ACTION: &str =
    "no run took an action of the model, so nothing was checked: does the mapping name any?";

/// An oracle with one run may have been created for a single case of proptest, and the empty case takes no action.
const CREATE_OUTSIDE: &str = "if proptest or loom repeats this code, create the oracle outside the repeated body, and only start its runs inside";

/// A failure prints the state changes of this many final steps.
const DETAILED: usize = 20;

/// What the oracles that share their caveats have printed: a model, with one of its actions or claims.
static SHOWN: Mutex<BTreeSet<[String; 2]>> = Mutex::new(BTreeSet::new());

/// The results of all runs of one oracle.
pub(super) struct Totals {
    model: String,
    kinds: Vec<Kind>,
    /// The gap of runs that have reached no goal, and whose longest has this many actions.
    missed_goal: Box<dyn Fn(u64) -> Option<Gap> + Send>,
    test: Option<String>,
    written: Written,
    /// The check under which the explorer lists the result, and the place of its test. The check is never run.
    listed: Option<(Check, String)>,
    pub(super) shares_caveats: bool,
    pub(super) runs: u64,
    pub(super) taken: Taken,
    pub(super) reported: Reported,
    pub(super) consulted: Arc<Consulted>,
    pub(super) waived: Waivers,
    failure: Option<String>,
    /// The messages of the failures that may not have been received, each with the receipt of its simulation.
    unreceived: Vec<(String, Option<Receipt>)>,
    trace: Option<PathBuf>,
    /// Whether the oracle was created outside the simulations in which its runs may start.
    pub(super) is_outside_simulation: bool,
    has_simulated_runs: bool,
    /// The number of runs when the result was last reported.
    concluded: Option<u64>,
}

impl Totals {
    pub(super) fn new(
        model: String,
        kinds: Vec<Kind>,
        missed_goal: Box<dyn Fn(u64) -> Option<Gap> + Send>,
    ) -> Totals {
        let taken = Taken::default();
        Totals {
            model,
            kinds,
            missed_goal,
            test: test_name(),
            written: Written::by_this_test(),
            listed: None,
            shares_caveats: false,
            runs: 0,
            taken,
            reported: Reported::default(),
            consulted: Arc::default(),
            waived: Waivers::default(),
            failure: None,
            unreceived: Vec::new(),
            trace: None,
            is_outside_simulation: Receipt::current().is_none(),
            has_simulated_runs: false,
            concluded: None,
        }
    }

    pub(super) fn list_as(&mut self, identity: Identity, place: String) {
        let property = Property { id: REFINES.to_owned(), text: TEXT.to_owned(), expect: Expect::Holds };
        let check = Check::custom(Identity { runs_code: true, ..identity }, vec![property], |_, _| {
            Outcome::default()
        });

        // A test that is killed must not leave an earlier pass behind.
        store(&check, &place, &Outcome::default());
        self.listed = Some((check, place));
    }

    pub(super) fn count_run(&mut self, is_simulated: bool) {
        self.runs += 1;
        self.has_simulated_runs |= is_simulated;
    }

    /// A killed host drops nothing, so a run that it has held keeps the totals alive for ever. Such a run cannot go on, and
    /// the result is reported without waiting for it.
    pub(super) fn conclude_simulations(&mut self) {
        if self.is_outside_simulation && self.has_simulated_runs {
            self.conclude();
        }
    }

    /// Records a failure, and returns its message.
    pub(super) fn fail(&mut self, reason: String) -> String {
        printable(self.failure.insert(reason))
    }

    /// Keeps the message of a failure until it is received.
    pub(super) fn keep(&mut self, message: String, receipt: Option<Receipt>) {
        // A later failure replaces one that no simulation can still report.
        self.unreceived.retain(|(_, earlier)| match earlier {
            Some(earlier) => !earlier.is_signed(),
            None => receipt.is_some(),
        });
        self.unreceived.push((message, receipt));
    }

    /// Whether a failure is waiting to be received.
    pub(super) fn has_unreceived(&self) -> bool {
        self.unreceived.iter().any(|(_, receipt)| !receipt.as_ref().is_some_and(Receipt::is_signed))
    }

    /// Takes the failures that nobody has received, and returns the latest.
    pub(super) fn receive(&mut self) -> Option<String> {
        let mut failures = std::mem::take(&mut self.unreceived);
        failures.retain(|(_, receipt)| !receipt.as_ref().is_some_and(Receipt::is_signed));
        failures.pop().map(|(message, _)| message)
    }

    /// Like [`Totals::fail`], with the steps of the run and the path of its page.
    pub(super) fn report(&mut self, failure: Failure, writes_trace: bool) -> String {
        let (steps, reason) = match failure {
            Failure::Refused { steps, reason } if writes_trace => (steps, reason),
            Failure::Refused { reason, .. } | Failure::Other(reason) => return self.fail(reason),
        };

        let state = steps.last().map(|step| trace::show(&step.state.clone().into())).unwrap_or_default();
        let mut trace = self.to_trace(steps, &reason);
        excerpts::add(&mut trace);
        let file = self.file();
        self.written.add(&file);
        let page = match trace.save(&file) {
            Ok(()) => look(&trace, self.trace.insert(file)),
            Err(error) => format!("\n  the trace was not written: {error}"),
        };
        let steps = steps_of(&trace, DETAILED);
        format!(
            "{}\n  No allowed order of the steps gets further than this one:{steps}\n  the model's state: {}{page}",
            self.fail(reason),
            printable(&state)
        )
    }

    fn file(&self) -> PathBuf {
        folder().join(file_name(&["oracle", self.test.as_deref().unwrap_or(&self.model)]) + ".itf.json")
    }

    fn to_trace(&self, steps: Vec<Shown>, reason: &str) -> Trace {
        let mut builder = TraceBuilder::default();
        let mut lanes: Vec<Lane> = Vec::new();

        for (index, Shown { caller, kind, label, state, place, overlaps }) in steps.into_iter().enumerate() {
            let mut step =
                TraceStep { token: "init".to_owned(), kind: kind.to_owned(), ..TraceStep::default() };
            if index > 0 {
                let lane = lanes.iter().position(|lane| lane.name == caller).unwrap_or(lanes.len());
                step.token = format!("step-{index}");
                step.label = format!("{caller}: {label}");
                step.action = label;
                step.extra.insert(PLACE.to_owned(), place.into());
                step.extra.insert("overlaps".to_owned(), overlaps.into_iter().collect());
                step.actor = Some(format!("p{lane}"));
                if lane == lanes.len() {
                    lanes.push(Lane { id: format!("p{lane}"), name: caller, role: "caller".to_owned() });
                }
            }
            builder.push(step, state);
        }

        builder.finish(Rejection {
            model: &self.model,
            engine: "quorate oracle",
            says: "the longest order of the reported steps that the model allows, and a step that cannot follow it",
            summary: reason,
            reason: Some(reason.to_owned()),
            lanes,
        })
    }

    pub(super) fn outcome(&self) -> Outcome {
        let unlisted = || Identity { runs_code: true, ..Identity::default() };
        let mut terms =
            Terms::new(self.listed.as_ref().map_or_else(unlisted, |(check, _)| check.identity().clone()));
        terms.waivers = self.waived.clone();
        terms.list_under(REFINES);

        let mut outcome = decide(&terms, self.evidence());
        for result in &mut outcome.results {
            result.trace.clone_from(&self.trace);
        }
        outcome
    }

    fn evidence(&self) -> Evidence {
        let refines =
            Tested { triggers: self.runs.max(1), ..Tested::new(REFINES, TEXT, ClaimKind::Invariant) };
        if self.failure.is_some() {
            return Evidence::of_violation(
                Method::Oracle,
                Tested { sentence: self.failure.clone(), ..refines },
                None,
            );
        }

        let extent = Extent::Sampled { runs: self.runs, steps: self.taken.count, faults: 0 };
        let mut evidence =
            Evidence::new(Method::Oracle, extent, self.taken.tested().chain([refines]).collect());
        evidence.effort.transitions = self.taken.count;

        let remarks = &mut evidence.remarks;
        remarks.merge(self.reported.remarks());
        remarks.failures = self.consulted.failures();
        let missed = (!self.taken.has_goal).then(|| (self.missed_goal)(self.taken.longest)).flatten();
        self.taken.gaps.iter().cloned().chain(missed).for_each(|gap| remarks.gap(gap));
        let untaken = self.kinds.iter().filter(|kind| !self.taken.kinds.contains(kind)).map(|kind| kind.0);
        remarks.bounds.extend(Bound::unevaluated(untaken, "no run took these actions"));

        if self.taken.count == 0 {
            remarks.advice.push(NO_ACTION.to_owned());
            remarks.advice.extend((self.runs <= 1).then(|| CREATE_OUTSIDE.to_owned()));
        }
        evidence
    }

    /// Prints each action or claim that `outcome` leaves open, unless another oracle of this model has, and removes it.
    fn show_shared_bounds(&self, outcome: &mut Outcome) {
        let mut parts = Vec::new();
        for bound in outcome.bounds.extract_if(.., |bound| matches!(bound, Bound::Unevaluated { .. })) {
            let Bound::Unevaluated { mut what, why } = bound else { continue };
            what.retain(|name| super::lock(&SHOWN).insert([self.model.clone(), format!("{name}: {why}")]));
            parts.extend(Bound::unevaluated(what, why).map(|bound| bound.to_string()));
        }
        if !parts.is_empty() {
            show_now(&format!("one or more tests of {}: {}", self.model, parts.join("; ")));
        }
    }

    /// Stores and prints the result, and fails for a gap.
    pub(super) fn conclude(&mut self) {
        if self.concluded.replace(self.runs) == Some(self.runs) {
            return repeat(self.receive());
        }
        if thread::panicking() {
            self.failure.get_or_insert_with(|| "the test panicked".to_owned());
        }
        let mut outcome = self.outcome();
        if let Some((check, place)) = &self.listed {
            store(check, place, &outcome);
        }
        // A run has reported its own failure.
        if self.failure.is_some() {
            return repeat(self.receive());
        }

        if self.shares_caveats && outcome.is_pass() {
            self.show_shared_bounds(&mut outcome);
        }
        if let Some(failure) = show(&outcome, &self.model, DETAILED) {
            self.failure = Some(failure.clone());
            panic!("{failure}");
        }
    }
}

impl Drop for Totals {
    fn drop(&mut self) {
        self.conclude();
    }
}

/// Panics with a failure that nobody has received, unless the test fails anyway.
pub(super) fn repeat(failure: Option<String>) {
    if let Some(message) = failure.filter(|_| !thread::panicking()) {
        panic!(
            "a run has failed, but the test went on: {message}\n  If the test expects this, call `Oracle::acknowledge`."
        );
    }
}

/// The end of a failure's message, if the test has left out steps for which the mapping names actions.
pub(super) fn hint(omissions: &[(&str, &str)]) -> String {
    omissions.iter().map(|(what, remedy)| format!("\n  The oracle has not seen {what} ({remedy}).")).collect()
}

fn store(check: &Check, place: &str, outcome: &Outcome) {
    let mut results = LastRun::of(check, None);
    results.set_place(place);
    results.add(check, outcome);
    if let Err(error) = results.save(&folder()) {
        eprintln!("quorate: cannot store the result for the explorer: {error}");
    }
}
