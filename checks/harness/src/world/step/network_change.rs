//! What an event does to the messages in flight. The change is first described, and then either applied or previewed.
//!
//! A message is *dead* if its delivery can never have an effect again. A *stream* is a connection between a client and a
//! server, whose messages are not part of the network.

use crate::world::cache::interner::Operation;
use crate::world::reduction::local::MessageStatus;
use crate::world::reduction::reducer::Reducer;
use crate::world::state::node::Transition;
use crate::world::{Checkable, Crashes, Envelope, Ghost, Network, NetworkKind, Scope, Shared, World};
use smallvec::SmallVec;

type Sent<M> = Shared<Envelope<<M as quorate_machine::Machine>::Message>>;
type Messages<'a, M> = SmallVec<&'a Sent<M>, 8>;

/// The difference between two networks.
pub(crate) struct Change<'a, M: Checkable> {
    before: &'a Shared<Network<M>>,
    step: Option<&'a Transition<M>>,
    /// The index of the message that is delivered or lost.
    taken: Option<usize>,
    added: Messages<'a, M>,
    /// The other messages in flight that are now dead.
    dead: Messages<'a, M>,
    /// The messages that are dead when they are sent.
    unsent: Messages<'a, M>,
    /// The messages that the local graph did not predict.
    pub(crate) unforeseen: Vec<&'a Sent<M>>,
}

impl<'a, M: Checkable> Change<'a, M> {
    #[inline]
    pub(crate) fn new(
        before: &'a Shared<Network<M>>,
        taken: Option<usize>,
        step: Option<&'a Transition<M>>,
    ) -> Self {
        Change {
            before,
            step,
            taken,
            added: SmallVec::new(),
            dead: SmallVec::new(),
            unsent: SmallVec::new(),
            unforeseen: Vec::new(),
        }
    }

    pub(crate) fn dropped(&self) -> [&[&'a Sent<M>]; 2] {
        [&self.unsent, &self.dead]
    }

    fn taken(&self) -> Option<&'a Sent<M>> {
        self.taken.map(|index| &self.before.messages()[index])
    }

    fn survives(&self, sent: &Sent<M>) -> bool {
        !self.dead.iter().any(|dead| dead.equals(sent))
    }

    /// What [`Network::sum`] gains; `None` if a gap of a FIFO link ends. The step must not crash or merge messages.
    #[inline]
    pub(crate) fn gain(&self, is_fifo: bool) -> Option<u128> {
        let mut gain = 0_u128;
        for added in &self.added {
            gain = gain.wrapping_add(added.digest());
        }
        for dead in &self.dead {
            gain = gain.wrapping_sub(dead.digest());
        }
        if let Some(taken) = self.taken() {
            gain = gain.wrapping_sub(taken.digest());
        }
        if !is_fifo {
            return Some(gain);
        }

        let order = &self.before.order;
        let link = self.taken().map(|sent| (sent.from, sent.to));
        if link.is_some_and(|ends| order.has_gap(ends)) {
            return None;
        }
        for (index, sent) in self.added.iter().enumerate() {
            let mut earlier = 0;
            for other in &self.added[..index] {
                earlier += usize::from(other.to == sent.to);
            }
            gain = gain.wrapping_add(order.gain_by_send((sent.from, sent.to), earlier, sent));
        }
        Some(gain.wrapping_add(order.gain_by_removal(self.step?.id, link, |sent| self.survives(sent))))
    }
}

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Adds to `change` the messages that its step sends into the network.
    #[inline]
    pub(crate) fn note_sends(&self, change: &mut Change<'_, M>) {
        let Some(step) = change.step else { return };
        let is_monotone = self.network == NetworkKind::Monotone;

        for sent in &step.sends {
            let is_known =
                || change.before.contains(sent) || change.added.iter().any(|added| added.equals(sent));
            let is_on_stream = step.uses_connections && self.is_on_stream(&sent.message);
            if !(is_on_stream || (is_monotone && is_known())) {
                change.added.push(sent);
            }
        }
    }

    /// Notes in `change` the messages that are dead after its step, which leaves the budget `crashes`.
    #[inline]
    pub(crate) fn note_dead<'a>(
        &self,
        reducer: &Reducer<M>,
        world: &World<M, G>,
        crashes: Crashes,
        change: &mut Change<'a, M>,
    ) {
        let Some(step) = change.step else { return };
        // A world that has just started may be outside the custom bound, where not even a dead message can arrive.
        if self.network != NetworkKind::Monotone && self.bound.is_some() && world.is_starting() {
            return;
        }

        let mut is_dead = |sent: &'a Sent<M>| {
            let id = sent.to;
            let node = if id == step.id { Some(&step.node) } else { world.nodes.get(usize::from(id.0)) };
            let Some(node) = node.filter(|node| !node.is_unstarted) else { return false };
            let crashes = crashes.of(id);

            let graph = match reducer {
                Reducer::Graph(graph) => graph,
                Reducer::Stated(checked) => return checked.is_dead(node, crashes, sent),
            };
            let status = graph.status(node, crashes, sent);
            if status == MessageStatus::Unforeseen {
                change.unforeseen.push(sent);
            }
            status == MessageStatus::Dead
        };

        change.added.retain(|sent| {
            let is_unsent = is_dead(sent);
            if is_unsent {
                change.unsent.push(*sent);
            }
            !is_unsent
        });

        // A message that was alive stays alive until its receiver changes.
        let has_crashed = crashes != world.left.crashes;
        if !has_crashed && world.node(step.id).equals(&step.node) {
            return;
        }
        for (index, sent) in change.before.messages().iter().enumerate() {
            let may_have_died = (has_crashed || sent.to == step.id) && Some(index) != change.taken;
            if may_have_died && is_dead(sent) && !change.before.order.marks_crash(sent) {
                change.dead.push(sent);
            }
        }
    }

    /// The network after `change`; `None` if the event does not use the network.
    pub(crate) fn changed_network(
        &self,
        world: &World<M, G>,
        change: &Change<'_, M>,
    ) -> Option<Shared<Network<M>>> {
        let fifo_step = change.step.filter(|_| self.is_fifo());
        let sends = !change.added.is_empty() || fifo_step.is_some();
        if !sends && change.taken.is_none() && change.dead.is_empty() {
            return None;
        }

        // Copies of a message beyond the threshold become one entry, so that retries cannot pile up forever.
        let threshold = self.cache.merging.threshold().filter(|_| sends);
        let is_received = change.taken().is_some_and(|sent| world.is_up(sent.to));

        // The cache key must cover everything on which the new network depends.
        let mut key = Operation::Change.on(change.before).and(is_received);
        for number in [change.taken, threshold, Some(change.added.len())] {
            key = key.and(number.unwrap_or(usize::MAX) as u64);
        }
        for sent in &change.added {
            key = key.and(sent.serial());
        }
        for sent in &change.dead {
            key = key.and(sent.serial());
        }
        if let Some(step) = fifo_step {
            key = key.and(step.outputs.serial());
        }

        Some(self.cache.interner.result(key).unwrap_or_else(|| {
            let stays = |index: usize, sent: &Sent<M>| Some(index) != change.taken && change.survives(sent);
            let removed = change.dead.len() + usize::from(change.taken.is_some());
            let mut network =
                change.before.filtered(change.before.len() + change.added.len() - removed, stays);
            for sent in &change.added {
                network.add((*sent).clone(), self.network);
            }

            if let Some(step) = fifo_step {
                if let Some(sent) = change.taken() {
                    network.dequeue(sent, is_received);
                }
                network.order.retain(|sent| change.survives(sent));
                network.enqueue(self, step, &change.unsent);
            }
            if let Some(threshold) = threshold {
                network.merge_copies(threshold, &self.cache.merging.was_read);
            }
            self.cache.interner.computed(key, network)
        }))
    }
}
