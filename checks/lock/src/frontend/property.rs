//! The claims on servers and clients together.
//!
//! | property | source |
//! |---|---|
//! | LK-S1 mutual exclusion | ZooKeeper's recipes |
//! | LK-S4 the holder has its node | the Jepsen analysis of etcd 3.4.3 |
//! | LK-S7 no orphan | CURATOR-45 |
//! | LK-S12 expiry is reported | ZooKeeper's programmer's guide |
//! | LK-S13 no change is shown before it is told, and none is missed | ZooKeeper's programmer's guide, watch guarantees |
//! | LK-S16 servers agree | *ZooKeeper* §4.3 |
//! | LK-S17 monotone reads | *ZooKeeper* §2.3 |
//! | LK-L1 nobody waits in vain | |
//! | LK-L4 every server catches up | |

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
        .always("LK-S4", "the holder has its node: the first in the queue, while its session is open", holder_is_first)
        .when(somebody_holds)
        .always("LK-S7", "no orphan: no session has two nodes in the queue", no_orphan)
        .when(somebody_queues)
        .at_end("LK-S7-end", "who had the lock, or gave it up, owns no node in the end", nothing_is_left)
        .at_end(
            "LK-L1",
            "nobody waits in vain: every client had the lock in the end, or has lost its session and knows it",
            everybody_is_done,
        );
    of_servers(claims);
}

/// Adds the one that more than one client can break.
pub fn exclusion<S: Serving>(claims: &mut Claims<Model<S>>) {
    claims
        .always(
            "LK-S1",
            "mutual exclusion: at most one client whose session is open believes that it holds the lock",
            one_holder,
        )
        .when(somebody_holds);
}

/// Adds those that need a second client.
pub fn of_several<S: Serving>(claims: &mut Claims<Model<S>>) {
    exclusion(claims);
    claims.sometimes("LK-R1", "the lock goes from one client to another", |_, world| {
        let had_it = users(world).any(|user| matches!(user, User::Done(Notice::Free)));
        had_it && users(world).any(|user| user.token().is_some())
    });
}

/// Adds those that need a session to expire.
pub fn of_expiry<S: Serving>(claims: &mut Claims<Model<S>>) {
    claims
        .at_end("LK-S12", "expiry is reported: a client whose session has ended knows it", expiry_is_reported)
        .when(somebody_expired)
        .sometimes(
            "LK-R2",
            "a session ends while somebody waits: that of a client in the queue",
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
        .always("LK-S13", "a client is told of a change before it is shown it", |_, world| {
            readers(world).all(|reader| !reader.is_fooled())
        })
        .when(|_, world| readers(world).any(|reader| reader.known().is_some()))
        .every_step(
            "LK-S17-sync",
            "a read behind a sync sees every write that took effect before the sync was sent",
            synced_reads_are_current,
        )
        .on(|step| looked(step.event).is_some())
        .at_end(
            "LK-S13-end",
            "in the end a client that watches a node knows its last change",
            last_change_known,
        );
    of_servers(claims);
}

/// Adds the claims of a scope in which clients use a lock of one round trip.
pub fn of_sharers<S: Serving>(claims: &mut Claims<Model<S>>) {
    sharers(claims);
    claims
        .at_end("LK-S7-share", "a client that has given the lock back leaves nothing of it", no_lock_is_left)
        .at_end(
            "LK-L1",
            "nobody waits in vain: every client had the lock in the end, or has lost its session and knows it",
            everybody_is_done,
        );
    of_servers(claims);
}

/// Is there no lock that somebody uses?
fn no_lock_is_left<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    world.ghost().service.locks.uses() == 0
}

/// Adds those that hold at any time.
pub fn sharers<S: Serving>(claims: &mut Claims<Model<S>>) {
    claims
        .always(
            "LK-S4-share",
            "a client with an open session that believes to hold a lock of one round trip holds it in the log",
            holds_in_the_log,
        )
        .when(|_, world| using(world, Behaviour::Lock).any(|user| user.token().is_some()));
}

/// Adds those of a scope in which clients wait for a lock of one round trip.
pub fn waiting<S: Serving>(claims: &mut Claims<Model<S>>) {
    claims
        .every_step(
            "LK-S13-share",
            "a client hears that it has waited for long enough only after it heard that it waits",
            waits_before_it_is_over,
        )
        .on(|step| settled(step.event).is_some());
}

/// Adds those on servers and answers, whatever the clients do.
fn of_servers<S: Serving>(claims: &mut Claims<Model<S>>) {
    claims
        .always("LK-S16", "a server that has applied the whole log has its state", has_the_state_of_the_log)
        .when(|_, world| servers(world).any(|(applied, _)| applied == world.ghost().index))
        .at_end("LK-L4", "every server has applied the whole log", |_, world| {
            servers(world).all(|(applied, _)| applied == world.ghost().index)
        })
        .every_step("LK-S17", "no client sees an earlier state than before", reads_never_go_back)
        .on(|step| reply(step.event).is_some());
}

fn servers<S: Serving>(world: &Here<S>) -> impl Iterator<Item = (u64, &Service)> {
    let machines = world.nodes().iter().filter_map(|node| Some(node.driver()?.machine()));
    machines.filter_map(|machine| match machine {
        Member::Server(server) => Some(server.state()),
        Member::Client(_) => None,
    })
}

fn people<S: Serving>(world: &Here<S>) -> impl Iterator<Item = &Application<S::Word>> {
    let machines = world.nodes().iter().filter_map(|node| Some(node.driver()?.machine()));
    machines.filter_map(|machine| match machine {
        Member::Client(person) => Some(person),
        Member::Server(_) => None,
    })
}

fn users<S: Serving>(world: &Here<S>) -> impl Iterator<Item = &User<S::Word>> {
    people(world).filter_map(|person| match person {
        Application::User(user) => Some(user),
        Application::Reader(_) => None,
    })
}

/// The clients that use or want the lock of this kind.
fn using<S: Serving>(world: &Here<S>, lock: Behaviour) -> impl Iterator<Item = &User<S::Word>> {
    users(world).filter(move |user| user.uses(lock))
}

fn readers<S: Serving>(world: &Here<S>) -> impl Iterator<Item = &Reader> {
    people(world).filter_map(|person| match person {
        Application::Reader(reader) => Some(reader),
        Application::User(_) => None,
    })
}

/// Is the client's session open after the whole log?
fn is_open<S: Serving>(world: &Here<S>, user: &User<S::Word>) -> bool {
    let session = user.session();
    session.is_some_and(|session| world.ghost().service.tree.session(session).is_some())
}

/// LK-S16.
pub fn has_the_state_of_the_log<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    let past = world.ghost();
    servers(world).all(|(applied, service)| applied != past.index || *service == past.service)
}

/// LK-S1.
pub fn one_holder<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    let holds = |user: &&User<S::Word>| user.token().is_some() && is_open(world, user);
    using(world, Behaviour::Recipe).filter(holds).count() <= 1
}

/// LK-S4, and LK-S1 with it: the log has one holder, which the search of the locks alone shows.
pub fn holds_in_the_log<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    let service = &world.ghost().service;
    using(world, Behaviour::Lock).filter(|user| is_open(world, user)).all(|user| {
        let own = user.session().and_then(|session| service.locks.holds(session, LOCK));
        user.token().is_none_or(|token| own == Some(token))
    })
}

/// LK-S13. A client that comes back may have waited since before it lost the connection.
pub fn waits_before_it_is_over<S: Serving>(step: &Step<S>) -> bool {
    let Some(on) = settled(step.event) else { return true };
    let Some(Member::Client(Application::User(user))) =
        step.before.node(on.client).driver().map(|driver| driver.machine())
    else {
        return true;
    };
    on.number > 0 || user.client().is_none_or(Client::waits)
}

/// The connection over which a client hears that its wait is over.
fn settled<S: Serving>(event: &Event<Of<S>>) -> Option<Connection> {
    let Event::Deliver(envelope) = event else { return None };
    match &envelope.message {
        FrontendMessage::Event(on, frontend::Event::Settled(_)) => Some(*on),
        _ => None,
    }
}

/// LK-S4.
pub fn holder_is_first<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    let tree = &world.ghost().service.tree;
    let first = tree.children(world.ghost().folder).map(|(_, node)| node.stat().created).min();
    using(world, Behaviour::Recipe)
        .filter(|user| is_open(world, user))
        .all(|user| user.token().is_none_or(|token| first == Some(token)))
}

/// LK-S7.
pub fn no_orphan<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    let tree = &world.ghost().service.tree;
    tree.sessions().all(|(session, _)| session == OWNER || tree.ephemerals(session).count() <= 1)
}

/// LK-S7, in the end.
pub fn nothing_is_left<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    world.ghost().service.tree.children(world.ghost().folder).next().is_none()
}

/// LK-L1, in a scope where every holder releases the lock in the end.
pub fn everybody_is_done<S: Serving>(_: &Model<S>, world: &Here<S>) -> Result<(), Reason> {
    nobody_waits(world, "the lock", |person| match person {
        Application::User(user) => user.is_done(),
        Application::Reader(_) => true,
    })
}

/// The reason names a client that is not `done`.
fn nobody_waits<S: Serving>(
    world: &Here<S>,
    wanted: &str,
    done: impl Fn(&Application<S::Word>) -> bool,
) -> Result<(), Reason> {
    let waits = world.nodes().iter().position(|node| match node.driver().map(|driver| driver.machine()) {
        Some(Member::Client(person)) => !done(person),
        Some(Member::Server(_)) | None => false,
    });
    waits.map_or(Ok(()), |at| {
        let why = format!("nothing more can happen, and a client still waits for {wanted}");
        Err(Reason::new(why).rests_on(format!("nodes.{at}.memory")))
    })
}

/// LK-S12.
pub fn expiry_is_reported<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    users(world).all(|user| user.session().is_none() || is_open(world, user))
}

/// LK-S13.
pub fn last_change_known<S: Serving>(_: &Model<S>, world: &Here<S>) -> Result<(), Reason> {
    let node = world.ghost().service.tree.node(world.ghost().folder);
    let changed = node.map_or(ABSENT, |node| node.stat().changed);
    nobody_waits(world, "the last change of its node", |person| match person {
        Application::Reader(reader) => reader.is_over() || reader.known() == Some(changed),
        Application::User(_) => true,
    })
}

/// LK-S17.
pub fn reads_never_go_back<S: Serving>(step: &Step<S>) -> bool {
    let Some((to, zxid)) = reply(step.event) else { return true };
    let Some(Member::Client(Application::User(user))) =
        step.before.node(to).driver().map(|driver| driver.machine())
    else {
        return true;
    };
    user.client().is_none_or(|client| zxid >= client.seen())
}

/// LK-S17, for `sync` with a read behind it. *ZooKeeper* §4.4.
pub fn synced_reads_are_current<S: Serving>(step: &Step<S>) -> bool {
    looked(step.event).is_none_or(|changed| Some(changed) >= step.before.ghost().asked)
}

/// The last write that a read behind a `sync` has seen.
fn looked<S: Serving>(event: &Event<Of<S>>) -> Option<Zxid> {
    let Event::Deliver(envelope) = event else { return None };
    match &envelope.message {
        FrontendMessage::Reply(_, Reply { xid: LOOKING, body: Body::Answer(Answer::Exists(stat)), .. }) => {
            Some(stat.changed)
        }
        _ => None,
    }
}

/// The receiver of an answer, and the state that it was taken from.
fn reply<S: Serving>(event: &Event<Of<S>>) -> Option<(NodeId, Zxid)> {
    let Event::Deliver(envelope) = event else { return None };
    let FrontendMessage::Reply(_, reply) = &envelope.message else { return None };
    Some((envelope.to, reply.zxid))
}

fn somebody_holds<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    using(world, Behaviour::Recipe).any(|user| user.token().is_some())
}

fn somebody_queues<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    world.ghost().service.tree.children(world.ghost().folder).next().is_some()
}

fn somebody_expired<S: Serving>(_: &Model<S>, world: &Here<S>) -> bool {
    users(world).any(|user| matches!(user, User::Done(Notice::Lost)))
}
