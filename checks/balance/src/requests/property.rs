//! The claims about the deadlines of requests. They are stated here because the specification has no timers.

use super::{
    history::{Client, History},
    machine::{PROXY, Party, Timer},
};
use quorate::world::{Scope, World};
use quorate_core::balance::requests;
use quorate_spec::{Claims, Violation};

type Model = Scope<Party, History>;

/// Adds the claims about the deadline of each attempt and the total deadline of each request.
pub(super) fn claims(claims: &mut Claims<Model>) {
    claims
        .always(
            "deadline",
            "an attempt's deadline is armed exactly while the attempt is in flight",
            tries_have_a_deadline,
        )
        .because(why_no_deadline)
        .when(was_attempted)
        .always(
            "total-deadline",
            "a request's total deadline is armed exactly while its client waits",
            requests_have_a_deadline,
        )
        .because(why_no_total_deadline)
        .when(was_attempted)
        .always("no-idle-wait", "a client waits only while an attempt is in flight", waits_for_an_attempt)
        .when(was_attempted);
}

/// The total deadline would end an idle wait too, so without this claim a late reply would go unnoticed.
fn waits_for_an_attempt(_: &Model, world: &World<Party, History>) -> Result<(), String> {
    for (request, asked) in world.ghost().requests.iter() {
        if asked.client == Client::Waits && !is_armed(world, (*request, requests::Timer::Try)) {
            return Err(format!("the client of request {request} waits, but no attempt is in flight"));
        }
    }
    Ok(())
}

/// Every attempt in flight has a deadline. Without one, a host that accepts a connection and never answers
/// would go undetected.
pub fn tries_have_a_deadline(_: &Model, world: &World<Party, History>) -> bool {
    world.ghost().requests.iter().all(|(request, asked)| {
        let is_running = asked.tries.last().is_some_and(|tried| tried.outcome.is_none());
        is_armed(world, (*request, requests::Timer::Try)) == is_running
    })
}

/// Every waiting client has a total deadline, which bounds its wait however many attempts there are.
pub fn requests_have_a_deadline(_: &Model, world: &World<Party, History>) -> bool {
    world.ghost().requests.iter().all(|(request, asked)| {
        let waits = asked.client == Client::Waits;
        is_armed(world, (*request, requests::Timer::Total)) == waits
    })
}

fn was_attempted(_: &Model, world: &World<Party, History>) -> bool {
    world.ghost().requests.values().any(|asked| !asked.tries.is_empty())
}

fn is_armed(world: &World<Party, History>, timer: Timer) -> bool {
    world.node(PROXY).driver().is_some_and(|driver| driver.armed().contains(&timer))
}

fn why_no_deadline(run: &Violation<Model>) -> Option<String> {
    let world = run.last;
    world.ghost().requests.iter().find_map(|(request, asked)| {
        let is_running = asked.tries.last().is_some_and(|tried| tried.outcome.is_none());
        match (is_running, is_armed(world, (*request, requests::Timer::Try))) {
            (true, false) => Some(format!(
                "attempt {} of request {request} is in flight, but no deadline is armed for it",
                asked.tries.len()
            )),
            (false, true) => Some(format!(
                "request {request} has no attempt in flight, but an attempt's deadline is armed"
            )),
            _ => None,
        }
    })
}

fn why_no_total_deadline(run: &Violation<Model>) -> Option<String> {
    let world = run.last;
    world.ghost().requests.iter().find_map(|(request, asked)| {
        match (asked.client == Client::Waits, is_armed(world, (*request, requests::Timer::Total))) {
            (true, false) => {
                Some(format!("the client of request {request} waits, but no total deadline is armed"))
            }
            (false, true) => {
                Some(format!("request {request} is over, but its total deadline is still armed"))
            }
            _ => None,
        }
    })
}
