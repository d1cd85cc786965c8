//! The clocks that machines read, and the steps in which they advance.
//!
//! Such a step is a *tick*. Its *target* is the node whose clock advances, or `None` if all advance together. The *drift*
//! is the number of ticks by which a clock may lead the slowest.

use super::ExtendedWorld;
use crate::plural::plural;
use crate::world::{Checkable, Ghost, World, interner::Part};
use quorate_machine::{Machine, NodeId};
use quorate_spec::Kind;
use std::{fmt, time::Duration};

pub(super) const TICK: Kind = Kind("tick");

/// The bounds of time in a scope: see [`Scope::clock`](crate::world::Scope::clock).
///
/// ```
/// use quorate::world::Clock;
/// use std::time::Duration;
///
/// let clock = Clock::new(4, Duration::from_secs(1)).drift(1);
/// assert_eq!(clock.to_string(), "clocks of 4 ticks of 1s, up to 1 tick apart, kept by restarts");
/// ```
///
/// Each node has a clock that starts at zero. Once all nodes have started, it may tick between any two events,
/// also while the node is down. Timers do not depend on it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[must_use]
pub struct Clock {
    pub(super) ticks: u8,
    pub(crate) tick: Duration,
    drift: u8,
    pub(crate) resets: bool,
}

impl Clock {
    /// Clocks that advance together, up to `ticks` times, by `tick` each time.
    ///
    /// # Panics
    /// If either is zero.
    #[track_caller]
    pub fn new(ticks: u8, tick: Duration) -> Self {
        assert!(ticks > 0 && !tick.is_zero(), "a clock must advance, got {ticks} ticks of {tick:?}");
        Clock { ticks, tick, drift: 0, resets: false }
    }

    /// Lets each clock advance on its own, up to `ticks` ticks ahead of the slowest. A clock may go from behind to
    /// ahead, so two nodes may disagree about the length of an interval by twice that.
    pub fn drift(self, ticks: u8) -> Self {
        Clock { drift: ticks, ..self }
    }

    /// Lets a node's clock read zero again at each restart, as it does in a shell that measures from an `Instant`.
    pub fn reset_by_restarts(self) -> Self {
        Clock { resets: true, ..self }
    }
}

impl fmt::Display for Clock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "clocks of {} of {:?}, ", plural(self.ticks, "tick"), self.tick)?;
        match self.drift {
            0 => write!(f, "no drift")?,
            drift => write!(f, "up to {} apart", plural(drift, "tick"))?,
        }
        write!(f, ", {} by restarts", if self.resets { "reset" } else { "kept" })
    }
}

impl<M: Machine, G> World<M, G> {
    /// What the clock of the node `id` reads.
    ///
    /// # Panics
    /// If the scope has no [clock](crate::world::Scope::clock), or no such node.
    pub fn now(&self, id: NodeId) -> Duration {
        self.node(id).inputs.now().expect("the scope has no clock: end it with `.clock(…)`")
    }
}

impl<M: Checkable, G: Ghost<M>> ExtendedWorld<M, G> {
    /// The `node` of each tick that the scope has.
    pub(super) fn tick_targets(&self) -> Vec<Option<NodeId>> {
        match self.clock {
            None => Vec::new(),
            Some(Clock { drift: 0, .. }) => vec![None],
            Some(_) => self.plain.ids().map(Some).collect(),
        }
    }

    /// The nodes whose clocks a tick advances.
    pub(crate) fn ticking(&self, target: Option<NodeId>) -> impl Iterator<Item = NodeId> {
        self.plain.ids().filter(move |id| target.is_none_or(|target| target == *id))
    }

    /// Whether a tick would keep the clocks within their drift.
    pub(super) fn is_within_drift(&self, world: &World<M, G>, target: Option<NodeId>) -> bool {
        let (Some(clock), Some(id)) = (self.clock, target) else { return true };
        let own = world.node(id).inputs.ticks();
        world.nodes.iter().all(|other| own.saturating_sub(other.inputs.ticks()) < clock.drift)
    }

    pub(super) fn may_tick(&self, world: &World<M, G>, target: Option<NodeId>) -> bool {
        let has_ticks = |id| self.clock.is_some_and(|clock| world.node(id).inputs.ticks() < clock.ticks);
        !world.is_starting() && self.ticking(target).all(has_ticks) && self.is_within_drift(world, target)
    }

    /// The world after a tick; `None` if the tick is not enabled, or breaks the scope's custom bound.
    pub(super) fn after_tick(&self, world: &World<M, G>, target: Option<NodeId>) -> Option<World<M, G>> {
        if !self.tick_targets().contains(&target) || !self.may_tick(world, target) {
            return None;
        }

        self.watch_ignored_messages(world);

        let mut next = world.clone();
        let mut ghost = G::clone(&world.ghost);
        for id in self.ticking(target) {
            next.nodes[usize::from(id.0)] = self.edited(world.node(id), &|inputs| inputs.ticks += 1);
            ghost.observe_tick(id, next.now(id));
        }
        next.ghost = self.plain.interner.share(Part::Ghost, ghost);
        self.within_bound(next, TICK)
    }
}
