//! `QUORATE_SEED` gives every kind of random check other runs, except those that must repeat theirs.

use super::{failure, run};
use quorate::check::{Check, Context};
use quorate::prelude::*;
use quorate::registry::TimedRuns;
use quorate::test::{check, redraw_in, replay_in, timed_runs};
use quorate::world::timed::{Incident, Plan, Timed};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::time::Duration;

include!("../../snippets/tickets.rs");
include!("../../snippets/mapping.rs");

thread_local! {
    /// A digest of the worlds that the runs have passed through.
    static SEEN: Cell<u128> = const { Cell::new(0) };
}

fn world(config: Config) -> Scope<Tickets, Issued> {
    let scope = World::of::<Tickets>(1).config(config).ghost::<Issued>().requests(vec![Take; 4]);
    scope.slow_disk().crashes(2).claim(|claims| {
        claims.always("unique", "no ticket is issued twice", |_, world| {
            SEEN.set(quorate::engine::fingerprint(&(SEEN.get(), world)));
            world.ghost().0.is_sorted_by(|earlier, later| earlier < later)
        });
    })
}

fn plan(seed: u64) -> Plan<Tickets> {
    let mut plan = Plan::new(seed, Duration::from_secs(1));
    for micros in 0..20 {
        plan.request(Duration::from_micros(100 * micros * micros), NodeId(0), Take);
    }
    plan.add(Duration::from_millis(20), Duration::from_millis(1), Incident::Crash(NodeId(0)));
    plan
}

fn sampling(config: Config) -> Sampling<Scope<Tickets, Issued>> {
    Sampling::new("p", "m", world(config), Form::debug()).seeds(500..540)
}

fn sampled() {
    check(sampling(Config::Careful));
}

fn print_digest(name: &str, runs: impl FnOnce()) {
    SEEN.set(0);
    runs();
    println!("\ndigest of {name}: {}", SEEN.get());
}

/// The other tests read its output.
#[test]
fn checks_of_every_kind_give_a_result() {
    let careful = || world(Config::Careful);
    let proptest = || ProptestCheck::new("p", "m", careful(), Form::debug()).cases(10);
    let lockstep = || LockstepTest::new("p", "m", Refinement::new(careful(), OnWorld(Mapped))).seeds(0..10);
    let timed = || TimedRuns::new("p", "m", Timed::new(careful()), plan);
    let checks: [(&str, Check); 8] = [
        ("sampling", sampling(Config::Careful).into()),
        ("proptest", proptest().into()),
        ("lockstep", lockstep().into()),
        ("timed", timed().into()),
        ("fixed sampling", sampling(Config::Careful).planted("defect").into()),
        ("fixed proptest", proptest().violated("unique").into()),
        ("fixed lockstep", lockstep().planted("defect").into()),
        ("fixed timed", timed().violated("unique").into()),
    ];

    for (name, check) in checks {
        print_digest(name, || {
            let outcome = check.run(&Context { traces: None, threads: 1, ..Context::default() }, name);
            assert!(outcome.results[0].transitions > 0, "{outcome:?}");
            // The code performs any action of a lockstep test in the same way, so only the report shows the walks.
            if name.ends_with("lockstep") {
                SEEN.set(quorate::engine::fingerprint(&outcome.lines()));
            }
        });
    }
    print_digest("plans", || drop(timed_runs(&Timed::new(careful()), (0..20).map(plan))));
    print_digest("fixed plan", || drop(timed_runs(&Timed::new(careful()), [plan(3)])));
    print_digest("fixed export", || replay_in(sampled, 0, "no-panic", &[]));
    print_digest("fixed seed", || redraw_in(sampled, 0, "no-panic", 1_000));
}

fn digests(variables: &[(&str, &str)]) -> BTreeMap<String, String> {
    let (has_passed, text) = run("seeds::checks_of_every_kind_give_a_result", variables);
    assert!(has_passed, "{text}");
    let digests = text.lines().filter_map(|line| line.strip_prefix("digest of ")?.split_once(": "));
    digests.map(|(name, digest)| (name.to_owned(), digest.to_owned())).collect()
}

#[test]
fn a_seed_determines_the_runs_of_all_checks_that_need_not_repeat_theirs() {
    let unset = digests(&[]);
    let [own, first, again, second, last] = ["500", "1000", "1000", "2000", "18446744073709551615"]
        .map(|seed| digests(&[("QUORATE_SEED", seed)]));

    assert_eq!((first.len(), &first), (12, &again));
    for (name, digest) in &first {
        for other in [&unset, &second, &last] {
            assert_eq!(*digest == other[name], name.starts_with("fixed"), "{name}");
        }
    }
    assert_eq!(own["sampling"], unset["sampling"], "the seed replaces the start, and is not added to it");
    assert_eq!(unset["fixed seed"], first["sampling"]);
}

#[test]
fn a_failure_names_a_seed() {
    let message = failure(|| check(sampling(Config::Hasty).seeds(0..500)));
    assert!(message.contains("or set QUORATE_SEED="), "{message}");
}

#[test]
fn the_seed_that_a_failure_names_repeats_it() {
    let named = |seed: &str| {
        let (_, text) = run("seeds::a_failure_names_a_seed", &[("QUORATE_SEED", seed)]);
        assert!(text.lines().any(|line| line.contains(&format!("QUORATE_SEED={seed} cargo test"))), "{text}");
        text.split_once("or set QUORATE_SEED=").unwrap().1.lines().next().unwrap().to_owned()
    };

    let seed = named("7000");
    assert!((7_000..7_500).contains(&seed.parse::<u64>().unwrap()), "{seed}");
    assert_eq!(named(&seed), seed);
}

#[test]
fn a_value_that_is_no_seed_is_named() {
    let (has_passed, text) = run("seeds::a_failure_names_a_seed", &[("QUORATE_SEED", "-3")]);
    assert!(!has_passed && text.contains("QUORATE_SEED expects an integer") && text.contains("-3"), "{text}");
}
