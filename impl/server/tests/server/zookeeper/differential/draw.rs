//! Random requests on a small tree, so that they meet each other.

use fastrand::Rng;
use quorate_server_fixtures::client::{Answer, acl};
use quorate_wire::zookeeper::{Access, Input, Operation, Response, frame, opcode};
use std::fmt;

/// Credentials, with their digests.
pub(super) const ALICE: (&str, &str) = ("alice:one", "alice:Cuk7ajo4ciREnCr0kLoqUur5dbU=");
pub(super) const BOB: (&str, &str) = ("bob:two:é", "bob:LzJ8I/ZEExb3DVfx4W0lEl/DnZw=");

const ODD_PATHS: [&str; 21] = [
    "/",
    "/",
    "/zookeeper",
    "/zookeeper/config",
    "/zookeeper/quota",
    "/zookeeper/a",
    "a",
    "a/b",
    "/a/",
    "//",
    "//a",
    "/a//b",
    "/.",
    "/a/..",
    "/a/...",
    "/a\0",
    "/x/y\0",
    "/a/\u{1}",
    "/a/\u{e000}",
    "/é",
    " ",
];

const HOLDERS: [(&str, &str); 10] = [
    ("world", "anyone"),
    ("world", "anyone"),
    ("digest", ALICE.1),
    ("digest", BOB.1),
    ("auth", ""),
    ("auth", "ignored"),
    ("ip", "127.0.0.1"),
    ("ip", "127.9.0.0/8"),
    ("ip", "10.0.0.0/8"),
    ("ip", "1.2.3.4/0"),
];

const ODD_HOLDERS: [(&str, &str); 14] = [
    ("world", "bob"),
    ("digest", "alice"),
    ("digest", "alice:"),
    ("digest", "a:b:"),
    ("digest", "a:b:c"),
    ("digest", ":b"),
    ("ip", "1.2.3"),
    ("ip", "1.2.3.256"),
    ("ip", "1.2.3.4/33"),
    ("ip", "::1/129"),
    ("sasl", "alice"),
    ("x509", "CN=alice"),
    ("super", ""),
    ("", ""),
];

const DAY_MS: i64 = 86_400_000;

/// A request as it is sent. It may be malformed.
#[derive(Clone)]
pub(super) struct Request {
    pub(super) code: i32,
    pub(super) body: Vec<u8>,
}

impl Request {
    pub(super) fn of(operation: Operation<'_>) -> Request {
        Request { code: operation.opcode(), body: frame(&operation).split_off(4) }
    }

    pub(super) fn operation(&self) -> Option<Operation<'_>> {
        Operation::decode(self.code, Input::new(&self.body)).ok()
    }
}

impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.operation() {
            Some(operation) => write!(f, "{operation:?}"),
            None => write!(f, "opcode {}: {}", self.code, self.body.escape_ascii()),
        }
    }
}

/// The one class of watch that a session sets on a path.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum WatchClass {
    OneTime,
    Persistent,
    Recursive,
}

fn class_of(session: usize, path: &str) -> WatchClass {
    match (path.bytes().map(usize::from).sum::<usize>() + session) % 5 {
        0 => WatchClass::Persistent,
        1 => WatchClass::Recursive,
        _ => WatchClass::OneTime,
    }
}

pub(super) struct Draw {
    random: Rng,
    /// Paths that were created, and not found missing since.
    known: Vec<String>,
}

impl Draw {
    pub(super) fn new(seed: u64) -> Draw {
        Draw { random: Rng::with_seed(seed), known: Vec::new() }
    }

    pub(super) fn below(&mut self, end: usize) -> usize {
        self.random.usize(..end)
    }

    fn pick<T: Clone>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())].clone()
    }

    /// Keeps track of the nodes that exist.
    pub(super) fn learn(&mut self, request: &Request, answer: &Answer) {
        match (request.operation(), answer.error()) {
            (Some(Operation::Delete { path, .. }), 0 | -101)
            | (Some(Operation::SetData { path, .. }), -101) => {
                self.known.retain(|known| known != path);
            }
            (Some(Operation::Create { .. } | Operation::Multi(_)), 0) => {
                self.learn_created(&answer.response())
            }
            _ => {}
        }
    }

    fn learn_created(&mut self, response: &Response<'_>) {
        match response {
            Response::Path(path) | Response::Created(path, _) => self.known.push((*path).to_owned()),
            Response::Multi(results) => {
                results.iter().flatten().for_each(|(_, part)| self.learn_created(part))
            }
            _ => {}
        }
    }

    /// Mostly one of few short paths, or a node that was created lately.
    fn path(&mut self) -> String {
        match self.below(20) {
            0 | 1 => self.pick(&ODD_PATHS).to_owned(),
            2..10 if !self.known.is_empty() => {
                let reach = self.pick(&[5, 20, usize::MAX]).min(self.known.len());
                self.known[self.known.len() - 1 - self.random.usize(..reach)].clone()
            }
            _ => (0..self.pick(&[1, 1, 2, 2, 3])).map(|_| self.pick(&["/a", "/b", "/c"])).collect(),
        }
    }

    pub(super) fn watched_paths(&mut self, session: usize, class: WatchClass) -> Vec<String> {
        (0..self.below(10)).map(|_| self.path()).filter(|path| class_of(session, path) == class).collect()
    }

    fn data(&mut self) -> Option<&'static [u8]> {
        self.pick(&[None, Some(&b""[..]), Some(b"x"), Some(b"\0\xff"), Some(&[7; 300])])
    }

    fn version(&mut self) -> i32 {
        self.pick(&[-1, -1, -1, -1, -1, -1, 0, 0, 1, -2])
    }

    fn acl(&mut self, percent_open: usize) -> Vec<Access> {
        if self.below(100) < percent_open {
            return acl(31, "world", "anyone");
        }
        let length = self.pick(&[0, 1, 1, 2, 2, 3, 4]);
        let entry = |_| {
            let (scheme, id) = if self.below(6) == 0 { self.pick(&ODD_HOLDERS) } else { self.pick(&HOLDERS) };
            let permissions = [31, self.random.i32(0..32), self.random.i32(0..256)];
            acl(self.pick(&permissions), scheme, id)
        };
        (0..length).flat_map(entry).collect()
    }

    fn create<'a>(&mut self, path: &'a str, is_in_multi: bool) -> Operation<'a> {
        let (opcode, mut mode) = match self.below(20) {
            0..14 => (self.pick(&[opcode::CREATE, opcode::CREATE2]), self.pick(&[0, 0, 0, 0, 0, 1, 1, 2, 3])),
            14 | 15 => (opcode::CREATE_CONTAINER, 4),
            16 | 17 => (opcode::CREATE_TTL, self.pick(&[5, 5, 6])),
            _ => (self.pick(&[1, 15, 19, 21]), self.random.i32(-1..8)),
        };
        if is_in_multi && opcode != opcode::CREATE_TTL && matches!(mode, 5 | 6) {
            mode = 4;
        }
        let mut ttl_ms = self.pick(&[DAY_MS, DAY_MS, DAY_MS, DAY_MS, (1 << 40) - 1, 1 << 40, 0, -1]);
        if !matches!(mode, 5 | 6) {
            ttl_ms = ttl_ms.abs();
        }
        Operation::Create { opcode, path, data: self.data(), acl: self.acl(75), mode, ttl_ms }
    }

    /// A path for a write: also a child of any path, or the empty one.
    fn written_path(&mut self) -> String {
        match self.below(100) {
            0 => String::new(),
            1 => "/a/\u{1f600}".to_owned(),
            2..10 => self.path() + self.pick(&["/a", "/a", "/"]),
            _ => self.path(),
        }
    }

    fn write<'a>(&mut self, path: &'a str, is_in_multi: bool) -> Operation<'a> {
        match self.below(if is_in_multi { 11 } else { 10 }) {
            0..4 => self.create(path, is_in_multi),
            4..8 => Operation::Delete { path, version: self.version() },
            8 | 9 => Operation::SetData { path, data: self.data(), version: self.version() },
            _ => Operation::Check { path, version: self.version() },
        }
    }

    /// Independent random operations rarely succeed together, so some multis work on one new node.
    fn multi(&mut self) -> Request {
        let (paths, child) =
            ((0..self.below(4)).map(|_| self.written_path()).collect::<Vec<_>>(), self.path() + "/m");
        let mut operations: Vec<Operation<'_>> = paths.iter().map(|path| self.write(path, true)).collect();
        if self.below(2) == 0 {
            let set = Operation::SetData { path: &child, data: self.data(), version: 0 };
            let life = [self.create(&child, true), set, Operation::Delete { path: &child, version: 1 }];
            operations.truncate(1);
            operations.splice(0..0, life.into_iter().take(1 + self.below(3)));
        }
        if self.below(50) == 0 {
            operations.push(self.pick(&[
                Operation::GetAcl("/"),
                Operation::Ping,
                Operation::Multi(Vec::new()),
            ]));
        }
        Request::of(Operation::Multi(operations))
    }

    fn multi_read(&mut self) -> Request {
        let paths: Vec<String> = (0..self.below(5)).map(|_| self.path()).collect();
        let read = |path| match self.below(40) {
            0 => Operation::Check { path, version: -1 },
            1..20 => Operation::GetData { path, watch: self.random.bool() },
            _ => Operation::GetChildren { path, watch: self.random.bool(), with_stat: false },
        };
        Request::of(Operation::MultiRead(paths.iter().map(String::as_str).map(read).collect()))
    }

    fn read<'a>(&mut self, path: &'a str, class: WatchClass) -> Operation<'a> {
        let watch = class == WatchClass::OneTime && self.below(3) > 0;
        match self.below(12) {
            0..3 => Operation::Exists { path, watch },
            3..6 => Operation::GetData { path, watch },
            6..9 => Operation::GetChildren { path, watch, with_stat: self.random.bool() },
            9 | 10 => Operation::GetAcl(path),
            _ => self.pick(&[Operation::GetAllChildrenNumber(path), Operation::GetEphemerals(path)]),
        }
    }

    fn watch<'a>(&mut self, path: &'a str, class: WatchClass) -> Operation<'a> {
        let kind = if class == WatchClass::OneTime { self.pick(&[1, 2, 2, 3, 3, 0, 9]) } else { 3 };
        match (self.below(20), class) {
            (0, _) => Operation::AddWatch { path, mode: self.pick(&[-1, 2]) },
            (1..12, WatchClass::Persistent) => Operation::AddWatch { path, mode: 0 },
            (1..12, WatchClass::Recursive) => Operation::AddWatch { path, mode: 1 },
            _ if !path.starts_with('/') => Operation::RemoveWatches { path, kind },
            _ => {
                self.pick(&[Operation::CheckWatches { path, kind }, Operation::RemoveWatches { path, kind }])
            }
        }
    }

    fn rare<'a>(&mut self, path: &'a str) -> Operation<'a> {
        let credentials =
            Some(self.pick(&[ALICE.0, BOB.0, "alice:wrong", "super:wrong", "nocolon", ""]).as_bytes());
        self.pick(&[
            Operation::Auth { scheme: "digest", credentials },
            Operation::Auth { scheme: "ip", credentials },
            Operation::Sasl(Some(b"")),
            Operation::WhoAmI,
            Operation::Ping,
            Operation::Sync(path),
            Operation::GetEphemerals(""),
            Operation::Reconfig { joining: "", leaving: "1", members: "", version: -1 },
            Operation::DeleteContainer(path),
            Operation::Check { path, version: i32::MAX },
        ])
    }

    pub(super) fn request(&mut self, session: usize) -> Request {
        let (path, written) = (self.path(), self.written_path());
        let class = class_of(session, &path);
        let mut request = match self.below(100) {
            0..36 => Request::of(self.write(&written, false)),
            36..42 => {
                Request::of(Operation::SetAcl { path: &written, acl: self.acl(60), version: self.version() })
            }
            42..52 => self.multi(),
            52..55 => self.multi_read(),
            55..85 => Request::of(self.read(&path, class)),
            85..95 => Request::of(self.watch(&path, class)),
            _ => return Request::of(self.rare(&path)),
        };
        if self.below(60) == 0 {
            request.body.truncate(self.random.usize(..request.body.len()));
        }
        request
    }

    /// A request after which the server closes the connection.
    pub(super) fn fatal(&mut self) -> Request {
        let code = self.pick(&[0, 10, 23, 99, 108, -1, i32::MIN]);
        Request::of(self.pick(&[
            Operation::Unknown(code),
            Operation::Auth { scheme: "unknown", credentials: Some(b"") },
            Operation::Auth { scheme: "digest", credentials: None },
        ]))
    }
}
