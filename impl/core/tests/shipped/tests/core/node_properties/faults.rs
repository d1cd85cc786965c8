//! Three nodes keep their guarantees to clients under faults, and answer every request once the faults stop.

use crate::node_properties::world::{ELECTION, PASSWORD, World, create, node_of};
use quorate_core::lock::{Change, Lifetime, Outcome, SessionId, Zxid};
use quorate_core::node::{
    Body, ClientRequest, Config, ConnectRequest, ConnectResponse, Identity, Message, Notice, Request, State,
};
use quorate_core::paxos;
use quorate_core_tests::runner::{Draw, Record, check, variant, words};
use quorate_machine::{Connection, NodeId};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

#[derive(Default)]
struct Client {
    session: Option<SessionId>,
    /// The unanswered requests, each with its xid and the newest zxid that any client had seen before it.
    waiting: VecDeque<(i32, ClientRequest, Zxid)>,
}

struct Run<'r> {
    record: &'r Record,
    world: World,
    clients: BTreeMap<Connection, Client>,
    /// The newest zxid that each session has seen on its current connection or an earlier one.
    seen: BTreeMap<SessionId, Zxid>,
    /// The nodes whose creation was acknowledged.
    created: Vec<String>,
    xid: i32,
}

impl Run<'_> {
    fn call(&mut self, on: Connection, draw: &mut Draw<'_>) {
        self.xid += 1;
        let request = match draw.below(16) {
            0..9 => {
                ClientRequest::Write(create(format!("/{}-{}-", on.number, self.xid), Lifetime::Ephemeral))
            }
            9..12 => ClientRequest::Sync,
            12 => ClientRequest::WhoAmI,
            13 => ClientRequest::Authenticate(Identity::Digest("ann:1".to_owned())),
            14 => return self.world.transmit(Message::Call { on, xid: 0, request: ClientRequest::Ping }),
            _ => ClientRequest::Close,
        };
        self.record.log(format_args!("{on}: {request:?}"));
        let newest = self.seen.values().copied().max().unwrap_or_default();
        self.clients.entry(on).or_default().waiting.push_back((self.xid, request.clone(), newest));
        self.world.transmit(Message::Call { on, xid: self.xid, request });
    }

    fn restart(&mut self, node: u16, kept: usize) {
        self.record.log(format_args!("restart {node}"));
        self.world.cluster.crash(node, kept);
        self.world.cluster.restart(node);
        self.clients.retain(|on, _| node_of(*on) != node);
    }

    fn step(&mut self, draw: &mut Draw<'_>) {
        let (node, world) = (draw.below(3) as u16, &mut self.world);
        match (draw.below(64), draw.among(self.clients.keys().copied())) {
            (0..36, _) => world.faults.step(&mut world.cluster, self.record, draw),
            (36..52, Some(on)) => self.call(on, draw),
            (52..57, _) => world.tick(),
            (57, _) => {
                _ = world.cluster.ask(
                    node,
                    draw.pick(&[Request::Transfer(NodeId(1)), Request::Transfer(NodeId(2)), Request::Stop]),
                )
            }
            (58, _) => self.restart(node, draw.below(4)),
            _ => {
                let session = draw.among(self.seen.keys().copied()).filter(|_| draw.one_in(2));
                self.clients
                    .insert(world.dial(node, ConnectRequest::new(session, PASSWORD, 0)), Client::default());
            }
        }
        self.receive();
    }

    fn receive(&mut self) {
        for message in self.world.take() {
            self.record.log(format_args!("  {message:?}"));
            let on = message.connection().expect("a connection");
            let client = self.clients.get_mut(&on).expect("nothing is sent on a closed connection");
            match message {
                Message::Connected(_, ConnectResponse::Open { session, .. }) => {
                    client.session = Some(session);
                    self.seen.entry(session).or_default();
                }
                Message::Reply { xid: xid @ 1.., zxid, body, .. } => {
                    let (oldest, request, before) = client.waiting.pop_front().expect("a request waits");
                    assert_eq!(xid, oldest, "replies keep the order of their requests");
                    self.seen
                        .entry(client.session.expect("a session"))
                        .and_modify(|seen| *seen = zxid.max(*seen));
                    self.record.reach(&variant(&request), true);
                    match (request, body) {
                        (ClientRequest::Write(_), Body::Written(Outcome::Created { path, stat })) => {
                            assert!(
                                path.starts_with(&format!("/{}-{xid}-", on.number))
                                    && stat.created == zxid
                                    && zxid > before
                            );
                            self.created.push(path);
                        }
                        (ClientRequest::Sync, Body::Done) => {
                            assert!(zxid >= before, "a sync sees what any client has seen")
                        }
                        (ClientRequest::Close, Body::Done | Body::Refused(_))
                        | (ClientRequest::Authenticate(_), Body::Done)
                        | (ClientRequest::WhoAmI, Body::Identities(_)) => {}
                        other => panic!("a reply does not fit its request: {other:?}"),
                    }
                }
                Message::Closed(_) => drop(self.clients.remove(&on)),
                _ => {}
            }
        }
    }

    /// Ends the faults, and waits until the silent sessions have expired.
    fn recover(&mut self) {
        (self.world.faults.isolated, self.world.cluster.sync_at_once) = (None, true);
        if self.world.node(0).replica().is_stopped() {
            self.restart(0, 0);
        }
        for _ in 0..4 {
            self.world.cluster.timer(0, ELECTION);
            self.world.tick();
        }
        for _ in 0..60 {
            if self.clients.is_empty()
                && self.world.node(0).state().tree().session_count() == 0
                && (0..3).all(|node| self.world.node(node).pending() == 0)
            {
                return;
            }
            self.world.tick();
            self.receive();
        }
        panic!("commands stay pending, or silent sessions do not end");
    }

    /// Executes the announced log from its beginning, and compares the result with every node.
    fn replay(&self) {
        let mut log = BTreeMap::new();
        for (_, notice) in &self.world.cluster.notices {
            self.record
                .reach(&if let Notice::Log(inner) = notice { variant(inner) } else { variant(notice) }, true);
            if let Notice::Log(paxos::Notice::Chosen { first, values }) = notice {
                (first.0..)
                    .zip(values)
                    .for_each(|(slot, value)| assert_eq!(*log.entry(slot).or_insert(value), value));
            }
        }
        let state = self.world.node(0).state();
        assert!((1..3).all(|node| self.world.node(node).state() == state), "the nodes agree");
        // A crash can lose the only notice of a slot that the other nodes get in a snapshot.
        if log.len() as u64 != state.applied().0 {
            return;
        }
        let (mut replayed, mut xids, mut paths) = (State::default(), BTreeMap::new(), BTreeSet::new());
        for change in log.values().flat_map(|value| replayed.apply(value)) {
            if let Change::Created(path) = change {
                let numbers = Vec::from_iter(path[1..].split('-').flat_map(str::parse::<u32>));
                assert!(
                    xids.insert(numbers[0], numbers[1]) < Some(numbers[1]),
                    "writes take effect once and in order: {path}"
                );
                paths.insert(path);
            }
        }
        assert_eq!(
            self.created.iter().find(|path| !paths.contains(*path)),
            None,
            "an acknowledged write is in the log"
        );
        assert_eq!((&replayed, replayed.configuration()), (state, 0), "the state depends on the log alone");
        assert_eq!(state.weight(), State::default().weight(), "ended sessions leave nothing behind");
        self.record.reach("replay", true);
    }
}

#[test]
fn requests_take_effect_once_and_in_order_under_faults() {
    check(
        60,
        200,
        &[&words("Write Sync Close WhoAmI Installed Stopped Expired Ready replay")],
        |record, draw, steps| {
            let mut config = Config::new(3);
            (config.min_session_ms, config.ready_ticks, config.connect_ticks) =
                (draw.pick(&[1_200, 400]), draw.pick(&[2, 9]), 5);
            (config.retry_ticks, config.window, config.limits.sweep) =
                (1, draw.pick(&[9, 2]), draw.pick(&[1, 9]));
            (config.log.window, config.log.queue, config.log.batch) =
                draw.pick(&[(99, 99, 9), (99, 99, 1), (2, 1, 1)]);
            (config.snapshot_bytes, config.snapshot_percent, config.log.retain) =
                (draw.pick(&[400, 1_500, 1 << 20]), 0, 0);
            config.capture_chunks = draw.pick(&[1, 8]);
            config.compaction_bytes = draw.pick(&[0, 1, 600]);
            let (clients, seen, created) = Default::default();
            let mut run = Run { record, world: World::new(config), clients, seen, created, xid: 0 };
            steps.iter().for_each(|step| run.step(&mut Draw::new(step)));
            run.recover();
            run.replay();
            for (.., message) in &run.world.cluster.sent {
                assert_eq!(
                    message.is_bulk(),
                    matches!(message, Message::Paxos(it) if variant(it) == "Snapshot")
                );
            }
            assert!(run.world.cluster.written.iter().all(|(_, write)| write.is_plausible()));
            Ok(())
        },
    );
}
