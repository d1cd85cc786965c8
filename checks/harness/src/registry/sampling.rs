//! A check that makes seeded random runs, for scopes that are too large to search. A run that violates a claim
//! is shortened, and saved as a replayable trace that records its seed.
//!
//! The seed of a violation is printed at once, before the run is shortened. Only a search finds a loop, so the result
//! still lists a liveness claim that was judged where runs end. A run whose seed has drawn rare kinds of step need not
//! end, since it may only have put off the steps that end it.

mod counts;
mod runs;

use super::check::{Check, Property};
use super::context::Context;
use super::identity::Identity;
use super::live::Live;
use super::naming::{must_declare, naming_methods};
use super::result::Expect;
use crate::faults::{FAULTS, faults_among};
use crate::guard::quietly;
use crate::simulate::{Pick, Plan, Steering, Tally};
use crate::stated;
use crate::trace::Form;
use quorate_spec::{Claim, Remarks, Spec, Tier};
use runs::{Demands, Runs};
use std::fmt::Debug;
use std::hash::Hash;
use std::ops::Range;
use std::sync::Arc;

/// Random runs of a model.
///
/// ```
/// use quorate::{prelude::*, registry::Sampling, trace::Form};
///
/// /// A counter that goes up by one or two.
/// struct Counter;
///
/// impl Model for Counter {
///     type State = u32;
///     type Action = u32;
///
///     fn init_states(&self) -> Vec<u32> { vec![0] }
///     fn actions(&self, _: &u32, actions: &mut Vec<u32>) { actions.extend([1, 2]) }
///     fn next_state(&self, count: &u32, by: u32) -> Option<u32> { Some(count + by) }
/// }
///
/// impl Spec for Counter {
///     fn kinds(&self) -> Vec<Kind> { vec![Kind("add")] }
///     fn kind(&self, _: &u32) -> Kind { Kind("add") }
///     fn claims(&self, claims: &mut Claims<Self>) {
///         claims.always("lucky", "the count is never 13", |_, count| *count != 13);
///     }
/// }
///
/// let runs = || Sampling::new("counting", "counter", Counter, Form::serde());
/// quorate::test::check(runs().scope("short", "six additions").seeds(0..50).steps(6));
/// quorate::test::check(runs().violated("lucky"));
/// ```
///
/// Every claim is evaluated, and the result is listed under one of them ([`Sampling::property`]). An unexpected
/// violation is listed under the violated claim instead. By default, the runs must trigger every claim and take
/// every kind of action. If there is an `at_end` claim, they must also end within the step limit. A liveness claim is
/// judged where a run ends, unless a bound has disabled a fair step there.
/// With a planted defect, some run must violate the listed claim, and the check stops there.
#[must_use = "a check runs only in a registry, or in `quorate::test::check`"]
pub struct Sampling<M: Spec> {
    identity: Identity,
    tier: Tier,
    model: M,
    form: Form<M>,
    plan: Plan,
    steering: Steering<M>,
    property: Option<&'static str>,
    expect: Option<Expect>,
    faults: Option<&'static [&'static str]>,
    exercised: Option<&'static [&'static str]>,
    triggered: &'static [&'static str],
    unfinished: Option<&'static str>,
    after: Option<fn(&M) -> Remarks>,
}

impl<M: Spec> Sampling<M> {
    /// Creates a random-run check of `model`, which belongs to `protocol` and is registered as `name`. By
    /// default it makes 200 runs of 200 steps. `form` defines the format of its traces.
    pub fn new(protocol: &str, name: &str, model: M, form: Form<M>) -> Self {
        Sampling {
            identity: Identity::of(protocol, "random", name, &model),
            tier: Tier::Quick,
            model,
            form,
            plan: Plan { seeds: 0..200, steps: 200 },
            steering: Steering::default(),
            property: None,
            expect: None,
            faults: None,
            exercised: None,
            triggered: &[],
            unfinished: None,
            after: None,
        }
    }

    naming_methods!();

    /// The seeds, one for each run. [`Context::seeds`] may replace them. The environment variable `QUORATE_SEED`
    /// replaces their start, unless the check expects a violation.
    pub fn seeds(mut self, seeds: Range<u64>) -> Self {
        self.plan.seeds = seeds;
        self
    }

    /// The maximum number of steps per run.
    pub fn steps(mut self, steps: usize) -> Self {
        self.plan.steps = steps;
        self
    }

    /// Sets both the seeds and the number of steps.
    pub fn plan(mut self, plan: Plan) -> Self {
        self.plan = plan;
        self
    }

    /// Sets the claim under which the check's single result is reported. The default is `refines`, or else the
    /// first claim that is not a `sometimes` claim.
    pub fn property(mut self, id: &'static str) -> Self {
        self.property = Some(id);
        self
    }

    /// Expects some run to violate this claim. A run ends at its first violation, so no other claim may fail first.
    pub fn violated(mut self, id: &'static str) -> Self {
        self.expect = Some(Expect::Violated { steps: None });
        self.property(id)
    }

    /// Sets the kinds of action that count as faults. Faults are counted in the result, and are chosen rarely
    /// so that their budgets last for the whole run. Add `timer` if timers use up their budgets before messages
    /// arrive. Add `request` if the requests are used up before the service is ready.
    ///
    /// The default is every kind of fault that a world can have a budget for. Without this setting and
    /// [`Sampling::pick`], each seed also draws further kinds that are rare in its run.
    ///
    /// # Panics
    /// If a name is neither one of the model's kinds nor one of a world's faults.
    pub fn faults(mut self, kinds: &'static [&'static str]) -> Self {
        kinds.iter().filter(|kind| !FAULTS.contains(kind)).for_each(|kind| must_declare(&self.model, kind));
        self.faults = Some(kinds);
        self
    }

    /// Requires the runs to take only these kinds of action. By default they must take every kind.
    pub fn exercised(mut self, kinds: &'static [&'static str]) -> Self {
        self.exercised = Some(kinds);
        self
    }

    /// Prints the trigger counts of the claims with these ids. Like all other claims, they must be triggered.
    ///
    /// The check fails if no run triggers a claim or takes a kind of action. That does not mean that the claim is
    /// false, only that these runs could not have violated it. Either the seeds missed a rare trigger, or a change
    /// made the trigger impossible, which may be a defect. Earlier counts tell the two apart: a trigger that fired
    /// in many runs does not vanish by chance. Claims triggered in fewer than five runs are flagged as rare.
    pub fn triggered(mut self, claims: &'static [&'static str]) -> Self {
        self.triggered = claims;
        self
    }

    /// Exempts these claims from the rule that the runs must trigger every claim. Each entry is a claim id and
    /// a reason.
    pub fn untested(mut self, claims: &'static [(&'static str, &'static str)]) -> Self {
        self.steering.untested = claims;
        self
    }

    /// Allows runs to reach the step limit although the model has `at_end` claims. Otherwise one such run leaves the
    /// result undecided, because it may be a livelock. The result prints `reason`, and counts these runs. The other
    /// runs must still trigger every claim. A run whose seed has [drawn rare kinds](Sampling::faults) need never end.
    pub fn unfinished(mut self, reason: &'static str) -> Self {
        self.unfinished = Some(reason);
        self
    }

    /// Lets `pick` propose the actions, instead of choosing among all enabled ones.
    pub fn pick(mut self, pick: Pick<M>) -> Self {
        self.steering.pick = Some(pick);
        self
    }

    /// Sets a function that counts named events from the last state of each run. The check fails if a count is
    /// 0 in all runs.
    pub fn tally(mut self, tally: Tally<M>) -> Self {
        self.steering.tally = Some(tally);
        self
    }

    /// Adds remarks after the runs, in addition to the model's own ([`Spec::after_runs`]).
    pub fn after(mut self, after: fn(&M) -> Remarks) -> Self {
        self.after = Some(after);
        self
    }
}

impl<M> From<Sampling<M>> for Check
where
    M: Spec + Send + Sync + 'static,
    M::State: Clone + Hash + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    fn from(sampling: Sampling<M>) -> Check {
        let Sampling { identity, tier, model, form, plan, mut steering, triggered, after, .. } = sampling;
        let identity = identity.bound("seeds", format!("{:?}", plan.seeds)).bound("steps", plan.steps);
        let live = Live::new(Arc::new(model), form, identity.clone());
        // A panic of the model is ignored here; it occurs again when the check runs, and is reported there.
        let claims = quietly(|| live.claims()).unwrap_or_default();
        let kinds = quietly(|| live.model().kinds()).unwrap_or_default();
        let kinds: Vec<&str> = kinds.iter().map(|kind| kind.0).collect();
        let expect = sampling.expect.unwrap_or(Expect::of(&identity));
        let listed = Property::representative(&claims, sampling.property, expect);
        steering.rare = sampling.faults.unwrap_or_else(|| faults_among(&kinds));
        steering.draws_rare = sampling.faults.is_none() && steering.pick.is_none();
        let optional = crate::atomic_writes::optional_kinds(live.model());
        let required = kinds.into_iter().filter(|kind| optional.iter().all(|other| other.0 != *kind));
        let exercised = sampling.exercised.map_or_else(|| required.collect(), <[_]>::to_vec);
        let demands = Demands { exercised, triggered, unfinished: sampling.unfinished, after };
        let (properties, covered, replays) = (vec![listed.clone()], listed.covered(&claims), live.replays());
        let others = covered.clone();
        let run = move |context: &Context, stem: &str| {
            let seeds = context.seeds_for(&plan.seeds, expect != Expect::Holds);
            let plan = Plan { seeds, steps: plan.steps };
            let listed = listed.or_selected(&others, context).clone();
            let steering = Steering { until: to_break(live.model(), &listed), ..steering };
            Runs { live: &live, listed, plan, steering, demands: &demands, context, stem }.run()
        };
        let check = Check::custom(identity, properties, run).replays_in(replays).sampled();
        Check { tier, covered, ..check }
    }
}

/// The claim that the runs are expected to break, if there is one.
fn to_break<M: Spec>(model: &M, listed: &Property) -> Option<&'static str> {
    let claims = stated::claims(model);
    claims.as_slice().iter().map(Claim::id).find(|id| *id == listed.id && listed.expect != Expect::Holds)
}
