//! Diagnoses the usual cause of an unbounded state space: on a monotone network, a message has a new effect
//! on every delivery.

use crate::user_code::guard::quietly;
use crate::world::{Checkable, Event, Ghost, NetworkKind, Scope, World, digest};
use quorate_spec::short;
use stateright::Model;
use std::collections::{HashSet, VecDeque};

/// The diagnosis tests the messages of only this many states, taken in breadth-first order.
const STATES: usize = 5_000;

/// The same before a search.
const EARLY_STATES: usize = 200;

/// A message is reported if this many consecutive deliveries of it each lead to a new state.
const REPEATS: usize = 16;

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Panics if a scope with partitions needs a network that delivers each message once. Partitions mostly come with such a
    /// network, so this does not wait for the limit of a search.
    pub(crate) fn refuse_endless_partitions(&self) {
        // A panic of the machine occurs again in the search, which reports it.
        if self.partitions > 0
            && let Ok(Some(problem)) = quietly(|| self.repeated_message_within(EARLY_STATES))
        {
            panic!("{}: `.partitions` keeps the default network, on which {problem}", self.name);
        }
    }

    /// Looks for a message that changes the state on every redelivery. Returns a text that explains the problem
    /// and how to fix it.
    pub(crate) fn repeated_message(&self) -> Option<String> {
        self.repeated_message_within(STATES)
    }

    fn repeated_message_within(&self, states: usize) -> Option<String> {
        if self.network != NetworkKind::Monotone {
            return None;
        }

        let mut open = VecDeque::from(self.init_states());
        let mut seen = HashSet::new();
        let mut events = Vec::new();
        while let Some(world) = open.pop_front() {
            self.push_events(&world, &mut events);
            for event in events.drain(..) {
                if let Event::Deliver(sent) = &event
                    && !self.is_on_stream(&sent.message)
                    && self.always_has_effect(&world, &event)
                {
                    let to = self.name_of(sent.to);
                    let message = short(&sent.message);
                    return Some(format!(
                        "the state space may be infinite: {message} has a new effect each time {to} receives it. \
                         Let the machine ignore a repeated message, or bound the copies with `.lossy(lost, repeated)`"
                    ));
                }

                if let Some(next) = self.after(&world, &event, None)
                    && seen.len() < states
                    && seen.insert(digest(&next))
                {
                    open.push_back(next);
                }
            }
        }
        None
    }

    /// Whether [`REPEATS`] deliveries in a row each lead to a new state.
    fn always_has_effect(&self, world: &World<M, G>, delivery: &Event<M>) -> bool {
        let mut seen = HashSet::from([digest(world)]);
        let mut current = world.clone();
        for _ in 0..REPEATS {
            let Some(next) = self.after(&current, delivery, None) else { return false };
            if !seen.insert(digest(&next)) {
                return false;
            }
            current = next;
        }
        true
    }
}
