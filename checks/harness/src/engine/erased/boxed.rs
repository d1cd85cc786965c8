//! Type-erased states and actions.

use crate::engine::hash_audit::sample::Like;
use crate::engine::store::frontier::Queue;
use crate::steps::fingerprint::fingerprint;
use std::any::Any;
use std::collections::VecDeque;
use std::hash::{Hash, Hasher};

/// A state of any model.
pub(crate) struct State {
    pub(crate) value: Box<dyn AnyState>,
    /// The deviations of the run to this state. Only a search with a bound on them counts them.
    pub(crate) deviations: u8,
}

/// An action of any model.
pub(crate) struct Action {
    value: Box<dyn AnyAction>,
    pub(crate) is_deviation: bool,
}

trait AnyAction: Any + Send + Sync {
    fn copy(&self) -> Action;
}

impl<A: Clone + Any + Send + Sync> AnyAction for A {
    fn copy(&self) -> Action {
        Action::new(self.clone())
    }
}

impl Clone for Action {
    fn clone(&self) -> Action {
        Action { is_deviation: self.is_deviation, ..(*self.value).copy() }
    }
}

/// The operations on a type-erased state that a search needs.
pub(crate) trait AnyState: Any + Send + Sync {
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
        State::new(self.clone())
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
        State { deviations: self.deviations, ..(*self.value).copy() }
    }
}

impl PartialEq for State {
    fn eq(&self, other: &State) -> bool {
        self.deviations == other.deviations && (*self.value).equals(other)
    }
}

impl Eq for State {}

impl Hash for State {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u128(self.fingerprint());
    }
}

impl State {
    #[inline]
    pub(crate) fn new(state: impl Clone + Eq + Hash + Any + Send + Sync) -> State {
        State { value: Box::new(state), deviations: 0 }
    }

    /// The fingerprint of the concrete state inside the box, and of its deviations if it has any.
    pub(crate) fn fingerprint(&self) -> u128 {
        let hash = (*self.value).fingerprint();
        if self.deviations == 0 { hash } else { fingerprint(&(hash, self.deviations)) }
    }

    #[inline]
    pub(crate) fn typed<S: Any>(&self) -> &S {
        let any: &dyn Any = &*self.value;
        any.downcast_ref().expect("expected a state of this model")
    }

    pub(crate) fn into_typed<S: Any>(self) -> S {
        let any: Box<dyn Any> = self.value;
        *any.downcast().expect("expected a state of this model")
    }
}

impl Action {
    pub(crate) fn new(action: impl Clone + Any + Send + Sync) -> Action {
        Action { value: Box::new(action), is_deviation: false }
    }

    #[inline]
    pub(crate) fn typed<A: Any>(&self) -> &A {
        let any: &dyn Any = &*self.value;
        any.downcast_ref().expect("expected an action of this model")
    }

    pub(crate) fn into_typed<A: Any>(self) -> A {
        let any: Box<dyn Any> = self.value;
        *any.downcast().expect("expected an action of this model")
    }
}

/// A type-erased queue of states. The states are stored inline with their concrete type, so they are not
/// boxed one by one.
#[derive(Default)]
pub(crate) struct States {
    values: Option<Box<dyn AnyQueue>>,
    /// The deviations of each state. A search that does not count them bypasses this queue.
    deviations: VecDeque<u8>,
}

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
    pub(crate) fn typed<S: Clone + Eq + Hash + Any + Send + Sync>(&mut self) -> &mut VecDeque<S> {
        let queue = self.values.get_or_insert_with(|| Box::new(VecDeque::<S>::new()));
        let any: &mut dyn Any = &mut **queue;
        any.downcast_mut().expect("expected the states of this model")
    }
}

impl Queue for States {
    type Item = State;

    fn push(&mut self, state: State) {
        self.deviations.push_back(state.deviations);
        state.value.push_onto(self);
    }

    fn pop(&mut self) -> Option<State> {
        let state = self.values.as_mut()?.pop_boxed()?;
        Some(State { deviations: self.deviations.pop_front().unwrap_or(0), ..state })
    }
}
