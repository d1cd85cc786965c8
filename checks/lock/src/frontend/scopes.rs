//! The bounds of a world of servers and clients.

use super::{
    clients::{Application, Behaviour, FOLDER, OWNER, Task, Timer},
    history::{History, create, disk, write},
    labels,
    machine::{Everybody, Party, role, setup},
    property,
};
use quorate::world::{Member, Members, Persistence, Role, Scope, Streams, World, WorldModel, sequencer};
use quorate_core::lock::{Command, Entry, Operation, client, frontend::FrontendRequest};
use quorate_machine::NodeId;
use quorate_spec::Claims;

/// The bounds.
pub type InScope = Scope<Party, History>;

/// The claims of a scope.
type Claimed = fn(&mut Claims<WorldModel<Party, History>>);

/// Clients with this task, which connect to `doors` in turn. Server 0 orders the log, and is always up to date.
fn scope(name: &'static str, clients: u16, doors: &[u16], does: fn(NodeId) -> Behaviour) -> InScope {
    let servers = doors.iter().max().map_or(1, |last| last + 1);
    let client = Task { servers: doors.iter().copied().map(NodeId).collect(), does, folder: FOLDER };
    let setup: Everybody = Members { servers, server: setup(servers), client };
    let mut scope = Scope::new(name, servers + clients, setup).no_other_timers();
    (scope.role, scope.disk) = (role, |_, _| (disk(), ()));
    scope.streams = Some(Streams::of());
    scope.call = Some(labels::call);
    scope.ask = Some(labels::ask);
    scope.timers = [Timer::Release, Timer::Client(client::Timer::Connect)]
        .map(|kind| (Member::Client(kind), u8::MAX))
        .into();
    scope
}

/// Clients queue for the lock at one door, and one session may expire. The door's server orders the log, so it never lags.
///
/// A client comes only when the one before it has the lock, or waits for it. Clients that come at the same time are in [`refined`]
/// and [`lagging`].
pub fn queue(clients: u16, expiries: u16) -> InScope {
    let mut scope = scope("queue", clients, &[0], |_| Behaviour::Recipe);
    scope.clients = (expiries > 0).then_some((expiries, expire));
    scope.bound = Some(("clients come in turn", in_turn));
    scope
}

/// As `queue`, with two clients in any order, for the refinement.
pub fn refined() -> InScope {
    InScope { name: "recipe", bound: None, ..queue(2, 1) }
}

/// As `queue`, with two clients, at a server that lags behind the log.
pub fn lagging() -> InScope {
    InScope { clients: Some((1, expire)), ..scope("lagging", 2, &[1], |_| Behaviour::Recipe) }
}

/// One client, whose connection is cut once: any answer may be lost.
pub fn lost() -> InScope {
    InScope { cuts: 1, ..scope("lost", 1, &[1], |_| Behaviour::Recipe) }
}

/// One client, whose connection is cut once, and which comes back to another server. What it had sent may arrive later.
pub fn moved() -> InScope {
    InScope { cuts: 1, ..scope("moved", 1, &[1, 0], |_| Behaviour::Recipe) }
}

/// One client reads a node and watches it while somebody writes, and its connection may be cut.
pub fn watch(cuts: u8) -> InScope {
    let mut scope = InScope { cuts, ..scope("watch", 1, &[1], |_| Behaviour::Read) };
    scope.requests = vec![Member::Server(propose(set()))];
    scope.timers.insert(Member::Client(Timer::Look), 1);
    scope
}

/// As `watch`, but somebody deletes the node and creates it again: its version is the same as before.
pub fn recreate() -> InScope {
    let mut scope = InScope { name: "recreate", ..watch(1) };
    let delete = Operation::Delete { path: FOLDER.to_owned(), expected: None };
    scope.requests = [delete, create()].map(|operation| Member::Server(propose(operation))).into();
    scope
}

/// As `watch`, and the server may be brought forward by a snapshot. Then it never sees the write.
pub fn jump() -> InScope {
    let mut scope = InScope { name: "jump", ..watch(0) };
    scope.timers.insert(Member::Server(sequencer::Timer::Snapshot), 1);
    scope
}

/// As `jump`, and the reader does not look again by itself.
pub fn jump_alone() -> InScope {
    let mut scope = jump();
    scope.timers.remove(&Member::Client(Timer::Look));
    scope
}

/// One client whose answers may be lost in the log: its server proposes again.
pub fn retried() -> InScope {
    let mut scope = scope("retried", 1, &[1], |_| Behaviour::Recipe);
    scope.timers.insert(Member::Server(sequencer::Timer::Lose), 1);
    scope
}

/// One client of a server whose disk is slow, which crashes twice: everything that was not synced is gone.
///
/// At server 0, which has the log, an answer waits for the disk. At the other one it does not, since the log has the entry.
pub fn crash(name: &'static str, door: u16) -> InScope {
    let mut scope = InScope { crashes: 2, ..scope(name, 1, &[door], |_| Behaviour::Recipe) };
    scope.persistence = Persistence::Asynchronous;
    scope.role = match door {
        0 => |setup, id| Role { crashes: id == NodeId(0), ..role(setup, id) },
        _ => |setup, id| Role { crashes: id == NodeId(1), ..role(setup, id) },
    };
    scope
}

/// Two clients take a lock of one round trip at a server that lags behind the log. Another one may send it a snapshot so often.
pub fn share(expiries: u16, snapshots: u8) -> InScope {
    let mut scope = scope("share", 2, &[1], |_| Behaviour::Lock);
    scope.clients = (expiries > 0).then_some((expiries, expire));
    if snapshots > 0 {
        scope.name = "share-jump";
        scope.timers.insert(Member::Server(sequencer::Timer::Snapshot), snapshots);
    }
    scope
}

/// One client that takes a lock of one round trip, whose connection is cut once, and which comes back to another server.
pub fn share_moved() -> InScope {
    InScope { cuts: 1, ..scope("share-moved", 1, &[1, 0], |_| Behaviour::Lock) }
}

fn set() -> Operation {
    Operation::Set { path: FOLDER.to_owned(), data: Vec::new().into(), expected: None }
}

fn propose(operation: Operation) -> FrontendRequest {
    FrontendRequest::Propose(Entry::Tree(write(operation)))
}

/// The leader has heard nothing from a session for long enough. When that is, the clock decides, which is searched alone.
fn expire(world: &World<Party, History>, asks: &mut Vec<Member<FrontendRequest, ()>>) {
    let tree = &world.ghost().service.tree;
    for (session, open) in tree.sessions().filter(|(session, _)| *session != OWNER) {
        let expire = Command::Expire { session, reign: 0, touches: open.touches, at_ms: 0 };
        asks.push(Member::Server(FrontendRequest::Propose(Entry::Tree(expire))));
    }
}

/// The progress of each user of the lock, in the order of their ids: whether it has come to the door, and whether it has had the lock
/// or waited for it, or its session has ended before.
fn progress(world: &World<Party, History>) -> Vec<(bool, bool)> {
    let machines = world.nodes().iter().filter_map(|node| Some(node.driver()?.machine()));
    let (tree, mut guests) = (&world.ghost().service.tree, Vec::new());
    let mut progress = Vec::new();
    for (id, machine) in (0..).map(NodeId).zip(machines) {
        match machine {
            Member::Server(server) => guests.extend(server.inner().sessions().map(|(on, _)| on.client)),
            Member::Client(Application::User(user)) => {
                let has_come = guests.contains(&id) || user.session().is_some() || user.is_done();
                let is_over = user.session().is_some_and(|session| tree.session(session).is_none());
                progress.push((has_come, user.has_queued() || is_over));
            }
            Member::Client(Application::Reader(_)) => {}
        }
    }
    progress
}

/// Did each client have the lock, or wait for it, before the next one came? A bound, and no claim.
fn in_turn(world: &World<Party, History>) -> bool {
    progress(world).windows(2).all(|pair| pair[0].1 || !pair[1].0)
}

/// Servers and clients in their scope, with its claims.
pub fn model(scope: InScope) -> WorldModel<Party, History> {
    let clients = scope.replicas - scope.config.servers;
    let does = (scope.config.client.does)(NodeId(scope.config.servers));
    let claims: Claimed = match (does, scope.clients.is_some(), clients) {
        (Behaviour::Read, ..) => property::of_readers,
        (Behaviour::Lock, _, 1) => property::of_sharers,
        (Behaviour::Lock, ..) => |claims| {
            property::of_sharers(claims);
            property::waiting(claims);
        },
        (Behaviour::Recipe, false, 1) => property::of_users,
        (Behaviour::Recipe, false, _) => |claims| {
            property::of_users(claims);
            property::of_several(claims);
        },
        (Behaviour::Recipe, true, _) => |claims| {
            property::of_users(claims);
            property::of_several(claims);
            property::of_expiry(claims);
        },
    };
    WorldModel::new(scope).claim(claims)
}
