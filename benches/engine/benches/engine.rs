//! Compares the engine with stateright's breadth-first search: the same model, the same claims, one thread each.
//!
//! For node code, CPU seconds, memory and two threads, see the program `engine_peers`.

mod validation;

use criterion::{BenchmarkGroup, Criterion, Throughput, measurement::WallTime};
use quorate::engine::{Options, search};
use quorate_benches::overview;
use quorate_model_checks::calibration::paxos_register::PaxosRegister;
use quorate_model_checks::calibration::two_phase_commit::TwoPhaseCommit;
use quorate_spec::Spec;
use stateright::Checker;
use std::hash::Hash;
use std::hint::black_box;

/// Benchmarks our search of `model`, and stateright's.
fn with_stateright<M>(group: &mut BenchmarkGroup<'_, WallTime>, model: &M)
where
    M: Spec + Clone + Send + Sync + 'static,
    M::State: Clone + Eq + Hash + Send + Sync + 'static,
    M::Action: Clone + PartialEq + Send + Sync,
{
    group.bench_function("quorate", |bencher| {
        bencher.iter(|| black_box(search(model, &Options::single()).unique_states));
    });
    group.bench_function("stateright", |bencher| {
        bencher
            .iter(|| black_box(model.clone().checker().threads(1).spawn_bfs().join().unique_state_count()));
    });
}

fn two_phase_commit(criterion: &mut Criterion) {
    let rich = TwoPhaseCommit::new(7);
    let mut group = criterion.benchmark_group("engine/2pc-7");
    group.sample_size(10).throughput(Throughput::Elements(296_448));
    with_stateright(&mut group, &rich);
    group.finish();
}

fn paxos_register(criterion: &mut Criterion) {
    let model = PaxosRegister { clients: 3 };
    let mut group = criterion.benchmark_group("engine/paxos-3");
    group.sample_size(10).throughput(Throughput::Elements(1_194_428));
    with_stateright(&mut group, &model);
    group.finish();
}

fn main() {
    overview::run(env!("CARGO_TARGET_TMPDIR"), "engine", |criterion| {
        two_phase_commit(criterion);
        paxos_register(criterion);
        validation::bench(criterion);
    });
}
