//! Lists the enabled events of a world. Also translates an event from another run to the equivalent event in
//! this world.
//!
//! A *monotone* network keeps every message for redelivery; a *lossy* one removes what it delivers. `world.left` holds the
//! remaining budgets. A world is *starting* until every node has had its first start, which is a `Restart` event.
//! A *crash point* interrupts a step after `outputs` outputs, and keeps `keep` unsynced writes.

use crate::world::cache::shared::Remainder;
use crate::world::scope::{CrashLoss, RestartPolicy};
use crate::world::state::network::Envelope;
use crate::world::{Checkable, Event, Ghost, Links, NetworkKind, Partition, Scope, Shared, World};
use quorate_machine::{NodeId, RequestId};
use quorate_spec::Counterpart;
use std::rc::Rc;

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// The id of the next request, and the requests that may be sent under that id. That is the next scripted
    /// request or, after the script, the requests that [`crate::world::Scope::clients`] offers.
    pub fn asks(&self, world: &World<M, G>) -> (RequestId, Vec<M::Request>) {
        let next = world.left.next_request;
        let mut requests = Vec::new();
        if let Some(request) = self.requests.get(usize::from(next)) {
            requests.push(request.clone());
        } else if let Some((max_requests, list_requests)) = &self.clients {
            let sent_after_script = usize::from(next) - self.requests.len();
            // The script and the clients share one counter.
            if sent_after_script < usize::from(*max_requests) && next < u16::MAX {
                list_requests(world, &mut requests);
            }
        }
        (RequestId(next.into()), requests)
    }

    /// The number of unsynced writes at each point between the outputs of `event`. A crash at such a point may
    /// keep up to that many writes. Empty if the event is not enabled.
    pub fn outputs(&self, world: &World<M, G>, event: &Event<M>) -> Vec<usize> {
        self.transition(world, event).map_or_else(Vec::new, |transition| transition.unsynced_at.clone())
    }

    /// Like [`Scope::asks`], but computed once for the state that is being expanded.
    fn cached_requests(&self, world: &World<M, G>) -> Rc<(RequestId, Vec<M::Request>)> {
        self.cache.offered.get(world, || self.asks(world))
    }

    /// Whether a client may send `request` under this id now.
    pub(crate) fn may_request(&self, world: &World<M, G>, id: RequestId, request: &M::Request) -> bool {
        let (next, requests) = &*self.cached_requests(world);
        id == *next && requests.contains(request)
    }

    /// Whether a duplicate of this message is omitted from the enabled events because it has no effect.
    ///
    /// Finding this out requires performing the delivery. A search caches the result. Random runs take only one of
    /// many events, so they skip the test and may offer a duplicate without effect.
    fn hides_duplicate(&self, world: &World<M, G>, envelope: &Shared<Envelope<M::Message>>) -> bool {
        self.cache.steps.is_some() && !self.shows_inputs() && self.idle_delivery(world, envelope)
    }

    /// Translates an event from another run to the equivalent event in `world`. A request is renumbered,
    /// because its id is the number of requests sent before it.
    pub(crate) fn event_again(&self, world: &World<M, G>, event: &Event<M>) -> Counterpart<Event<M>> {
        // A monotone network omits deliveries without effect, so the caller must search the enabled events.
        if self.network == NetworkKind::Monotone || world.is_starting() {
            return Counterpart::Look;
        }

        let event = match event {
            Event::Request { node, request, .. } => {
                let (id, _) = self.asks(world);
                Event::Request { node: *node, id, request: request.clone() }
            }
            Event::CrashDuring { event, outputs, keep } => {
                let Counterpart::Here(event) = self.event_again(world, event) else {
                    return Counterpart::Gone;
                };

                let unsynced = self.outputs(world, &event).get(*outputs).copied();
                let is_crash_point = *outputs > 0 && unsynced.is_some_and(|count| *keep <= count);
                if !is_crash_point || !self.crash_within {
                    return Counterpart::Gone;
                }
                Event::CrashDuring { event: Box::new(event), outputs: *outputs, keep: *keep }
            }
            event => event.clone(),
        };

        let is_enabled = self.possible(world, &event)
            && self.spend(world, &event).is_some()
            && !matches!(&event, Event::Duplicate(envelope) if self.hides_duplicate(world, envelope));
        if is_enabled { Counterpart::Here(event) } else { Counterpart::Gone }
    }

    /// Lists every enabled event.
    pub(crate) fn push_events(&self, world: &World<M, G>, events: &mut Vec<Event<M>>) {
        if world.is_starting() {
            for node in self.ids() {
                if world.node(node).is_unstarted {
                    events.push(Event::Restart { node });
                } else if world.node(node).next_sync().is_some() {
                    events.push(Event::Sync { node });
                }
            }
            return self.push_crashes(world, events);
        }

        if self.network == NetworkKind::Monotone && self.shows_inputs() {
            self.push_all_deliveries(world, events);
        } else if self.cache.reducing.delays.are_omitted() {
            self.push_effective_deliveries(world, events);
        } else {
            self.push_deliveries(world, events);
        }
        self.push_streams(world, events);
        for id in self.ids() {
            self.push_local_events(world, id, events);
        }

        self.push_network_faults(world, events);
        if self.ids().any(|id| world.left.crashes.of(id) > 0) {
            self.push_crashes(world, events);
        }
    }

    /// Lists the restart, timers, requests and sync of the node `id`.
    fn push_local_events(&self, world: &World<M, G>, id: NodeId, events: &mut Vec<Event<M>>) {
        let node = world.node(id);
        let Some(driver) = node.driver() else {
            if self.comeback == RestartPolicy::Later && self.role_of(id).comes_back {
                events.push(Event::Restart { node: id });
            }
            return;
        };

        for kind in driver.armed() {
            let budget = self.timer_budget(id, *kind);
            if budget.is_some_and(|index| world.left.timers[index] > 0) && self.is_due(world, id, *kind) {
                events.push(Event::Timer { node: id, kind: *kind });
            }
        }

        // `is_asked`: nodes of this role take requests.
        let has_requests =
            self.clients.is_some() || usize::from(world.left.next_request) < self.requests.len();
        if has_requests && self.role_of(id).is_asked {
            let (number, requests) = &*self.cached_requests(world);
            for request in requests.iter().filter(|request| self.may_get(world, id, request)) {
                events.push(Event::Request { node: id, id: *number, request: request.clone() });
            }
        }

        if node.next_sync().is_some() {
            events.push(Event::Sync { node: id });
        }
    }

    /// Lists the deliveries on a monotone network, including those that the receiver ignores.
    pub(crate) fn push_all_deliveries(&self, world: &World<M, G>, events: &mut Vec<Event<M>>) {
        for envelope in world.network.messages() {
            let event = Event::Deliver(envelope.clone());
            if self.possible(world, &event) {
                events.push(event);
            }
        }
    }

    /// Lists the deliveries, duplications and losses of the messages that travel on no connection.
    pub(crate) fn push_deliveries(&self, world: &World<M, G>, events: &mut Vec<Event<M>>) {
        if self.network == NetworkKind::Monotone {
            // The message stays in the network, so a delivery that its receiver ignores is no step.
            let mut spare = None;
            for envelope in world.network.messages() {
                let is_cut = world.has_network_fault() && world.is_cut(envelope.from, envelope.to);
                if !is_cut && !self.is_ignored(world, envelope, &mut spare) {
                    events.push(Event::Deliver(envelope.clone()));
                }
            }
            return;
        }

        let mut last = None;
        for envelope in world.network.messages() {
            // Copies of a message are adjacent, and have the same events.
            if last.is_some_and(|last| envelope.equals(last)) {
                continue;
            }
            last = Some(envelope);

            // A merged entry stands for one or more copies, so an event may take the last one or leave more.
            if self.is_merged(&world.network, envelope) {
                self.push_fates(world, &envelope.leaving(Remainder::Nothing), events);
                self.push_fates(world, &envelope.leaving(Remainder::More), events);
            } else if world.network.is_next(envelope) {
                self.push_fates(world, envelope, events);
            }
        }
    }

    /// Lists the delivery, the duplication and the loss of one message.
    fn push_fates(
        &self,
        world: &World<M, G>,
        envelope: &Shared<Envelope<M::Message>>,
        events: &mut Vec<Event<M>>,
    ) {
        // A message across a partition or a failed link can only be lost.
        if world.is_cut(envelope.from, envelope.to) {
            return events.push(Event::Drop(envelope.clone()));
        }

        events.push(Event::Deliver(envelope.clone()));
        if world.left.duplicates > 0 && !self.hides_duplicate(world, envelope) {
            events.push(Event::Duplicate(envelope.clone()));
        }
        // A FIFO link whose connection is already broken loses messages without using the budget.
        if world.left.drops > 0 || world.network.order.is_broken((envelope.from, envelope.to)) {
            events.push(Event::Drop(envelope.clone()));
        }
    }

    /// Lists the cuts of connections, the healing of the network, partitions and link failures.
    fn push_network_faults(&self, world: &World<M, G>, events: &mut Vec<Event<M>>) {
        if let Some(connections) = world.connections()
            && world.left.cuts > 0
        {
            for stream in connections.streams() {
                // A cut matters even if only a close message is in flight: unlike that message, the notice
                // of a cut crosses partitions, has its own fairness, and comes later in the default order.
                if !stream.is_cut() {
                    events.push(Event::Cut { connection: stream.connection() });
                }
            }
        }

        if self.may_heal(world) {
            events.push(Event::Heal);
        }

        if world.left.partitions > 0 && world.split().is_none() {
            for split in Partition::all(self.replicas) {
                events.push(Event::Partition(split));
            }
        }

        if world.left.links > 0 {
            let down = world.down();
            for (from, to) in Links::all(self.replicas) {
                if !down.is_down(from, to) {
                    events.push(Event::LinkDown { from, to });
                }
            }
        }
    }

    /// Lists the crashes between steps, and those that interrupt an event that is already in `events`.
    fn push_crashes(&self, world: &World<M, G>, events: &mut Vec<Event<M>>) {
        let interruptible = events.len();
        let may_crash = |id: NodeId| world.left.crashes.of(id) > 0 && self.may_crash(id);

        for id in self.ids() {
            let node = world.node(id);
            if node.driver().is_some() && may_crash(id) && !world.is_starting() {
                // `crash_loss` is what a crash may destroy: the memory (`Crash`), the disk (`Wipe`), or either.
                if self.crash_loss() != CrashLoss::Disk {
                    for keep in 0..=node.unsynced().len() {
                        events.push(Event::Crash { node: id, keep });
                    }
                }
                if self.crash_loss() != CrashLoss::Memory {
                    events.push(Event::Wipe { node: id });
                }
            }
        }

        if !self.crash_within {
            return;
        }

        for index in 0..interruptible {
            let event = events[index].clone();
            if !event.node().is_some_and(may_crash) {
                continue;
            }

            // A crash before the first output equals a crash before the event, which is listed
            // above.
            for (outputs, unsynced) in self.outputs(world, &event).into_iter().enumerate().skip(1) {
                for keep in 0..=unsynced {
                    let event = Box::new(event.clone());
                    events.push(Event::CrashDuring { event, outputs, keep });
                }
            }
        }
    }
}
