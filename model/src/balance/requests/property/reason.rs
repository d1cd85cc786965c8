//! The reason for a violation of each claim.

use super::*;
use quorate_spec::words::{named, plural};
use quorate_spec::{Step, Violation, property};

pub(super) fn retries_are_bounded(run: &Violation<Requests>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    for (number, request) in state.requests.iter().enumerate() {
        if let Err(twice) = property::uniqueness("host", request.tries.iter().map(|it| it.host.0)) {
            return Some(format!(
                "request {number} is retried where it has already failed: {twice} among its attempts"
            ));
        }
    }

    let retries = state
        .requests
        .iter()
        .flat_map(|it| it.tries.windows(2))
        .filter(|pair| pair[0].fate != Fate::Unreached);

    Some(format!(
        "the balancer has made {}, but its budget is {} plus {}% of {}",
        plural(retries.count(), "retry"),
        model.burst,
        model.percent,
        plural(state.sent(), "request")
    ))
}

pub(super) fn executed_once(run: &Violation<Requests>) -> Option<String> {
    let state = run.last;
    let (number, request) = (0..).zip(&state.requests).find(|(_, it)| !it.is_safe && it.reached() > 1)?;
    let hosts = request.tries.iter().filter(|it| it.fate != Fate::Unreached).map(|it| it.host.0);
    Some(format!("request {number} is not idempotent, but may be executed by {}", named("host", hosts)))
}

pub(super) fn nothing_is_left(run: &Violation<Requests>) -> Option<String> {
    let state = run.last;
    let (number, request) =
        (0..).zip(&state.requests).find(|(_, it)| it.client != Client::Waiting && it.running().is_some())?;
    Some(format!(
        "the client of request {number} no longer waits, but its attempt on host {} is still in flight",
        request.running()?.0
    ))
}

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

pub(super) fn all_go_on(run: &Violation<Requests>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    let mut idle =
        (0..).zip(&state.requests).filter(|(_, it)| it.client == Client::Waiting && it.running().is_none());
    let (number, request) =
        idle.find(|(_, it)| !model.may_try_any_host(state, it) && model.reply(state, it).is_none())?;
    Some(format!(
        "request {number} cannot be retried after {}, but its client gets no error and waits forever",
        plural(request.tries.len(), "failed attempt")
    ))
}
