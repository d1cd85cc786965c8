//! LK-L1 on the world of [`crate::legacy::frontend`], with clients that ping their server forever.

use crate::legacy::frontend::{
    Model,
    clients::{Application, Timer, User},
    scopes::{self, InScope},
};
use quorate::world::Member;
use quorate_core::lock::client::{self, Notice};

pub(super) const CLAIM: &str = "LK-L1-fair";

/// Two clients use ZooKeeper's recipe at one server, and one connection is cut.
#[inline]
pub(super) fn queue() -> InScope {
    endless(InScope { name: "queue-pings", cuts: 1, clients: None, ..scopes::refined() }).lossy(0, 0)
}

/// Two clients use a native lock at a server that lags, and one session may expire. The sequencer never resends, so
/// its entries arrive in order, one at a time. [`scopes::share`] covers batches, in finite runs.
#[inline]
pub(super) fn native() -> InScope {
    endless(InScope { name: "share-pings", ..scopes::share(1, 0) }).fifo(0)
}

/// Removes the budgets of the timers. A ping waits until the world is idle, because a client that pings faster than its
/// server replies drops every connection.
#[inline]
fn endless(scope: InScope) -> InScope {
    scope
        .idle_timer(Member::Client(Timer::Client(client::Timer::Ping)))
        .retry_timer(Member::Client(Timer::Client(client::Timer::Connect)))
        .retry_timer(Member::Client(Timer::Release))
}

/// The world with its claim. The only requests are expiries, on which progress must not depend.
#[inline]
pub(super) fn model(scope: InScope) -> Model {
    let has_expiries = scope.clients.is_some();
    let model = scope.world().claim(|claims| {
        claims
            .eventually(
                CLAIM,
                "no starvation: every client eventually holds and releases the lock, or learns that its \
                 session has ended",
                |_, world| {
                    world.nodes().iter().all(|node| match node.driver().map(|driver| driver.machine()) {
                        Some(Member::Client(Application::User(User::Done(notice)))) => {
                            *notice != Notice::Failed
                        }
                        Some(Member::Client(_)) => false,
                        Some(Member::Server(_)) | None => true,
                    })
                },
            )
            .because(crate::legacy::frontend::property::reason::everybody_is_done);
    });
    if has_expiries { model.not_assuming("request") } else { model }
}
