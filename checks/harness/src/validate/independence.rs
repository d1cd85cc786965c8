//! Tests whether the order of concurrent events matters to an event that does not fit.
//!
//! A model does not say which of its steps commute, and the number of orders is exponential. So this module follows one
//! order for each process, in which that process runs as early as it can. Any two concurrent events occur both ways round
//! in these orders. Within an order, every missing value and every unlogged step is tried.
//!
//! The test is evidence, not proof: an event may fit only while several other processes are each at a certain line.

use super::causality::earliest_for;
use super::matcher::Matcher;
use super::nearest::{self, Distance};
use super::recording::EventId;
use crate::engine::fingerprint;
use crate::steps;
use quorate_spec::Spec;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::hash::Hash;

/// The test gives up if more states than this are possible after one event.
const MAX_POSSIBLE: usize = 1_024;

/// The states that are possible at one point of an order, by their fingerprints.
type Possible<S> = BTreeMap<u128, S>;

pub(super) struct Independence<'a, M: Spec> {
    pub(super) matcher: &'a Matcher<'a, M>,
    /// The number of states that all tests together may still visit.
    pub(super) budget: u64,
}

impl<M: Spec<State: Clone + Hash, Action: Clone + Debug>> Independence<'_, M> {
    /// Whether each order of the events before `positions` leads to the same states, and the event `stuck` has the
    /// same wrong value wherever it could occur among them.
    pub(super) fn holds(&mut self, positions: &[usize], stuck: EventId) -> bool {
        let Some(expected) = self.follow(stuck.process, positions, Some(stuck)) else { return false };

        let mut others = (0..positions.len()).filter(|process| *process != stuck.process);
        others.all(|process| {
            self.follow(process, positions, None).is_some_and(|states| states.keys().eq(expected.keys()))
        })
    }

    /// The states after the order in which the process `first` runs earliest. `None` if an event of the order does not
    /// fit, if one changes what is wrong with the event `watched`, or if there are too many states.
    fn follow(
        &mut self,
        first: usize,
        end: &[usize],
        watched: Option<EventId>,
    ) -> Option<Possible<M::State>> {
        let Matcher { model, recording, .. } = self.matcher;
        let mut order = earliest_for(recording, first, end).into_iter();
        let mut positions = vec![0; end.len()];
        let mut states = self.with_unlogged_steps(model.init_states())?;
        let mut lasting: Option<BTreeSet<u128>> = None;

        loop {
            if let Some(event) = watched.filter(|event| recording.ready(&positions).contains(event)) {
                let current = self.wrong_values(&states, event)?;
                let lasting = lasting.get_or_insert_with(|| current.clone());
                lasting.retain(|difference| current.contains(difference));
                if lasting.is_empty() {
                    return None;
                }
            }

            let Some(event) = order.next() else { return Some(states) };
            positions[event.process] += 1;

            let mut next = Vec::new();
            for state in states.values() {
                let successors = self.matcher.explanations(state, &steps::offers(*model, state), event);
                next.extend(successors.into_iter().map(|(_, state)| state));
            }
            states = self.with_unlogged_steps(next)?;
        }
    }

    /// These states, and all that unlogged steps reach from them. `None` if there are none, or too many.
    fn with_unlogged_steps(&mut self, mut open: Vec<M::State>) -> Option<Possible<M::State>> {
        let matcher = self.matcher;
        let mut states = Possible::new();
        while let Some(state) = open.pop() {
            let key = fingerprint(&state);
            if states.contains_key(&key) {
                continue;
            }
            if states.len() == MAX_POSSIBLE {
                return None;
            }
            self.budget = self.budget.checked_sub(1)?;

            if !matcher.unlogged.is_empty() {
                let successors = matcher.unlogged_steps(&state, steps::offers(matcher.model, &state));
                open.extend(successors.into_iter().map(|(_, state)| state));
            }
            states.insert(key, state);
        }
        (!states.is_empty()).then_some(states)
    }

    /// The fingerprints of the differences between the event and its nearest allowed steps; `None` if it fits.
    ///
    /// A step that is refused does not count, because a guard does not show on what it depends.
    fn wrong_values(&self, states: &Possible<M::State>, event: EventId) -> Option<BTreeSet<u128>> {
        let mut by_distance: BTreeMap<Distance, BTreeSet<u128>> = BTreeMap::new();
        for state in states.values() {
            for attempt in nearest::attempts(self.matcher, state, event) {
                if let Ok(differences) = attempt.differences {
                    by_distance.entry(attempt.distance).or_default().insert(fingerprint(&differences));
                }
            }
        }

        let (distance, nearest) = by_distance.pop_first()?;
        (distance != Distance::OtherState(0)).then_some(nearest)
    }
}
