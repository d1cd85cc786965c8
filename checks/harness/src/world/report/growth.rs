//! Diagnoses the usual causes of an unbounded state space on a monotone network: a message has a new effect on every
//! delivery, or the answers to it never repeat.

use crate::user_code::guard::quietly;
use crate::world::{Checkable, Envelope, Event, Ghost, NetworkKind, Scope, Shared, World, digest};
use quorate_spec::short;
use stateright::Model;
use std::collections::{HashSet, VecDeque};

/// The diagnosis tests the messages of only this many states, taken in breadth-first order.
const STATES: usize = 5_000;

/// The same before a search.
const EARLY_STATES: usize = 200;

/// A message is reported if this many consecutive deliveries of it each lead to a new state.
const REPEATS: usize = 16;

type Sent<M> = Shared<Envelope<<M as quorate_machine::Machine>::Message>>;

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Panics if a scope with partitions needs a network that delivers each message once. Partitions mostly come with such a
    /// network, so this does not wait for the limit of a search.
    pub(crate) fn refuse_endless_partitions(&self) {
        // A panic of the machine occurs again in the search, which reports it.
        let find = || self.diagnose(EARLY_STATES, |world, sent| self.repeated_effect(world, sent));
        if self.partitions > 0
            && let Ok(Some(problem)) = quietly(find)
        {
            panic!("{}: `.partitions` keeps the default network, on which {problem}", self.name);
        }
    }

    /// Looks for a message that makes the state space infinite. Returns a text that explains the problem.
    pub(crate) fn endless_message(&self) -> Option<String> {
        self.diagnose(STATES, |world, sent| {
            self.repeated_effect(world, sent).or_else(|| self.growing_answers(world, sent))
        })
    }

    /// The first problem that a delivery has in one of the first `states`.
    fn diagnose(
        &self,
        states: usize,
        problem: impl Fn(&World<M, G>, &Sent<M>) -> Option<String>,
    ) -> Option<String> {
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
                    && let Some(problem) = problem(&world, sent)
                {
                    return Some(format!("the state space may be infinite: {problem}"));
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

    /// Reports `sent` if [`REPEATS`] deliveries of it in a row each lead to a new state.
    fn repeated_effect(&self, world: &World<M, G>, sent: &Sent<M>) -> Option<String> {
        let mut seen = HashSet::from([digest(world)]);
        let mut current = world.clone();
        for _ in 0..REPEATS {
            let next = self.after(&current, &Event::Deliver(sent.clone()), None);
            current = next.filter(|next| seen.insert(digest(next)))?;
        }

        Some(format!(
            "{} has a new effect each time {} receives it. \
             Let the machine ignore a repeated message, or bound the copies with `.lossy(lost, repeated)`",
            short(&sent.message),
            self.name_of(sent.to)
        ))
    }

    /// Reports `sent` if it begins a chain of [`REPEATS`] different answers, none of which changes its receiver.
    fn growing_answers(&self, world: &World<M, G>, sent: &Sent<M>) -> Option<String> {
        let mut chain = vec![sent.clone()];
        for index in 0..REPEATS {
            let step = self.transition(world, &Event::Deliver(chain[index].clone()));
            let step = step.filter(|step| step.node == *world.node(step.id))?;
            let is_new = |answer: &&Sent<M>| chain.iter().all(|known| known.message != answer.message);
            chain.push(step.sends.iter().find(is_new)?.clone());
        }

        let [first, second, third] = [0, 1, 2].map(|index| short(&chain[index].message));
        Some(format!("each answer is a new message, although no node changes: {first}, {second}, {third}, …"))
    }
}
