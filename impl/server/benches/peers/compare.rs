//! The comparison with peers. All clusters run at once, and take turns under load, so that a slow spell of the machine affects them alike.

use crate::cluster::Cluster;
use crate::load::{self, Load, PIPELINED_WRITES, READS, Round, WRITES};
use crate::system::System;
use crate::table::{self, median, number};
use anyhow::Result;
use std::time::{Duration, Instant};

const LOADS: [(&str, Load); 3] =
    [("writes", WRITES), ("pipelined writes", PIPELINED_WRITES), ("reads", READS)];

pub(crate) struct Plan {
    /// The time under all loads in turn before ZooKeeper is measured. The others get one round of each load.
    pub(crate) jvm_warm_up: Duration,
    pub(crate) round: Duration,
    pub(crate) rounds: usize,
    pub(crate) kills: usize,
}

/// A cluster, and what has been measured on it.
struct Subject {
    title: String,
    cluster: Cluster,
    /// For each of [`LOADS`].
    rounds: [Vec<Round>; LOADS.len()],
    resident_mb: f64,
    gaps: Vec<Duration>,
}

impl Subject {
    fn median(&self, load: usize, figure: fn(&Round) -> f64) -> f64 {
        median(self.rounds[load].iter().map(figure))
    }
}

/// A label, and its figure.
type Row = (&'static str, fn(&Subject) -> f64);

const LOAD_ROWS: [Row; 9] = [
    ("writes/s, 64 sessions", |it| it.median(0, |round| round.per_second)),
    ("… p50, ms", |it| it.median(0, |round| round.p50_ms)),
    ("… p99, ms", |it| it.median(0, |round| round.p99_ms)),
    ("… server CPU, µs each", |it| it.median(0, |round| round.cpu_us)),
    ("writes/s, 1 session, 500 in flight", |it| it.median(1, |round| round.per_second)),
    ("… server CPU, µs each", |it| it.median(1, |round| round.cpu_us)),
    ("reads/s, 64 sessions", |it| it.median(2, |round| round.per_second)),
    ("… server CPU, µs each", |it| it.median(2, |round| round.cpu_us)),
    ("memory of a server, MB", |it| it.resident_mb),
];

const FAILOVER_ROW: Row =
    ("write gap after `kill -9`, ms", |it| median(it.gaps.iter().map(|gap| gap.as_secs_f64() * 1e3)));

/// Returns the table. The first system must be `quorated`.
pub(crate) async fn run(plan: &Plan, systems: &[System], load: bool, failover: bool) -> Result<String> {
    let (mut subjects, mut rows) = (Vec::new(), Vec::new());
    for system in systems {
        match system.title() {
            Ok(title) => subjects.push(prepare(plan, *system, title).await?),
            Err(reason) => println!("Skipped {}: {reason}.\n", system.name()),
        }
    }
    if load {
        measure_loads(plan, &mut subjects).await?;
        rows.extend(LOAD_ROWS);
    }
    if failover {
        measure_gaps(plan, &mut subjects).await?;
        rows.push(FAILOVER_ROW);
    }
    Ok(render(&subjects, &rows))
}

/// Starts a cluster, and warms it up.
async fn prepare(plan: &Plan, system: System, title: String) -> Result<Subject> {
    let mut cluster = Cluster::start(system).await?;
    load::create_keys(&cluster).await?;
    let end = Instant::now() + if system == System::ZooKeeper { plan.jvm_warm_up } else { Duration::ZERO };
    loop {
        let mut rates = Vec::new();
        for (name, load) in LOADS {
            rates.push(format!(
                "{} {name}/s",
                number(load::run(&mut cluster, load, plan.round).await?.per_second)
            ));
        }
        eprintln!("warming up {title}: {}", rates.join(", "));
        if Instant::now() >= end {
            return Ok(Subject {
                title,
                cluster,
                rounds: Default::default(),
                resident_mb: 0.0,
                gaps: Vec::new(),
            });
        }
    }
}

async fn measure_loads(plan: &Plan, subjects: &mut [Subject]) -> Result<()> {
    for round in 0..plan.rounds {
        for (index, (name, load)) in LOADS.into_iter().enumerate() {
            let mut rates = Vec::new();
            // A system may still collect garbage or write back after its turn, so the order changes.
            let mut order: Vec<&mut Subject> = subjects.iter_mut().collect();
            if round % 2 == 1 {
                order.reverse();
            }
            for subject in order {
                let figures = load::run(&mut subject.cluster, load, plan.round).await?;
                rates.push(format!("{} {}", subject.cluster.system.name(), number(figures.per_second)));
                subject.rounds[index].push(figures);
            }
            eprintln!("round {}, {name}/s: {}", round + 1, rates.join(", "));
        }
    }
    subjects
        .iter_mut()
        .try_for_each(|subject| subject.cluster.resident_mb().map(|mb| subject.resident_mb = mb))
}

async fn measure_gaps(plan: &Plan, subjects: &mut [Subject]) -> Result<()> {
    for kill in 1..=plan.kills {
        for Subject { cluster, gaps, .. } in subjects.iter_mut() {
            // This load also shows that the server of the last kill has caught up.
            load::run(cluster, WRITES, plan.round / 3).await?;
            let gap = load::write_gap(cluster).await?;
            eprintln!("kill {kill}, {}: {} ms", cluster.system.name(), gap.as_millis());
            gaps.push(gap);
            cluster.leader().await?;
        }
    }
    Ok(())
}

fn render(subjects: &[Subject], rows: &[Row]) -> String {
    let (ours, peers) = (&subjects[0], &subjects[1..]);
    let mut head = vec!["three servers".to_owned()];
    head.extend(subjects.iter().map(|subject| subject.title.clone()));
    head.extend(peers.iter().map(|peer| format!("ratio to {}", peer.cluster.system.name())));
    let mut lines = vec![head];
    for (label, figure) in rows {
        let line = lines.push_mut(vec![(*label).to_owned()]);
        line.extend(subjects.iter().map(|subject| number(figure(subject))));
        line.extend(peers.iter().map(|peer| table::ratio(figure(ours) / figure(peer))));
    }
    table::render(&lines)
}
