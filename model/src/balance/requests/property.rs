//! The properties of the model.

mod reason;

use super::Requests;
use super::action::Action;
use super::state::{Client, Fate, RETRY_COST, Request, State};
use quorate_spec::Claims;

/// Adds the claims about attempts, retries and the retry budget.
pub(super) fn claims(model: &Requests, claims: &mut Claims<Requests>) {
    claims
        .always(
            "RB-S10",
            "bounded retries: a retry goes to a different host, and all retries stay within the budget",
            retries_are_bounded,
        )
        .because(reason::retries_are_bounded)
        .when(a_request_is_retried)
        .always("executed-once", "a non-idempotent request reaches at most one host", executed_once)
        .because(reason::executed_once)
        .when(a_non_idempotent_request_is_sent)
        .always("nothing-left", "an attempt is in flight only while its client is waiting", nothing_is_left)
        .because(reason::nothing_is_left)
        .when(a_request_is_done)
        .always_step(
            "not-given-up",
            "a request fails only when no further attempt is allowed or its deadline has passed",
            not_given_up,
        )
        .because(reason::not_given_up)
        .when_step(a_request_fails)
        .always(
            "answered",
            "progress: a waiting request has an attempt in flight, or can be attempted or answered now",
            all_go_on,
        )
        .because(reason::all_go_on)
        .when(a_client_waits)
        .sometimes("RB-R4", "a request is cancelled in flight", cancelled_in_flight)
        .sometimes("saved", "a request fails on one host, and another one answers it", saved);
    if model.percent > 0 && model.burst < model.requests {
        claims.sometimes("spent", "a request is not retried because the retry budget is spent", spent);
    }
}

/// RB-S10: a retry goes to a different host, and retries stay within the budget. Sources: envoy#2259,
/// envoy#31453, and finagle's documentation of retry budgets.
pub fn retries_are_bounded(model: &Requests, state: &State) -> bool {
    let cost = usize::from(RETRY_COST);
    let earned = usize::from(model.burst) * cost + usize::from(model.percent) * state.sent();
    state.requests.iter().all(has_distinct_hosts) && paid_retries(state) * cost <= earned
}

/// The number of retries that the budget pays for. A retry is free if the attempt before it did not reach its
/// host.
fn paid_retries(state: &State) -> usize {
    let retries = state.requests.iter().flat_map(|request| request.tries.array_windows());
    retries.filter(|[previous, _]| previous.fate != Fate::Unreached).count()
}

/// Whether each attempt of `request` went to another host.
fn has_distinct_hosts(request: &Request) -> bool {
    let mut attempts = request.tries.iter().enumerate();
    attempts.all(|(index, attempt)| request.tries[..index].iter().all(|earlier| earlier.host != attempt.host))
}

/// A non-idempotent request reaches at most one host. RFC 9110, section 9.2.2 allows an automatic retry only
/// if the request is idempotent or was never applied.
pub fn executed_once(_: &Requests, state: &State) -> bool {
    state
        .requests
        .iter()
        .filter(|request| !request.is_safe)
        .all(|request| request.tries.iter().filter(|attempt| attempt.fate != Fate::Unreached).count() <= 1)
}

/// RB-S9 for a single request: an attempt is in flight only while its client waits. Compare
/// linkerd2-proxy#4537.
pub fn nothing_is_left(_: &Requests, state: &State) -> bool {
    state.requests.iter().all(|request| request.client == Client::Waiting || request.running().is_none())
}

/// A request fails only if it cannot be retried. Otherwise its client would retry by itself, and bypass the
/// retry budget.
pub fn not_given_up(model: &Requests, before: &State, action: &Action, after: &State) -> bool {
    let Action::Reply { request: id } = *action else { return true };
    let request = &before.requests[usize::from(id)];
    let Some(last) = request.tries.last() else { return false };

    // An attempt that did not reach its host can always be repeated, at no cost.
    let is_free = last.fate == Fate::Unreached;
    let is_within_limits = request.reached() < usize::from(model.tries) && before.left >= RETRY_COST;
    let has_untried_host = request.tries.len() < usize::from(model.hosts);
    let may_retry = has_untried_host && (is_free || (request.is_safe && is_within_limits));

    let has_failed = after.requests[usize::from(id)].client == Client::Failed;
    !(has_failed && may_retry)
}

/// RB-L1 for a single request: a waiting request can always make progress. Its client therefore gets a reply,
/// provided that each attempt has a deadline.
pub fn all_go_on(model: &Requests, state: &State) -> bool {
    state.requests.iter().filter(|request| request.client == Client::Waiting).all(|request| {
        request.running().is_some()
            || model.may_try_any_host(state, request)
            || model.reply(state, request).is_some()
    })
}

fn a_client_waits(_: &Requests, state: &State) -> bool {
    state.requests.iter().any(|request| request.client == Client::Waiting)
}

fn a_request_is_retried(_: &Requests, state: &State) -> bool {
    state.retries() > 0
}

fn a_non_idempotent_request_is_sent(_: &Requests, state: &State) -> bool {
    state.requests.iter().any(|request| !request.is_safe && !request.tries.is_empty())
}

fn a_request_is_done(_: &Requests, state: &State) -> bool {
    let is_done = |client: Client| matches!(client, Client::Served | Client::Failed | Client::Gone);
    state.requests.iter().any(|request| is_done(request.client) && !request.tries.is_empty())
}

fn a_request_fails(_: &Requests, _: &State, action: &Action, after: &State) -> bool {
    let Action::Reply { request } = action else { return false };
    after.requests[usize::from(*request)].client == Client::Failed
}

/// RB-R4: an attempt was abandoned while in flight.
pub fn cancelled_in_flight(_: &Requests, state: &State) -> bool {
    state.requests.iter().any(|request| request.tries.iter().any(|attempt| attempt.fate == Fate::Abandoned))
}

/// A retry succeeded: a request was answered after more than one attempt.
pub fn saved(_: &Requests, state: &State) -> bool {
    state.requests.iter().any(|request| request.client == Client::Served && request.tries.len() > 1)
}

/// Whether some request failed only because the retry budget was exhausted.
pub fn spent(model: &Requests, state: &State) -> bool {
    state.requests.iter().any(|request| {
        let is_retryable = request.is_safe && request.tries.len() < usize::from(model.tries.min(model.hosts));
        is_retryable && state.left < RETRY_COST && request.client == Client::Failed
    })
}
