//! The properties of the model.

mod reason;

use super::Requests;
use super::action::Action;
use super::state::{Client, Fate, State};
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
    let elsewhere = state.requests.iter().all(|request| {
        request
            .tries
            .iter()
            .enumerate()
            .all(|(at, one)| request.tries[..at].iter().all(|earlier| earlier.host != one.host))
    });
    let earned = usize::from(model.burst) * 100 + usize::from(model.percent) * state.sent();
    let retries = state.requests.iter().flat_map(|request| request.tries.windows(2));
    elsewhere && retries.filter(|pair| pair[0].fate != Fate::Unreached).count() * 100 <= earned
}

/// A non-idempotent request reaches at most one host. RFC 9110, section 9.2.2 allows an automatic retry only
/// if the request is idempotent or was never applied.
pub fn executed_once(_: &Requests, state: &State) -> bool {
    state
        .requests
        .iter()
        .filter(|request| !request.is_safe)
        .all(|request| request.tries.iter().filter(|one| one.fate != Fate::Unreached).count() <= 1)
}

/// RB-S9 for a single request: an attempt is in flight only while its client waits. Compare
/// linkerd2-proxy#4537.
pub fn nothing_is_left(_: &Requests, state: &State) -> bool {
    state.requests.iter().all(|request| request.client == Client::Waiting || request.running().is_none())
}

/// A request fails only if it cannot be retried. Otherwise its client would retry by itself, and bypass the
/// retry budget.
pub fn not_given_up(model: &Requests, before: &State, action: &Action, after: &State) -> bool {
    let Action::Reply { request } = action else { return true };
    let request = usize::from(*request);
    let Some(last) = before.requests[request].tries.last() else { return false };
    let has_failed = after.requests[request].client == Client::Failed;
    let may_repeat = before.requests[request].is_safe || last.fate == Fate::Unreached;
    let tries = before.requests[request].tries.len() as u8;
    let is_spent = before.requests[request].reached() >= model.tries.into() || before.left < 100;
    !has_failed || !may_repeat || tries >= model.hosts || (is_spent && last.fate != Fate::Unreached)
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
    state.requests.iter().any(|request| request.tries.iter().any(|one| one.fate == Fate::Abandoned))
}

/// A retry succeeded: a request was answered after more than one attempt.
pub fn saved(_: &Requests, state: &State) -> bool {
    state.requests.iter().any(|request| request.client == Client::Served && request.tries.len() > 1)
}

/// Whether some request failed only because the retry budget was exhausted.
pub fn spent(model: &Requests, state: &State) -> bool {
    state.requests.iter().any(|request| {
        let could = request.is_safe && request.tries.len() < usize::from(model.tries.min(model.hosts));
        could && state.left < 100 && request.client == Client::Failed
    })
}
