//! Runs simulated deployments on fresh seeds, or explains one seed.

use clap::Parser;
use quorate::world::timed::TimedReport;
use quorate_allocator as _;
use quorate_deployment::{Deployment, LENGTH};
use std::hash::{BuildHasher, RandomState};
use std::process::ExitCode;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

const HOUR: Duration = Duration::from_secs(3_600);

/// Simulates deployments of quorated under drawn faults, and checks that they stay available.
#[derive(Parser)]
struct Arguments {
    /// The simulated hours of all runs together
    #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u32).range(1..))]
    hours: u32,
    /// The first of the consecutive seeds [default: a random one]
    #[arg(long, value_name = "SEED")]
    from: Option<u32>,
    /// Succeed at the first violation of this property, and fail without one. This tests a planted defect
    #[arg(long, value_name = "PROPERTY")]
    expect: Option<String>,
    /// Run only this seed, shorten its plan, and save its trace
    #[arg(long, conflicts_with_all = ["hours", "from", "expect"])]
    seed: Option<u64>,
    /// Measure the speed and the memory of one simulated hour with three servers
    #[arg(long, conflicts_with_all = ["hours", "from", "expect", "seed"])]
    bench: bool,
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let has_passed = match arguments.seed {
        Some(seed) => {
            let deployment = Deployment::draw(seed, LENGTH);
            println!("{}", deployment.explain());
            deployment.run().failures.is_empty()
        }
        None if arguments.bench => bench(),
        None => {
            let first = arguments.from.unwrap_or_else(|| RandomState::new().hash_one(()) as u32);
            run_many(first.into(), HOUR * arguments.hours, arguments.expect.as_deref())
        }
    };
    if has_passed { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn run_many(first: u64, total: Duration, expected: Option<&str>) -> bool {
    println!("seeds from {first}");
    let start = Instant::now();
    let mut report = TimedReport::default();
    for seed in first..first + total.as_secs() / LENGTH.as_secs() {
        report.add(Deployment::draw(seed, LENGTH).run());
        if report.failures.last().is_some_and(|failure| Some(failure.claim) == expected) {
            println!("{report}");
            return true;
        }
    }

    println!("{report}\n{}", speed(&report, start.elapsed()));
    if let Some(failure) = report.failures.first() {
        println!("to reproduce: cargo run --release --bin quorate-deployment -- --seed {}", failure.seed);
    }
    report.is_green() && expected.is_none()
}

fn bench() -> bool {
    let mut deployments = (0..).map(|seed| Deployment::draw(seed, HOUR));
    let deployment = deployments.find(|deployment| deployment.servers() == 3).expect("seeds never end");

    let (finished, is_finished) = mpsc::channel::<()>();
    let sampler = std::thread::spawn(move || {
        let mut samples = Vec::new();
        while is_finished.recv_timeout(Duration::from_millis(10)) == Err(RecvTimeoutError::Timeout) {
            samples.extend(quorate_memory::resident_bytes());
        }
        samples
    });

    let start = Instant::now();
    let report = deployment.run();
    println!("{}", speed(&report, start.elapsed()));
    drop(finished);

    let samples = sampler.join().expect("the sampler does not panic");
    let quarters = samples.chunks(samples.len().div_ceil(4).max(1));
    let peaks: Vec<u64> = quarters.filter_map(|quarter| Some(quarter.iter().max()? >> 20)).collect();
    println!("peak memory in each quarter of the run, in MiB: {peaks:?}");
    report.failures.is_empty()
}

fn speed(report: &TimedReport, elapsed: Duration) -> String {
    let ratio = report.simulated.div_duration_f64(elapsed);
    let steps = report.steps as f64 / elapsed.as_secs_f64();
    format!("{ratio:.0} times real time, {steps:.0} steps a second")
}
