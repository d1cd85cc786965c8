//! Type-erased states and actions.

use super::fingerprint::fingerprint;
use super::frontier::Queue;
use super::sample::Like;
use std::any::Any;
use std::collections::VecDeque;
use std::hash::{Hash, Hasher};

/// A state of any model.
pub(super) struct State(Box<dyn AnyState>);

/// An action of any model.
pub(super) struct Action(Box<dyn AnyAction>);

trait AnyAction: Any + Send + Sync {
    fn copy(&self) -> Action;
}

impl<A: Clone + Any + Send + Sync> AnyAction for A {
    fn copy(&self) -> Action {
        Action(Box::new(self.clone()))
    }
}

impl Clone for Action {
    fn clone(&self) -> Action {
        (*self.0).copy()
    }
}

/// The operations on a type-erased state that a search needs.
pub(super) trait AnyState: Any + Send + Sync {
    fn fingerprint(&self) -> u128;
    fn equals(&self, other: &State) -> bool;
    fn copy(&self) -> State;
    fn push_onto(self: Box<Self>, queue: &mut States);
}

impl<S: Clone + Eq + Hash + Any + Send + Sync> AnyState for S {
    fn fingerprint(&self) -> u128 {
        fingerprint(self)
    }

    fn equals(&self, other: &State) -> bool {
        self == other.typed::<S>()
    }

    fn copy(&self) -> State {
        State(Box::new(self.clone()))
    }

    fn push_onto(self: Box<Self>, queue: &mut States) {
        queue.typed().push(*self);
    }
}

impl Like<State> for dyn AnyState {
    fn is(&self, other: &State) -> bool {
        self.equals(other)
    }

    fn stored(&self) -> State {
        self.copy()
    }
}

impl Clone for State {
    fn clone(&self) -> State {
        (*self.0).copy()
    }
}

impl PartialEq for State {
    fn eq(&self, other: &State) -> bool {
        (*self.0).equals(other)
    }
}

impl Eq for State {}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u128((*self.0).fingerprint());
    }
}

impl State {
    #[inline]
    pub(super) fn new(state: impl Clone + Eq + Hash + Any + Send + Sync) -> State {
        State(Box::new(state))
    }

    /// The fingerprint of the concrete state inside the box.
    pub(super) fn fingerprint(&self) -> u128 {
        (*self.0).fingerprint()
    }

    #[inline]
    pub(super) fn typed<S: Any>(&self) -> &S {
        let any: &dyn Any = &*self.0;
        any.downcast_ref().expect("expected a state of this model")
    }

    pub(super) fn into_typed<S: Any>(self) -> S {
        let any: Box<dyn Any> = self.0;
        *any.downcast().expect("expected a state of this model")
    }
}

impl Action {
    pub(super) fn new(action: impl Clone + Any + Send + Sync) -> Action {
        Action(Box::new(action))
    }

    #[inline]
    pub(super) fn typed<A: Any>(&self) -> &A {
        let any: &dyn Any = &*self.0;
        any.downcast_ref().expect("expected an action of this model")
    }

    pub(super) fn into_typed<A: Any>(self) -> A {
        let any: Box<dyn Any> = self.0;
        *any.downcast().expect("expected an action of this model")
    }
}

/// A type-erased queue of states. The states are stored inline with their concrete type, so they are not
/// boxed one by one.
#[derive(Default)]
pub(super) struct States(Option<Box<dyn AnyQueue>>);

trait AnyQueue: Any + Send {
    fn pop_boxed(&mut self) -> Option<State>;
}

impl<S: Clone + Eq + Hash + Any + Send + Sync> AnyQueue for VecDeque<S> {
    fn pop_boxed(&mut self) -> Option<State> {
        self.pop_front().map(State::new)
    }
}

impl States {
    /// The queue with its concrete type. The first call creates it.
    #[inline]
    pub(super) fn typed<S: Clone + Eq + Hash + Any + Send + Sync>(&mut self) -> &mut VecDeque<S> {
        let queue = self.0.get_or_insert_with(|| Box::new(VecDeque::<S>::new()));
        let any: &mut dyn Any = &mut **queue;
        any.downcast_mut().expect("expected the states of this model")
    }
}

impl Queue for States {
    type Item = State;

    fn push(&mut self, state: State) {
        state.0.push_onto(self);
    }

    fn pop(&mut self) -> Option<State> {
        self.0.as_mut()?.pop_boxed()
    }
}
