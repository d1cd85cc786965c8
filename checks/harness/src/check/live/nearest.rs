//! Finds a passing run that is similar to a failing one.

use super::any_live::AnyLive;
use super::untyped::{Action, State, Untyped};
use crate::steps;
use crate::trace::Recorder;
use crate::verdict::Run;
use std::collections::VecDeque;

/// A search for a similar run takes at most this many steps.
const STEPS: usize = 30_000;

/// The maximum total number of steps examined while searching for a continuation that triggers the property.
const FURTHER: usize = 10_000;

/// The maximum number of steps examined from any one state of the failing run, while searching for a
/// continuation that triggers the property.
const FROM_EACH: usize = 2_000;

/// A search for a run in which `property` holds.
struct Search<'a> {
    recorder: Recorder<'a, Untyped>,
    property: &'a str,
    /// The actions of the failing run.
    actions: Vec<Action>,
    taken: usize,
}

impl AnyLive {
    /// Finds a run that satisfies `property` and is most similar to `run`, which violates it at step `at`.
    ///
    /// The result drops or replaces one step, as late as possible, and then continues like `run`. The property must
    /// be triggered after that step. A run that ends with the same action is preferred.
    pub(super) fn nearest_to(&self, run: &Run<Untyped>, at: usize, property: &str) -> Option<Run<Untyped>> {
        let recorder = Recorder::new(&self.model, self.form);
        let actions: Vec<Action> = run.actions().take(at).cloned().collect();
        let mut search = Search { recorder, property, actions, taken: 0 };
        let mut other_end: Option<Run<Untyped>> = None;
        let mut left: Vec<Run<Untyped>> = Vec::new();
        for fork in (0..at).rev() {
            let shared = Run { init: run.init.clone(), steps: run.steps[..fork].to_vec() };
            for other in search.others(&shared, fork) {
                match search.passing(&shared, other, fork) {
                    Some((run, true)) => return Some(run),
                    Some((run, false)) => _ = other_end.get_or_insert(run),
                    None => {}
                }
            }
            left.push(shared);
            if search.taken > STEPS {
                break;
            }
        }
        other_end.or_else(|| {
            search.taken = 0;
            left.iter().find_map(|from| search.tested_later(from))
        })
    }
}

impl Search<'_> {
    /// The enabled actions after the prefix `shared`, except the one that the failing run takes there. The list
    /// also contains `None`, which means skipping that step.
    fn others(&self, shared: &Run<Untyped>, fork: usize) -> Vec<Option<Action>> {
        let (offers, texts) = self.recorder.on_offer(shared.last());
        let own = self.recorder.text(&self.actions[fork]);
        let others =
            offers.into_iter().zip(texts).filter(|(_, text)| *text != own).map(|(other, _)| Some(other));
        [None].into_iter().chain(others).collect()
    }

    /// Builds a variant of the failing run: the prefix `shared`, then the action `other`, then each remaining
    /// action that is enabled and does not violate the property. Returns the variant, and whether it ends with
    /// the same action as the failing run. Returns `None` if `other` is disabled or violates the property, or
    /// if the variant never triggers the property.
    fn passing(
        &mut self,
        shared: &Run<Untyped>,
        other: Option<Action>,
        fork: usize,
    ) -> Option<(Run<Untyped>, bool)> {
        let mut run = shared.clone();
        let mut values = Vec::new();
        if let Some(other) = other {
            let next = steps::take(self.recorder.model, run.last(), other.clone())?;
            values.push(self.value(run.last(), &other, &next)?);
            run.steps.push((other, next));
        }
        let rest: Vec<Action> = self.actions[fork + 1..].to_vec();
        for action in rest {
            let step = self.recorder.take_possible(run.last(), &[action]).steps.pop();
            let Some((action, next)) = step else { continue };
            let Some(value) = self.value(run.last(), &action, &next) else { continue };
            values.push(value);
            run.steps.push((action, next));
        }
        let is_tested = values.iter().skip(self.shared_by(&run) - fork).any(|value| *value == 'T');
        let last = |action: &Action| self.recorder.text(action);
        let ends_alike = run.steps.len() > fork
            && run.steps.last().map(|(action, _)| last(action)) == self.actions.last().map(last);
        is_tested.then_some((run, ends_alike))
    }

    /// The length of the common prefix of `run` and the failing run.
    fn shared_by(&self, run: &Run<Untyped>) -> usize {
        let text = |action: &Action| self.recorder.text(action);
        run.actions().zip(&self.actions).take_while(|(own, failing)| text(own) == text(failing)).count()
    }

    /// The shortest continuation of `from` in which the property is triggered, and holds.
    fn tested_later(&mut self, from: &Run<Untyped>) -> Option<Run<Untyped>> {
        let mut open = VecDeque::from([from.clone()]);
        let mut further = 0;
        while let Some(run) = open.pop_front() {
            for action in steps::offers(self.recorder.model, run.last()) {
                let Some(next) = steps::take(self.recorder.model, run.last(), action.clone()) else {
                    continue;
                };
                let Some(value) = self.value(run.last(), &action, &next) else { continue };
                let mut longer = run.clone();
                longer.steps.push((action, next));
                if value == 'T' && self.shared_by(&longer) < longer.steps.len() {
                    return Some(longer);
                }
                open.push_back(longer);
                further += 1;
            }
            if further > FROM_EACH || self.taken > FURTHER {
                return None;
            }
        }
        None
    }

    /// The property's value over a step, as a trace character. Returns `None` if the step violates the property
    /// or, for a `sometimes` claim, reaches it.
    fn value(&mut self, before: &State, action: &Action, after: &State) -> Option<char> {
        self.taken += 1;
        if self.recorder.shows(self.property, Some((before, action)), after) {
            return None;
        }
        Some(self.recorder.value_of(self.property, Some((before, action)), after))
    }
}
