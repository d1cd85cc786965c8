//! Turns choices into commands. Most arguments fit the model's state, so that runs get far. The others are stale, malformed, or next to
//! a threshold.

use crate::lock::model::{DEFAULT_LIMITS, Model};
use crate::runner::Draw;
use quorate_core::lock::{
    Acl, Caller, Command, Create, Data, Demand, EXCLUSIVE, Entry, Grant, Holder, Lifetime, Limits,
    LockRequest, Operation, Operations, Permissions, Query, SessionId, Zxid,
};
use quorate_machine::NodeId;

pub const IDENTITIES: [&str; 3] = ["ann:1", "bob:2", "ann:3"];

/// Three locks, each with its usual capacity: a mutex, a semaphore and a read/write lock.
const LOCKS: [(&str, u32); 3] = [("mutex", 1), ("pool", 3), ("rw", EXCLUSIVE)];

/// Names at the edges of the forbidden ranges, on both sides.
const ODD_NAMES: [&str; 18] = [
    "", ".", "..", "...", "a/", "/a", "\0", "\u{1f}", " ", "~", "\u{7f}", "\u{9f}", "\u{a0}", "\u{e000}",
    "\u{f8ff}", "\u{f900}", "\u{ffef}", "\u{fff0}",
];

/// The relative frequencies of writes and of lock requests in one run.
#[derive(Clone, Copy, Debug)]
pub struct Mix {
    pub writes: usize,
    pub locks: usize,
}

impl Mix {
    pub fn draw(draw: &mut Draw<'_>) -> Mix {
        let (writes, locks) = draw.pick(&[(5, 5), (10, 0), (0, 10)]);
        Mix { writes, locks }
    }
}

type Maker<G> = fn(&mut G) -> Entry;

pub struct Generator<'a, 'd> {
    pub draw: &'a mut Draw<'d>,
    pub model: &'a Model,
}

// Entries and sessions.
impl Generator<'_, '_> {
    pub fn entry(&mut self, mix: Mix) -> Entry {
        let opens = if self.model.sessions.len() < 4 { 40 } else { 2 };
        let makers: [(usize, Maker<Self>); 11] = [
            (opens, |this| Entry::Tree(this.open())),
            (mix.writes * 8, |this| {
                let (caller, at_ms) = (this.caller(), this.time_ms());
                Entry::Tree(Command::Write { caller, at_ms, operations: this.operations() })
            }),
            (mix.locks * 6, |this| {
                let (caller, name) = (this.caller(), this.lock_name());
                Entry::Lock { request: this.lock_request(caller.session, &name), caller, name }
            }),
            (mix.locks, Self::guarded),
            (mix.locks, Self::elapsed),
            (mix.writes, Self::reap),
            (2 + mix.locks / 2, Self::expire),
            (2, |this| Entry::Tree(Command::Close { session: this.session() })),
            (3, Self::attach),
            (5, Self::lead),
            (4, Self::limit),
        ];
        self.draw.weighted(&makers)(self)
    }

    pub fn timeout_ms(&mut self) -> u32 {
        self.draw.pick(&[1_000, 999, 1_001, 250, 1, 0, 1_777, 3_100, u32::MAX])
    }

    fn open(&mut self) -> Command {
        Command::Open { timeout_ms: self.timeout_ms(), password: [self.draw.below(4) as u8; 16] }
    }

    fn attach(&mut self) -> Entry {
        let session = self.session();
        Entry::Tree(Command::Attach { session, password: self.password(session) })
    }

    /// The session's password, in which one byte may be wrong.
    pub fn password(&mut self, session: SessionId) -> [u8; 16] {
        let mut password = self.model.sessions.get(&session).map_or([0; 16], |open| open.password);
        password[self.draw.pick(&[0, 7, 15])] ^= u8::from(self.draw.one_in(5));
        password
    }

    fn expire(&mut self) -> Entry {
        let session = self.session();
        let touches = self.model.sessions.get(&session).map_or(0, |open| open.touches);
        let (term, touches) = (self.mostly(self.model.term), self.mostly(touches));
        Entry::Tree(Command::Expire { session, term, touches, at_ms: self.time_ms() })
    }

    fn lead(&mut self) -> Entry {
        let term = (self.model.term + self.draw.pick(&[2, 2, 8, 1, 0])).saturating_sub(1);
        Entry::Tree(Command::Lead { term, leader: NodeId(self.draw.pick(&[0, 0, 1, 2])) })
    }

    /// The default limits, of which about two are replaced by values that the run is about to cross.
    fn limit(&mut self) -> Entry {
        let mut limits = DEFAULT_LIMITS;
        let (model, draw) = (self.model, &mut *self.draw);
        let Limits { path_bytes, data_bytes, nodes, sessions, ephemerals, answer_bytes } = &mut limits;
        let used = draw.pick(&[model.nodes.len(), model.uses()]);
        for (limit, least, range) in [
            (path_bytes, 2, 14),
            (data_bytes, 7, 16),
            (nodes, used.saturating_sub(1), 4),
            (sessions, model.sessions.len().saturating_sub(1), 3),
            (ephemerals, 0, 4),
            (answer_bytes, 0, 24),
        ] {
            if draw.one_in(4) {
                *limit = (least + draw.below(range)) as u32;
            }
        }
        Entry::Tree(Command::Limit(limits))
    }

    /// Mostly an open session, and otherwise any id that may have been one.
    pub fn session(&mut self) -> SessionId {
        let open = self.draw.among(self.model.sessions.keys().copied()).filter(|_| !self.draw.one_in(24));
        open.unwrap_or_else(|| SessionId(self.zxid().0))
    }

    fn caller(&mut self) -> Caller {
        let session = self.session();
        self.caller_of(session)
    }

    fn caller_of(&mut self, session: SessionId) -> Caller {
        let own = self.model.sessions.get(&session).map_or(0, |open| open.connection);
        let connection = if self.draw.one_in(16) { self.draw.around(own.into()) as u32 } else { own };
        Caller { session, connection, identities: self.identities() }
    }

    pub fn identities(&mut self) -> Vec<String> {
        let set = self.draw.below(8);
        (0..3).filter(|at| set >> at & 1 == 1).map(|at| IDENTITIES[at].to_owned()).collect()
    }

    /// Any zxid up to the current one.
    pub fn zxid(&mut self) -> Zxid {
        Zxid(self.model.zxid.0 - self.draw.below(self.model.zxid.0 as usize + 1) as u64)
    }

    /// Mostly the right value, and otherwise a neighbour.
    fn mostly(&mut self, right: u64) -> u64 {
        if self.draw.one_in(4) { self.draw.around(right) } else { right }
    }

    /// A clock that advances with the log. It is skewed, so it also runs backwards, and is sometimes absurd.
    pub fn time_ms(&mut self) -> u64 {
        let now_ms = 1_700_000_000_123 + 37 * self.model.zxid.0 + self.draw.below(32) as u64 * 13;
        self.draw.weighted(&[(28, now_ms), (2, now_ms + 70_001), (1, 0), (1, u64::MAX)])
    }

    /// Mostly a time next to one of the deadlines.
    fn time_near(&mut self, deadlines_ms: Vec<u64>) -> u64 {
        match self.draw.among(deadlines_ms).filter(|_| !self.draw.one_in(4)) {
            Some(deadline_ms) => self.draw.around(deadline_ms),
            None => self.time_ms(),
        }
    }
}

// Nodes.
impl Generator<'_, '_> {
    fn reap(&mut self) -> Entry {
        let nodes = self.model.nodes.iter();
        let mortal =
            nodes.filter(|(_, node)| matches!(node.lifetime, Lifetime::Container | Lifetime::Ttl(_)));
        let path = self.draw.among(mortal).filter(|_| !self.draw.one_in(6)).map(|(path, _)| path.clone());
        let path = path.unwrap_or_else(|| self.path());
        let deadline_ms = self.model.nodes.get(&path).and_then(|node| match node.lifetime {
            Lifetime::Ttl(ms) => Some(node.stat.changed_ms.saturating_add(ms)),
            _ => None,
        });
        Entry::Tree(Command::Reap { at_ms: self.time_near(Vec::from_iter(deadline_ms)), path })
    }

    /// Mostly the path of a node.
    pub fn path(&mut self) -> String {
        match self.draw.below(12) {
            0..=8 => self.draw.among(self.model.nodes.keys().skip(1)).map_or("/", String::as_str).to_owned(),
            9 => "/".to_owned(),
            _ => self.new_path(),
        }
    }

    /// Mostly a path at which a node can be created.
    pub fn new_path(&mut self) -> String {
        let parent =
            self.draw.among(self.model.nodes.keys()).filter(|path| *path != "/" && !self.draw.one_in(4));
        let parent = parent.map_or("", String::as_str);
        match self.draw.below(32) {
            0..=26 => format!("{parent}/{}", self.draw.pick(&["a", "b", "a-", "ab"])),
            27 => format!("{parent}/missing/a"),
            28 => self.draw.pick(&["", "a", "a/b", "/"]).to_owned(),
            29 => {
                format!("/{}", "p".repeat(self.draw.around(self.model.limits.path_bytes.into()) as usize - 1))
            }
            _ => format!("{parent}/{}", self.draw.pick(&ODD_NAMES)),
        }
    }

    fn data(&mut self) -> Data {
        let limit = self.model.limits.data_bytes;
        let length = if limit < 100 && self.draw.one_in(2) {
            self.draw.around(limit.into())
        } else {
            self.draw.below(4) as u64
        };
        vec![self.model.zxid.0 as u8; length as usize].into()
    }

    fn acl(&mut self) -> Acl {
        if !self.draw.one_in(3) {
            return Grant::open();
        }
        let length = self.draw.weighted(&[(5, 1), (6, 2), (4, 3), (1, 0)]);
        (0..length).map(|_| self.grant()).collect()
    }

    fn grant(&mut self) -> Grant {
        let to = match self.draw.below(24) {
            0..=7 => Holder::Anyone,
            8..=17 => Holder::Digest(self.draw.pick(&IDENTITIES).to_owned()),
            18..=22 => Holder::Caller,
            _ => Holder::Digest(self.draw.pick(&["ann", "ann:1:2", ":"]).to_owned()),
        };
        let (bit, any) = (1 << self.draw.below(5), self.draw.below(32) as u8);
        Grant { to, permissions: Permissions(self.draw.pick(&[31, 31 ^ bit, bit, any])) }
    }

    fn create(&mut self) -> Operation {
        let ttl_ms = self.draw.pick(&[45, 1, 313, 70_000, (1 << 40) - 1, 1 << 40, 0]);
        let lifetime = self.draw.weighted(&[
            (3, Lifetime::Persistent),
            (4, Lifetime::Ephemeral),
            (2, Lifetime::Container),
            (2, Lifetime::Ttl(ttl_ms)),
        ]);
        let (path, sequential) = (self.new_path(), self.draw.one_in(4));
        Operation::Create(Create { path, data: self.data(), acl: self.acl(), lifetime, sequential })
    }

    fn operation(&mut self) -> Operation {
        let kind = self.draw.below(12);
        if kind < 5 {
            return self.create();
        }
        let path = self.path();
        let stat = self.model.nodes.get(&path).map(|node| node.stat).unwrap_or_default();
        let versions =
            [(8, None), (3, Some(stat.version)), (2, Some(stat.acl_version)), (1, Some(-1)), (1, Some(1))];
        let expected = self.draw.weighted(&versions);
        match kind {
            5..=7 => Operation::Delete { path, expected },
            8..=9 => Operation::Set { path, data: self.data(), expected },
            10 => Operation::SetAcl { path, acl: self.acl(), expected },
            _ => Operation::Check { path, expected },
        }
    }

    /// One operation or several. Each of several fits the state after those before it, and a last one may force a rollback.
    pub fn operations(&mut self) -> Operations {
        if !self.draw.one_in(3) {
            return Operations::One(self.operation());
        }
        let (mut model, mut all) = (self.model.clone(), Vec::new());
        let (length, is_doomed) = (self.draw.below(5), self.draw.one_in(3));
        for _ in 0..length {
            let mut generator = Generator { draw: self.draw, model: &model };
            let (operation, caller) = (generator.operation(), generator.caller());
            all.push(operation.clone());
            model.apply(&Entry::Tree(Command::Write {
                caller,
                at_ms: 0,
                operations: Operations::One(operation),
            }));
        }
        all.extend(is_doomed.then(|| Operation::Check { path: "/missing".to_owned(), expected: None }));
        Operations::Many(all)
    }

    pub fn query(&mut self, session: SessionId) -> Query {
        match self.draw.below(6) {
            0 => Query::Exists(if self.draw.one_in(2) { self.new_path() } else { self.path() }),
            1 => Query::Data(self.path()),
            2 | 3 => Query::Children(self.path()),
            4 => Query::Acl(self.path()),
            _ => Query::Ephemerals(session, self.draw.pick(&["/", "", "/a", "/a/", "/b"]).to_owned()),
        }
    }
}

// Native locks.
impl Generator<'_, '_> {
    pub fn lock_name(&mut self) -> String {
        match self.draw.below(32) {
            0..=22 => self.draw.pick(&LOCKS).0.to_owned(),
            23..=30 => self.draw.among(self.model.locks.keys()).cloned().unwrap_or_default(),
            _ => "n".repeat(self.draw.around(self.model.limits.path_bytes.into()) as usize),
        }
    }

    pub fn lock_request(&mut self, session: SessionId, name: &str) -> LockRequest {
        let releases = if self.model.token(session, name).is_some() { 8 } else { 1 };
        match self.draw.weighted(&[(12, 0), (releases, 1), (2, 2)]) {
            0 => LockRequest::Acquire(self.demand(name)),
            1 => LockRequest::Release(self.token(session, name)),
            _ => LockRequest::Cancel,
        }
    }

    pub fn demand(&mut self, name: &str) -> Demand {
        let usual = LOCKS.iter().find(|(known, _)| *known == name).map_or(2, |(_, capacity)| *capacity);
        let capacity = self.draw.weighted(&[(29, usual), (2, 2), (1, 0)]);
        let shares =
            [(16, 1), (6, capacity), (8, capacity.div_ceil(2)), (1, 0), (1, capacity.saturating_add(1))];
        let (share, asked_ms) = (self.draw.weighted(&shares), self.time_ms());
        let deadline_ms = asked_ms.saturating_add(self.draw.pick(&[211, 1, 5_003]));
        let until_ms = self.draw.weighted(&[(8, None), (5, Some(deadline_ms)), (2, Some(0)), (1, Some(1))]);
        let delay_ms = self.draw.weighted(&[(6, 0), (2, 1), (5, 1_234), (2, 60_000), (1, 60_001)]);
        Demand { share, capacity, until_ms, delay_ms, asked_ms }
    }

    /// The session's token, a neighbour of it, another holder's token, or any zxid.
    pub fn token(&mut self, session: SessionId, name: &str) -> Zxid {
        let holders = self.model.locks.get(name).into_iter().flat_map(|lock| &lock.holders);
        let other = self.draw.among(holders).map_or_else(|| self.zxid(), |hold| hold.token);
        let own = self.model.token(session, name).unwrap_or(other);
        let near = Zxid(self.draw.around(own.0));
        self.draw.pick(&[own, own, near, other])
    }

    fn guarded(&mut self) -> Entry {
        let name = self.lock_name();
        let holders = self.model.locks.get(&name).into_iter().flat_map(|lock| &lock.holders);
        let holder = self.draw.among(holders).filter(|_| !self.draw.one_in(4));
        let session = holder.map_or_else(|| self.session(), |hold| hold.session);
        let (caller, token) = (self.caller_of(session), self.token(session, &name));
        Entry::Guarded { caller, name, token, at_ms: self.time_ms(), operations: self.operations() }
    }

    fn elapsed(&mut self) -> Entry {
        let name = self.lock_name();
        let mut deadlines_ms = Vec::new();
        if let Some(lock) = self.model.locks.get(&name) {
            deadlines_ms.extend(lock.queue.iter().filter_map(|wait| wait.demand.until_ms));
            let ends_ms = lock.delays.iter().map(|delay| delay.until_ms);
            deadlines_ms.extend(ends_ms.flat_map(|end_ms| [end_ms, end_ms, end_ms.saturating_sub(600_000)]));
        }
        Entry::Elapsed { at_ms: self.time_near(deadlines_ms), name }
    }
}
