//! The short form of a mapping: the model itself is the ghost, so the user only names actions.

use super::{OnWorld, Refinement, Refines, Waiver, Walk};
use crate::world::{Checkable, Ghost, Observation, Scope, World, WorldModel};
use quorate_machine::{Machine, NodeId};
use quorate_spec::{Claims, Spec};
use serde::{Serialize, Serializer};
use std::borrow::Cow;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

/// A model against which code can be checked. Every [`Spec`] whose states and actions have the usual derives is one.
pub trait Specification:
    Spec<State: Clone + Eq + Hash + Debug + Send + Sync, Action: Clone + Debug + Send + Sync>
    + Send
    + Sync
    + 'static
{
}

impl<S> Specification for S where
    S: Spec<State: Clone + Eq + Hash + Debug + Send + Sync, Action: Clone + Debug + Send + Sync>
        + Send
        + Sync
        + 'static
{
}

/// Ties a model to the machine `M`, by naming the action that each observation of the machine stands for.
///
/// ```
/// use quorate::prelude::*;
///
#[doc = include_str!("../../snippets/seats.rs")]
///
#[doc = include_str!("../../snippets/seats_model.rs")]
///
/// let scope = World::of::<BoxOffice>(1).config(2).requests([1, 1, 1]).slow_disk().crashes(1);
/// quorate::test::complete(scope.following(Seats { capacity: 2 }));
/// ```
///
/// The same mapping serves searches, random runs, proptest and the [oracle](crate::oracle). Implement [`Refines`] instead
/// if the model's state must be computed from the disks, or if one observation stands for several actions.
pub trait Describes<M: Machine>: Specification<State: Serialize> {
    /// The action that the observation `seen` of node `at` stands for, or `None` for a stutter. Put the code's result
    /// into the action, so that the model can refuse a wrong one.
    fn action(&self, at: NodeId, seen: &Observation<M>) -> Option<Self::Action>;

    /// The action that a tick stands for, after which the clock of node `at` reads `now`. By default there is none.
    fn tick_action(&self, _at: NodeId, _now: Duration) -> Option<Self::Action> {
        None
    }

    /// Whether the memory of a node fits the model's state. A world checks this for each node that is up, as the claim
    /// `agrees`. It cannot change the model's state, so it only makes the check stricter.
    fn agrees(&self, _at: NodeId, _node: &M, _state: &Self::State) -> bool {
        true
    }

    /// The kinds of action that the code need not perform, each with its reason.
    fn waived(&self) -> Vec<Waiver> {
        Vec::new()
    }

    /// The `at_end` and liveness claims of the model that do not apply to the code, each with its id and a reason.
    fn unevaluated(&self) -> Vec<(&'static str, &'static str)> {
        Vec::new()
    }
}

/// The ghost of a world that follows the model `S`: the state that the named actions have led to.
pub struct Shadow<S: Spec>(Option<(Arc<S>, S::State)>);

impl<S: Specification> Shadow<S> {
    /// The state of the model.
    ///
    /// # Panics
    /// If the world is not checked with [`ByAction`], which supplies the model.
    pub fn state(&self) -> &S::State {
        self.known().expect("a `Shadow` needs its model: call `.following(model)` on the world")
    }

    fn known(&self) -> Option<&S::State> {
        self.0.as_ref().map(|(_, state)| state)
    }

    /// A refused action leaves the state unchanged. The refinement reports it.
    fn advance(&mut self, action: impl FnOnce(&S) -> Option<S::Action>) {
        if let Some((model, state)) = &mut self.0
            && let Some(action) = action(model)
        {
            let mut walk = Walk::new(&**model, &[], Cow::Borrowed(&*state));
            walk.take_unlocated(action);
            if let Ok(next) = walk.finish() {
                *state = next;
            }
        }
    }
}

impl<M: Machine, S: Describes<M>> Ghost<M> for Shadow<S> {
    fn observe(&mut self, at: NodeId, seen: &Observation<M>) {
        self.advance(|model| model.action(at, seen));
    }

    fn observe_tick(&mut self, at: NodeId, now: Duration) {
        self.advance(|model| model.tick_action(at, now));
    }
}

impl<S: Spec> Default for Shadow<S> {
    fn default() -> Self {
        Shadow(None)
    }
}

impl<S: Specification> Clone for Shadow<S> {
    fn clone(&self) -> Self {
        Shadow(self.0.clone())
    }
}

// All ghosts of one world share the model, so only the state is compared, hashed and shown.
impl<S: Specification> PartialEq for Shadow<S> {
    fn eq(&self, other: &Self) -> bool {
        self.known() == other.known()
    }
}

impl<S: Specification> Eq for Shadow<S> {}

impl<S: Specification> Hash for Shadow<S> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.known().hash(hasher);
    }
}

impl<S: Specification> Debug for Shadow<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.known() {
            Some(state) => state.fmt(f),
            None => f.write_str("()"),
        }
    }
}

impl<S: Specification<State: Serialize>> Serialize for Shadow<S> {
    fn serialize<W: Serializer>(&self, serializer: W) -> Result<W::Ok, W::Error> {
        match self.known() {
            Some(state) => state.serialize(serializer),
            None => serializer.serialize_unit(),
        }
    }
}

/// Turns a [`Describes`] into a [`Refines`], for a world whose ghost is a [`Shadow`].
///
/// [`Scope::following`] does this for a plain world. Pass it to `refining` in a timed or an extended one.
pub struct ByAction<M, S> {
    model: Arc<S>,
    machine: PhantomData<fn(M)>,
}

impl<M: Checkable, S: Describes<M>> ByAction<M, S> {
    /// The mapping from `M` to `model`.
    ///
    /// # Panics
    /// Unless the model has exactly one initial state.
    #[track_caller]
    pub fn new(model: S) -> Self {
        let count = model.init_states().len();
        assert!(
            count == 1,
            "expected a model with one initial state, got {count}: choose it by a parameter, or implement `Refines`"
        );
        ByAction { model: Arc::new(model), machine: PhantomData }
    }
}

impl<M: Checkable, S: Describes<M>> Refines for ByAction<M, S> {
    type Machine = M;
    type Ghost = Shadow<S>;
    type Abstract = S;

    fn specification(&self) -> &S {
        &self.model
    }

    fn prepare_world(&self, world: &mut WorldModel<M, Shadow<S>>) {
        let initial = self.model.init_states().swap_remove(0);
        world.begin_with(Shadow(Some((Arc::clone(&self.model), initial))));
        world.add_claims(|claims: &mut Claims<WorldModel<M, Shadow<S>>>| {
            claims.always(
                "agrees",
                "each node agrees with the model, as far as the mapping compares them",
                agrees,
            );
        });
    }

    fn abstraction(&self, _: &[&M::Durable], shadow: &Shadow<S>) -> S::State {
        shadow.state().clone()
    }

    fn witness(&self, at: NodeId, seen: &Observation<M>, _: &Shadow<S>, walk: &mut Walk<'_, S>) {
        if let Some(action) = self.model.action(at, seen) {
            walk.take_unlocated(action);
        }
    }

    fn witness_tick(&self, at: NodeId, now: Duration, _: &Shadow<S>, walk: &mut Walk<'_, S>) {
        if let Some(action) = self.model.tick_action(at, now) {
            walk.take_unlocated(action);
        }
    }

    fn waived(&self) -> Vec<Waiver> {
        self.model.waived()
    }

    fn unevaluated(&self) -> Vec<(&'static str, &'static str)> {
        self.model.unevaluated()
    }
}

fn agrees<M: Checkable, S: Describes<M>>(
    nodes: &WorldModel<M, Shadow<S>>,
    world: &World<M, Shadow<S>>,
) -> Result<(), String> {
    let Some((model, state)) = &world.ghost().0 else { return Ok(()) };

    for id in nodes.ids() {
        if let Some(node) = world.machine(id)
            && !model.agrees(id, node, state)
        {
            return Err(format!(
                "{} is {node:?}, but the model's state is {state:?}",
                nodes.scope().name_of(id)
            ));
        }
    }
    Ok(())
}

/// A world of the machine `M`, with the claim that it refines the model `S`.
pub type Followed<M, S> = Refinement<OnWorld<ByAction<M, S>>>;

impl<M: Checkable> Scope<M> {
    /// Builds the world, with the claim that it refines `model`. See [`Describes`].
    ///
    /// # Panics
    /// Unless the model has exactly one initial state. Also if the scope has a `bound` or `clients`: such a scope begins
    /// with `.ghost::<Shadow<S>>()`, and ends with `.world().following(model)`.
    #[track_caller]
    pub fn following<S: Describes<M>>(self, model: S) -> Followed<M, S> {
        self.ghost::<Shadow<S>>().world().following(model)
    }
}

impl<M: Checkable, S: Describes<M>> WorldModel<M, Shadow<S>> {
    /// Like [`Scope::following`], for a world that has claims of its own, or whose scope reads the model's state.
    ///
    /// # Panics
    /// Unless the model has exactly one initial state.
    #[track_caller]
    pub fn following(self, model: S) -> Followed<M, S> {
        Refinement::new(self, OnWorld(ByAction::new(model)))
    }
}
