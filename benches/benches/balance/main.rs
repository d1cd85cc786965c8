//! How fast the balancer picks a host: the throughput, p50 and p99 of the default policy among 1,000 hosts.
//!
//! Each other policy is measured too, at 10, 1,000 and 100,000 hosts, beside `tower`'s power of two choices.
//!
//! | after `cargo bench --bench balance` | output |
//! |---|---|
//! | nothing | criterion's measurements; `-- --test` runs each once |
//! | `-- --brief` | the picks among 1,000 hosts |
//! | `-- --summary` | the tables of `docs/reference/performance.md` |
//! | `-- --scenarios` | the simulation of overload and faults on the same page |

mod peer;
mod queueing;
mod tables;
mod threads;

use criterion::{BenchmarkId, Criterion};
use quorate_benches::overview;
use quorate_benches::picks::{HOSTS, POLICIES, balancer, send};
use quorate_benches::shipped::{self, Report};
use quorate_core::balance::Policy;
use std::process::{self, Command};

/// Times `send`, which picks a host, counts the request as in flight, and ends it.
fn default_pick(report: &mut Report<'_>) {
    let (_publisher, mut picker) = balancer(Policy::ADAPTIVE, 1_000);
    let mut state = 1;
    shipped::measure(report, "balance", "one pick", 1, || shipped::elapsed(|| send(&mut picker, &mut state)));
}

/// The same pick under each policy, and through `tower`.
fn policies(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("balance/pick");
    for (name, policy) in POLICIES {
        for hosts in HOSTS {
            let (_publisher, mut picker) = balancer(policy, hosts);
            let mut state = 1;
            group.bench_function(BenchmarkId::new(name, hosts), |bencher| {
                bencher.iter(|| send(&mut picker, &mut state));
            });
        }
    }
    for hosts in HOSTS {
        let mut balance = peer::balancer(hosts);
        group.bench_function(BenchmarkId::new("tower, two choices", hosts), |bencher| {
            bencher.iter(|| peer::send(&mut balance));
        });
    }
    group.finish();
}

/// Runs the bench `scenarios`. It is in another package, because the tower layer brings HTTP and TLS into its build.
fn scenarios() -> ! {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["bench", "--bench", "scenarios"]).current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/.."));

    let status = cargo.status().expect("expected to start cargo");
    process::exit(status.code().unwrap_or(1))
}

/// Plain `cargo bench` runs this bench first.
const GREETING: &str = "\
`cargo bench` without arguments runs every bench, and takes about 30 minutes of CPU time with its build.
Each of these measures one protocol beside its peers, within a minute once it is built:
    cargo bench --bench paxos -- --brief
    cargo bench --bench peers -- lock
    cargo bench --bench balance -- --brief
";

fn main() {
    let has = |flag| std::env::args().any(|argument| argument == flag);
    if has("--scenarios") {
        scenarios();
    }
    if has("--brief") {
        shipped::table(default_pick);
        return tables::brief();
    }
    if has("--summary") {
        tables::summary();
        threads::summary();
        queueing::summary(&POLICIES);
        return queueing::shares();
    }

    if std::env::args().skip(1).eq(["--bench"]) {
        println!("{GREETING}");
    }
    overview::run(env!("CARGO_TARGET_TMPDIR"), "balance", |criterion| {
        default_pick(&mut Report::Criterion(criterion));
        policies(criterion);
    });
}
