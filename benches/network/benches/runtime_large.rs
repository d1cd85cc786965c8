//! Three replicas of a key-value store on `quorate-runtime` with large data: a state of 200 MB, and commands of 1 MB on
//! links of 32 Mbit/s. Each is run once, with loopback sockets, real syncs and the default settings.

use quorate_runtime::{Config, Replica};
use quorate_server_fixtures::cluster::Port;
use std::io::{self, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};
use std::{env, fs, thread};
use tempfile::TempDir;
use tokio::runtime::{Builder, Runtime};

include!("../../../impl/runtime/examples/kv/store.rs");

const MB: u64 = 1_000_000;
const CLIENTS: u64 = 6;

struct Cluster {
    replicas: Vec<(Runtime, Replica<Store>)>,
    /// The number of terms that have ended.
    elections: Arc<AtomicU64>,
    configs: Vec<Config>,
    directory: TempDir,
}

impl Cluster {
    /// The peers of each replica dial the address that `front` gives for its port.
    fn start(mut front: impl FnMut(SocketAddr) -> SocketAddr) -> Cluster {
        let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        let ports = [(); 3].map(|()| Port::reserve());
        let members = ports.each_ref().map(|port| front(port.addr()));
        let config = |(id, port): (u16, &Port)| {
            let config = Config::new("bench", directory.path().join(id.to_string())).members(id, members);
            config.listen(port.addr()).timeout(Duration::from_secs(60))
        };
        let configs: Vec<_> = (0..).zip(&ports).map(config).collect();
        let start = |config: &Config| {
            let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
            let store = runtime.block_on(Replica::<Store>::start(config.clone())).unwrap();
            (runtime, store)
        };
        let replicas: Vec<_> = configs.iter().map(start).collect();
        replicas[0].1.blocking_query(String::new()).unwrap();

        let elections = Arc::new(AtomicU64::new(0));
        for (id, (runtime, store)) in (0..).zip(&replicas) {
            runtime.spawn(count_terms(id, store.clone(), Arc::clone(&elections)));
        }
        Cluster { replicas, elections, configs, directory }
    }

    fn leader(&self) -> usize {
        let (runtime, store) = &self.replicas[0];
        runtime.block_on(store.status()).unwrap().leader.unwrap().into()
    }

    /// Wipes a follower, and calls the leader until that follower votes. Returns the longest call.
    fn replace_a_follower(&mut self) -> Duration {
        let leader = self.replicas[self.leader()].1.clone();
        let id = (self.leader() + 1) % 3;
        let (runtime, store) = &mut self.replicas[id];
        runtime.block_on(async {
            store.stop().await.unwrap();
            fs::remove_dir_all(self.directory.path().join(id.to_string())).unwrap();
            *store = Replica::start(self.configs[id].clone()).await.unwrap();

            let mut longest = Duration::ZERO;
            while !store.status().await.unwrap().is_voter {
                longest = longest.max(put_all(leader.clone(), 0..10, 100).await);
            }
            longest.max(put_all(leader, 0..10, 100).await)
        })
    }

    /// Writes `megabytes` in values of this size, to the keys from 0 on. Returns the longest call.
    fn write(&self, megabytes: u64, value_bytes: u64) -> Duration {
        let client = |(first, (runtime, store)): (u64, &(Runtime, Replica<Store>))| {
            let keys = (first..megabytes * MB / value_bytes).step_by(CLIENTS as usize);
            runtime.spawn(put_all(store.clone(), keys, value_bytes))
        };
        let clients: Vec<_> = (0..CLIENTS).zip(self.replicas.iter().cycle()).map(client).collect();
        clients.into_iter().map(|client| self.replicas[0].0.block_on(client).unwrap()).max().unwrap()
    }
}

async fn count_terms(id: u16, store: Replica<Store>, ended: Arc<AtomicU64>) {
    let Ok(mut seen) = store.status().await else { return };
    while let Ok(status) = store.changed(&seen).await {
        ended.fetch_add((seen.leader == Some(id)).into(), Relaxed);
        seen = status;
    }
}

async fn put_all(store: Replica<Store>, keys: impl Iterator<Item = u64>, value_bytes: u64) -> Duration {
    let mut longest = Duration::ZERO;
    for key in keys {
        let started = Instant::now();
        store.execute(Put { key: key.to_string(), value: "x".repeat(value_bytes as usize) }).await.unwrap();
        longest = longest.max(started.elapsed());
    }
    longest
}

/// The bytes that this process has passed to `write`, and those of the pages that it has dirtied; 0 except on Linux.
fn written_bytes() -> [u64; 2] {
    let counters = fs::read_to_string("/proc/self/io").unwrap_or_default();
    let counter = |name| counters.lines().find_map(|line| line.strip_prefix(name)?.parse().ok());
    ["wchar: ", "write_bytes: "].map(|name| counter(name).unwrap_or(0))
}

fn large_state(value_bytes: u64) {
    let mut cluster = Cluster::start(|address| address);
    let before = written_bytes();
    let started = Instant::now();
    let longest = cluster.write(200, value_bytes).max(cluster.write(100, value_bytes));
    let elapsed = started.elapsed();
    let elections = cluster.elections.load(Relaxed);

    let after = written_bytes();
    let [written, dirtied] = [0, 1].map(|counter| (after[counter] - before[counter]) / 3 / MB);
    println!(
        "200 MB in values of {value_bytes} bytes, 100 MB rewritten: {elapsed:.1?}, longest call {longest:.2?}, \
         {elections} elections; the average replica wrote {written} MB, in {dirtied} MB of pages"
    );

    let started = Instant::now();
    let longest = cluster.replace_a_follower();
    println!(
        "  a lost disk votes again after {:.1?}; longest call meanwhile {longest:.2?}",
        started.elapsed()
    );
}

/// Relays connections to `target` at 32 Mbit/s each, and records the most bytes that one has carried.
fn slow_relay(target: SocketAddr, most: Arc<AtomicU64>) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    thread::spawn(move || {
        for dialer in listener.incoming().flatten() {
            let Ok(member) = TcpStream::connect(target) else { continue };
            for (from, to) in [(&dialer, &member), (&member, &dialer)] {
                let [from, to] = [from, to].map(|stream| stream.try_clone().unwrap());
                let most = Arc::clone(&most);
                thread::spawn(move || carry(from, to, &most));
            }
        }
    });
    address
}

fn carry(mut from: TcpStream, mut to: TcpStream, most: &AtomicU64) -> io::Result<()> {
    to.set_nodelay(true)?;
    let mut buffer = vec![0; 64 << 10];
    let mut total = 0;
    while let count @ 1.. = from.read(&mut buffer)? {
        thread::sleep(Duration::from_nanos(250) * count as u32);
        to.write_all(&buffer[..count])?;
        total += count as u64;
        most.fetch_max(total, Relaxed);
    }
    to.shutdown(Shutdown::Both)
}

fn slow_links() {
    let most = Arc::new(AtomicU64::new(0));
    let cluster = Cluster::start(|address| slow_relay(address, Arc::clone(&most)));
    let (runtime, follower) = &cluster.replicas[(cluster.leader() + 1) % 3];

    let longest = runtime.block_on(put_all(follower.clone(), 0..7, MB));
    let megabytes = most.load(Relaxed) as f64 / MB as f64;
    println!(
        "7 commands of 1 MB at 32 Mbit/s: longest call {longest:.2?}, {megabytes:.1} MB on the busiest link"
    );
}

fn main() {
    let has = |flag| env::args().any(|argument| argument == flag);
    if has("--bench") && !has("--test") && !has("--list") {
        slow_links();
        large_state(10_000);
        large_state(100_000);
    }
}
