//! Scopes whose machines ask for choices or read a clock, or whose disks forget.
//!
//! ```
//! use quorate::prelude::*;
//!
#![doc = include_str!("../../../snippets/election.rs")]
//!
//! quorate::test::complete(World::of::<Candidate>(2).crashes(1).choices().claim(one_leader));
//! ```
//!
//! Such a scope is *extended*. Its nodes hold their clocks and their earlier disks, and it has the further events
//! [`Event::Tick`], [`Event::CopyDisk`], [`Event::Rollback`] and [`Event::StartClone`].
//!
//! **A choice is part of its event.** The scope puts the answers into the node, takes the plain event, and removes
//! them again. The step cache is keyed by the node, so it tells answers and clock readings apart. To list the
//! outcomes of an event, the scope runs it with the answer 0 to every choice, sees what was asked, and counts up.
//! A first start that chooses or has outputs is always a step of the run.

pub(super) mod choices;
pub(super) mod clock;
mod clock_effect;
pub(super) mod disks;

pub use super::state::event::Rollback;
pub use super::state::node::inputs::{Clock, DiskFaults};
pub(crate) use clock_effect::ClockEffect;

use super::cache::interner::Part;
use super::state::node::inputs::{Inputs, NodeInputs};
use super::{Checkable, Event, Ghost, Node, Scope, Shared, World};
use quorate_spec::{Counterpart, Kind};
use std::borrow::Cow;
use std::sync::Arc;

/// An event, and the state in which it is taken.
type Taken<'a, M, G> = (Cow<'a, World<M, G>>, Cow<'a, Event<M>>);

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Lets the machines call [`Effects::choose`](quorate_machine::Effects::choose).
    pub fn choices(mut self) -> Self {
        self.settings.has_choices = true;
        self
    }

    /// Like [`Scope::choices`], and the machines may also call [`Effects::now`](quorate_machine::Effects::now).
    pub fn clock(mut self, clock: Clock) -> Self {
        self.settings.clock = Some(clock);
        self.choices()
    }

    /// Lets disks forget synced writes. Step claims see a rollback as an [`Event::Crash`].
    pub fn disk_faults(mut self, faults: DiskFaults) -> Self {
        self.settings.disk_faults = Some(faults);
        self
    }

    /// Calls `mark` on the disk that each rollback leaves or clone gets, with the node's number of
    /// [rollbacks](Node::rollbacks) and clones, including this one. A mark stands for what a real start gets from outside
    /// its log, such as a random number.
    pub fn marking(mut self, mark: impl Fn(&mut M::Durable, u8) + Send + Sync + 'static) -> Self {
        self.settings.mark = Some(Arc::new(mark));
        self
    }

    #[inline]
    pub(crate) fn is_extended(&self) -> bool {
        self.settings.has_choices || self.settings.disk_faults.is_some()
    }

    /// Whether nodes get a time or choices besides their events.
    pub(super) fn has_inputs(&self) -> bool {
        self.is_extended() || self.settings.is_timed
    }

    /// The inputs of each node before its first start.
    pub(super) fn first_inputs(&self) -> NodeInputs {
        let mut inputs = NodeInputs::default();
        if self.settings.is_timed {
            inputs.edit().timed.0 = Some(Default::default());
        } else if self.is_extended() {
            *inputs.edit() = Inputs {
                clock: self.settings.clock,
                refuses_choices: !self.settings.has_choices,
                disk_faults: self.disk_fault_budgets(),
                ..Inputs::default()
            };
        }
        inputs
    }

    pub(super) fn disk_fault_budgets(&self) -> DiskFaults {
        self.settings.disk_faults.unwrap_or_default()
    }

    /// The choices, the clock and the disk faults in words, to follow the other bounds.
    pub(super) fn extensions(&self) -> String {
        let mut text = String::new();
        if self.settings.has_choices {
            text += ", any choice";
        }
        if let Some(clock) = self.settings.clock {
            text += &format!(", {clock}");
        }
        if !self.disk_fault_budgets().is_none() {
            text += &format!(", {}", self.disk_fault_budgets());
        }
        text
    }

    pub(super) fn push_extended_events(&self, world: &World<M, G>, events: &mut Vec<Event<M>>) {
        self.push_outcomes(world, events);
        self.push_disk_faults(world, events);
        self.push_clones(world, events);
        for node in self.tick_targets() {
            if self.may_tick(world, node) {
                events.push(Event::Tick { node });
            }
        }
    }

    pub(super) fn after_extended_event(&self, world: &World<M, G>, event: &Event<M>) -> Option<World<M, G>> {
        match event {
            Event::Plain { event, choices } => self.after_event(world, event, choices),
            Event::Tick { node } => self.after_tick(world, *node),
            Event::StartClone { node, choices } => self.after_clone(world, *node, choices),
            Event::CopyDisk { node } => self.after_copy(world, *node),
            Event::Rollback { node, to, choices } => self.after_rollback(world, *node, *to, choices),
            event => self.after_event(world, event, &[]),
        }
    }

    /// Plain events without choices, in the form in which this scope offers them.
    pub(super) fn as_offered(&self, events: Vec<Event<M>>) -> Vec<Event<M>> {
        if !self.is_extended() {
            return events;
        }
        events.into_iter().map(|event| event.with_choices(&[])).collect()
    }

    pub(super) fn extended_event_again(
        &self,
        world: &World<M, G>,
        event: &Event<M>,
    ) -> Counterpart<Event<M>> {
        match event {
            Event::Plain { event, choices } if !self.settings.has_choices && choices.is_empty() => {
                match self.event_again(world, event) {
                    Counterpart::Here(event) => Counterpart::Here(event.with_choices(&[])),
                    other => other,
                }
            }
            _ => Counterpart::Look,
        }
    }

    /// The events that only a limit of the scope disables: the custom bound, or a used-up budget of timers or ticks.
    pub(super) fn withheld_extended_events(&self, world: &World<M, G>) -> Vec<Event<M>> {
        let mut events = Vec::new();
        if self.bound.is_some() && !world.is_starting() {
            // `withheld_events` tries only the answer 0, so events with choices are tested against the bound here.
            self.push_outcomes(world, &mut events);
            events.retain(|event| {
                let Event::Plain { event, choices } = event else { return false };
                let outcome = self.outcome(&self.answering(world, event, choices), event);
                !choices.is_empty() && outcome.is_some_and(|next| !self.is_within_bound(&next))
            });
        }
        events.append(&mut self.as_offered(self.withheld_events(world)));

        // Real time does not stop where the scope's ticks do.
        for node in self.tick_targets() {
            if !world.is_starting()
                && self.is_within_drift(world, node)
                && self.after_tick(world, node).is_none()
            {
                events.push(Event::Tick { node });
            }
        }
        events
    }

    /// The plain event by which `event` is performed, in a state that holds its answers; `None` for a tick, a copy of a
    /// disk and a clone.
    #[inline]
    pub(crate) fn machine_step<'a>(
        &self,
        world: &'a World<M, G>,
        event: &'a Event<M>,
    ) -> Option<Taken<'a, M, G>> {
        match event {
            Event::Plain { event, choices } => {
                Some((self.answering(world, event, choices), Cow::Borrowed(event)))
            }
            Event::Rollback { node, to, choices } => {
                let crash = Event::Crash { node: *node, keep: 0 };
                let before = self.with_pending(world, *node, *to)?;
                let before = self.answering(&before, &crash, choices).into_owned();
                Some((Cow::Owned(before), Cow::Owned(crash)))
            }
            Event::Tick { .. } | Event::CopyDisk { .. } | Event::StartClone { .. } => None,
            _ => Some((Cow::Borrowed(world), Cow::Borrowed(event))),
        }
    }

    /// A step as claims see it.
    pub(super) fn unwrapped<'a>(&self, world: &'a World<M, G>, event: &'a Event<M>) -> Taken<'a, M, G> {
        self.machine_step(world, event).unwrap_or((Cow::Borrowed(world), Cow::Borrowed(event)))
    }

    /// `next`, unless the scope's custom bound excludes it. The result then lists the `kind` of the step.
    pub(super) fn within_bound(&self, next: World<M, G>, kind: Kind) -> Option<World<M, G>> {
        if !self.is_within_bound(&next) {
            self.cache.excluded.note(kind);
            return None;
        }
        Some(next)
    }

    /// A copy of `node` with edited inputs.
    pub(super) fn edited(&self, node: &Node<M>, edit: &dyn Fn(&mut Inputs)) -> Shared<Node<M>> {
        let mut node = node.clone();
        edit(node.inputs.edit());
        self.cache.interner.share(Part::Node, node)
    }
}
