//! Runs of the refinement checks, picked by proptest. They are defined here, beside the searches, so that
//! tests can share the compiled worlds.

use crate::{health, keys, queries, registry, requests};
use quorate::lockstep::{Choices, choice_driven_for};

/// Runs of a health check, which must trigger the claims in `demanded`.
///
/// # Errors
/// If a claim is violated or not triggered; see [`choice_driven_for`].
#[inline]
pub fn health(choices: Choices, demanded: &[&str]) -> Result<(), String> {
    choice_driven_for(&super::health::refining(health::scopes::wild()), choices, demanded)
}

/// Runs of requests, which must trigger the claims in `demanded`.
///
/// # Errors
/// If a claim is violated or not triggered; see [`choice_driven_for`].
#[inline]
pub fn requests(choices: Choices, demanded: &[&str]) -> Result<(), String> {
    choice_driven_for(&super::requests::refining(requests::scopes::wild()), choices, demanded)
}

/// Runs of the registry, which must trigger the claims in `demanded`.
///
/// # Errors
/// If a claim is violated or not triggered; see [`choice_driven_for`].
#[inline]
pub fn registry(choices: Choices, demanded: &[&str]) -> Result<(), String> {
    choice_driven_for(
        &super::registry::refining(2, registry::scopes::requests(2, choices.longest as u64)),
        choices,
        demanded,
    )
}

/// Runs of keys and their sessions, which must trigger the claims in `demanded`.
///
/// # Errors
/// If a claim is violated or not triggered; see [`choice_driven_for`].
#[inline]
pub fn keys(choices: Choices, demanded: &[&str]) -> Result<(), String> {
    choice_driven_for(
        &super::keys::refining(keys::scopes::requests(choices.longest as u64)),
        choices,
        demanded,
    )
}

/// Runs of servers with their watchers, which must trigger the claims in `demanded`.
///
/// # Errors
/// If a claim is violated or not triggered; see [`choice_driven_for`].
#[inline]
pub fn queries(choices: Choices, demanded: &[&str]) -> Result<(), String> {
    choice_driven_for(&super::queries::refining(queries::scopes::long()), choices, demanded)
}
