//! Three replicas under load, and the commands that they have acknowledged.

use super::Store;
use super::writer::{ALL_VOTE, LISTEN, ROLE};
use quorate_runtime::{Config, Replica};
use quorate_server_fixtures::cluster::{DEADLINE, Port};
use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;
use std::time::{Duration, Instant};
use tempfile::TempDir;

pub(super) struct Process(pub(super) Child);

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

pub(super) struct Cluster {
    mode: &'static str,
    programs: [PathBuf; 3],
    pub(super) processes: [Option<Process>; 3],
    pub(super) directories: [TempDir; 3],
    ports: [Port; 3],
    incarnations: u32,
    /// Carries the key of each acknowledged command.
    sender: Sender<String>,
    receiver: Receiver<String>,
    pub(super) acknowledged: BTreeMap<String, u64>,
    /// The latest incarnation that has seen every replica vote.
    all_voted: u32,
    /// The latest incarnation that began with an empty directory.
    wiped: u32,
}

impl Cluster {
    pub(super) fn start(mode: &'static str, program: &Path) -> Cluster {
        let (sender, receiver) = channel();
        let mut cluster = Cluster {
            mode,
            programs: [(); 3].map(|()| program.to_owned()),
            processes: [None, None, None],
            directories: [(); 3].map(|()| TempDir::new().unwrap()),
            ports: [(); 3].map(|()| Port::reserve()),
            incarnations: 0,
            sender,
            receiver,
            acknowledged: BTreeMap::new(),
            all_voted: 0,
            wiped: 1,
        };
        cluster.start_missing();
        cluster
    }

    pub(super) fn start_missing(&mut self) {
        for id in 0..3 {
            if self.processes[id].is_none() {
                let command = self.command(id, self.directories[id].path().to_owned());
                self.processes[id] = Some(self.spawn(command));
            }
        }
    }

    /// Starts a second process with this id and an empty directory. It can dial out, but nobody knows its address.
    pub(super) fn start_twin(&mut self, id: usize) -> (Process, TempDir) {
        let directory = TempDir::new().unwrap();
        let mut command = self.command(id, directory.path().to_owned());
        command.env(LISTEN, "127.0.0.1:0");
        (self.spawn(command), directory)
    }

    fn command(&mut self, id: usize, directory: PathBuf) -> Command {
        self.incarnations += 1;
        let members = self.ports.each_ref().map(|port| port.addr().to_string()).join("\n");
        let role = format!("{}\n{}\n{id}\n{}\n{members}", self.mode, self.incarnations, directory.display());
        let mut command = Command::new(&self.programs[id]);
        command.env(ROLE, role).stdout(Stdio::piped());
        command
    }

    fn spawn(&self, mut command: Command) -> Process {
        let mut child = command.spawn().unwrap();
        let lines = BufReader::new(child.stdout.take().unwrap()).lines();
        let sender = self.sender.clone();
        thread::spawn(move || lines.map_while(Result::ok).try_for_each(|key| sender.send(key)));
        Process(child)
    }

    /// Restarts a replica as another program, and waits for one of its own commands.
    pub(super) fn switch(&mut self, id: usize, program: &Path) {
        self.processes[id] = None;
        self.programs[id] = program.to_owned();
        self.start_missing();

        let key = format!("{}-0", self.incarnations);
        let started = Instant::now();
        while !self.acknowledged.contains_key(&key) {
            assert!(started.elapsed() < DEADLINE, "expected the restarted replica to serve");
            self.advance(300);
        }
    }

    /// Goes on for this long. Without a quorum, no progress is expected.
    pub(super) fn advance_for(&mut self, duration: Duration, has_quorum: bool) {
        let started = Instant::now();
        while started.elapsed() < duration {
            self.advance(if has_quorum { 20 } else { 0 });
            thread::yield_now();
        }
    }

    /// The format version of each directory.
    pub(super) fn formats(&self) -> [u8; 3] {
        self.directories.each_ref().map(|directory| fs::read(directory.path().join("log")).unwrap()[8])
    }

    pub(super) fn has_all_votes(&self) -> bool {
        self.all_voted >= self.wiped
    }

    pub(super) fn pid(&self, id: usize) -> String {
        self.processes[id].as_ref().unwrap().0.id().to_string()
    }

    pub(super) fn signal(&self, id: usize, signal: &str) {
        assert!(Command::new("kill").args([signal, &self.pid(id)]).status().unwrap().success());
    }

    /// Waits for this many further acknowledgements.
    pub(super) fn advance(&mut self, commands: usize) {
        let further = (0..commands).map(|_| self.receiver.recv_timeout(DEADLINE).expect("expected progress"));
        for line in self.receiver.try_iter().chain(further) {
            match line.strip_prefix(ALL_VOTE) {
                Some(incarnation) => self.all_voted = self.all_voted.max(incarnation.parse().unwrap()),
                None => *self.acknowledged.entry(line).or_default() += 1,
            }
        }
        for Process(child) in self.processes.iter_mut().flatten() {
            assert_eq!(child.try_wait().unwrap(), None, "a replica has failed");
        }
    }

    pub(super) fn wait_for_all_votes(&mut self) {
        let started = Instant::now();
        while !self.has_all_votes() {
            assert!(started.elapsed() < DEADLINE, "expected every replica to vote");
            self.advance(20);
        }
    }

    /// Waits until the cluster tolerates a lost disk again, and then empties a replica's directory.
    pub(super) fn wipe(&mut self, id: usize) {
        self.wait_for_all_votes();
        self.processes[id] = None;
        self.directories[id] = TempDir::new().unwrap();
        self.start_missing();
        self.wiped = self.incarnations;
    }

    /// Kills all processes, and compares the state of each directory with what was acknowledged.
    #[tokio::main(flavor = "current_thread")]
    pub(super) async fn verify(mut self) {
        drop((self.processes, self.sender));
        for key in self.receiver.into_iter().filter(|line| !line.starts_with(ALL_VOTE)) {
            *self.acknowledged.entry(key).or_default() += 1;
        }

        let mut queries = tokio::task::JoinSet::new();
        let mut stores = Vec::new();
        for (id, directory) in (0..).zip(&self.directories) {
            let config = Config::new("soak", directory.path()).members(id, self.ports.iter().map(Port::addr));
            let store = Replica::<Store>::start(config.timeout(DEADLINE)).await.unwrap();
            for (key, count) in self.acknowledged.clone() {
                let store = store.clone();
                queries.spawn(async move {
                    let version = store.query(key).await.unwrap().unwrap_or_default().version;
                    assert!(
                        (count..=count + 1).contains(&version),
                        "{count} acknowledged, {version} executed"
                    );
                });
            }
            stores.push(store);
        }
        queries.join_all().await;
        println!(
            "{}: all {} acknowledged commands took effect once",
            self.mode,
            self.acknowledged.values().sum::<u64>()
        );
    }
}
