//! The comparison with ZooKeeper on realistic data: a large tree, long listings, large values and a contended lock.

use crate::cluster::{Cluster, SERVERS, bounded};
use crate::load::{self, Limit, Load, READS, Round, WRITES};
use crate::protocol::{LARGE_VALUE, Request};
use crate::system::System;
use crate::table::{self, median, number};
use anyhow::{Result, ensure};
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

/// The children of each parent of the large tree.
const CHILDREN: usize = 1000;

/// The unanswered creations on each server.
const CREATIONS_IN_FLIGHT: usize = 300;

static SMALL_TREE: [(&str, Work); 4] = [
    ("small tree: writes/s, 3 sessions", Work::Requests(Load { sessions: 3, ..WRITES })),
    ("small tree: writes/s, 64 sessions", Work::Requests(WRITES)),
    ("small tree: reads/s, 64 sessions", Work::Requests(READS)),
    ("contended lock: hand-overs/s, 15 sessions", Work::Lock { sessions: 15 }),
];

const LARGE_WRITES: Load =
    Load { request: Request::WriteLarge(LARGE_VALUE.len()), sessions: 15, keys: 15, ..WRITES };

/// The rounds of large writes. Each writes 300 MB to every server, and ZooKeeper deletes none of it.
const LARGE_ROUNDS: usize = 3;

/// The rows that are measured. A part of the table also gets its latencies.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Part {
    All,
    Writes,
    Lock,
    LargeWrites,
}

impl Part {
    fn on_small_tree(self) -> &'static [(&'static str, Work)] {
        match self {
            Part::All => &SMALL_TREE,
            Part::Writes => &SMALL_TREE[..2],
            Part::Lock => &SMALL_TREE[3..],
            Part::LargeWrites => &[],
        }
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Plan {
    pub(crate) part: Part,
    /// The time under each load of the small tree before ZooKeeper is measured.
    pub(crate) jvm_warm_up: Duration,
    pub(crate) round: Duration,
    pub(crate) rounds: usize,
    /// The parents of the large tree.
    pub(crate) parents: usize,
    /// The writes to the large tree in each round. All rounds together must make every server take a snapshot.
    pub(crate) writes: usize,
    /// The writes of 100 kB in each round. One round must span several snapshots of the large tree.
    pub(crate) large_writes: usize,
    pub(crate) requires_snapshots: bool,
}

#[derive(Clone, Copy)]
enum Work {
    Requests(Load),
    Lock { sessions: usize },
}

impl Work {
    async fn run(self, cluster: &mut Cluster, limit: Limit) -> Result<Round> {
        match self {
            Work::Requests(load) => load::run_until(cluster, load, limit).await,
            #[cfg(unix)]
            Work::Lock { sessions } => crate::lock::run(cluster, sessions, limit.duration).await,
            #[cfg(not(unix))]
            Work::Lock { sessions } => anyhow::bail!("a lock with {sessions} sessions needs Unix"),
        }
    }
}

struct Comparison {
    plan: Plan,
    /// `quorated` comes first.
    clusters: Vec<Cluster>,
    /// The table so far, with its head.
    lines: Vec<Vec<String>>,
}

/// Returns the table. The first system must be `quorated`.
pub(crate) async fn run(plan: Plan, systems: &[System]) -> Result<String> {
    let mut comparison = Comparison::start(plan, systems).await?;
    for (label, work) in plan.part.on_small_tree() {
        comparison.measure(label, *work).await?;
    }
    if plan.part == Part::Lock {
        return Ok(table::render(&comparison.lines));
    }

    for cluster in &comparison.clusters {
        eprintln!("creating the large tree in {}", cluster.system.name());
        bounded("creating the large tree", create_large_tree(cluster, plan.parents)).await?;
    }
    if plan.part != Part::LargeWrites {
        comparison.measure_large_tree().await?;
    }

    // These come last, so that they do not count towards the peak memory.
    comparison.measure_large_writes().await?;
    Ok(table::render(&comparison.lines))
}

impl Comparison {
    async fn start(plan: Plan, systems: &[System]) -> Result<Comparison> {
        let mut clusters = Vec::new();
        let mut head = vec!["three servers".to_owned()];

        // etcd has no tree.
        for system in systems.iter().filter(|system| **system != System::Etcd) {
            match system.title() {
                Ok(title) => {
                    head.push(title);
                    clusters.push(start_warm(&plan, *system).await?);
                }
                Err(reason) => println!("Skipped {}: {reason}.\n", system.name()),
            }
        }

        if clusters.len() > 1 {
            head.push("ratio".to_owned());
        }
        Ok(Comparison { plan, clusters, lines: vec![head] })
    }

    /// Adds the medians of timed rounds. One more round comes first, and does not count.
    async fn measure(&mut self, label: &str, work: Work) -> Result<()> {
        let results =
            self.take_turns(label, work, Limit::time(self.plan.round), 1 + self.plan.rounds).await?;
        let medians = |figure: fn(&Round) -> f64| {
            results.iter().map(move |rounds| median(rounds[1..].iter().map(figure)))
        };

        self.add_row(label, medians(|round| round.per_second));
        if self.plan.part != Part::All {
            self.add_row("… p50, ms", medians(|round| round.p50_ms));
            self.add_row("… p99, ms", medians(|round| round.p99_ms));
        }
        self.add_row("… server CPU, µs each", medians(|round| round.cpu_us));
        Ok(())
    }

    async fn measure_large_tree(&mut self) -> Result<()> {
        self.measure_random_writes().await?;

        if self.plan.part == Part::All {
            let label = "large tree: listings/s of 1,000 children, 15 sessions";
            let keys = self.plan.parents;
            let listings = Load { request: Request::List, sessions: 15, keys, key: random_parent, ..READS };
            self.measure(label, Work::Requests(listings)).await?;
        }

        let peaks = self.clusters.iter().map(Cluster::peak_mb).collect::<Result<Vec<_>>>()?;
        self.add_row("large tree: peak memory of a server, MB", peaks);
        Ok(())
    }

    /// Adds the medians of rounds with a fixed number of writes. A short round could end before a snapshot is due.
    async fn measure_large_writes(&mut self) -> Result<()> {
        let label = "writes/s of 100 kB each, 15 sessions";
        let work = Work::Requests(LARGE_WRITES);

        // This round warms the servers up, and does not count.
        self.take_turns(label, work, Limit::time(self.plan.round), 1).await?;

        let limit = Limit { duration: Duration::MAX, requests: self.plan.large_writes };
        let results = self.take_turns(label, work, limit, LARGE_ROUNDS).await?;
        let medians =
            |figure: fn(&Round) -> f64| results.iter().map(move |rounds| median(rounds.iter().map(figure)));

        self.add_row(label, medians(|round| round.per_second));
        if self.plan.part != Part::All {
            self.add_row("… p50, ms", medians(|round| round.p50_ms));
            self.add_row("… p99, ms", medians(|round| round.p99_ms));
        }
        self.add_row("… server CPU, µs each", medians(|round| round.cpu_us));
        self.add_row("… slowest write, ms", medians(|round| round.slowest_ms));
        Ok(())
    }

    /// Adds means over a fixed number of writes, since a median would leave out the rounds with snapshots.
    async fn measure_random_writes(&mut self) -> Result<()> {
        let label = "large tree: writes/s to random nodes, 64 sessions";
        let load = Load { keys: self.plan.parents * CHILDREN, key: random_child, ..WRITES };
        let limit = Limit { duration: Duration::MAX, requests: self.plan.writes };

        let before = self.newest_snapshots()?;
        let results = self.take_turns(label, Work::Requests(load), limit, self.plan.rounds).await?;
        let all_have_snapshots = self.newest_snapshots()?.iter().zip(&before).all(|(new, old)| new != old);
        ensure!(
            all_have_snapshots || !self.plan.requires_snapshots,
            "a server took no snapshot during the writes"
        );

        let means = |figure: fn(&Round) -> f64| {
            results.iter().map(move |rounds| rounds.iter().map(figure).sum::<f64>() / rounds.len() as f64)
        };
        self.add_row(label, means(|round| round.per_second.recip()).map(f64::recip));
        self.add_row("… server CPU, µs each", means(|round| round.cpu_us));

        let slowest = |rounds: &Vec<Round>| rounds.iter().map(|round| round.slowest_ms).fold(0.0, f64::max);
        self.add_row("… slowest write during snapshots, ms", results.iter().map(slowest));
        Ok(())
    }

    fn newest_snapshots(&self) -> Result<Vec<Option<u64>>> {
        let mut snapshots = Vec::new();
        for cluster in &self.clusters {
            for index in 0..SERVERS {
                snapshots.push(cluster.newest_snapshot(index)?);
            }
        }
        Ok(snapshots)
    }

    /// Returns the rounds of each cluster.
    async fn take_turns(
        &mut self,
        label: &str,
        work: Work,
        limit: Limit,
        rounds: usize,
    ) -> Result<Vec<Vec<Round>>> {
        let mut results = vec![Vec::new(); self.clusters.len()];
        for _ in 0..rounds {
            for (cluster, rounds) in self.clusters.iter_mut().zip(&mut results) {
                let round = work.run(cluster, limit).await?;
                eprintln!(
                    "{label}: {} {}, slowest {} ms, load generator {} µs each",
                    cluster.system.name(),
                    number(round.per_second),
                    number(round.slowest_ms),
                    number(round.generator_us),
                );

                rounds.push(round);
                cluster.wait_until_idle().await?;
            }
        }
        Ok(results)
    }

    /// Takes one figure for each cluster.
    fn add_row(&mut self, label: &str, figures: impl IntoIterator<Item = f64>) {
        let figures = Vec::from_iter(figures);
        let line = self.lines.push_mut(vec![label.to_owned()]);
        line.extend(figures.iter().copied().map(number));

        if let [ours, theirs] = figures[..] {
            line.push(table::ratio(ours / theirs));
        }
    }
}

async fn start_warm(plan: &Plan, system: System) -> Result<Cluster> {
    let mut cluster = Cluster::start(system).await?;
    load::create_keys(&cluster).await?;

    let start = Instant::now();
    let loads = plan.part.on_small_tree();
    while system == System::ZooKeeper && start.elapsed() < plan.jvm_warm_up * loads.len() as u32 {
        for (label, work) in loads {
            let round = work.run(&mut cluster, Limit::time(plan.round)).await?;
            eprintln!("warming up ZooKeeper, {label}: {}", number(round.per_second));
        }
    }
    Ok(cluster)
}

fn parent_path(parent: usize) -> String {
    format!("/services-{parent:04}")
}

/// A path of 30 bytes.
fn child_path(child: usize) -> String {
    format!("{}/instance-{child:06}", parent_path(child / CHILDREN))
}

fn random_parent(_: usize, parents: usize) -> String {
    parent_path(fastrand::usize(..parents))
}

fn random_child(_: usize, children: usize) -> String {
    child_path(fastrand::usize(..children))
}

/// One session on each server creates a third of the parents, with their children.
async fn create_large_tree(cluster: &Cluster, parents: usize) -> Result<()> {
    let mut running = JoinSet::new();
    for index in 0..SERVERS {
        let mut session = cluster.connect(index).await?;
        let own_parents = (index..parents).step_by(SERVERS);
        let children = own_parents.clone().flat_map(|parent| parent * CHILDREN..(parent + 1) * CHILDREN);
        let paths = own_parents.map(parent_path).chain(children.map(child_path));

        running.spawn(async move {
            session.run(Request::Create, paths, CREATIONS_IN_FLIGHT).await?;
            session.call(Request::Close, "").await
        });
    }

    for result in running.join_all().await {
        result?;
    }
    cluster.wait_until_idle().await
}
