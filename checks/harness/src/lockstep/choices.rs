//! Lockstep driven by proptest: a list of numbers selects the events, and a failing list is shrunk.

use super::cases::{Family, MergedRemarks, Value, nothing};
use super::choice_walk::{Halt, Walker, begin};
use super::kind_counts::KindCounts;
use crate::escape::printable;
use crate::faults::faults_among;
use crate::guard::{culprit, quietly};
use crate::plural::plural;
use crate::simulate::{Random, rare_kinds};
use crate::stated;
use crate::steps::same_hash;
use crate::trace::{NO_PANIC, steps_of_run};
use crate::verdict::{INTERRUPTED, Run};
use proptest::strategy::{SBoxedStrategy, Strategy};
use proptest::test_runner::{Config, RngAlgorithm, TestCaseError, TestError, TestRng, TestRunner};
use quorate_spec::{Claim, Remarks, Shape, Spec};
use std::cell::{Cell, RefCell};
use std::fmt;
use std::hash::Hash;

/// Shrinking a case tries no further candidates once they have taken this many steps.
const MAX_SHRINKING_STEPS: u64 = 50_000;

const NO_START: &str = "the model has no initial state within its boundary";

/// The settings for proptest. Each test case is a list of numbers, and each number selects one step of a run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Choices {
    /// The number of lists to try.
    pub(crate) cases: u32,
    /// The length of the longest list.
    pub(crate) longest: usize,
    /// The seed of the generator; a failure prints it.
    pub(crate) seed: u64,
}

/// The reason why a proptest check failed.
pub(crate) struct Failure<M: Spec> {
    /// The reason, ready to print.
    pub(crate) text: String,
    /// The violated claim and the shrunk run, if the failure is a violation. A panic violates [`NO_PANIC`].
    pub(crate) broken: Option<(&'static str, Run<M>)>,
    /// The message of that panic.
    pub(crate) panic: Option<String>,
    /// The shrunk value of a family's strategy.
    pub(crate) drawn: Option<Value>,
}

impl<M: Spec<State: Clone, Action: Clone + fmt::Debug>> Failure<M> {
    /// The shrunk run as text, for a report that has no trace.
    pub(crate) fn steps(&self, model: &M) -> String {
        let listed = |(_, run): &(&str, Run<M>)| steps_of_run(model, run);
        self.broken.as_ref().map(listed).unwrap_or_default()
    }
}

impl<M: Spec> From<String> for Failure<M> {
    fn from(text: String) -> Self {
        Failure { text, broken: None, panic: None, drawn: None }
    }
}

/// The counts of runs that violated no claim.
pub(crate) struct Passed {
    pub(crate) steps: u64,
    pub(crate) faults: u64,
    /// How often each claim was triggered or reached.
    pub(crate) triggers: Vec<(&'static str, u64)>,
    /// Each claim, with whether the runs had to trigger it.
    pub(crate) claims: Vec<(&'static str, bool)>,
    /// Each kind of step, with whether the runs had to take it.
    pub(crate) actions: Vec<(&'static str, bool)>,
    /// The caveats, and the remarks that the model makes about the runs.
    pub(crate) lines: Vec<String>,
}

/// All cases of one proptest check.
pub(crate) struct Trial<'a, M: Spec> {
    /// The model of every case, or an example of the family.
    pub(crate) model: &'a M,
    pub(crate) family: Option<&'a Family<M>>,
    pub(crate) choices: Choices,
    /// The kinds of step that are chosen rarely. By default those are the faults of each drawn case, and a fixed model
    /// chooses evenly among all successors.
    pub(crate) rare: Option<&'static [&'static str]>,
    /// Whether each case draws further kinds that are rare in its run. Its faults are then rare too.
    pub(crate) draws_rare: bool,
    /// The kinds of step that must occur. By default those are all kinds.
    pub(crate) exercised: Option<&'static [&'static str]>,
    /// The claims that the user has exempted by name. The model must have them.
    pub(crate) exempt: &'a [&'a str],
    /// The claim that some run must violate, if any.
    pub(crate) expected: Option<&'a str>,
    /// Gets the reason of the first failure, before that is shrunk.
    pub(crate) on_failure: &'a dyn Fn(&str),
    /// Once it holds, the remaining cases are skipped, and only a violation means anything.
    pub(crate) is_interrupted: &'a dyn Fn() -> bool,
}

/// What is known of one claim over all cases.
struct Counted {
    id: &'static str,
    is_liveness: bool,
    is_about_ends: bool,
    triggers: u64,
}

#[derive(Default)]
struct Totals {
    claims: Vec<Counted>,
    kinds: KindCounts,
    steps: u64,
    faults: u64,
    cut: u64,
    remarks: MergedRemarks,
}

impl Totals {
    fn must_know(&self, ids: &[&str]) -> Result<(), String> {
        match ids.iter().find(|id| self.claims.iter().all(|claim| claim.id != **id)) {
            Some(unknown) => Err(format!("the model has no property {unknown}")),
            None => Ok(()),
        }
    }

    fn count<M: Spec>(&mut self, claim: &Claim<M>, triggers: u64) {
        match self.claims.iter_mut().find(|known| known.id == claim.id()) {
            Some(known) => known.triggers += triggers,
            None => self.claims.push(Counted {
                id: claim.id(),
                is_liveness: claim.liveness().is_some(),
                is_about_ends: matches!(claim.shape(), Shape::AtEnd(_)),
                triggers,
            }),
        }
    }
}

impl<M: Spec<State: Clone + Hash, Action: Clone + fmt::Debug>> Trial<'_, M> {
    /// Runs the cases. They must trigger the `demanded` claims, and each safety claim for which `also` holds.
    pub(crate) fn run(&self, demanded: &[&str], also: &dyn Fn(&str) -> bool) -> Result<Passed, Failure<M>> {
        let named = [demanded, self.exempt].concat();
        let mut totals = Totals::default();
        if self.family.is_none() {
            for claim in stated::claims(self.model).as_slice() {
                totals.count(claim, 0);
            }
            totals.must_know(&named)?;
            begin(self.model, &[]).ok_or_else(|| NO_START.to_owned())?;
        }

        self.model.before_runs();
        self.try_cases(1, self.draws_rare, &mut totals)?;
        // Drawn models may differ in their claims, so only now are all of them known.
        totals.must_know(&named)?;

        let is_demanded =
            |claim: &&Counted| demanded.contains(&claim.id) || (!claim.is_liveness && also(claim.id));
        let ends = totals.claims.iter().filter(is_demanded).filter(|claim| claim.is_about_ends);
        let ends: Vec<&str> = ends.map(|claim| claim.id).collect();
        // A short list cuts its run even if the model always ends, so only lists of the greatest length count.
        // They draw no rare kinds, which might put off the steps that end a run.
        totals.cut = 0;
        if !ends.is_empty() {
            self.try_cases(self.choices.longest, false, &mut totals)?;
        }

        let idle = totals.claims.iter().filter(is_demanded).filter(|claim| claim.triggers == 0);
        let mut missing = Vec::from_iter(untested(&Vec::from_iter(idle.map(|claim| claim.id))));
        missing.extend(unfinished(&ends, totals.cut, self.choices));

        let mut remarks =
            if self.family.is_some() { totals.remarks.finish() } else { remarks_of(self.model) };
        missing.extend(totals.kinds.failures(self.exercised, self.rare.unwrap_or_default()));
        remarks.lines.extend(totals.kinds.caveat());
        missing.extend(remarks.failures);
        if !missing.is_empty() {
            return Err(format!("seed {}: {}", self.choices.seed, missing.join("; ")).into());
        }

        Ok(Passed {
            steps: totals.steps,
            faults: totals.faults,
            triggers: totals.claims.iter().map(|claim| (claim.id, claim.triggers)).collect(),
            claims: totals.claims.iter().map(|claim| (claim.id, is_demanded(&claim))).collect(),
            actions: totals.kinds.obligations(self.exercised),
            lines: remarks.lines,
        })
    }

    /// Tries cases of at least `shortest` choices, and shrinks one that fails.
    fn try_cases(&self, shortest: usize, draws_rare: bool, totals: &mut Totals) -> Result<(), Failure<M>> {
        let seed = self.choices.seed;
        let values = self.family.map_or_else(nothing, |family| family.strategy.clone());
        let mut cause = None;
        let mut mix_seeds = Random::new(seed);
        let mut mix_seed = None;
        let mut walk = |value: &Value, list: &[u16]| {
            // A failing case keeps its rare kinds while it shrinks, or its numbers would choose other steps.
            if draws_rare && cause.is_none() {
                mix_seed = Some(mix_seeds.bits());
            }
            let (run, walked) = self.case(value, list, mix_seed, totals);
            let steps = run.map_or(0, |run| run.len());
            let Some(claim) = violated(&walked) else { return (steps, None) };

            // A simpler case that breaks another claim shows another defect, and would hide the one that was found.
            if cause.is_some_and(|cause| cause != claim) && self.expected != Some(claim) {
                return (steps, None);
            }
            cause = Some(claim);
            (steps, failure(walked, self.model.runs_code()))
        };
        let (found, (value, list)) = match try_lists(
            self.choices,
            values,
            shortest,
            &mut walk,
            self.on_failure,
            self.is_interrupted,
        ) {
            Ok(()) => return Ok(()),
            Err(TestError::Abort(reason)) => return Err(format!("seed {seed}: {reason}").into()),
            Err(TestError::Fail(found, case)) => (found, case),
        };

        let (run, walked) = self.case(&value, &list, mix_seed, totals);
        let drawn = self.family.map(|_| value);
        let found = printable(found.message());
        let text = match &drawn {
            Some(value) => {
                format!("{found}; seed {seed}, shrunk case {}", printable(&format!("{value:?}")))
            }
            None => format!("{found}; seed {seed}, shrunk choices {list:?}"),
        };
        Err(Failure { text, broken: violated(&walked).zip(run), panic: walked.err(), drawn })
    }

    /// Runs one case. There is no run if the model cannot be built or started. `mix_seed` draws its rare kinds.
    fn case(
        &self,
        value: &Value,
        list: &[u16],
        mix_seed: Option<u64>,
        totals: &mut Totals,
    ) -> (Option<Run<M>>, Walked) {
        let mut started = None;
        let halt = quietly(|| {
            let built = self.family.map(|family| family.build(value)).inspect(Spec::before_runs);
            let model = built.as_ref().unwrap_or(self.model);
            let run = started.insert(begin(model, list).expect(NO_START));

            let mut kinds = Vec::from_iter(model.kinds().iter().map(|kind| kind.0));
            let drawn = mix_seed.map_or_else(Vec::new, |seed| rare_kinds(&model.kinds(), seed));
            let has_rare_faults = built.is_some() || !drawn.is_empty();
            let rare = self.rare.or_else(|| has_rare_faults.then(|| faults_among(&kinds)));
            let mut walker = Walker::new(model, rare, same_hash).with_drawn(drawn);
            let halt = walker.walk(list, run);
            for (claim, triggers) in walker.triggers() {
                totals.count(claim, *triggers);
            }
            for optional in crate::atomic_writes::optional_kinds(model) {
                if run.actions().all(|action| model.kind(action) != *optional) {
                    kinds.retain(|kind| *kind != optional.0);
                }
            }
            totals.kinds.add(&kinds, &mut run.actions().map(|action| model.kind(action).0));
            totals.steps += run.len() as u64;
            totals.faults += run.actions().filter(|action| model.is_fault(action)).count() as u64;
            totals.cut += u64::from(halt == Halt::Cut);

            match &built {
                Some(built) => totals.remarks.add(remarks_of(built)),
                None => model.hooks().forget(),
            }
            halt.broken()
        });
        (started, halt)
    }
}

/// The remarks of `model` on its runs, after the claims that runs cannot evaluate.
fn remarks_of<M: Spec>(model: &M) -> Remarks {
    let remarks = model.after_runs();
    Remarks { lines: [stated::unsampled(model), remarks.lines].concat(), ..remarks }
}

/// One model of `family`, which is the same in every process.
pub(crate) fn example<M>(family: &Family<M>) -> M {
    let mut runner = runner(Choices { cases: 1, longest: 1, seed: 0 });
    let tree = family.strategy.new_tree(&mut runner).expect("expected the strategy to draw a value");
    family.build(&tree.current())
}

/// The failure for the claims that no run triggered.
fn untested(ids: &[&str]) -> Option<String> {
    (!ids.is_empty()).then(|| format!("never triggered: {}", ids.join(", ")))
}

/// The failure for the `at_end` claims `ends`, if `cut` runs of the greatest length did not end.
fn unfinished(ends: &[&str], cut: u64, choices: Choices) -> Option<String> {
    let (runs, steps) = (plural(choices.cases, "run"), plural(choices.longest, "step"));
    let why = format!("in {cut} of {runs} of {steps}, which the step limit cut before an end");
    stated::not_evaluated(ends, &why).filter(|_| cut > 0)
}

/// The result of running one list of choices: the violated claim, if any, or the message of a panic.
type Walked = Result<Option<&'static str>, String>;

fn violated(walked: &Walked) -> Option<&'static str> {
    walked.clone().unwrap_or(Some(NO_PANIC))
}

fn failure(walked: Walked, runs_code: bool) -> Option<String> {
    match walked {
        Ok(broken) => broken.map(|claim| format!("{claim} is broken")),
        Err(message) => Some(format!("{} panics: {message}", culprit(runs_code))),
    }
}

/// Runs one case. Returns the number of its steps, and the reason if it fails.
type RunCase<'a> = &'a mut dyn FnMut(&Value, &[u16]) -> (usize, Option<String>);

/// Tries random lists of at least `shortest` choices, and shrinks one that fails. Not generic over the model, so
/// that proptest's runner is compiled once.
fn try_lists(
    choices: Choices,
    values: SBoxedStrategy<Value>,
    shortest: usize,
    walk: RunCase<'_>,
    on_failure: &dyn Fn(&str),
    is_interrupted: &dyn Fn() -> bool,
) -> Result<(), TestError<(Value, Vec<u16>)>> {
    let walk = RefCell::new(walk);
    // `None` until a case has failed.
    let steps_left: Cell<Option<u64>> = Cell::new(None);
    let lists = proptest::collection::vec(0..=u16::MAX, shortest..=choices.longest);

    runner(choices).run(&(values, lists), |(value, list)| {
        // proptest aborts after a thousand rejections, however many cases are left.
        if is_interrupted() && steps_left.get().is_none() {
            return Err(TestCaseError::reject(INTERRUPTED));
        }
        // proptest keeps the last case that has failed.
        if steps_left.get() == Some(0) || is_interrupted() {
            return Ok(());
        }

        let (steps, failure) = walk.borrow_mut()(&value, &list);
        steps_left.set(steps_left.get().map(|left| left.saturating_sub(steps as u64)));
        let Some(reason) = failure else { return Ok(()) };

        if steps_left.get().is_none() {
            on_failure(&reason);
            steps_left.set(Some(MAX_SHRINKING_STEPS));
        }
        Err(TestCaseError::fail(reason))
    })
}

fn runner(choices: Choices) -> TestRunner {
    let config = Config { cases: choices.cases, failure_persistence: None, ..Config::default() };
    let mut bytes = [0; 32];
    bytes[..8].copy_from_slice(&choices.seed.to_le_bytes());
    TestRunner::new_with_rng(config, TestRng::from_seed(RngAlgorithm::ChaCha, &bytes))
}
