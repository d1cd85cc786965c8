//! Checks of session expiry, which the leader times on its own clock. The servers run on an agreed log.
//!
//! | file | what it holds |
//! |---|---|
//! | `machine.rs` | a server: the log, and the clock beside it |
//! | `history.rs` | the history of a run |
//! | `property.rs` | the claims in addition to those of the specification |
//! | `refine.rs` | the mapping to the model `clock` |
//! | `scopes.rs` | the bounds |
//! | `timeouts.rs` | a scope with timeouts that are not whole ticks |
//! | `planted.rs` | known defects |
//! | `diagram.rs` | the leader terms, for the explorer |

pub mod diagram;
pub mod history;
pub mod machine;
pub mod planted;
pub mod property;
pub mod refine;
pub mod scopes;
mod timeouts;

use crate::PROTOCOL;
use history::History;
use machine::Server;
use quorate::spec::Tier;
use quorate::{
    engine::Stop,
    registry::{Check, Expect, Registry, Sampling, Search},
    simulate::Plan,
    trace::{Form, Mark},
    world::{Event, Scope, World},
};
use refine::{Refining, refining};

/// Registers the exhaustive search and the planted defects of session expiry.
#[inline]
pub fn register(registry: &mut Registry) {
    registry.scope_alias(PROTOCOL, "reign", "term").scope_alias(PROTOCOL, "long-reign", "long-term");
    let says = "session expiry refines its model across a leader change";
    registry.add(search(scopes::term(), says).kind("refinement").deep());
    registry.add(search(scopes::long_term(), says).kind("refinement").deep());
    registry.add(random(RANDOM).in_tier(Tier::Full));
    let rounding = Search::new(PROTOCOL, "expiry", timeouts::Timeouts, Form::serde());
    registry.add(
        rounding.scope("timeouts", "a leader times two sessions whose timeouts need not be whole ticks"),
    );
    for (defect, name, says, steps) in planted::ALL {
        let search = search(scopes::planted(name, defect), says).planted(name).only(&["refines"]);
        let expect = Expect::Violated { steps: Some(steps) };
        registry.add(search.stop(Stop::FirstViolation).expect("refines", expect));
    }
}

/// The number and length of the random runs.
pub const RANDOM: Plan = Plan { seeds: 0..600, steps: 300 };

/// Random runs of three servers that take turns as leader.
#[inline]
pub fn random(plan: Plan) -> Check {
    let sampling = Sampling::new(
        PROTOCOL,
        "expiry",
        refining(scopes::wild()),
        Form::serde().beside_specification().marked(marks),
    )
    .plan(plan)
    .faults(&[])
    .exercised(&["deliver", "timer", "request"])
    .triggered(&["refines", "LK-S10", "LK-S11"]);
    let says = "three servers that take turns as leader, and a client that sends occasional heartbeats";
    sampling.scope("wild", says).into()
}

/// The intervals that the explorer draws on the timeline of a run.
#[inline]
fn marks(
    model: &Refining,
    before: &World<Server, History>,
    event: &Event<Server>,
    after: &World<Server, History>,
) -> Vec<Mark> {
    diagram::marks(model.concrete(), before, event, after)
}

#[inline]
fn search(scope: Scope<Server, History>, says: &str) -> Search<Refining> {
    let (name, servers, bounds) = (scope.name, scope.replicas, scope.to_string());
    Search::new(PROTOCOL, "expiry", refining(scope), Form::serde().beside_specification().marked(marks))
        .scope(name, says)
        .bound("servers", servers)
        .bound("scope", bounds)
}

#[doc(hidden)]
pub use crate::renamed::expiry::*;
