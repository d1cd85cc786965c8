//! The cost of the lock service. Measures writes, child listings and snapshots on small and large trees, and
//! acquire-release cycles on one state machine and through three Paxos servers.
//!
//! `cargo bench --bench lock -- --brief` prints the throughput, p50 and p99 of hand-overs on the nodes that `quorated` runs.
//! `-- --summary` prints the tables of `docs/reference/performance.md`, including memory per node.
//! Otherwise criterion runs the benches, and `-- --test` runs each once.

use criterion::{BenchmarkId, Criterion, Throughput};
use quorate_benches::rounding::rounded;
use quorate_benches::shipped::{self, Report};
use quorate_benches::{applied::Applied, clock::timed, trio::Trio};
use quorate_benches::{node, overview};
use quorate_core::lock::{
    Caller, Command, Create, Demand, Entry, Grant, Lifetime, LockReply, LockRequest, Operation, Operations,
    Output, Query, ReadRequest, Service, ServiceOutput, SessionId, Tree, Zxid,
};
use quorate_machine::Replicated;
use std::hint::black_box;

/// The number of children per parent node.
const CHILDREN: u64 = 100;

/// The size of each node's data, in bytes.
const DATA: usize = 16;

/// The numbers of locks that are handed over at once, with their names.
const LOCKS: [(&str, usize); 2] = [("one lock", 1), ("64 locks", 64)];

/// The lock service's node tree, and the index of the next log entry to apply to it.
struct Log {
    tree: Tree,
    index: u64,
    session: SessionId,
}

impl Log {
    /// A tree of `nodes` nodes, created in scattered order.
    fn with(nodes: u64) -> Log {
        let mut log = Log { tree: Tree::default(), index: 0, session: SessionId(0) };
        let open = Command::Open { timeout_ms: 1, password: [0; 16] };
        let Output::Opened(session) = log.apply(&open) else { panic!("could not open a session") };
        log.session = session;
        let folders = nodes / CHILDREN;
        for folder in 0..folders {
            log.apply(&log.create(format!("/{folder:06}")));
        }
        for node in 0..nodes - folders {
            // The multiplier is coprime to the number of folders, so the nodes are spread over all folders.
            log.apply(&log.create(format!("/{:06}/{node:09}", node * 7_919 % folders)));
        }
        log
    }

    fn apply(&mut self, command: &Command) -> Output {
        self.index += 1;
        self.tree.apply(self.index - 1, command)
    }

    fn write(&self, operation: Operation) -> Command {
        let caller = Caller { session: self.session, connection: 0, identities: Vec::new() };
        Command::Write { caller, at_ms: 0, operations: Operations::One(operation) }
    }

    fn create(&self, path: String) -> Command {
        let (data, acl) = (vec![7; DATA].into(), Grant::open());
        let lifetime = Lifetime::Persistent;
        self.write(Operation::Create(Create { path, data, acl, lifetime, sequential: false }))
    }

    fn set(&self, folder: u64) -> Command {
        self.write(Operation::Set {
            path: format!("/{folder:06}"),
            data: vec![8; DATA].into(),
            expected: None,
        })
    }

    /// Creates a node and deletes it.
    fn create_and_delete(&mut self, folder: u64) {
        let path = format!("/{folder:06}/x");
        self.apply(&self.create(path.clone()));
        let delete = Operation::Delete { path, expected: None };
        black_box(self.apply(&self.write(delete)));
    }
}

/// The log entry for a session's request to a lock.
fn lock_entry(session: SessionId, lock: u32, request: LockRequest) -> Entry {
    let caller = Caller { session, connection: 0, identities: Vec::new() };
    Entry::Lock { caller, name: format!("lock-{lock}"), ask: request }
}

fn acquire() -> LockRequest {
    LockRequest::Acquire(Demand { share: 1, capacity: 1, until_ms: None, delay_ms: 0, asked_ms: 0 })
}

/// Nanoseconds per acquire-release cycle on one state machine, with `sessions` sessions competing for the
/// lock.
fn cycle_cost(sessions: u64, cycles: u64) -> f64 {
    let (mut service, mut index) = (Service::default(), 0);
    let mut apply = |entry: &Entry| {
        index += 1;
        service.apply(index - 1, entry)
    };
    for _ in 0..sessions {
        apply(&Entry::Tree(Command::Open { timeout_ms: 1, password: [0; 16] }));
    }
    let sessions: Vec<SessionId> = (1..=sessions).map(SessionId).collect();
    sessions.iter().for_each(|session| drop(apply(&lock_entry(*session, 0, acquire()))));
    // The first holder's fencing token is the zxid of its acquire request. Each later holder's token is the
    // zxid of the release that passed the lock on.
    let mut token = Zxid(sessions.len() as u64 + 1);
    let mut at = 2 * sessions.len() as u64;
    let is_contended = sessions.len() > 1;
    each(cycles, |cycle| {
        let session = sessions[cycle as usize % sessions.len()];
        assert_eq!(
            apply(&lock_entry(session, 0, LockRequest::Release(token))),
            ServiceOutput::Lock(LockReply::Free)
        );
        apply(&lock_entry(session, 0, acquire()));
        token = Zxid(if is_contended { at + 1 } else { at + 2 });
        at += 2;
    })
}

/// Acquire-release cycles per second on three servers that run in this thread. Each client has its own lock.
fn through_servers(clients: usize, cycles: usize) -> f64 {
    let mut trio = Applied::<Service>::start(clients);
    let mut sessions = vec![SessionId(0); clients];
    while trio.send(Entry::Tree(Command::Open { timeout_ms: 1, password: [0; 16] })).is_some() {}
    while sessions.contains(&SessionId(0)) {
        trio.exchange();
        for (client, output) in trio.host.answered.drain(..) {
            let ServiceOutput::Tree(Output::Opened(session)) = output else { panic!("{output:?}") };
            sessions[client as usize] = session;
        }
    }
    let (mut held, mut done) = (vec![None; clients], 0);
    let ((), time) = timed(|| {
        while done < cycles {
            let next = |client: u32| {
                let what = held[client as usize].map_or_else(acquire, LockRequest::Release);
                lock_entry(sessions[client as usize], client, what)
            };
            while trio.send_from(next).is_some() {}
            trio.exchange();
            for (client, output) in &trio.host.answered {
                held[*client as usize] = match output {
                    ServiceOutput::Lock(LockReply::Holds(token)) => Some(*token),
                    ServiceOutput::Lock(LockReply::Free) => None,
                    other => panic!("{other:?}"),
                };
                done += usize::from(held[*client as usize].is_none());
            }
        }
    });
    cycles as f64 / time.as_secs_f64()
}

/// Runs `make`, and returns its result and the bytes that it left allocated.
fn retained<T>(make: impl FnOnce() -> T) -> (T, i64) {
    let mut made = None;
    let info = allocation_counter::measure(|| made = Some(make()));
    (made.expect("expected the closure to have run"), info.bytes_current)
}

/// The mean nanoseconds per call over `count` calls of `run`.
fn each(count: u64, mut run: impl FnMut(u64)) -> f64 {
    let ((), time) = timed(|| (0..count).for_each(&mut run));
    time.as_secs_f64() * 1e9 / count as f64
}

/// Prints the throughput and the latency of hand-overs.
fn brief() {
    println!("Three nodes in one thread pass locks from holder to waiter, without a network or a disk.");
    println!("The latency is that of a round, in which each lock is handed over once.\n");
    shipped::table(hand_overs);
}

fn summary() {
    println!(
        "| nodes | create and delete | set | list {CHILDREN} children | snapshot | slowest of 1,000 writes after a snapshot | restore | memory per node, excluding path and data |"
    );
    println!("|--:|--:|--:|--:|--:|--:|--:|--:|");
    for nodes in [1_000, 1_000_000] {
        let (mut log, bytes) = retained(|| Log::with(nodes));
        let own: usize = log.tree.nodes().map(|(path, node)| path.as_str().len() + node.data.len()).sum();
        let folders = nodes / CHILDREN;
        let folder = |at: u64| at * 7_919 % folders;
        let create = each(100_000, |at| log.create_and_delete(folder(at)));
        let set = each(100_000, |at| drop(log.apply(&log.set(folder(at)))));
        let request = ReadRequest { query: Query::Children("/000001".to_owned()), identities: Vec::new() };
        let list = each(10_000, |_| drop(black_box(log.tree.query(&request))));
        let (view, snapshot) = timed(|| log.tree.view());
        // The most expensive write is a create that splits a page of the tree's copy-on-write map.
        let mut write = |at| match at % 2 {
            0 => drop(log.apply(&log.set(folder(at)))),
            _ => log.create_and_delete(folder(at)),
        };
        let slowest = (0..1_000).map(|at| timed(|| write(at)).1).max().unwrap_or_default();
        let chunks: Vec<_> = (0..Tree::chunks(&view)).map(|at| Tree::chunk(&view, at)).collect();
        let (restored, restore) = timed(|| Tree::restore(&chunks));
        assert_eq!(restored.as_ref(), Some(&view));
        let [create, set, list] = [create, set, list].map(rounded);
        println!(
            "| {nodes} | {create:.0} ns | {set:.0} ns | {list:.0} ns | {snapshot:.0?} | {slowest:.0?} | {restore:.0?} | {} B |",
            (bytes - own as i64) / nodes as i64
        );
    }
    println!("\n| acquire and release | |\n|--|--:|");
    println!("| uncontended, one state machine | {:.0} ns |", rounded(cycle_cost(1, 200_000)));
    println!("| 8 sessions contending, one state machine | {:.0} ns |", rounded(cycle_cost(8, 200_000)));
    for clients in [1, 64, 256] {
        let rate = rounded(through_servers(clients, 200_000));
        println!(
            "| clients with a lock each: {clients}, three servers in one thread | {rate:.0} per second |"
        );
    }
}

fn writes(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("lock/tree");
    for nodes in [1_000_u64, 100_000] {
        let mut log = Log::with(nodes);
        let folders = nodes / CHILDREN;
        let mut at = 0;
        group.bench_function(BenchmarkId::new("create-and-delete", nodes), |bencher| {
            bencher.iter(|| {
                at += 1;
                log.create_and_delete(at * 7_919 % folders);
            });
        });
        let request = ReadRequest { query: Query::Children("/000001".to_owned()), identities: Vec::new() };
        group.bench_function(BenchmarkId::new("children", nodes), |bencher| {
            bencher.iter(|| log.tree.query(&request));
        });
    }
    group.finish();
}

fn locks(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("lock/cycles");
    group.sample_size(10).throughput(Throughput::Elements(1_000));
    group.bench_function("one state machine, 8 sessions contending", |bencher| {
        bencher.iter(|| cycle_cost(8, 1_000));
    });
    group.bench_function("three servers, 64 clients", |bencher| bencher.iter(|| through_servers(64, 1_000)));
    group.finish();
}

/// ZooKeeper's recipe on the nodes that `quorated` runs.
fn hand_overs(report: &mut Report<'_>) {
    for (name, locks) in LOCKS {
        let mut cluster = node::Cluster::start();
        let mut round = node::hand_overs(&mut cluster, locks);
        shipped::measure(report, "lock", name, locks as u64, || round(&mut cluster));
    }
}

fn main() {
    if std::env::args().any(|argument| argument == "--brief") {
        return brief();
    }
    if std::env::args().any(|argument| argument == "--summary") {
        return summary();
    }
    overview::run(env!("CARGO_TARGET_TMPDIR"), "lock", |criterion| {
        hand_overs(&mut Report::Criterion(criterion));
        writes(criterion);
        locks(criterion);
    });
}
