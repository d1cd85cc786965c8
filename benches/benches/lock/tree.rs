//! The cost of writes, child listings and snapshots, on small and large trees of znodes.

use crate::timing::each;
use criterion::{BenchmarkId, Criterion};
use quorate_benches::clock::timed;
use quorate_benches::rounding::rounded;
use quorate_core::lock::{
    Caller, Command, Create, Grant, Lifetime, Operation, Operations, Output, Query, ReadRequest, SessionId,
    Tree,
};
use quorate_machine::Replicated;
use std::hint::black_box;

/// The number of children per parent node.
const CHILDREN: u64 = 100;

/// The size of each node's data, in bytes.
const DATA: usize = 16;

pub(crate) fn writes(criterion: &mut Criterion) {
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

pub(crate) fn summary() {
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
        let set = each(100_000, |at| log.set(folder(at)));
        let request = ReadRequest { query: Query::Children("/000001".to_owned()), identities: Vec::new() };
        let list = each(10_000, |_| {
            black_box(log.tree.query(&request));
        });

        let (view, snapshot) = timed(|| log.tree.view());
        // The most expensive write is a create that splits a page of the tree's copy-on-write map.
        let mut write = |at| match at % 2 {
            0 => log.set(folder(at)),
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
}

/// Runs `make`, and returns its result and the bytes that it left allocated.
fn retained<T>(make: impl FnOnce() -> T) -> (T, i64) {
    let mut made = None;
    let info = allocation_counter::measure(|| made = Some(make()));
    (made.expect("expected the closure to have run"), info.bytes_current)
}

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
        let data = vec![7; DATA].into();
        let acl = Grant::open();
        let lifetime = Lifetime::Persistent;
        self.write(Operation::Create(Create { path, data, acl, lifetime, sequential: false }))
    }

    /// Replaces the data of a parent node.
    fn set(&mut self, folder: u64) {
        let path = format!("/{folder:06}");
        let data = vec![8; DATA].into();
        self.apply(&self.write(Operation::Set { path, data, expected: None }));
    }

    /// Creates a node and deletes it.
    fn create_and_delete(&mut self, folder: u64) {
        let path = format!("/{folder:06}/x");
        self.apply(&self.create(path.clone()));
        let delete = Operation::Delete { path, expected: None };
        black_box(self.apply(&self.write(delete)));
    }
}
