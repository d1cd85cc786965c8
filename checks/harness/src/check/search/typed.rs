//! The only part of a search check that is compiled for each model.

use super::SearchFn;
use super::omitted::{Omitted, Reached};
use crate::check::live::{Action, State, Untyped};
use crate::engine::{Deviations, Options, Report, Store, Watch, fingerprint, search_as};
use quorate_spec::{Claim, Spec};
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

/// The parts of a check that need the model's concrete types.
pub(super) struct Typed<M: Spec> {
    pub(super) model: Arc<M>,
    pub(super) written: fn(&M::State) -> Option<u128>,

    pub(super) symmetric: Option<SearchFn<M>>,
}

/// The type-erased interface of [`Typed`].
pub(super) trait Searched: Send + Sync {
    /// An audit passes each state to `omitted`.
    fn search(
        &self,
        options: &Options,
        deviations: Option<Deviations>,
        claims: &[Claim<Untyped>],
        omitted: &Omitted<'_>,
    ) -> Report<Untyped>;
    fn has_symmetry(&self) -> bool;
    /// Returns `None` without a symmetry.
    fn search_symmetric(&self, options: &Options, claims: &[Claim<Untyped>]) -> Option<Report<Untyped>>;

    fn growth(&self) -> Option<String>;
}

impl<M> Searched for Typed<M>
where
    M: Spec + Send + Sync + 'static,
    M::State: Clone + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    fn search(
        &self,
        options: &Options,
        deviations: Option<Deviations>,
        claims: &[Claim<Untyped>],
        omitted: &Omitted<'_>,
    ) -> Report<Untyped> {
        let watch: Watch<'_, M> = &|state| {
            omitted.compare(&Reached {
                hash: fingerprint(state),
                written: (self.written)(state),
                equals: &|other| other.typed::<M::State>() == state,
                boxed: &|| State::of(state.clone()),
            });
        };
        let watch = if options.store == Store::Audit { Some(watch) } else { None };
        search_as::<M, Untyped>((&self.model, watch), deviations, options, (State::of, Action::of), claims)
    }

    fn has_symmetry(&self) -> bool {
        self.symmetric.is_some()
    }

    fn search_symmetric(&self, options: &Options, claims: &[Claim<Untyped>]) -> Option<Report<Untyped>> {
        Some(self.symmetric.as_ref()?(&self.model, options, claims))
    }

    fn growth(&self) -> Option<String> {
        self.model.hooks().growth()
    }
}
