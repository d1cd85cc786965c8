//! Model-driven lockstep: picks actions of the specification, and requires the code to perform each of them.

use crate::{
    judge::{Counts, Judge},
    refine::{Mapping, Refinement},
    simulate::{Random, SeededRuns},
    steps,
    trace::{NO_PANIC, REFINES},
    user_code::guard::{caught, quietly},
    verdict::Run,
};
use quorate_flat::{Map, Set};
use quorate_spec::{Kind, Spec};
use stateright::Model;
use std::collections::{HashSet, VecDeque};

type State<R> = <<R as Mapping>::Concrete as Model>::State;
type Event<R> = <<R as Mapping>::Concrete as Model>::Action;
type AbstractAction<R> = <<R as Mapping>::Abstract as Model>::Action;

/// Limits on the search for events that make the code perform one action of the specification.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Reach {
    /// The maximum number of code events for one action. All but the last must leave the specification's state
    /// unchanged.
    pub events: usize,
    /// The maximum number of concrete states that are tried for one action.
    pub states: usize,
}

/// The result of lockstep driven by the specification.
#[derive(Default)]
pub(crate) struct Lockstep {
    /// For each kind of specification action: how often the code performed it when asked, and how often the
    /// code failed to within the search limits.
    pub(crate) followed: Map<Kind, (u64, u64)>,
    /// The counts of `followed` for each action with its arguments, keyed by its `Debug` text.
    pub(crate) actions: Map<String, (u64, u64)>,
    /// The kinds of action that the code performed as the second or later action of one step. These do not
    /// count in `followed`, which considers only the first action of a step.
    pub(crate) behind: Set<Kind>,
}

/// The result of [`walks`].
pub(crate) struct Walks<R: Mapping> {
    pub(crate) lockstep: Lockstep,
    pub(crate) counts: Counts,
    /// The walk that has failed, if one has.
    pub(crate) failure: Option<Failure<R>>,
}

pub(crate) struct Failure<R: Mapping> {
    pub(crate) seed: u64,
    /// The id of the violated claim. A disagreement violates `refines`, and a panic `no-panic`.
    pub(crate) claim: &'static str,
    /// The disagreement, or the message of the panic.
    pub(crate) reason: Option<String>,
    /// `None` if the walk could not begin.
    pub(crate) run: Option<Run<Refinement<R>>>,
}

/// Takes random walks through the specification, as set by `plan`, and makes the code perform each action. For
/// each action, it searches within `reach` for a sequence of stutters followed by one event that maps to this
/// action first. The code need not follow every action, because it may be more deterministic than the
/// specification. If the code does not follow an action, the miss is counted and another action is picked.
///
/// If several events match, the seed chooses among them. A walk that violates a claim of the refinement fails too. No
/// walk begins once `is_interrupted` holds.
pub(crate) fn walks<R>(
    refinement: &Refinement<R>,
    plan: &SeededRuns,
    reach: Reach,
    is_interrupted: &dyn Fn() -> bool,
) -> Walks<R>
where
    R: Mapping,
    Event<R>: std::fmt::Debug,
{
    let mut lockstep = Lockstep::default();
    let mut judge = Judge::new(refinement, None);
    refinement.concrete().before_runs();

    let mut failure = None;
    for seed in plan.seeds.clone().take_while(|_| !is_interrupted()) {
        let mut trail = Trail { run: None, events: Vec::new() };
        let walked =
            caught(|| walk(refinement, (seed, plan.steps), reach, (&mut lockstep, &mut judge), &mut trail));
        judge.finish(None);

        if let Err((claim, reason)) = walked.unwrap_or_else(|message| Err((NO_PANIC, Some(message)))) {
            failure = Some(Failure { seed, claim, reason, run: trail.finish(refinement) });
            break;
        }
        refinement.hooks().forget();
    }
    Walks { lockstep, counts: judge.into_counts(), failure }
}

/// The id of the claim that a walk violates, with the reason if that is a disagreement.
type Broken = (&'static str, Option<String>);

/// How far a walk has come. It outlives a panic of the walk.
struct Trail<R: Mapping> {
    run: Option<Run<Refinement<R>>>,
    /// The events that lead from the end of `run` to the state that is being examined.
    events: Vec<Event<R>>,
}

impl<R: Mapping> Trail<R> {
    /// The run up to the failure.
    fn finish(self, refinement: &Refinement<R>) -> Option<Run<Refinement<R>>> {
        let mut run = self.run?;
        for event in self.events {
            let Ok(Some(next)) = quietly(|| steps::take(refinement, run.last(), event.clone())) else {
                break;
            };
            run.steps.push((event, next));
        }
        Some(run)
    }
}

/// One walk through the specification.
fn walk<R>(
    refinement: &Refinement<R>,
    (seed, steps): (u64, usize),
    reach: Reach,
    (lockstep, judge): (&mut Lockstep, &mut Judge<'_, Refinement<R>>),
    trail: &mut Trail<R>,
) -> Result<(), Broken>
where
    R: Mapping,
    Event<R>: std::fmt::Debug,
{
    let mut random = Random::new(seed);
    let mut initial = steps::initial(refinement);
    assert!(!initial.is_empty(), "the code has no initial state within its boundary");
    let at = if initial.len() > 1 { random.below(initial.len()) } else { 0 };
    let run = trail.run.insert(Run { init: initial.swap_remove(at).1, steps: Vec::new() });
    // The order of events has its own generator, so that it does not change which actions a seed picks.
    let mut order = Random::new(!seed);
    let mut judge_last =
        |run: &Run<_>| judge.last_step(run).and_then(|()| judge.end(run)).map_err(|claim| (claim.id(), None));
    judge_last(run)?;

    for _ in 0..steps {
        let followed =
            advance(refinement, (run.last(), &mut trail.events), reach, (&mut random, &mut order), lockstep);
        if !followed.map_err(|why| (REFINES, Some(why)))? {
            break;
        }
        for event in std::mem::take(&mut trail.events) {
            let Some(next) = steps::take(refinement, run.last(), event.clone()) else { break };
            run.steps.push((event, next));
            judge_last(run)?;
        }
    }
    Ok(())
}

/// Makes the code perform one enabled action of the specification, and leaves its events in `events`. Returns
/// whether it performs any.
fn advance<R>(
    refinement: &Refinement<R>,
    (state, events): (&State<R>, &mut Vec<Event<R>>),
    reach: Reach,
    (random, order): (&mut Random, &mut Random),
    lockstep: &mut Lockstep,
) -> Result<bool, String>
where
    R: Mapping,
    AbstractAction<R>: std::fmt::Debug,
    <R::Abstract as Model>::State: std::fmt::Debug,
{
    let spec = refinement.mapping().specification();
    let here = refinement.abstraction(state);
    let mut wanted = steps::offers(spec, &here);
    wanted.retain(|action| steps::take(spec, &here, action.clone()).is_some());
    while !wanted.is_empty() {
        let action = wanted.swap_remove(random.below(wanted.len()));
        let counts = lockstep.followed.entry(spec.kind(&action)).or_default();
        let own = lockstep.actions.entry(format!("{action:?}")).or_default();
        if realise(refinement, (state, events), &action, (reach, order), &mut lockstep.behind)? {
            (counts.0, own.0) = (counts.0 + 1, own.0 + 1);
            return Ok(true);
        }
        (counts.1, own.1) = (counts.1 + 1, own.1 + 1);
    }
    Ok(false)
}

/// Searches breadth-first for events that make the code perform `wanted`, and returns whether it found them. The
/// events are left in `events`. After a disagreement or a panic, `events` leads there instead.
fn realise<R>(
    refinement: &Refinement<R>,
    (from, events): (&State<R>, &mut Vec<Event<R>>),
    wanted: &AbstractAction<R>,
    (reach, order): (Reach, &mut Random),
    behind: &mut Set<Kind>,
) -> Result<bool, String>
where
    R: Mapping,
    AbstractAction<R>: std::fmt::Debug,
    <R::Abstract as Model>::State: std::fmt::Debug,
{
    let mut seen = HashSet::from([from.clone()]);
    let mut queue = VecDeque::from([(from.clone(), Vec::new())]);
    while let Some((state, path)) = queue.pop_front() {
        events.clone_from(&path);
        for event in shuffled(refinement, &state, order) {
            let Some(next) = steps::take(refinement, &state, event.clone()) else { continue };
            if let Some(mismatch) = refinement.explain(&state, &event, &next) {
                events.push(event);
                return Err(mismatch.to_string());
            }
            let witness = refinement.witness(&state, &event, &next);
            for action in witness.iter().skip(1) {
                behind.insert(refinement.mapping().specification().kind(action));
            }
            if witness.first().is_some_and(|named| refinement.mapping().same(wanted, named)) {
                events.push(event);
                return Ok(true);
            }
            let go_on = witness.is_empty() && path.len() + 1 < reach.events && seen.len() < reach.states;
            if go_on && seen.insert(next.clone()) {
                queue.push_back((next, path.iter().cloned().chain([event]).collect()));
            }
        }
    }
    Ok(false)
}

/// The events that are enabled in `state`, in random order. Faults come last, because a needless fault wastes its
/// budget and may keep the code from following later actions.
fn shuffled<R: Mapping>(refinement: &Refinement<R>, state: &State<R>, order: &mut Random) -> Vec<Event<R>> {
    let mut events = steps::offers(refinement, state);
    for last in (1..events.len()).rev() {
        events.swap(last, order.below(last + 1));
    }
    let mut faults = events.extract_if(.., |event| refinement.is_fault(event)).collect();
    events.append(&mut faults);
    events
}
