//! The public functions that start a search.

use super::covering::search_or_skip;
use super::erased::deviations::Deviations;
use super::erased::{Casts, Typed, Watch};
use super::options::Options;
use super::report::Report;
use super::report::convert::Recast;
use super::search::conclude::conclude;
use super::soundness::symmetry::{Quotient, Symmetry};
use super::split::conclude_together;
use super::subject::BySpec;
use quorate_spec::{Claim, Reduction, Spec};
use stateright::Model;
use std::convert::identity;
use std::hash::Hash;

/// Searches every reachable state of a model, and checks its claims and its stateright `properties()`.
///
/// Panics in the model's code are caught and reported with the run that leads to them.
///
/// The engine is compiled once for all models, apart from its inner loop.
#[must_use = "the report may hold a violation"]
pub fn search<M>(model: &M, options: &Options) -> Report<M>
where
    M: Spec + Sync,
    M::State: Clone + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Send + Sync + 'static,
{
    search_with(model, None, options)
}

/// Like [`search`], but examines only the runs that leave a default order at most `deviations` times.
///
/// ```
/// use quorate::prelude::*;
/// use quorate::engine::{Options, search_within_deviations};
///
#[doc = include_str!("../../snippets/count.rs")]
///
/// let report = search_within_deviations(&Count, 2, &Options::single());
/// assert_eq!(report.deviations(), Some(2));
/// assert!(!report.ended.is_complete());
/// ```
///
/// The default step of a state is the first in [`Spec::default_order`] that leads to another state and is no fault. Faults
/// and all later steps are deviations. A counterexample is a shortest run within the bound.
///
/// A claim without a counterexample is bounded, never complete, and liveness claims stay undecided. A state counts once
/// for each number of deviations with which it is reached. A world is searched without its reductions.
#[must_use = "the report may hold a violation"]
pub fn search_within_deviations<M>(model: &M, deviations: u8, options: &Options) -> Report<M>
where
    M: Spec + Sync,
    M::State: Clone + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Send + Sync + 'static,
{
    search_with(model, Some(deviations), options)
}

/// Searches with or without a bound on deviations.
fn search_with<M>(model: &M, deviations: Option<u8>, options: &Options) -> Report<M>
where
    M: Spec + Sync,
    M::State: Clone + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Send + Sync + 'static,
{
    let mut model = Typed::new(model);
    model.deviations = deviations.map(Deviations::from);
    model.report(search_or_skip, options, (identity, identity), model.claims())
}

/// Like [`search`], but converts the report to the types of model `N`, using `to` for states and actions.
/// `claims` are the claims of `N`, and must match those of `model`.
pub(crate) fn search_as<M, N>(
    // `watch` is called with each state that an audit reaches.
    (model, watch): (&M, Option<Watch<'_, M>>),
    deviations: Option<Deviations>,
    options: &Options,
    to: Casts<M, N>,
    claims: &[Claim<N>],
) -> Report<N>
where
    M: Spec + Sync,
    M::State: Clone + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Send + Sync + 'static,
    N: Model,
    N::State: 'static,
    N::Action: 'static,
{
    let mut model = Typed::new(model);
    model.watch = watch;
    model.deviations = deviations;
    model.report(search_or_skip, options, to, claims)
}

/// Searches a symmetric model with symmetry reduction: it visits one state of each class of symmetric states
/// (orbit), so `unique_states` counts orbits. The reported runs are still valid in the unreduced model.
///
/// The reduction does not preserve cycles, so the verdict of a liveness claim is bounded.
#[must_use = "the report may hold a violation"]
pub fn search_symmetric<M, C>(model: &M, symmetry: &Symmetry<M, C>, options: &Options) -> Report<M>
where
    M: Spec + Sync,
    M::State: Clone + Eq + Send + Sync,
    M::Action: Clone + Send + Sync,
    C: Hash,
{
    reduced(conclude(model, &Quotient::new(model, symmetry, false), BySpec, options, None))
}

/// Names the symmetry reduction in the report.
fn reduced<M: Model>(mut report: Report<M>) -> Report<M> {
    report.remarks.reductions.push(Reduction::Symmetry);
    report
}

/// Like [`search_symmetric`], but returns the report in the types of model `N`; see [`search_as`].
pub(crate) fn search_symmetric_as<M, C, N>(
    // `has_ties` says that permutations of one state may have different canonical forms.
    (model, symmetry, has_ties): (&M, &Symmetry<M, C>, bool),
    options: &Options,
    (state, action): Casts<M, N>,
    claims: &[Claim<N>],
) -> Report<N>
where
    M: Spec + Sync,
    M::State: Clone + Eq + Send + Sync + 'static,
    M::Action: Clone + Send + Sync + 'static,
    C: Hash,
    N: Model,
    N::State: 'static,
    N::Action: 'static,
{
    let recast = Recast { state: Box::new(state), action: Box::new(action) };
    let quotient = Quotient::new(model, symmetry, has_ties);
    let report = conclude_together(model, &quotient, BySpec, options, None);
    recast.report(reduced(report), claims)
}
