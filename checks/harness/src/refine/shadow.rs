//! [`Shadow`]: the ghost that holds the state of a model.

use super::describes::{Sight, first_start, observe};
use super::{Describes, Specification, Unanswered, Walk};
use crate::world::{Ghost, Observation};
use quorate_machine::{Input, Machine, NodeId};
use quorate_spec::Spec;
use serde::{Serialize, Serializer};
use std::borrow::Cow;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

/// The ghost of a world that follows the model `S`: the state that the named actions have led to.
pub struct Shadow<S: Spec> {
    model_and_state: Option<(Arc<S>, S::State)>,
    /// The requests that have no reply yet; `None` unless the mapping reads the request of a reply.
    unanswered: AssertUnwindSafe<Option<Unanswered>>,
}

impl<S: Specification> Shadow<S> {
    pub(super) fn new(model: Arc<S>, initial: S::State, sight: Sight) -> Self {
        let unanswered = sight.requests.then(Unanswered::default);
        Shadow { model_and_state: Some((model, initial)), unanswered: AssertUnwindSafe(unanswered) }
    }

    /// The state of the model.
    ///
    /// # Panics
    /// Unless the scope is [following](crate::world::Scope::following) the model.
    pub fn state(&self) -> &S::State {
        self.known().expect("a `Shadow` needs its model: call `.following(model)` on the scope")
    }

    pub(super) fn model_and_state(&self) -> Option<(&S, &S::State)> {
        self.model_and_state.as_ref().map(|(model, state)| (&**model, state))
    }

    /// The request that `seen` answers, if the mapping reads that.
    pub(super) fn request_of<M: Machine>(&self, seen: &Observation<M>) -> Option<&M::Request> {
        let Observation::Replied { id, .. } = seen else { return None };
        Some(self.unanswered.as_ref()?.request(*id, "it was never sent, or has a reply already"))
    }

    fn known(&self) -> Option<&S::State> {
        self.model_and_state().map(|(_, state)| state)
    }

    /// A refused action leaves the state unchanged. The refinement reports it.
    fn advance(&mut self, take: impl FnOnce(&Self, &mut Walk<'_, S>)) {
        let Some((model, state)) = self.model_and_state() else { return };
        let mut walk = Walk::new(model, &[], Cow::Borrowed(state));
        take(self, &mut walk);

        if !walk.taken().is_empty()
            && let Ok(next) = walk.finish()
            && let Some((_, state)) = &mut self.model_and_state
        {
            *state = next;
        }
    }
}

impl<M: Machine, S: Describes<M>> Ghost<M> for Shadow<S> {
    fn observe(&mut self, at: NodeId, seen: &Observation<M>) {
        match seen {
            // A later start differs from the first only if the model refuses it, which the refinement reports.
            Observation::Restarted => self.advance(|_, walk| first_start::<M, S>(at, walk)),
            _ => self.advance(|shadow, walk| observe(at, seen, shadow.request_of(seen), walk)),
        }
        if let Some(unanswered) = &mut *self.unanswered {
            unanswered.note(seen);
        }
    }

    fn observe_input(&mut self, at: NodeId, input: &Input<M>) {
        self.advance(|_, walk| walk.model().map_input(at, input, walk));
    }

    fn observe_tick(&mut self, at: NodeId, now: Duration) {
        self.advance(|_, walk| {
            if let Some(action) = walk.model().tick_action(at, now) {
                walk.take_unlocated(action);
            }
        });
    }
}

impl<S: Spec> Default for Shadow<S> {
    fn default() -> Self {
        Shadow { model_and_state: None, unanswered: AssertUnwindSafe(None) }
    }
}

impl<S: Specification> Clone for Shadow<S> {
    fn clone(&self) -> Self {
        let unanswered = AssertUnwindSafe(self.unanswered.clone());
        Shadow { model_and_state: self.model_and_state.clone(), unanswered }
    }
}

// All ghosts of one world share the model, so it is not compared, hashed or shown.
impl<S: Specification> PartialEq for Shadow<S> {
    fn eq(&self, other: &Self) -> bool {
        self.known() == other.known() && *self.unanswered == *other.unanswered
    }
}

impl<S: Specification> Eq for Shadow<S> {}

impl<S: Specification> Hash for Shadow<S> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.known().hash(hasher);
        if let Some(unanswered) = &*self.unanswered {
            unanswered.hash(hasher);
        }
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
