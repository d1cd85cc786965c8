//! Functions that run a refinement on a caller's [`Choices`], in a fixed scope.
//!
//! The property tests that `cargo test` runs are in `proptest.rs`, and do not use these functions.

pub use crate::legacy::lockstep::{keys, queries, registry};

use crate::{health, requests};
use quorate::lockstep::{Choices, choice_driven_for};

/// Checks refinement on generated runs of a health check. The runs must trigger the claims in `demanded`.
///
/// # Errors
/// If a claim is violated or not triggered; see [`choice_driven_for`].
#[inline]
pub fn health(choices: Choices, demanded: &[&str]) -> Result<(), String> {
    choice_driven_for(&health::refine::refining(health::scopes::wild()), choices, demanded)
}

/// Checks refinement on generated runs of retried requests. The runs must trigger the claims in `demanded`.
///
/// # Errors
/// If a claim is violated or not triggered; see [`choice_driven_for`].
#[inline]
pub fn requests(choices: Choices, demanded: &[&str]) -> Result<(), String> {
    choice_driven_for(&requests::refine::refining(requests::scopes::wild()), choices, demanded)
}
