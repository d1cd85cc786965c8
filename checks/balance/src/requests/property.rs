//! The claims on timers, beside those of the specification, which has none.

use super::{
    history::{Client, History},
    machine::{PROXY, Party, Timer},
};
use quorate::world::{World, WorldModel};
use quorate_core::balance::requests;
use quorate_spec::Claims;

type Model = WorldModel<Party, History>;

/// Adds the claims.
pub(super) fn claims(claims: &mut Claims<Model>) {
    claims
        .always(
            "deadline",
            "a try has a deadline as long as a host has it, and no longer",
            tries_have_a_deadline,
        )
        .when(is_with_a_host)
        .always(
            "total-deadline",
            "the time for all tries of a request runs as long as its client waits",
            requests_have_a_deadline,
        )
        .when(is_with_a_host);
}

/// A host that accepts connections and never answers is noticed by the deadline alone.
pub fn tries_have_a_deadline(_: &Model, world: &World<Party, History>) -> bool {
    world.ghost().requests.iter().all(|(request, asked)| {
        let is_running = asked.tries.last().is_some_and(|tried| tried.outcome.is_none());
        is_armed(world, (*request, requests::Timer::Try)) == is_running
    })
}

/// The client waits for one time at most, however many tries there are.
pub fn requests_have_a_deadline(_: &Model, world: &World<Party, History>) -> bool {
    world.ghost().requests.iter().all(|(request, asked)| {
        let waits = asked.client == Client::Waits;
        is_armed(world, (*request, requests::Timer::Total)) == waits
    })
}

fn is_with_a_host(_: &Model, world: &World<Party, History>) -> bool {
    world.ghost().requests.values().any(|asked| asked.tries.iter().any(|tried| tried.outcome.is_none()))
}

fn is_armed(world: &World<Party, History>, timer: Timer) -> bool {
    world.node(PROXY).driver().is_some_and(|driver| driver.armed().contains(&timer))
}
