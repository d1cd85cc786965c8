//! Liveness of the production code, in worlds whose pings, heartbeats and ticks never end.
//!
//! | file | property | code |
//! |---|---|---|
//! | `waiters.rs` | LK-L1-fair every client gets the lock | the front end, the client, the tree and the native locks |
//! | `sessions.rs` | LK-L2-fair a dead session expires, and its nodes go | session expiry and the tree |

mod sessions;
mod waiters;

use crate::PROTOCOL;
use crate::legacy::frontend::{self, planted::Defect::LostEvents};
use quorate::{
    engine::Stop,
    registry::{Registry, Search},
    trace::Form,
    world::{Scope, WorldModel},
};
use quorate_spec::Tier;

/// Registers the liveness checks and their planted livelocks.
#[inline]
pub(crate) fn register(registry: &mut Registry) {
    let says = "two clients queue for the lock and ping forever, and one connection is cut";
    registry.add(of_waiters(waiters::queue(), says).deep());
    let says = "two clients take a native lock at a server that lags, and ping forever; a session may expire";
    registry.add(of_waiters(waiters::native(), says).in_tier(Tier::Full));
    let mut scope = Scope { name: "lost-event-pings", cuts: 0, ..waiters::queue() };
    scope.config.server.defect = Some(LostEvents);
    let search = of_waiters(scope, "a watch event is never sent, and the waiter pings forever");
    let search = search.planted("lost-event").only(&[waiters::CLAIM]).stop(Stop::FirstViolation);
    registry.add(search.violated(waiters::CLAIM, 23));

    let says = "a client dies; the leader changes twice, a message is lost, and a server crashes";
    registry.add(of_sessions(sessions::failovers(), says));
    let says =
        "a client dies after a last heartbeat and a last write; the leader changes, and a message is lost";
    registry.add(of_sessions(sessions::last_requests(), says).in_tier(Tier::Full));
    let says = "a heartbeat of any session restarts every timeout, so a dead session never expires";
    let search = of_sessions(sessions::renewing_all(), says).planted("L15-renewed");
    registry.add(search.only(&[sessions::CLAIM]).stop(Stop::FirstViolation).violated(sessions::CLAIM, 8));
}

#[inline]
fn of_waiters(scope: frontend::scopes::InScope, says: &str) -> Search<frontend::Model> {
    let (name, bounds) = (scope.name, scope.to_string());
    Search::new(PROTOCOL, "frontend", waiters::model(scope), Form::serde().marked(frontend::diagram::marks))
        .scope(name, says)
        .bound("scope", bounds)
}

#[inline]
fn of_sessions(scope: Scope<sessions::Server>, says: &str) -> Search<WorldModel<sessions::Server, ()>> {
    let (name, bounds) = (scope.name, scope.to_string());
    Search::new(PROTOCOL, "expiring", sessions::model(scope), Form::serde())
        .scope(name, says)
        .bound("scope", bounds)
}
