//! The one instance of the search code that all models share. It is compiled for the type-erased model.
//!
//! An *audit* compares every state by `Eq`. Other searches compare only a sample.

use super::boxed::{Action, AnyState, State, States};
use super::{Comparison, Erased};
use crate::engine::expand::representation::{Flaws, Keep, Plain};
use crate::engine::expand::{Buffers, Notes, Rules, Visit};
use crate::engine::hash_audit::Audit;
use crate::engine::options::{Options, Store};
use crate::engine::report::Report;
use crate::engine::search::conclude::Shortcut;
use crate::engine::signals::expansion::Expansion;
use crate::engine::signals::unreduced::Unreduced;
use crate::engine::split::conclude_together;
use crate::engine::store::frontier::{Chunk, Queue};
use crate::engine::store::visited::Seen;
use crate::engine::subject::Subject;
use crate::engine::subject::step_label::Label;
use quorate_spec::temporal::Atoms;
use quorate_spec::{Claim, Fairness, Kind, Remarks};

/// Searches the type-erased model, identifying states by hash.
pub(crate) fn search_erased<'m>(
    model: &Erased<'m>,
    options: &Options,
    shortcut: Option<Shortcut<'_, Erased<'m>>>,
) -> Report<Erased<'m>> {
    let keep = ByModel(Plain::new(options.store == Store::Audit, State::fingerprint));
    let mut report = conclude_together(model, &keep, ByObject, options, shortcut);
    report.audit = keep.0.into_audit().map(|audit| Audit { of: ByObject.state_name(model), ..audit });
    if let Some(bound) = model.bound() {
        bound.qualify(&mut report);
    }
    report
}

/// Identifies states as [`Plain`] does, and delegates the inner loops to the model, which knows the concrete
/// types.
struct ByModel<'m>(Plain<Erased<'m>>);

impl<'m> ByModel<'m> {
    /// Like [`Keep::visit`], on boxed states, which count their deviations. No part of this is compiled for each model.
    fn visit_boxed<S: Subject<Erased<'m>>>(
        &self,
        rules: &Rules<'_, Erased<'m>, S>,
        state: State,
        visit: &Visit<'_>,
        notes: &mut Notes,
        buffers: &mut Buffers<Erased<'m>>,
    ) -> Option<State> {
        let identify = |notes: &Notes, next: &State| {
            let hash = next.fingerprint();
            if !self.is_exact() && !notes.is_sampled(hash) {
                return hash;
            }
            rules.model.0.watch(next);
            self.0.compare(hash, next)
        };

        let expansion = (!self.is_exact()).then(|| Expansion::of(&*state.value));
        let is_reexamined = rules.visit(&state, visit, notes, buffers, identify, PartialEq::eq);
        drop(expansion);
        is_reexamined.then_some(state)
    }
}

impl<'m> Keep<Erased<'m>> for ByModel<'m> {
    type Queue = States;

    fn is_same(one: &State, other: &State) -> bool {
        one == other
    }

    fn fingerprint(&self, _: &Erased<'m>, state: &State) -> u128 {
        self.0.distinct(state.fingerprint(), state)
    }

    fn keep(&self, state: State) -> State {
        state
    }

    fn is_exact(&self) -> bool {
        self.0.is_exact()
    }

    fn can_rebuild(&self, model: &Erased<'m>) -> bool {
        // Production code has costly steps, and its states share their parts.
        !self.is_exact() && !model.0.runs_code() && model.0.has_rich_states() && model.bound().is_none()
    }

    fn preserves_cycles(&self, model: &Erased<'m>) -> bool {
        model.bound().is_none()
    }

    /// Rebuilds the state at the end of `path`, appends it to `queue`, and returns its fingerprint.
    fn follow(
        &self,
        model: &Erased<'m>,
        depth: usize,
        path: &[u32],
        buffers: &mut Buffers<Erased<'m>>,
        queue: &mut States,
    ) -> Option<u128> {
        model.0.follow(depth, path, buffers, queue)
    }

    fn compare_sampled(&self, _: &Erased<'m>, fingerprint: u128, state: &State) {
        self.0.compare_sampled(fingerprint, state);
    }

    fn take_flaws(&self) -> Flaws<Erased<'m>> {
        self.0.take_flaws()
    }

    /// Lets the typed model visit the next state of `queue`. It calls `compare` for each successor that is to
    /// be compared by `Eq`.
    fn visit<S: Subject<Erased<'m>>>(
        &self,
        rules: &Rules<'_, Erased<'m>, S>,
        queue: &mut States,
        visit: &Visit<'_>,
        notes: &mut Notes,
        buffers: &mut Buffers<Erased<'m>>,
    ) -> Option<State> {
        if rules.model.bound().is_some() {
            return self.visit_boxed(rules, queue.pop()?, visit, notes, buffers);
        }

        let compare = |hash, state: &dyn AnyState| self.0.compare(hash, state);
        let comparison = Comparison { is_audit: self.is_exact(), compare: &compare };
        rules.model.0.visit(queue, visit, notes, buffers, &comparison)
    }

    fn store(
        &self,
        model: &Erased<'m>,
        buffers: &mut Buffers<Erased<'m>>,
        seen: &[Seen],
        chunk: &mut Chunk<States>,
    ) {
        if model.bound().is_some() {
            buffers.keep_new(seen, |state, id| chunk.push(state, id));
        } else {
            model.0.store(buffers, seen, chunk);
        }
    }
}

/// Gets the claims and the kinds of action from the type-erased model.
#[derive(Clone, Copy)]
pub(crate) struct ByObject;

impl<'m> Subject<Erased<'m>> for ByObject {
    fn claims(self, model: &Erased<'m>) -> Vec<Claim<Erased<'m>>> {
        model.0.claims()
    }

    fn kinds(self, model: &Erased<'m>) -> Vec<Kind> {
        model.0.kinds()
    }

    fn optional_kinds(self, model: &Erased<'m>) -> &'static [Kind] {
        model.0.optional_kinds()
    }

    fn kind(self, model: &Erased<'m>, action: &Action) -> Kind {
        model.0.kind(action)
    }

    fn state_name(self, model: &Erased<'m>) -> &'static str {
        model.0.state_name()
    }

    fn runs_code(self, model: &Erased<'m>) -> bool {
        model.0.runs_code()
    }

    fn needs_one_thread(self, model: &Erased<'m>) -> bool {
        model.0.needs_one_thread()
    }

    fn max_steps(self, model: &Erased<'m>) -> Option<u64> {
        model.bound()?.max_steps
    }

    fn before(self, model: &Erased<'m>) {
        let _unreduced = model.bound().map(|_| Unreduced::request());
        model.0.before();
    }

    fn after(self, model: &Erased<'m>, complete: bool) -> Remarks {
        model.0.after(complete)
    }

    fn is_void(self, model: &Erased<'m>) -> bool {
        model.0.is_void()
    }

    fn has_collision(self, model: &Erased<'m>) -> bool {
        model.0.has_collision()
    }

    fn sharpen(self, model: &Erased<'m>) -> bool {
        model.0.sharpen()
    }

    fn try_reduction(self, model: &Erased<'m>, transitions: u64) -> bool {
        model.0.try_reduction(transitions)
    }

    fn omitted(self, model: &Erased<'m>, state: &State, next: Option<&Action>) -> Option<Action> {
        model.0.omitted(state, next)
    }

    fn is_fault(self, model: &Erased<'m>, action: &Action) -> bool {
        model.0.is_fault(action)
    }

    fn is_stutter(self, model: &Erased<'m>, before: &State, after: &State) -> bool {
        model.0.is_stutter(before, after)
    }

    fn fairness(self, model: &Erased<'m>) -> Vec<Fairness> {
        model.0.fairness()
    }

    fn label(self, model: &Erased<'m>, state: &State, action: &Action) -> Label {
        model.0.label(state, action)
    }

    fn atoms(self, model: &Erased<'m>, before: &State, after: &State) -> Atoms {
        model.0.atoms(before, after)
    }

    fn withheld(self, model: &Erased<'m>, state: &State) -> Vec<Label> {
        model.0.withheld(state)
    }
}
