//! Three replicas of a key-value store on `quorate-runtime`, with loopback sockets and real syncs.
//!
//! The load is that of the server's bench `peers`: clients at all replicas replace the 100-byte values of 1,024 keys.

use criterion::{Criterion, SamplingMode, Throughput};
use quorate_benches::overview;
use quorate_runtime::{Config, Replica};
use quorate_server_fixtures::cluster::Port;
// The included store derives its encoding.
use serde as _;
use std::time::{Duration, Instant};
use tokio::runtime::{Builder, Runtime};

include!("../../../impl/runtime/examples/kv/store.rs");

/// Each client executes this many commands, one at a time. Returns their latencies.
fn load(replicas: &[(Runtime, Replica<Store>)], clients: u64, commands: u64) -> Vec<Duration> {
    let mut tasks = Vec::new();
    for (client, (runtime, store)) in (0..clients).zip(replicas.iter().cycle()) {
        let store = store.clone();
        tasks.push(runtime.spawn(async move {
            let mut latencies = Vec::new();
            for command in 0..commands {
                let key = ((command * clients + client) % 1024).to_string();
                let started = Instant::now();
                store.execute(Put { key, value: "x".repeat(100) }).await.unwrap();
                latencies.push(started.elapsed());
            }
            latencies
        }));
    }
    tasks.into_iter().flat_map(|task| replicas[0].0.block_on(task).unwrap()).collect()
}

fn measure(criterion: &mut Criterion) {
    let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let ports = [(); 3].map(|()| Port::reserve());
    let replicas = [0, 1, 2].map(|id| {
        let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let config = Config::new("bench", directory.path().join(id.to_string()));
        let store = runtime.block_on(Replica::start(config.members(id, ports.iter().map(Port::addr))));
        (runtime, store.unwrap())
    });
    // This waits for the election.
    load(&replicas, 3, 1);

    let mut group = criterion.benchmark_group("runtime/commands");
    group.sampling_mode(SamplingMode::Flat).sample_size(10).measurement_time(Duration::from_secs(8));
    for clients in [3, 64, 500] {
        let mut latencies = Vec::new();
        let mut total = Duration::ZERO;
        group.throughput(Throughput::Elements(clients)).bench_function(
            format!("{clients} clients"),
            |bencher| {
                bencher.iter_custom(|commands| {
                    let started = Instant::now();
                    latencies.extend(load(&replicas, clients, commands));
                    total += started.elapsed();
                    started.elapsed()
                });
            },
        );

        latencies.sort_unstable();
        if let [Some(p50), Some(p99)] = [50, 99].map(|percent| latencies.get(latencies.len() * percent / 100))
        {
            let rate = latencies.len() as f64 / total.as_secs_f64();
            println!("{clients} clients: {rate:.0} commands/s, p50 {p50:.2?}, p99 {p99:.2?}");
        }
    }
    group.finish();
}

fn main() {
    overview::run(env!("CARGO_TARGET_TMPDIR"), "runtime", measure);
}
