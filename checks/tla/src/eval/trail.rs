//! [`Trail`]: the way that a walk has taken so far.

use super::context::Context;
use super::frame::{Frame, Slot};
use crate::expr::Definition;
use crate::value::{Shown, Value};

/// A list on the stack, with the latest event first.
pub(crate) struct Trail<'a> {
    event: Event<'a>,
    earlier: Option<&'a Trail<'a>>,
}

pub(super) enum Event<'a> {
    /// A conjunct was true.
    Passed,
    Branch(usize),
    Bound(&'a Frame<'a>),
    Picked(&'a Value),
    Entered(&'a Definition, &'a Frame<'a>),
    /// The index of an action, and a number that differs each time the walk gets to a mark.
    Marked(usize, u32),
}

/// A call of an operator of a module.
pub(crate) struct Entered<'a> {
    pub name: &'static str,
    pub definition: &'a Definition,
    frame: &'a Frame<'a>,
}

impl<'a> Trail<'a> {
    pub(super) const START: &'static Trail<'static> = &Trail { event: Event::Passed, earlier: None };

    #[inline]
    pub(super) fn then(&'a self, event: Event<'a>) -> Trail<'a> {
        Trail { event, earlier: Some(self) }
    }

    fn latest_first(&'a self) -> impl Iterator<Item = &'a Event<'a>> {
        std::iter::successors(Some(self), |trail| trail.earlier).map(|trail| &trail.event)
    }

    fn in_order(&'a self) -> impl Iterator<Item = &'a Event<'a>> {
        Vec::from_iter(self.latest_first()).into_iter().rev()
    }

    /// The index of the action, and the number of this visit to it.
    pub(crate) fn mark(&'a self) -> Option<(usize, u32)> {
        self.latest_first().find_map(|event| match event {
            Event::Marked(action, visit) => Some((*action, *visit)),
            _ => None,
        })
    }

    /// The number of conjuncts that were true.
    pub(super) fn progress(&'a self) -> usize {
        self.latest_first().filter(|event| matches!(event, Event::Passed)).count()
    }

    pub(crate) fn calls(&'a self) -> impl Iterator<Item = Entered<'a>> {
        self.in_order().filter_map(Event::call)
    }

    /// The first call behind the mark of the action.
    pub(crate) fn marked_call(&'a self) -> Option<Entered<'a>> {
        self.in_order().skip_while(|event| !matches!(event, Event::Marked(..))).find_map(Event::call)
    }

    /// The branches and the values that were chosen. Steps with one label are numbered in the order of these lists.
    pub(crate) fn choices(&'a self) -> Vec<Shown> {
        let mut choices = Vec::new();
        for event in self.in_order() {
            match event {
                Event::Branch(index) => choices.push(Shown::Int(*index as i64)),
                Event::Picked(value) => choices.push(value.shown()),
                Event::Bound(frame) => choices.extend(frame.slots.iter().filter_map(|slot| match slot {
                    Slot::Value(value) => Some(value.shown()),
                    _ => None,
                })),
                Event::Passed | Event::Entered(..) | Event::Marked(..) => {}
            }
        }
        choices
    }
}

impl<'a> Event<'a> {
    fn call(&'a self) -> Option<Entered<'a>> {
        let Event::Entered(definition, frame) = *self else { return None };
        Some(Entered { name: definition.name?, definition, frame })
    }
}

impl Entered<'_> {
    /// The value of each argument, or `None` for an operator. An argument that the step does not use may fail, and
    /// there is no list then.
    pub(crate) fn arguments(&self, context: &Context<'_>) -> Option<Vec<Option<Value>>> {
        // Without parameters, the frame is the one around the definition.
        let slots = if self.frame.depth > self.definition.depth { self.frame.slots } else { &[] };
        let value = |slot: &Slot<'_>| match slot {
            Slot::Value(value) => Some(Some(Value::clone(value))),
            Slot::Argument(argument, home, _) => context.owned(argument, home).ok().map(Some),
            Slot::Operator(..) | Slot::Kept(_) => Some(None),
        };
        slots.iter().map(value).collect()
    }
}
