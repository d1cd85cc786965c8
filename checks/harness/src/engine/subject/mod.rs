//! The parts of a model that a search needs besides its transitions: claims, and kinds of actions.

pub(super) mod step_label;

use crate::{atomic_writes, stated};
use quorate_spec::hooks::{Covering, Previews};
use quorate_spec::temporal::Atoms;
use quorate_spec::{Claim, Fairness, Kind, Remarks, Spec};
use stateright::Model;
use step_label::{Class, Label};

/// Supplies a search with a model's claims and kinds of action.
pub(super) trait Subject<M: Model>: Copy + Sync {
    /// Every claim, in the order of reports.
    fn claims(self, model: &M) -> Vec<Claim<M>>;

    /// Every kind of action that should be taken.
    fn kinds(self, model: &M) -> Vec<Kind>;

    /// Those of the kinds that need not be taken.
    fn optional_kinds(self, _model: &M) -> &'static [Kind] {
        &[]
    }

    /// The kind of one action.
    fn kind(self, model: &M, action: &M::Action) -> Kind;

    /// The name of the state type, for messages.
    fn state_name(self, _model: &M) -> &'static str {
        std::any::type_name::<M::State>()
    }

    /// Whether the steps execute production code.
    fn runs_code(self, _model: &M) -> bool {
        false
    }

    /// Whether the result depends on which of several equal states the search keeps.
    fn needs_one_thread(self, _model: &M) -> bool {
        false
    }

    /// The number of steps after which the search is cut, if it has such a budget.
    fn max_steps(self, _model: &M) -> Option<u64> {
        None
    }

    /// Tells the model that a search begins.
    fn before(self, _model: &M) {}

    /// The model's remarks after the search.
    fn after(self, _model: &M, _complete: bool) -> Remarks {
        Remarks::default()
    }

    /// Whether the model has found its reduction unsound, which invalidates the running search.
    fn is_void(self, _model: &M) -> bool {
        false
    }

    /// Makes the next search more precise, if that is possible.
    fn sharpen(self, _model: &M) -> bool {
        false
    }

    /// Whether the search should start again, with a reduction that omits steps.
    fn try_reduction(self, _model: &M, _transitions: u64) -> bool {
        false
    }

    /// An omitted action that must precede `next`, or else the end of the run.
    fn omitted(self, _model: &M, _state: &M::State, _next: Option<&M::Action>) -> Option<M::Action> {
        None
    }

    /// Lists the fingerprints of successors that the model need not build.
    fn preview(self, _model: &M, _state: &M::State, _actions: &[M::Action], _previews: &mut Previews) {}

    /// The means to skip covered states, if the model has them.
    fn covering(self, _model: &M) -> Option<Covering<'_, M::State, M::Action>> {
        None
    }

    /// Whether the action is a fault. A run is never forced to take a fault.
    fn is_fault(self, _model: &M, _action: &M::Action) -> bool {
        false
    }

    /// Whether the step is known to change nothing.
    fn is_stutter(self, _model: &M, _before: &M::State, _after: &M::State) -> bool {
        false
    }

    /// The kinds of action that a search with a bound on deviations prefers.
    fn default_order(self, _model: &M) -> Vec<Kind> {
        Vec::new()
    }

    /// The fairness that the model states.
    fn fairness(self, _model: &M) -> Vec<Fairness> {
        Vec::new()
    }

    /// What fairness needs to know of the step that takes `action` in `state`.
    fn label(self, model: &M, _state: &M::State, action: &M::Action) -> Label {
        Class { kind: self.kind(model, action), is_fault: false, owner: None }.into()
    }

    /// The atoms of temporal formulas that are true of a step.
    fn atoms(self, _model: &M, _before: &M::State, _after: &M::State) -> Atoms {
        Atoms::default()
    }

    /// A copy that merges states, on which all claims but those of liveness are decided.
    fn reduced_copy(self, _model: &M) -> Option<M> {
        None
    }

    /// The steps that only a bound disables in `state`.
    fn withheld(self, _model: &M, _state: &M::State) -> Vec<Label> {
        Vec::new()
    }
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
        remarks.lines.extend(stated::replaced(model));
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

    fn sharpen(self, model: &M) -> bool {
        model.hooks().sharpen()
    }

    fn try_reduction(self, model: &M, transitions: u64) -> bool {
        model.hooks().try_reduction(transitions)
    }

    fn omitted(self, model: &M, state: &M::State, next: Option<&M::Action>) -> Option<M::Action> {
        model.hooks().omitted(state, next)
    }

    fn covering(self, model: &M) -> Option<Covering<'_, M::State, M::Action>> {
        model.hooks().covering()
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

    fn default_order(self, model: &M) -> Vec<Kind> {
        model.default_order()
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

    fn reduced_copy(self, model: &M) -> Option<M> {
        model.reduced_copy()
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

/// Like [`BySpec`], for a search that may have been resumed from a checkpoint. After a resume, the model's own
/// counters cover only the work since then, so a note is appended to the model's failure messages.
#[derive(Clone, Copy)]
pub(super) struct ByPart {
    pub(super) resumed: bool,
}

impl<M: Spec> Subject<M> for ByPart {
    fn claims(self, model: &M) -> Vec<Claim<M>> {
        BySpec.claims(model)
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

    fn after(self, model: &M, complete: bool) -> Remarks {
        let mut remarks = BySpec.after(model, complete);
        if self.resumed {
            // The model may report a failure only because it did not see the work before the checkpoint. Report
            // the failure anyway: a false alarm is better than a missed failure.
            for failure in &mut remarks.failures {
                failure.push_str(" (since the search was resumed)");
            }
        }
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

    fn sharpen(self, model: &M) -> bool {
        model.hooks().sharpen()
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
        BySpec.label(model, state, action)
    }

    fn atoms(self, model: &M, before: &M::State, after: &M::State) -> Atoms {
        model.hooks().atoms(before, after)
    }

    fn withheld(self, model: &M, state: &M::State) -> Vec<Label> {
        BySpec.withheld(model, state)
    }
}

/// The only kind of action in a model that declares no kinds.
const STEP: Kind = Kind("step");

/// Claims from a plain stateright model's `properties()`.
#[derive(Clone, Copy)]
pub(super) struct ByProperties;

impl<M: Model> Subject<M> for ByProperties {
    fn claims(self, model: &M) -> Vec<Claim<M>> {
        stated::properties(model).as_slice().to_vec()
    }

    fn kinds(self, _: &M) -> Vec<Kind> {
        Vec::new()
    }

    #[inline]
    fn kind(self, _: &M, _: &M::Action) -> Kind {
        STEP
    }
}
