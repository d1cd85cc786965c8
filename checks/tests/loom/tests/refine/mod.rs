//! loom tests of each protocol's shared state against its model. The oracle judges every interleaving.

mod balance;
mod lock;
mod lock_native;
mod paxos;
mod shell;

use quorate::judge::Identity;
use quorate::oracle::{Oracle, OracleRun};
use quorate::refine::Specification;
use std::collections::BTreeSet;
use std::process::Command;
use std::sync::{Arc, Mutex};

/// Runs `scenario` in every interleaving with at most so many `preemptions`, or one more above the quick tier. Returns its
/// distinct results, so that a test can show that the race went each way.
#[track_caller]
fn explore<S: Specification, R: Ord + Send + 'static>(
    identity: Identity,
    model: S,
    preemptions: usize,
    why_no_goal: Option<&'static str>,
    scenario: impl Fn(&OracleRun<S>) -> R + Send + Sync + 'static,
) -> BTreeSet<R> {
    let preemptions = preemptions + usize::from(quorate::test::tier() > quorate::spec::Tier::Quick);
    let mut oracle =
        Oracle::new(model).listed_as(identity.bound("preemptions", preemptions)).sharing_caveats();
    if let Some(reason) = why_no_goal {
        oracle = oracle.waive("goals", reason);
    }

    let results = Arc::new(Mutex::new(BTreeSet::new()));
    let collected = Arc::clone(&results);

    let mut builder = loom::model::Builder::new();
    builder.preemption_bound = Some(preemptions);
    builder.check(move || {
        let run = oracle.start();
        let result = scenario(&run);
        run.finish();
        collected.lock().unwrap().insert(result);
    });

    std::mem::take(&mut *results.lock().unwrap())
}

#[test]
fn each_command_of_the_readme_selects_tests() {
    let readme = include_str!("../../../../../README.md");
    let filters =
        Vec::from_iter(readme.split('`').filter_map(|code| code.strip_prefix("cargo test --test loom ")));
    assert_eq!(filters.len(), 3);

    for filter in filters {
        let listed =
            Command::new(std::env::current_exe().unwrap()).args(["--list", filter]).output().unwrap();
        assert!(String::from_utf8_lossy(&listed.stdout).contains(": test"), "{filter} selects no test");
    }
}
