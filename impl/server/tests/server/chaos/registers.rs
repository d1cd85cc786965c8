//! Clients that pipeline writes, conditional writes, reads and sequential creations, and the history that they record.
//!
//! Each round has registers of its own. That bounds the writes of unknown outcome, which the checker must try in every combination.

use super::Tally;
use super::session::Session;
use quorate::linear::{self, Completion, History, OperationId, Sequential};
use quorate_server_fixtures::client::{Answer, Client, PERSISTENT, create, get};
use quorate_server_fixtures::cluster::Cluster;
use quorate_wire::zookeeper::{Operation, Response};
use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::{Mutex, MutexGuard};

pub(super) const REGISTERS: usize = 4;

/// The parent of the sequential nodes. Each is named `WORKER-NUMBER-SEQUENCE`, where a worker's numbers rise.
pub(super) const QUEUE: &str = "/queue";

const MAX_PIPELINED: usize = 5;
const BAD_VERSION: i32 = -103;

/// The configurations that the checker may examine for one register.
const BUDGET: u64 = 5_000_000;

/// The version and the value of a register. No two writes have the same value.
type Contents = (i32, u64);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Request {
    Write { register: usize, value: u64, expected: Option<i32> },
    SyncedRead { register: usize },
}

/// The sequential specification. A response is the contents after the request, or `None` for a wrong version.
struct Registers;

impl Sequential for Registers {
    type State = Contents;
    type Operation = Request;
    type Response = Option<Contents>;
    type Key = usize;

    fn init(&self) -> Contents {
        (0, 0)
    }

    fn step(
        &self,
        state: &Contents,
        request: &Request,
        response: Option<&Option<Contents>>,
    ) -> impl IntoIterator<Item = Contents> {
        let result = match *request {
            Request::Write { expected: Some(version), .. } if version != state.0 => None,
            Request::Write { value, .. } => Some((state.0 + 1, value)),
            Request::SyncedRead { .. } => Some(*state),
        };
        response.is_none_or(|response| *response == result).then_some(result.unwrap_or(*state))
    }

    fn key(&self, request: &Request) -> Option<usize> {
        let (Request::Write { register, .. } | Request::SyncedRead { register }) = *request;
        Some(register)
    }
}

/// The registers of one round, and what the clients saw of them.
pub(super) struct Round {
    pub(super) paths: [String; REGISTERS],
    record: Mutex<Record>,
}

#[derive(Default)]
struct Record {
    history: History<Request, Option<Contents>>,
    /// The value that was seen at each version of each register, by any kind of request.
    values: BTreeMap<(usize, i32), u64>,
    /// The paths of the acknowledged sequential nodes.
    created: Vec<String>,
    acknowledged_writes: u64,
    plain_reads: u64,
}

impl Round {
    pub(super) fn create(cluster: &Cluster, number: usize) -> Round {
        let paths = std::array::from_fn(|register| format!("/register-{number}-{register}"));
        let mut client = Client::connect(cluster[0].zk_addr());
        for path in paths.iter().map(String::as_str).chain([QUEUE]) {
            client.ok(create(path, &[0; 8], PERSISTENT));
        }
        client.ok(Operation::CloseSession);
        Round { paths, record: Mutex::default() }
    }

    fn record(&self) -> MutexGuard<'_, Record> {
        self.record.lock().expect("no client has failed")
    }

    pub(super) fn acknowledged_writes(&self) -> u64 {
        self.record().acknowledged_writes
    }

    pub(super) fn created(&self) -> Vec<String> {
        self.record().created.clone()
    }

    /// Records what a register holds once all clients have stopped.
    pub(super) fn record_last_read(&self, register: usize, version: i32, data: Option<&[u8]>) {
        let history = &mut self.record().history;
        let id = history.invoke(u64::MAX, Request::SyncedRead { register });
        history.complete(id, Some((version, decode(data)))).unwrap();
    }

    pub(super) fn check_linearizability(&self) {
        let history = &self.record().history;
        let verdict = linear::check(&Registers, history, BUDGET);
        assert!(verdict.is_green(), "{}: {:?}", verdict.word(), verdict.explained(history));
    }

    pub(super) fn count(&self, tally: &mut Tally) {
        let record = self.record();
        let mut add = |name, count: usize| *tally.entry(name).or_default() += count as u64;
        add("sequential creations", record.created.len());
        add("plain reads", record.plain_reads as usize);
        for (_, operation) in record.history.operations() {
            let is_write = |is_conditional| matches!(operation.asked, Request::Write { expected, .. } if expected.is_some() == is_conditional);
            let response = operation.response().map(|(_, response)| response.is_some());
            add("unconditional writes", (is_write(false) && response == Some(true)).into());
            add("conditional writes", (is_write(true) && response == Some(true)).into());
            add("refused conditional writes", (response == Some(false)).into());
            add("synced reads", (!is_write(false) && !is_write(true) && response.is_some()).into());
            add("writes of unknown outcome", (operation.outcome == Completion::Unknown).into());
        }
    }
}

fn decode(data: Option<&[u8]>) -> u64 {
    u64::from_be_bytes(data.unwrap().try_into().unwrap())
}

/// A request that waits for its reply.
#[derive(Clone, Copy)]
enum Pending {
    Write {
        id: OperationId,
        register: usize,
        value: u64,
    },
    Sync,
    /// A read is in the history only if it follows a sync.
    Read {
        id: Option<OperationId>,
        register: usize,
    },
    Create,
}

pub(super) struct Worker {
    pub(super) session: Session,
    id: u64,
    /// The number of its requests so far.
    requests: u64,
    /// The newest version of each register that it has seen.
    seen: [i32; REGISTERS],
    pending: VecDeque<Pending>,
}

impl Worker {
    pub(super) fn new(id: usize, session: Session) -> Worker {
        Worker { session, id: id as u64, requests: 0, seen: [0; REGISTERS], pending: VecDeque::new() }
    }

    /// Reconnects, so that every server has clients, and so that this one sees the new registers.
    pub(super) fn begin_round(&mut self, server: usize) {
        self.seen = [0; REGISTERS];
        self.session.move_to(server);
        self.session.connect();
    }

    /// Ends only on a working connection. Its handshake has barred the requests of earlier ones, so none takes effect later.
    pub(super) fn work(&mut self, round: &Round, is_over: &AtomicBool) {
        loop {
            if self.session.rng.u8(..100) == 0 {
                let server = self.session.rng.u8(..).into();
                self.session.move_to(server);
            }
            self.session.connect();
            (0..self.session.rng.usize(1..=MAX_PIPELINED)).for_each(|_| self.send_any(round));
            if self.receive_all(round) && is_over.load(SeqCst) {
                return;
            }
        }
    }

    /// Reads every register after a sync, and does not wait for the replies.
    pub(super) fn send_synced_reads(&mut self, round: &Round) {
        (0..REGISTERS).for_each(|register| self.send_read(round, register, true));
        // A broken connection fails again when the replies are read.
        let _ = self.session.connect().flush();
    }

    fn send_any(&mut self, round: &Round) {
        self.requests += 1;
        let register = self.session.rng.usize(..REGISTERS);
        match self.session.rng.u8(..8) {
            0 | 1 => self.send_write(round, register, None),
            2 | 3 => self.send_write(round, register, Some(self.seen[register])),
            4 => self.send_read(round, register, true),
            5 | 6 => self.send_read(round, register, false),
            _ => {
                const SEQUENTIAL: i32 = 2;
                let prefix = format!("{QUEUE}/{}-{}-", self.id, self.requests);
                self.send(create(&prefix, b"", SEQUENTIAL), Pending::Create);
            }
        }
    }

    fn send_write(&mut self, round: &Round, register: usize, expected: Option<i32>) {
        let value = self.requests * 100 + self.id;
        let id = round.record().history.invoke(self.id, Request::Write { register, value, expected });
        let (path, data, version) = (&round.paths[register], value.to_be_bytes(), expected.unwrap_or(-1));
        self.send(
            Operation::SetData { path, data: Some(&data), version },
            Pending::Write { id, register, value },
        );
    }

    fn send_read(&mut self, round: &Round, register: usize, is_synced: bool) {
        let id = is_synced.then(|| round.record().history.invoke(self.id, Request::SyncedRead { register }));
        if is_synced {
            self.send(Operation::Sync("/"), Pending::Sync);
        }
        self.send(get(&round.paths[register]), Pending::Read { id, register });
    }

    fn send(&mut self, operation: Operation<'_>, pending: Pending) {
        self.session.connect().send(operation);
        self.pending.push_back(pending);
    }

    /// Records the outcome of every pending request. Returns false if the connection was lost.
    pub(super) fn receive_all(&mut self, round: &Round) -> bool {
        let mut is_connected = true;
        while let Some(pending) = self.pending.pop_front() {
            let answer = self.session.receive();
            is_connected &= answer.is_some();
            let mut record = round.record();
            match (answer, pending) {
                (Some(answer), _) => self.note(&mut record, pending, &answer),
                (None, Pending::Write { id, .. }) => record.history.unknown(id).unwrap(),
                (None, Pending::Read { id: Some(id), .. }) => record.history.failed(id).unwrap(),
                (None, _) => {}
            }
        }
        is_connected
    }

    fn note(&mut self, record: &mut Record, pending: Pending, answer: &Answer) {
        let (id, register, value, is_write) = match pending {
            Pending::Write { id, .. } if answer.error() == BAD_VERSION => {
                return record.history.complete(id, None).unwrap();
            }
            Pending::Write { id, register, value } => (Some(id), register, value, true),
            Pending::Read { id, register } => (id, register, decode(answer.data()), false),
            Pending::Sync => return assert_eq!(answer.error(), 0, "the error of a sync"),
            Pending::Create => {
                let Response::Created(path, _) = answer.response() else {
                    panic!("expected a path, got {answer:?}")
                };
                return record.created.push(path.to_owned());
            }
        };
        let (seen, version) = (self.seen[register], answer.stat().version);
        assert!(
            version >= seen + i32::from(is_write),
            "a session went back from version {seen} to {version}"
        );
        self.seen[register] = version;
        let first = *record.values.entry((register, version)).or_insert(value);
        assert_eq!(value, first, "version {version} of register {register} has two values");
        record.acknowledged_writes += u64::from(is_write);
        match id {
            Some(id) => record.history.complete(id, Some((version, value))).unwrap(),
            None => record.plain_reads += 1,
        }
    }
}
