//! Every fuzzy snapshot of a short history. `impl/server/tests` imports the files of a real ZooKeeper.

use super::directory::list;
use super::recover::recover;
use quorate_wire::zookeeper::opcode;
use std::collections::BTreeMap;
use std::fs;
use tempfile::TempDir;

/// The owner of a persistent node.
const NOBODY: u64 = 0;

#[derive(Clone, Copy)]
enum Transaction {
    Create { path: &'static str, parent: &'static str, owner: u64 },
    Close { session: u64, path: &'static str, parent: &'static str },
}

/// The zxids count from 1. As in a snapshot, the root's path is empty.
const HISTORY: [Transaction; 7] = [
    Transaction::Create { path: "/app", parent: "", owner: NOBODY },
    Transaction::Create { path: "/leader", parent: "", owner: 7 },
    Transaction::Create { path: "/app/lock", parent: "/app", owner: 8 },
    Transaction::Close { session: 8, path: "/app/lock", parent: "/app" },
    Transaction::Create { path: "/app/lock", parent: "/app", owner: 9 },
    Transaction::Close { session: 7, path: "/leader", parent: "" },
    Transaction::Close { session: 9, path: "/app/lock", parent: "/app" },
];
const LAST_ZXID: u64 = HISTORY.len() as u64;

/// What follows the header of a transaction that closes a session.
#[derive(Clone, Copy, Debug)]
enum CloseBody {
    Paths,
    Empty,
    Digest,
}

#[derive(Default)]
struct Stat {
    owner: u64,
    creations: i32,
    pzxid: u64,
}

/// ZooKeeper's nodes after a transaction.
fn nodes_at(last_zxid: u64) -> BTreeMap<&'static str, Stat> {
    let mut nodes = BTreeMap::from([("", Stat::default())]);
    for (zxid, transaction) in (1..=last_zxid).zip(HISTORY) {
        let parent = match transaction {
            Transaction::Create { path, parent, owner } => {
                nodes.insert(path, Stat { owner, creations: 0, pzxid: zxid });
                nodes.get_mut(parent).unwrap().creations += 1;
                parent
            }
            Transaction::Close { path, parent, .. } => {
                nodes.remove(path);
                parent
            }
        };
        nodes.get_mut(parent).unwrap().pzxid = zxid;
    }
    nodes
}

#[derive(Default)]
struct Output(Vec<u8>);

impl Output {
    fn bytes(mut self, bytes: &[u8]) -> Output {
        self.0.extend(bytes);
        self
    }

    fn int(self, value: i32) -> Output {
        self.bytes(&value.to_be_bytes())
    }

    fn long(self, value: u64) -> Output {
        self.bytes(&value.to_be_bytes())
    }

    fn buffer(self, bytes: impl AsRef<[u8]>) -> Output {
        self.int(bytes.as_ref().len() as i32).bytes(bytes.as_ref())
    }

    fn checksum(&self) -> u64 {
        adler2::adler32_slice(&self.0).into()
    }
}

/// A snapshot that writes the persistent nodes at one zxid, and their ephemeral children at another.
fn snapshot(parents_zxid: u64, children_zxid: u64) -> Vec<u8> {
    let children = nodes_at(children_zxid);
    let mut file = Output::default().bytes(b"ZKSN").int(2).long(0).int(0).int(0);
    for (path, stat) in &nodes_at(parents_zxid) {
        let stat = if stat.owner == NOBODY { Some(stat) } else { children.get(path) };
        if let Some(Stat { owner, creations, pzxid }) = stat {
            let zxids_times_and_version = [0; 36];
            file = file.buffer(path).buffer("data").long(u64::MAX).bytes(&zxids_times_and_version);
            file = file.int(*creations).int(0).long(*owner).long(*pzxid);
        }
    }

    file = file.buffer("/");
    let checksum = file.checksum();
    file.long(checksum).buffer("/").0
}

fn transaction(zxid: u64, close_body: CloseBody) -> Output {
    let header = |session, code| Output::default().long(session).int(0).long(zxid).long(0).int(code);
    match HISTORY[zxid as usize - 1] {
        Transaction::Create { path, parent, owner } => {
            let node = header(owner, opcode::CREATE).buffer(path).buffer("data").int(0);
            node.bytes(&[u8::from(owner != NOBODY)]).int(nodes_at(zxid)[parent].creations)
        }
        Transaction::Close { session, path, .. } => {
            let close = header(session, opcode::CLOSE_SESSION);
            match close_body {
                CloseBody::Paths => close.int(1).buffer(path),
                CloseBody::Empty => close,
                CloseBody::Digest => close.int(2).long(0x8000_0000),
            }
        }
    }
}

/// A directory with the log from `first_zxid` on.
fn directory_with_log(first_zxid: u64, close_body: CloseBody) -> TempDir {
    let mut file = Output::default().bytes(b"ZKLG").int(2).long(0);
    for zxid in first_zxid..=LAST_ZXID {
        let transaction = transaction(zxid, close_body);
        file = file.long(transaction.checksum()).buffer(transaction.0).bytes(b"B");
    }

    let dir = TempDir::new().unwrap();
    fs::write(dir.path().join(format!("log.{first_zxid:x}")), file.0).unwrap();
    dir
}

/// Lists each recovered node with its `pzxid`.
fn recovered(dir: &TempDir) -> Vec<String> {
    let snapshots = list(dir.path(), "snapshot.").unwrap();
    let logs = list(dir.path(), "log.").unwrap();
    let nodes = recover(&snapshots, &logs).unwrap().into_nodes();
    nodes.iter().map(|(path, node)| format!("{path} {}", node.pzxid)).collect()
}

fn assert_every_snapshot_is_recovered(dir: &TempDir, start_zxid: u64, close_body: CloseBody) {
    let path = dir.path().join(format!("snapshot.{start_zxid:x}"));
    for parents_zxid in start_zxid..=LAST_ZXID {
        for children_zxid in parents_zxid..=LAST_ZXID {
            fs::write(&path, snapshot(parents_zxid, children_zxid)).unwrap();
            assert_eq!(
                recovered(dir),
                ["/ 6", "/app 7"],
                "{close_body:?}: begun at {start_zxid}, parents at {parents_zxid}, children at {children_zxid}"
            );
        }
    }
}

#[test]
fn a_close_during_a_snapshot_is_recovered_from_its_list_of_nodes() {
    for start_zxid in 0..LAST_ZXID {
        let dir = directory_with_log(start_zxid + 1, CloseBody::Paths);
        assert_every_snapshot_is_recovered(&dir, start_zxid, CloseBody::Paths);
    }
}

#[test]
fn an_unlisted_close_during_a_snapshot_is_recovered_from_the_whole_log() {
    for close_body in [CloseBody::Empty, CloseBody::Digest] {
        for start_zxid in 0..=LAST_ZXID {
            assert_every_snapshot_is_recovered(&directory_with_log(1, close_body), start_zxid, close_body);
        }
    }
}

#[test]
fn an_unlisted_close_during_a_snapshot_is_recovered_from_the_previous_snapshot() {
    for start_zxid in 4..=LAST_ZXID {
        let dir = directory_with_log(4, CloseBody::Empty);
        fs::write(dir.path().join("snapshot.3"), snapshot(3, start_zxid)).unwrap();
        assert_every_snapshot_is_recovered(&dir, start_zxid, CloseBody::Empty);
    }
}

#[test]
fn without_earlier_files_an_unlisted_close_leaves_the_right_nodes_with_their_old_pzxids() {
    let dir = directory_with_log(6, CloseBody::Empty);
    fs::write(dir.path().join("snapshot.5"), snapshot(5, LAST_ZXID)).unwrap();
    assert_eq!(recovered(&dir), ["/ 2", "/app 5"]);
}
