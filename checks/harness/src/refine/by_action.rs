//! Checks a world by a [`Describes`] mapping. The model itself is the ghost, so the user only names actions.

use super::describes::{Sight, first_start, observe, starts_of};
use super::{Describes, OnWorld, Refinement, Refines, Shadow, Waiver, Walk};
use crate::guard::quietly;
use crate::world::{Checkable, Observation, Scope, World, WorldModel};
use quorate_machine::{Input, NodeId};
use quorate_spec::Claims;
use std::borrow::Cow;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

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
    /// Unless the code [starts in](Describes::starts_in) exactly one initial state of the model.
    #[track_caller]
    pub fn new(model: S) -> Self {
        let count = starts_of::<M, S>(&model).len();
        assert!(
            count == 1,
            "expected the code to start in one initial state of the model, got {count}: choose it by `Describes::starts_in`, or implement `Refines`"
        );
        ByAction { model: Arc::new(model), machine: PhantomData }
    }

    /// Whether the model refuses the first start of node `at`, or changes its state for it.
    fn notices_start(&self, at: NodeId, initial: &S::State) -> bool {
        let mut walk = Walk::new(&*self.model, &[], Cow::Borrowed(initial));
        first_start::<M, S>(at, &mut walk);
        walk.refused().is_some() || walk.state() != initial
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
        let sight = Sight::of::<M, S>(&self.model);
        if sight.inputs {
            world.show_inputs();
        }

        // A panic of the mapping occurs again in the check.
        let initial = starts_of::<M, S>(&self.model).swap_remove(0);
        if world.ids().any(|at| quietly(|| self.notices_start(at, &initial)) == Ok(true)) {
            world.map_starts();
        }

        world.begin_with(Shadow::new(Arc::clone(&self.model), initial, sight));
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

    fn witness(&self, at: NodeId, seen: &Observation<M>, shadow: &Shadow<S>, walk: &mut Walk<'_, S>) {
        observe(at, seen, shadow.request_of(seen), walk);
    }

    fn witness_input(&self, at: NodeId, input: &Input<M>, _: &Shadow<S>, walk: &mut Walk<'_, S>) {
        self.model.map_input(at, input, walk);
    }

    fn witness_first_start(&self, at: NodeId, shadow: &Shadow<S>, walk: &mut Walk<'_, S>) {
        if self.notices_start(at, shadow.state()) {
            first_start::<M, S>(at, walk);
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
    let Some((model, state)) = world.ghost().model_and_state() else { return Ok(()) };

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
    /// Unless the code [starts in](Describes::starts_in) exactly one initial state of the model. Also if the scope has a `bound` or `clients`: such a scope begins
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
    /// Unless the code [starts in](Describes::starts_in) exactly one initial state of the model.
    #[track_caller]
    pub fn following(self, model: S) -> Followed<M, S> {
        Refinement::new(self, OnWorld(ByAction::new(model)))
    }
}
