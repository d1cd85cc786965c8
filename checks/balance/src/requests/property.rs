//! The claims about the deadlines of requests. They are stated here because the specification has no timers.

use super::{
    history::{Client, History},
    machine::{PROXY, Party, Timer},
};
use quorate::world::{World, WorldModel};
use quorate_core::balance::requests;
use quorate_spec::Claims;

type Model = WorldModel<Party, History>;

/// Adds the claims about the deadline of each attempt and the total deadline of each request.
pub(super) fn claims(claims: &mut Claims<Model>) {
    claims
        .always(
            "deadline",
            "an attempt's deadline is armed exactly while the attempt is in flight",
            tries_have_a_deadline,
        )
        .when(was_attempted)
        .always(
            "total-deadline",
            "a request's total deadline is armed exactly while its client waits",
            requests_have_a_deadline,
        )
        .when(was_attempted);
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
