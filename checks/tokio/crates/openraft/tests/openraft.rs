//! openraft passes its searches, and defects in its storage are found.

use quorate::check::{Check, Context};
use quorate::engine::Stop;
use quorate::explorer;
use quorate::prelude::*;
use quorate::trace::{Trace, replay, verify};
use quorate::verdict::Run;
use quorate_openraft::{Cluster, Defect, cluster, one_election};
use std::path::Path;
use std::process::Command;

quorate_tokio::intercept_system!();

/// Tells a test to replay this trace file instead of searching.
const TRACE: &str = "QUORATE_OPENRAFT_TRACE";

#[test]
fn one_election_is_complete() {
    quorate::test::complete(one_election());
}

#[test]
fn two_timeouts_a_write_and_a_crash_pass_within_two_deviations() {
    quorate::test::within_deviations(cluster(None, 2, 1, 1), 2);
}

#[test]
fn random_runs_with_more_faults_pass() {
    let world = cluster(None, 5, 3, 2).forgetting();
    quorate::test::check(Sampling::new("openraft", "cluster", world, Form::serde()).seeds(0..100));
}

/// A restarted node wins the same term again, and an assertion of openraft fails.
#[test]
fn a_vote_that_is_not_stored_is_found() {
    let world = cluster(Some(Defect::VoteNotStored), 2, 1, 1);
    find_and_replay(world, "no-panic", |world, run| {
        let panic = quorate::foreign::caught(|| world.next_states(run.last())).unwrap_err();
        assert!(panic.contains("must be greater than the leader id of last_log_id"), "{panic}");
    });
}

/// There is no crash, after which openraft itself would notice that a follower has lost an entry.
#[test]
fn an_acknowledgement_before_the_sync_is_found() {
    let world = cluster(Some(Defect::AckBeforeSync), 1, 1, 0);
    find_and_replay(world, "durable", |_, run| assert_eq!(run.len(), 17));
}

/// Finds a violation of `claim` within two deviations. Then runs the same test in a new process, which replays the trace
/// and calls `examine`.
fn find_and_replay(world: Cluster, claim: &str, examine: fn(&Cluster, &Run<Cluster>)) {
    if let Some(file) = std::env::var_os(TRACE) {
        let trace = Trace::load(Path::new(&file)).unwrap();
        verify(&world, &Form::serde(), &trace).unwrap();
        return examine(&world, &replay(&world, &Form::serde(), &trace).unwrap());
    }

    let search = Search::new("openraft", "cluster", world, Form::serde());
    let check = Check::from(search.deviations(2).stop(Stop::FirstViolation));
    let context =
        Context { traces: Some(env!("CARGO_TARGET_TMPDIR").into()), threads: 1, ..Context::default() };
    let outcome = check.run(&context, "openraft");
    let result = outcome.results.iter().find(|result| result.property == claim);
    let file = result.and_then(|result| result.trace.as_ref()).expect("expected a counterexample");

    let page = explorer::page(&Trace::load(file).unwrap(), explorer::MAX_PAGE_BYTES);
    std::fs::write(file.with_extension("html"), page).unwrap();

    let output = Command::new(std::env::current_exe().unwrap())
        .args([std::thread::current().name().unwrap(), "--exact"])
        .env(TRACE, file)
        .output()
        .unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains("ok. 1 passed"), "{output:?}");
}
