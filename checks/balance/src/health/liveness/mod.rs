//! Liveness of the production health check and catalog, in a world whose probes never end.
//!
//! | file | what it holds |
//! |---|---|
//! | `machine.rs` | the check, its instance and the catalog, with the planted livelocks |
//! | `counters.rs` | keeps the counters of the check finite, and checks that this changes no step |
//!
//! The instance is up at first, and may fail and recover a few times. Messages are reordered, and a few are lost. The
//! timers of the check wait until the world is idle, so a probe times out only after a loss.

mod counters;
mod machine;

use crate::PROTOCOL;
use machine::{CATALOG, CHECK, Defect, Party, Setup, Timer};
use quorate::{
    check::Search,
    engine::Stop,
    registry::Registry,
    trace::Form,
    world::{Role, Scope, World},
};
use quorate_core::balance::health::{Config, INSTANCE, Status, Timer::*};
use quorate_machine::NodeId;
use quorate_spec::{Claims, Tier, Violation};

type Model = Scope<Party, ()>;

const READMISSION: &str = "RB-L1-fair";
const REAPING: &str = "RB-L4-fair";

/// Every planted livelock, with its id, its description, the violated claim and the number of steps in its lasso.
const LIVELOCKS: [(Defect, &str, &str, (&str, u32)); 3] = [
    (
        Defect::CalmRestarted,
        "calm-restarted",
        "every result restarts the timer that ends flap damping",
        (READMISSION, 33),
    ),
    (
        Defect::ReportedOnce,
        "reported-once",
        "a status that the catalog has missed is never repeated",
        (READMISSION, 15),
    ),
    (
        Defect::ReapRestarted,
        "reap-restarted",
        "every failure restarts the timer that removes the instance",
        (REAPING, 15),
    ),
];

/// Registers the liveness checks and their planted livelocks.
#[inline]
pub(crate) fn register(registry: &mut Registry) {
    let says = "an instance fails and recovers, and a message is lost";
    registry.add(search(scope("readmission", READMISSION, None), says));
    let says = "an instance fails and may recover, and a message is lost";
    registry.add(search(scope("reaping", REAPING, None), says));
    for (name, claim) in [("readmission-crash", READMISSION), ("reaping-crash", REAPING)] {
        let says = "an instance fails and may recover, two messages are lost, and the check crashes";
        registry.add(search(scope(name, claim, None).lossy(2, 0).crashes(1).atomic_writes(), says));
    }
    for (defect, id, says, (claim, steps)) in LIVELOCKS {
        let search = search(scope(id, claim, Some(defect)), says).planted(id).only(&[claim]);
        let search = search.planted_at(machine::FILE, &format!("Defect::{defect:?}"));
        registry.add(search.stop(Stop::FirstViolation).violated(claim, steps));
    }
}

#[inline]
fn search(scope: Scope<Party>, says: &str) -> Search<Model> {
    let (name, bounds) = (scope.name, scope.to_string());
    let claims = if scope.config.health.reap_ms > 0 { reaping } else { readmission };
    Search::new(PROTOCOL, "probing", scope.claim(claims), Form::serde())
        .scope(name, says)
        .bound("scope", bounds)
        .in_tier(Tier::Full)
}

/// The scope for one claim. Removal is off for readmission, because a removed instance cannot return.
#[inline]
fn scope(name: &'static str, claim: &str, defect: Option<Defect>) -> Scope<Party> {
    let (failures, successes, reap_ms) = (counters::STREAK, counters::STREAK, u32::from(claim == REAPING));
    let health = Config { failures, warnings: 1, successes, falls: 1, reap_ms, ..Config::default() };
    let scope = Scope { call: Some(machine::label), ..Scope::new(name, 3, Setup { health, defect }) };
    let scope = scope.roles(role).lossy(1, 0).optional_timer(Timer::FailOrRecover, 2).idle_timer(Timer::Read);
    let timers = [Next, Deadline, Calm].into_iter().chain((reap_ms > 0).then_some(Reap));
    timers.fold(scope, |scope, timer| scope.idle_timer(Timer::Check(timer)))
}

#[inline]
fn role(_: &Setup, id: NodeId) -> Role {
    let name = match id {
        CHECK => "check",
        INSTANCE => "instance",
        _ => "catalog",
    };
    Role { name, is_asked: false, crashes: id == CHECK, ..Role::REPLICA }
}

#[inline]
fn readmission(claims: &mut Claims<Model>) {
    claims
        .eventually_always(
            READMISSION,
            "readmission: an instance that stays up eventually stays passing in the registry",
            |_, world| !is_up(world) || status(world) == Some(Status::Passing),
        )
        .because(why_misjudged)
        .when(|_, world| is_up(world) && status(world) == Some(Status::Critical));
}

#[inline]
fn reaping(claims: &mut Claims<Model>) {
    claims
        .leads_to(
            REAPING,
            "reaping: an instance that stays down is eventually removed from the registry",
            |_, world| !is_up(world),
            |_, world| is_up(world) || status(world).is_none(),
        )
        .because(why_misjudged);
}

#[inline]
fn is_up(world: &World<Party>) -> bool {
    matches!(world.machine(INSTANCE), Some(Party::Instance { is_up: true }))
}

/// The status of the instance in the catalog; `None` once it is removed.
#[inline]
fn status(world: &World<Party>) -> Option<Status> {
    let Some(Party::Catalog(listing)) = world.machine(CATALOG) else { return None };
    listing.record().map(|record| record.status)
}

#[inline]
fn why_misjudged(run: &Violation<Model>) -> Option<String> {
    let world = run.last;
    let (up, when) =
        (if is_up(world) { "is up" } else { "goes down" }, run.when(|it| is_up(it) == is_up(world)));
    Some(format!(
        "the instance {up} {when} and stays so, but the catalog keeps listing it as {}",
        status(world).map_or("removed", crate::health::diagram::label)
    ))
}
