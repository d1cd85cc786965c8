//! Storage under a live node, and on the real file system.

use super::simulated::Simulated;
use super::{identity, workload};
use crate::storage::{Identity, Storage, Tuning};
use quorate_core::lock::Lifetime;
use quorate_core::node::{
    ClientRequest, Config, ConnectRequest, Durable, Message, Node, Operation, Timer, Write,
};
use quorate_core::paxos::{self, TimerKind};
use quorate_machine::{Connection, Driver, NodeId, Output};
use std::fs;
use std::os::unix::fs::PermissionsExt;

const CLIENT: Connection = Connection { client: NodeId(100), number: 0 };

/// A cluster of one node, with one session.
struct Server {
    storage: Storage,
    driver: Driver<Node>,
    outputs: Vec<Output<Node>>,
}

impl Server {
    fn start((storage, durable): (Storage, Durable), snapshot_bytes: u64) -> Server {
        let (mut config, mut outputs) = (Config::new(1), Vec::new());
        config.snapshot_bytes = snapshot_bytes;
        config.capture_chunks = 1;
        let driver = Driver::start(&config, NodeId(0), &durable, &mut outputs);
        let mut server = Server { storage, driver, outputs };
        server.commit();
        server.driver.timer(Timer::Log(TimerKind::Election), &mut server.outputs);
        server.commit();
        let connect = Message::Connect(CLIENT, ConnectRequest::new(None, [0; 16], 40_000));
        server.driver.message(CLIENT.client, connect, &mut server.outputs);
        server.commit();
        assert_eq!(server.driver.machine().sessions().count(), 1);
        server
    }

    fn commit(&mut self) {
        while self.driver.unsynced() > 0 {
            let write = |output| if let Output::Write(write) = output { Some(write) } else { None };
            let writes: Vec<Write> = self.outputs.drain(..).filter_map(write).collect();
            self.storage.append(&writes).unwrap();
            self.driver.persisted(writes.len(), &mut self.outputs);
        }
    }

    /// Writes with 64 requests in flight.
    fn write(&mut self, count: usize, operation: impl Fn(usize) -> Operation) {
        for index in 0..count {
            let call = Message::Call { on: CLIENT, xid: 1, request: ClientRequest::Write(operation(index)) };
            self.driver.message(CLIENT.client, call, &mut self.outputs);
            if index % 64 == 63 {
                self.commit();
            }
        }
        self.commit();
    }

    fn create(&mut self, count: usize) {
        self.write(count, |index| {
            workload::create(&format!("/{index}"), Some(vec![7; 100].into()), Lifetime::Persistent)
        });
    }
}

#[test]
fn a_node_restarts_from_a_real_directory() {
    let root = tempfile::tempdir().unwrap();
    let dir = root.path().join("new/data");
    let mut server = Server::start(Storage::open(&dir, &identity()).unwrap(), 20_000);
    server.create(1000);
    let nodes = |server: &Server| {
        server
            .driver
            .machine()
            .state()
            .tree()
            .nodes()
            .map(|(path, node)| (path.clone(), node.clone()))
            .collect::<Vec<_>>()
    };
    let before = nodes(&server);
    assert_eq!(before.len(), 1004);
    drop(server);

    let mut names: Vec<_> = fs::read_dir(&dir).unwrap().map(|entry| entry.unwrap().file_name()).collect();
    names.sort();
    assert!(names.len() == 3 && names[2].to_str() > Some("snapshot-0000000001"), "{names:?}");
    let mode = |path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
    assert_eq!((mode(dir.clone()), mode(dir.join(&names[1]))), (0o700, 0o600));
    assert_eq!(nodes(&Server::start(Storage::open(&dir, &identity()).unwrap(), 20_000)), before);
}

#[test]
fn a_directory_is_locked_until_it_is_closed() {
    let dir = tempfile::tempdir().unwrap();
    let (storage, first) = Storage::open(dir.path(), &identity()).unwrap();
    let error = Storage::open(dir.path(), &identity()).map(drop).unwrap_err();
    assert_eq!(
        error.to_string(),
        format!("{}: the data directory is locked by another process", dir.path().display())
    );
    storage.close().unwrap();
    assert_eq!(Storage::open(dir.path(), &identity()).unwrap().1, first);
}

#[test]
fn each_new_directory_has_its_own_epoch() {
    let epoch = || Storage::open(tempfile::tempdir().unwrap().path(), &identity()).unwrap().1.log().epoch;
    let (one, other) = (epoch(), epoch());
    assert!(one != other && one != 0 && other != 0, "{one} and {other}");
}

#[test]
fn a_directory_keeps_the_cluster_id_of_its_creation() {
    let (dir, moved) = (tempfile::tempdir().unwrap(), Identity { cluster: [9; 16], ..identity() });
    drop(Storage::open(dir.path(), &identity()).unwrap());
    assert_eq!(*Storage::open(dir.path(), &moved).unwrap().0.identity(), identity());
    let error = Storage::open_exact(dir.path(), &moved).map(drop).unwrap_err();
    assert!(error.to_string().contains("manifest: the file belongs to another cluster"), "{error}");
    Storage::open_exact(dir.path(), &identity()).unwrap();
}

#[test]
fn a_group_commit_is_one_sync_and_the_statistics_count_marks_and_preallocation() {
    let disk = Simulated::new(0);
    let (mut storage, _) = disk.storage(Tuning::DEFAULT).unwrap();
    let before = storage.stats();
    (0..10).for_each(|_| storage.append(&[Write::Started(1), Write::Started(2)]).unwrap());
    storage.append(&[]).unwrap();
    let after = storage.stats();
    assert_eq!(after.syncs - before.syncs, 10);
    assert_eq!(
        after.bytes_written - before.bytes_written,
        10 * (28 + 2 * 3 + 28) + Tuning::DEFAULT.preallocate
    );
    assert_eq!(after.bytes_written, disk.bytes_written());
}

#[test]
fn a_group_commit_syncs_its_chunks_once() {
    let disk = Simulated::new(0);
    let mut server =
        Server::start(disk.storage(Tuning { snapshot_step: 1, ..Tuning::DEFAULT }).unwrap(), 1 << 20);
    let paxos::Snapshot { upto, chunks } = server.driver.machine().state().to_snapshot();
    let write = |at| Write::Log(paxos::Write::Chunk { upto, at, of: 20, chunk: chunks[0].clone() });

    let before = server.storage.stats().syncs;
    server.storage.append(&Vec::from_iter((0..10).map(write))).unwrap();
    assert_eq!(server.storage.stats().syncs - before, 1);
}

#[test]
fn a_large_state_costs_few_bytes_per_write_and_no_large_sync() {
    // The default thresholds, scaled down like the state.
    let tuning = Tuning { preallocate: 4096, snapshot_step: 16 << 10, ..Tuning::DEFAULT };
    let bytes_written = |nodes: usize| {
        let disk = Simulated::new(0);
        let mut server = Server::start(disk.storage(tuning).unwrap(), 32 << 10);
        server.create(nodes);
        let before = server.storage.stats().bytes_written;
        server.write(8_000, |_| Operation::set("/0".to_owned(), Some(vec![8; 100].into()), None));
        // A step and one chunk; the larger snapshot has more than 500 KB.
        assert!(disk.largest_sync() < 64 << 10, "one sync wrote {} bytes", disk.largest_sync());
        server.storage.stats().bytes_written - before
    };
    let (small, large) = (bytes_written(1), bytes_written(4_000));
    assert!(large < 2 * small, "{large} bytes with a large state, {small} with a small one");
}
