//! Lists the outcomes of the choices in an event, and takes one of them.
//!
//! A machine *asks* for a *choice* among `n` *options*, and gets an *answer* in `0..n`. An *outcome* is the sequence of
//! all answers in one step; variables named `choices` hold one. A *plain* event reads the
//! answers from its node, and takes 0 for any that is absent.
//!
//! A *crash point* `(outputs, keep)` interrupts a step after `outputs` outputs, and keeps `keep` unsynced writes.

use crate::user_code::guard::quietly;
use crate::world::state::timer_pace::Pace;
use crate::world::{Checkable, Event, Ghost, NetworkKind, Scope, World};
use std::borrow::Cow;
use std::collections::BTreeSet;

/// The maximum number of combinations of answers in one step.
const MAX_OUTCOMES: usize = 1_024;

/// Lists every sequence of answers of one step. `asked` runs the step with some answers, followed by zeros, and
/// returns the number of options of each of its choices.
pub(in crate::world) fn enumerate(asked: &dyn Fn(&[usize]) -> Vec<usize>) -> Vec<Vec<usize>> {
    let mut outcomes = Vec::new();
    let mut choices = Vec::new();
    let mut options = Vec::new();
    loop {
        // Answers that lead to a panic are listed too, so that the panic occurs in the step that has them.
        if let Ok(found) = quietly(|| asked(&choices)) {
            options = found;
            choices.resize(options.len(), 0);
        }
        outcomes.push(choices.clone());
        assert!(
            outcomes.len() <= MAX_OUTCOMES,
            "the choices of one step have more than {MAX_OUTCOMES} outcomes (their options: {options:?}): \
             configure the machine with a smaller range for checks"
        );

        // Advance the last answer that has options left. Later answers are dropped, since their choices may depend on it.
        let Some(last) = (0..choices.len()).rfind(|index| choices[*index] + 1 < options[*index]) else {
            return outcomes;
        };
        choices.truncate(last + 1);
        choices[last] += 1;
    }
}

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// `world`, with `choices` put into the node that handles `event`.
    pub(super) fn answering<'w>(
        &self,
        world: &'w World<M, G>,
        event: &Event<M>,
        choices: &[usize],
    ) -> Cow<'w, World<M, G>> {
        let mut world = Cow::Borrowed(world);
        if !choices.is_empty()
            && let Some(id) = event.node()
            && let Some(node) = world.to_mut().nodes.get_mut(usize::from(id.0))
        {
            *node = self.edited(node, &|inputs| inputs.choices = choices.to_vec());
        }
        world
    }

    /// The number of options of each choice in `event`, given the answers in `world`.
    pub(in crate::world) fn asked(&self, world: &World<M, G>, event: &Event<M>) -> Vec<usize> {
        self.transition(world, event).map_or_else(Vec::new, |step| step.asked.clone())
    }

    pub(super) fn outcomes(&self, world: &World<M, G>, event: &Event<M>) -> Vec<Vec<usize>> {
        enumerate(&|choices| self.asked(&self.answering(world, event, choices), event))
    }

    /// Lists each enabled plain event, once for each outcome of its choices.
    pub(super) fn push_outcomes(&self, world: &World<M, G>, events: &mut Vec<Event<M>>) {
        let mut plain = Vec::new();
        self.push_plain_events(world, &mut plain);
        if !self.settings.has_choices {
            return events.extend(self.as_offered(plain));
        }

        // These are only the crash points of the first outcome.
        plain.retain(|event| !matches!(event, Event::CrashDuring { .. }));

        for event in plain {
            let outcomes = self.outcomes(world, &event);
            self.refuse_endless_delivery(&event, &outcomes);
            for choices in &outcomes {
                events.push(event.clone().with_choices(choices));
            }
            if self.may_interrupt(world, &event) {
                self.push_interruptions(world, &event, &outcomes, events);
            }
        }
    }

    /// Whether the node that handles `event` may crash in the middle of it.
    fn may_interrupt(&self, world: &World<M, G>, event: &Event<M>) -> bool {
        let may_crash = |id| world.left.crashes.of(id) > 0 && self.may_crash(id);
        let is_crash = matches!(event, Event::Crash { .. } | Event::Wipe { .. });
        self.crash_within && !is_crash && event.node().is_some_and(may_crash)
    }

    /// Lists the crashes between the outputs of each of the `outcomes` of `event`.
    fn push_interruptions(
        &self,
        world: &World<M, G>,
        event: &Event<M>,
        outcomes: &[Vec<usize>],
        events: &mut Vec<Event<M>>,
    ) {
        let crash_points = |choices: &[usize]| {
            // The number of unsynced writes after 0, 1, 2, … outputs. A crash after 0 equals one before the event.
            // A step that panics gets no crash points; the search reports the panic when it takes the whole step.
            let unsynced = quietly(|| self.outputs(&self.answering(world, event, choices), event));
            let mut points = Vec::new();
            for (outputs, unsynced) in unsynced.unwrap_or_default().into_iter().enumerate().skip(1) {
                points.extend((0..=unsynced).map(|keep| (outputs, keep)));
            }
            points
        };

        let all: BTreeSet<_> = outcomes.iter().flat_map(|choices| crash_points(choices)).collect();
        for (outputs, keep) in all {
            // A crash may prevent later choices, and the restart may add others.
            let crash = Event::CrashDuring { event: Box::new(event.clone()), outputs, keep };
            for choices in self.outcomes(world, &crash) {
                if crash_points(&choices).contains(&(outputs, keep)) {
                    events.push(crash.clone().with_choices(&choices));
                }
            }
        }
    }

    /// Panics if a delivery has several outcomes, its message is never removed from the network, and the scope has idle
    /// timers, which fire only when no delivery has an effect.
    ///
    /// A delivery that asks for a choice counts as having an effect. If it has none, and its message
    /// stays in flight, it would block every idle timer.
    fn refuse_endless_delivery(&self, event: &Event<M>, outcomes: &[Vec<usize>]) {
        let Event::Deliver(sent) = event else { return };
        let stays = self.network == NetworkKind::Monotone && !self.is_on_stream(&sent.message);
        if stays && self.has_pace(Pace::Idle) {
            assert!(
                outcomes.len() == 1,
                "{:?} leads to a choice, which `.idle_timer` does not support on the default network: \
                 add `.lossy` or `.fifo`",
                sent.message
            );
        }
    }

    /// The world after `event`; `None` unless it is enabled, and `choices` answers exactly what it asks.
    pub(super) fn after_event(
        &self,
        world: &World<M, G>,
        event: &Event<M>,
        choices: &[usize],
    ) -> Option<World<M, G>> {
        if !self.settings.has_choices && choices.is_empty() {
            return self.after_plain_event(world, event);
        }

        let before = self.answering(world, event, choices);
        let next = self.after_plain_event(&before, event);
        self.watch_clock(&before, event);
        let mut next = next?;

        let asked = self.asked(&before, event);
        if asked.len() != choices.len()
            || choices.iter().zip(&asked).any(|(choice, options)| choice >= options)
        {
            return None;
        }

        self.remove_answers(world, &before, event, &mut next);
        Some(next)
    }

    /// The answers belong to one event, so they must not stay in the state `next`. `answering` is `world` with them.
    pub(crate) fn remove_answers(
        &self,
        world: &World<M, G>,
        answering: &World<M, G>,
        event: &Event<M>,
        next: &mut World<M, G>,
    ) {
        let Some(id) = event.node().filter(|id| !answering.node(*id).same(world.node(*id))) else { return };

        // An unchanged node keeps its allocation, by which a stutter is recognised.
        next.nodes[usize::from(id.0)] = if next.node(id).same(answering.node(id)) {
            world.node(id).clone()
        } else {
            self.edited(next.node(id), &|inputs| inputs.choices.clear())
        };
    }
}
