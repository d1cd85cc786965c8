//! Trace validation of runs of growing length, and of a sound and a damaged run of ten processes.

mod cluster;

use criterion::{BenchmarkId, Criterion, SamplingMode, Throughput};
use quorate::prelude::{Claims, Kind, Model, Spec};
use quorate::validate::{LogVerdict, Validator};
use serde_json::json;
use std::path::{Path, PathBuf};

const PROCESSES: usize = 3;

/// A lease with fencing tokens. The state is its holder and the next token.
struct Lease;

#[derive(Clone, PartialEq, Debug)]
enum Action {
    Grant { holder: usize, token: usize },
    Expire,
}

impl Model for Lease {
    type State = (Option<usize>, usize);
    type Action = Action;

    fn init_states(&self) -> Vec<Self::State> {
        vec![(None, 0)]
    }

    fn actions(&self, &(holder, token): &Self::State, actions: &mut Vec<Action>) {
        match holder {
            Some(_) => actions.push(Action::Expire),
            None => actions.extend((0..PROCESSES).map(|holder| Action::Grant { holder, token })),
        }
    }

    fn next_state(&self, &(_, next_token): &Self::State, action: Action) -> Option<Self::State> {
        Some(match action {
            Action::Grant { holder, token } => (Some(holder), token + 1),
            Action::Expire => (None, next_token),
        })
    }
}

impl Spec for Lease {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("Grant"), Kind("Expire")]
    }

    fn kind(&self, action: &Action) -> Kind {
        Kind(if *action == Action::Expire { "Expire" } else { "Grant" })
    }

    fn claims(&self, _: &mut Claims<Self>) {}
}

/// The processes take turns. They log neither the holder nor the expiries.
fn record(events: usize) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for process in 0..PROCESSES {
        let mut text = String::new();
        for token in (process..events).step_by(PROCESSES) {
            let event =
                json!({ "action": "Grant", "token": token, "send": token, "receive": token.checked_sub(1) });
            text.push_str(&format!("{event}\n"));
        }

        let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("validate-{events}-{process}.jsonl"));
        std::fs::write(&file, text).expect("expected cargo's temporary folder to be writable");
        files.push(file);
    }
    files
}

pub(crate) fn bench(criterion: &mut Criterion) {
    lengths(criterion);
    ten_files(criterion);
}

fn ten_files(criterion: &mut Criterion) {
    let validator = Validator::new(cluster::Cluster);
    let mut group = criterion.benchmark_group("engine/validate-cluster");
    group.sample_size(10).sampling_mode(SamplingMode::Flat);

    for (name, is_damaged) in [("accepted", false), ("damaged", true)] {
        let files = cluster::record(is_damaged);
        let (server, line) = cluster::DAMAGED;
        let expected = if is_damaged {
            format!("no action explains {}:{line}.", files[server].display())
        } else {
            "Accepted: ".to_owned()
        };

        group.bench_function(name, |bencher| {
            bencher.iter(|| {
                let report = validator.validate(&files).expect("expected readable files").to_string();
                assert!(report.contains(&expected), "{report}");
            });
        });
    }
    group.finish();
}

fn lengths(criterion: &mut Criterion) {
    let validator = Validator::new(Lease).unlogged(["Expire"]);
    let mut group = criterion.benchmark_group("engine/validate");
    group.sample_size(10).sampling_mode(SamplingMode::Flat);

    for events in [10_000, 100_000] {
        let files = record(events);
        group.throughput(Throughput::Elements(events as u64));
        group.bench_function(BenchmarkId::new("quorate", events), |bencher| {
            bencher.iter(|| {
                assert_eq!(validator.validate(&files).map(|run| run.verdict), Ok(LogVerdict::Accepted))
            });
        });
    }
    group.finish();
}
