//! The one instance of the search code that all models share. It is compiled for the type-erased model.

use super::audit::Audit;
use super::boxed::{AnyState, State, States};
use super::erased::{ByObject, Comparison, Erased};
use super::expand::{Buffers, Notes, Rules, Visit};
use super::frontier::Chunk;
use super::keep::{Flaws, Keep, Plain};
use super::options::{Options, Store};
use super::report::Report;
use super::split::conclude_together;
use super::subject::Subject;
use super::table::Seen;

/// Searches the type-erased model, identifying states by hash.
pub(super) fn search_erased<'m>(model: &Erased<'m>, options: &Options) -> Report<Erased<'m>> {
    let keep = ByModel(Plain::new(options.store == Store::Audit, State::print));
    let mut report = conclude_together(model, &keep, ByObject, options);
    report.audit = keep.0.into_audit().map(|audit| Audit { of: ByObject.state_name(model), ..audit });
    report
}

/// Stores states as [`Plain`] does, and delegates the inner loops to the model, which knows the concrete
/// types.
struct ByModel<'m>(Plain<Erased<'m>>);

impl<'m> Keep<Erased<'m>> for ByModel<'m> {
    type Kept = State;
    type Queue = States;

    fn fingerprint(&self, _: &Erased<'m>, state: &State) -> u128 {
        self.0.distinct(state.print(), state)
    }

    fn keep(&self, state: State) -> State {
        state
    }

    fn open(&self, kept: State) -> State {
        kept
    }

    fn is_exact(&self) -> bool {
        self.0.is_exact()
    }

    fn arrive(&self, model: &Erased<'m>, print: u128, state: &State) {
        self.0.arrive(model, print, state);
    }

    fn flaws(&self) -> Flaws<Erased<'m>> {
        self.0.flaws()
    }

    fn visit<S: Subject<Erased<'m>>>(
        &self,
        rules: &Rules<'_, Erased<'m>, S>,
        first: (&mut States, &Visit<'_>),
        notes: &mut Notes,
        buffers: &mut Buffers<Erased<'m>>,
    ) -> Option<State> {
        let compare = |hash, state: &dyn AnyState| self.0.compare(hash, state);
        rules.model.0.visit(
            first,
            notes,
            buffers,
            &Comparison { is_audit: self.is_exact(), compare: &compare },
        )
    }

    fn store(
        &self,
        model: &Erased<'m>,
        buffers: &mut Buffers<Erased<'m>>,
        seen: &[Seen],
        chunk: &mut Chunk<States>,
    ) {
        model.0.store(buffers, seen, chunk);
    }
}
