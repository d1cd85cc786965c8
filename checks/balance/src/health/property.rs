//! The claims about the health check's timers. They are stated here because the specification has no timers.

use super::{
    history::History,
    machine::{CHECK, Party, Timer},
};
use quorate::world::{Scope, World};
use quorate_core::balance::health::{self, Source, Status};
use quorate_spec::{Claims, Violation};

type Model = Scope<Party, History>;

/// Adds the claim about the probe timers, which a check that awaits reports does not have.
pub(super) fn of_probes(claims: &mut Claims<Model>) {
    claims
        .always(
            "goes-on",
            "a registered instance keeps being probed: a probe is in flight, or the next one is scheduled",
            goes_on,
        )
        .because(why_stopped)
        .when(is_registered);
}

/// Adds the claim about the removal timer.
pub(super) fn claims(claims: &mut Claims<Model>) {
    claims
        .always("removal", "the removal timer runs exactly while the instance is critical", removal_is_timed)
        .because(why_mistimed)
        .when(is_registered);
}

/// A probing check never stops: exactly one of its timers `Next` and `Deadline` is armed. Compare
/// haproxy#1234 and consul-esm#101.
pub fn goes_on(model: &Model, world: &World<Party, History>) -> bool {
    model.config.health.source == Source::Reports
        || !is_registered(model, world)
        || is_armed(world, health::Timer::Next) != is_armed(world, health::Timer::Deadline)
}

/// RB-S15 for the production removal timer: the timer starts when the instance becomes critical, so it fires
/// only after the instance has been critical for the full period.
pub fn removal_is_timed(model: &Model, world: &World<Party, History>) -> bool {
    let is_critical = status(world) == Some(Status::Critical);
    let wanted = model.config.health.reap_ms > 0 && is_critical;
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

fn why_stopped(run: &Violation<Model>) -> Option<String> {
    let world = run.last;
    let timers = match is_armed(world, health::Timer::Next) {
        true => "both a probe in flight and",
        false => "neither a probe in flight nor",
    };
    Some(format!(
        "the instance is registered and {}, but its check has {timers} a timer for the next one",
        super::diagram::label(status(world)?)
    ))
}

fn why_mistimed(run: &Violation<Model>) -> Option<String> {
    let world = run.last;
    let timer = match is_armed(world, health::Timer::Reap) {
        true => format!(
            "the removal timer that started {} still runs",
            run.when(|it| is_armed(it, health::Timer::Reap))
        ),
        false => "no removal timer runs".to_owned(),
    };
    Some(format!("the instance is {}, but {timer}", super::diagram::label(status(world)?)))
}
