//! Common defects under a simulation and under turmoil, and the speed and memory of a simulation.
//!
//! Run it with `cargo test --bench cases`. An argument selects one part: `speed`, `trace`, `election`,
//! `quorate` or `turmoil`.

#![allow(dead_code, reason = "each tool uses only a part of the included programs")]

use quorate::check::{Check, Context};
use quorate::judge::{Judgement, PropertyResult};
use quorate_tokio::Simulation;
use rustix::time::{ClockId, clock_gettime};
use std::io::Write;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

// SAFETY: no reference into a static leaves its host.
quorate_tokio::intercept_io!(unsafe fresh_statics);

const SEEDS: u64 = 100;
const TRIALS: u64 = 9;

mod ours {
    pub(crate) mod system {
        include!("../../../tests/sockets/system.rs");
    }
    pub(crate) mod programs {
        include!("../../../tests/sockets/programs.rs");
    }
    pub(crate) mod election {
        include!("../../../tests/sockets/election.rs");
    }
}

mod theirs {
    pub(crate) mod system {
        pub(crate) use turmoil::fs::shim::std::fs::{self, sync_dir};
        pub(crate) use turmoil::lookup as address;
        pub(crate) use turmoil::net::{TcpListener, TcpStream, UdpSocket};

        pub(crate) struct Setup(pub(crate) turmoil::Sim<'static>);

        async fn succeed(main: impl Future<Output = ()>) -> turmoil::Result {
            main.await;
            Ok(())
        }

        impl Setup {
            pub(crate) fn host<F: Future<Output = ()> + 'static>(
                &mut self,
                name: &str,
                main: impl Fn() -> F + 'static,
            ) {
                self.0.host(name, move || succeed(main()));
            }

            pub(crate) fn client(&mut self, name: &str, main: impl Future<Output = ()> + 'static) {
                self.0.client(name, succeed(main));
            }
        }

        pub(crate) fn folder(_: &str) -> std::path::PathBuf {
            "/".into()
        }
    }
    pub(crate) mod programs {
        include!("../../../tests/sockets/programs.rs");
    }
    pub(crate) mod election {
        include!("../../../tests/sockets/election.rs");
    }
}

fn cpu_seconds() -> f64 {
    let time = clock_gettime(ClockId::ProcessCPUTime);
    time.tv_sec as f64 + time.tv_nsec as f64 / 1e9
}

fn run(simulation: Simulation) -> (PropertyResult, Vec<String>) {
    let mut outcome = Check::from(simulation).run(&Context { traces: None, ..Context::default() }, "bench");
    (outcome.results.remove(0), [outcome.statistics, outcome.case].concat())
}

fn speed() {
    let call = Simulation::new(|sim| {
        sim.host("db", ours::programs::echo);
        for name in ["first", "second"] {
            sim.client(name, async { assert_eq!(ours::programs::call_once(1).await.unwrap(), 1) });
        }
    });
    for runs in [1_000, 10_000, 40_000] {
        let start = cpu_seconds();
        let runs = run(call.clone().deviations(4).max_runs(runs)).0.triggers;
        let rate = runs as f64 / (cpu_seconds() - start);
        let resident = memory_stats::memory_stats().unwrap().physical_mem / 1024;
        println!("{runs} runs: {rate:.0} per CPU second, {resident} KiB resident");
    }
}

/// The time to write a counterexample must follow its length, although each write is a place for deviations.
fn trace() {
    let traces = tempfile::tempdir().unwrap();
    // The first check of a process also tests the simulation.
    for writes in [1, 100, 1_000] {
        let simulation = Simulation::new(move |sim| {
            sim.blocking_host("db", move || {
                let mut log = std::fs::File::create(quorate_tokio::folder("db").join("log")).unwrap();
                for _ in 0..writes {
                    log.write_all(b"record").and(log.sync_data()).unwrap();
                }
            });
            sim.client("app", async { panic!("planted") });
        });
        let check = Check::from(simulation.kills(1).power_cuts(1));

        let start = cpu_seconds();
        let outcome =
            check.run(&Context { traces: Some(traces.path().to_owned()), ..Context::default() }, "bench");
        assert!(outcome.results[0].trace.is_some());
        println!("a counterexample with {writes} writes: {:.2} CPU seconds", cpu_seconds() - start);
    }
}

fn under_quorate() {
    for case in &ours::programs::CASES {
        let simulation = |is_fixed| case.bounds(Simulation::new(move |sim| (case.program)(sim, is_fixed)));
        let (found, lines) = run(simulation(false).fails_with(case.symptom));
        let (fixed, _) = run(simulation(true));
        assert_eq!([&found.judgement, &fixed.judgement], [&Judgement::Met; 2], "{found:?} {fixed:?}");
        let last = lines.last().unwrap();
        println!(
            "{}: found in {} runs, {last}; corrected: {} runs pass",
            case.name, found.triggers, fixed.triggers
        );
    }
}

/// Whether one run fails. A case that needs a crash gets one at a random time; turmoil has no call for a reset.
fn fails_under_turmoil(case: &theirs::programs::Case, is_fixed: bool, latency: Duration, seed: u64) -> bool {
    use theirs::programs::{Needs, SECOND};
    let mut builder = turmoil::Builder::new();
    builder
        .rng_seed(seed)
        .max_message_latency(latency)
        .tick_duration(SECOND / 50)
        .simulation_duration(200 * SECOND);
    let mut setup = theirs::system::Setup(builder.build());
    (case.program)(&mut setup, is_fixed);

    let mut sim = setup.0;
    let run = || -> turmoil::Result {
        if matches!(case.needs, Needs::Kill | Needs::PowerCut) {
            let crash = latency.mul_f64(fastrand::Rng::with_seed(seed).f64());
            let run_until = |sim: &mut turmoil::Sim, time| -> turmoil::Result {
                while sim.elapsed() < time {
                    sim.step()?;
                }
                Ok(())
            };
            run_until(&mut sim, crash)?;
            sim.crash("db");
            run_until(&mut sim, crash + SECOND)?;
            sim.bounce("db");
        }
        sim.run()
    };
    !matches!(catch_unwind(AssertUnwindSafe(run)), Ok(Ok(())))
}

fn under_turmoil() {
    std::panic::set_hook(Box::new(|_| {}));
    for case in &theirs::programs::CASES {
        // The first is turmoil's default, and the second exceeds the programs' timeouts of a second.
        for latency in [100, 5_000].map(Duration::from_millis) {
            let [found, false_alarm] = [false, true]
                .map(|is_fixed| (1..=SEEDS).find(|seed| fails_under_turmoil(case, is_fixed, latency, *seed)));
            println!(
                "{}, latency up to {latency:?}: first failing seed {found:?}; corrected: {false_alarm:?}",
                case.name
            );
        }
    }
}

/// The median of the CPU seconds in which `find` finds a defect, beginning at different seeds.
fn median_seconds(find: impl Fn(u64)) -> f64 {
    let mut times = Vec::from_iter((0..TRIALS).map(|trial| {
        let start = cpu_seconds();
        find(trial * 1_000_000);
        cpu_seconds() - start
    }));
    times.sort_by(f64::total_cmp);
    times[times.len() / 2]
}

/// The time until the first run with two leaders. turmoil does not shrink, so that is timed apart.
fn election() {
    let simulation = |first: u64| {
        let simulation = Simulation::new(|sim| ours::election::election(sim, false));
        simulation.deviations(0).random_runs(first..first + 1_000_000).fails_with("two leaders")
    };
    let mut searches = std::cell::RefCell::new(Vec::new());
    let whole = median_seconds(|first| {
        let (result, _) = run(simulation(first));
        assert_eq!(result.judgement, Judgement::Met, "{result:?}");
        searches.borrow_mut().push(result.cpu_seconds);
    });
    let searches = searches.get_mut();
    searches.sort_by(f64::total_cmp);
    println!("quorate: {:.2} s, and {whole:.2} s with shrinking and the trace", searches[searches.len() / 2]);

    std::panic::set_hook(Box::new(|_| {}));
    for latency in [3, 10].map(Duration::from_secs) {
        let fails = |seed: u64| {
            let mut builder = turmoil::Builder::new();
            builder.rng_seed(seed).max_message_latency(latency).tick_duration(Duration::from_millis(50));
            let mut setup =
                theirs::system::Setup(builder.simulation_duration(Duration::from_secs(60)).build());
            theirs::election::election(&mut setup, false);
            catch_unwind(AssertUnwindSafe(|| setup.0.run().unwrap())).is_err()
        };
        let seconds = median_seconds(|first| _ = (first..first + 2_000).find(|seed| fails(*seed)));
        println!("turmoil, latency up to {latency:?}, at most 2,000 seeds: {seconds:.2} s");
    }
}

fn main() {
    let wanted = std::env::args().skip(1).find(|argument| !argument.starts_with('-'));
    let parts = [
        ("speed", speed as fn()),
        ("trace", trace),
        ("quorate", under_quorate),
        ("election", election),
        ("turmoil", under_turmoil),
    ];
    for (name, part) in parts {
        if wanted.as_ref().is_none_or(|wanted| wanted == name) {
            part();
        }
    }
}
