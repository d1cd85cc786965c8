//! The search rules for a register with compare-and-set and append.
//!
//! A value is *observed* if a read returns it or a compare-and-set expects it. Each of these reductions keeps a
//! linearization if there is one:
//!
//! * All values that are not observed, and that no append can extend to an observed one, are one state.
//! * A ready read that fits the state is taken at once. So is a write of an unobserved value over another.
//! * Of ready operations with the same effect, only the one that returns first is tried.
//! * A value that is written only once is not overwritten before all its observers have seen it.
//! * An operation of unknown outcome is tried only if it leads to a value that a ready operation observes.

use super::appends::{Placement, Placements, place};
use super::call::Call;
use super::value::Value;
use crate::linear::part::Part;
use crate::linear::rules::{Choice, Rules, keep_first_of_equals};
use crate::linear::sets::Done;
use crate::trace::sorting::SharedSort;
use hashbrown::HashSet;

/// The register's value, as far as it can be observed.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Content {
    /// The index of the least observed value that equals the register's value, or that extends it.
    value: u32,
    /// The length of the register's value, if that is a string.
    length: u32,
}

/// Any value that no operation can observe.
const UNOBSERVED: Content = Content { value: u32::MAX, length: 0 };

#[derive(Clone, Copy, PartialEq, Eq)]
enum Effect<'h> {
    /// A write, or with an expected value a read or a compare-and-set.
    Set { expected: Option<Content>, new: Content },
    /// An append that turns `before` into `after`, and any other value into an unobserved one.
    Extend { before: Content, after: Content },
    /// An append without a placement.
    Append(&'h str),
}

/// The operations that concern one observed value.
#[derive(Clone, Default)]
struct Uses {
    /// The number of operations that write it; being the initial value counts as one.
    writers: usize,
    /// The answered operations that observe it.
    observers: Vec<usize>,
    /// The groups of unknown operations that write it.
    unknown_writers: Vec<usize>,
}

pub(super) struct RegisterRules<'a, 'h> {
    part: &'a Part<'h, Call, Value>,
    /// `None` if the search has to place the appends.
    placements: Option<Placements<'h>>,
    /// Sorted.
    observed: Vec<Value>,
    /// One entry for each observed value. Empty without `placements`, because an append might then write any value.
    uses: Vec<Uses>,
    initial: Content,
    answered: Vec<Effect<'h>>,
    /// `None` for a read.
    unknown: Vec<Option<Effect<'h>>>,
}

impl<'a, 'h> RegisterRules<'a, 'h> {
    pub(super) fn new(part: &'a Part<'h, Call, Value>, initial: &Value) -> Self {
        let answered = part.answered.iter().map(|operation| (operation.asked, Some(operation.response)));
        let all = answered.chain(part.maybe.iter().map(|operation| (operation.asked, None)));
        let placements = place(part, initial);
        let observed = all.filter_map(|(call, response)| match call {
            Call::Read => response,
            Call::Cas(expected, _) => Some(expected),
            _ => None,
        });
        let mut observed: Vec<Value> = observed.cloned().collect();
        match &placements {
            Some(placements) => {
                observed.extend(placements.values().map(|placement| placement.before.clone()))
            }
            // An append extends nil, so nil differs from the unobserved values.
            None => observed.push(Value::Nil),
        }
        observed.shared_sort();
        observed.dedup();
        let (uses, answered, unknown) = (Vec::new(), Vec::new(), Vec::new());
        let mut rules =
            RegisterRules { part, placements, observed, uses, initial: UNOBSERVED, answered, unknown };
        rules.initial = rules.content(initial);
        rules.answered =
            part.answered.iter().filter_map(|op| rules.effect(op.asked, Some(op.response))).collect();
        rules.unknown = part.maybe.iter().map(|operation| rules.effect(operation.asked, None)).collect();
        if rules.placements.is_some() {
            rules.uses = rules.index_uses();
        }
        rules
    }

    /// Whether an answered operation observes a value that nothing writes. The search would take long to find that
    /// out, because it first tries every order of the earlier operations.
    pub(super) fn observes_unwritten_value(&self) -> bool {
        self.uses.iter().any(|uses| uses.writers == 0 && !uses.observers.is_empty())
    }

    fn content(&self, value: &Value) -> Content {
        let index = self.observed.partition_point(|observed| observed < value);
        match (value, self.observed.get(index)) {
            (Value::Text(text), Some(Value::Text(observed)))
                if text == observed || self.placements.is_none() && observed.starts_with(&**text) =>
            {
                Content { value: index as u32, length: text.len() as u32 }
            }
            (_, Some(observed)) if observed == value => Content { value: index as u32, length: 0 },
            _ => UNOBSERVED,
        }
    }

    fn effect(&self, call: &'h Call, response: Option<&Value>) -> Option<Effect<'h>> {
        let (expected, new) = match call {
            Call::Append(suffix) => {
                let suffix = suffix.appendable()?;
                let Some(placements) = &self.placements else { return Some(Effect::Append(suffix)) };
                match placements.get(suffix) {
                    Some(Placement { before, after, is_certain: false }) if response.is_some() => {
                        return Some(Effect::Extend {
                            before: self.content(before),
                            after: self.content(after),
                        });
                    }
                    Some(Placement { before, after, .. }) => (Some(before), after),
                    None => return Some(Effect::Set { expected: None, new: UNOBSERVED }),
                }
            }
            Call::Write(new) => (None, new),
            Call::Cas(expected, new) => (Some(expected), new),
            _ => (response, response?),
        };
        Some(Effect::Set { expected: expected.map(|value| self.content(value)), new: self.content(new) })
    }

    fn index_uses(&self) -> Vec<Uses> {
        let mut uses = vec![Uses::default(); self.observed.len()];
        let written = |effect: &Effect<'_>| match *effect {
            Effect::Set { expected, new } if expected != Some(new) && new != UNOBSERVED => {
                Some(new.value as usize)
            }
            Effect::Extend { after, .. } if after != UNOBSERVED => Some(after.value as usize),
            _ => None,
        };
        let initial = Effect::Set { expected: None, new: self.initial };
        let effects = self.answered.iter().chain(self.unknown.iter().flatten()).chain([&initial]);
        effects.filter_map(written).for_each(|value| uses[value].writers += 1);
        for index in 0..self.answered.len() {
            if let Some(expected) = self.expected(index) {
                uses[expected.value as usize].observers.push(index);
            }
        }
        for (group, members) in self.part.groups.iter().enumerate() {
            if let Some(value) = self.unknown[members[0]].as_ref().and_then(written) {
                uses[value].unknown_writers.push(group);
            }
        }
        uses
    }

    /// The value that the answered operation `index` observes.
    fn expected(&self, index: usize) -> Option<Content> {
        match self.answered[index] {
            Effect::Set { expected, .. } => expected,
            Effect::Extend { .. } | Effect::Append(_) => None,
        }
    }

    fn after(&self, content: Content, effect: Effect<'_>) -> Option<Content> {
        match effect {
            Effect::Set { expected, new } => {
                expected.is_none_or(|expected| expected == content).then_some(new)
            }
            Effect::Extend { before, after } => Some(if content == before { after } else { UNOBSERVED }),
            Effect::Append(suffix) => {
                let text = self.observed.get(content.value as usize).and_then(|value| value.appendable());
                let longer = text.map(|text| [&text[..content.length as usize], suffix].concat());
                Some(longer.map_or(UNOBSERVED, |longer| self.content(&Value::Text(longer.into()))))
            }
        }
    }

    /// Whether `content` can never return, although an observer that is not `is_done` needs it.
    fn is_needed(&self, content: Content, is_done: impl Fn(usize) -> bool) -> bool {
        let uses = self.uses.get(content.value as usize);
        uses.is_some_and(|uses| {
            uses.writers == 1 && !uses.observers.iter().rev().all(|index| is_done(*index))
        })
    }

    /// Orders the operations to try. First comes the one that returns first, or whose value a ready observer needs
    /// first. An append that spoils the value comes last.
    fn urgency(&self, content: Content, index: usize, ready: &[usize]) -> (bool, u64) {
        let after = self.after(content, self.answered[index]);
        let served = ready
            .iter()
            .filter(|other| **other == index || after.is_some() && self.expected(**other) == after);
        let deadline = served.map(|other| self.part.answered[*other].returned).min();
        (self.placements.is_none() && after == Some(UNOBSERVED), deadline.unwrap_or(u64::MAX))
    }
}

impl Rules for RegisterRules<'_, '_> {
    type State = Content;

    fn init(&self) -> Content {
        self.initial
    }

    fn answered(&self, content: &Content, index: usize, done: &Done) -> impl IntoIterator<Item = Content> {
        let is_done = |other: usize| other == index || done.contains(other);
        self.after(*content, self.answered[index])
            .filter(|new| new == content || !self.is_needed(*content, is_done))
    }

    fn unknown(&self, content: &Content, index: usize, done: &Done) -> impl IntoIterator<Item = Content> {
        let new = self.unknown[index].and_then(|effect| self.after(*content, effect));
        new.filter(|new| *new != UNOBSERVED && !self.is_needed(*content, |other| done.contains(other)))
    }

    fn choose(&self, content: &Content, ready: &mut Vec<usize>) -> Choice {
        let expected = Some(*content).filter(|content| *content != UNOBSERVED);
        let harmless = Effect::Set { expected, new: *content };
        if let Some(index) = ready.iter().find(|index| self.answered[**index] == harmless) {
            *ready = vec![*index];
            return Choice::Forced;
        }
        let all = ready.clone();
        ready.retain(|index| self.expected(*index).is_none_or(|expected| expected == *content));
        ready.sort_unstable_by_key(|index| self.part.answered[*index].returned);
        keep_first_of_equals(ready, |index| self.answered[index]);
        ready.sort_by_cached_key(|index| self.urgency(*content, *index, &all));
        Choice::Open
    }

    fn useful_groups(&self, _: &Content, ready: &[usize], now: u64) -> Vec<usize> {
        let first = |group: usize| self.part.groups[group][0];
        let is_invoked = |group: &usize| self.part.maybe[first(*group)].invoked <= now;
        if self.placements.is_none() {
            return (0..self.part.groups.len()).take_while(is_invoked).collect();
        }
        // A compare-and-set of unknown outcome that writes a wanted value makes its expected value wanted too.
        let wanted = ready.iter().filter_map(|index| match self.answered[*index] {
            Effect::Extend { before, .. } => Some(before),
            _ => self.expected(*index),
        });
        let mut wanted: Vec<Content> = wanted.collect();
        let (mut seen, mut groups) = (HashSet::new(), Vec::new());
        while let Some(content) = wanted.pop() {
            let writers = &self.uses[content.value as usize].unknown_writers;
            if writers.is_empty() || !seen.insert(content) {
                continue;
            }
            for group in writers.iter().copied().take_while(is_invoked) {
                groups.push(group);
                if let Some(Effect::Set { expected, .. }) = self.unknown[first(group)] {
                    wanted.extend(expected);
                }
            }
        }
        groups
    }
}
