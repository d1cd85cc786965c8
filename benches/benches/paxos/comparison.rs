//! Quorate beside omnipaxos and raft-rs, under criterion.
//!
//! The setup is the same for all: three replicas in one thread, no syncs, a perfect network, each library's own
//! batching, and growing logs. A closed loop keeps `window` commands in flight, and an entry counts when the leader
//! knows that it is decided. Three things differ:
//!
//! * The followers of Quorate and raft-rs output every decided entry. The bench does not read those of omnipaxos.
//! * omnipaxos announces decisions in a separate message, while Quorate and raft-rs piggyback them on the next
//!   proposal or heartbeat. One row of `--summary` shows Quorate with a separate message.
//! * raft-rs takes only owned bytes.

use crate::load::{WINDOWS, owned, shared};
use crate::peers::{omni::Omni, raft::Raft};
use criterion::{BatchSize, BenchmarkGroup, BenchmarkId, Criterion, Throughput, measurement::WallTime};
use quorate_benches::applied::{Applied, Weighing};
use quorate_benches::ours::Ours;
use quorate_benches::trio::{Trio, decide};
use quorate_core::batch::Batch;

pub(crate) fn libraries(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("paxos/decided");
    bench::<Ours<Batch<u8>, false>>(&mut group, "quorate-shared", &shared());
    bench::<Omni<Batch<u8>>>(&mut group, "omnipaxos-shared", &shared());
    bench::<Ours<Vec<u8>, false>>(&mut group, "quorate-owned", &owned());
    bench::<Omni<Vec<u8>>>(&mut group, "omnipaxos-owned", &owned());
    bench::<Applied<Weighing<Batch<u8>>>>(&mut group, "quorate-applied-shared", &shared());
    bench::<Applied<Weighing<Vec<u8>>>>(&mut group, "quorate-applied-owned", &owned());
    bench::<Raft>(&mut group, "raft-rs-owned", &owned());
}

fn bench<T: Trio>(group: &mut BenchmarkGroup<'_, WallTime>, name: &str, command: &T::Command) {
    for window in WINDOWS {
        let count = 10_000;
        group.throughput(Throughput::Elements(count as u64));
        group.sample_size(10);
        group.bench_function(BenchmarkId::new(name, window), |bencher| {
            let measured = |mut trio: T| {
                decide(&mut trio, command, count, window);
                trio
            };
            bencher.iter_batched(|| T::start(window), measured, BatchSize::LargeInput);
        });
    }
}
