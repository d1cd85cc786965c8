//! Applies the same operations to our node tree and to a real ZooKeeper, and compares the replies.

use super::{
    client::{Client, LONG_MS, SHORT_MS},
    draw::{Asked, Draw, IDENTITY},
    server::Server,
};
use quorate_core::lock::{
    Acl, Answer, Caller, Command, Create, Error, Grant, Holder, Lifetime, Operation, Operations, Outcome,
    Output, Query, ReadRequest, SessionId, Stat, Tree, Zxid,
};
use quorate_machine::{NodeId, Replicated};
use quorate_wire::zookeeper::{Access, Body, Creation, Part, Reply, Request, Stat as RealStat};
use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

/// The `user:password` credentials of [`IDENTITY`].
const CREDENTIALS: &str = "quorate:secret";

/// The number of sessions, which take turns to write. Every second session is authenticated.
const SESSIONS: usize = 4;

/// One session on both sides: its ZooKeeper client, and the matching caller identity for our tree.
struct Pair {
    client: Client,
    caller: Caller,
}

/// The two systems under comparison: our data tree and a real ZooKeeper server. Also maps ZooKeeper's zxids
/// and session ids to ours.
pub(crate) struct Both<'s> {
    server: &'s Server,
    tree: Tree,
    /// The index of the next log entry.
    index: u64,
    sessions: Vec<Pair>,
    /// Our zxid for each of ZooKeeper's zxids.
    zxids: BTreeMap<i64, Zxid>,
    /// ZooKeeper's id for each of our sessions.
    owners: BTreeMap<SessionId, i64>,
    /// The number of writes that took effect.
    pub(crate) effective: usize,
    refused: BTreeMap<Error, usize>,
}

impl<'s> Both<'s> {
    pub(crate) fn new(server: &'s Server) -> Self {
        let mut both = Both {
            server,
            tree: Tree::default(),
            index: 0,
            sessions: Vec::new(),
            zxids: BTreeMap::new(),
            owners: BTreeMap::new(),
            effective: 0,
            refused: BTreeMap::new(),
        };
        for at in 0..SESSIONS {
            let pair = both.open(at % 2 == 1, LONG_MS);
            both.sessions.push(pair);
        }
        let folder = Create {
            path: "/t".to_owned(),
            data: Vec::new().into(),
            acl: Grant::open(),
            lifetime: Lifetime::Persistent,
            sequential: false,
        };
        both.all(0, vec![Asked::Write(Operations::One(Operation::Create(folder)))]);
        both
    }

    /// A summary of how often each error occurred.
    pub(crate) fn summary(&self) -> String {
        let refused = self.refused.iter().map(|(error, count)| format!("{error:?} {count}"));
        format!("refused: {}", refused.collect::<Vec<_>>().join(", "))
    }

    /// Generates random operations, applies them to our data tree and to ZooKeeper, and compares the replies.
    /// Sometimes closes a session first. Returns the number of operations.
    pub(crate) fn batch(&mut self, draw: &mut Draw, count: usize) -> usize {
        let at = draw.below(SESSIONS);
        if draw.below(20) == 0 {
            self.close(at);
        }
        let nodes: Vec<String> = self.tree.nodes().map(|(path, _)| path.as_str().to_owned()).collect();
        // The root node is excluded, because ZooKeeper keeps nodes of its own below it.
        let mut asked = Vec::with_capacity(count);
        // ZooKeeper checks in-flight writes against the previous ACL, so a `SetAcl` ends the batch.
        while asked.len() < count
            && !matches!(asked.last(), Some(Asked::Write(Operations::One(Operation::SetAcl { .. }))))
        {
            asked.push(draw.asked(&nodes[1..]));
        }
        let count = asked.len();
        self.all(at, asked);
        count
    }

    fn open(&mut self, authenticated: bool, timeout_ms: i32) -> Pair {
        let mut client = Client::connect(self.server, None, timeout_ms);
        let open = Command::Open { timeout_ms: client.timeout_ms as u32, password: [0; 16] };
        let Output::Opened(session) = self.apply(&open) else { panic!("expected the session to open") };
        self.owners.insert(session, client.session);
        let identities = if authenticated { vec![IDENTITY.to_owned()] } else { Vec::new() };
        if authenticated {
            let auth = Request::Auth { scheme: "digest".to_owned(), auth: CREDENTIALS.as_bytes().to_vec() };
            assert_eq!(client.ask(&[auth])[0].0.error, 0);
        }
        Pair { client, caller: Caller { session, connection: 0, identities } }
    }

    /// Closes a session in our data tree and in ZooKeeper, and opens another in its place.
    fn close(&mut self, at: usize) {
        let session = self.sessions[at].caller.session;
        let (reply, _) = self.sessions[at].client.ask(&[Request::Close]).remove(0);
        self.note(reply);
        self.apply(&Command::Close { session });
        self.sessions[at] = self.open(at % 2 == 1, LONG_MS);
    }

    fn apply(&mut self, command: &Command) -> Output {
        self.index += 1;
        self.tree.apply(self.index - 1, command)
    }

    /// Records that ZooKeeper's zxid in `reply` corresponds to the zxid of our next log entry.
    fn note(&mut self, reply: Reply) {
        self.zxids.insert(reply.zxid, Zxid(self.index + 1));
    }

    fn all(&mut self, at: usize, asked: Vec<Asked>) {
        let requests: Vec<Request> = asked.iter().map(request).collect();
        let replies = self.sessions[at].client.ask(&requests);
        for (asked, (reply, body)) in asked.into_iter().zip(replies) {
            let theirs = shown(reply, body);
            let ours = match &asked {
                Asked::Write(operations) => {
                    self.note(reply);
                    let (caller, operations) = (self.sessions[at].caller.clone(), operations.clone());
                    let output = self.apply(&Command::Write { caller, at_ms: 0, operations });
                    self.written(output, &asked)
                }
                Asked::Read(query) => {
                    let identities = self.sessions[at].caller.identities.clone();
                    self.answered(self.tree.query(&ReadRequest { query: query.clone(), identities }))
                }
            };
            let theirs = self.renumbered(theirs);
            let caller = &self.sessions[at].caller;
            let node = self.tree.node(subject(&asked));
            assert_eq!(ours, theirs, "{asked:?}\nof {caller:?}\nat {}, where ours is {node:?}", self.index);
        }
    }

    /// ZooKeeper's reply, with its zxids translated to ours.
    fn renumbered(&self, shown: Shown) -> Shown {
        let point = |zxid: i64| self.zxids.get(&zxid).map_or(-zxid, |ours| ours.0 as i64);
        let stat = |stat: &mut RealStat| {
            (stat.czxid, stat.mzxid, stat.pzxid) = (point(stat.czxid), point(stat.mzxid), point(stat.pzxid));
            (stat.ctime, stat.mtime) = (0, 0);
            // ZooKeeper marks containers and TTL nodes in `ephemeral_owner`, which clients must not rely on.
            if !self.owners.values().any(|owner| *owner == stat.ephemeral_owner) {
                stat.ephemeral_owner = 0;
            }
        };
        let Ok(mut bodies) = shown else { return shown };
        for body in &mut bodies {
            match body {
                Body::Created(_, found) | Body::Stat(found) | Body::Data(_, found) | Body::Acl(_, found) => {
                    stat(found)
                }
                Body::Children(names, found) => {
                    names.sort();
                    stat(found);
                }
                Body::Path(_) | Body::Names(_) | Body::Parts(_) | Body::Code(_) | Body::Empty => {}
            }
        }
        Ok(bodies)
    }

    fn written(&mut self, output: Output, asked: &Asked) -> Shown {
        let outcomes = match output {
            Output::One(outcome) => vec![outcome],
            Output::Many(outcomes) => outcomes,
            Output::Refused(error) => {
                *self.refused.entry(error).or_default() += 1;
                return Err((0, error.code()));
            }
            Output::RefusedAt { at, error } => {
                *self.refused.entry(error).or_default() += 1;
                return Err((at, error.code()));
            }
            other => panic!("{other:?} for {asked:?}"),
        };
        self.effective += 1;
        let is_single = outcomes.len() == 1 && !matches!(asked, Asked::Write(Operations::Many(_)));
        let body = |outcome| match outcome {
            // The results of a multi are compared without the `Stat` of a created node.
            Outcome::Created { path, .. } if !is_single => Body::Path(path),
            Outcome::Created { path, stat } => Body::Created(path, self.stat(stat)),
            Outcome::Set(stat) => Body::Stat(self.stat(stat)),
            Outcome::Deleted | Outcome::Checked => Body::Empty,
        };
        Ok(outcomes.into_iter().map(body).collect())
    }

    fn answered(&self, answer: Answer) -> Shown {
        Ok(vec![match answer {
            Answer::Exists(stat) => Body::Stat(self.stat(stat)),
            Answer::Data(data, stat) => Body::Data(data.to_vec(), self.stat(stat)),
            Answer::Children(names, stat) => Body::Children(names, self.stat(stat)),
            Answer::Acl(acl, stat) => Body::Acl(access(&acl), self.stat(stat)),
            Answer::Refused(error) => return Err((0, error.code())),
            Answer::Paths(_) => panic!("the test never queries ephemerals"),
        }])
    }

    fn stat(&self, stat: Stat) -> RealStat {
        RealStat {
            czxid: stat.created.0 as i64,
            mzxid: stat.changed.0 as i64,
            ctime: 0,
            mtime: 0,
            version: stat.version,
            cversion: stat.children_version,
            aversion: stat.acl_version,
            ephemeral_owner: stat.owner.map_or(0, |owner| self.owners[&owner]),
            data_length: stat.data_length as i32,
            num_children: stat.children as i32,
            pzxid: stat.children_changed.0 as i64,
        }
    }

    /// Opens `count` sessions that create ephemeral nodes and then go silent. ZooKeeper expires the sessions
    /// by timeout, and our tree by `Expire` commands. Both must then have deleted the nodes.
    pub(crate) fn expire(&mut self, count: usize) {
        let silent: Vec<Pair> = (0..count).map(|_| self.open(false, SHORT_MS)).collect();
        for (at, pair) in silent.into_iter().enumerate() {
            let node = Create {
                path: format!("/t/{at}-"),
                data: Vec::new().into(),
                acl: Grant::open(),
                lifetime: Lifetime::Ephemeral,
                sequential: true,
            };
            let kept = std::mem::replace(&mut self.sessions[0], pair);
            self.all(0, vec![Asked::Write(Operations::One(Operation::Create(node)))]);
            // This drops the connection without closing its session.
            self.sessions[0] = kept;
        }
        let deadline = Instant::now() + Duration::from_secs(60);
        let names = |both: &mut Both<'_>| {
            let asked = [Request::GetChildren { path: "/t".to_owned(), watch: false, with_stat: false }];
            match both.sessions[0].client.ask(&asked).remove(0).1 {
                Some(Body::Names(names)) => names.len(),
                other => panic!("{other:?}"),
            }
        };
        while names(self) > 0 {
            assert!(Instant::now() < deadline, "ZooKeeper did not expire the sessions within 60 s");
        }
        let watched: Vec<_> = self.tree.sessions().map(|(id, session)| (id, session.touches)).collect();
        self.apply(&Command::Lead { reign: 1, leader: NodeId(0) });
        for (session, touches) in watched.into_iter().skip(SESSIONS) {
            assert_eq!(self.apply(&Command::Expire { session, reign: 1, touches, at_ms: 0 }), Output::Done);
        }
        assert_eq!(self.tree.children("/t").count(), 0);
        self.tree.check_invariants();
    }
}

/// The results of an operation or a multi, or the index and error code of the operation that failed.
type Shown = Result<Vec<Body>, (u32, i32)>;

fn shown(reply: Reply, body: Option<Body>) -> Shown {
    match body {
        Some(Body::Parts(parts)) => {
            let reason =
                parts.iter().position(|part| matches!(part, Part::Refused(code) if ![0, -2].contains(code)));
            if let Some(at) = reason {
                let Part::Refused(code) = parts[at] else { unreachable!("just found") };
                return Err((at as u32, code));
            }
            let done = |part| match part {
                Part::Done(_, body) => body,
                Part::Refused(code) => {
                    panic!("an operation was rolled back with code {code}, but none failed")
                }
            };
            Ok(parts.into_iter().map(done).map(path_alone).collect())
        }
        Some(body) => Ok(vec![body]),
        None => Err((0, reply.error)),
    }
}

/// The path that the request addresses.
fn subject(asked: &Asked) -> &str {
    match asked {
        Asked::Read(Query::Exists(path) | Query::Data(path) | Query::Children(path) | Query::Acl(path))
        | Asked::Write(Operations::One(
            Operation::Create(Create { path, .. })
            | Operation::Delete { path, .. }
            | Operation::Set { path, .. }
            | Operation::SetAcl { path, .. }
            | Operation::Check { path, .. },
        )) => path,
        Asked::Read(Query::Ephemerals(..)) | Asked::Write(Operations::Many(_)) => "/",
    }
}

/// Drops the `Stat` from the result of a creation. Within a multi, ZooKeeper returns it for some kinds of
/// node only.
fn path_alone(body: Body) -> Body {
    match body {
        Body::Created(path, _) => Body::Path(path),
        body => body,
    }
}

fn request(asked: &Asked) -> Request {
    match asked {
        Asked::Write(Operations::One(one)) => operation(one),
        Asked::Write(Operations::Many(all)) => Request::Multi(all.iter().map(operation).collect()),
        Asked::Read(Query::Exists(path)) => Request::Exists { path: path.clone(), watch: false },
        Asked::Read(Query::Data(path)) => Request::GetData { path: path.clone(), watch: false },
        Asked::Read(Query::Children(path)) => {
            Request::GetChildren { path: path.clone(), watch: false, with_stat: true }
        }
        Asked::Read(Query::Acl(path)) => Request::GetAcl { path: path.clone() },
        Asked::Read(Query::Ephemerals(..)) => panic!("the test never queries ephemerals"),
    }
}

fn operation(operation: &Operation) -> Request {
    let any = |expected: &Option<i32>| expected.unwrap_or(-1);
    match operation {
        Operation::Create(Create { path, data, acl, lifetime, sequential }) => {
            let (mode, ttl_ms) = match (lifetime, sequential) {
                (Lifetime::Persistent, false) => (0, 0),
                (Lifetime::Ephemeral, false) => (1, 0),
                (Lifetime::Persistent, true) => (2, 0),
                (Lifetime::Ephemeral, true) => (3, 0),
                (Lifetime::Container, _) => (4, 0),
                (Lifetime::Ttl(ms), false) => (5, *ms as i64),
                (Lifetime::Ttl(ms), true) => (6, *ms as i64),
            };
            let (path, data, acl) = (path.clone(), data.to_vec(), access(acl));
            Request::Create(Creation { path, data, acl, mode, ttl_ms, with_stat: true })
        }
        Operation::Delete { path, expected } => {
            Request::Delete { path: path.clone(), version: any(expected) }
        }
        Operation::Set { path, data, expected } => {
            Request::SetData { path: path.clone(), data: data.to_vec(), version: any(expected) }
        }
        Operation::SetAcl { path, acl, expected } => {
            Request::SetAcl { path: path.clone(), acl: access(acl), version: any(expected) }
        }
        Operation::Check { path, expected } => Request::Check { path: path.clone(), version: any(expected) },
    }
}

pub(crate) fn access(acl: &Acl) -> Vec<Access> {
    let line = |grant: &Grant| {
        let (scheme, id) = match &grant.to {
            Holder::Anyone => ("world", "anyone"),
            Holder::Digest(id) => ("digest", id.as_str()),
            Holder::Caller => ("auth", ""),
        };
        Access { permissions: grant.permissions.0.into(), scheme: scheme.to_owned(), id: id.to_owned() }
    };
    acl.iter().map(line).collect()
}
