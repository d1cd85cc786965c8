//! One node agrees with the model on every message to its clients, across restarts from its log and its snapshots.

use crate::node_properties::tree::{ADDRESSES, Caller, Tree, Write, is_below, normalise};
use crate::node_properties::world::{ELECTION, PASSWORD, World};
use quorate_core::lock::watches::Interest::{self, Below, Birth, Children, Data, Lasting};
use quorate_core::lock::{self, Change, Permissions, SessionId, Zxid};
use quorate_core::node::{
    Body, ClientRequest, Config, ConnectRequest, ConnectResponse, Error, Identity, Message, Node, Read,
    Request, WatchKind,
};
use quorate_core_tests::runner::{Draw, Record, check, variant, words};
use quorate_machine::{Connected, Connection};
use std::collections::{BTreeMap, BTreeSet};

const REQUIRED: &str = "Write Multi Read MultiRead Sync Ping Authenticate WhoAmI AddWatch SetWatches CheckWatches RemoveWatches Close Refuse \
    Done Refused Written MultiFailed Stat Data Children Acl Count Paths Identities Event Opened Expired Closed";

const INTERESTS: [Interest; 5] = [Data, Birth, Children, Lasting, Below];
const MAX_SESSIONS: usize = 3;

/// A message to a client. Those of one step come in this order.
#[derive(PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Seen {
    Opened(SessionId),
    Expired,
    Event(Change),
    Reply(Body),
    Closed,
}

struct Client {
    caller: Caller,
    watches: BTreeSet<(String, Interest)>,
    max_watches: usize,
    /// The events that a `SetWatches` has found.
    missed: Vec<Change>,
}

impl Client {
    fn watch(&mut self, path: &str, interest: Interest) -> Result<(), Body> {
        let watch = (path.to_owned(), interest);
        if self.watches.iter().filter(|other| **other != watch).count() >= self.max_watches {
            return Err(lock::Error::QuotaExceeded.into());
        }
        self.watches.insert(watch);
        Ok(())
    }

    fn fire(&mut self, change: &Change) -> bool {
        let fires = |(path, interest): &(String, Interest)| match (interest, change) {
            (Below, Change::Children(_)) => false,
            (Below, _) => change.path() == path || is_below(change.path(), path),
            (Lasting, _)
            | (Birth, Change::Created(_))
            | (Data, Change::Data(_))
            | (Children, Change::Children(_))
            | (Data | Children, Change::Deleted(_)) => change.path() == path,
            _ => false,
        };
        let has_fired = self.watches.iter().any(fires);
        self.watches.retain(|watch| matches!(watch.1, Lasting | Below) || !fires(watch));
        has_fired
    }

    fn restore_watch(
        &mut self,
        tree: &Tree,
        seen: Zxid,
        (path, interest): &(String, Interest),
    ) -> Result<(), Body> {
        let node = tree.nodes.get(path);
        let change = match (interest, node) {
            (Birth, Some(_)) => Change::Created,
            (Data | Children, None) => Change::Deleted,
            (Data, Some(node)) if node.stat.changed > seen => Change::Data,
            (Children, Some(node)) if node.stat.children_changed > seen => Change::Children,
            _ => return self.watch(path, *interest),
        };
        if node.is_none_or(|node| self.caller.may(&node.acl, Permissions::READ)) {
            self.missed.push(change(path.clone()));
        }
        Ok(())
    }

    /// Draws a request about watches, and returns it with its reply.
    fn watch_request(
        &mut self,
        tree: &Tree,
        zxid: Zxid,
        draw: &mut Draw<'_>,
    ) -> (ClientRequest, Result<(), Body>) {
        let watches =
            [false, true, false].map(|is_new| (tree.draw_path(draw, is_new), draw.pick(&INTERESTS)));
        let (path, interest) =
            draw.among(self.watches.iter().chain(&watches[..1]).cloned()).expect("there is a watch");
        let (kind, interests) = draw.pick(&[
            (WatchKind::Any, &INTERESTS[..]),
            (WatchKind::Data, &[Data, Birth]),
            (WatchKind::Children, &[Children]),
            (WatchKind::Persistent, &[Lasting]),
            (WatchKind::Recursive, &[Below]),
        ]);
        let is_meant = |watch: &(String, Interest)| watch.0 == path && interests.contains(&watch.1);
        let found = self.watches.iter().any(is_meant).then_some(()).ok_or(Body::Refused(Error::NoWatcher));
        match draw.below(4) {
            0 => (ClientRequest::AddWatch(path.clone(), interest), self.watch(&path, interest)),
            1 => (ClientRequest::CheckWatches(path, kind), found),
            2 => {
                self.watches.retain(|watch| !is_meant(watch));
                (ClientRequest::RemoveWatches(path, kind), found)
            }
            _ => {
                let seen = draw.pick(&[zxid, Zxid(0)]);
                let result = watches.iter().try_for_each(|watch| self.restore_watch(tree, seen, watch));
                (ClientRequest::SetWatches(seen, watches.into()), result)
            }
        }
    }

    /// Draws a read, and returns it with its reply.
    fn read(&mut self, tree: &Tree, draw: &mut Draw<'_>) -> (ClientRequest, Body) {
        let all = [Read::Exists, Read::Data, Read::Children, Read::Acl, Read::Descendants, Read::Ephemerals];
        let (read, path, watch) = (draw.pick(&all), tree.draw_path(draw, false), draw.one_in(2));
        if draw.one_in(3) {
            let bodies = all.map(|read| tree.read(&self.caller, read, &path));
            return (
                ClientRequest::MultiRead(all.map(|read| (read, path.clone())).into()),
                Body::MultiRead(bodies.into()),
            );
        }
        let body = tree.read(&self.caller, read, &path);
        let result = match body {
            Body::Stat(_) | Body::Data(..) if watch => self.watch(&path, Data),
            Body::Children(..) if watch => self.watch(&path, Children),
            Body::Refused(Error::Tree(lock::Error::NoNode)) if watch && read == Read::Exists => {
                self.watch(&path, Birth)
            }
            _ => Ok(()),
        };
        (ClientRequest::Read { read, path, watch }, result.err().unwrap_or(body))
    }

    /// Draws any request, and returns it with its reply.
    fn request(&mut self, tree: &mut Tree, zxid: Zxid, draw: &mut Draw<'_>) -> (ClientRequest, Body) {
        match draw.below(32) {
            0..11 => {
                let write = Write::draw(draw, tree);
                (
                    ClientRequest::Write(write.operation()),
                    tree.write(&self.caller, &write).map_or_else(Body::from, Body::Written),
                )
            }
            11..13 => {
                let writes = Vec::from_iter((0..draw.below(4)).map(|_| Write::draw(draw, tree)));
                (
                    ClientRequest::Multi(writes.iter().map(Write::operation).collect()),
                    tree.multi(&self.caller, &writes),
                )
            }
            13..21 => self.read(tree, draw),
            21..27 => {
                let (request, result) = self.watch_request(tree, zxid, draw);
                (request, result.err().unwrap_or(Body::Done))
            }
            27..29 => {
                let id = draw.weighted(&[(5, "ann:1"), (2, "bob:1"), (1, "root:1"), (1, "ann")]);
                let identity =
                    if id == "root:1" { Identity::Super(id.into()) } else { Identity::Digest(id.into()) };
                if !self.caller.identities.contains(&identity) {
                    self.caller.identities.push(identity.clone());
                }
                (
                    ClientRequest::Authenticate(identity),
                    if id == "ann" { lock::Error::AuthFailed.into() } else { Body::Done },
                )
            }
            29 => (ClientRequest::WhoAmI, Body::Identities(self.caller.identities.clone())),
            30 if draw.one_in(2) => {
                let error =
                    draw.pick(&[Error::Unimplemented, Error::ReconfigDisabled, Error::SaslUnsupported]);
                (ClientRequest::Refuse(error), Body::Refused(error))
            }
            _ => (draw.pick(&[ClientRequest::Sync, ClientRequest::Ping, ClientRequest::Close]), Body::Done),
        }
    }
}

struct Run<'r> {
    record: &'r Record,
    world: World,
    tree: Tree,
    sessions: BTreeSet<SessionId>,
    clients: BTreeMap<Connection, Client>,
    expected: Vec<(Connection, Seen)>,
}

impl Run<'_> {
    fn connect(&mut self, draw: &mut Draw<'_>) {
        let resumed =
            draw.among(self.sessions.iter().copied().chain([SessionId(0)])).filter(|_| draw.one_in(2));
        let is_right = resumed.is_none() || !draw.one_in(6);
        let mut request = ConnectRequest::new(resumed, if is_right { PASSWORD } else { [0; 16] }, u32::MAX);
        let zxid = self.world.node(0).zxid().0 + 1;
        (request.ip, request.seen) =
            (ADDRESSES.get(draw.below(4)).copied(), Zxid(draw.weighted(&[(6, 0), (2, zxid), (1, zxid + 1)])));
        self.record.log(format_args!("{request:?}"));
        let (on, session) = (self.world.dial(0, request.clone()), resumed.unwrap_or(SessionId(zxid)));
        if resumed.is_some() && !(is_right && self.sessions.contains(&session)) {
            return self.expected.extend([(on, Seen::Expired), (on, Seen::Closed)]);
        }
        if resumed.is_none() && self.sessions.len() == MAX_SESSIONS {
            return self.close(on);
        }
        self.sessions.insert(session);
        let replaced = self.clients.extract_if(.., |_, client| client.caller.session == session);
        self.expected.extend(replaced.map(|(old, _)| (old, Seen::Closed)));
        if request.seen.0 > zxid {
            return self.close(on);
        }
        let caller = Caller { session, identities: Vec::from_iter(request.ip.map(Identity::Ip)) };
        let max_watches = self.world.cluster.config.max_watches as usize;
        self.clients.insert(on, Client { caller, watches: BTreeSet::new(), max_watches, missed: Vec::new() });
        self.expected.push((on, Seen::Opened(session)));
    }

    fn close(&mut self, on: Connection) {
        self.clients.remove(&on);
        self.expected.push((on, Seen::Closed));
    }

    fn call(&mut self, on: Connection, draw: &mut Draw<'_>) {
        let client = self.clients.get_mut(&on).expect("the client is connected");
        let (request, body) = client.request(&mut self.tree, self.world.node(0).zxid(), draw);
        self.record.log(format_args!("{on}: {request:?}"));
        [variant(&request), variant(&body)].iter().for_each(|kind| self.record.reach(kind, true));
        self.expected.extend(client.missed.drain(..).map(|change| (on, Seen::Event(change))));
        if request == ClientRequest::Close {
            self.sessions.remove(&client.caller.session);
            self.tree.remove_while(|_, node| node.stat.owner == Some(client.caller.session));
        }
        self.notify();
        if request == ClientRequest::Close
            || matches!(body, Body::Refused(Error::Unimplemented | Error::Tree(lock::Error::AuthFailed)))
        {
            self.close(on);
        }
        self.expected.push((on, Seen::Reply(body)));
        self.world.send(on, request);
    }

    fn notify(&mut self) {
        for (change, acl) in self.tree.events.drain(..) {
            for (on, client) in &mut self.clients {
                if client.fire(&change) && client.caller.may(&acl, Permissions::READ) {
                    self.expected.push((*on, Seen::Event(change.clone())));
                }
            }
        }
    }

    fn wait(&mut self, ms: u64) {
        self.record.log(format_args!("{ms} ms pass"));
        self.tree.clock_ms += ms;
        self.world.cluster.ask(0, Request::Clock(self.tree.clock_ms));
        let first = self.world.node(0).state().applied().0;
        // A tick removes one level of the tree.
        (0..3).for_each(|_| self.world.tick());
        self.tree.reap(self.world.cluster.config.container_ms.into());
        self.notify();
        // A deadline can outlive a node that a client deletes. Its entry has no effect.
        let (node, mut paths) = (self.world.node(0), BTreeSet::new());
        for (_, entry) in node.replica().durable().log.iter_from(first) {
            let path = serde_json::json!(entry)[1]["Command"]["Reap"]["path"]
                .as_str()
                .expect("a removal")
                .to_owned();
            let stays = node
                .state()
                .tree()
                .node(&path)
                .is_some_and(|it| matches!(it.kind, lock::Kind::Container | lock::Kind::Ttl(_)));
            assert!(
                !stays && paths.insert(path),
                "a leader proposes a removal once, and only when it is due"
            );
        }
    }

    fn restart(&mut self) {
        self.record.log(format_args!("restart"));
        self.world.cluster.restart(0);
        self.world.cluster.ask(0, Request::Clock(self.tree.clock_ms));
        self.world.cluster.timer(0, ELECTION);
        self.clients.clear();
        self.tree.nodes.values_mut().for_each(|node| node.touched_ms = self.tree.clock_ms);
    }

    fn compare(&mut self) {
        let seen = |message| match message {
            Message::Connected(on, ConnectResponse::Open { session, .. }) => (on, Seen::Opened(session)),
            Message::Connected(on, _) => (on, Seen::Expired),
            Message::Event(on, change) => (on, Seen::Event(change)),
            Message::Reply { on, mut body, .. } => {
                normalise(&mut body);
                (on, Seen::Reply(body))
            }
            closed => (Node::connection(&closed).expect("a connection"), Seen::Closed),
        };
        let mut found = Vec::from_iter(self.world.take().into_iter().map(seen));
        found.sort_by_key(|(on, _)| *on);
        found
            .chunk_by_mut(|one, next| matches!((&one.1, &next.1), (Seen::Event(_), Seen::Event(_))))
            .for_each(<[_]>::sort);
        found.iter().for_each(|(_, seen)| self.record.reach(&variant(seen), true));
        self.expected.sort();
        assert_eq!(found, std::mem::take(&mut self.expected), "the messages to the clients");
        let (node, watches) =
            (self.world.node(0), self.clients.values().map(|client| client.watches.len()).sum());
        assert_eq!((node.watches(), node.state().tree().node_count()), (watches, self.tree.nodes.len()));
        let owners = self.clients.iter().map(|(on, client)| (*on, client.caller.session));
        assert_eq!(BTreeSet::from_iter(node.sessions()), owners.collect());
    }
}

#[test]
fn a_node_answers_every_request_like_its_model() {
    check(200, 150, &[&words(REQUIRED)], |record, draw, steps| {
        let mut config = Config::new(1);
        (config.max_watches, config.container_ms, config.max_session_ms) = (draw.pick(&[9, 2]), 10, 900_000);
        (config.limits.sweep, config.limits.tree.sessions) = (draw.pick(&[1, 9]), MAX_SESSIONS as u32);
        (config.snapshot_bytes, config.capture_chunks) = (draw.pick(&[1, 1 << 20]), draw.pick(&[1, 8]));
        let (sessions, clients, expected) = Default::default();
        let mut run =
            Run { record, world: World::new(config), tree: Tree::new(), sessions, clients, expected };
        for step in steps {
            let draw = &mut Draw::new(step);
            match (draw.below(128), draw.among(run.clients.keys().copied())) {
                (0..108, Some(on)) => run.call(on, draw),
                (108..116, _) => run.wait(draw.pick(&[1, 9, 10])),
                (116, Some(on)) => {
                    run.world.transmit(Node::closed(on));
                    run.clients.remove(&on);
                }
                (117, Some(on)) => {
                    run.world.transmit(Message::Connect(on, ConnectRequest::new(None, PASSWORD, 0)));
                    run.close(on);
                }
                (118..120, _) => run.restart(),
                _ => run.connect(draw),
            }
            run.compare();
        }
        Ok(())
    });
}
