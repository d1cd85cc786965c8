//! The claims on timers, beside those of the specification, which has none.

use super::{
    history::History,
    machine::{CHECK, Party, Timer},
};
use quorate::world::{World, WorldModel};
use quorate_core::balance::health::{self, Source, Status};
use quorate_spec::Claims;

type Model = WorldModel<Party, History>;

/// Adds the claims.
pub(super) fn claims(claims: &mut Claims<Model>) {
    claims
        .always(
            "goes-on",
            "a host that is registered is probed again: a probe is under way, or the next one is due",
            goes_on,
        )
        .when(is_registered)
        .always(
            "removal",
            "the time until removal runs while a host is critical, and at no other time",
            removal_is_timed,
        )
        .when(is_registered);
}

/// haproxy#1234, consul-esm#101: a check that has stopped.
pub fn goes_on(model: &Model, world: &World<Party, History>) -> bool {
    model.scope().config.health.source == Source::Reports
        || !is_registered(model, world)
        || is_armed(world, health::Timer::Next) != is_armed(world, health::Timer::Deadline)
}

/// RB-S15 for the real timer: it begins when the host becomes critical, so it is over only after the whole time.
pub fn removal_is_timed(model: &Model, world: &World<Party, History>) -> bool {
    let is_critical = status(world) == Some(Status::Critical);
    let wanted = model.scope().config.health.reap_ms > 0 && is_critical;
    is_armed(world, health::Timer::Reap) == wanted
}

fn is_registered(_: &Model, world: &World<Party, History>) -> bool {
    status(world).is_some()
}

fn status(world: &World<Party, History>) -> Option<Status> {
    world.node(CHECK).driver()?.machine().health()?.status()
}

fn is_armed(world: &World<Party, History>, timer: health::Timer) -> bool {
    world.node(CHECK).driver().is_some_and(|driver| driver.armed().contains(&Timer::Check(timer)))
}
