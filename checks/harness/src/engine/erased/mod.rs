//! The type-erased model, [`Erased`]. The engine is compiled once for it, which saves seconds of compile time
//! per model.
//!
//! Dynamic dispatch happens once per state (`expand`) and once per batch of successors. Individual states
//! are boxed only for samples and for reported runs.
//!
//! * An *audit* compares every state by `Eq`. Other searches compare only a sample.
//! * While an `Expansion` guard lives, the model may answer steps from its caches.
//! * `typed()` downcasts an erased state, action, queue or buffer to the model's concrete type.

pub(super) mod boxed;
pub(super) mod deviations;
pub(super) mod instance;
mod numbering;
mod phases;

use super::expand::{Lists, Notes, Rules, Visit};
use super::options::Options;
use super::report::Report;
use super::report::convert::Recast;
use super::store::frontier::{Chunk, Queue};
use super::store::visited::Seen;
use super::subject::step_label::Label;
use super::subject::{BySpec, Subject};
use crate::engine::signals::expansion::Expansion;
use crate::steps::converted;
use crate::steps::fingerprint::fingerprint;
use crate::user_code::guard::quietly;
use boxed::{Action, AnyState, State, States};
use deviations::{Bound, Deviations};
use quorate_spec::hooks::Covering;
use quorate_spec::temporal::Atoms;
use quorate_spec::{Claim, Claims, Fairness, Kind, OfState, OfStep, Reason, Remarks, Shape, Spec, Trigger};
use stateright::Model;
use std::hash::Hash;

/// A type-erased model, including its claims and its kinds of action. With a bound on deviations, it offers only
/// the steps within that bound.
pub(super) struct Erased<'m>(pub(super) &'m dyn Object, Option<Bound>);

impl<'m> Erased<'m> {
    fn new(model: &'m dyn Object, deviations: Option<Deviations>) -> Self {
        let bound = |Deviations { max, max_steps }| Bound { max, max_steps, order: model.default_order() };
        Erased(model, deviations.map(bound))
    }

    pub(super) fn bound(&self) -> Option<&Bound> {
        self.1.as_ref()
    }

    fn is_self_loop(&self, state: &State, next: &State) -> bool {
        self.0.is_stutter(state, next) || (*state.value).equals(next)
    }

    /// Whether `action` leads to another state within the boundary.
    fn advances(&self, state: &State, action: &Action) -> bool {
        let is_other = |next: State| !self.is_self_loop(state, &next) && self.0.within_boundary(&next);
        // A panic occurs again when the search takes the step, and is reported with it.
        quietly(|| self.0.next_state(state, action.clone()).is_some_and(is_other)).unwrap_or(true)
    }
}

/// The settings for comparing states by `Eq`. An audit compares every state; any other search compares a
/// sample.
pub(super) struct Comparison<'a> {
    pub(super) is_audit: bool,
    /// Compares a state with the stored states that have the same hash, and returns the state's fingerprint.
    pub(super) compare: &'a dyn Fn(u128, &dyn AnyState) -> u128,
}

/// The object-safe interface through which a search calls a model.
pub(super) trait Object: Sync {
    /// See [`Keep::visit`](super::expand::representation::Keep::visit).
    fn visit(
        &self,
        queue: &mut States,
        visit: &Visit<'_>,
        notes: &mut Notes,
        buffers: &mut Lists<State, Action>,
        comparison: &Comparison<'_>,
    ) -> Option<State>;
    /// Drains the batch of successors, and moves those that `seen` marks as new into `chunk`.
    fn store(&self, buffers: &mut Lists<State, Action>, seen: &[Seen], chunk: &mut Chunk<States>);
    /// Passes a state to the [`Watch`] function, if there is one.
    fn watch(&self, state: &State);

    fn init_states(&self) -> Vec<State>;
    fn actions(&self, state: &State, actions: &mut Vec<Action>);
    fn next_state(&self, state: &State, action: Action) -> Option<State>;
    fn within_boundary(&self, state: &State) -> bool;

    fn claims<'m>(&self) -> Vec<Claim<Erased<'m>>>;
    fn holds(&self, claim: usize, state: &State) -> bool;
    fn holds_over(&self, claim: usize, before: &State, action: &Action, after: &State) -> bool;
    fn is_triggered(&self, claim: usize, state: &State) -> bool;
    fn is_triggered_by(&self, claim: usize, before: &State, action: &Action, after: &State) -> bool;

    fn kinds(&self) -> Vec<Kind>;
    fn optional_kinds(&self) -> &'static [Kind];
    fn kind(&self, action: &Action) -> Kind;
    fn state_name(&self) -> &'static str;
    fn runs_code(&self) -> bool;
    fn needs_one_thread(&self) -> bool;
    fn has_rich_states(&self) -> bool;
    /// Rebuilds a state from its path, appends it to `queue`, and returns its fingerprint.
    fn follow(
        &self,
        depth: usize,
        path: &[u32],
        buffers: &mut Lists<State, Action>,
        queue: &mut States,
    ) -> Option<u128>;

    fn before(&self);
    fn after(&self, complete: bool) -> Remarks;
    fn is_void(&self) -> bool;
    fn has_collision(&self) -> bool;
    fn sharpen(&self) -> bool;
    fn try_reduction(&self, transitions: u64) -> bool;
    fn omitted(&self, state: &State, next: Option<&Action>) -> Option<Action>;
    fn covering(&self) -> Option<Covering<'_, State, Action>>;

    fn is_fault(&self, action: &Action) -> bool;
    fn is_stutter(&self, before: &State, after: &State) -> bool;
    fn default_order(&self) -> Vec<Kind>;
    fn fairness(&self) -> Vec<Fairness>;
    fn label(&self, state: &State, action: &Action) -> Label;
    fn atoms(&self, before: &State, after: &State) -> Atoms;
    fn withheld(&self, state: &State) -> Vec<Label>;
}

/// A model with its concrete types; implements [`Object`].
pub(super) struct Typed<'m, M: Model> {
    model: &'m M,
    claims: Vec<Claim<M>>,
    pub(super) watch: Option<Watch<'m, M>>,
    /// The bound on deviations.
    pub(super) deviations: Option<Deviations>,
}

/// A function that an audit calls with every initial state and every successor.
pub(crate) type Watch<'w, M> = &'w (dyn Fn(&<M as Model>::State) + Sync);

/// A search function for the type-erased model.
type Search = for<'e> fn(&Erased<'e>, &Options) -> Report<Erased<'e>>;

/// The functions that convert a state and an action of `M` to those of `N`.
pub(super) type Casts<M, N> =
    (fn(<M as Model>::State) -> <N as Model>::State, fn(<M as Model>::Action) -> <N as Model>::Action);

impl<'m, M> Typed<'m, M>
where
    M: Spec + Sync,
    M::State: Clone + Eq + Hash + Send + Sync + 'static,
    M::Action: Clone + Send + Sync + 'static,
{
    pub(super) fn new(model: &'m M) -> Self {
        Typed { model, claims: BySpec.claims(model), watch: None, deviations: None }
    }

    /// The claims of the model.
    pub(super) fn claims(&self) -> &[Claim<M>] {
        &self.claims
    }

    /// Runs `search` on the type-erased model, and converts the report to the types of `N`. `N` is either this
    /// model or another model with the same claims.
    pub(super) fn report<N: Model>(
        &self,
        search: Search,
        options: &Options,
        (state, action): Casts<M, N>,
        claims: &[Claim<N>],
    ) -> Report<N>
    where
        N::State: 'static,
        N::Action: 'static,
    {
        let recast = Recast {
            state: Box::new(move |erased: State| state(erased.into_typed())),
            action: Box::new(move |erased: Action| action(erased.into_typed())),
        };
        let Some(copy) = self.model.reduced_copy().filter(|_| self.deviations.is_none()) else {
            return recast.report(search(&Erased::new(self, self.deviations), options), claims);
        };

        let reduced = Typed::new(&copy);
        let whole = Typed { claims: self.claims[reduced.claims.len()..].to_vec(), ..*self };
        recast.report(phases::search(search, &reduced, &whole, options), claims)
    }
}

impl<M> Object for Typed<'_, M>
where
    M: Spec + Sync,
    M::State: Clone + Eq + Hash + Send + Sync + 'static,
    M::Action: Clone + Send + Sync + 'static,
{
    /// Pops a state, evaluates its claims and expands it. Returns the state only if the determinism
    /// test must examine it again.
    fn visit(
        &self,
        queue: &mut States,
        visit: &Visit<'_>,
        notes: &mut Notes,
        buffers: &mut Lists<State, Action>,
        comparison: &Comparison<'_>,
    ) -> Option<State> {
        let state: M::State = queue.typed().pop()?;
        let rules = Rules { model: self.model, subject: BySpec, claims: &self.claims };
        let identify = |notes: &Notes, next: &M::State| {
            let hash = fingerprint(next);
            if comparison.is_audit || notes.is_sampled(hash) {
                if let Some(watch) = self.watch {
                    watch(next);
                }
                (comparison.compare)(hash, next)
            } else {
                hash
            }
        };

        // An audit must see the real successors, so it bypasses the caches of an expansion.
        let expansion = (!comparison.is_audit).then(|| Expansion::of(&state));
        let is_reexamined = rules.visit(&state, visit, notes, buffers.typed(), identify, PartialEq::eq);
        drop(expansion);
        is_reexamined.then(|| State::new(state))
    }

    /// Moves the new states of the batch into `chunk`, without boxing them.
    fn store(&self, buffers: &mut Lists<State, Action>, seen: &[Seen], chunk: &mut Chunk<States>) {
        let queue = chunk.kept.typed();
        buffers.typed::<M::State, M::Action>().keep_new(seen, |state, id| {
            queue.push(state);
            chunk.ids.push(id);
        });
    }

    fn watch(&self, state: &State) {
        if let Some(watch) = self.watch {
            watch(state.typed());
        }
    }

    /// The initial states, boxed. An audit's `watch` function sees those within the boundary.
    fn init_states(&self) -> Vec<State> {
        let states = self.model.init_states();
        if let Some(watch) = self.watch {
            for state in &states {
                if self.model.within_boundary(state) {
                    watch(state);
                }
            }
        }
        converted(states, State::new)
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let mut offered = Vec::new();
        self.model.actions(state.typed(), &mut offered);
        actions.append(&mut converted(offered, Action::new));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let next = self.model.next_state(state.typed(), action.into_typed())?;
        Some(State::new(next))
    }

    fn within_boundary(&self, state: &State) -> bool {
        self.model.within_boundary(state.typed())
    }

    /// Proxies of the typed model's claims, which call back into it by index.
    fn claims<'m>(&self) -> Vec<Claim<Erased<'m>>> {
        let mut claims = Claims::default();
        for (index, claim) in self.claims.iter().enumerate() {
            claims
                .add(claim.id(), claim.text(), shape(index, claim.shape()))
                .triggered(trigger(index, claim.shape()))
                .with_liveness(claim.liveness());
        }
        claims.as_slice().to_vec()
    }

    /// Whether the state claim with this index holds in `state`. A step claim holds in every state.
    fn holds(&self, claim: usize, state: &State) -> bool {
        match self.claims[claim].shape() {
            Shape::Always(predicate) | Shape::AtEnd(predicate) | Shape::Sometimes(predicate) => {
                predicate.holds(self.model, state.typed())
            }
            Shape::AlwaysStep(_) => true,
        }
    }

    fn holds_over(&self, claim: usize, before: &State, action: &Action, after: &State) -> bool {
        let Shape::AlwaysStep(predicate) = self.claims[claim].shape() else { return true };
        predicate.holds(self.model, before.typed(), action.typed(), after.typed())
    }

    fn is_triggered(&self, claim: usize, state: &State) -> bool {
        self.claims[claim].premise_at(self.model, state.typed())
    }

    fn is_triggered_by(&self, claim: usize, before: &State, action: &Action, after: &State) -> bool {
        self.claims[claim].triggered_by(self.model, before.typed(), action.typed(), after.typed())
    }

    fn kinds(&self) -> Vec<Kind> {
        BySpec.kinds(self.model)
    }

    fn optional_kinds(&self) -> &'static [Kind] {
        BySpec.optional_kinds(self.model)
    }

    fn kind(&self, action: &Action) -> Kind {
        BySpec.kind(self.model, action.typed())
    }

    fn state_name(&self) -> &'static str {
        BySpec.state_name(self.model)
    }

    fn runs_code(&self) -> bool {
        BySpec.runs_code(self.model)
    }

    fn needs_one_thread(&self) -> bool {
        BySpec.needs_one_thread(self.model)
    }

    fn has_rich_states(&self) -> bool {
        std::mem::needs_drop::<M::State>()
    }

    /// Rebuilds the state at the end of `path` (see `store/unstored_states.rs`), appends it to `queue`, and
    /// returns its fingerprint; `None` if the model cannot take the path.
    fn follow(
        &self,
        depth: usize,
        path: &[u32],
        buffers: &mut Lists<State, Action>,
        queue: &mut States,
    ) -> Option<u128> {
        let state = buffers.typed().ancestors.follow(self.model, depth, path)?;
        let hash = fingerprint(&state);
        queue.typed().push(state);
        Some(hash)
    }

    fn before(&self) {
        BySpec.before(self.model);
    }

    fn after(&self, complete: bool) -> Remarks {
        BySpec.after(self.model, complete)
    }

    fn is_void(&self) -> bool {
        BySpec.is_void(self.model)
    }

    fn has_collision(&self) -> bool {
        BySpec.has_collision(self.model)
    }

    fn sharpen(&self) -> bool {
        BySpec.sharpen(self.model)
    }

    fn try_reduction(&self, transitions: u64) -> bool {
        BySpec.try_reduction(self.model, transitions)
    }

    fn omitted(&self, state: &State, next: Option<&Action>) -> Option<Action> {
        BySpec.omitted(self.model, state.typed(), next.map(Action::typed)).map(Action::new)
    }

    fn covering(&self) -> Option<Covering<'_, State, Action>> {
        self.model.hooks().covering().map(numbering::erased)
    }

    fn is_fault(&self, action: &Action) -> bool {
        BySpec.is_fault(self.model, action.typed())
    }

    fn is_stutter(&self, before: &State, after: &State) -> bool {
        BySpec.is_stutter(self.model, before.typed(), after.typed())
    }

    fn default_order(&self) -> Vec<Kind> {
        self.model.default_order()
    }

    fn fairness(&self) -> Vec<Fairness> {
        BySpec.fairness(self.model)
    }

    fn label(&self, state: &State, action: &Action) -> Label {
        BySpec.label(self.model, state.typed(), action.typed())
    }

    fn atoms(&self, before: &State, after: &State) -> Atoms {
        BySpec.atoms(self.model, before.typed(), after.typed())
    }

    fn withheld(&self, state: &State) -> Vec<Label> {
        BySpec.withheld(self.model, state.typed())
    }
}

/// Converts the predicate of the claim at index `index` for the erased model. The result has the same [`Shape`]
/// variant, and delegates to the typed model.
fn shape<'m, M: Model>(index: usize, shape: Shape<M>) -> Shape<Erased<'m>> {
    let predicate =
        OfState::at(index, |model: &Erased<'m>, state, index| without_reason(model.0.holds(index, state)));
    match shape {
        Shape::Always(_) => Shape::Always(predicate),
        Shape::AtEnd(_) => Shape::AtEnd(predicate),
        Shape::Sometimes(_) => Shape::Sometimes(predicate),
        Shape::AlwaysStep(_) => {
            Shape::AlwaysStep(OfStep::at(index, |model: &Erased<'m>, before, action, after, index| {
                without_reason(model.0.holds_over(index, before, action, after))
            }))
        }
    }
}

/// Like [`shape`], for the claim's trigger.
fn trigger<'m, M: Model>(index: usize, shape: Shape<M>) -> Trigger<Erased<'m>> {
    match shape {
        Shape::AlwaysStep(_) => {
            Trigger::Step(OfStep::at(index, |model: &Erased<'m>, before, action, after, index| {
                without_reason(model.0.is_triggered_by(index, before, action, after))
            }))
        }
        Shape::Always(_) | Shape::AtEnd(_) | Shape::Sometimes(_) => {
            Trigger::State(OfState::at(index, |model: &Erased<'m>, state, index| {
                without_reason(model.0.is_triggered(index, state))
            }))
        }
    }
}

/// Converts a claim's truth value to a result with no failure reason. Reports get the reason from the typed
/// model instead.
fn without_reason(holds: bool) -> Result<(), Option<Reason>> {
    if holds { Ok(()) } else { Err(None) }
}

impl Model for Erased<'_> {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        self.0.init_states()
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        self.0.actions(state, actions);

        if let Some(bound) = self.bound() {
            let kind = |action: &Action| (!self.0.is_fault(action)).then(|| self.0.kind(action));
            bound.apply(state, actions, kind, |action| self.advances(state, action));
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let is_deviation = action.is_deviation;
        let next = self.0.next_state(state, action)?;

        // A self-loop must remain one, or its state would not be terminal.
        let is_counted = is_deviation && !self.is_self_loop(state, &next);
        Some(State { deviations: state.deviations + u8::from(is_counted), ..next })
    }

    fn within_boundary(&self, state: &State) -> bool {
        self.0.within_boundary(state)
    }
}
