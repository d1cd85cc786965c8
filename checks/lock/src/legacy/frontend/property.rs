//! The claims about the combined system of servers and clients.
//!
//! | property | source |
//! |---|---|
//! | LK-S1 mutual exclusion | ZooKeeper's recipes |
//! | LK-S4 the holder has its node | the Jepsen analysis of etcd 3.4.3 |
//! | LK-S7 no orphan | CURATOR-45 |
//! | LK-S12 expiry is reported | ZooKeeper's programmer's guide |
//! | LK-S13 a watch event precedes any reply that shows its change, and no event is lost | ZooKeeper's programmer's guide, watch guarantees |
//! | LK-S16 servers agree | *ZooKeeper* §4.3 |
//! | LK-S17 monotone reads | *ZooKeeper* §2.3 |
//! | LK-L1 every waiter gets the lock or loses its session | |
//! | LK-L4 every server catches up | |

pub(crate) mod reason;

use super::{
    clients::{ABSENT, Application, Behaviour, LOCK, LOOKING, OWNER, Reader, User},
    history::History,
    machine::{Of, Serving},
};
use quorate::world::{Event, Member, World, WorldModel};
use quorate_core::lock::{
    Answer, Service, Zxid,
    client::{Client, Notice},
    frontend::{self, Body, FrontendMessage, Reply},
};
use quorate_machine::{Connection, NodeId};
use quorate_spec::{Claims, Reason};

type Model<S> = WorldModel<Of<S>, History>;
type Step<'a, S> = quorate::world::Step<'a, Of<S>, History>;
type Here<S> = World<Of<S>, History>;

/// Adds the claims of a scope in which clients use the lock.
pub fn of_users<S: Serving>(claims: &mut Claims<Model<S>>) {
    claims
        .always(
            "LK-S4",
            "the holder owns a node: it is first in the queue while the holder's session is open",
            holder_is_first,
        )
        .because(reason::holder_is_first)
        .when(a_client_holds)
        .always("LK-S7", "no orphan: no session has two nodes in the queue", no_orphan)
        .because(reason::no_orphan)
        .when(a_client_queues)
        .at_end(
            "LK-S7-end",
            "a client that has released or abandoned the lock eventually owns no node",
            nothing_is_left,
        )
        .because(reason::nothing_is_left)
        .at_end(
            "LK-L1",
            "a free lock is granted: every client eventually holds it, or learns that its session has ended",
            everybody_is_done,
        )
        .because(reason::everybody_is_done);
    of_servers(claims);
}

/// Adds the claim of mutual exclusion, LK-S1. Only a scope with several clients can violate it.
pub fn exclusion<S: Serving>(claims: &mut Claims<Model<S>>) {
    claims
        .always(
            "LK-S1",
            "mutual exclusion: at most one client whose session is open believes that it holds the lock",
            one_holder,
        )
        .because(reason::one_holder)
        .when(a_client_holds);
}

/// Adds the claims for scopes with at least two clients.
pub fn of_several<S: Serving>(claims: &mut Claims<Model<S>>) {
    exclusion(claims);
    claims.sometimes("LK-R1", "the lock is handed over from one client to another", |_, world| {
        let had_it = users(world).any(|user| matches!(user, User::Done(Notice::Free)));
        had_it && users(world).any(|user| user.token().is_some())
    });
}

/// Adds the claims for scopes in which a session may expire.
pub fn of_expiry<S: Serving>(claims: &mut Claims<Model<S>>) {
    claims
        .at_end("LK-S12", "expiry is reported: a client whose session has ended knows it", expiry_is_reported)
        .because(reason::expiry_is_reported)
        .when(a_session_expired)
        .sometimes(
            "LK-R2",
            "a session ends while a client is waiting: the waiting client's own session",
            |_, world| {
                let gone = |user: &User<S::Word>| !is_open(world, user) && user.token().is_none();
                users(world).any(|user| user.session().is_some() && gone(user))
            },
        )
        .sometimes("LK-R3", "a session expires while its client holds the lock", |_, world| {
            users(world).any(|user| user.token().is_some() && !is_open(world, user))
        });
}

/// Adds the claims of a scope in which a client reads and watches.
pub fn of_readers<S: Serving>(claims: &mut Claims<Model<S>>) {
    claims
        .always("LK-S13", "a client gets a watch event before any reply that shows the change", |_, world| {
            readers(world).all(|reader| !reader.is_fooled())
        })
        .because(reason::event_comes_first)
        .when(|_, world| readers(world).any(|reader| reader.known().is_some()))
        .every_step(
            "LK-S17-sync",
            "a read after a sync sees every write that took effect before the sync was sent",
            synced_reads_are_current,
        )
        .because(reason::synced_reads_are_current)
        .on(|step| synced_read(step.event).is_some())
        .at_end(
            "LK-S13-end",
            "a client that watches a node eventually sees its last change",
            last_change_known,
        )
        .because(reason::last_change_known);
    of_servers(claims);
}

/// Adds the claims of a scope in which clients use the native lock.
pub fn of_sharers<S: Serving>(claims: &mut Claims<Model<S>>) {
    sharers(claims);
    claims
        .at_end(
            "LK-S7-share",
            "a native lock that all clients have released leaves no state",
            no_lock_is_left,
        )
        .because(reason::no_lock_is_left)
        .at_end(
            "LK-L1",
            "a free lock is granted: every client eventually holds it, or learns that its session has ended",
            everybody_is_done,
        )
        .because(reason::everybody_is_done);
    of_servers(claims);
}

/// Whether no session holds or waits for any native lock.
fn no_lock_is_left<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    world.ghost().service.locks.uses() == 0
}

/// Adds the invariant of the native lock: if a client believes that it holds the lock, the log agrees.
pub fn sharers<S: Serving>(claims: &mut Claims<Model<S>>) {
    claims
        .always(
            "LK-S4-share",
            "a client with an open session that believes that it holds a native lock holds it in the log",
            holds_in_the_log,
        )
        .because(reason::holds_in_the_log)
        .when(|_, world| using(world, Behaviour::Lock).any(|user| user.token().is_some()));
}

/// Adds the claims of a scope in which clients wait for the native lock.
pub fn waiting<S: Serving>(claims: &mut Claims<Model<S>>) {
    claims
        .every_step(
            "LK-S13-share",
            "a client learns that it waits for a native lock before it learns that the wait has ended",
            waits_before_it_is_over,
        )
        .because(reason::waits_before_it_is_over)
        .on(|step| settled(step.event).is_some());
}

/// Adds the claims about servers and their replies. These apply in every scope, whatever the clients do.
fn of_servers<S: Serving>(claims: &mut Claims<Model<S>>) {
    claims
        .always("LK-S16", "servers that have applied the whole log agree with it", has_the_state_of_the_log)
        .because(reason::follows_the_log)
        .when(|_, world| servers(world).any(|(applied, _)| applied == world.ghost().index))
        .at_end("LK-L4", "every server eventually applies the whole log", |_, world| {
            servers(world).all(|(applied, _)| applied == world.ghost().index)
        })
        .because(reason::follows_the_log)
        .every_step(
            "LK-S17",
            "monotonic reads: a client never sees a state older than one that it has seen",
            reads_never_go_back,
        )
        .because(reason::reads_never_go_back)
        .on(|step| reply(step.event).is_some());
}

fn servers<S: Serving>(world: &Here<S>) -> impl Iterator<Item = (u64, &Service)> {
    let machines = world.nodes().iter().filter_map(|node| Some(node.driver()?.machine()));
    machines.filter_map(|machine| match machine {
        Member::Server(server) => Some(server.state()),
        Member::Client(_) => None,
    })
}

fn applications<S: Serving>(world: &Here<S>) -> impl Iterator<Item = &Application<S::Word>> {
    let machines = world.nodes().iter().filter_map(|node| Some(node.driver()?.machine()));
    machines.filter_map(|machine| match machine {
        Member::Client(application) => Some(application),
        Member::Server(_) => None,
    })
}

pub(super) fn users<S: Serving>(world: &Here<S>) -> impl Iterator<Item = &User<S::Word>> {
    applications(world).filter_map(|application| match application {
        Application::User(user) => Some(user),
        Application::Reader(_) => None,
    })
}

/// The tokens of the clients that believe that they hold a lock.
pub(super) fn tokens<S: Serving>(world: &Here<S>) -> impl Iterator<Item = Zxid> {
    users(world).filter_map(User::token)
}

/// The clients that hold or want this kind of lock.
fn using<S: Serving>(world: &Here<S>, lock: Behaviour) -> impl Iterator<Item = &User<S::Word>> {
    users(world).filter(move |user| user.uses(lock))
}

fn readers<S: Serving>(world: &Here<S>) -> impl Iterator<Item = &Reader> {
    applications(world).filter_map(|application| match application {
        Application::Reader(reader) => Some(reader),
        Application::User(_) => None,
    })
}

/// Whether the client's session is open in the state after the whole log.
pub(super) fn is_open<S: Serving>(world: &Here<S>, user: &User<S::Word>) -> bool {
    let session = user.session();
    session.is_some_and(|session| world.ghost().service.tree.session(session).is_some())
}

/// LK-S16: a server that has applied the whole log has the state that the log defines.
pub fn has_the_state_of_the_log<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    let past = world.ghost();
    servers(world).all(|(applied, service)| applied != past.index || *service == past.service)
}

/// LK-S1: at most one client with an open session believes that it holds the recipe's lock.
pub fn one_holder<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    let holds = |user: &&User<S::Word>| user.token().is_some() && is_open(world, user);
    using(world, Behaviour::Recipe).filter(holds).count() <= 1
}

/// LK-S4 for the native lock: a client's fencing token equals the token that the log granted to it. This
/// implies LK-S1, because the checks in `native` show mutual exclusion in the log.
pub fn holds_in_the_log<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    let service = &world.ghost().service;
    using(world, Behaviour::Lock).filter(|user| is_open(world, user)).all(|user| {
        let own = user.session().and_then(|session| service.locks.holds(session, LOCK));
        user.token().is_none_or(|token| own == Some(token))
    })
}

/// LK-S13: a client receives the reply that it is queued before the event that ends its wait. A client that
/// has reconnected is exempt, because it may have been queued on its previous connection.
pub fn waits_before_it_is_over<S: Serving>(step: &Step<S>) -> bool {
    let Some(on) = settled(step.event) else { return true };
    let Some(Member::Client(Application::User(user))) =
        step.before.node(on.client).driver().map(|driver| driver.machine())
    else {
        return true;
    };
    on.number > 0 || user.client().is_none_or(Client::waits)
}

/// If `event` notifies a client that its wait for a lock has ended, returns that client's connection.
fn settled<S: Serving>(event: &Event<Of<S>>) -> Option<Connection> {
    let Event::Deliver(envelope) = event else { return None };
    match &envelope.message {
        FrontendMessage::Event(on, frontend::Event::Settled(_)) => Some(*on),
        _ => None,
    }
}

/// LK-S4: the holder's node is the first in the queue.
pub fn holder_is_first<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    let tree = &world.ghost().service.tree;
    let first = tree.children(world.ghost().folder).map(|(_, node)| node.stat().created).min();
    using(world, Behaviour::Recipe)
        .filter(|user| is_open(world, user))
        .all(|user| user.token().is_none_or(|token| first == Some(token)))
}

/// LK-S7: no client's session has more than one node.
pub fn no_orphan<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    let tree = &world.ghost().service.tree;
    tree.sessions().all(|(session, _)| session == OWNER || tree.ephemerals(session).count() <= 1)
}

/// LK-S7 at the end of a run: the queue is empty.
pub fn nothing_is_left<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    world.ghost().service.tree.children(world.ghost().folder).next().is_none()
}

/// LK-L1: every user is done at the end of a run. Assumes that every holder eventually releases the lock.
pub fn everybody_is_done<S: Serving>(_: &Model<S>, world: &Here<S>) -> Result<(), Reason> {
    no_client_waits(world, "the lock", |application| match application {
        Application::User(user) => user.is_done(),
        Application::Reader(_) => true,
    })
}

/// Checks that every application satisfies `done`. The error identifies a client that still waits for
/// `wanted`.
fn no_client_waits<S: Serving>(
    world: &Here<S>,
    wanted: &str,
    done: impl Fn(&Application<S::Word>) -> bool,
) -> Result<(), Reason> {
    let waits = world.nodes().iter().position(|node| match node.driver().map(|driver| driver.machine()) {
        Some(Member::Client(application)) => !done(application),
        Some(Member::Server(_)) | None => false,
    });
    waits.map_or(Ok(()), |at| {
        let why = format!("no further step is possible, and a client still waits for {wanted}");
        Err(Reason::new(why).rests_on(format!("nodes.{at}.memory")))
    })
}

/// LK-S12: no client believes that its session is open after the session has ended.
pub fn expiry_is_reported<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    users(world).all(|user| user.session().is_none() || is_open(world, user))
}

/// LK-S13 at the end of a run: every reader with a session has seen its node's last change.
pub fn last_change_known<S: Serving>(_: &Model<S>, world: &Here<S>) -> Result<(), Reason> {
    let node = world.ghost().service.tree.node(world.ghost().folder);
    let changed = node.map_or(ABSENT, |node| node.stat().changed);
    no_client_waits(world, "the last change of its node", |application| match application {
        Application::Reader(reader) => reader.is_over() || reader.known() == Some(changed),
        Application::User(_) => true,
    })
}

/// LK-S17: the zxid of a reply is never below one that the client has already seen.
pub fn reads_never_go_back<S: Serving>(step: &Step<S>) -> bool {
    let Some((to, zxid)) = reply(step.event) else { return true };
    match step.before.machine(to) {
        Some(Member::Client(Application::User(user))) => {
            user.client().is_none_or(|client| zxid >= client.seen())
        }
        Some(Member::Client(Application::Reader(reader))) => zxid >= reader.seen(),
        Some(Member::Server(_)) | None => true,
    }
}

/// LK-S17 for a `sync` followed by a read: the read sees every write before the `sync`. *ZooKeeper* §4.4.
pub fn synced_reads_are_current<S: Serving>(step: &Step<S>) -> bool {
    synced_read(step.event).is_none_or(|changed| Some(changed) >= step.before.ghost().asked)
}

/// If `event` delivers the reply to a read that follows a `sync`, returns the zxid of the last write that the
/// read saw.
fn synced_read<S: Serving>(event: &Event<Of<S>>) -> Option<Zxid> {
    let Event::Deliver(envelope) = event else { return None };
    match &envelope.message {
        FrontendMessage::Reply(_, Reply { xid: LOOKING, body: Body::Answer(Answer::Exists(stat)), .. }) => {
            Some(stat.changed)
        }
        _ => None,
    }
}

/// If `event` delivers a reply, returns the reply's receiver and zxid.
fn reply<S: Serving>(event: &Event<Of<S>>) -> Option<(NodeId, Zxid)> {
    let Event::Deliver(envelope) = event else { return None };
    let FrontendMessage::Reply(_, reply) = &envelope.message else { return None };
    Some((envelope.to, reply.zxid))
}

fn a_client_holds<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    using(world, Behaviour::Recipe).any(|user| user.token().is_some())
}

fn a_client_queues<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    world.ghost().service.tree.children(world.ghost().folder).next().is_some()
}

fn a_session_expired<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    users(world).any(|user| {
        matches!(user, User::Done(Notice::Lost)) || (user.session().is_some() && !is_open(world, user))
    })
}
