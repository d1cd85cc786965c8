//! The health check of one instance, in a world where answers are late, duplicated or lost.
//!
//! | file | what it holds |
//! |---|---|
//! | `machine.rs` | the check and its instance |
//! | `history.rs` | the history of a run, and what the registry has |
//! | `property.rs` | the claims on timers, in addition to those of the specification |
//! | `effects.rs` | the claims on restarted timers and repeated notices |
//! | `refine.rs` | the mapping to the model `health` |
//! | `scopes.rs` | the bounds |
//! | `planted.rs` | known defects |
//! | `diagram.rs` | the status of the instance, for the explorer |
//! | `listing.rs` | the production catalog with one instance, for the next two |
//! | `registered.rs` | the check and the catalog in finite runs, with restarts, late commands and new registrations |
//! | `liveness/` | the check and the catalog in endless runs, under fairness |

pub mod diagram;
mod effects;
pub mod history;
mod listing;
pub(crate) mod liveness;
pub mod machine;
pub mod planted;
pub mod property;
pub mod refine;
pub(crate) mod registered;
pub mod scopes;

use super::PROTOCOL;
use history::History;
use machine::Party;
use quorate::{
    check::{Check, Sampling, Search},
    engine::Stop,
    judge::Expect,
    registry::Registry,
    simulate::SeededRuns,
    trace::{Form, Mark},
    world::{Event, Scope, World},
};
use quorate_spec::Tier;
use refine::{Refining, refining};

/// Registers the exhaustive searches, the random runs and the planted defects of the health check.
#[inline]
pub fn register(registry: &mut Registry) {
    registry.add(
        search(scopes::probes(), "probes that are answered late, twice or never")
            .kind("refinement")
            .in_tier(Tier::Full),
    );
    for (tier, scope) in [(Tier::Quick, scopes::reports()), (Tier::Full, scopes::more_reports())] {
        let reports = search(scope, "a TTL check: the instance reports its own health")
            .kind("refinement")
            .in_tier(tier);
        registry.add(reports.waive("deliver", "an instance with a TTL check is not probed"));
    }
    registry.add(repetitions());
    registry.add(random(RANDOM).in_tier(Tier::Full));
    for (defect, name, says, (property, steps)) in planted::ALL {
        let (scope, expect) = (scopes::planted(name, defect), Expect::Violated { steps: Some(steps) });
        let text = format!("Defect::{defect:?}");
        if property == "refines" {
            let search = search(scope, says).planted(name).planted_at(planted::FILE, &text).only(&[property]);
            registry.add(search.stop(Stop::FirstViolation).expect(property, expect));
        } else {
            let search = timers(scope, says).planted(name).planted_at(planted::FILE, &text).only(&[property]);
            registry.add(search.stop(Stop::FirstViolation).expect(property, expect));
        }
    }
}

/// The number and length of the random runs.
pub const RANDOM: SeededRuns = SeededRuns { seeds: 0..1_000, steps: 200 };

/// Random runs of many probes, registrations and restarts.
#[inline]
pub fn random(plan: SeededRuns) -> Check {
    let sampling = Sampling::new(
        PROTOCOL,
        "health-check",
        refining(scopes::wild()),
        Form::serde().beside_specification().marked(marks),
    )
    .plan(plan)
    .faults(&[])
    .exercised(&["deliver", "timer", "request", "crash"]);
    let says = "many probes, registrations and restarts";
    sampling.scope("wild", says).into()
}

/// Three requests let an instance register, fail and recover.
#[inline]
fn repetitions() -> Search<Scope<Party, History>> {
    let mut scope = Scope { name: "repetitions", ..scopes::reports() };
    scope.clients = scope.clients.map(|(_, ask)| (3, ask));
    let bounds = scope.to_string();

    Search::new(PROTOCOL, "health-check", scope.claim(effects::claims), Form::serde())
        .scope("repetitions", "a TTL check gets any report or status, in each of its states")
        .bound("scope", bounds)
        .waive("deliver", "an instance with a TTL check is not probed")
}

/// A search that checks only the claims about timers, without refinement of the specification.
#[inline]
fn timers(scope: Scope<Party, History>, says: &str) -> Search<Scope<Party, History>> {
    let (name, bounds) = (scope.name, scope.to_string());
    Search::new(PROTOCOL, "health-check", scopes::model(scope), Form::serde().marked(diagram::marks))
        .scope(name, says)
        .bound("scope", bounds)
}

#[inline]
fn search(scope: Scope<Party, History>, says: &str) -> Search<Refining> {
    let (name, bounds) = (scope.name, scope.to_string());
    let form = Form::serde().beside_specification().marked(marks);
    Search::new(PROTOCOL, "health-check", refining(scope), form).scope(name, says).bound("scope", bounds)
}

/// The intervals that the explorer draws on the timeline of a run.
fn marks(
    model: &Refining,
    before: &World<Party, History>,
    event: &Event<Party>,
    after: &World<Party, History>,
) -> Vec<Mark> {
    diagram::marks(model.concrete(), before, event, after)
}
