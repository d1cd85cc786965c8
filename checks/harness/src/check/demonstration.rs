//! A check that produces an example run in a scope that is too large to search. It finds the run by random
//! simulation, and shrinks it until every remaining event is needed.

use super::builder::check_methods;
use super::live::Live;
use super::{Check, Context, Property};
use crate::judge::{
    Conclusion, Effort, Evidence, Expect, Extent, Identity, Judge, Method, Outcome, Terms, Tested, decide,
};
use crate::simulate::{Random, SeededRuns};
use crate::steps;
use crate::trace::{CheckInfo, Form, Minimised, minimise};
use crate::user_code::stated;
use crate::verdict::Run;
use quorate_spec::words::plural;
use quorate_spec::{Claim, Counterpart, Kind, Spec, Truth};
use std::fmt::Debug;
use std::hash::Hash;
use std::ops::Range;
use std::sync::Arc;
use std::time::Instant;

/// A check that uses random runs to find an example of a `sometimes` claim. Converting it to a [`Check`] panics
/// if the model has no such claim.
#[must_use = "a check runs only in a registry, or in `quorate::test::check`"]
pub struct Demonstration<M: Spec> {
    terms: Terms,
    model: M,
    form: Form<M>,
    reaches: &'static str,
    plan: SeededRuns,
    compared: usize,
}

impl<M: Spec> Demonstration<M> {
    /// Creates a check that looks for a run of `model` that satisfies the `sometimes` claim with the id
    /// `reaches`. By default it tries at most 2,000 runs of 200 steps. The model belongs to `protocol` and is
    /// registered as `name`. `form` defines the format of the trace.
    pub fn new(protocol: &str, name: &str, model: M, form: Form<M>, reaches: &'static str) -> Self {
        let terms = Terms::new(Identity::of(protocol, "demonstration", name, &model));
        let plan = SeededRuns { seeds: 0..2_000, steps: 200 };
        Demonstration { terms, model, form, reaches, plan, compared: 10 }
    }

    check_methods!();

    /// The seeds to try, in order.
    pub fn seeds(mut self, seeds: Range<u64>) -> Self {
        self.plan.seeds = seeds;
        self
    }

    /// The maximum number of steps per run.
    pub fn steps(mut self, steps: usize) -> Self {
        self.plan.steps = steps;
        self
    }

    /// The number of runs to shrink and compare, 10 by default. The shortest one is kept.
    pub fn compared(mut self, runs: usize) -> Self {
        self.compared = runs;
        self
    }
}

/// The shortest run that [`find`] found.
pub struct SelectedRun<M: Spec> {
    /// The seed that produced the run.
    pub seed: u64,
    /// Its length before it was shortened.
    pub from: usize,
    /// The run.
    pub run: Run<M>,
}

impl<M> From<Demonstration<M>> for Check
where
    M: Spec + Send + Sync + 'static,
    M::State: Clone + Hash + Send + Sync + 'static,
    M::Action: Clone + PartialEq + Debug + Send + Sync + 'static,
{
    fn from(demonstration: Demonstration<M>) -> Check {
        let Demonstration { mut terms, model, form, reaches, plan, compared } = demonstration;
        let expect = Expect::Reachable { steps: None };
        terms.expect.insert(reaches.to_owned(), expect);
        terms.list_under(reaches);

        let text = claim(&model, reaches).text().to_owned();
        let properties = vec![Property { id: reaches.to_owned(), text, expect }];
        let identity = terms.identity.clone();
        let tier = terms.tier;
        let live = Live::new(Arc::new(model), form, identity.clone());
        let replays = live.replays();

        let run = move |context: &Context, stem: &str| {
            let start = Instant::now();
            let kept = find(live.model(), reaches, &plan, compared);
            let effort = Effort::since(start, kept.as_ref().map_or(0, |kept| kept.run.len() as u64));
            outcome(&live, &terms, kept, effort, context, stem)
        };
        Check { tier, ..Check::custom(identity, properties, run).replays_in(replays) }
    }
}

fn claim<M: Spec>(model: &M, id: &str) -> Claim<M> {
    let claims = stated::claims(model);
    let claim = claims.as_slice().iter().find(|claim| claim.id() == id).copied();
    claim.unwrap_or_else(|| panic!("the model has no property {id}"))
}

/// Finds random runs that reach the claim `id`, shrinks the first `compared` of them, and returns the shortest
/// result. Returns `None` if no seed reaches the claim.
///
/// # Panics
/// If the model has no such claim.
pub fn find<M>(model: &M, id: &str, plan: &SeededRuns, compared: usize) -> Option<SelectedRun<M>>
where
    M: Spec,
    M::State: Clone,
    M::Action: Clone + PartialEq,
{
    let claim = claim(model, id);
    let shows = |run: &Run<M>| claim.at_state(model, run.last()) == Truth::Holds;
    let found = plan.seeds.clone().filter_map(|seed| {
        let run = random_run(model, seed, plan.steps, &shows)?;
        let actions: Vec<M::Action> = run.actions().cloned().collect();
        let kept = minimise(&actions, |kept| shows(&follow(model, &run.init, kept)));
        Some(SelectedRun { seed, from: run.len(), run: follow(model, &run.init, &kept) })
    });
    found.take(compared).min_by_key(|kept| kept.run.len())
}

/// Makes a random run, and returns it as soon as the predicate `shows` holds for it; `None` if that never
/// happens.
fn random_run<M>(model: &M, seed: u64, steps: usize, shows: &impl Fn(&Run<M>) -> bool) -> Option<Run<M>>
where
    M: Spec,
    M::State: Clone,
    M::Action: Clone,
{
    let mut random = Random::new(seed);
    let (_, init) = steps::initial(model).into_iter().next()?;
    let mut run = Run { init, steps: Vec::new() };
    for _ in 0..steps {
        let mut actions = steps::offers(model, run.last());
        if actions.is_empty() {
            return None;
        }
        // Choose the kind first, so that kinds with many enabled actions do not crowd out the others.
        let mut kinds: Vec<Kind> = actions.iter().map(|action| model.kind(action)).collect();
        kinds.sort_unstable();
        kinds.dedup();
        let kind = kinds[random.below(kinds.len())];
        actions.retain(|action| model.kind(action) == kind);
        let action = actions.swap_remove(random.below(actions.len()));
        if let Some(next) = steps::take(model, run.last(), action.clone()) {
            run.steps.push((action, next));
        }
        if shows(&run) {
            return Some(run);
        }
    }
    None
}

/// The run that takes `actions` in order, skipping those that are not enabled.
fn follow<M>(model: &M, init: &M::State, actions: &[M::Action]) -> Run<M>
where
    M: Spec,
    M::State: Clone,
    M::Action: Clone + PartialEq,
{
    let mut run = Run { init: init.clone(), steps: Vec::new() };
    for action in actions {
        let is_on_offer = match model.again(run.last(), action) {
            Counterpart::Here(again) => again == *action,
            Counterpart::Gone => false,
            Counterpart::Look => steps::offers(model, run.last()).contains(action),
        };
        if is_on_offer && let Some(next) = steps::take(model, run.last(), action.clone()) {
            run.steps.push((action.clone(), next));
        }
    }
    run
}

fn outcome<M>(
    live: &Live<M>,
    terms: &Terms,
    kept: Option<SelectedRun<M>>,
    effort: Effort,
    context: &Context,
    stem: &str,
) -> Outcome
where
    M: Spec + Send + Sync + 'static,
    M::State: Clone + Hash + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    let goal = terms.listed.as_deref().unwrap_or_default();
    let mut judge = Judge::new(live.model(), None);
    if let Some(SelectedRun { run, .. }) = &kept
        && let Err((claim, run)) = judge.whole(run)
    {
        let evidence = Evidence::of_violation(Method::Demonstration, Tested::of(&claim), Some(run.len()));
        let mut outcome = decide(terms, Evidence { effort, ..evidence });
        let about =
            CheckInfo { property: claim.id().to_owned(), engine: "random runs".to_owned(), ..live.about() };
        live.attach(&mut outcome, claim.id(), &run, about, context, stem);
        return outcome;
    }

    let mut claims = Vec::from_iter(judge.into_counts().claims.into_iter().map(|(claim, _)| claim));
    for claim in claims.iter_mut().filter(|claim| claim.id == goal) {
        claim.finding = Some(if kept.is_some() { Conclusion::Reached } else { Conclusion::Unreached });
        claim.steps = kept.as_ref().map(|kept| kept.run.len());
        claim.triggers = kept.is_some().into();
    }

    // A goal may hold from the start, so the runs need not take a step.
    let extent = Extent::Sampled { runs: 1, steps: effort.transitions.max(1), faults: 0 };
    let evidence = Evidence::new(Method::Demonstration, extent, claims);
    let mut outcome = decide(terms, Evidence { effort, ..evidence });
    if let Some(SelectedRun { seed, from, run }) = kept {
        let about = CheckInfo {
            property: goal.to_owned(),
            engine: "random runs".to_owned(),
            seed: Some(seed.to_string()),
            minimised: Some(Minimised { from, method: "drop-one".to_owned() }),
            ..live.about()
        };
        live.attach(&mut outcome, goal, &run, about, context, stem);
        outcome.case.push(format!("seed {seed}, shortened from {}", plural(from, "step")));
    }
    outcome
}
