//! The inner loop of a search: every step from one state.
//!
//! This loop is the only part of the engine that is compiled for each model. Most successors end here, in the cache of recent states,
//! and never reach the parts that know the model without its types (`erased.rs`).

use super::frontier::link;
use super::reach::Steps;
use super::recent::Recent;
use super::sample;
use super::subject::Subject;
use super::tally::{Place, Tally};
use quorate_spec::Claim;
use stateright::Model;
use std::any::Any;

/// The state that is expanded, and the records that the search keeps of its steps.
#[derive(Clone, Copy)]
pub(super) struct Origin {
    pub(super) at: Place,
    /// The number that identifies the state in links.
    pub(super) from: u32,
    /// Whether a claim is about steps, so that each action must be cloned for its evaluation.
    pub(super) has_step_claims: bool,
    /// Whether steps are recorded, to find the states that can reach an end.
    pub(super) records_steps: bool,
}

/// The notes of one thread about the steps that it takes. They are the same for every model.
pub(super) struct Notes {
    pub(super) tally: Tally,
    /// The steps recorded in this level, if steps are recorded.
    pub(super) steps: Steps,
    pub(super) recent: Recent,
    /// The number of the action that is being taken, for the report of a panic.
    pub(super) doing: Option<u32>,
    /// The number of states that are still compared in full before sampling begins.
    early: u32,
}

impl Notes {
    pub(super) fn new(tally: Tally) -> Self {
        Notes { tally, steps: Steps::default(), recent: Recent::new(), doing: None, early: sample::EARLY }
    }

    /// Whether a state with this fingerprint is compared in full.
    #[inline]
    pub(super) fn is_sampled(&self, fingerprint: u128) -> bool {
        self.early > 0 || sample::is_chosen(fingerprint)
    }

    /// Records a step. Returns its link if the table must be asked, and `None` if the thread met the state a moment ago.
    #[inline]
    pub(super) fn admit(&mut self, origin: Origin, action: u32, fingerprint: u128) -> Option<u64> {
        self.early = self.early.saturating_sub(1);
        if origin.records_steps {
            self.steps.step(origin.at.id, fingerprint);
        }
        let link = link(origin.from, action);
        (!self.recent.knew(fingerprint, link)).then_some(link)
    }
}

/// A successor that waits to be inserted into the table.
pub(super) struct Successor<T> {
    pub(super) fingerprint: u128,
    pub(super) link: u64,
    pub(super) state: T,
}

/// The lists of one thread, which keep their memory from state to state.
pub(super) struct Buffers<M: Model> {
    pub(super) batch: Vec<Successor<M::State>>,
    pub(super) actions: Vec<M::Action>,
    /// For a model without its types: the list of its own actions.
    pub(super) typed_actions: Option<Box<dyn Any + Send>>,
}

impl<M: Model> Default for Buffers<M> {
    fn default() -> Self {
        Buffers { batch: Vec::new(), actions: Vec::new(), typed_actions: None }
    }
}

/// A model with its kinds and claims.
pub(super) struct Rules<'a, M: Model, S> {
    pub(super) model: &'a M,
    pub(super) subject: S,
    pub(super) claims: &'a [Claim<M>],
}

impl<M: Model<Action: Clone>, S: Subject<M>> Rules<'_, M, S> {
    /// Takes every step from `state` and evaluates the claims about it. `found` gets each successor with the number of its action.
    /// Returns whether the state has no successor but by faults.
    #[inline]
    pub(super) fn successors(
        &self,
        (state, origin): (&M::State, Origin),
        notes: &mut Notes,
        actions: &mut Vec<M::Action>,
        mut found: impl FnMut(&mut Notes, u32, M::State),
    ) -> bool {
        let Rules { model, subject, claims } = *self;
        let mut is_end = true;
        actions.clear();
        model.actions(state, actions);
        for (number, action) in (0..).zip(actions.drain(..)) {
            notes.doing = Some(number);
            let tally = &mut notes.tally;
            let kind = tally.coverage.index(subject.kind(model, &action));
            let copy = origin.has_step_claims.then(|| action.clone());
            let is_fault = is_end && subject.is_fault(model, &action);
            let Some(next) = model.next_state(state, action) else { continue };
            let is_stutter = subject.is_stutter(model, state, &next);
            is_end &= is_fault || is_stutter;
            if !model.within_boundary(&next) {
                tally.outside += 1;
                continue;
            }
            tally.transitions += 1;
            if let Some(action) = &copy {
                tally.step(
                    model,
                    claims,
                    (state, action, &next),
                    Place { action: Some(number), ..origin.at },
                );
            }
            if !is_stutter {
                tally.coverage.count(kind);
                found(notes, number, next);
            }
        }
        notes.doing = None;
        is_end
    }
}
