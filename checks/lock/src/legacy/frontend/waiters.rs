//! Scopes about waiters: several of them behind one holder, and one that loses its connection.

use super::{
    Model,
    clients::{Behaviour, User},
    history::History,
    machine::Party,
    property::{is_open, users},
    scopes::{self, InScope},
};
use quorate::world::{Observation, World};
use quorate_core::lock::frontend::FrontendMessage;
use quorate_spec::words::list;
use quorate_spec::{Claims, Violation};

/// The shortest session timeout in the scopes with a cut connection. Clients ask for 1 ms.
const MIN_TIMEOUT_MS: u32 = 730;

/// Three clients queue for the lock, so that two of them wait at once.
#[inline]
pub fn herd() -> InScope {
    InScope { name: "herd", ..scopes::queue(3, 0) }
}

/// Two clients queue for the lock, and one connection is cut. A waiter that reconnects must set its watch again.
#[inline]
pub fn cut() -> InScope {
    let mut scope = InScope { name: "waiter-cut", cuts: 1, ..scopes::queue(2, 0) };
    scope.config.server.door.timeouts_ms = (MIN_TIMEOUT_MS, 4_500);
    scope
}

/// Like [`cut`], with the native lock. A waiter that reconnects must ask whether it has been granted the lock.
#[inline]
pub fn share_cut() -> InScope {
    let mut scope = InScope { name: "share-cut", ..cut() };
    scope.config.client.does = |_| Behaviour::Lock;
    scope
}

/// The model of [`herd`], [`cut`] or [`share_cut`]. It adds one claim to those of [`scopes::model`].
#[inline]
pub fn model(scope: InScope) -> Model {
    let claims = if scope.cuts == 0 { of_herds } else { of_timeouts };
    scopes::model(scope).claim(claims)
}

/// Adds LK-S14. A herd needs two waiters, so the claim is vacuous with fewer than three clients.
#[inline]
fn of_herds(claims: &mut Claims<Model>) {
    claims
        .every_step("LK-S14", "no herd effect: a release wakes at most one of several waiters", |step| {
            let is_event = |seen: &Observation<Party>| {
                matches!(seen, Observation::Sent { message: FrontendMessage::Event(..), .. })
            };
            step.seen().into_iter().filter(is_event).count() <= 1
        })
        .because(why_a_herd)
        .on(|step| {
            let queued = |world: &World<Party, History>| {
                world.ghost().service.tree.children(world.ghost().folder).count()
            };
            let waiters = users(step.before).filter_map(User::client).filter(|client| client.waits());
            queued(step.after) < queued(step.before) && waiters.count() > 1
        });
}

/// Adds the claim of a scope whose servers raise every session timeout to [`MIN_TIMEOUT_MS`].
#[inline]
fn of_timeouts(claims: &mut Claims<Model>) {
    claims
        .always(
            "timeout",
            "a session that asks for too short a timeout gets the server's minimum, and its client knows \
             that",
            |_, world| {
                users(world).filter_map(User::client).all(|client| {
                    let session = client.session().and_then(|id| world.ghost().service.tree.session(id));
                    session.is_none_or(|open| [open.timeout_ms, client.timeout_ms()] == [MIN_TIMEOUT_MS; 2])
                })
            },
        )
        .because(why_another_timeout)
        .when(|_, world| users(world).any(|user| is_open(world, user)));
}

#[inline]
fn why_a_herd(run: &Violation<Model>) -> Option<String> {
    let step = &run.step()?;
    let woken = step.seen().into_iter().filter_map(|seen| match seen {
        Observation::Sent { to, message: FrontendMessage::Event(..) } => Some(step.model.scope().name_of(to)),
        _ => None,
    });
    Some(format!("one release wakes {}", list(woken)))
}

#[inline]
fn why_another_timeout(run: &Violation<Model>) -> Option<String> {
    let world = run.last;
    users(world).filter_map(User::client).find_map(|client| {
        let (own, told) =
            (world.ghost().service.tree.session(client.session()?)?.timeout_ms, client.timeout_ms());
        ([own, told] != [MIN_TIMEOUT_MS; 2]).then(|| {
            format!(
                "the minimum is {MIN_TIMEOUT_MS} ms, but a session has {own} ms and its client assumes \
                 {told} ms"
            )
        })
    })
}
