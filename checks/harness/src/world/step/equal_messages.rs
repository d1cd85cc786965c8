//! Keeps a search finite when timers without a budget pile up equal messages.
//!
//! A search counts the copies of a message exactly up to a threshold. One more entry stands for all further copies. It
//! leaves the network in two ways: as the last of them, or as one of several. On a FIFO link, adjacent merged entries
//! also arrive in any order. So the search has every real run, and some that are not real.
//!
//! Nothing is merged outside a search. The engine replays each finding there, and searches again with a higher threshold
//! if the replay fails.
//!
//! A *retry* is the firing of an *endless* timer, one without a budget. The copies beyond the threshold are *merged*, and
//! form a *pile*. An event that takes one names the *remainder* that it leaves: `Nothing`, or `More` copies.
//!
//! The result of such a search says `equal messages in flight merged`. After four attempts without a real
//! counterexample, or after a cut, the engine tries a bounded search that merges nothing: the code may limit its own
//! retries. If that is cut too, the claim is only bounded.

use crate::engine::signals::unreduced::Unreduced;
use crate::user_code::guard::quietly;
use crate::world::cache::shared::Remainder;
use crate::world::{Checkable, Envelope, Event, Ghost, Network, NetworkKind, Scope, Shared, World, digest};
use quorate_spec::Spec;
use std::collections::{HashSet, VecDeque};
use std::sync::atomic::Ordering::Relaxed;

/// The first threshold is estimated from this many states. The estimate stops once it reaches [`MAX_ESTIMATE`].
const ESTIMATED_STATES: usize = 200;
const MAX_ESTIMATE: usize = 4;

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Sets the threshold for a new search, unless the scope merges nothing or user code reads the network.
    pub(crate) fn begin_merging(&self) {
        self.cache.merging.turn_off();
        if !self.merges_messages() || self.cache.merging.was_read.load(Relaxed) || Unreduced::is_requested() {
            return;
        }

        // A panic occurs again in the search, which reports it.
        let mut copies = 1;
        quietly(|| self.count_copies_without_retries(&mut copies)).ok();
        self.cache.merging.turn_on(copies);
    }

    /// Estimates how many equal messages the code sends on purpose. Its receiver may count them, so merging them could
    /// make the search endless. The estimate covers every initial state, which is therefore exact.
    ///
    /// Raises `copies` to the most seen in a short breadth-first search without retries and faults. It is updated in
    /// place, so that the estimate so far survives a panic.
    fn count_copies_without_retries(&self, copies: &mut usize) {
        let mut pending = VecDeque::from(self.initial_worlds());
        for world in &pending {
            *copies = world.network.most_copies().max(*copies);
        }

        let mut known = HashSet::new();
        while let Some(world) = pending.pop_front()
            && known.len() < ESTIMATED_STATES
            && *copies < MAX_ESTIMATE
        {
            let mut events = Vec::new();
            self.push_events(&world, &mut events);
            for event in &events {
                let is_retry = matches!(event, Event::Timer { node, kind } if self.is_endless(*node, *kind));
                if !is_retry
                    && !self.is_fault(event)
                    && let Some(next) = self.outcome(&world, event)
                    && known.insert(digest(&next))
                {
                    *copies = next.network.most_copies().max(*copies);
                    pending.push_back(next);
                }
            }
        }
    }

    /// Whether the next copy of `sent` to arrive is a merged one.
    pub(crate) fn is_merged(&self, network: &Network<M>, sent: &Shared<Envelope<M::Message>>) -> bool {
        match self.cache.merging.threshold() {
            None => false,
            Some(_) if self.is_fifo() => network.order.merged_position((sent.from, sent.to), sent).is_some(),
            Some(threshold) => network.copies(sent) > threshold,
        }
    }

    /// What remains of a merged message after an event takes `sent`; `None` if it is an ordinary message.
    #[inline]
    pub(crate) fn remainder(&self, sent: &Shared<Envelope<M::Message>>) -> Option<Remainder> {
        sent.remainder().filter(|_| self.cache.merging.threshold().is_some())
    }

    /// If `event` takes a merged message: the network in which that copy is an ordinary message.
    #[inline]
    pub(crate) fn singled_out(&self, world: &World<M, G>, event: &Event<M>) -> Option<Network<M>> {
        let (Event::Deliver(sent) | Event::Duplicate(sent) | Event::Drop(sent)) = event else { return None };
        let remainder = self.remainder(sent)?;

        let mut network = Network::clone(&world.network);
        network.order.single_out((sent.from, sent.to), sent, remainder);
        if remainder == Remainder::More {
            // The event will remove one entry, so another must stand for the rest. `Lossy` only makes `add` keep copies.
            let stored = network.messages().iter().find(|stored| *stored == sent)?.clone();
            network.add(stored, NetworkKind::Lossy { drops: 0, duplicates: 0 });
        }
        Some(network)
    }

    /// Adds the deliveries whose fairness `event` satisfies.
    ///
    /// The last of the merged copies has a fairness constraint of its own, because a pile is finite. That constraint is
    /// excused while the pile is refilled.
    pub(crate) fn push_postponed_deliveries(
        &self,
        world: &World<M, G>,
        event: &Event<M>,
        events: &mut Vec<Event<M>>,
    ) {
        if self.cache.merging.threshold().is_none() {
            return;
        }

        // Delivering any merged copy, even the last, counts as delivering one of several.
        if let Event::Deliver(sent) = event
            && sent.remainder().is_some()
        {
            events.push(Event::Deliver(sent.leaving(Remainder::More)));
        }

        // A send refills a pile only if it joins it: on a FIFO link, nothing may lie between them.
        let Some(step) = self.transition(world, event) else { return };
        for sent in &step.sends {
            if self.is_merged(&world.network, sent) && world.network.order.is_one_pile((sent.from, sent.to)) {
                events.push(Event::Deliver(sent.leaving(Remainder::Nothing)));
            }
        }
    }
}
