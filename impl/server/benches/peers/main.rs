//! Measures three `quorated` processes beside three of ZooKeeper and three of etcd, and `quorated` alone with a million nodes.
//!
//! | arguments after `cargo bench --bench peers --` | run |
//! |---|---|
//! | `--summary` | the tables of `docs/reference/performance.md`, in about five minutes |
//! | `--summary data` | a large tree, listings, large values and a lock beside ZooKeeper, in about five minutes; without `--summary`, `quorated` alone |
//! | `writes` | only the writes of that table, with their latencies, in about four minutes |
//! | `lock` | only its lock, with the latencies, in a minute |
//! | `--summary large` | only its writes of 100 kB beside the large tree, in three minutes; without `--summary`, `quorated` alone |
//! | `memory` | the memory of `quorated` while its values are rewritten and grow, in a minute |
//! | `restart` | the table of growing trees, with a single snapshot cycle for each size |
//! | `consul` | Consul's API beside three servers of Consul, for `docs/reference/performance.md`, in two minutes |
//! | `agents` | a host's agent beside Consul's, and 100 to 1,000 simulated agents, for `docs/server/consul.md`, in two minutes |
//! | `changes` | the CPU time of a change at an agent with 100 or 1,000 services, beside Consul's, for `docs/server/consul.md` |
//! | `stress` | slow syncs beside ZooKeeper, and four kinds of failover, in five minutes |
//! | none | `quorated` alone with a smaller tree, in half a minute |
//! | `--test` | every step with every system, too briefly to measure anything |
//!
//! The words `load`, `failover` and `scale` select parts. Progress goes to standard error. `docs/reference/performance.md` describes the method.
//! `QUORATE_PROGRAM` names another `quorated` to measure.

mod cluster;
mod compare;
mod consul;
mod data;
mod etcd;
mod load;
#[cfg(unix)]
mod lock;
mod memory;
mod protocol;
mod scale;
mod session;
#[cfg(unix)]
mod stress;
mod system;
mod table;
mod zookeeper;

use anyhow::{Result, bail};
use std::path::Path;
use std::time::Duration;
use system::System;

const PARTS: [&str; 3] = ["load", "failover", "scale"];

/// These words select a full measurement, also without `--summary`.
const SELECTIONS: [&str; 8] =
    ["writes", "lock", "memory", "restart", "consul", "agents", "changes", "stress"];

const MEASUREMENT: (compare::Plan, scale::Plan) = (
    compare::Plan {
        jvm_warm_up: Duration::from_secs(66),
        round: Duration::from_millis(1500),
        rounds: 5,
        kills: 5,
    },
    scale::Plan { nodes: 1_000_000, ephemerals: 200_000, cycles: 2, writes: 200_000, restarts: 3 },
);

const BRIEF: (compare::Plan, scale::Plan) = (
    compare::Plan { rounds: 3, kills: 3, ..MEASUREMENT.0 },
    scale::Plan { nodes: 100_000, ephemerals: 20_000, ..MEASUREMENT.1 },
);

const SMOKE_TEST: (compare::Plan, scale::Plan) = (
    compare::Plan { jvm_warm_up: Duration::ZERO, round: Duration::from_millis(100), rounds: 1, kills: 1 },
    scale::Plan { nodes: 2_000, ephemerals: 200, cycles: 1, writes: 0, restarts: 1 },
);

const RESTART: scale::Plan = scale::Plan { ephemerals: 200, cycles: 1, writes: 0, ..MEASUREMENT.1 };

const DATA: data::Plan = data::Plan {
    part: data::Part::All,
    jvm_warm_up: Duration::from_secs(15),
    round: Duration::from_secs(1),
    rounds: 5,
    parents: 500,
    writes: 90_000,
    large_writes: 3_000,
    requires_snapshots: true,
};
const DATA_BRIEF: data::Plan = data::Plan { rounds: 1, writes: DATA.rounds * DATA.writes, ..DATA };
const DATA_SMOKE_TEST: data::Plan = data::Plan {
    part: data::Part::All,
    jvm_warm_up: Duration::ZERO,
    round: Duration::from_millis(100),
    rounds: 1,
    parents: 3,
    writes: 200,
    large_writes: 15,
    requires_snapshots: false,
};

const CONSUL: consul::Plan =
    consul::Plan { round: Duration::from_secs(1), rounds: 5, instances: [1_000, 10_000], interval: "10s" };
const CONSUL_SMOKE_TEST: consul::Plan =
    consul::Plan { round: Duration::from_millis(100), rounds: 1, instances: [3, 30], interval: "1s" };

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    // Dropping the run kills the servers and deletes their directories.
    tokio::select! {
        result = run(&arguments) => result?,
        _ = tokio::signal::ctrl_c() => bail!("interrupted"),
    }

    // Plain `cargo bench` runs this bench last, so the page of the earlier ones has scrolled away.
    let plots = Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("criterion").join("index.html");
    if arguments == ["--bench"] && plots.exists() {
        println!("The plots of the libraries and the engine: {}", plots.display());
    }
    Ok(())
}

async fn run(arguments: &[String]) -> Result<()> {
    let has = |flag| arguments.iter().any(|argument| argument == flag);
    // `cargo bench WORD` passes its filter to every bench.
    let has_filter = arguments.iter().any(|argument| !argument.starts_with('-'));
    let [load, failover, scale] = PARTS.map(|part| !has_filter || has(part));
    let is_selected = SELECTIONS.into_iter().any(has);
    if has("--list") || !(load || failover || scale || has("data") || has("large") || is_selected) {
        return Ok(());
    }
    if !cfg!(target_os = "linux") {
        println!("Skipped: this bench reads /proc, which needs Linux.");
        return Ok(());
    }
    // `cargo test` passes no `--bench`.
    let is_smoke_test = has("--test") || !has("--bench");
    let ((comparison, scaling), data_plan, systems) = if is_smoke_test {
        println!("A smoke test: these figures mean nothing.\n");
        (SMOKE_TEST, DATA_SMOKE_TEST, &System::ALL[..])
    } else if has("--summary") || is_selected {
        (MEASUREMENT, DATA, &System::ALL[..])
    } else {
        println!("Skipped ZooKeeper, etcd and Consul: this is a brief run.");
        println!("To compare with them, run `cargo bench --bench peers -- --summary`, or `-- consul`.\n");
        (BRIEF, DATA_BRIEF, &[System::Quorated][..])
    };
    if load || failover {
        println!("{}", compare::run(&comparison, systems, load, failover).await?);
    }
    if has("data") || (is_smoke_test && !has_filter) {
        println!("{}", data::run(data_plan, systems).await?);
    }
    for (word, part) in
        [("writes", data::Part::Writes), ("lock", data::Part::Lock), ("large", data::Part::LargeWrites)]
    {
        if has(word) {
            println!("{}", data::run(data::Plan { part, ..data_plan }, systems).await?);
        }
    }
    if has("memory") || (is_smoke_test && !has_filter) {
        println!("{}", cluster::bounded("rewriting values", memory::run(is_smoke_test)).await?);
    }
    if has("consul") || (is_smoke_test && !has_filter) {
        println!("{}", consul::run(if is_smoke_test { &CONSUL_SMOKE_TEST } else { &CONSUL }).await?);
    }
    if has("agents") {
        let (counts, idle_ms) = if is_smoke_test { ([2, 20], 100) } else { ([100, 1_000], 12_000) };
        let run = consul::agents::run(counts, Duration::from_millis(idle_ms));
        println!("{}", cluster::bounded("measuring agents", run).await?);
    }
    if has("changes") {
        let run = consul::agents::changes(if is_smoke_test { [2, 20] } else { [100, 1_000] });
        println!("{}", cluster::bounded("measuring an agent's changes", run).await?);
    }
    #[cfg(unix)]
    if has("stress") || (is_smoke_test && !has_filter) {
        println!("{}", stress::run(is_smoke_test).await?);
    }
    if has("restart") {
        println!("{}", scale::run(if is_smoke_test { &scaling } else { &RESTART }).await?);
    }
    if scale {
        println!("{}", scale::run(&scaling).await?);
    }
    Ok(())
}
