//! Complete searches of the Paxos models: the number of steps in which each tutorial variant fails, the state
//! counts of Lamport's models, and the properties that catch the planted defects.

mod agreed;
mod log;
mod naive;
mod single_decree;
mod voting;

use crate::models::expected::{Found, all_agree, pinned, stateright_agrees};
use quorate::engine::{Options, Symmetry, search_symmetric};
use quorate::test::tier;
use quorate_spec::Spec;
use std::fmt::Debug;
use std::hash::Hash;

/// Counts the states under symmetry reduction. The search also verifies the symmetry: each state and its
/// permutations must have equivalent successors, and give every claim the same value.
fn orbits<M>(
    model: &M,
    canonical: fn(&M, &M::State) -> M::State,
    images: fn(&M, &M::State) -> Vec<M::State>,
) -> u64
where
    M: Spec + Sync,
    M::State: Clone + Debug + Hash + Eq + Send + Sync,
    M::Action: Clone + Debug + Send + Sync,
{
    let report = search_symmetric(model, &Symmetry { canonical, images }, &Options::default());
    assert_eq!(report.failures(), Vec::<String>::new());
    report.unique_states
}
