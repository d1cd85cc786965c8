//! The scopes (search bounds) for lock servers and their clients.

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

/// A scope (the search bounds) for lock servers and their clients.
pub type InScope = Scope<Party, History>;

/// A function that adds the claims of a scope.
type Claimed = fn(&mut Claims<WorldModel<Party, History>>);

/// A scope in which `does` gives each client's behaviour. Clients try the servers in `frontends` one after
/// another. Server 0 orders the log, so it never lags.
#[inline]
fn scope(name: &'static str, clients: u16, frontends: &[u16], does: fn(NodeId) -> Behaviour) -> InScope {
    let servers = frontends.iter().max().map_or(1, |last| last + 1);
    let client = Task { servers: frontends.iter().copied().map(NodeId).collect(), does, folder: FOLDER };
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

/// Clients queue for the lock at a single server, and `expiries` sessions may expire. The server orders the
/// log itself, so it never lags.
///
/// A client connects only when the previous one holds the lock or waits for it. [`refined`] and [`lagging`]
/// cover clients that connect concurrently.
#[inline]
pub fn queue(clients: u16, expiries: u16) -> InScope {
    let mut scope = scope("queue", clients, &[0], |_| Behaviour::Recipe);
    scope.clients = (expiries > 0).then_some((expiries, expire));
    scope.bound = Some(("clients connect one after another", in_turn));
    scope
}

/// Like [`queue`], with two clients in any order, for the refinement check.
#[inline]
pub fn refined() -> InScope {
    InScope { name: "recipe", bound: None, ..queue(2, 1) }
}

/// Like [`queue`], with two clients at a server that lags behind the log.
#[inline]
pub fn lagging() -> InScope {
    InScope { clients: Some((1, expire)), ..scope("lagging", 2, &[1], |_| Behaviour::Recipe) }
}

/// One client, whose connection is cut once: any answer may be lost.
#[inline]
pub fn lost() -> InScope {
    InScope { cuts: 1, ..scope("lost", 1, &[1], |_| Behaviour::Recipe) }
}

/// One client, whose connection is cut once, and which reconnects to another server. Its earlier requests may
/// arrive late.
#[inline]
pub fn moved() -> InScope {
    InScope { cuts: 1, ..scope("moved", 1, &[1, 0], |_| Behaviour::Recipe) }
}

/// One client reads and watches a node while another session writes it. The connection may be cut `cuts`
/// times.
#[inline]
pub fn watch(cuts: u8) -> InScope {
    let mut scope = InScope { cuts, ..scope("watch", 1, &[1], |_| Behaviour::Read) };
    scope.requests = vec![Member::Server(propose(set()))];
    scope.timers.insert(Member::Client(Timer::Look), 1);
    scope
}

/// Like [`watch`], but the node is deleted and created again, so its version number ends up unchanged.
#[inline]
pub fn recreate() -> InScope {
    let mut scope = InScope { name: "recreate", ..watch(1) };
    let delete = Operation::Delete { path: FOLDER.to_owned(), expected: None };
    scope.requests = [delete, create()].map(|operation| Member::Server(propose(operation))).into();
    scope
}

/// Like [`watch`], but the server may catch up by snapshot, and so skip the log entry of the write.
#[inline]
pub fn jump() -> InScope {
    let mut scope = InScope { name: "jump", ..watch(0) };
    scope.timers.insert(Member::Server(sequencer::Timer::Snapshot), 1);
    scope
}

/// Like [`jump`], but the reader reads again only when its watch fires.
#[inline]
pub fn jump_alone() -> InScope {
    let mut scope = jump();
    scope.timers.remove(&Member::Client(Timer::Look));
    scope
}

/// One client. Its server may miss the log's reply to a command, and then proposes the command again.
#[inline]
pub fn retried() -> InScope {
    let mut scope = scope("retried", 1, &[1], |_| Behaviour::Recipe);
    scope.timers.insert(Member::Server(sequencer::Timer::Lose), 1);
    scope
}

/// One client, connected to `server`. That server has a slow disk and crashes twice, losing its unsynced
/// writes.
///
/// Server 0 stores the log, so its replies wait for the disk. The replies of server 1 do not, because server
/// 0 has the entry.
#[inline]
pub fn crash(name: &'static str, server: u16) -> InScope {
    let mut scope = InScope { crashes: 2, ..scope(name, 1, &[server], |_| Behaviour::Recipe) };
    scope.persistence = Persistence::Asynchronous;
    scope.role = match server {
        0 => |setup, id| Role { crashes: id == NodeId(0), ..role(setup, id) },
        _ => |setup, id| Role { crashes: id == NodeId(1), ..role(setup, id) },
    };
    scope
}

/// Two clients take the native lock at a server that lags behind the log. That server may catch up by
/// snapshot `snapshots` times.
#[inline]
pub fn share(expiries: u16, snapshots: u8) -> InScope {
    let mut scope = scope("share", 2, &[1], |_| Behaviour::Lock);
    scope.clients = (expiries > 0).then_some((expiries, expire));
    if snapshots > 0 {
        scope.name = "share-jump";
        scope.timers.insert(Member::Server(sequencer::Timer::Snapshot), snapshots);
    }
    scope
}

/// One client takes the native lock. Its connection is cut once, and it reconnects to another server.
#[inline]
pub fn share_moved() -> InScope {
    InScope { cuts: 1, ..scope("share-moved", 1, &[1, 0], |_| Behaviour::Lock) }
}

#[inline]
fn set() -> Operation {
    Operation::Set { path: FOLDER.to_owned(), data: Vec::new().into(), expected: None }
}

#[inline]
fn propose(operation: Operation) -> FrontendRequest {
    FrontendRequest::Propose(Entry::Tree(write(operation)))
}

/// Lists an expiry request for each client's session, so a session may expire at any time. The timing of
/// expiries is checked in the module `expiry`.
#[inline]
fn expire(world: &World<Party, History>, asks: &mut Vec<Member<FrontendRequest, ()>>) {
    let tree = &world.ghost().service.tree;
    for (session, open) in tree.sessions().filter(|(session, _)| *session != OWNER) {
        let expire = Command::Expire { session, reign: 0, touches: open.touches, at_ms: 0 };
        asks.push(Member::Server(FrontendRequest::Propose(Entry::Tree(expire))));
    }
}

/// Two flags for each user of the lock, in id order. The first says that the user has connected. The second
/// says that it has held the lock, waited for it, or lost its session.
#[inline]
fn progress(world: &World<Party, History>) -> Vec<(bool, bool)> {
    let machines = world.nodes().iter().filter_map(|node| Some(node.driver()?.machine()));
    let (tree, mut connected) = (&world.ghost().service.tree, Vec::new());
    let mut progress = Vec::new();
    for (id, machine) in (0..).map(NodeId).zip(machines) {
        match machine {
            Member::Server(server) => connected.extend(server.inner().sessions().map(|(on, _)| on.client)),
            Member::Client(Application::User(user)) => {
                let has_connected = connected.contains(&id) || user.session().is_some() || user.is_done();
                let is_over = user.session().is_some_and(|session| tree.session(session).is_none());
                progress.push((has_connected, user.has_queued() || is_over));
            }
            Member::Client(Application::Reader(_)) => {}
        }
    }
    progress
}

/// The state constraint of [`queue`]: each client holds the lock or waits for it before the next one
/// connects.
#[inline]
fn in_turn(world: &World<Party, History>) -> bool {
    progress(world).windows(2).all(|pair| pair[0].1 || !pair[1].0)
}

/// The model of servers and clients within `scope`, with the claims that apply to that scope.
#[inline]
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
