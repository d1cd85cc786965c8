//! Random runs of a model, with every claim evaluated along the way.

use super::{
    Random,
    chooser::{Chooser, Next, Pick},
    rare_kinds,
};
use crate::engine::{is_about_ends, truth_at_end};
use crate::guard::caught;
use crate::stated;
use crate::steps;
use crate::verdict::Run;
use quorate_flat::Map;
use quorate_spec::{Claim, Kind, Shape, Spec, Truth};
use stateright::Model;
use std::hash::Hash;
use std::ops::Range;

/// The seeds and the length of random runs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Plan {
    /// One run for each seed.
    pub seeds: Range<u64>,
    /// The maximum number of steps in a run. A run ends sooner if no step is enabled.
    pub steps: usize,
}

/// A function that derives named event counts from the last state of a run. It must always return the same
/// names in the same order.
pub type Tally<M> = fn(&M, &<M as Model>::State) -> Vec<(&'static str, u64)>;

/// Settings that steer random runs, and define what is counted at the end of each.
pub(crate) struct Steering<M: Model> {
    /// Proposes actions. If absent, actions are picked at random among all enabled ones.
    pub(crate) pick: Option<Pick<M>>,
    /// The kinds of action that are chosen only rarely, unless `pick` proposes the action. One step in
    /// [`ONE_IN`](super::ONE_IN) is of a rare kind, and each rare kind is equally likely. Listing faults here
    /// spreads them over the run; otherwise their small budgets would be used up at its start.
    pub(crate) rare: &'static [&'static str],
    /// Whether each seed draws further kinds that are rare in its run.
    pub(crate) draws_rare: bool,
    /// Counts events at the end of each run.
    pub(crate) tally: Option<Tally<M>>,
    /// Stops after the first run that violates this claim.
    pub(crate) until: Option<&'static str>,
    /// Claims that are exempt from the rule that the runs must trigger every claim. Each entry is a claim id
    /// and a reason.
    pub(crate) untested: &'static [(&'static str, &'static str)],
}

impl<M: Model> Default for Steering<M> {
    fn default() -> Self {
        Steering { pick: None, rare: &[], draws_rare: false, tally: None, until: None, untested: &[] }
    }
}

impl<M: Model> Clone for Steering<M> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<M: Model> Copy for Steering<M> {}

/// The result of random runs for one claim.
pub(crate) struct Sampled<M: Model> {
    /// The claim.
    pub(crate) claim: Claim<M>,
    /// How often it was triggered.
    pub(crate) triggers: u64,
    /// The number of runs that triggered the claim or, for a `sometimes` claim, reached it.
    pub(crate) runs: u64,
    /// Whether the current run has triggered or reached the claim.
    is_triggered: bool,
    /// The seed and the first run that violated the claim or, for a `sometimes` claim, reached it.
    pub(crate) found: Option<(u64, Run<M>)>,
}

/// The result of random runs.
pub(crate) struct Sample<M: Model> {
    /// The result for each claim of the model.
    pub(crate) claims: Vec<Sampled<M>>,
    /// The number of runs.
    pub(crate) runs: u64,
    /// The total number of steps.
    pub(crate) steps: u64,
    /// Runs that stopped in an end: a state in which only faults and stutters are possible.
    pub(crate) ended: u64,
    /// Runs that ended because every step would have left the boundary.
    pub(crate) cornered: u64,
    /// The unfinished runs whose seeds drew rare kinds. Such a run may only have put off the steps that end it.
    pub(crate) slowed: u64,
    /// The sum, over all runs, of the number of steps up to the run's last `request` action.
    pub(crate) until_last_request: u64,
    /// The limit or interrupt that ended the runs before the last seed, if any.
    pub(crate) cut: Option<String>,
    /// How often each kind of action was taken.
    pub(crate) coverage: Map<Kind, u64>,
    /// The events counted at the ends of all runs.
    pub(crate) tally: Vec<(&'static str, u64)>,
}

impl<M: Model> Sample<M> {
    fn empty() -> Self {
        Sample {
            claims: Vec::new(),
            runs: 0,
            steps: 0,
            ended: 0,
            cornered: 0,
            slowed: 0,
            until_last_request: 0,
            cut: None,
            coverage: Map::new(),
            tally: Vec::new(),
        }
    }

    /// The claims that were violated, each with the seed and the run.
    pub(crate) fn broken(&self) -> impl Iterator<Item = (&Claim<M>, u64, &Run<M>)> {
        let broken =
            self.claims.iter().filter(|sampled| !matches!(sampled.claim.shape(), Shape::Sometimes(_)));
        broken.filter_map(|sampled| sampled.found.as_ref().map(|(seed, run)| (&sampled.claim, *seed, run)))
    }

    /// The number of runs that stopped neither in an end nor at the boundary: at the step limit, or at a violation.
    /// `at_end` claims say nothing about how such a run would end.
    pub(crate) fn unfinished(&self) -> u64 {
        self.runs.saturating_sub(self.ended + self.cornered)
    }

    /// Adds the events counted at the end of a run.
    pub(super) fn count(&mut self, tally: Vec<(&'static str, u64)>) {
        if self.tally.is_empty() {
            self.tally = tally;
        } else {
            self.tally.iter_mut().zip(tally).for_each(|((_, sum), (_, count))| *sum += count);
        }
    }
}

/// A run in which the model panicked.
pub(crate) struct Panicked<M: Model> {
    /// The seed; `None` if the model panicked before any run started.
    pub(crate) seed: Option<u64>,
    /// The run up to the panic.
    pub(crate) run: Option<Run<M>>,
    /// The panic message.
    pub(crate) message: String,
}

/// Is called between runs, with each claim that was violated so far, its seed and its run.
pub(crate) type Announce<'a, M> = &'a (dyn Fn(&Claim<M>, u64, &Run<M>) + Sync);

/// Runs `model` at random by `plan`. A run stops at the first claim that it violates.
///
/// The runs end early when `stop` returns a reason. `stop` is called before each run and from time to time during a
/// run. A panic of the model also ends the runs, and is returned.
pub(crate) fn runs_until<M>(
    model: &M,
    plan: &Plan,
    steering: &Steering<M>,
    stop: &dyn Fn() -> Option<String>,
    announce: Announce<'_, M>,
) -> (Sample<M>, Option<Panicked<M>>)
where
    M: Spec<State: Clone + Hash, Action: Clone>,
{
    let mut sample = Sample::empty();
    let begin = || {
        let claims = stated::claims(model);
        let init = steps::initial(model);
        assert!(!init.is_empty(), "the model has no initial state within its boundary, so it has no runs");
        let varied_kinds = if steering.draws_rare { model.kinds() } else { Vec::new() };
        (claims, init, varied_kinds)
    };
    let (claims, init, varied_kinds) = match caught(begin) {
        Ok(begun) => begun,
        Err(message) => return (sample, Some(Panicked { seed: None, run: None, message })),
    };
    for claim in claims.as_slice() {
        sample.claims.push(Sampled { claim: *claim, triggers: 0, runs: 0, is_triggered: false, found: None });
    }
    for seed in plan.seeds.clone() {
        sample.cut = stop();
        if sample.cut.is_some() {
            break;
        }
        let mut random = Random::new(seed);
        let start = init[random.below(init.len())].1.clone();
        let Steering { pick: propose, rare, .. } = *steering;
        let drawn = rare_kinds(&varied_kinds, seed);
        let mut chooser =
            Chooser { random, is_same: steps::same_hash, propose, rare, drawn, claims: Vec::new() };
        for claim in claims.as_slice() {
            chooser.claims.push((*claim, 0));
        }
        let mut run = Run { init: start, steps: Vec::new() };
        let unfinished = sample.unfinished();
        let whole = caught(|| {
            walk(model, &mut run, (seed, &mut chooser), (plan.steps, stop), &mut sample);
            let last = run.steps.iter().rposition(|(action, _)| model.kind(action) == Kind("request"));
            sample.until_last_request += last.map_or(0, |at| at as u64 + 1);
            if let Some(tally) = steering.tally {
                sample.count(tally(model, run.last()));
            }
        });
        sample.runs += 1;
        sample.slowed += u64::from(sample.unfinished() > unfinished && !chooser.drawn.is_empty());
        for (sampled, (_, triggers)) in sample.claims.iter_mut().zip(&chooser.claims) {
            sampled.triggers += triggers;
            sampled.runs += u64::from(std::mem::take(&mut sampled.is_triggered) || *triggers > 0);
        }
        for (claim, seed, run) in sample.broken() {
            announce(claim, seed, run);
        }
        if let Err(message) = whole {
            return (sample, Some(Panicked { seed: Some(seed), run: Some(run), message }));
        }
        // Clear the model's caches: entries from one run are useless for the next, and would fill the memory.
        model.hooks().forget();
        if sample.cut.is_some() || sample.is_over(steering) {
            break;
        }
    }
    (sample, None)
}

/// A run calls `stop` once in this many steps.
const STOP_INTERVAL: usize = 256;

/// Continues `run` at random.
fn walk<M>(
    model: &M,
    run: &mut Run<M>,
    (seed, chooser): (u64, &mut Chooser<M>),
    (steps, stop): (usize, &dyn Fn() -> Option<String>),
    sample: &mut Sample<M>,
) where
    M: Spec,
    M::State: Clone,
    M::Action: Clone,
{
    if judge(&|claim| claim.at_state(model, run.last()), (seed, run), sample) {
        return;
    }
    let is_same = chooser.is_same;
    let about_ends = sample.claims.iter().any(|own| is_about_ends(&own.claim));
    for step in 1..=steps {
        let (action, next) = match chooser.next(model, run.last()) {
            Next::Step(action, next) => {
                // If only faults are enabled here, the state is terminal. Check the claims about ends before
                // taking the fault.
                let is_end =
                    about_ends && model.is_fault(&action) && steps::is_end_by(model, run.last(), is_same);
                if is_end && judge(&|claim| truth_at_end(model, claim, run, is_same), (seed, run), sample) {
                    return;
                }
                (action, next)
            }
            Next::End => return end(model, (seed, run), is_same, sample),
            // The steps that leave the boundary may all be faults.
            Next::Cornered if steps::is_end_by(model, run.last(), is_same) => {
                return end(model, (seed, run), is_same, sample);
            }
            Next::Cornered => {
                sample.cornered += 1;
                return;
            }
        };
        *sample.coverage.entry(model.kind(&action)).or_default() += 1;
        sample.steps += 1;
        run.steps.push((action, next));
        let [.., (action, next)] = run.steps.as_slice() else { return };
        let before = run.steps.iter().nth_back(1).map_or(&run.init, |(_, state)| state);
        if judge(&|claim| claim.over_step(model, before, action, next), (seed, run), sample)
            || judge(&|claim| claim.at_state(model, next), (seed, run), sample)
        {
            return;
        }
        if step.is_multiple_of(STOP_INTERVAL) && step < steps {
            sample.cut = stop();
            if sample.cut.is_some() {
                return;
            }
        }
    }
    // The last step that the limit allows may have led to an end.
    if about_ends && steps::is_end_by(model, run.last(), is_same) {
        end(model, (seed, run), is_same, sample);
    }
}

/// Counts a run that stops in an end, and evaluates the `at_end` and liveness claims there.
fn end<M: Spec>(
    model: &M,
    (seed, run): (u64, &Run<M>),
    is_same: steps::Same<M::State>,
    sample: &mut Sample<M>,
) where
    M::State: Clone,
    M::Action: Clone,
{
    sample.ended += 1;
    judge(&|claim| truth_at_end(model, claim, run, is_same), (seed, run), sample);
}

/// Evaluates the claims on the current state or step, and records the results. Returns whether any claim is
/// violated.
fn judge<M: Model>(
    says: &dyn Fn(&Claim<M>) -> Truth,
    (seed, run): (u64, &Run<M>),
    sample: &mut Sample<M>,
) -> bool
where
    M::State: Clone,
    M::Action: Clone,
{
    let mut broken = false;
    for sampled in &mut sample.claims {
        let truth = says(&sampled.claim);
        let reached = truth == Truth::Holds && matches!(sampled.claim.shape(), Shape::Sometimes(_));
        sampled.triggers += u64::from(truth != Truth::Silent);
        sampled.is_triggered |= match sampled.claim.shape() {
            Shape::Sometimes(_) => reached,
            Shape::Always(_) | Shape::AlwaysStep(_) | Shape::AtEnd(_) => truth != Truth::Silent,
        };
        if (truth == Truth::Broken || reached) && sampled.found.is_none() {
            sampled.found = Some((seed, Run { init: run.init.clone(), steps: run.steps.clone() }));
        }
        broken |= truth == Truth::Broken;
    }
    broken
}
