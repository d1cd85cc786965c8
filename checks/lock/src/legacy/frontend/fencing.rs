//! LK-S2 from the production client to the tree, for the guards of the recipe and of the native lock.
//!
//! A write of an ended session is refused with or without a guard. So in these scopes an operator breaks the lock, and the
//! session of its holder stays open. The holder is not notified, and goes on writing. Each write stores the token of its
//! sender in the lock's folder.

use super::{
    Model,
    clients::{Behaviour, LOCK},
    history::{History, write},
    machine::{Party, role},
    scopes::{self, InScope},
};
use quorate::world::{Event, Member, Role, Step, World, WorldModel};
use quorate_core::lock::{
    Caller, Data, Entry, LockRequest, Operation, Operations, Zxid,
    frontend::{Call, ClientRequest, FrontendMessage, FrontendRequest},
};
use quorate_spec::Violation;
use quorate_spec::words::or_none;

/// The maximum number of requests in a run: enough to break the lock, and for a write by each client.
pub(super) const REQUESTS: u16 = 3;

/// Two clients take the lock with ZooKeeper's recipe, and write under its guard. An operator may delete the holder's node.
#[inline]
pub fn recipe() -> InScope {
    let mut scope = InScope { name: "fenced-recipe", clients: Some((REQUESTS, ask)), ..scopes::queue(2, 0) };
    scope.role = |setup, id| Role { is_asked: true, ..role(setup, id) };
    scope
}

/// Like [`recipe`], with the native lock. An operator may release the lock in the holder's name.
#[inline]
pub fn native() -> InScope {
    let mut scope = InScope { name: "fenced-native", ..recipe() };
    scope.config.client.does = |_| Behaviour::Lock;
    scope
}

/// The model of [`recipe`] or [`native`]. It does not claim mutual exclusion, which the operator violates on purpose.
#[inline]
pub fn model(scope: InScope) -> Model {
    WorldModel::new(scope).claim(|claims| {
        claims
            .every_step(
                "LK-S2",
                "fencing: a guarded write takes effect exactly if its token is that of the lock's current \
                 holder",
                is_fenced,
            )
            .because(why_not_fenced)
            .on(|step| arriving(step.event).is_some())
            .sometimes(
                "late-write",
                "a client believes that it holds the lock after a later holder has written",
                |_, world| super::property::tokens(world).any(|token| Some(token) < stored(world)),
            );
    })
}

#[inline]
fn token_in(data: &Data) -> Option<Zxid> {
    Some(Zxid(u64::from_be_bytes(data.to_vec().try_into().ok()?)))
}

/// The token of the last write that took effect.
#[inline]
fn stored(world: &World<Party, History>) -> Option<Zxid> {
    token_in(&world.ghost().service.tree.node(world.ghost().folder)?.data)
}

/// If `event` delivers a client's write to the server, returns the token in its data.
#[inline]
fn arriving(event: &Event<Party>) -> Option<Zxid> {
    let Event::Deliver(envelope) = event else { return None };
    let FrontendMessage::Call(_, Call { wish, .. }) = &envelope.message else { return None };
    let (ClientRequest::Write(operations) | ClientRequest::Guarded { operations, .. }) = wish else {
        return None;
    };
    let last = match operations {
        Operations::One(operation) => operation,
        Operations::Many(operations) => operations.last()?,
    };
    let Operation::Set { data, .. } = last else { return None };
    token_in(data)
}

/// The server orders the log itself, so it applies a write in the step that delivers it.
#[inline]
fn is_fenced(step: &Step<Party, History>) -> bool {
    let folder = step.before.ghost().folder;
    let version =
        |world: &World<Party, History>| world.ghost().service.tree.node(folder).map(|node| node.version);
    let is_holder = arriving(step.event) == holder(step.before).map(|(token, _)| token);
    is_holder == (version(step.before) != version(step.after))
}

/// The token of the lock's holder according to the log, and the entry that takes the lock from it.
#[inline]
fn holder(world: &World<Party, History>) -> Option<(Zxid, Entry)> {
    let (service, folder) = (&world.ghost().service, world.ghost().folder);
    if let Some((path, node)) = service.tree.children(folder).min_by_key(|(_, node)| node.created) {
        let delete = Operation::Delete { path: path.as_str().to_owned(), expected: None };
        return Some((node.created, Entry::Tree(write(delete))));
    }
    let hold = service.locks.get(LOCK)?.holders.first()?;
    let caller = Caller { session: hold.session, connection: 0, identities: Vec::new() };
    Some((hold.token, Entry::Lock { caller, name: LOCK.to_owned(), ask: LockRequest::Release(hold.token) }))
}

/// Lists the requests once a client believes that it holds the lock: a client may write, and the operator may break the lock.
#[inline]
fn ask(world: &World<Party, History>, asks: &mut Vec<Member<FrontendRequest, ()>>) {
    if super::property::tokens(world).next().is_some() {
        asks.push(Member::Client(()));
        asks.extend(holder(world).map(|(_, entry)| Member::Server(FrontendRequest::Propose(entry))));
    }
}

#[inline]
fn why_not_fenced(run: &Violation<Model>) -> Option<String> {
    let (before, event) = (run.step()?.before, run.step()?.event);
    let (token, current) = (arriving(event)?.0, holder(before).map(|(token, _)| token.0));
    let outcome = if Some(token) == current { "has no effect" } else { "takes effect" };
    Some(format!(
        "a write with token {token} {outcome}, although the token of the lock's holder is {}",
        or_none(current)
    ))
}
