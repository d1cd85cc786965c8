//! Checks of the session front end together with the production client. The servers run on an agreed log, and
//! client connections may be cut.
//!
//! | file | what it holds |
//! |---|---|
//! | `machine.rs` | the servers |
//! | `clients.rs` | the applications: the user of a lock, with the production client, and the reader of a node |
//! | `history.rs` | the log, and the state after it |
//! | `story.rs` | the history of one lock, in the terms of the recipe's model |
//! | `property.rs` | the claims in addition to those of the specification |
//! | `refine.rs` | the mapping to the model `recipe` |
//! | `scopes.rs` | the bounds |
//! | `fencing.rs` | the scopes and claims about guarded writes |
//! | `waiters.rs` | the scopes and claims about herds, and about waiters that reconnect |
//! | `clock.rs` | the scope and claim about timestamps |
//! | `planted.rs` | known defects |
//! | `diagram.rs`, `labels.rs` | intervals and labels, for the explorer |

pub mod clients;
mod clock;
pub mod diagram;
pub mod fencing;
pub mod history;
pub mod labels;
pub mod machine;
pub mod planted;
pub mod property;
pub mod refine;
pub mod scopes;
pub mod story;
pub mod waiters;

use crate::PROTOCOL;
use planted::Defect;
use quorate::{
    engine::Stop,
    registry::{Expect, Registry, Search},
    trace::Form,
    world::WorldModel,
};
use quorate_spec::Tier::{self, Deep, Full, Quick};
use refine::refining;
use scopes::InScope;

/// A world of servers and clients.
pub type Model = WorldModel<machine::Party, history::History>;

/// Registers the refinement check, the exhaustive searches and the planted defects of the front end.
#[inline]
pub fn register(registry: &mut Registry) {
    registry.model_alias(PROTOCOL, "door", "frontend").scope_alias(PROTOCOL, "door-crash", "frontend-crash");
    register_recipe(registry);
    for (tier, (scope, says)) in tiered() {
        registry.add(search(scope, says).in_tier(tier));
    }
    for (scope, says) in [
        (waiters::herd(), "three clients queue for the lock, and each release wakes one of them"),
        (waiters::cut(), "two clients queue for the lock, and a connection is cut at any moment"),
        (waiters::share_cut(), "two clients take a native lock, and a connection is cut at any moment"),
    ] {
        registry.add(search_of(scope, says, waiters::model).bound("expiries", 0));
    }
    for (scope, says) in [
        (fencing::recipe(), "two clients write under the recipe's lock, which an operator may break"),
        (fencing::native(), "two clients write under a native lock, which an operator may break"),
    ] {
        registry.add(search_of(scope, says, fencing::model).bound("requests", fencing::REQUESTS));
    }
    registry.add(search_of(
        clock::scope(),
        "two clients take locks while their server's clock changes",
        clock::model,
    ));
    for (defect, scope, name, says, property, steps) in known() {
        let mut scope = InScope { name, ..scope };
        scope.config.server.defect = Some(defect);
        let search = search(scope, says).planted(name).only(&[property]);
        registry.add(search.stop(Stop::FirstViolation).expect(property, Expect::Violated { steps }));
    }
}

/// Registers the check that the production client refines the model `recipe`.
#[inline]
fn register_recipe(registry: &mut Registry) {
    let scope = scopes::refined();
    let name = scope.name;
    let bounds = scope.to_string();
    let expiries = expiries(&scope);

    let search = Search::new(PROTOCOL, "frontend", refining(scope), Form::serde().beside_specification())
        .kind("refinement")
        .scope(name, "two clients and their server refine the model of the recipe")
        .bound("clients", 2)
        .bound("expiries", expiries)
        .bound("scope", bounds);
    registry.add(search);
}

/// Every scope that is searched completely.
#[inline]
pub fn all() -> Vec<(InScope, &'static str)> {
    Deep.select(tiered())
}

/// The scopes of [`all`], each with its tier.
#[inline]
pub fn tiered() -> Vec<(Tier, (InScope, &'static str))> {
    let row = |tier, scope, about| (tier, (scope, about));
    vec![
        row(
            Deep,
            scopes::queue(3, 1),
            "three clients queue for the lock at one server, and a session may expire",
        ),
        // This scope is large, but no smaller one detects the client's mutant `expiry-ignored`.
        row(
            Full,
            scopes::lagging(),
            "two clients queue at a server that lags behind the log, and a session may expire",
        ),
        row(
            Deep,
            InScope { name: "queue-expiries", ..scopes::queue(3, 2) },
            "three clients queue for the lock at one server, and two sessions may expire",
        ),
        row(
            Full,
            InScope { crashes: 3, ..scopes::crash("log-crashes", 0) },
            "one client takes the lock, and the server that orders the log crashes three times",
        ),
        row(Quick, scopes::lost(), "one client takes the lock, and its connection is cut at any moment"),
        row(
            Quick,
            scopes::moved(),
            "one client takes the lock, is cut off, and reconnects to another server",
        ),
        row(
            Quick,
            scopes::watch(1),
            "one client watches a node that is written, and its connection is cut at any moment",
        ),
        row(
            Full,
            scopes::recreate(),
            "one client watches a node that is deleted and created again, and may be cut off",
        ),
        row(Quick, scopes::jump(), "one client watches a node, and its server catches up by snapshot"),
        row(
            Quick,
            scopes::retried(),
            "one client takes the lock, and a reply from the log to its server is lost",
        ),
        row(
            Deep,
            scopes::share(1, 0),
            "two clients take a native lock at a server that lags, and a session may expire",
        ),
        row(
            Quick,
            scopes::share(0, 1),
            "two clients take a native lock, and their server catches up by snapshot",
        ),
        row(
            Quick,
            scopes::share_moved(),
            "one client takes a native lock, is cut off, and reconnects to another server",
        ),
        row(
            Quick,
            scopes::crash("log-crash", 0),
            "one client takes the lock, and the server that orders the log crashes with unsynced writes",
        ),
        row(
            Quick,
            scopes::crash("frontend-crash", 1),
            "one client takes the lock, and its server crashes with unsynced writes",
        ),
    ]
}

/// A planted defect: the defect, the scope that catches it, its name, its description, the violated property,
/// and the length of the shortest counterexample.
pub type Known = (Defect, InScope, &'static str, &'static str, &'static str, Option<u32>);

/// Every planted defect.
#[inline]
pub fn known() -> Vec<Known> {
    let late = "a reply shows a change before the watch event for it arrives";
    let blind = "a server that catches up by snapshot fires no watches for the changes that it skipped";
    let lost = "a watch fires, but its event is never sent";
    vec![
        (Defect::LateEvents, scopes::watch(0), "L19", late, "LK-S13", Some(15)),
        (Defect::BlindJump, scopes::jump_alone(), "blind-jump", blind, "LK-S13-end", Some(9)),
        (Defect::LostEvents, scopes::queue(2, 0), "lost-event", lost, "LK-L1", Some(17)),
    ]
}

/// The number of sessions that may expire. It equals the request budget in `scope.clients`, because every
/// such request is an expiry.
#[inline]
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

/// The search of a scope whose claims `model` adds.
#[inline]
fn search_of(scope: InScope, says: &str, model: fn(InScope) -> Model) -> Search<Model> {
    let (name, bounds, clients) = (scope.name, scope.to_string(), scope.replicas - scope.config.servers);
    Search::new(PROTOCOL, "frontend", model(scope), Form::serde().marked(diagram::marks))
        .scope(name, says)
        .bound("clients", clients)
        .bound("scope", bounds)
}

#[doc(hidden)]
pub use crate::renamed::frontend::*;
