//! Replicas of a key-value store in one process.

use quorate_runtime::{Config, Replica, ReplicaBuilder};
use quorate_server_fixtures::cluster::{DEADLINE, Port};
use std::path::PathBuf;
use std::time::Duration;
use tempfile::{TempDir, tempdir};

include!("../../examples/kv/store.rs");

pub(crate) struct Cluster {
    name: &'static str,
    directory: TempDir,
    pub(crate) ports: Vec<Port>,
}

impl Cluster {
    pub(crate) fn new(name: &'static str, members: usize) -> Cluster {
        Cluster {
            name,
            directory: tempdir().unwrap(),
            ports: (0..members).map(|_| Port::reserve()).collect(),
        }
    }

    pub(crate) fn path(&self, name: impl ToString) -> PathBuf {
        self.directory.path().join(name.to_string())
    }

    pub(crate) fn config(&self, id: u16) -> Config {
        Config::new(self.name, self.path(id)).members(id, self.ports.iter().map(Port::addr)).timeout(DEADLINE)
    }

    pub(crate) async fn start(&self, id: u16) -> Replica<Store> {
        builder().start(self.config(id)).await.unwrap()
    }

    pub(crate) async fn start_all<A: Replicated>(
        &self,
        builder: impl Fn() -> ReplicaBuilder<A>,
    ) -> Vec<Replica<A>> {
        let mut replicas = Vec::new();
        for id in 0..self.ports.len() as u16 {
            replicas.push(builder().start(self.config(id)).await.unwrap());
        }
        replicas
    }

    /// The names and the contents of a replica's files.
    pub(crate) fn files(&self, id: u16) -> BTreeMap<PathBuf, Vec<u8>> {
        let paths = std::fs::read_dir(self.path(id)).unwrap().map(|entry| entry.unwrap().path());
        paths.map(|path| (path.clone(), std::fs::read(path).unwrap())).collect()
    }

    pub(crate) async fn wipe(&self, replicas: &[Replica<Store>], id: u16) {
        replicas[usize::from(id)].stop().await.unwrap();
        std::fs::remove_dir_all(self.path(id)).unwrap();
    }
}

/// Has short timers, and frequent snapshots.
pub(crate) fn builder<A: Replicated>() -> ReplicaBuilder<A> {
    Replica::builder().election_timeout(Duration::from_millis(100)).paxos(|paxos| {
        paxos.compact_every = 16;
        paxos.log.retain = 0;
    })
}

pub(crate) fn put(bytes: usize) -> Put {
    Put { key: "key".into(), value: "x".repeat(bytes) }
}

/// The number of commands that the cluster has executed.
pub(crate) async fn version(replica: &Replica<Store>) -> u64 {
    replica.query("key".into()).await.unwrap().map_or(0, |found| found.version)
}

pub(crate) async fn write(replica: &Replica<Store>, commands: u64) {
    for _ in 0..commands {
        replica.execute(put(1)).await.unwrap();
    }
}

pub(crate) async fn wait_for_vote<A: Replicated>(replica: &Replica<A>) {
    let mut status = replica.status().await.unwrap();
    while !status.is_voter {
        status = tokio::time::timeout(DEADLINE, replica.changed(&status)).await.unwrap().unwrap();
    }
}
