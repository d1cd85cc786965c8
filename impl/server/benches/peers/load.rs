//! The loads under which the systems are compared, and the gap after a leader is killed.

use crate::cluster::{Cluster, SERVERS, bounded, cpu_time, poller};
use crate::protocol::Request;
use anyhow::{Context, Result};
use std::collections::VecDeque;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock};
use std::time::{Duration, Instant};
use std::{process, thread};
use tokio::runtime::{Builder, Handle};
use tokio::task::JoinSet;

/// The keys of the comparison. Each session goes through all of them in turn, from its own start.
const KEYS: usize = 1024;

/// A round ends early after this many requests, which bounds the memory for their latencies.
const MAX_REQUESTS: usize = 4_000_000;

/// The most attempts to write that are under way after a leader is killed. The oldest is given up for a new one.
const MAX_ATTEMPTS: usize = 400;

/// The sessions for which the load generator uses another thread.
const SESSIONS_PER_THREAD: usize = 32;

/// The load generator has a thread for each core, so that no single thread limits a rate.
static THREADS: LazyLock<Vec<Handle>> = LazyLock::new(|| {
    let cores = thread::available_parallelism().map_or(1, usize::from);
    (0..cores).map(|_| spawn_runtime()).collect()
});

fn spawn_runtime() -> Handle {
    let runtime = Builder::new_current_thread().enable_all().build().expect("a runtime starts");
    let handle = runtime.handle().clone();
    thread::spawn(move || runtime.block_on(std::future::pending::<()>()));
    handle
}

#[derive(Clone, Copy)]
pub(crate) struct Load {
    pub(crate) request: Request,
    pub(crate) sessions: usize,
    /// The unanswered requests of each session.
    pub(crate) in_flight: usize,
    pub(crate) keys: usize,
    /// Gives the key of a request, from its number and from `keys`.
    pub(crate) key: fn(usize, usize) -> String,
}

pub(crate) const WRITES: Load = Load {
    request: Request::Write,
    sessions: 64,
    in_flight: 1,
    keys: KEYS,
    key: |number, keys| key(number % keys),
};
pub(crate) const PIPELINED_WRITES: Load = Load { sessions: 1, in_flight: 500, ..WRITES };
pub(crate) const READS: Load = Load { request: Request::Read, ..WRITES };

/// A round ends when either of these is reached.
#[derive(Clone, Copy)]
pub(crate) struct Limit {
    pub(crate) duration: Duration,
    pub(crate) requests: usize,
}

impl Limit {
    pub(crate) fn time(duration: Duration) -> Limit {
        Limit { duration, requests: MAX_REQUESTS }
    }
}

/// The figures of one round.
#[derive(Clone)]
pub(crate) struct Round {
    pub(crate) per_second: f64,
    pub(crate) p50_ms: f64,
    pub(crate) p99_ms: f64,
    pub(crate) slowest_ms: f64,
    /// The CPU time of the three servers for each request.
    pub(crate) cpu_us: f64,
    /// The CPU time of this process for each request.
    pub(crate) generator_us: f64,
}

/// The clocks at the start of a round.
pub(crate) struct Meter {
    start: Instant,
    servers_cpu: Duration,
    generator_cpu: Duration,
}

impl Meter {
    pub(crate) fn start(cluster: &Cluster) -> Result<Meter> {
        Ok(Meter {
            servers_cpu: cluster.cpu_time()?,
            generator_cpu: cpu_time(process::id())?,
            start: Instant::now(),
        })
    }

    pub(crate) fn finish(self, cluster: &Cluster, mut latencies: Vec<Duration>) -> Result<Round> {
        let elapsed = self.start.elapsed();
        let servers_cpu = cluster.cpu_time()? - self.servers_cpu;
        let generator_cpu = cpu_time(process::id())? - self.generator_cpu;

        latencies.sort_unstable();
        let last = latencies.len().checked_sub(1).context("no request was made")?;
        let percentile_ms = |percent: usize| latencies[last * percent / 100].as_secs_f64() * 1e3;

        let requests = latencies.len() as f64;
        Ok(Round {
            per_second: requests / elapsed.as_secs_f64(),
            p50_ms: percentile_ms(50),
            p99_ms: percentile_ms(99),
            slowest_ms: percentile_ms(100),
            cpu_us: servers_cpu.as_secs_f64() * 1e6 / requests,
            generator_us: generator_cpu.as_secs_f64() * 1e6 / requests,
        })
    }
}

fn key(number: usize) -> String {
    format!("/key-{number:04}")
}

pub(crate) async fn create_keys(cluster: &Cluster) -> Result<()> {
    bounded(&format!("creating keys in {}", cluster.system.name()), async {
        let mut session = cluster.connect(0).await?;
        session.run(Request::Create, (0..KEYS).map(key), 100).await?;
        session.call(Request::Close, "").await.map(drop)
    })
    .await
}

/// Runs a closed loop for this long.
pub(crate) async fn run(cluster: &mut Cluster, load: Load, duration: Duration) -> Result<Round> {
    run_until(cluster, load, Limit::time(duration)).await
}

/// Runs a closed loop. The first session is on a follower, as two of three clients are.
pub(crate) async fn run_until(cluster: &mut Cluster, load: Load, limit: Limit) -> Result<Round> {
    let follower = cluster.leader().await? + 1;
    let thread_of = |session: usize| &THREADS[session / SESSIONS_PER_THREAD % THREADS.len()];

    bounded(&format!("loading {}", cluster.system.name()), async {
        let mut sessions = Vec::new();
        for index in 0..load.sessions {
            sessions.push(thread_of(index).spawn(cluster.connect(follower + index)).await??);
        }

        let meter = Meter::start(cluster)?;
        let requests = Arc::new(AtomicUsize::new(0));
        let mut running = JoinSet::new();
        for (index, mut session) in sessions.drain(..).enumerate() {
            let requests = Arc::clone(&requests);
            let numbers = (index * load.keys / load.sessions..).take_while(move |_| {
                meter.start.elapsed() < limit.duration
                    && requests.fetch_add(1, Ordering::Relaxed) < limit.requests
            });
            let keys = numbers.map(move |number| (load.key)(number, load.keys));
            let task = async move { (session.run(load.request, keys, load.in_flight).await, session) };
            running.spawn_on(task, thread_of(index));
        }

        let mut latencies = Vec::new();
        for (own, session) in running.join_all().await {
            latencies.extend(own?);
            sessions.push(session);
        }
        let round = meter.finish(cluster, latencies)?;

        for mut session in sessions {
            session.call(Request::Close, "").await?;
        }
        Ok(round)
    })
    .await
}

/// Kills the leader, and returns the time until a write succeeds again. The killed server is then restarted.
///
/// A new client tries every 10 ms while the earlier ones keep waiting. So the gap depends on no client's timeout or backoff.
pub(crate) async fn write_gap(cluster: &mut Cluster) -> Result<Duration> {
    let leader = cluster.leader().await?;
    let start = Instant::now();
    cluster.servers[leader].kill()?;
    let gap = bounded(&format!("waiting for {} to take a write", cluster.system.name()), async {
        let mut turn = 0;
        let (mut attempts, mut handles, mut poller) = (JoinSet::new(), VecDeque::new(), poller());
        loop {
            tokio::select! {
                _ = poller.tick() => {
                    turn = turn % (SERVERS - 1) + 1;
                    let session = cluster.connect(leader + turn);
                    handles.push_back(attempts.spawn(async { session.await?.call(Request::Write, &key(0)).await }));
                    let excess = handles.len().saturating_sub(MAX_ATTEMPTS);
                    handles.drain(..excess).for_each(|oldest| oldest.abort());
                }
                Some(attempt) = attempts.join_next() => {
                    if let Ok(Ok(_)) = attempt {
                        return Ok(start.elapsed());
                    }
                }
            }
        }
    })
    .await?;
    cluster.servers[leader].restart()?;
    Ok(gap)
}
