//! The reason for a violation of each claim.
//!
//! A function that takes a `Violation` explains a counterexample, or returns `None` if it finds no cause.

use super::*;
use quorate_spec::words::{named, plural};
use quorate_spec::{Step, Violation, property};

/// Explains a violation of RB-S10 (a retry goes to a different host, and all retries stay within the budget).
pub(super) fn retries_are_bounded(run: &Violation<Requests>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    for (number, request) in state.requests.iter().enumerate() {
        if let Err(twice) = property::uniqueness("host", request.tries.iter().map(|attempt| attempt.host.0)) {
            return Some(format!(
                "request {number} is retried where it has already failed: {twice} among its attempts"
            ));
        }
    }

    Some(format!(
        "the balancer has made {}, but its budget is {} plus {}% of {}",
        plural(paid_retries(state), "retry"),
        model.burst,
        model.percent,
        plural(state.sent(), "request")
    ))
}

/// Explains a violation of executed-once (a non-idempotent request reaches at most one host).
pub(super) fn executed_once(run: &Violation<Requests>) -> Option<String> {
    let state = run.last;
    let (number, request) =
        (0..).zip(&state.requests).find(|(_, request)| !request.is_safe && request.reached() > 1)?;
    let hosts =
        request.tries.iter().filter(|attempt| attempt.fate != Fate::Unreached).map(|attempt| attempt.host.0);
    Some(format!("request {number} is not idempotent, but may be executed by {}", named("host", hosts)))
}

/// Explains a violation of nothing-left (an attempt is in flight only while its client is waiting).
pub(super) fn nothing_is_left(run: &Violation<Requests>) -> Option<String> {
    let state = run.last;
    let (number, request) = (0..)
        .zip(&state.requests)
        .find(|(_, request)| request.client != Client::Waiting && request.running().is_some())?;
    Some(format!(
        "the client of request {number} no longer waits, but its attempt on host {} is still in flight",
        request.running()?.0
    ))
}

/// Explains a violation of not-given-up (a request fails only when no further attempt is allowed or its
/// deadline has passed).
pub(super) fn not_given_up(run: &Violation<Requests>) -> Option<String> {
    let Step { before, event, .. } = run.step()?;
    let model = run.model;
    let Action::Reply { request } = *event else { return None };

    let tries = plural(before.requests[usize::from(request)].tries.len(), "attempt");
    Some(format!(
        "request {request} fails after {tries}, although it may be retried: there are {} hosts, and \
         {} attempts are allowed",
        model.hosts, model.tries
    ))
}

/// Explains a violation of answered (a waiting request has an attempt in flight, or can be attempted or
/// answered now).
pub(super) fn all_go_on(run: &Violation<Requests>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    let is_stuck = |request: &Request| {
        request.client == Client::Waiting
            && request.running().is_none()
            && !model.may_try_any_host(state, request)
            && model.reply(state, request).is_none()
    };
    let (number, request) = state.requests.iter().enumerate().find(|(_, request)| is_stuck(request))?;

    Some(format!(
        "request {number} cannot be retried after {}, but its client gets no error and waits forever",
        plural(request.tries.len(), "failed attempt")
    ))
}
