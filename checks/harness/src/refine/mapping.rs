//! How a concrete model corresponds to a specification.

use super::{Waiver, Walk};
use quorate_spec::Spec;
use stateright::Model;
use std::fmt::Debug;
use std::hash::Hash;

/// Defines how `Concrete` corresponds to `Abstract`. For replicas in a world, implement [`super::Refines`] instead.
pub trait Mapping: Sync {
    /// The model that is checked.
    type Concrete: Spec<State: Clone + Eq + Hash + Send + Sync, Action: Clone + Send + Sync> + Sync;
    /// The specification that it must refine.
    type Abstract: Spec<State: Clone + Eq + Hash + Debug + Send + Sync, Action: Clone + Debug + Send + Sync>
        + Sync
        + 'static;

    /// The specification, as configured for this scope.
    fn specification(&self) -> &Self::Abstract;

    /// The specification's state that corresponds to `state`.
    fn abstraction(
        &self,
        concrete: &Self::Concrete,
        state: &<Self::Concrete as Model>::State,
    ) -> <Self::Abstract as Model>::State;

    /// A 128-bit digest of everything in `state` that [`Mapping::abstraction`] reads. States with the same digest have
    /// the same abstraction.
    fn view(&self, concrete: &Self::Concrete, state: &<Self::Concrete as Model>::State) -> u128;

    /// Declares which actions of the specification this concrete step performs, by taking them on `walk` in
    /// order. For a stuttering step, take no action.
    fn witness(
        &self,
        concrete: &Self::Concrete,
        before: &<Self::Concrete as Model>::State,
        action: &<Self::Concrete as Model>::Action,
        after: &<Self::Concrete as Model>::State,
        walk: &mut Walk<'_, Self::Abstract>,
    );

    /// Identifies everything that [`Mapping::witness`] reads of this step, if that is known. A step is then checked once
    /// for each such key and pair of views.
    #[doc(hidden)]
    fn witness_key(
        &self,
        _concrete: &Self::Concrete,
        _before: &<Self::Concrete as Model>::State,
        _action: &<Self::Concrete as Model>::Action,
    ) -> Option<u128> {
        None
    }

    /// Gives a world its initial ghost and further claims, before anything else reads it.
    #[doc(hidden)]
    fn prepare_concrete(&self, _concrete: &mut Self::Concrete) {}

    /// Makes the first start of a world a step, if the specification must allow it. Returns whether it did. Every initial
    /// state is then reached from one that corresponds to an initial state of the specification.
    #[doc(hidden)]
    fn search_start(&self, _concrete: &mut Self::Concrete) -> bool {
        false
    }

    /// Whether the mapping can read the events and the network of a world. Its searches then omit no delivery.
    #[doc(hidden)]
    fn sees_events(&self) -> bool {
        true
    }

    /// Whether the abstraction of a world reads its disks.
    #[doc(hidden)]
    fn reads_disks(&self) -> bool {
        true
    }

    /// Prepares a world for the liveness claims of the specification.
    #[doc(hidden)]
    fn keep_cycles(&self, _concrete: &mut Self::Concrete) {}

    /// Used by lockstep tests: whether the action `named`, which the code performed, is accepted in place of
    /// the action `wanted`, which the test picked. By default [`Spec::is_same_action`] decides.
    fn same(
        &self,
        wanted: &<Self::Abstract as Model>::Action,
        named: &<Self::Abstract as Model>::Action,
    ) -> bool {
        self.specification().is_same_action(wanted, named)
    }

    /// Rewrites a reason that the specification gives in the terms of the code, for a mapping that renames or
    /// renumbers things.
    fn translate(&self, reason: String) -> String {
        reason
    }

    /// What the code calls the specification's `noun` with this number, if the two number it differently. A trace then
    /// has that name in the specification's state: for values of the type `Noun`, and for the elements of a list `nouns`.
    #[doc(hidden)]
    fn name_in_code(&self, _noun: &str, _number: u128) -> Option<String> {
        None
    }

    /// The function of the code that `action` calls, as a file of the workspace and a text of its signature. Traces link
    /// to it. A machine needs none, because its effects have their places.
    #[doc(hidden)]
    fn function(
        &self,
        _concrete: &Self::Concrete,
        _action: &<Self::Concrete as Model>::Action,
    ) -> Option<(&'static str, &'static str)> {
        None
    }

    /// Actions of the specification that this scope need not perform, each with its reason.
    fn waived(&self) -> Vec<Waiver> {
        Vec::new()
    }

    /// The `at_end` and liveness claims of the specification that this scope does not evaluate, each with its id and a reason.
    /// The result prints them.
    ///
    /// By default such a claim must hold of the code too. That is too strict if a bound of the scope, such as
    /// a timer's budget, stops the code where the specification would continue.
    fn unevaluated(&self) -> Vec<(&'static str, &'static str)> {
        Vec::new()
    }
}
