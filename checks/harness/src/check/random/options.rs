//! The options that both kinds of random check have.

use crate::check::live::{ClaimInfo, Live};
use crate::check::{Check, Context, Property};
use crate::judge::{ClaimKind, Expect, Identity, Outcome, Terms};
use crate::simulate::{Chooser, Pick, Random, Steering, faults_among, rare_kinds};
use crate::trace::{Form, NO_PANIC, REFINES};
use crate::user_code::guard::quietly;
use quorate_spec::Spec;
use stateright::Model;
use std::fmt::Debug;
use std::hash::Hash;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;

/// Counts named events from the last state of a run.
pub(super) type Tally<M> = fn(&M, &<M as Model>::State) -> Vec<(&'static str, u64)>;

/// How the runs of a check are made.
pub(super) struct Options<M: Spec> {
    pub(super) form: Form<M>,
    pub(super) steps: usize,
    /// The kinds of step that are chosen rarely, in place of the faults and the kinds that each run draws.
    pub(super) rare: Option<&'static [&'static str]>,
    pub(super) pick: Option<Box<Pick<M>>>,
    pub(super) steering: Option<Steering<M>>,
    pub(super) tally: Option<Tally<M>>,
}

// The user's functions are pure, so a panic leaves nothing half changed.
impl<M: Spec> UnwindSafe for Options<M> {}
impl<M: Spec> RefUnwindSafe for Options<M> {}

impl<M: Spec> Options<M> {
    pub(super) fn new(form: Form<M>, steps: usize) -> Self {
        Options { form, steps, rare: None, pick: None, steering: None, tally: None }
    }

    /// Whether each run draws further kinds that are rare in it.
    pub(super) fn draws_rare(&self) -> bool {
        self.rare.is_none() && self.pick.is_none()
    }

    /// The chooser of one run. `mix_seed` draws its rare kinds.
    pub(super) fn chooser<'a>(
        &'a self,
        model: &'a M,
        steering: Option<&'a Steering<M>>,
        random: Random,
        mix_seed: Option<u64>,
    ) -> Chooser<'a, M> {
        let kinds = model.kinds();
        Chooser {
            model,
            random,
            pick: self.pick.as_deref(),
            steering,
            rare: self.rare.map_or_else(|| faults_among(&kinds), <[_]>::to_vec),
            drawn: mix_seed.map_or_default(|seed| rare_kinds(&kinds, seed)),
        }
    }
}

impl<M> Options<M>
where
    M: Spec + Send + Sync + 'static,
    M::State: Clone + Hash + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    /// The model on which runs are shortened and replayed, which obeys the premises of their steering.
    pub(super) fn live(&self, model: M, steering: Option<&Steering<M>>, identity: Identity) -> Live<M> {
        let allows = steering.and_then(|steering| steering.allows.clone());
        Live::with(Arc::new(model), self.form, identity, None, allows)
    }
}

type Runner = dyn Fn(Terms, &Context, &str) -> Outcome + Send + Sync;

/// The check that calls `run` with its terms, and lists its single result under one of the claims of `live`.
pub(super) fn check(mut terms: Terms, live: Arc<dyn crate::check::LiveModel>, run: Box<Runner>) -> Check {
    // A panic of the model is ignored here; it occurs again when the check runs, and is reported there.
    let claims = quietly(|| live.claims()).unwrap_or_default();
    let listed = terms.listed.clone().unwrap_or_else(|| representative(&claims).to_owned());
    terms.list_under(&listed);

    let text = claims.iter().find(|claim| claim.id == listed).map_or_default(|claim| claim.text.clone());
    let expect = terms.expectation(&listed, ClaimKind::Invariant);
    let properties = vec![Property { id: listed.clone(), text, expect }];

    // A check that expects a violation covers no other claim, because it stops there.
    let is_covered = |claim: &ClaimInfo| {
        let is_decided = claim.class != ClaimKind::Liveness && terms.waivers.reason(&claim.id).is_none();
        expect == Expect::Holds && claim.id != listed && is_decided
    };
    let ids = Vec::from_iter(claims.iter().map(|claim| claim.id.clone()));
    let covered = claims.into_iter().filter(is_covered);
    let covered = Vec::from_iter(covered.map(|claim| Property { id: claim.id, text: claim.text, expect }));

    let identity = terms.identity.clone();
    let tier = terms.tier;

    let run = move |context: &Context, stem: &str| {
        let mut terms = context.apply_to(&terms);
        if let Some(selected) = ids.iter().find(|id| !context.wants(&listed) && context.wants(id))
            && expect == Expect::Holds
        {
            // Whoever asks for a claim wants it triggered.
            terms.waivers.named.retain(|(name, _)| name != selected);
            terms.listed = Some(selected.clone());
        }
        run(terms, context, stem)
    };
    Check { tier, covered, ..Check::custom(identity, properties, run).replays_in(live).sampled() }
}

/// `refines`, or else the first invariant or `at_end` claim.
fn representative(claims: &[ClaimInfo]) -> &str {
    let refines = claims.iter().find(|claim| claim.id == REFINES);
    let breakable =
        claims.iter().find(|claim| matches!(claim.class, ClaimKind::Invariant | ClaimKind::AtEnd));
    refines.or(breakable).or(claims.first()).map_or(NO_PANIC, |claim| &claim.id)
}

/// Defines the options inside the `impl` of a builder that has the fields `terms` and `options`, and the method
/// `must_declare`.
macro_rules! random_methods {
    () => {
        /// The maximum number of steps per run.
        pub fn steps(mut self, steps: usize) -> Self {
            self.options.steps = steps;
            self
        }

        /// Sets the claim under which the check's single result is reported. The default is `refines`, or else the
        /// first invariant or `at_end` claim.
        pub fn property(mut self, id: &'static str) -> Self {
            self.terms.listed = Some(id.to_owned());
            self.terms.expect =
                self.terms.expect.into_values().map(|expect| (id.to_owned(), expect)).collect();
            self
        }

        /// Expects some run to violate this claim. A run ends at its first violation, so no other claim may fail first.
        pub fn violated(mut self, id: &'static str) -> Self {
            self.terms.expect = [(id.to_owned(), crate::judge::Expect::Violated { steps: None })].into();
            self.property(id)
        }

        /// Chooses steps of these kinds rarely, so that their budgets last for the whole run. List the faults, and also
        /// `timer` or `request` if those are used up before the service is ready.
        ///
        /// By default the faults are rare, and without [`pick`](Self::pick) each run draws further kinds that are.
        ///
        /// # Panics
        /// If a name is neither one of the model's kinds nor one of a world's faults. With drawn models, the check fails
        /// instead, if no case has that kind.
        pub fn rare(mut self, kinds: &'static [&'static str]) -> Self {
            for kind in kinds.iter().filter(|kind| !crate::simulate::FAULTS.contains(kind)) {
                self.must_declare(kind);
            }
            self.options.rare = Some(kinds);
            self
        }

        /// The same as [`rare`](Self::rare).
        pub fn faults(self, kinds: &'static [&'static str]) -> Self {
            self.rare(kinds)
        }

        /// Lets `pick` name the next action, which must be enabled. It is asked again if it names none, or one that
        /// changes nothing. After 200 such attempts, the step is chosen among all enabled actions.
        pub fn pick(
            mut self,
            pick: impl Fn(&M, &M::State, &mut crate::simulate::Random) -> Option<M::Action>
            + Send
            + Sync
            + 'static,
        ) -> Self {
            self.options.pick = Some(Box::new(pick));
            self
        }

        /// Lets the runs choose only among the actions that `steering` proposes.
        pub fn steering(mut self, steering: crate::simulate::Steering<M>) -> Self {
            self.options.steering = Some(steering);
            self
        }

        /// Sets a function that counts named events from the last state of each run. An event that no run has is a gap.
        pub fn tally(mut self, tally: fn(&M, &M::State) -> Vec<(&'static str, u64)>) -> Self {
            self.options.tally = Some(tally);
            self
        }

        /// [Waives](Self::waive) every kind of step but these.
        pub fn exercised(mut self, kinds: &'static [&'static str]) -> Self {
            self.terms.waivers.exercised = Some(kinds);
            self
        }

        /// [Waives](Self::waive) these claims, each an id and a reason. Runs need not end if every `at_end` claim is waived.
        pub fn untested(self, claims: &'static [(&'static str, &'static str)]) -> Self {
            claims.iter().fold(self, |check, (id, reason)| check.waive(id, reason))
        }

        /// [Waives](Self::waive) `ends`: runs may reach the step limit although the model has `at_end` claims. The other
        /// runs must still trigger those.
        pub fn unfinished(self, reason: &'static str) -> Self {
            self.waive(quorate_spec::Gap::ENDS, reason)
        }
    };
}

pub(super) use random_methods;
