//! The search that all models share: it is compiled once, for the model without its types.

use super::audit::Audit;
use super::boxed::State;
use super::conclude::conclude;
use super::erased::{ByObject, Erased};
use super::expand::{Buffers, Notes, Origin, Rules};
use super::keep::{Flaws, Keep, Plain};
use super::options::{Options, Store};
use super::report::Report;
use super::subject::Subject;
use super::tally::{Place, Tally};

/// The search by hash.
pub(super) fn search_erased<'m>(model: &Erased<'m>, options: &Options) -> Report<Erased<'m>> {
    let keep = ByModel(Plain::new(options.store == Store::Audit, State::print));
    let mut report = conclude(model, &keep, ByObject, options);
    report.audit = keep.0.into_audit().map(|audit| Audit { of: ByObject.state_name(model), ..audit });
    report
}

/// Keeps states as [`Plain`] does, and leaves the inner loops to the model, which has their types.
struct ByModel<'m>(Plain<Erased<'m>>);

impl<'m> Keep<Erased<'m>> for ByModel<'m> {
    type Kept = State;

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

    fn examine<S>(
        &self,
        rules: &Rules<'_, Erased<'m>, S>,
        state: &State,
        at: Place,
        tally: &mut Tally,
    ) -> bool {
        rules.model.0.examine(state, at, tally)
    }

    fn expand<S: Subject<Erased<'m>>>(
        &self,
        rules: &Rules<'_, Erased<'m>, S>,
        from: (&State, Origin),
        notes: &mut Notes,
        buffers: &mut Buffers<Erased<'m>>,
    ) -> bool {
        rules.model.0.expand(from, notes, buffers, (rules.model, &self.0))
    }
}
