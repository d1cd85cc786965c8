//! [`Refinement`]: wraps a concrete model, and adds the claim that it refines the specification.
//!
//! * The *abstraction* of a concrete state is the specification state that it maps to. Its *image* is that state with the
//!   values of the specification's claims. Its *view* is a digest of all that the abstraction reads, and keys the image.
//! * The *witness* names the specification's actions that a concrete step performs; a *stutter* performs none.
//! * A *walk* takes those actions in the specification, until one is *refused*.
//! * *Adequacy* is how often each kind of action was performed. The *tally* holds the counts.

use super::{
    Adequacy, Mapping, Mismatch, Walk,
    adequacy::Tally,
    allowed::{Allowed, Counters},
    index_set::IndexSet,
};
use crate::{
    engine::fingerprint,
    engine::signals::expansion::{Expansion, PerState},
    user_code::guard::quietly,
    user_code::stated,
    world::{Memo, mix},
};
use quorate_spec::{Claim, Claims, Gap, Kind, Remarks, Shape, Spec};
use stateright::Model;
use std::{
    borrow::Cow,
    collections::HashSet,
    fmt,
    rc::Rc,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    },
};

/// The first this many steps all check that [`Mapping::view`] covers everything that the abstraction reads.
/// After that, one view in 256 is checked.
const EARLY_VIEW_CHECKS: u64 = 10_000;

const STARTS_OUTSIDE: &str = "an initial state of the code corresponds to no initial state of the specification: if a start \
                              stands for an action, the scope must not be `.after_start()`";

type Abstract<R> = <R as Mapping>::Abstract;
type AbstractState<R> = <Abstract<R> as Model>::State;
type State<R> = <<R as Mapping>::Concrete as Model>::State;
type Action<R> = <<R as Mapping>::Concrete as Model>::Action;

/// An abstract state with the values of the specification's claims in it.
pub(super) struct Image<S> {
    pub(super) state: S,
    /// The indices of the specification's state claims that do not hold here.
    pub(super) broken: IndexSet,
    /// The indices of the specification's state claims that are triggered in this state.
    pub(super) triggered: IndexSet,
}

/// The view of a concrete state (see [`Mapping::view`]), and its image.
struct Viewed<S> {
    view: u128,
    image: Arc<Image<S>>,
}

/// `R::Concrete`, with the claim that it refines `R::Abstract`.
///
/// It has these claims: `refines` over every step; each state claim of the specification, evaluated on the abstract
/// state; and the concrete model's own claims. The specification's step claims are part of `refines`. Its `at_end`
/// claims are evaluated where the code ends, and its liveness claims under the fairness of the code, unless the
/// mapping excludes them ([`Mapping::unevaluated`]).
///
/// An action of the specification that the code never performs fails a complete search ([`Spec::after_search`]) and
/// random runs ([`Spec::after_runs`]), unless the mapping waives it ([`Mapping::waived`]).
pub struct Refinement<R: Mapping> {
    pub(super) concrete: R::Concrete,
    mapping: R,
    claims: Claims<Abstract<R>>,
    concrete_claims: Claims<R::Concrete>,
    /// Whether a liveness claim of the specification is evaluated.
    pub(super) has_liveness: bool,
    /// Whether an initial state of the code corresponds to none of the specification.
    starts_outside: bool,
    kinds: Vec<Kind>,
    images: Memo<Image<AbstractState<R>>>,
    /// The view and the image of the state that is being expanded.
    current: PerState,
    /// Recent steps that refine the specification, each with the counters in `tally` that it raises.
    allowed: Allowed,
    /// The fingerprints of the distinct abstract states in `images`. Several cache entries may hold the same
    /// state.
    distinct_images: Mutex<HashSet<u128>>,
    /// The number of different abstract states reached before the cache was last cleared.
    earlier_image_count: AtomicU64,
    /// One counter for each kind of specification action, then one for stutters, then one for all steps.
    tally: Tally,
    pub(crate) consulted: super::Consulted,
    /// The number of steps that checked a cached abstract state by recomputing the abstraction.
    view_checks: AtomicU64,
    /// Whether a step was found that the specification does not allow. A run ends at such a step, so the action
    /// counts are then incomplete.
    refuted: AtomicBool,
    /// The source location of the call to `Refinement::new`, which is reported as the location of the claim
    /// `refines`.
    pub(super) place: &'static std::panic::Location<'static>,
}

impl<R: Mapping> fmt::Debug for Refinement<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Refinement").field("kinds", &self.kinds).finish_non_exhaustive()
    }
}

impl<R: Mapping> Refinement<R> {
    /// Builds the model that checks whether `concrete` refines the mapping's specification.
    ///
    /// # Panics
    /// If an initial state of the concrete model corresponds to no initial state of the specification.
    #[track_caller]
    pub fn new(concrete: R::Concrete, mapping: R) -> Self {
        let refinement = Refinement::unfinished(concrete, mapping);
        assert!(!refinement.starts_outside, "{STARTS_OUTSIDE}");
        refinement
    }

    /// Like [`Refinement::new`], for a model that later calls may change. Only a check refuses its initial states.
    #[track_caller]
    pub(super) fn unfinished(mut concrete: R::Concrete, mapping: R) -> Self {
        mapping.prepare_concrete(&mut concrete);
        let claims = stated::claims(mapping.specification());
        let is_evaluated = |id: &str| mapping.unevaluated().iter().all(|(other, _)| *other != id);
        let has_liveness =
            claims.as_slice().iter().any(|claim| claim.liveness().is_some() && is_evaluated(claim.id()));
        if has_liveness {
            mapping.keep_cycles(&mut concrete);
        }

        // If the first starts of the nodes become steps, they are checked as such. The states after them are then exempt
        // from the test of initial states below.
        let searches_start = mapping.search_start(&mut concrete);
        let concrete_claims = stated::claims(&concrete);
        let kinds = mapping.specification().kinds();
        // Two more counters: stutters, and all steps.
        let tally = Tally::new(kinds.len() + 2);

        let initial = mapping.specification().init_states();
        // A panic occurs again in the check, unless a later bound prevents it, as `.choices()` may.
        let states = quietly(|| concrete.init_states()).unwrap_or_default();
        let is_initial = |state| initial.contains(&mapping.abstraction(&concrete, state));
        let starts_outside = !states.iter().all(is_initial) && !searches_start;

        Refinement {
            concrete,
            mapping,
            claims,
            concrete_claims,
            has_liveness,
            starts_outside,
            kinds,
            images: Memo::default(),
            current: PerState::default(),
            allowed: Allowed::default(),
            distinct_images: Mutex::default(),
            earlier_image_count: AtomicU64::new(0),
            tally,
            consulted: super::Consulted::default(),
            view_checks: AtomicU64::new(0),
            refuted: AtomicBool::new(false),
            place: std::panic::Location::caller(),
        }
    }

    /// The concrete model.
    pub fn concrete(&self) -> &R::Concrete {
        &self.concrete
    }

    /// The mapping.
    pub fn mapping(&self) -> &R {
        &self.mapping
    }

    /// Clears the cache of abstract states. They are computed again when needed.
    pub fn forget(&self) {
        self.earlier_image_count.fetch_max(self.distinct_images().len() as u64, Relaxed);
        self.allowed.clear();
        self.images.clear();
        *self.distinct_images() = HashSet::new();
    }

    fn distinct_images(&self) -> MutexGuard<'_, HashSet<u128>> {
        self.distinct_images.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The index in `tally` of the counter of stutters.
    fn stutter_counter(&self) -> usize {
        self.kinds.len()
    }

    /// The index in `tally` of the counter of all steps.
    fn step_counter(&self) -> usize {
        self.kinds.len() + 1
    }

    /// Resets all counts.
    pub(super) fn reset(&self) {
        self.forget();
        self.earlier_image_count.store(0, Relaxed);
        self.view_checks.store(0, Relaxed);
        self.refuted.store(false, Relaxed);
        self.tally.reset();
    }

    /// Adds the demand that the code performs each kind of action, and what the refinement leaves out.
    pub(crate) fn report_coverage(&self, remarks: &mut Remarks) {
        remarks.bounds.extend(self.unevaluated());
        // A violation ends its run, so the counts are incomplete.
        if self.refuted.load(Relaxed) {
            return;
        }

        let adequacy = self.adequacy();
        remarks.demands.extend(adequacy.demands());

        // A model may declare no kinds.
        let model = self.mapping.specification();
        let has_actions =
            || model.init_states().iter().any(|state| !crate::steps::offers(model, state).is_empty());
        if adequacy.hits.is_empty() && has_actions() {
            remarks.demand(Gap::Unperformed(Kind("any action")), adequacy.steps - adequacy.stutters);
        }
    }

    /// The parts of the mapping that have had no effect, as far as all the steps of a check show that.
    pub(crate) fn unconsulted(&self) -> Vec<String> {
        if self.refuted.load(Relaxed) { Vec::new() } else { self.consulted.failures() }
    }

    /// The coverage of the specification's actions in the most recent search or random runs.
    pub fn adequacy(&self) -> Adequacy {
        let hits = self.kinds.iter().enumerate().map(|(index, kind)| (*kind, self.tally.total(index)));
        Adequacy {
            hits: hits.collect(),
            stutters: self.tally.total(self.stutter_counter()),
            steps: self.tally.total(self.step_counter()),
            image: self.earlier_image_count.load(Relaxed).max(self.distinct_images().len() as u64),
            waived: self.mapping.waived(),
        }
    }

    /// The abstract state that corresponds to `state`.
    pub fn abstraction(&self, state: &State<R>) -> AbstractState<R> {
        self.image(state).state.clone()
    }

    /// The reason why the step is not a step of the specification; `None` if it is one.
    pub fn explain(
        &self,
        before: &State<R>,
        action: &Action<R>,
        after: &State<R>,
    ) -> Option<Mismatch<<Abstract<R> as Model>::Action, AbstractState<R>>> {
        self.mismatch(&self.walk(before, action, after), after)
    }

    /// Checks and counts a change of state that is no action of the concrete model, such as a tick of a timed run.
    pub(super) fn check_walk(
        &self,
        before: &State<R>,
        after: &State<R>,
        witness: impl FnOnce(&mut Walk<'_, Abstract<R>>),
    ) -> Option<Mismatch<<Abstract<R> as Model>::Action, AbstractState<R>>> {
        let mut walk = self.walk_from(Cow::Owned(self.abstraction(before)));
        witness(&mut walk);
        self.count_actions(&walk, false);
        self.mismatch(&walk, after)
    }

    fn mismatch(
        &self,
        walk: &Walk<'_, Abstract<R>>,
        after: &State<R>,
    ) -> Option<Mismatch<<Abstract<R> as Model>::Action, AbstractState<R>>> {
        let taken = walk.taken().to_vec();
        if let Some((refused, why)) = walk.refused() {
            let allowed = walk.nearest_to(refused);
            return Some(Mismatch::Refused { taken, action: refused.clone(), why: why.clone(), allowed });
        }

        let found = self.abstraction(after);
        if *walk.state() == found {
            return None;
        }
        Some(Mismatch::Differs { taken, expected: walk.state().clone(), found })
    }

    /// If the specification refuses the last action of the run, finds the earlier step that disabled that
    /// action. Returns the step's number and three abstract states: before that step, after it, and before the
    /// run's last step. Returns `None` if the action was never allowed, or if the last step fails for another
    /// reason.
    pub(super) fn allowed_until(
        &self,
        states: &[&State<R>],
        action: &Action<R>,
    ) -> Option<(usize, [AbstractState<R>; 3])> {
        let [earlier @ .., before, after] = states else { return None };
        let Some(Mismatch::Refused { taken, action: refused, .. }) = self.explain(before, action, after)
        else {
            return None;
        };
        // An earlier action of the same step may be the cause, so no earlier step is blamed.
        if !taken.is_empty() {
            return None;
        }

        let is_allowed = |state: &&State<R>| {
            let mut walk = self.walk_from(Cow::Owned(self.abstraction(state)));
            walk.take_unlocated(refused.clone());
            walk.refused().is_none()
        };

        let last_allowed = earlier.iter().rposition(is_allowed)?;
        let disabling_step = last_allowed + 1;
        let first_refused = earlier.get(disabling_step).unwrap_or(before);
        let images = [earlier[last_allowed], first_refused, before].map(|state| self.abstraction(state));
        Some((disabling_step, images))
    }

    /// The specification actions that the step maps to, up to the first one that is not allowed.
    pub fn witness(
        &self,
        before: &State<R>,
        action: &Action<R>,
        after: &State<R>,
    ) -> Vec<<Abstract<R> as Model>::Action> {
        self.walk(before, action, after).taken().to_vec()
    }

    fn walk_from<'a>(&'a self, start: Cow<'a, AbstractState<R>>) -> Walk<'a, Abstract<R>> {
        Walk::new(self.mapping.specification(), self.claims.as_slice(), start)
    }

    /// Takes the specification actions that the mapping gives for a concrete step.
    pub(super) fn walk(
        &self,
        before: &State<R>,
        action: &Action<R>,
        after: &State<R>,
    ) -> Walk<'_, Abstract<R>> {
        let mut walk = self.walk_from(Cow::Owned(self.abstraction(before)));
        self.mapping.witness(&self.concrete, before, action, after, &mut walk);
        walk
    }

    pub(super) fn image(&self, state: &State<R>) -> Arc<Image<AbstractState<R>>> {
        Arc::clone(&self.viewed(state).image)
    }

    /// The view of `state`, and its image.
    fn viewed(&self, state: &State<R>) -> Rc<Viewed<AbstractState<R>>> {
        self.current.get(state, || {
            let view = self.mapping.view(&self.concrete, state);
            let (image, _) = self.cached_image(view, state);
            Viewed { view, image }
        })
    }

    /// The abstract state of `state` with its claim values, cached under the digest `view`. Also returns
    /// whether it was a cache hit.
    fn cached_image(&self, view: u128, state: &State<R>) -> (Arc<Image<AbstractState<R>>>, bool) {
        self.images.get_or_with_hit(view, || {
            let model = self.mapping.specification();
            let state = self.mapping.abstraction(&self.concrete, state);
            self.distinct_images().insert(fingerprint(&state));

            let claims = self.claims.as_slice();
            let broken = IndexSet::of(claims, |claim| match claim.shape() {
                Shape::Always(predicate) | Shape::Sometimes(predicate) => !predicate.holds(model, &state),
                Shape::AlwaysStep(_) | Shape::AtEnd(_) => false,
            });
            let triggered = IndexSet::of(claims, |claim| {
                let is_lifted = matches!(claim.shape(), Shape::Always(_) | Shape::Sometimes(_));
                is_lifted && claim.premise_at(model, &state)
            });
            Image { state, broken, triggered }
        })
    }

    /// The claims of the specification, by index.
    pub(super) fn abstract_claims(&self) -> &[Claim<Abstract<R>>] {
        self.claims.as_slice()
    }

    /// The claims of the concrete model, by index.
    pub(super) fn concrete_claims(&self) -> &[Claim<R::Concrete>] {
        self.concrete_claims.as_slice()
    }

    /// Evaluates the claim `refines` over a step, and remembers a violation.
    pub(super) fn refines(&self, before: &State<R>, action: &Action<R>, after: &State<R>) -> bool {
        let refines = self.performs(before, action, after);
        if !refines {
            self.refuted.store(true, Relaxed);
        }
        refines
    }

    /// Whether the step refines the specification: it is a stutter, or matches the actions that the mapping
    /// gives for it. Also counts those actions.
    fn performs(&self, before: &State<R>, action: &Action<R>, after: &State<R>) -> bool {
        let Viewed { view: view_before, image } = &*self.viewed(before);
        let view_after = self.mapping.view(&self.concrete, after);
        self.tally.raise(self.step_counter());

        // An equal step that has already passed only needs to be counted again.
        let key = self.step_key(before, action, *view_before, view_after);
        if let Some(key) = key
            && let Some(counters) = self.allowed.get(key)
        {
            for counter in counters {
                self.tally.raise(counter);
            }
            return true;
        }

        let mut walk = self.walk_from(Cow::Borrowed(&image.state));
        self.mapping.witness(&self.concrete, before, action, after, &mut walk);
        let is_stutter = walk.taken().is_empty() && walk.refused().is_none();
        let counters = self.count_actions(&walk, is_stutter);

        // Equal views imply equal abstractions, so only that premise needs a test.
        let refines = if is_stutter && *view_before == view_after {
            self.view_is_complete(after, view_after, image)
        } else {
            walk.refused().is_none() && self.maps_to(after, view_after, walk.state())
        };

        if refines && let (Some(key), Some(counters)) = (key, counters) {
            self.allowed.keep(key, counters);
        }
        refines
    }

    /// The key of a step in the cache of allowed steps; `None` if the step must bypass the cache.
    fn step_key(
        &self,
        before: &State<R>,
        action: &Action<R>,
        view_before: u128,
        view_after: u128,
    ) -> Option<u128> {
        let witness_key = self.mapping.witness_key(&self.concrete, before, action)?;

        // The cache must not hide the steps that `view_is_complete` samples.
        let is_sampled = self.view_checks.load(Relaxed) < EARLY_VIEW_CHECKS || view_after.is_multiple_of(256);
        if is_sampled || !Expansion::is_active() {
            return None;
        }
        Some(mix(mix(mix(0, witness_key), view_before), view_after))
    }

    /// Counts the actions of `walk` for adequacy. Returns the counters that it raised, if they fit into a cache entry.
    fn count_actions(&self, walk: &Walk<'_, Abstract<R>>, is_stutter: bool) -> Option<Counters> {
        self.consulted.add(&walk.treatments);

        let mut counters = Some(Counters::default());
        let mut raise = |counter| {
            self.tally.raise(counter);
            counters = counters.and_then(|counters| counters.with(counter));
        };

        if is_stutter {
            raise(self.stutter_counter());
        }
        for action in walk.taken() {
            let kind = self.mapping.specification().kind(action);
            if let Some(index) = self.kinds.iter().position(|known| *known == kind) {
                raise(index);
            }
        }
        counters
    }

    /// Whether the abstraction of `state` equals `wanted`. `view` is the cache key of `state`.
    fn maps_to(&self, state: &State<R>, view: u128, wanted: &AbstractState<R>) -> bool {
        let (image, is_cached) = self.cached_image(view, state);
        image.state == *wanted && (!is_cached || self.view_is_complete(state, view, &image))
    }

    /// Checks that the cache key `view` covers everything that the abstraction reads, by recomputing the
    /// abstraction and comparing it with the cached `image`. Every early call checks; later only a sample does.
    fn view_is_complete(&self, state: &State<R>, view: u128, image: &Image<AbstractState<R>>) -> bool {
        let is_early = self.view_checks.load(Relaxed) < EARLY_VIEW_CHECKS
            && self.view_checks.fetch_add(1, Relaxed) < EARLY_VIEW_CHECKS;
        let is_sampled = is_early || view.is_multiple_of(256);
        !is_sampled || image.state == self.mapping.abstraction(&self.concrete, state)
    }
}

impl<R: Mapping> Model for Refinement<R> {
    type State = State<R>;
    type Action = Action<R>;

    fn init_states(&self) -> Vec<Self::State> {
        assert!(!self.starts_outside, "{STARTS_OUTSIDE}");
        self.concrete.init_states()
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<Self::Action>) {
        self.concrete.actions(state, actions);
    }

    fn next_state(&self, state: &Self::State, action: Self::Action) -> Option<Self::State> {
        self.concrete.next_state(state, action)
    }

    fn within_boundary(&self, state: &Self::State) -> bool {
        self.concrete.within_boundary(state)
    }
}
