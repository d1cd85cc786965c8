//! The dead-message reduction on lossy and FIFO networks, where the delivery of a dead message is a step.
//!
//! Such a step changes only the network, and at most uses up a budget for losses. So a search that omits it reaches the
//! same nodes and histories, and the same ends. That is enough unless a claim is about steps or cycles, or user code
//! reads the network or those budgets. A message that marks a crash on a FIFO link is kept.
//!
//! A reduced search says "deliveries of dead messages omitted". These rules apply:
//!
//! * A search begins unreduced. It stays so if the scope has a claim on steps, or the search has a depth limit, several
//!   processes or async nodes. A refinement is reduced if it uses `Describes` or `Refines`, but not with a general
//!   `Mapping`, which can see every event. `Scope::dead` is not used.
//! * It starts again unreduced if user code calls `World::network()`, or `World::left()` in a scope with a budget for
//!   losses.
//! * Every trace includes the dead deliveries that it needs. If they lengthen a counterexample, an unreduced search
//!   looks for the shortest. If that search is cut, the result says "may not be the shortest".

use crate::user_code::stated;
use crate::world::reduction::local::Reduction;
use crate::world::{Checkable, Event, Ghost, Scope, World};
use std::sync::atomic::Ordering::Relaxed;

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Tries to build the local graph, if a search of this size can afford it. Returns whether to start again with it.
    pub(crate) fn attempt_reduction(&self, transitions: u64) -> bool {
        if !self.may_omit_deliveries() || !self.may_drop_messages() || self.cache.reducing.current().is_some()
        {
            return false;
        }
        let Some(max_steps) = self.cache.reducing.trial().attempt(transitions, self.settings.max_local_steps)
        else {
            return false;
        };

        let is_excluded = self.has_step_claims()
            || stated::has_liveness(self)
            || self.cache.reducing.was_read.load(Relaxed);
        !is_excluded && self.prepare_graph(max_steps)
    }

    fn prepare_graph(&self, max_steps: usize) -> bool {
        let graph = self.local_graph(max_steps).filter(Reduction::is_whole);
        let is_ready = graph.is_some();
        self.cache.reducing.trial().graph = graph;
        is_ready
    }

    /// Prepares the search that follows a void one, in which steps may have been missing.
    /// `was_misled` says that they were missing because of the filter `asking`, which happens only once.
    pub(crate) fn repair_reduction(&self, was_misled: bool) {
        let max_steps = self.cache.reducing.trial().repair(was_misled);
        if let Some(max_steps) = max_steps.filter(|_| self.may_drop_messages()) {
            self.prepare_graph(max_steps);
        }
    }

    /// An event that the unreduced `world` needs before it can take `next`, or else before it is an end.
    pub(crate) fn omitted_event(&self, world: &World<M, G>, next: Option<&Event<M>>) -> Option<Event<M>> {
        let Some(next) = next else {
            let mut events = Vec::new();
            self.push_deliveries(world, &mut events);
            return events
                .into_iter()
                .find(|event| matches!(event, Event::Deliver(sent) if self.idle_delivery(world, sent)));
        };

        let (Event::Deliver(sent) | Event::Duplicate(sent) | Event::Drop(sent)) = next.uninterrupted() else {
            return None;
        };
        let ends = (sent.from, sent.to);
        let head = world.network.order.messages(ends).next().filter(|head| *head != sent)?.clone();

        // A delivery would end the gap in which `next` loses its message.
        let is_lost = world.is_cut(sent.from, sent.to) || world.network.order.has_gap(ends);
        Some(if is_lost { Event::Drop(head) } else { Event::Deliver(head) })
    }
}
