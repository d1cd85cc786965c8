//! Rebuilds a run from the links between states and their parents.
//!
//! The search stores no runs. For each state, the table has a numeric id and a link: the id of the parent,
//! and the index of the action taken there. The links are followed back to an initial state.
//!
//! The run is then replayed from that state. Each replayed state must have the id that the search recorded.
//! If it does not, the model is nondeterministic; the run is then followed as far as possible, and the
//! difference is reported.
//!
//! `keep` is the strategy that fingerprints states and queues them (`expand/representation.rs`).

use super::representation::Keep;
use crate::engine::store::frontier::unlink;
use crate::engine::store::visited::Table;
use crate::user_code::guard::panic_message;
use crate::verdict::Run;
use quorate_spec::words::plural;
use stateright::Model;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// The parent id recorded for an initial state, which has no parent.
pub(crate) const ROOT: u32 = u32::MAX;

/// A replayed run.
pub(crate) struct Retraced<M: Model> {
    /// The run, as far as it could be followed; `None` if even its initial state was not found.
    pub(crate) run: Option<Run<M>>,
    /// The first difference between the search and the replay, if any.
    pub(crate) difference: Option<String>,
    /// Whether the run was followed to its end.
    pub(crate) is_complete: bool,
}

/// Reconstructs runs by following the recorded parent ids and replaying the actions.
pub(crate) struct Retracer<'a, M, K> {
    pub(crate) model: &'a M,
    pub(crate) keep: &'a K,
    pub(crate) table: &'a Table,
}

impl<M, K> Retracer<'_, M, K>
where
    M: Model,
    M::State: Clone,
    M::Action: Clone,
    K: Keep<M>,
{
    /// The run to the state `id`, followed by the action with the index `last_action`, if there is one.
    pub(crate) fn run(&self, id: u32, last_action: Option<u32>) -> Retraced<M> {
        let mut path = Vec::new();
        let mut current = id;
        while current != ROOT {
            let (parent, number) = unlink(self.table.link(current));
            path.push((current, number));
            current = parent;
        }
        path.reverse();

        let mut retraced = Retraced { run: None, difference: None, is_complete: false };
        let follow = AssertUnwindSafe(|| self.follow(&path, last_action, &mut retraced));
        if let Err(panic) = catch_unwind(follow) {
            let message = format!("it panicked when a run was replayed: {}", panic_message(&*panic));
            retraced.difference.get_or_insert(message);
        }
        retraced
    }

    /// Replays `path`: a list of state ids, each with the index of the initial state or action that leads to
    /// it.
    fn follow(&self, path: &[(u32, u32)], last_action: Option<u32>, retraced: &mut Retraced<M>) {
        let [(first, number), steps @ ..] = path else { return };

        // No action leads to an initial state, so `()` stands in for one.
        let mut inits = self.model.init_states().into_iter().map(|state| ((), Some(state))).collect();
        let difference = &mut retraced.difference;
        let describe = || format!("initial state {number}");
        let Some(((), init)) = self.pick(&mut inits, *first, *number, difference, describe) else { return };

        let run = retraced.run.insert(Run { init, steps: Vec::new() });
        for (index, (id, number)) in steps.iter().enumerate() {
            let before = run.last();
            let mut next = self.successors(before);
            let describe = || format!("action {number} after {} of a run", plural(index, "step"));
            let Some(step) = self.pick(&mut next, *id, *number, difference, describe) else { return };
            run.steps.push(step);
        }

        let Some(number) = last_action else {
            retraced.is_complete = true;
            return;
        };

        // The claim is evaluated on this last step itself, so its target state need not be looked up in the
        // table.
        if let Some(action) = action(self.model, run.last(), number)
            && let Some(next) = self.model.next_state(run.last(), action.clone())
        {
            run.steps.push((action, next));
            retraced.is_complete = true;
        } else {
            let length = plural(run.len(), "step");
            difference.get_or_insert(format!(
                "action {number} after {length} of a run was possible in the search, but not in the replay"
            ));
        }
    }

    /// Every action in a state, with its successor.
    fn successors(&self, state: &M::State) -> Vec<(M::Action, Option<M::State>)> {
        let mut actions = Vec::new();
        self.model.actions(state, &mut actions);
        let next = |action: M::Action| (action.clone(), self.model.next_state(state, action));
        actions.into_iter().map(next).collect()
    }

    /// Picks the (action, successor) pair that leads to the state `id`. The search recorded index `number` for
    /// it. If that pair leads elsewhere, records the difference and tries the other pairs.
    fn pick<A: Clone>(
        &self,
        alternatives: &mut Vec<(A, Option<M::State>)>,
        id: u32,
        number: u32,
        difference: &mut Option<String>,
        describe: impl Fn() -> String,
    ) -> Option<(A, M::State)> {
        // The fingerprint to which the recorded index leads this time, for the message.
        let mut fingerprint = None;
        if let Some((action, Some(state))) = alternatives.get(number as usize) {
            let found = self.keep.fingerprint(self.model, state);
            if self.table.find(found) == Some(id) {
                return Some((action.clone(), state.clone()));
            }
            fingerprint = Some(found);
        }

        let replayed = fingerprint
            .map_or_else(|| "nothing".to_owned(), |fingerprint| format!("state {fingerprint:032x}"));
        let recorded = self
            .table
            .fingerprint_of(id)
            .map_or_else(String::new, |fingerprint| format!(" {fingerprint:032x}"));
        difference.get_or_insert(format!(
            "{} gave state{recorded} in the search, but {replayed} in the replay",
            describe()
        ));

        alternatives.drain(..).find_map(|(action, state)| {
            let state = state?;
            let fingerprint = self.keep.fingerprint(self.model, &state);
            (self.table.find(fingerprint) == Some(id)).then_some((action, state))
        })
    }
}

/// The action with the index `number` in a state.
pub(crate) fn action<M: Model>(model: &M, state: &M::State, number: u32) -> Option<M::Action> {
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    actions.into_iter().nth(number as usize)
}
