//! Finds a passing run that is similar to a failing one.

use super::any_live::AnyLive;
use super::untyped::{Action, State, Untyped};
use crate::steps;
use crate::trace::Recorder;
use crate::verdict::Run;
use std::collections::VecDeque;

/// A search for a similar run takes at most this many steps.
const STEPS: usize = 30_000;

/// The most steps examined in search of a continuation that triggers the property.
const FURTHER: usize = 10_000;

/// The same limit for each single state of the failing run.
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
    /// The run that passes `property` and is most similar to `run`, which breaks it at step `at`. It leaves out one step, or
    /// takes another one instead, as late as possible, and then goes on as before. After that step the property is put to the
    /// test, and holds. A run that ends with the same action is preferred. `None` if no such run was found.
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
    /// The actions that can happen after `shared` instead of that of the failing run. `None`: nothing happens.
    fn others(&self, shared: &Run<Untyped>, fork: usize) -> Vec<Option<Action>> {
        let (offers, texts) = self.recorder.on_offer(shared.last());
        let own = self.recorder.text(&self.actions[fork]);
        let others =
            offers.into_iter().zip(texts).filter(|(_, text)| *text != own).map(|(other, _)| Some(other));
        [None].into_iter().chain(others).collect()
    }

    /// The run that takes `other` after `shared`, and then the rest of the failing run, as far as that is possible and breaks
    /// nothing; and whether it ends with the same action. `None` if the property is not triggered on the way, or if
    /// `other` is impossible or breaks it.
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

    /// The number of steps that `run` has in common with the failing run.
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

    /// The value of the property over a step; `None` if the step breaks it, or reaches what the failing run reaches.
    fn value(&mut self, before: &State, action: &Action, after: &State) -> Option<char> {
        self.taken += 1;
        if self.recorder.shows(self.property, Some((before, action)), after) {
            return None;
        }
        Some(self.recorder.value_of(self.property, Some((before, action)), after))
    }
}
