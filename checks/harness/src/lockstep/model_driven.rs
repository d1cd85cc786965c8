//! Model-driven lockstep: picks actions of the specification, and requires the code to perform each of them.

use super::claims::Watched;
use crate::{
    guard::{caught, culprit, quietly},
    refine::{Mapping, Refinement},
    simulate::{Plan, Random},
    steps,
    trace::{NO_PANIC, REFINES},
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
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[must_use = "the code may have disagreed, or never followed some kind of action"]
pub(crate) struct Lockstep {
    /// The number of walks through the specification.
    pub(crate) walks: u64,
    /// For each kind of specification action: how often the code performed it when asked, and how often the
    /// code failed to within the search limits.
    pub(crate) followed: Map<Kind, (u64, u64)>,
    /// The counts of `followed` for each action with its arguments, keyed by its `Debug` text.
    pub(crate) actions: Map<String, (u64, u64)>,
    /// The number of concrete events taken.
    pub(crate) events: u64,
    /// The kinds of those events.
    pub(crate) taken: Set<Kind>,
    /// The first disagreement between code and specification, or the first violated claim: the seed, and the reason.
    pub(crate) broken: Option<(u64, String)>,
    /// The events that lead to the disagreement in `broken`, each with the specification actions that it
    /// performs.
    pub(crate) steps: Vec<String>,
    /// Whether `broken` describes a panic of the model or the mapping. Such a panic is no evidence against the
    /// code.
    pub(crate) panicked: bool,
    /// The kinds of specification action that the code never performed when asked, except those that the
    /// mapping waives.
    pub(crate) never: Vec<Kind>,
    /// The kinds of action that the code performed as the second or later action of one step. These do not
    /// count in `followed`, which considers only the first action of a step.
    pub(crate) behind: Set<Kind>,
    /// Errors in the scope's configuration, such as a timer without a budget.
    pub(crate) premises: Vec<String>,
}

impl Lockstep {
    /// Every reason why this result fails, one sentence each; empty if it passes.
    pub(crate) fn failures(&self) -> Vec<String> {
        match &self.broken {
            Some((seed, why)) => vec![format!("walk {seed}: {why}")],
            None => self
                .never
                .iter()
                .map(|kind| format!("the code never follows {kind}"))
                .chain(self.premises.iter().cloned())
                .collect(),
        }
    }
}

/// The result of [`walks`].
pub(crate) struct Walks<R: Mapping> {
    pub(crate) lockstep: Lockstep,
    /// The id of the violated claim, and the run that violates it. A disagreement violates `refines`.
    pub(crate) violation: Option<(&'static str, Run<Refinement<R>>)>,
    /// The message, if that run ends in a panic.
    pub(crate) panic: Option<String>,
    /// The ids of the claims that no walk triggered or reached.
    pub(crate) untested: Vec<&'static str>,
}

/// Takes random walks through the specification, as set by `plan`, and makes the code perform each action. For
/// each action, it searches within `reach` for a sequence of stutters followed by one event that maps to this
/// action first. The code need not follow every action, because it may be more deterministic than the
/// specification. If the code does not follow an action, the miss is counted and another action is picked.
///
/// If several events match, the seed chooses among them. A walk that violates a claim of the refinement fails too. A
/// claim that no walk triggers is not a failure. No walk begins once `is_interrupted` holds.
pub(crate) fn walks<R>(
    refinement: &Refinement<R>,
    plan: &Plan,
    reach: Reach,
    is_interrupted: &dyn Fn() -> bool,
) -> Walks<R>
where
    R: Mapping,
    Event<R>: std::fmt::Debug,
{
    let (mut lockstep, mut claims) = (Lockstep::default(), Watched::new(refinement));
    refinement.concrete().before_runs();
    for seed in plan.seeds.clone().take_while(|_| !is_interrupted()) {
        lockstep.walks += 1;
        let mut trail = Trail { run: None, events: Vec::new() };
        let walked =
            caught(|| walk(refinement, (seed, plan.steps), reach, (&mut lockstep, &mut claims), &mut trail));

        let panic = walked.as_ref().err().cloned();
        let walked = walked.unwrap_or_else(|message| {
            let why = format!("{} panics: {message}", culprit(refinement.runs_code()));
            Err(Broken { why, claim: NO_PANIC })
        });
        if let Err(Broken { why, claim }) = walked {
            let run = trail.finish(refinement);
            if let (Some(run), None) = (&run, &panic) {
                // A `Debug` that panics must not hide the failure.
                lockstep.steps = quietly(|| described(refinement, run)).unwrap_or_default();
            }
            lockstep.broken = Some((seed, why));
            lockstep.panicked = panic.is_some();
            return Walks { lockstep, violation: run.map(|run| (claim, run)), panic, untested: Vec::new() };
        }
        refinement.hooks().forget();
    }
    lockstep.premises = refinement.concrete().after_runs().failures;
    lockstep.premises.extend(refinement.consulted.failures());
    let waived = refinement.mapping().waived();
    let followed = |kind: &Kind| lockstep.followed.get(kind).is_some_and(|(yes, _)| *yes > 0);
    let kinds = refinement.mapping().specification().kinds().into_iter();
    lockstep.never =
        kinds.filter(|kind| !followed(kind) && waived.iter().all(|waiver| waiver.kind != *kind)).collect();
    Walks { lockstep, violation: None, panic: None, untested: claims.untested() }
}

/// The failure of a walk.
struct Broken {
    why: String,
    claim: &'static str,
}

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
    (lockstep, claims): (&mut Lockstep, &mut Watched<Refinement<R>>),
    trail: &mut Trail<R>,
) -> Result<(), Broken>
where
    R: Mapping,
    Event<R>: std::fmt::Debug,
{
    let mut random = Random::new(seed);
    let mut initial = steps::initial(refinement);
    if initial.is_empty() {
        return Err(Broken {
            why: "the code has no initial state within its boundary".to_owned(),
            claim: REFINES,
        });
    }
    let at = if initial.len() > 1 { random.below(initial.len()) } else { 0 };
    let run = trail.run.insert(Run { init: initial.swap_remove(at).1, steps: Vec::new() });
    // The order of events has its own generator, so that it does not change which actions a seed picks.
    let mut order = Random::new(!seed);
    judge(refinement, run, claims)?;

    for _ in 0..steps {
        let followed =
            advance(refinement, (run.last(), &mut trail.events), reach, (&mut random, &mut order), lockstep);
        if !followed.map_err(|why| Broken { why, claim: REFINES })? {
            break;
        }
        for event in std::mem::take(&mut trail.events) {
            let Some(next) = steps::take(refinement, run.last(), event.clone()) else { break };
            run.steps.push((event, next));
            judge(refinement, run, claims)?;
        }
    }
    Ok(())
}

/// Evaluates the claims at the end of `run`.
fn judge<R>(
    refinement: &Refinement<R>,
    run: &Run<Refinement<R>>,
    claims: &mut Watched<Refinement<R>>,
) -> Result<(), Broken>
where
    R: Mapping,
    Event<R>: std::fmt::Debug,
{
    let Some(claim) = claims.violated(refinement, run) else { return Ok(()) };
    Err(Broken { why: format!("{} ({}) is violated", claim.id(), claim.text()), claim: claim.id() })
}

/// Describes each event of a run in one line.
fn described<R: Mapping>(refinement: &Refinement<R>, run: &Run<Refinement<R>>) -> Vec<String>
where
    Event<R>: std::fmt::Debug,
{
    let lines = run.states().zip(&run.steps).map(|(state, (event, next))| {
        // A panic while drawing the diagram must not hide the disagreement.
        let label =
            caught(|| refinement.picture(state, event, next).label).unwrap_or_else(|_| format!("{event:?}"));
        let witness = refinement.witness(state, event, next);
        if witness.is_empty() { label } else { format!("{label}; specification: {witness:?}") }
    });
    lines.collect()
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
            lockstep.events += events.len() as u64;
            for event in events.iter() {
                lockstep.taken.insert(refinement.kind(event));
            }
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
