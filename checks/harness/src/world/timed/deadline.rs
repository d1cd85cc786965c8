//! Claims about time.

use super::plan::{Incident, Plan};
use crate::world::World;
use quorate_machine::{Machine, NodeId};
use std::time::Duration;

/// One instant of a timed run, as a [`Deadline`] sees it.
#[non_exhaustive]
pub struct Moment<'r, M: Machine, G = ()> {
    /// The world.
    pub world: &'r World<M, G>,
    /// The true time since the start.
    pub now: Duration,
    /// The plan of the run.
    pub plan: &'r Plan<M>,
    /// The node that the claim is about: see [`Deadline::for_each`].
    pub node: NodeId,
}

impl<M: Machine, G> Moment<'_, M, G> {
    /// The incidents that last now, or have ended at most `window` ago. Take premises from these, not from the machines.
    pub fn incidents(&self, window: Duration) -> impl Iterator<Item = &Incident<M>> {
        let since = self.now.saturating_sub(window);
        let recent =
            self.plan.incidents.iter().filter(move |(span, _)| span.start <= self.now && span.end >= since);
        recent.map(|(_, incident)| incident)
    }
}

type Goal<M, G> = fn(&Moment<M, G>) -> Result<(), String>;

/// The claim that, while a premise holds, a goal is never missed for longer than a bound. With a bound of zero it is an
/// invariant that may read the time and the plan.
#[must_use]
pub struct Deadline<M: Machine, G = ()> {
    pub(super) id: &'static str,
    pub(super) text: &'static str,
    pub(super) bound: Duration,
    pub(super) goal: Goal<M, G>,
    pub(super) premise: fn(&Moment<M, G>) -> bool,
    pub(super) nodes: Vec<NodeId>,
}

impl<M: Machine, G> Deadline<M, G> {
    /// A claim whose premise always holds. While the goal is missed, it says why.
    pub fn new(id: &'static str, text: &'static str, bound: Duration, goal: Goal<M, G>) -> Self {
        Deadline { id, text, bound, goal, premise: |_| true, nodes: vec![NodeId(0)] }
    }

    /// Sets the premise. The wait starts again whenever it fails.
    pub fn when(self, premise: fn(&Moment<M, G>) -> bool) -> Self {
        Deadline { premise, ..self }
    }

    /// Makes the claim for each of these nodes, with a wait of its own. The default is node 0.
    pub fn for_each(self, nodes: impl IntoIterator<Item = NodeId>) -> Self {
        Deadline { nodes: nodes.into_iter().collect(), ..self }
    }
}
