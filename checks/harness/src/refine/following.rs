//! Checks a scope by a [`Describes`] mapping. Each state carries that of the model, so the user only names actions.

use super::describes::{Sight, first_start, observe, starts_of};
use super::world_step::{search_start, witness_event, witness_key};
use super::{Describes, Mapping, Refinement, Refines, Shadow, Waiver, Walk};
use crate::user_code::guard::quietly;
use crate::world::{Checkable, Event, Ghost, Observation, Scope, Shared, Step, World};
use quorate_machine::{Input, NodeId};
use std::borrow::Cow;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

/// A scope of the machine `M` and the ghost `G`, with the claim that it refines the model `S`.
///
/// It has the methods of a [`Scope`], so bounds and claims may also come after [`Scope::following`].
pub type Followed<M, S, G = ()> = Refinement<Following<M, S, G>>;

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Adds the claim that the machines refine `model`. See [`Describes`].
    ///
    /// Claims and functions can read the model's state if the ghost is a [`Shadow`] of the model.
    ///
    /// # Panics
    /// Unless the code [starts in](Describes::starts_in) exactly one initial state of the model.
    #[track_caller]
    pub fn following<S: Describes<M>>(self, model: S) -> Followed<M, S, G> {
        self.following_shared(Arc::new(model))
    }

    #[track_caller]
    pub(super) fn following_shared<S: Describes<M>>(self, model: Arc<S>) -> Followed<M, S, G> {
        let count = starts_of::<M, S>(&model).len();
        assert!(
            count == 1,
            "expected the code to start in one initial state of the model, got {count}: choose it by `Describes::starts_in`, or implement `Refines`"
        );

        let actions = ByAction { model, machine: PhantomData };
        Refinement::unfinished(self.clone(), Following { actions, scope: self })
    }
}

/// The [`Mapping`] of a scope that follows the model `S`.
pub struct Following<M: Checkable, S, G: Ghost<M> = ()> {
    pub(super) actions: ByAction<M, S>,
    /// The scope as the user has built it.
    pub(super) scope: Scope<M, G>,
}

pub(super) fn shadow_of<M: Checkable, G: Ghost<M>, S: Describes<M>>(world: &World<M, G>) -> &Shadow<S> {
    world.shadow().expect("expected a world of a scope that follows this model")
}

impl<M: Checkable, S: Describes<M>, G: Ghost<M>> Mapping for Following<M, S, G> {
    type Concrete = Scope<M, G>;
    type Abstract = S;

    fn specification(&self) -> &S {
        &self.actions.model
    }

    fn abstraction(&self, _: &Scope<M, G>, world: &World<M, G>) -> S::State {
        shadow_of::<M, G, S>(world).state().clone()
    }

    fn view(&self, _: &Scope<M, G>, world: &World<M, G>) -> u128 {
        world.follower.as_ref().map_or_else(|| world.ghost.digest(), Shared::digest)
    }

    fn witness(
        &self,
        model: &Scope<M, G>,
        before: &World<M, G>,
        event: &Event<M>,
        after: &World<M, G>,
        walk: &mut Walk<'_, S>,
    ) {
        witness_event(&self.actions, &Step { model, before, event, after }, shadow_of(before), walk);
    }

    fn witness_key(&self, scope: &Scope<M, G>, before: &World<M, G>, event: &Event<M>) -> Option<u128> {
        witness_key(scope, before, event)
    }

    fn prepare_concrete(&self, scope: &mut Scope<M, G>) {
        let model = &self.actions.model;
        let sight = Sight::of::<M, S>(model);
        if sight.inputs {
            scope.show_inputs();
        }

        // A panic of the mapping occurs again in the check.
        let initial = starts_of::<M, S>(model).swap_remove(0);
        if scope.ids().any(|at| quietly(|| self.actions.notices_start(at, &initial)) == Ok(true)) {
            scope.map_starts();
        }

        scope.follow(Shadow::new(Arc::clone(model), initial, sight));
        scope.add_claims(|claims| {
            let text = "each node agrees with the model, as far as the mapping compares them";
            claims.always("agrees", text, agrees::<M, G, S>);
        });
    }

    fn search_start(&self, scope: &mut Scope<M, G>) -> bool {
        search_start(self, scope)
    }

    fn sees_events(&self) -> bool {
        false
    }

    fn reads_disks(&self) -> bool {
        false
    }

    fn keep_cycles(&self, scope: &mut Scope<M, G>) {
        scope.keep_cycles();
    }

    fn waived(&self) -> Vec<Waiver> {
        self.actions.model.waived()
    }

    fn unevaluated(&self) -> Vec<(&'static str, &'static str)> {
        self.actions.model.unevaluated()
    }
}

fn agrees<M: Checkable, G: Ghost<M>, S: Describes<M>>(
    scope: &Scope<M, G>,
    world: &World<M, G>,
) -> Result<(), String> {
    let Some((model, state)) = shadow_of::<M, G, S>(world).model_and_state() else { return Ok(()) };

    for id in scope.ids() {
        if let Some(node) = world.machine(id)
            && !model.agrees(id, node, state)
        {
            return Err(format!("{} is {node:?}, but the model's state is {state:?}", scope.name_of(id)));
        }
    }
    Ok(())
}

/// Presents a [`Describes`] as a [`Refines`] whose ghost is a [`Shadow`].
pub(super) struct ByAction<M, S> {
    pub(super) model: Arc<S>,
    machine: PhantomData<fn(M)>,
}

impl<M: Checkable, S: Describes<M>> ByAction<M, S> {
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
}
