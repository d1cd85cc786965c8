//! Front ends send each connection exactly the messages that the model predicts, while servers lag, install snapshots, lose their
//! leader and restart, and sessions move between connections.

mod model;
mod watches;

use crate::lock_properties::cluster::{Cluster, Message, Sent};
use model::Server;
use quorate_core::lock::{
    Answer, Command, Demand, Entry, Error, LockReply, LockRequest, Query, ServiceOutput, SessionId, Zxid,
    frontend::{Body, Call, ClientRequest, Config, ConnectRequest, Event, FrontendRequest, Reply},
    watches::Interest,
};
use quorate_core_tests::lock::generate::{Generator, IDENTITIES, Mix};
use quorate_core_tests::lock::judge::{ACCESS, LIMITS};
use quorate_core_tests::lock::kinds;
use quorate_core_tests::runner::{Draw, Record, Verdict, check, same};
use quorate_machine::{Connection, NodeId, RequestId};

const WATCHES: &str =
    "LK-S13 a watch fires once for each change that its client may read, before any reply that shows it";
const OWNERSHIP: &str =
    "LK-S11, LK-S12 one connection owns a session, and is closed when it loses it or exceeds a limit";

const SITUATIONS: [&str; 9] = [
    "a write is retried after a leader change",
    "one change is sent to several connections",
    "a restored watch has missed a change",
    "a snapshot has skipped a change",
    "a connection's queue overflows",
    "too many handshakes are pending",
    "an identity is refused",
    "a wait ends during a refused acquire",
    "a replaced connection hangs up",
];

#[test]
fn front_ends_agree_with_the_model() {
    check(200, 150, &[kinds::FRONTEND, &[&SITUATIONS]].concat(), |record, settings, steps| {
        let config = Config {
            log: (),
            queue: settings.weighted(&[(16, 70), (8, 3), (4, 2), (3, 1), (1, 0)]),
            greetings: settings.weighted(&[(16, 9), (9, 2), (6, 1), (1, 0)]),
            timeouts_ms: settings.pick(&[(250, 1_777), (1_000, 1_000), (0, u32::MAX), (1_000, 3_099)]),
        };
        let mut run = Run::new(record, config, 1 + settings.below(3), Mix::draw(settings))?;
        steps.iter().try_for_each(|step| run.step(&mut Draw::new(step)))?;
        run.flush()
    });
}

/// The limit is too large for random runs, and for the model's scans.
#[test]
fn a_connection_has_at_most_100_000_watches() -> Verdict {
    let record = Record::default();
    let config = Config { log: (), queue: 1, greetings: 1, timeouts_ms: (1, 1) };
    let mut run = Run::new(&record, config, 1, Mix { writes: 0, locks: 0 })?;
    let on = Connection { client: NodeId(10), number: 0 };
    run.hello(0, on, ConnectRequest { session: None, password: [0; 16], timeout_ms: 1 })?;
    run.flush()?;
    let rearm = |paths: std::ops::Range<u32>| ClientRequest::Rearm {
        seen: Zxid(1),
        watches: paths.map(|at| (format!("/{at}"), Interest::Birth)).collect(),
    };
    let arm = |path: &str| ClientRequest::Arm { path: path.to_owned(), interest: Interest::Lasting };
    let full = Body::Answer(Answer::Refused(Error::QuotaExceeded));
    for (wish, body) in [
        (rearm(0..99_998), Body::Done),
        (rearm(99_998..100_001), full.clone()),
        (rearm(99_998..100_000), Body::Done),
        (arm("/a"), full.clone()),
        (ClientRequest::Disarm { path: "/7".to_owned(), interest: Interest::Birth }, Body::Done),
        (arm("/a"), Body::Done),
        (ClientRequest::Read { query: Query::Exists("/".to_owned()), watch: true }, full),
    ] {
        run.cluster.send(0, Message::Call(on, Call { xid: 1, wish }))?;
        let found = std::mem::take(&mut run.cluster.sent.messages);
        same(LIMITS, found, vec![Message::Reply(on, Reply { xid: 1, zxid: Zxid(1), body })])?;
    }
    same(LIMITS, run.cluster.server(0).watches().count(on), 100_000)
}

/// A step at one server.
type Step<R> = fn(&mut R, usize, &mut Draw<'_>) -> Verdict;

struct Run<'r> {
    record: &'r Record,
    config: Config<()>,
    mix: Mix,
    cluster: Cluster<'r>,
    models: Vec<Server>,
    /// The last number that was used for a connection, an xid or a request id.
    serial: u32,
}

// Steps.
impl<'r> Run<'r> {
    fn new(record: &'r Record, config: Config<()>, servers: usize, mix: Mix) -> Verdict<Self> {
        let models = (0..servers).map(|_| Server::new(config)).collect();
        Ok(Run { record, config, mix, cluster: Cluster::new(record, config, servers)?, models, serial: 0 })
    }

    fn step(&mut self, draw: &mut Draw<'_>) -> Verdict {
        let server = draw.below(self.models.len());
        let connects = if self.models[server].links.len() < 2 { 100 } else { 4 };
        let steps: [(usize, Step<Self>); 10] = [
            (connects, Self::connect),
            (100, Self::call),
            (16, |run, _, _| run.flush()),
            (12, |run, _, draw| {
                draw.among(run.cluster.uncommitted()).map_or(Ok(()), |id| run.cluster.commit(id))
            }),
            (12, Self::lag),
            (12, Self::elsewhere),
            (10, Self::host),
            (5, Self::fail),
            (self.mix.locks, Self::overtake_acquire),
            (3, Self::overtake_request),
        ];
        draw.weighted(&steps)(self, server, draw)
    }

    fn next(&mut self) -> u32 {
        self.serial += 1;
        self.serial
    }

    /// Opens a session, resumes one, or repeats a handshake on an open connection.
    fn connect(&mut self, server: usize, draw: &mut Draw<'_>) -> Verdict {
        let new = Connection { client: NodeId(10 + draw.below(3) as u16), number: self.next() };
        let on =
            draw.among(self.models[server].links.keys().copied()).filter(|_| draw.one_in(24)).unwrap_or(new);
        let mut generator = Generator { draw, model: &self.cluster.tip.model };
        let session = generator.session();
        let (password, timeout_ms) = (generator.password(session), generator.timeout_ms());
        self.hello(
            server,
            on,
            ConnectRequest { session: draw.one_in(3).then_some(session), password, timeout_ms },
        )?;
        if draw.one_in(3) { Ok(()) } else { self.flush() }
    }

    fn hello(&mut self, server: usize, on: Connection, hello: ConnectRequest) -> Verdict {
        let model = &mut self.models[server];
        let is_new = !model.links.contains_key(&on);
        model.hello(on, hello);
        let is_refused = is_new && !model.links.contains_key(&on) && self.config.greetings > 0;
        self.record.reach("too many handshakes are pending", is_refused);
        self.cluster.send(server, Message::Hello(on, hello))?;
        self.compare(server)
    }

    fn call(&mut self, server: usize, draw: &mut Draw<'_>) -> Verdict {
        let Some((&on, link)) = draw.among(&self.models[server].links) else { return Ok(()) };
        if draw.one_in(200) {
            let count = draw.around(64);
            return (0..count)
                .try_for_each(|at| self.send(server, on, ClientRequest::Identify(format!("u:{at}"))));
        }
        let session = link.session.map_or(SessionId(0), |(session, _)| session);
        let own = draw.among(&link.watches).cloned();
        let request =
            request(&mut Generator { draw, model: &self.cluster.tip.model }, self.mix, session, own);
        self.send(server, on, request)?;
        if draw.one_in(3) { self.flush() } else { Ok(()) }
    }

    fn send(&mut self, server: usize, on: Connection, wish: ClientRequest) -> Verdict {
        self.record.saw(&wish);
        if let ClientRequest::Arm { interest, .. } = &wish {
            self.record.saw(interest);
        }
        let is_rearm = matches!(wish, ClientRequest::Rearm { .. });
        let call = Call { xid: self.next() as i32, wish };
        self.models[server].call(&self.cluster.history, on, call.clone());
        self.cluster.send(server, Message::Call(on, call))?;
        let first = self.cluster.sent.messages.first();
        self.record.reach(
            "a restored watch has missed a change",
            is_rearm && matches!(first, Some(Message::Event(..))),
        );
        let is_full = matches!(first, Some(Message::Closed(_))) && self.config.queue > 0;
        self.record.reach("a connection's queue overflows", is_full);
        self.compare(server)
    }

    /// A session asks for a lock, and the lock changes hands before the reply. The session may be waiting already.
    fn overtake_acquire(&mut self, server: usize, draw: &mut Draw<'_>) -> Verdict {
        let Some((on, session)) = draw.among(self.cluster.server(server).sessions()) else { return Ok(()) };
        let model = &self.cluster.tip.model;
        let awaited = model.locks.iter().filter(|(name, _)| model.status(session, name) == LockReply::Waits);
        let Some((name, lock)) = draw.among(awaited).or_else(|| draw.among(&model.locks)) else {
            return Ok(());
        };
        let entry = match lock.holders.first().filter(|_| !draw.one_in(3)) {
            Some(hold) => Entry::Tree(Command::Close { session: hold.session }),
            None => Entry::Elapsed { name: name.clone(), at_ms: u64::MAX },
        };
        let demand = Generator { draw, model }.demand(name);
        let demand = Demand { share: draw.pick(&[demand.share, 0]), ..demand };
        self.send(server, on, ClientRequest::Lock { name: name.clone(), ask: LockRequest::Acquire(demand) })?;
        if draw.one_in(2) {
            self.cluster.uncommitted().into_iter().try_for_each(|id| self.cluster.commit(id))?;
        }
        self.cluster.append(entry)?;
        self.flush()
    }

    /// A session moves to a new connection to the same server, while a request of its old connection is in flight.
    fn overtake_request(&mut self, server: usize, draw: &mut Draw<'_>) -> Verdict {
        let Some((old, session)) = draw.among(self.cluster.server(server).sessions()) else { return Ok(()) };
        let password = Generator { draw, model: &self.cluster.tip.model }.password(session);
        self.send(server, old, draw.pick(&[ClientRequest::Sync, ClientRequest::Close]))?;
        let new = Connection { number: self.next(), ..old };
        self.hello(server, new, ConnectRequest { session: Some(session), password, timeout_ms: 1 })?;
        self.cluster.uncommitted().pop().map_or(Ok(()), |id| self.cluster.commit(id))?;
        self.advance(server, Some(self.cluster.history.entries.len()), true)?;
        if draw.one_in(2) { self.hang_up(server, old) } else { Ok(()) }
    }

    fn hang_up(&mut self, server: usize, on: Connection) -> Verdict {
        let link = self.models[server].links.remove(&on);
        self.record.reach("a replaced connection hangs up", link.is_some_and(|link| link.is_replaced));
        self.cluster.send(server, Message::Closed(on))?;
        // A request that arrives after its connection was closed has no effect.
        self.send(server, on, ClientRequest::Close)
    }

    /// Commits every proposal, and brings every server up to date.
    fn flush(&mut self) -> Verdict {
        self.cluster.uncommitted().into_iter().try_for_each(|id| self.cluster.commit(id))?;
        let end = self.cluster.history.entries.len();
        (0..self.models.len()).try_for_each(|server| self.advance(server, Some(end), true))
    }

    /// Advances one server by some entries or by a snapshot. The outcomes of its proposals may come later.
    fn lag(&mut self, server: usize, draw: &mut Draw<'_>) -> Verdict {
        let (from, end) = (self.models[server].applied, self.cluster.history.entries.len());
        let to = (from == end || draw.one_in(2)).then(|| end - draw.below(end - from + 1));
        self.advance(server, to, !draw.one_in(4))
    }

    /// Appends entries from other servers. This server may skip them by a snapshot.
    fn elsewhere(&mut self, server: usize, draw: &mut Draw<'_>) -> Verdict {
        let is_skipped = draw.one_in(3);
        for _ in 0..=draw.below(4) {
            let entry = Generator { draw, model: &self.cluster.tip.model }.entry(self.mix);
            self.cluster.append(entry)?;
        }
        if is_skipped { self.advance(server, None, true) } else { Ok(()) }
    }

    fn advance(&mut self, server: usize, to: Option<usize>, answers: bool) -> Verdict {
        if !self.cluster.is_synced(server) {
            self.cluster.sync(server)?;
            self.compare(server)?;
        }
        let answered = self.cluster.advance(server, to, answers)?;
        self.models[server].advance(&self.cluster.history, to, &answered);
        let events = self.cluster.sent.messages.iter().filter_map(|message| match message {
            Message::Event(on, Event::Changed(change)) => Some((on, change)),
            _ => None,
        });
        let is_shared =
            events.clone().any(|one| events.clone().any(|other| one.0 != other.0 && one.1 == other.1));
        self.record.reach("one change is sent to several connections", is_shared);
        let is_owed = |pair: &[Message]| {
            let refusal = Body::Said(ServiceOutput::Lock(LockReply::Unfit));
            matches!(pair, [Message::Reply(on, reply), Message::Event(to, Event::Settled(_))] if on == to && reply.body == refusal)
        };
        self.record.reach(
            "a wait ends during a refused acquire",
            self.cluster.sent.messages.windows(2).any(is_owed),
        );
        self.record.reach("a snapshot has skipped a change", to.is_none() && events.count() > 0);
        self.compare(server)
    }

    fn host(&mut self, server: usize, draw: &mut Draw<'_>) -> Verdict {
        let id = RequestId(self.next().into());
        let mut generator = Generator { draw, model: &self.cluster.tip.model };
        let request = match generator.draw.one_in(2) {
            false => FrontendRequest::Time(generator.time_ms()),
            true => FrontendRequest::Propose(generator.leader_entry()),
        };
        match request.clone() {
            FrontendRequest::Time(now_ms) => self.models[server].now_ms = now_ms,
            FrontendRequest::Propose(entry) => self.models[server].propose(id, entry),
        }
        self.cluster.request(server, id, request)?;
        self.compare(server)
    }

    fn fail(&mut self, server: usize, draw: &mut Draw<'_>) -> Verdict {
        match draw.below(8) {
            0..=2 => self.cluster.lose(server)?,
            3..=4 => {
                let Some(on) = draw.among(self.models[server].links.keys().copied()) else { return Ok(()) };
                self.hang_up(server, on)?;
            }
            5..=6 => {
                let Some(id) = draw.among(self.cluster.awaited(server)) else { return Ok(()) };
                self.models[server].refuse(id);
                self.cluster.refuse(id)?;
            }
            _ => {
                self.models[server] = Server::new(self.config);
                self.cluster.restart(server)?;
            }
        }
        self.compare(server)
    }
}

// Comparisons.
impl Run<'_> {
    /// Compares what a server has sent since the last call, and its state, with the model.
    fn compare(&mut self, server: usize) -> Verdict {
        let model = &mut self.models[server];
        let (mut found, mut expected): (Sent, Sent) =
            (std::mem::take(&mut self.cluster.sent), std::mem::take(&mut model.expected));
        // Only the order within each connection is promised.
        found.messages.sort_by_key(Message::connection);
        expected.messages.sort_by_key(Message::connection);
        for at in 0..found.messages.len().max(expected.messages.len()) {
            let (found, expected) = (found.messages.get(at), expected.messages.get(at));
            same(property([found, expected]), found, expected)?;
            found.inspect(|message| note(self.record, message));
        }
        same(
            "LK-S10 each request of a session counts as a heartbeat",
            found.heartbeats,
            expected.heartbeats,
        )?;
        same("the host gets the output of each entry that it proposed", found.responses, expected.responses)?;
        let is_synced = self.cluster.is_synced(server);
        let flights: Vec<_> =
            model.flights.iter_mut().filter(|flight| is_synced && flight.id.is_none()).collect();
        same(
            "LK-S17 requests enter the log in order, with their caller, the server's clock and a clamped timeout",
            found.proposals.iter().map(|(_, entry)| entry).collect::<Vec<_>>(),
            flights.iter().map(|flight| &flight.entry).collect(),
        )?;
        flights.into_iter().zip(found.proposals).for_each(|(flight, (id, _))| flight.id = Some(id));
        self.compare_state(server)
    }

    fn compare_state(&self, server: usize) -> Verdict {
        let (real, model) = (self.cluster.server(server), &self.models[server]);
        let mut owners = Vec::new();
        for (on, link) in &model.links {
            let expected = link.watches.iter().map(|(path, interest)| (path.as_str(), *interest));
            if !real.watches().of(*on).eq(expected.clone()) {
                return same(
                    WATCHES,
                    (on, real.watches().of(*on).collect::<Vec<_>>()),
                    (on, expected.collect()),
                );
            }
            owners.extend(link.session.filter(|_| !link.is_replaced).map(|(session, _)| (*on, session)));
        }
        owners.sort_by_key(|(_, session)| *session);
        same(OWNERSHIP, &real.sessions().collect(), &owners)?;
        let mut users = Vec::new();
        for (name, lock) in &self.cluster.history.states[model.applied].locks {
            let holders = lock.holders.iter().map(|hold| (hold.session, Some(hold.token), hold.asked_ms));
            let waiters = lock.queue.iter().map(|wait| (wait.session, None, wait.demand.asked_ms));
            let is_here = |session| owners.iter().any(|(_, own)| *own == session);
            users.extend(holders.chain(waiters).map(|user| (name.as_str(), user, is_here(user.0))));
        }
        let listed = real
            .users()
            .map(|user| (user.name, (user.session, user.token, user.asked_ms), user.is_connected));
        same("`Frontend::users` lists the holders and waiters of each lock", listed.collect(), users)
    }
}

/// A request of a session. `own` is one of its connection's watches.
fn request(
    generator: &mut Generator<'_, '_>,
    mix: Mix,
    session: SessionId,
    own: Option<(String, Interest)>,
) -> ClientRequest {
    let watch = |generator: &mut Generator<'_, '_>| {
        let interests = [
            Interest::Data,
            Interest::Birth,
            Interest::Children,
            Interest::Lasting,
            Interest::Lasting,
            Interest::Below,
        ];
        let path = if generator.draw.one_in(4) { generator.new_path() } else { generator.path() };
        (path, generator.draw.pick(&interests))
    };
    let Mix { writes, locks } = mix;
    let weights = [writes * 4, 4 + writes * 2, locks * 6, locks, 2, 3, 5, 1 + writes, 1 + writes, 3, 2];
    match generator.draw.weighted(&weights.into_iter().zip(0..).collect::<Vec<_>>()) {
        0 => ClientRequest::Write(generator.operations()),
        1 => {
            let session = if generator.draw.one_in(3) { generator.session() } else { session };
            ClientRequest::Read { query: generator.query(session), watch: !generator.draw.one_in(4) }
        }
        2 => {
            let name = generator.lock_name();
            ClientRequest::Lock { ask: generator.lock_request(session, &name), name }
        }
        3 => {
            let name = generator.lock_name();
            ClientRequest::Guarded {
                token: generator.token(session, &name),
                name,
                operations: generator.operations(),
            }
        }
        4 => ClientRequest::Sync,
        5 => ClientRequest::Ping,
        6 if generator.draw.one_in(5) => {
            ClientRequest::Identify("i".repeat(generator.draw.around(1_024) as usize))
        }
        6 => ClientRequest::Identify(generator.draw.pick(&IDENTITIES).to_owned()),
        7 => {
            let (path, interest) = watch(generator);
            ClientRequest::Arm { path, interest }
        }
        8 => {
            let watches: Vec<_> = (0..generator.draw.below(4)).map(|_| watch(generator)).collect();
            // The threshold for a missed change is the zxid of that change.
            let stat =
                watches.first().and_then(|(path, _)| generator.model.nodes.get(path)).map(|node| node.stat);
            let near =
                stat.map(|stat| generator.draw.pick(&[stat.created, stat.changed, stat.children_changed]));
            let seen = near.unwrap_or_else(|| generator.zxid());
            ClientRequest::Rearm { seen: Zxid(generator.draw.around(seen.0)), watches }
        }
        9 => {
            let (path, interest) =
                own.filter(|_| !generator.draw.one_in(3)).unwrap_or_else(|| watch(generator));
            ClientRequest::Disarm { path, interest }
        }
        _ => ClientRequest::Close,
    }
}

/// The property that is violated if one of these messages is sent in place of the other.
fn property(messages: [Option<&Message>; 2]) -> &'static str {
    let ranked = messages.into_iter().flatten().map(|message| match message {
        Message::Event(_, Event::Changed(_)) => (0, WATCHES),
        Message::Event(_, Event::Settled(_)) => {
            (1, "LK-L1 a waiter learns how its wait ended, after the reply to its acquire")
        }
        Message::Reply(_, Reply { body: Body::Answer(Answer::Refused(Error::NoAuth)), .. }) => (3, ACCESS),
        Message::Reply(
            _,
            Reply { body: Body::Answer(Answer::Refused(Error::QuotaExceeded | Error::AuthFailed)), .. },
        ) => (3, LIMITS),
        Message::Reply(..) => {
            (4, "LK-S17 replies come in the order of the requests, and show the state at their zxid")
        }
        _ => (2, OWNERSHIP),
    });
    ranked.min().map_or("", |(_, property)| property)
}

fn note(record: &Record, message: &Message) {
    match message {
        Message::Welcome(_, response) => record.saw(response),
        Message::Event(_, event) => {
            record.saw(event);
            if let Event::Changed(change) = event {
                record.saw(change);
            }
        }
        Message::Reply(_, Reply { body, .. }) => {
            record.saw(body);
            record.reach("an identity is refused", *body == Body::Answer(Answer::Refused(Error::AuthFailed)));
            match body {
                Body::Said(output) => record.saw(output),
                Body::Answer(answer) => record.saw(answer),
                Body::Done | Body::NoWatch => {}
            }
            if let Body::Said(ServiceOutput::Lock(reply)) = body {
                record.saw(reply);
            }
        }
        _ => {}
    }
}
