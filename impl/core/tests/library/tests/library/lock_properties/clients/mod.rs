//! Real clients take locks through small servers, while connections break, servers lag and restart, leaders change and sessions expire.
//!
//! An *outsider* writes to the log directly. It queues like Curator, changes and deletes the clients' nodes, and restricts the folders.

mod application;

use crate::lock::server::{Message, Proposal};
use crate::lock_properties::cluster::Cluster;
use application::{Application, queue, status};
use quorate_core::lock::{
    Caller, Command, Create, Data, Entry, Error, Grant, Holder, Lifetime, Limits, LockReply, Operation,
    Operations, Permissions, Query, ServiceOutput, SessionId, Zxid,
    client::{self, Lock, Request, SessionState, Timer},
    watches::Interest,
};
use quorate_core_tests::lock::generate::Generator;
use quorate_core_tests::lock::judge::{EXCLUSION, FENCING, error, operations};
use quorate_core_tests::lock::kinds;
use quorate_core_tests::lock::model::DEFAULT_LIMITS;
use quorate_core_tests::runner::{Draw, Record, Verdict, check, ensure, same};
use quorate_machine::{Connection, NodeId};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

const PROGRESS: &str = "LK-L1 a free lock is granted: once all is delivered, each client knows whether it holds the lock or waits";
const ORPHANS: &str =
    "LK-S7 no orphan: a client has at most one place in the queue, and none once it is done";

const FOLDERS: [&str; 2] = ["/one", "/two"];
/// The node that guarded writes set. Its data is the writer's index and token.
const RESOURCE: &str = "/resource";
const OUTSIDER: SessionId = SessionId(1);
const FIRST_CLIENT: u16 = 10;

const SITUATIONS: [&str; 10] = [
    "a waiter reconnects",
    "a waiter has several nodes before it",
    "a guarded write is accepted",
    "the recipe's guard refuses a former holder",
    "a lock-delay blocks a client",
    "several clients hold one lock",
    "a ping is unanswered",
    "a client that lost its session connects without acquiring",
    "a client waits behind Curator",
    "a holder reconnects without its node",
];

#[test]
fn clients_exclude_each_other_and_get_their_locks() {
    check(200, 100, &[kinds::CLIENTS, &[&SITUATIONS]].concat(), |record, settings, steps| {
        let mut run = Run::new(record, settings)?;
        for step in steps {
            run.step(&mut Draw::new(step))?;
            run.check_holders()?;
        }
        run.drain()
    });
}

type Step<R> = fn(&mut R, &mut Draw<'_>) -> Verdict;

/// The messages in flight on one connection, in each direction.
#[derive(Default)]
struct Wire {
    server: usize,
    to_server: VecDeque<Message>,
    to_client: VecDeque<Message>,
    is_cut: bool,
}

struct Run<'r> {
    record: &'r Record,
    cluster: Cluster<'r>,
    clients: Vec<Application<'r>>,
    wires: BTreeMap<Connection, Wire>,
    /// The sessions of which the outsider has deleted a node.
    robbed: BTreeSet<SessionId>,
    /// Whether a client has had a reason to fail: a restricted folder, a limit, a deleted node or a wrong lock.
    may_fail: bool,
}

/// A client's lock. Most clients of a run share one, of the run's `family`.
fn lock(draw: &mut Draw<'_>, family: usize) -> Lock {
    let folder = |folder: &str| Lock::Queue { folder: folder.to_owned(), data: vec![7].into() };
    let mut lock = match if draw.one_in(6) { draw.below(7) } else { family } {
        0 | 1 => folder(FOLDERS[0]),
        2 => Lock::exclusive("mutex"),
        3 => Lock::permit("pool", 2),
        4 => draw.pick(&[Lock::reader("rw"), Lock::writer("rw")]),
        5 => folder(FOLDERS[1]),
        _ => draw.pick(&[folder("/missing"), Lock::permit("pool", 3)]),
    };
    if let Lock::Share { delay_ms, .. } = &mut lock {
        *delay_ms = draw.pick(&[0, 1_234, 60_000]);
    }
    lock
}

/// The text by which Curator orders a node.
fn rank(path: &str) -> Option<&str> {
    path.rsplit_once("lock-").map(|(_, rank)| rank)
}

fn create(path: String, lifetime: Lifetime, sequential: bool) -> Operation {
    Operation::Create(Create { path, data: Vec::new().into(), acl: Grant::open(), lifetime, sequential })
}

// Steps.
impl<'r> Run<'r> {
    fn new(record: &'r Record, draw: &mut Draw<'_>) -> Verdict<Self> {
        let (servers, family) = (1 + draw.below(3), draw.below(5));
        let cluster = Cluster::new(record, servers);
        let (wires, robbed) = (BTreeMap::new(), BTreeSet::new());
        let mut run = Run { record, cluster, clients: Vec::new(), wires, robbed, may_fail: false };
        run.cluster.append(Entry::Tree(Command::Open { timeout_ms: 1, password: [0; 16] }))?;
        for path in FOLDERS.into_iter().chain([RESOURCE]) {
            run.write(create(path.to_owned(), Lifetime::Persistent, false))?;
        }
        for at in 0..3 + draw.below(3) {
            let lock = lock(draw, family);
            run.may_fail |= matches!(&lock, Lock::Share { capacity: 3, .. })
                || matches!(&lock, Lock::Queue { folder, .. } if folder == "/missing");
            let servers = (0..servers).map(|next| NodeId(((at + next) % servers) as u16)).collect();
            let timeout_ms = Generator { draw, model: &run.cluster.tip.model }.timeout_ms();
            let config = client::Config { servers, timeout_ms, password: [at as u8; 16], lock };
            run.clients.push(Application::new(record, NodeId(FIRST_CLIENT + at as u16), config));
        }
        Ok(run)
    }

    fn step(&mut self, draw: &mut Draw<'_>) -> Verdict {
        let steps: [(usize, Step<Self>); 8] = [
            (28, Self::request),
            (20, |run, draw| (0..=draw.below(12)).try_for_each(|_| run.deliver_one(draw))),
            (12, |run, draw| (0..=draw.below(3)).try_for_each(|_| run.round().map(drop))),
            (6, |run, _| run.settle()),
            (8, Self::fail),
            (4, Self::timer),
            (5, Self::lead),
            (6, Self::interfere),
        ];
        draw.weighted(&steps)(self, draw)
    }

    fn request(&mut self, draw: &mut Draw<'_>) -> Verdict {
        let at = draw.below(self.clients.len());
        let client = &mut self.clients[at];
        let token = client.client().token();
        let data = [&[at as u8][..], &token.unwrap_or_default().0.to_le_bytes()].concat().into();
        let set = Operation::Set { path: RESOURCE.to_owned(), data, expected: None };
        let check = Operation::Check { path: RESOURCE.to_owned(), expected: None };
        let (acquires, guards) = (if client.wants { 1 } else { 30 }, if token.is_some() { 10 } else { 1 });
        let connects = if client.was_evicted { 40 } else { 1 };
        let request =
            match draw.weighted(&[(acquires, 0), (5, 1), (guards, 2), (connects, 3), (1, 4), (1, 5), (1, 6)])
            {
                0 => Request::Acquire,
                1 => Request::Release,
                2 => Request::Guarded(
                    draw.pick(&[Operations::One(set.clone()), Operations::Many(vec![check, set])]),
                ),
                3 => Request::Connect,
                4 => Request::Read(Query::Children(FOLDERS[0].to_owned())),
                5 => Request::Write(Operations::One(check)),
                _ => Request::Sync,
            };
        client.request(&self.cluster.history, request)
    }

    fn timer(&mut self, draw: &mut Draw<'_>) -> Verdict {
        let client = draw.among(&mut self.clients).expect("there are clients");
        let timer = draw.among(client.driver.armed().iter().copied());
        timer.map_or(Ok(()), |timer| client.timer(&self.cluster.history, timer))
    }

    fn fail(&mut self, draw: &mut Draw<'_>) -> Verdict {
        self.post();
        let server = draw.below(self.cluster.servers.len());
        match draw.below(12) {
            0..=6 => {
                let open = self.wires.iter().filter(|(_, wire)| !wire.is_cut).map(|(on, _)| *on);
                draw.among(open).into_iter().for_each(|on| self.cut(on));
            }
            7..=9 => {
                if let Some(on) = draw.among(self.cluster.servers[server].connections()) {
                    self.cluster.servers[server].close(on);
                    self.cluster.collect(server);
                }
            }
            _ => {
                let own = self.wires.iter().filter(|(_, wire)| wire.server == server).map(|(on, _)| *on);
                own.collect::<Vec<_>>().into_iter().for_each(|on| self.cut(on));
                self.cluster.restart(server);
            }
        }
        Ok(())
    }

    /// What a leader does: it expires a session, reports its clock, or starts its term.
    fn lead(&mut self, draw: &mut Draw<'_>) -> Verdict {
        let model = &self.cluster.tip.model;
        let at_ms = 1_700_000_000_123 + 401 * model.zxid.0;
        let entry = match (
            draw.below(4),
            draw.among(model.sessions.iter().skip(1)),
            draw.among(model.locks.keys()),
        ) {
            (0 | 1, Some((&session, open)), _) => {
                Entry::Tree(Command::Expire { session, term: model.term, touches: open.touches, at_ms })
            }
            (2, _, Some(name)) => Entry::Elapsed { name: name.clone(), at_ms },
            _ => Entry::Tree(Command::Lead { term: model.term + 1, leader: NodeId(draw.below(3) as u16) }),
        };
        self.cluster.append(entry)
    }

    fn interfere(&mut self, draw: &mut Draw<'_>) -> Verdict {
        let (model, folder) = (&self.cluster.tip.model, FOLDERS[usize::from(draw.one_in(6))]);
        let queue = queue(model, folder);
        let node = if draw.one_in(2) { draw.among(queue) } else { queue.into_iter().next() };
        match (draw.below(12), node) {
            (0..=4, Some((_, owner, path))) => {
                self.robbed.extend(owner);
                self.may_fail = true;
                self.write(Operation::Delete { path, expected: None })
            }
            (5..=7, Some((_, _, path))) => {
                self.write(Operation::Set { path, data: vec![1].into(), expected: None })
            }
            (8..=9, _) => self.write(create(format!("{folder}/_c_x-lock-"), Lifetime::Ephemeral, true)),
            (10, _) => {
                self.may_fail = true;
                let denied =
                    draw.pick(&[Permissions::READ, Permissions::DELETE, Permissions::CREATE, Permissions(0)]);
                let anyone =
                    Grant { to: Holder::Anyone, permissions: Permissions(Permissions::ALL.0 ^ denied.0) };
                let acl = vec![anyone, Grant { to: Holder::Caller, permissions: Permissions::ALL }].into();
                self.write(Operation::SetAcl { path: folder.to_owned(), acl, expected: None })
            }
            (11, _) => {
                self.may_fail = true;
                let nodes =
                    draw.pick(&[DEFAULT_LIMITS.nodes, model.nodes.len() as u32 + 1, model.uses() as u32 + 1]);
                self.cluster.append(Entry::Tree(Command::Limit(Limits { nodes, ..DEFAULT_LIMITS })))
            }
            _ => Ok(()),
        }
    }

    /// A write of the outsider.
    fn write(&mut self, operation: Operation) -> Verdict {
        let caller = Caller { session: OUTSIDER, connection: 0, identities: vec!["outsider:1".to_owned()] };
        self.cluster.append(Entry::Tree(Command::Write {
            caller,
            at_ms: 5,
            operations: Operations::One(operation),
        }))
    }
}

// The network.
impl Run<'_> {
    /// Puts the messages that have been sent on their wires.
    fn post(&mut self) {
        for (server, message) in self.clients.iter_mut().flat_map(|client| client.outbox.drain(..)) {
            let on = message.connection().expect("a client's message has a connection");
            let wire = self.wires.entry(on).or_insert(Wire { server, ..Wire::default() });
            wire.to_server.extend((!wire.is_cut).then_some(message));
        }
        for message in std::mem::take(&mut self.cluster.sent) {
            if let Some(wire) =
                message.connection().and_then(|on| self.wires.get_mut(&on)).filter(|wire| !wire.is_cut)
            {
                wire.to_client.push_back(message);
            }
        }
    }

    /// Breaks a connection. Its messages are lost, and each end finds out in its own time.
    fn cut(&mut self, on: Connection) {
        self.record.log(format_args!("{on} breaks"));
        let closed = VecDeque::from([Message::Closed(on)]);
        self.wires.entry(on).and_modify(|wire| {
            (wire.to_server, wire.to_client, wire.is_cut) = (closed.clone(), closed, true);
        });
    }

    /// Delivers the next message of a connection in one direction, and returns whether there was one.
    fn deliver(&mut self, on: Connection, to_server: bool) -> Verdict<bool> {
        let wire = self.wires.get_mut(&on).expect("the connection has a wire");
        let messages = if to_server { &mut wire.to_server } else { &mut wire.to_client };
        let Some(message) = messages.pop_front() else { return Ok(false) };
        let is_last = matches!(message, Message::Closed(_));
        match to_server {
            true => self.cluster.send(wire.server, message),
            false => self.clients[usize::from(on.client.0 - FIRST_CLIENT)].receive(
                &self.cluster.history,
                wire.server,
                message,
            )?,
        }
        wire.is_cut |= is_last;
        Ok(true)
    }

    /// The directions of connections that have messages in flight.
    fn busy(&mut self) -> Vec<(Connection, bool)> {
        self.post();
        let mut busy = Vec::new();
        for (on, wire) in &self.wires {
            busy.extend((!wire.to_server.is_empty()).then_some((*on, true)));
            busy.extend((!wire.to_client.is_empty()).then_some((*on, false)));
        }
        busy
    }

    /// Delivers one message, commits one proposal, or advances one server.
    fn deliver_one(&mut self, draw: &mut Draw<'_>) -> Verdict {
        match draw.below(4) {
            0 | 1 => draw
                .among(self.busy())
                .map_or(Ok(()), |(on, to_server)| self.deliver(on, to_server).map(drop)),
            2 => draw.among(0..self.cluster.uncommitted.len()).map_or(Ok(()), |index| self.commit(index)),
            _ => {
                let server = draw.below(self.cluster.servers.len());
                let lag = self.cluster.lag(server);
                self.cluster.advance(server, lag - draw.below(lag + 1) / 2);
                Ok(())
            }
        }
    }

    /// Moves everything that is in flight one stage on, and returns whether there was anything.
    fn round(&mut self) -> Verdict<bool> {
        let busy = self.busy();
        for &(on, to_server) in &busy {
            while self.deliver(on, to_server)? {}
        }
        while !self.cluster.uncommitted.is_empty() {
            self.commit(0)?;
        }
        for server in 0..self.cluster.servers.len() {
            self.cluster.advance(server, self.cluster.lag(server));
        }
        Ok(!busy.is_empty() || !self.cluster.sent.is_empty() || !self.cluster.uncommitted.is_empty())
    }

    /// Runs without faults until nothing is in flight, and judges that state.
    fn settle(&mut self) -> Verdict {
        for _ in 0..200 {
            if self.round()? {
                continue;
            }
            let is_pausing = |client: &&mut Application<'_>| client.driver.armed().contains(&Timer::Connect);
            match self.clients.iter_mut().find(is_pausing) {
                Some(client) => client.timer(&self.cluster.history, Timer::Connect)?,
                None => return self.clients.iter().try_for_each(|client| self.check_settled(client)),
            }
        }
        Err(format!("{PROGRESS}\n  the clients never come to rest"))
    }

    /// Removes every obstacle, and releases each lock in turn. Every waiter must then get its lock.
    fn drain(&mut self) -> Verdict {
        self.cluster.append(Entry::Tree(Command::Close { session: OUTSIDER }))?;
        for _ in 0..=self.clients.len() + 1 {
            self.settle()?;
            for client in self.clients.iter_mut().filter(|client| client.token.is_some()) {
                client.request(&self.cluster.history, Request::Release)?;
            }
            let delayed = self.cluster.tip.model.locks.iter().filter(|(_, lock)| !lock.delays.is_empty());
            for name in delayed.map(|(name, _)| name.clone()).collect::<Vec<_>>() {
                self.cluster.append(Entry::Elapsed { name, at_ms: u64::MAX })?;
            }
        }
        same(PROGRESS, self.clients.iter().find(|client| client.wants).map(|client| client.driver.id()), None)
    }
}

// The properties.
impl Run<'_> {
    /// Commits the proposal with this index among the uncommitted ones, and judges it if it is a guarded write.
    fn commit(&mut self, index: usize) -> Verdict {
        let proposal = self.cluster.uncommitted.remove(index);
        self.cluster.commit(proposal)?;
        let (history, model) = (&self.cluster.history, &self.cluster.tip.model);
        let (Proposal { entry, .. }, output) = history.entries.last().expect("an entry was committed");
        let (Entry::Tree(Command::Write { caller, .. }) | Entry::Guarded { caller, .. }) = entry else {
            return Ok(());
        };
        for folder in FOLDERS {
            let places =
                queue(model, folder).iter().filter(|(_, owner, _)| *owner == Some(caller.session)).count();
            ensure(
                ORPHANS,
                places <= 1,
                format_args!("{:?} has {places} nodes in {folder}", caller.session),
            )?;
        }
        let Some(Operation::Set { data, .. }) = operations(entry).last() else { return Ok(()) };
        if matches!(error(output), Some(Error::SessionExpired | Error::SessionMoved)) {
            return Ok(());
        }
        let lock = &self.clients[usize::from(data[0])].config.lock;
        let token = Zxid(u64::from_le_bytes(data[1..].try_into().expect("the data ends with a token")));
        let holds = status(model, lock, caller.session) == LockReply::Holds(token);
        let is_accepted = error(output).is_none() && *output != ServiceOutput::NotHeld;
        self.record.reach("a guarded write is accepted", is_accepted);
        self.record.reach(
            "the recipe's guard refuses a former holder",
            !holds && matches!(lock, Lock::Queue { .. }),
        );
        ensure(
            FENCING,
            is_accepted == holds,
            format_args!("accepted: {is_accepted}; holds {token:?}: {holds}"),
        )
    }

    /// A client that believes that it holds the lock does, unless it has lost its session or its node.
    fn check_holders(&self) -> Verdict {
        let model = &self.cluster.tip.model;
        for client in &self.clients {
            let (Some(token), Some(session)) = (client.token, client.client().session()) else { continue };
            let is_robbed = model.sessions.contains_key(&session) && self.robbed.contains(&session);
            self.record.reach("a holder reconnects without its node", is_robbed && client.is_in_doubt);
            if model.sessions.contains_key(&session) && !self.robbed.contains(&session) {
                same(
                    EXCLUSION,
                    (session, LockReply::Holds(token)),
                    (session, status(model, &client.config.lock, session)),
                )?;
            }
        }
        Ok(())
    }

    fn check_settled(&self, application: &Application<'_>) -> Verdict {
        let (model, client, id) = (&self.cluster.tip.model, application.client(), application.driver.id());
        let is_open = client.session().is_some_and(|session| model.sessions.contains_key(&session));
        self.record.reach(
            "a client that lost its session connects without acquiring",
            is_open && application.was_evicted,
        );
        let standing = if is_open { SessionState::Connected } else { SessionState::Lost };
        same(
            "LK-S12 expiry is reported: a client whose session has ended knows it",
            (id, client.standing()),
            (id, standing),
        )?;
        let is_answered = application.unanswered.is_empty()
            && !application.is_releasing
            && !(application.is_in_doubt && application.token.is_some());
        ensure(
            "every request is answered, every release is confirmed, and a holder that reconnects learns whether it still holds",
            is_answered,
            format_args!("client {id} waits"),
        )?;
        let is_justified = self.may_fail || !application.was_refused;
        ensure(PROGRESS, is_justified, format_args!("client {id} gave up without a reason"))?;
        let (session, lock) = (client.session().unwrap_or_default(), &application.config.lock);
        let actual = status(model, lock, session);
        let believed = match application.token {
            Some(token) => LockReply::Holds(token),
            None if application.wants => LockReply::Waits,
            None => LockReply::Free,
        };
        same(
            PROGRESS,
            (id, client.token(), client.waits()),
            (id, application.token, believed == LockReply::Waits),
        )?;
        // A client does not watch its own node, so it misses that the outsider has deleted it.
        if actual == LockReply::Free && self.robbed.contains(&session) {
            return Ok(());
        }
        same(if application.wants { PROGRESS } else { ORPHANS }, (id, believed), (id, actual))?;
        match lock {
            Lock::Queue { .. } if actual == LockReply::Free => Ok(()),
            Lock::Queue { folder, data } => {
                self.check_node(application, folder, data)?;
                if actual == LockReply::Waits { self.check_watch(application, folder) } else { Ok(()) }
            }
            Lock::Share { name, .. } => {
                let Some(lock) = model.locks.get(name) else { return Ok(()) };
                self.record.reach("several clients hold one lock", lock.holders.len() > 1);
                self.record
                    .reach("a lock-delay blocks a client", lock.holders.is_empty() && application.wants);
                Ok(())
            }
        }
    }

    /// A client's node has its data, and Curator orders it as the client does.
    fn check_node(&self, application: &Application<'_>, folder: &str, data: &Data) -> Verdict {
        let (model, session) = (&self.cluster.tip.model, application.client().session());
        let queue = queue(model, folder);
        let (token, _, path) =
            queue.iter().find(|(_, owner, _)| *owner == session).expect("the client has a node");
        let found = &self.cluster.history.states[token.0 as usize].nodes[path].data;
        same("settings: a client's node is created with the configured data", found, data)?;
        for (created, _, other) in queue.iter().filter(|(_, owner, _)| *owner == Some(OUTSIDER)) {
            self.record.reach("a client waits behind Curator", created < token);
            let property = "LK-S1, LK-L1 Curator orders its nodes and a client's node as they were created";
            ensure(
                property,
                rank(other).cmp(&rank(path)) == created.cmp(token),
                format_args!("{other} and {path}"),
            )?;
        }
        Ok(())
    }

    /// The server of a waiter has its watch on the node before its own.
    fn check_watch(&self, application: &Application<'_>, folder: &str) -> Verdict {
        let queue = queue(&self.cluster.tip.model, folder);
        let before = queue.windows(2).find(|pair| pair[1].1 == application.client().session());
        let before = before.expect("a waiter has a predecessor")[0].2.as_str();
        let on = application.on.expect("a waiter is connected");
        let server = &self.cluster.servers[self.wires[&on].server];
        let is_watched = server.watches.of(on).any(|own| own == (before, Interest::Data));
        let property = "LK-S13 a waiter watches the node before its own, also after a reconnection";
        ensure(property, is_watched, format_args!("{on} has no watch on {before}"))
    }
}
