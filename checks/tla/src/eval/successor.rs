//! [`Successor`]: a step of `Next`, and the form in which the cache keeps it.
//!
//! The cache keeps only the variables that a step changes, so one entry serves all states that differ in the others.

use super::context::{Context, Variables};
use super::tables::Recorded;
use crate::value::{Digest, Sequence, Value};

pub(crate) struct Successor {
    /// The index of the action.
    pub action: usize,
    /// Tells apart the calls of that action from one state.
    pub visit: u32,
    pub state: Sequence,
}

impl<'a> Context<'a> {
    fn state(&self) -> &'a [Value] {
        let Variables::Whole(values) = self.current else { unreachable!("expected the walk of an action") };
        values
    }

    /// Keeps the `steps` of a walk that has passed the marks `visits`.
    pub(super) fn record_steps(&self, key: &Digest, steps: &[Successor], visits: std::ops::Range<u32>) {
        let before = &self.state()[..self.evaluator.variables.len()];
        let mut recorded = Vec::with_capacity(3 * steps.len() + 1);
        let mut weight = 0;
        for step in steps {
            for (variable, (old, new)) in (0..).zip(before.iter().zip(step.state.iter())) {
                if !new.is_copy_of(old) {
                    weight += Digest::of_value(new).weight();
                    recorded.push(Recorded::Change(variable, new.clone()));
                }
            }
            recorded.push(Recorded::Step(step.action as u32, step.visit - visits.start));
        }
        recorded.push(Recorded::End(visits.end - visits.start));

        weight += 2 * recorded.len();
        self.counters.cache.borrow_mut().steps.insert(key, recorded.into(), weight);
    }

    /// Adds the cached steps, if there are any, and counts their marks in `visits`.
    #[inline]
    pub(super) fn recall_steps(&self, key: &Digest, steps: &mut Vec<Successor>, visits: &mut u32) -> bool {
        let cache = self.counters.cache.borrow();
        let Some(recorded) = cache.steps.get(key) else { return false };

        let mut start = 0;
        for (index, item) in recorded.iter().enumerate() {
            match item {
                Recorded::Change(..) => {}
                Recorded::Step(action, visit) => {
                    let state = self.changed_state(&recorded[start..index]);
                    steps.push(Successor { action: *action as usize, visit: *visits + visit, state });
                    start = index + 1;
                }
                Recorded::End(passed) => *visits += passed,
            }
        }
        true
    }

    #[inline]
    fn changed_state(&self, mut changes: &[Recorded]) -> Sequence {
        let count = self.evaluator.variables.len();
        Sequence::new(self.state().iter().enumerate().map(|(index, old)| match changes {
            [Recorded::Change(variable, new), later @ ..] if *variable as usize == index => {
                changes = later;
                new.clone()
            }
            _ if index == count => self.next_level().unwrap_or_else(|| old.clone()),
            _ => old.clone(),
        }))
    }
}
