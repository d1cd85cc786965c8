//! `quorated` alone, as its tree grows: the bytes that it writes, its restarts, and whether long work causes an election.

use crate::cluster::{Cluster, SERVERS, bounded, poller};
use crate::protocol::Request;
use crate::system::{Metrics, System};
use crate::table::{self, median, number};
use anyhow::{Result, ensure};
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

/// The nodes of the "empty" tree, to which its writes go.
const FEW_NODES: usize = 100;
/// The nodes under each parent.
const CHILDREN: usize = 1000;
/// The unanswered requests of the one session on each server.
const IN_FLIGHT: usize = 500;

pub(crate) struct Plan {
    /// The nodes of the large tree. The medium one has a tenth of them.
    pub(crate) nodes: usize,
    pub(crate) ephemerals: usize,
    /// The bytes are counted over at least this many whole snapshot cycles, and this many writes.
    pub(crate) cycles: usize,
    pub(crate) writes: u64,
    pub(crate) restarts: usize,
}

/// The figures for one size of the tree.
struct Figures {
    nodes: usize,
    bytes_per_write: f64,
    writes_per_second: f64,
    slowest_write_ms: f64,
    leader_changes: u64,
    resident_mb: f64,
    restart_ms: f64,
    restarted_mb: f64,
}

/// A label, and its figure.
type Row = (&'static str, fn(&Figures) -> f64);

const ROWS: [Row; 7] = [
    ("bytes written per write", |it| it.bytes_per_write),
    ("writes/s, 1,500 in flight", |it| it.writes_per_second),
    ("slowest write, ms", |it| it.slowest_write_ms),
    ("leader changes", |it| it.leader_changes as f64),
    ("memory after the writes, MB", |it| it.resident_mb),
    ("restart, ms", |it| it.restart_ms),
    ("peak memory of the restart, MB", |it| it.restarted_mb),
];

/// Returns the table, and a sentence about the ephemeral nodes.
pub(crate) async fn run(plan: &Plan) -> Result<String> {
    let (mut cluster, mut sizes) = (Cluster::start(System::Quorated).await?, Vec::<Figures>::new());
    for nodes in [FEW_NODES, plan.nodes / 10, plan.nodes] {
        eprintln!("measuring a tree of {nodes} nodes");
        let existing = sizes.last().map_or(0, |size| size.nodes);
        bounded("creating nodes", grow(&cluster, existing..nodes)).await?;
        sizes.push(bounded("measuring the tree", measure(plan, &mut cluster, nodes)).await?);
    }
    let closing = bounded("closing a session", close_session(&mut cluster, plan.ephemerals)).await?;
    Ok(format!("{}\n{closing}", render(&sizes)))
}

fn render(sizes: &[Figures]) -> String {
    let mut lines = vec![vec!["quorated, by number of znodes".to_owned()]];
    lines[0].extend(sizes.iter().map(|size| number(size.nodes as f64)));
    for (label, figure) in ROWS {
        let line = lines.push_mut(vec![label.to_owned()]);
        line.extend(sizes.iter().map(|size| number(figure(size))));
    }
    table::render(&lines)
}

/// The first node of each run of [`CHILDREN`] is the parent of the others.
fn path(node: usize) -> String {
    match (node / CHILDREN, node % CHILDREN) {
        (parent, 0) => format!("/{parent:04}"),
        (parent, child) => format!("/{parent:04}/node-{child:04}"),
    }
}

async fn grow(cluster: &Cluster, nodes: Range<usize>) -> Result<()> {
    let mut session = cluster.connect(0).await?;
    session.run(Request::Create, nodes.map(path), SERVERS * IN_FLIGHT).await?;
    session.call(Request::Close, "").await.map(drop)
}

/// Writes to random nodes until it is stopped.
struct Writers {
    is_stopped: Arc<AtomicBool>,
    running: JoinSet<Result<Vec<Duration>>>,
}

impl Writers {
    async fn start(cluster: &Cluster, nodes: usize, in_flight: usize) -> Result<Writers> {
        let mut writers = Writers { is_stopped: Arc::default(), running: JoinSet::new() };
        for index in 0..SERVERS {
            let (mut session, is_stopped) = (cluster.connect(index).await?, Arc::clone(&writers.is_stopped));
            let mut random = fastrand::Rng::with_seed(index as u64);
            let next = move || (!is_stopped.load(Ordering::Relaxed)).then(|| path(random.usize(..nodes)));
            writers.running.spawn(async move {
                let latencies = session.run(Request::Write, std::iter::from_fn(next), in_flight).await?;
                session.call(Request::Close, "").await?;
                Ok(latencies)
            });
        }
        Ok(writers)
    }

    /// Returns the latency of the slowest write, in milliseconds.
    async fn stop(self) -> Result<f64> {
        self.is_stopped.store(true, Ordering::Relaxed);
        let latencies = self.running.join_all().await.into_iter().collect::<Result<Vec<_>>>()?;
        Ok(latencies.into_iter().flatten().max().unwrap_or_default().as_secs_f64() * 1e3)
    }
}

async fn metrics(cluster: &Cluster, index: usize) -> Result<Metrics> {
    Metrics::get(cluster.servers[index].addresses.extra).await
}

/// The counters of a server when it has just finished a snapshot.
struct Mark {
    at: Instant,
    zxid: u64,
    written_bytes: u64,
}

async fn next_snapshot(cluster: &Cluster, index: usize, writers: &mut Writers) -> Result<Mark> {
    let old = cluster.newest_snapshot(index)?;
    let mut poller = poller();
    loop {
        poller.tick().await;
        // A writer ends early only with an error.
        writers.running.try_join_next().transpose()?.transpose()?;
        if cluster.newest_snapshot(index)? > old {
            let page = metrics(cluster, index).await?;
            let (zxid, written_bytes) =
                (page.value("quorate_zxid")?, page.value("quorate_written_bytes_total")?);
            return Ok(Mark { at: Instant::now(), zxid, written_bytes });
        }
    }
}

async fn leader_changes(cluster: &Cluster, index: usize) -> Result<u64> {
    metrics(cluster, index).await?.value("quorate_leader_changes_total")
}

/// Counts on a follower. It is restarted just after a snapshot, so that all sizes have equally little log to replay.
async fn measure(plan: &Plan, cluster: &mut Cluster, nodes: usize) -> Result<Figures> {
    let follower = (cluster.leader().await? + 1) % SERVERS;
    let changes_before = leader_changes(cluster, follower).await?;
    let mut writers = Writers::start(cluster, nodes, IN_FLIGHT).await?;
    let (first, mut cycles) = (next_snapshot(cluster, follower, &mut writers).await?, 0);
    let last = loop {
        let mark = next_snapshot(cluster, follower, &mut writers).await?;
        cycles += 1;
        if cycles >= plan.cycles && mark.zxid - first.zxid >= plan.writes {
            break mark;
        }
    };
    let (slowest_write_ms, writes) = (writers.stop().await?, (last.zxid - first.zxid) as f64);
    let leader_changes = leader_changes(cluster, follower).await? - changes_before;
    let (resident_mb, mut restarts) = (cluster.resident_mb()?, Vec::new());
    for _ in 0..plan.restarts {
        restarts.push(restart(cluster, follower).await?);
    }
    Ok(Figures {
        nodes,
        bytes_per_write: (last.written_bytes - first.written_bytes) as f64 / writes,
        writes_per_second: writes / (last.at - first.at).as_secs_f64(),
        slowest_write_ms,
        leader_changes,
        resident_mb,
        restart_ms: median(restarts.iter().map(|(ms, _)| *ms)),
        restarted_mb: median(restarts.iter().map(|(_, mb)| *mb)),
    })
}

/// Kills and starts a server. Returns the milliseconds from its start until it serves, and its peak memory until then.
async fn restart(cluster: &mut Cluster, index: usize) -> Result<(f64, f64)> {
    let nodes = metrics(cluster, index).await?.value("quorate_nodes")?;
    cluster.servers[index].kill()?;
    cluster.servers[index].reap()?;
    let start = Instant::now();
    cluster.servers[index].restart()?;
    cluster.wait_until_serving(index).await?;
    let elapsed = start.elapsed();
    let found = metrics(cluster, index).await?.value("quorate_nodes")?;
    ensure!(found == nodes, "expected {nodes} nodes after the restart, got {found}");
    Ok((elapsed.as_secs_f64() * 1e3, cluster.servers[index].peak_mb()?))
}

/// Closes a session with many ephemeral nodes, while other sessions write.
async fn close_session(cluster: &mut Cluster, ephemerals: usize) -> Result<String> {
    let follower = (cluster.leader().await? + 1) % SERVERS;
    let mut session = cluster.connect(follower).await?;
    let paths = (0..ephemerals).map(|node| format!("{}/ephemeral-{node:06}", path(0)));
    session.run(Request::CreateEphemeral, paths, SERVERS * IN_FLIGHT).await?;
    let changes_before = leader_changes(cluster, follower).await?;
    let writers = Writers::start(cluster, FEW_NODES, 1).await?;
    let closing = session.call(Request::Close, "").await?;
    let slowest_write_ms = writers.stop().await?;
    let left = metrics(cluster, follower).await?.value("quorate_ephemeral_nodes")?;
    ensure!(left == 0, "{left} ephemeral nodes are left after their session was closed");
    Ok(format!(
        "Closing a session with {} ephemeral nodes takes {} ms, with {} leader changes. The slowest write of another \
         session takes {} ms.",
        number(ephemerals as f64),
        number(closing.as_secs_f64() * 1e3),
        leader_changes(cluster, follower).await? - changes_before,
        number(slowest_write_ms),
    ))
}
