//! Refinement checks on runs that proptest generates. They are defined in this crate so that tests reuse the
//! code that is already compiled for the searches.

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
