//! Refinement checks on runs that proptest generates.

use crate::legacy::{keys, queries, registry};
use quorate::lockstep::{Choices, choice_driven_for};

/// Checks refinement on generated runs of the registry. The runs must trigger the claims in `demanded`.
///
/// # Errors
/// If a claim is violated or not triggered; see [`choice_driven_for`].
#[inline]
pub fn registry(choices: Choices, demanded: &[&str]) -> Result<(), String> {
    choice_driven_for(
        &registry::refine::refining(2, registry::scopes::requests(2, choices.longest as u64)),
        choices,
        demanded,
    )
}

/// Checks refinement on generated runs of keys and sessions. The runs must trigger the claims in `demanded`.
///
/// # Errors
/// If a claim is violated or not triggered; see [`choice_driven_for`].
#[inline]
pub fn keys(choices: Choices, demanded: &[&str]) -> Result<(), String> {
    choice_driven_for(
        &keys::refine::refining(keys::scopes::requests(choices.longest as u64)),
        choices,
        demanded,
    )
}

/// Checks refinement on generated runs of blocking queries. The runs must trigger the claims in `demanded`.
///
/// # Errors
/// If a claim is violated or not triggered; see [`choice_driven_for`].
#[inline]
pub fn queries(choices: Choices, demanded: &[&str]) -> Result<(), String> {
    choice_driven_for(&queries::refine::refining(queries::scopes::long()), choices, demanded)
}
