//! Servers with their clients: doors on an agreed log, the production client, and connections that are cut.
//!
//! | file | what it holds |
//! |---|---|
//! | `machine.rs` | the servers |
//! | `clients.rs` | the production client with somebody who wants a lock once, and the reader of a node |
//! | `history.rs` | the log, and the state after it |
//! | `story.rs` | the history of one lock, as the model of the recipe tells it |
//! | `property.rs` | the claims, beside those of the specification |
//! | `scopes.rs` | the bounds |
//! | `planted.rs` | known defects |
//! | `picture.rs`, `words.rs` | who holds the lock and when, and what is said, for the board |

pub mod clients;
pub mod diagram;
pub mod history;
pub mod labels;
pub mod machine;
pub mod planted;
pub mod property;
pub mod scopes;
pub mod story;

use super::{PROTOCOL, refine::frontend::refining};
use planted::Defect;
use quorate::{
    engine::Stop,
    registry::{Expect, Registry, Search},
    trace::Form,
    world::WorldModel,
};
use quorate_spec::Tier::{self, Full, Quick};
use scopes::InScope;

/// A world of servers and clients.
pub type Model = WorldModel<machine::Party, history::History>;

/// Adds the refinement, the complete searches, and the planted defects.
#[inline]
pub fn register(registry: &mut Registry) {
    registry.model_alias(PROTOCOL, "door", "frontend").scope_alias(PROTOCOL, "door-crash", "frontend-crash");
    let (scope, says) = (scopes::refined(), "clients and their server do what the model of the recipe says");
    let (name, bounds, expiries) = (scope.name, scope.to_string(), expiries(&scope));
    let refined = Search::new(PROTOCOL, "frontend", refining(scope), Form::serde().beside_specification());
    let refined = refined.kind("refinement").scope(name, says).bound("clients", 2);
    registry.add(refined.bound("expiries", expiries).bound("scope", bounds));
    for (tier, (scope, says)) in tiered() {
        registry.add(search(scope, says).in_tier(tier));
    }
    for (defect, scope, name, says, property, steps) in known() {
        let mut scope = InScope { name, ..scope };
        scope.config.server.defect = Some(defect);
        let search = search(scope, says).planted(name).only(&[property]);
        registry.add(search.stop(Stop::FirstViolation).expect(property, Expect::Violated { steps }));
    }
}

/// Every scope that is searched completely.
pub fn all() -> Vec<(InScope, &'static str)> {
    Full.select(tiered())
}

/// As [`all`], each with its tier.
pub fn tiered() -> Vec<(Tier, (InScope, &'static str))> {
    vec![
        (
            Full,
            (scopes::queue(3, 1), "three clients queue for the lock at one server, and a session may expire"),
        ),
        (
            Full,
            (
                scopes::lagging(),
                "two clients queue at a server that lags behind the log, and a session may expire",
            ),
        ),
        (Quick, (scopes::lost(), "one client takes the lock, and its connection is cut at any moment")),
        (Quick, (scopes::moved(), "as lost, and the client comes back to another server")),
        (
            Quick,
            (
                scopes::watch(1),
                "one client watches a node that is written, and its connection is cut at any moment",
            ),
        ),
        (Full, (scopes::recreate(), "as watch, with a node that is deleted and created again")),
        (
            Quick,
            (scopes::jump(), "one client watches a node, and its server is brought forward by a snapshot"),
        ),
        (Quick, (scopes::retried(), "one client takes the lock, and the log loses answers")),
        (
            Full,
            (
                scopes::share(1, 0),
                "two clients take a lock of one round trip at a server that lags, and a session may expire",
            ),
        ),
        (
            Quick,
            (
                scopes::share(0, 1),
                "two clients take a lock of one round trip, and their server is brought forward by a snapshot",
            ),
        ),
        (
            Quick,
            (
                scopes::share_moved(),
                "one client takes a lock of one round trip, is cut off, and comes back to another server",
            ),
        ),
        (
            Quick,
            (
                scopes::crash("log-crash", 0),
                "one client takes the lock, and the server with the log crashes before its disk has everything",
            ),
        ),
        (
            Quick,
            (
                scopes::crash("frontend-crash", 1),
                "one client takes the lock, and its server crashes before its disk has everything",
            ),
        ),
    ]
}

/// A defect, the scope in which it shows, its name there, what is wrong, the property that breaks, and in how many steps.
pub type Known = (Defect, InScope, &'static str, &'static str, &'static str, Option<u32>);

/// Every planted defect.
pub fn known() -> Vec<Known> {
    let late = "a client is shown a change before it is told";
    let blind = "a server that was brought forward does not look for what its clients have missed";
    let lost = "a watch fires, and the client is not told";
    vec![
        (Defect::LateEvents, scopes::watch(0), "L19", late, "LK-S13", Some(15)),
        (Defect::BlindJump, scopes::jump_alone(), "blind-jump", blind, "LK-S13-end", Some(9)),
        (Defect::LostEvents, scopes::queue(2, 0), "lost-event", lost, "LK-L1", Some(17)),
    ]
}

/// The sessions that may expire. Nothing else is asked for by what is known.
fn expiries(scope: &InScope) -> u16 {
    scope.clients.map_or(0, |(expiries, _)| expiries)
}

#[inline]
fn search(scope: InScope, says: &str) -> Search<Model> {
    let (name, bounds) = (scope.name, scope.to_string());
    let (clients, expiries) = (scope.replicas - scope.config.servers, expiries(&scope));
    Search::new(PROTOCOL, "frontend", scopes::model(scope), Form::serde().marked(diagram::marks))
        .scope(name, says)
        .bound("clients", clients)
        .bound("expiries", expiries)
        .bound("scope", bounds)
}

#[doc(hidden)]
pub use crate::renamed::frontend::*;
