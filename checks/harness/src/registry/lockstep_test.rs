//! A lockstep test as a registered check: the specification picks each step, and the code must follow.

use super::check::{Check, Outcome, Property};
use super::context::Context;
use super::identity::Identity;
use super::live::Live;
use super::naming::{must_declare, naming_methods};
use super::result::{Conclusion, Expect, PropertyResult};
use crate::caveats::NOT_TRIED;
use crate::faults::FAULTS;
use crate::lockstep::{Lockstep, Reach, Walks, walks};
use crate::plural::plural;
use crate::refine::{Mapping, Refinement};
use crate::simulate::Plan;
use crate::sorting::SharedSort;
use crate::stated::{not_evaluated, unjudged_loops};
use crate::trace::{CheckInfo, Form, REFINES};
use crate::verdict::Run;
use quorate_spec::{Kind, Spec, Tier};
use stateright::Model;
use std::cmp::Reverse;
use std::fmt::Debug;
use std::hash::Hash;
use std::ops::Range;
use std::sync::Arc;
use std::time::Instant;

const ID: &str = "follows";
const TEXT: &str =
    "the code can take every kind of step of the specification, and agrees with it at each step";

/// A check that takes random walks through a specification, and requires the code to perform the same actions.
/// Unlike refinement, it detects behaviour that is missing from the code. A walk that disagrees with the
/// specification, or that violates a claim, is saved as a trace.
///
/// `checks/harness/examples/lock.rs` registers one. With a planted defect, the code is expected not to follow.
#[must_use = "a check runs only in a registry, or in `quorate::test::check`"]
pub struct LockstepTest<R: Mapping> {
    identity: Identity,
    tier: Tier,
    refinement: Refinement<R>,
    form: Form<Refinement<R>>,
    walks: Plan,
    reach: Reach,
    exercised: Option<&'static [&'static str]>,
}

impl<R> LockstepTest<R>
where
    R: Mapping + Send + 'static,
    R::Concrete: Send + 'static,
    <R::Concrete as Model>::Action: Debug,
    R::Abstract: 'static,
    <R::Abstract as Model>::Action: Debug,
    <R::Abstract as Model>::State: Debug,
{
    /// Creates a lockstep test for `refinement`, which belongs to `protocol` and is registered as `name`. By
    /// default it takes 30 walks of 14 steps through the specification.
    pub fn new(protocol: &str, name: &str, refinement: Refinement<R>) -> Self {
        let identity = Identity::of(protocol, "lockstep", name, &refinement);
        let (walks, reach) = (Plan { seeds: 0..30, steps: 14 }, Reach { events: 6, states: 10_000 });
        let form = Form::of_abstraction();
        LockstepTest { identity, tier: Tier::Quick, refinement, form, walks, reach, exercised: None }
    }

    naming_methods!();

    /// Sets the format of traces. By default they show the specification's state in place of the code's.
    pub fn form(mut self, form: Form<Refinement<R>>) -> Self {
        self.form = form;
        self
    }

    /// The seeds, one for each walk. The environment variable `QUORATE_SEED` replaces their start, unless a defect is
    /// planted.
    pub fn seeds(mut self, seeds: Range<u64>) -> Self {
        self.walks.seeds = seeds;
        self
    }

    /// The maximum number of steps per walk.
    pub fn steps(mut self, steps: usize) -> Self {
        self.walks.steps = steps;
        self
    }

    /// Bounds the search for code events that match one specification step. The default is 6 events and 10,000
    /// states.
    pub fn reach(mut self, reach: Reach) -> Self {
        self.reach = reach;
        self
    }

    /// Requires the code to take only these kinds of event. By default it must take every fault of its scope. A walk
    /// has a fault only if an action of the specification needs one.
    ///
    /// # Panics
    /// If the code has no such kind of event.
    pub fn exercised(mut self, kinds: &'static [&'static str]) -> Self {
        for kind in kinds {
            must_declare(&self.refinement, kind);
        }
        self.exercised = Some(kinds);
        self
    }
}

impl<R> From<LockstepTest<R>> for Check
where
    R: Mapping + Send + 'static,
    R::Concrete: Send + 'static,
    <R::Concrete as Model>::Action: Debug,
    R::Abstract: 'static,
    <R::Abstract as Model>::Action: Debug,
    <R::Abstract as Model>::State: Debug,
{
    fn from(test: LockstepTest<R>) -> Check {
        let LockstepTest { identity, tier, refinement, form, walks: plan, reach, exercised } = test;
        let expect = Expect::of(&identity);
        let listed = Property { id: ID.to_owned(), text: TEXT.to_owned(), expect };
        let live = Live::new(Arc::new(refinement), form, identity.clone());
        let replays = live.replays();
        let run = move |context: &Context, stem: &str| {
            let start = Instant::now();
            let result = PropertyResult::new(live.identity(), ID, TEXT, expect);
            let seeds =
                if expect == Expect::Holds { crate::seed::range(&plan.seeds) } else { plan.seeds.clone() };
            let plan = Plan { seeds, ..plan };
            let Walks { lockstep, violation, panic, untested } =
                walks(live.model(), &plan, reach, &|| context.is_interrupted());
            if context.is_interrupted() && lockstep.broken.is_none() {
                return Outcome { results: vec![result.interrupted()], ..Outcome::default() };
            }

            let wall_seconds = start.elapsed().as_secs_f64();
            let mut outcome = outcome(&lockstep, PropertyResult { wall_seconds, ..result });
            if lockstep.broken.is_none() {
                judge_events(&live.model().kinds(), exercised, &lockstep, &mut outcome);
            }
            outcome.lines.extend(not_evaluated(&untested, "no walk triggered or reached them"));
            outcome.lines.extend(unjudged_loops(live.model()));
            outcome.lines.extend(live.model().gaps());
            if expect == Expect::Holds && !lockstep.failures().is_empty() {
                outcome.lines.push(format!("reproduce: QUORATE_SEED={}", plan.seeds.start));
            }
            if let (Some(violation), Some((seed, _))) = (violation, lockstep.broken) {
                save(&live, (seed, violation), panic, &mut outcome.results[0], context, stem);
            }
            outcome
        };
        Check { tier, ..Check::custom(identity, vec![listed], run).replays_in(replays) }
    }
}

/// Writes the trace of the walk that violates the claim `id`, and adds it to `result`.
fn save<M>(
    live: &Live<M>,
    (seed, (id, run)): (u64, (&'static str, Run<M>)),
    panic: Option<String>,
    result: &mut PropertyResult,
    context: &Context,
    stem: &str,
) where
    M: Spec + Send + Sync + 'static,
    M::State: Clone + Hash + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    // An unexpected violation of a claim is listed under that claim.
    let claim = live.claims().into_iter().find(|claim| claim.id == id && id != REFINES);
    if let Some(claim) = claim.filter(|_| result.expect == Expect::Holds) {
        (result.property, result.text) = (claim.id, claim.text);
    }
    let about = CheckInfo {
        property: id.to_owned(),
        panic,
        expect: result.expect.word().to_owned(),
        unmet: result.unmet(false),
        engine: "lockstep".to_owned(),
        seed: Some(seed.to_string()),
        ..live.about()
    };
    let (trace, sentence) = live.save(&run, about, context, stem, &result.property);
    if trace.is_none() && context.traces.is_some() {
        // The sentence says why the trace was not written.
        result.sentence = result.sentence.take().map(|reason| format!("{reason}\n{sentence}"));
    }
    (result.trace, result.trace_steps) = (trace, Some(run.len()));
}

fn outcome(lockstep: &Lockstep, mut result: PropertyResult) -> Outcome {
    result.cpu_seconds = result.wall_seconds;
    let followed: u64 = lockstep.followed.values().map(|(yes, _)| yes).sum();
    (result.triggers, result.transitions) = (followed, lockstep.events);
    result.conclusion = Conclusion::Sampled { seeds: lockstep.walks, steps: followed, faults: 0 };
    let mut failures = lockstep.failures();
    failures.extend(advice(lockstep));
    if !failures.is_empty() {
        result.conclusion = Conclusion::Violated;
        result.sentence = Some(failures.join("; "));
    }
    // A planted defect counts as caught in only two cases: the code disagrees with the specification, or the
    // walks tried a kind of action that the code never performed.
    let is_refused = lockstep.never.iter().any(|kind| lockstep.followed.contains_key(kind));
    let never_began = lockstep.broken.is_some() && lockstep.followed.is_empty();
    if lockstep.panicked || never_began || !lockstep.premises.is_empty() {
        result.conclusion = Conclusion::Unsound { why: failures.join("; ") };
    } else if let (None, false, Some(kind)) = (&lockstep.broken, is_refused, lockstep.never.first()) {
        let why = format!("no walk tried a step of kind {kind}: add seeds or steps, or waive this kind");
        (result.conclusion, result.sentence) = (Conclusion::Unsound { why }, None);
    }
    let counts = lockstep.followed.iter().map(|(kind, (yes, no))| format!("{kind} {yes} of {}", yes + no));
    let line = format!(
        "followed: {}; claims were evaluated only along these walks",
        counts.collect::<Vec<_>>().join(", ")
    );
    let lines = [line].into_iter().chain(unfollowed(lockstep)).collect();
    Outcome { results: vec![result.judge(false)], lines, ..Outcome::default() }
}

/// Names the faults among `kinds` that no walk has taken. A pass becomes a failure if a required kind is missing.
fn judge_events(
    kinds: &[Kind],
    exercised: Option<&[&'static str]>,
    lockstep: &Lockstep,
    outcome: &mut Outcome,
) {
    let untaken = |kinds: &[&'static str]| {
        Vec::from_iter(kinds.iter().copied().filter(|kind| !lockstep.taken.contains(&Kind(kind)))).join(", ")
    };
    let faults = Vec::from_iter(kinds.iter().map(|kind| kind.0).filter(|kind| FAULTS.contains(kind)));
    let untried = untaken(&faults);
    if !untried.is_empty() {
        outcome
            .lines
            .push(format!("{NOT_TRIED}{untried} (no action of the specification needed such a step)"));
    }

    let missing = untaken(exercised.unwrap_or(&faults));
    let result = &mut outcome.results[0];
    if !missing.is_empty() && matches!(result.conclusion, Conclusion::Sampled { .. }) {
        let why = format!(
            "never exercised: {missing}: a walk takes only the events that an action of the specification needs, so \
             raise `.seeds(…)`, remove these from the scope, or list the others in `.exercised(…)`"
        );
        *result = PropertyResult { conclusion: Conclusion::Unsound { why }, ..result.clone() }.judge(false);
    }
}

/// Advice for failures that may be caused by too few or too short walks.
fn advice(lockstep: &Lockstep) -> impl Iterator<Item = String> {
    const FEW: u64 = 10;
    let attempts = lockstep.never.iter().filter(|_| lockstep.broken.is_none());
    let attempts = attempts.filter_map(|kind| Some((kind, lockstep.followed.get(kind)?.1)));
    let rare = attempts.filter(|(_, attempts)| *attempts < FEW).map(|(kind, attempts)| {
        format!(
            "{kind} was tried in only {}, so correct code may fail too: raise `.seeds(…)`",
            plural(attempts, "step")
        )
    });
    let behind = lockstep.never.iter().filter(|kind| lockstep.broken.is_none() && lockstep.behind.contains(kind)).map(|kind| {
        format!("the code performs {kind} only after another action in the same step, which does not count: merge them into one action of the model")
    });
    let is_unsent = lockstep.premises.iter().any(|failure| failure.contains("is never sent"));
    rare.chain(behind).chain(is_unsent.then(|| "raise `.steps(…)`, or shorten `.requests(…)`".to_owned()))
}

/// Lists the actions that the walks tried and the code never performed, most often tried first. Returns `None`
/// if code and specification disagreed, because the walks then stopped too early for the list to be meaningful.
fn unfollowed(lockstep: &Lockstep) -> Option<String> {
    const SHOWN: usize = 4;
    let mut all: Vec<_> = lockstep.actions.iter().filter(|(_, (yes, _))| *yes == 0).collect();
    all.shared_sort_by_key(|(_, (_, no))| Reverse(*no));
    let mut listed: Vec<_> =
        all.iter().take(SHOWN).map(|(action, (_, no))| format!("{action} 0 of {no}")).collect();
    listed.extend((all.len() > SHOWN).then(|| format!("and {} more", all.len() - SHOWN)));
    (!listed.is_empty() && lockstep.broken.is_none())
        .then(|| format!("never followed: {}", listed.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::registry::Judgement;
    use quorate_spec::Kind;

    fn catches(lockstep: &Lockstep) -> bool {
        let result = PropertyResult::new(&Identity::default(), ID, TEXT, Expect::Violated { steps: None });
        outcome(lockstep, result).results[0].judgement == Judgement::Met
    }

    #[test]
    fn an_unperformed_action_is_reported_even_if_it_was_performed_with_other_arguments() {
        let actions = [("Lead(0)".to_owned(), (9, 2)), ("Lead(1)".to_owned(), (0, 7))].into_iter().collect();
        let lockstep = Lockstep { actions, ..Lockstep::default() };
        assert_eq!(unfollowed(&lockstep).as_deref(), Some("never followed: Lead(1) 0 of 7"));
        assert_eq!(unfollowed(&Lockstep { broken: Some((0, "they disagree".to_owned())), ..lockstep }), None);
    }

    #[test]
    fn a_failure_after_few_attempts_advises_more_seeds() {
        let advised = |attempts| {
            let followed = [(Kind("Read"), (0, attempts))].into_iter().collect();
            advice(&Lockstep { never: vec![Kind("Read")], followed, ..Lockstep::default() })
                .collect::<Vec<_>>()
        };
        assert_eq!(
            advised(1),
            ["Read was tried in only 1 step, so correct code may fail too: raise `.seeds(…)`"]
        );
        assert_eq!(advised(10), [""; 0]);
    }

    #[test]
    fn a_planted_defect_is_not_counted_as_caught_by_a_panic_or_an_empty_walk() {
        let mut lockstep = Lockstep { never: vec![Kind("Grant")], ..Lockstep::default() };
        assert!(!catches(&lockstep));
        lockstep.followed.insert(Kind("Grant"), (0, 1));
        assert!(catches(&lockstep));
        lockstep.broken = Some((0, "they disagree".to_owned()));
        assert!(catches(&lockstep));
        lockstep.panicked = true;
        assert!(!catches(&lockstep));
    }
}
