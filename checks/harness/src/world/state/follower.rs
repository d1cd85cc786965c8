//! A second ghost, which holds the state of the model that a scope follows.
//!
//! Its type is erased, so that `.following` changes no type that the scope's claims and functions mention.

use crate::world::{Ghost, Observation};
use quorate_machine::{Input, Machine, NodeId};
use serde::{Serialize, Serializer};
use std::any::Any;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::panic::AssertUnwindSafe;
use std::time::Duration;

pub(crate) struct Follower<M: Machine>(AssertUnwindSafe<Box<dyn AnyGhost<M>>>);

impl<M: Machine> Follower<M> {
    pub(crate) fn new(ghost: impl Ghost<M>) -> Self {
        Follower(AssertUnwindSafe(Box::new(ghost)))
    }

    pub(crate) fn as_any(&self) -> &dyn Any {
        (*self.0.0).as_any()
    }
}

trait AnyGhost<M: Machine>: Debug + Send + Sync {
    fn as_any(&self) -> &dyn Any;
    fn as_data(&self) -> &dyn erased_serde::Serialize;
    fn copy(&self) -> Follower<M>;
    fn equals(&self, other: &dyn Any) -> bool;
    fn digest(&self) -> u128;
    fn see(&mut self, at: NodeId, seen: &Observation<M>);
    fn see_input(&mut self, at: NodeId, input: &Input<M>);
    fn see_tick(&mut self, at: NodeId, now: Duration);
}

impl<M: Machine, G: Ghost<M>> AnyGhost<M> for G {
    fn as_any(&self) -> &dyn Any {
        self
    }

    fn as_data(&self) -> &dyn erased_serde::Serialize {
        self
    }

    fn copy(&self) -> Follower<M> {
        Follower::new(self.clone())
    }

    fn equals(&self, other: &dyn Any) -> bool {
        other.downcast_ref() == Some(self)
    }

    fn digest(&self) -> u128 {
        crate::world::digest(self)
    }

    fn see(&mut self, at: NodeId, seen: &Observation<M>) {
        self.observe(at, seen);
    }

    fn see_input(&mut self, at: NodeId, input: &Input<M>) {
        self.observe_input(at, input);
    }

    fn see_tick(&mut self, at: NodeId, now: Duration) {
        self.observe_tick(at, now);
    }
}

impl<M: Machine + 'static> Ghost<M> for Follower<M> {
    fn observe(&mut self, at: NodeId, seen: &Observation<M>) {
        (*self.0.0).see(at, seen);
    }

    fn observe_input(&mut self, at: NodeId, input: &Input<M>) {
        (*self.0.0).see_input(at, input);
    }

    fn observe_tick(&mut self, at: NodeId, now: Duration) {
        (*self.0.0).see_tick(at, now);
    }
}

impl<M: Machine> Default for Follower<M> {
    fn default() -> Self {
        Follower::new(())
    }
}

impl<M: Machine> Clone for Follower<M> {
    fn clone(&self) -> Self {
        (*self.0.0).copy()
    }
}

impl<M: Machine> PartialEq for Follower<M> {
    fn eq(&self, other: &Self) -> bool {
        (*self.0.0).equals(other.as_any())
    }
}

impl<M: Machine> Eq for Follower<M> {}

impl<M: Machine> Hash for Follower<M> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u128((*self.0.0).digest());
    }
}

impl<M: Machine> Debug for Follower<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (*self.0.0).fmt(f)
    }
}

impl<M: Machine> Serialize for Follower<M> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (*self.0.0).as_data().serialize(serializer)
    }
}
