//! Checks of the retry logic: several requests share a balancer, and hosts answer, fail or hang.
//!
//! | file | what it holds |
//! |---|---|
//! | `machine.rs` | a minimal proxy around the requests, and the hosts |
//! | `history.rs` | what clients, hosts and the proxy have done |
//! | `property.rs` | the claims on timers, in addition to those of the specification |
//! | `refine.rs` | the mapping to the model `requests` |
//! | `scopes.rs` | the bounds |
//! | `planted.rs` | known defects |
//! | `diagram.rs` | which host has each request, for the explorer |

pub mod diagram;
pub mod history;
pub mod machine;
pub mod planted;
pub mod property;
pub mod refine;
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
use refine::{Refining, refining};

/// Registers the exhaustive searches, the random runs and the planted defects of the retry logic.
#[inline]
pub fn register(registry: &mut Registry) {
    let retries =
        search(scopes::retries(), "one request, tried on up to three of four hosts").kind("refinement");
    registry.add(retries);
    let budget = search(scopes::budget(), "two requests that earn one retry together").kind("refinement");
    registry.add(budget);
    registry.add(random(RANDOM));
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
pub const RANDOM: SeededRuns = SeededRuns { seeds: 0..1_000, steps: 100 };

/// Random runs with more requests, hosts and attempts than the exhaustive searches have.
#[inline]
pub fn random(plan: SeededRuns) -> Check {
    let sampling = Sampling::new(
        PROTOCOL,
        "requests",
        refining(scopes::wild()),
        Form::serde().beside_specification().marked(marks),
    )
    .plan(plan)
    .faults(&[])
    .exercised(&["deliver", "timer", "request"]);
    sampling.scope("wild", "four requests to four hosts").into()
}

/// A search that checks only the claims about timers, without refinement of the specification.
#[inline]
fn timers(scope: Scope<Party, History>, says: &str) -> Search<Scope<Party, History>> {
    let (name, bounds) = (scope.name, scope.to_string());
    Search::new(PROTOCOL, "requests", scopes::model(scope), Form::serde().marked(diagram::marks))
        .scope(name, says)
        .bound("scope", bounds)
}

#[inline]
fn search(scope: Scope<Party, History>, says: &str) -> Search<Refining> {
    let (name, bounds) = (scope.name, scope.to_string());
    let form = Form::serde().beside_specification().marked(marks);
    Search::new(PROTOCOL, "requests", refining(scope), form).scope(name, says).bound("scope", bounds)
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
