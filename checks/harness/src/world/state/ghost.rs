//! Ghost variables: a record of past events that the protocol's own state does not keep.

use crate::world::{Observation, Renaming};
use quorate_machine::{Input, Machine, NodeId};
use serde::Serialize;
use std::{fmt::Debug, hash::Hash, time::Duration};

/// History kept beside the replicas, so that claims and mappings can refer to the past as well as the current
/// state.
///
/// A ghost sees only observations, never a machine's state.
pub trait Ghost<M: Machine>: Clone + Eq + Hash + Debug + Default + Serialize + Send + Sync + 'static {
    /// Records the observation `seen` of replica `at`.
    fn observe(&mut self, at: NodeId, seen: &Observation<M>);

    /// Records the message or timer with which a step of replica `at` begins, if the world shows those.
    #[doc(hidden)]
    fn observe_input(&mut self, _at: NodeId, _input: &Input<M>) {}

    /// Renames the node ids in the history. Only a [symmetric](crate::world::Symmetric) search needs this.
    fn rename(&mut self, _ids: &Renaming) {}

    /// Records that the [clock](crate::world::Clock) of replica `at` has advanced to `now`.
    fn observe_tick(&mut self, _at: NodeId, _now: Duration) {}

    /// Records that a [disk fault](crate::world::DiskFaults) has changed the disk of replica `at` from `before` to `after`.
    /// [`Observation::Crashed`] follows.
    fn observe_rollback(&mut self, _at: NodeId, _before: &M::Durable, _after: &M::Durable) {}
}

/// The empty ghost, which records no history.
impl<M: Machine> Ghost<M> for () {
    fn observe(&mut self, _at: NodeId, _seen: &Observation<M>) {}
}
