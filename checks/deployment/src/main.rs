//! Runs simulated deployments on fresh seeds, or explains one seed.

use clap::Parser;
use quorate::world::timed::Report;
use quorate_allocator as _;
use quorate_deployment::{Deployment, LENGTH};
use std::hash::{BuildHasher, RandomState};
use std::process::ExitCode;
use std::time::Duration;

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
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let has_passed = match arguments.seed {
        Some(seed) => {
            let deployment = Deployment::draw(seed, LENGTH);
            println!("{}", deployment.explain());
            deployment.run().failures.is_empty()
        }
        None => {
            let first = arguments.from.unwrap_or_else(|| RandomState::new().hash_one(()) as u32);
            run_many(first.into(), Duration::from_secs(3_600) * arguments.hours, arguments.expect.as_deref())
        }
    };
    if has_passed { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn run_many(first: u64, total: Duration, expected: Option<&str>) -> bool {
    println!("seeds from {first}");
    let mut report = Report::default();
    for seed in first..first + total.as_secs() / LENGTH.as_secs() {
        report.add(Deployment::draw(seed, LENGTH).run());
        if report.failures.last().is_some_and(|failure| Some(failure.claim) == expected) {
            println!("{report}");
            return true;
        }
    }

    println!("{report}");
    if let Some(failure) = report.failures.first() {
        println!("to reproduce: cargo run --release --bin quorate-deployment -- --seed {}", failure.seed);
    }
    report.is_green() && expected.is_none()
}
