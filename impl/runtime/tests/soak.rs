//! Three processes under kills, pauses and lost disks, and under a million commands.
//! The program starts copies of itself.
//!
//! Each writer has a key of its own, and one command in flight. So the key's version must equal the writer's count.

use quorate_runtime::{Config, Replica};
use quorate_server_fixtures::cluster::{DEADLINE, Port};
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::{Duration, Instant};
use std::{env, fs, thread};
use tempfile::TempDir;

include!("../examples/kv/store.rs");

const ELECTION_TIMEOUT: Duration = Duration::from_millis(150);

/// A process prints this, with its incarnation, once it has seen every replica vote.
const ALL_VOTE: &str = "all vote at ";

fn main() {
    if let Ok(role) = env::var("QUORATE_SOAK_REPLICA") {
        return write(&role.split('\n').collect::<Vec<_>>());
    }
    faults_lose_and_repeat_no_command();
    disk_and_memory_level_off();
}

#[tokio::main(flavor = "current_thread")]
async fn write(role: &[&str]) {
    let [mode, incarnation, id, directory, members @ ..] = role else { panic!("invalid role {role:?}") };
    let mut config = Config::new("soak", directory).members(id.parse().unwrap(), members).timeout(DEADLINE);
    let mut builder = Replica::<Store>::builder();
    let mut writers = 256;
    if *mode == "faults" {
        // Faults should also hit checkpoints and transfers of snapshots.
        config = config.checkpoint_bytes(0);
        builder = builder.election_timeout(ELECTION_TIMEOUT).paxos(|paxos| {
            paxos.compact_every = 256;
            paxos.log.retain = 16;
        });
        writers = 3;
    }

    let store = builder.start(config).await.unwrap();
    let mut tasks = tokio::task::JoinSet::new();
    tasks.spawn(report_votes(store.clone(), incarnation.to_string()));
    for writer in 0..writers {
        let store = store.clone();
        let put = Put { key: format!("{incarnation}-{writer}"), value: "x".repeat(32) };
        tasks.spawn(async move {
            for count in 1..u64::MAX {
                assert_eq!(
                    store.execute(put.clone()).await.unwrap(),
                    count,
                    "a command was lost or repeated"
                );
                println!("{}", put.key);
            }
        });
    }
    tasks.join_all().await;
}

async fn report_votes(store: Replica<Store>, incarnation: String) {
    loop {
        let status = store.status().await.unwrap();
        if status.is_voter && status.peers.iter().all(|peer| peer.is_voter) {
            return println!("{ALL_VOTE}{incarnation}");
        }
        tokio::time::sleep(ELECTION_TIMEOUT / 2).await;
    }
}

struct Process(Child);

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

struct Cluster {
    mode: &'static str,
    processes: [Option<Process>; 3],
    directories: [TempDir; 3],
    ports: [Port; 3],
    incarnations: u32,
    /// Carries the key of each acknowledged command.
    sender: Sender<String>,
    receiver: Receiver<String>,
    acknowledged: BTreeMap<String, u64>,
    /// The latest incarnation that has seen every replica vote.
    all_voted: u32,
    /// The latest incarnation that began with an empty directory.
    wiped: u32,
}

impl Cluster {
    fn start(mode: &'static str) -> Cluster {
        let (sender, receiver) = channel();
        let mut cluster = Cluster {
            mode,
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

    fn start_missing(&mut self) {
        let members = self.ports.each_ref().map(|port| port.addr().to_string()).join("\n");
        for (id, process) in self.processes.iter_mut().enumerate().filter(|(_, process)| process.is_none()) {
            self.incarnations += 1;
            let directory = self.directories[id].path().display();
            let role = format!("{}\n{}\n{id}\n{directory}\n{members}", self.mode, self.incarnations);
            let mut command = Command::new(env::current_exe().unwrap());
            command.env("QUORATE_SOAK_REPLICA", role).stdout(Stdio::piped());

            let Process(child) = process.insert(Process(command.spawn().unwrap()));
            let lines = BufReader::new(child.stdout.take().unwrap()).lines();
            let sender = self.sender.clone();
            thread::spawn(move || lines.map_while(Result::ok).try_for_each(|key| sender.send(key)));
        }
    }

    fn pid(&self, id: usize) -> String {
        self.processes[id].as_ref().unwrap().0.id().to_string()
    }

    fn signal(&self, id: usize, signal: &str) {
        assert!(Command::new("kill").args([signal, &self.pid(id)]).status().unwrap().success());
    }

    /// Waits for this many further acknowledgements.
    fn advance(&mut self, commands: usize) {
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

    /// Waits until the cluster tolerates a lost disk again, and then empties a replica's directory.
    fn wipe(&mut self, id: usize) {
        let started = Instant::now();
        while self.all_voted < self.wiped {
            assert!(started.elapsed() < DEADLINE, "expected every replica to vote");
            self.advance(20);
        }

        self.processes[id] = None;
        self.directories[id] = TempDir::new().unwrap();
        self.start_missing();
        self.wiped = self.incarnations;
    }

    /// Kills all processes, and compares the state of each directory with what was acknowledged.
    #[tokio::main(flavor = "current_thread")]
    async fn verify(mut self) {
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

fn faults_lose_and_repeat_no_command() {
    let seed = env::var("QUORATE_SEED").map_or_else(|_| fastrand::u64(..), |seed| seed.parse().unwrap());
    println!("QUORATE_SEED={seed}");
    let mut random = fastrand::Rng::with_seed(seed);
    let mut cluster = Cluster::start("faults");

    // Each disk is lost ten times, and seven other faults follow each loss.
    for fault in 0..210 {
        if fault % 7 == 0 {
            cluster.wipe(fault / 7 % 3);
        }
        cluster.advance(random.usize(20..200));
        let victim = random.usize(..3);
        // Until the lost disk is replaced, the others are the only quorum.
        let keeps_quorum = cluster.all_voted >= cluster.wiped || victim == fault / 7 % 3;
        match random.u8(..10) {
            0 => cluster.processes = [None, None, None],
            1..4 => {
                cluster.signal(victim, "-STOP");
                let paused = Instant::now();
                while paused.elapsed() < ELECTION_TIMEOUT * 2 {
                    cluster.advance(if keeps_quorum { 20 } else { 0 });
                    thread::yield_now();
                }
                cluster.signal(victim, "-CONT");
            }
            _ => {
                cluster.processes[victim] = None;
                cluster.advance(if keeps_quorum { random.usize(..200) } else { 0 });
            }
        }
        cluster.start_missing();
    }
    cluster.verify();
}

fn disk_and_memory_level_off() {
    let mut cluster = Cluster::start("load");
    // The peak kilobytes of any replica, in each half of the run.
    let mut disk = [0; 2];
    let mut memory = [0; 2];
    for half in 0..2 {
        while cluster.acknowledged.values().sum::<u64>() < 500_000 * (half as u64 + 1) {
            cluster.advance(5_000);
            for (id, directory) in cluster.directories.iter().enumerate() {
                disk[half] = disk[half].max(fs::metadata(directory.path().join("log")).unwrap().len() / 1000);
                assert!(fs::read_dir(directory).unwrap().count() <= 4, "old files pile up");
                let resident =
                    Command::new("ps").args(["-o", "rss=", "-p", &cluster.pid(id)]).output().unwrap();
                memory[half] =
                    memory[half].max(str::from_utf8(&resident.stdout).unwrap().trim().parse().unwrap());
            }
        }
    }

    println!("peak kB in each half: disk {disk:?}, memory {memory:?}");
    for [first, second] in [disk, memory] {
        assert!(second < first * 3 / 2_u64, "expected the second peak near the first");
    }
    cluster.verify();
}
