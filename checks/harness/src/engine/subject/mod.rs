//! The parts of a model that a search needs besides its transitions: claims, and kinds of actions.

pub(super) mod step_label;

use crate::{engine::signals::atomic_writes, user_code::stated};
use quorate_spec::hooks::Previews;
use quorate_spec::temporal::Atoms;
use quorate_spec::{Claim, Fairness, Kind, Remarks, Spec};
use stateright::Model;
use step_label::{Class, Label};

/// Supplies a search with a model's claims and kinds of action. A typed model has them in its [`Spec`], and a
/// type-erased one behind its trait object.
pub(super) trait Subject<M: Model>: Copy + Sync {
    /// Every claim, in the order of reports.
    fn claims(self, model: &M) -> Vec<Claim<M>>;

    /// Every kind of action that should be taken.
    fn kinds(self, model: &M) -> Vec<Kind>;

    /// Those of the kinds that need not be taken.
    fn optional_kinds(self, model: &M) -> &'static [Kind];

    /// The kind of one action.
    fn kind(self, model: &M, action: &M::Action) -> Kind;

    /// The name of the state type, for messages.
    fn state_name(self, _model: &M) -> &'static str {
        std::any::type_name::<M::State>()
    }

    /// Whether the steps execute production code.
    fn runs_code(self, model: &M) -> bool;

    /// Whether the result depends on which of several equal states the search keeps.
    fn needs_one_thread(self, model: &M) -> bool;

    /// The number of steps after which the search is cut, if it has such a budget.
    fn max_steps(self, _model: &M) -> Option<u64> {
        None
    }

    /// Tells the model that a search begins.
    fn before(self, model: &M);

    /// The model's remarks after the search.
    fn after(self, model: &M, complete: bool) -> Remarks;

    /// Whether the model has found its reduction unsound, which invalidates the running search.
    fn is_void(self, model: &M) -> bool;

    /// Whether the model has met two different parts of states that have the same hash.
    fn has_collision(self, model: &M) -> bool;

    /// Makes the next search more precise, if that is possible.
    fn sharpen(self, model: &M) -> bool;

    /// Whether the search should start again, with a reduction that omits steps.
    fn try_reduction(self, model: &M, transitions: u64) -> bool;

    /// An omitted action that must precede `next`, or else the end of the run.
    fn omitted(self, model: &M, state: &M::State, next: Option<&M::Action>) -> Option<M::Action>;

    /// Lists the fingerprints of successors that the model need not build.
    fn preview(self, _model: &M, _state: &M::State, _actions: &[M::Action], _previews: &mut Previews) {}

    /// Whether the action is a fault. A run is never forced to take a fault.
    fn is_fault(self, model: &M, action: &M::Action) -> bool;

    /// Whether the step is known to change nothing.
    fn is_stutter(self, model: &M, before: &M::State, after: &M::State) -> bool;

    /// The fairness that the model states.
    fn fairness(self, model: &M) -> Vec<Fairness>;

    /// What fairness needs to know of the step that takes `action` in `state`.
    fn label(self, model: &M, state: &M::State, action: &M::Action) -> Label;

    /// The atoms of temporal formulas that are true of a step.
    fn atoms(self, model: &M, before: &M::State, after: &M::State) -> Atoms;

    /// The steps that only a bound disables in `state`.
    fn withheld(self, model: &M, state: &M::State) -> Vec<Label>;
}

fn class<M: Spec>(model: &M, action: &M::Action) -> Class {
    Class { kind: model.kind(action), is_fault: model.is_fault(action), owner: model.owner(action) }
}

/// Gets the claims and the kinds of action from the model's [`Spec`].
#[derive(Clone, Copy)]
pub(super) struct BySpec;

impl<M: Spec> Subject<M> for BySpec {
    fn claims(self, model: &M) -> Vec<Claim<M>> {
        stated::claims(model).as_slice().to_vec()
    }

    fn kinds(self, model: &M) -> Vec<Kind> {
        model.kinds()
    }

    fn optional_kinds(self, model: &M) -> &'static [Kind] {
        atomic_writes::optional_kinds(model)
    }

    #[inline]
    fn kind(self, model: &M, action: &M::Action) -> Kind {
        model.kind(action)
    }

    fn before(self, model: &M) {
        model.before_search();
    }

    fn after(self, model: &M, complete: bool) -> Remarks {
        let mut remarks = model.after_search(complete);
        remarks.bounds.extend(stated::replaced(model));
        remarks
    }

    fn runs_code(self, model: &M) -> bool {
        model.runs_code()
    }

    fn needs_one_thread(self, model: &M) -> bool {
        model.hooks().needs_one_thread()
    }

    fn is_void(self, model: &M) -> bool {
        model.hooks().is_void()
    }

    fn has_collision(self, model: &M) -> bool {
        model.hooks().has_collision()
    }

    fn sharpen(self, model: &M) -> bool {
        model.hooks().sharpen()
    }

    fn try_reduction(self, model: &M, transitions: u64) -> bool {
        model.hooks().try_reduction(transitions)
    }

    fn omitted(self, model: &M, state: &M::State, next: Option<&M::Action>) -> Option<M::Action> {
        model.hooks().omitted(state, next)
    }

    #[inline]
    fn preview(self, model: &M, state: &M::State, actions: &[M::Action], previews: &mut Previews) {
        model.hooks().preview(state, actions, previews);
    }

    #[inline]
    fn is_fault(self, model: &M, action: &M::Action) -> bool {
        model.is_fault(action)
    }

    #[inline]
    fn is_stutter(self, model: &M, before: &M::State, after: &M::State) -> bool {
        model.is_stutter(before, after)
    }

    fn fairness(self, model: &M) -> Vec<Fairness> {
        model.fairness()
    }

    fn label(self, model: &M, state: &M::State, action: &M::Action) -> Label {
        let mut label = Label::from(class(model, action));
        for postponed in &model.postponed(state, action) {
            label.postpones.push(class(model, postponed));
        }
        label
    }

    fn atoms(self, model: &M, before: &M::State, after: &M::State) -> Atoms {
        model.hooks().atoms(before, after)
    }

    fn withheld(self, model: &M, state: &M::State) -> Vec<Label> {
        let mut labels = Vec::new();
        for action in &model.withheld(state) {
            labels.push(class(model, action).into());
        }
        for action in &model.hooks().deferred(state) {
            labels.push(Label { is_deferred: true, ..class(model, action).into() });
        }
        labels
    }
}
