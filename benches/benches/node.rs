//! The workloads of [`quorate_benches::node`], for one client and for 64.

use criterion::{Criterion, Throughput};
use quorate_benches::node::{Cluster, WORKLOADS};
use quorate_benches::overview;

fn measure(criterion: &mut Criterion, group: &str, clients: usize) {
    let mut group = criterion.benchmark_group(group);
    group.throughput(Throughput::Elements(clients as u64));

    for (name, workload) in WORKLOADS {
        let mut cluster = Cluster::start();
        let mut round = workload(&mut cluster, clients);
        group.bench_function(name, |bencher| {
            bencher.iter_custom(|rounds| (0..rounds).map(|_| round(&mut cluster)).sum());
        });
    }
    group.finish();
}

fn main() {
    overview::run(env!("CARGO_TARGET_TMPDIR"), "node", |criterion| {
        measure(criterion, "node/latency", 1);
        measure(criterion, "node/throughput", 64);
    });
}
