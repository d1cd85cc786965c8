//! Several processes give the results of one process with one thread.

use crate::program::{Checked, check};

const PARTIAL: &str = "these figures are counted in the coordinator only";

/// Asserts equal results, and that every process had work in each of the `checks`.
fn compare(alone: &Checked, arguments: &str, processes: usize, checks: usize) -> Checked {
    let split = check(&format!("{arguments} --processes {processes}"));
    split.assert_equals(alone);
    let busy = split.shares().into_iter().filter(|shares| shares.len() == processes && !shares.contains(&0));
    assert_eq!(busy.count(), checks, "{}", split.text);
    split
}

#[test]
fn verdicts_counts_and_counterexamples_of_models_equal_those_of_one_process() {
    let alone = check("models");
    for verdict in ["complete", "violated", "reached", "bounded"] {
        assert!(alone.results.iter().any(|result| result["verdict"] == verdict), "no result is {verdict}");
    }
    compare(&alone, "models", 4, 13);
}

#[test]
fn each_state_is_examined_once_and_the_work_is_even() {
    let split = check("models --scope planted --property safe --processes 3");
    split.assert(0, "3 processes");
    assert_eq!(split.results[0]["trace_steps"], 6);
    let shares = &split.shares()[0];
    assert_eq!(shares.iter().sum::<u64>(), 5_u64.pow(6));
    assert!(shares.iter().all(|share| *share > 4_000), "{shares:?}");
}

#[test]
fn refinement_and_reductions_take_account_of_steps_in_a_worker() {
    let alone = check("worlds");
    let split = compare(&alone, "worlds", 3, 2);
    for words in [
        "1 of 1 action hit",
        "declared dead but has an effect",
        "`no_other_timers` disables it",
        "no run sends: Cheer",
    ] {
        alone.assert(0, words);
        assert_eq!(split.text.matches(words).count(), alone.text.matches(words).count(), "{}", split.text);
    }
    split.assert(0, PARTIAL);
    assert!(!alone.text.contains(PARTIAL), "{}", alone.text);
}

#[test]
fn a_check_that_cannot_be_split_runs_in_the_coordinator_and_says_why() {
    let split = compare(&check("alone"), "alone", 2, 1);
    for reason in ["liveness needs", "replaying the actions", "only searches"] {
        assert!(split.text.contains(&format!("not distributed: {reason}")), "{}", split.text);
    }
    check("models --scope sound --audit --processes 2").assert(0, "not distributed: an audit");
    check("alone --scope runs --processes 2").assert(0, "not distributed: only searches");
}

#[test]
fn a_flaw_that_only_a_worker_sees_fails_the_check() {
    check("flaws --processes 1").assert(0, "");
    check("flaws --scope wavers --processes 2").assert(1, "the model is not a function of its state");
    let split = check("flaws --scope complains --processes 2");
    split.assert(1, "a worker complains");
    assert_eq!(split.results.iter().filter(|result| result["met"] == false).count(), 1, "{}", split.text);
}

#[test]
fn a_hash_that_merges_the_states_of_two_processes_fails_the_check() {
    check("hashes").assert(1, "omits part of the state");
    check("hashes --processes 3").assert(1, "omits part of the state");
}

#[test]
fn limits_and_ctrl_c_cut_the_search() {
    check("limits --scope states --processes 2").assert(3, "20000 states");
    check("limits --scope interrupted --processes 2").assert(3, "interrupted");
    if cfg!(target_os = "linux") {
        check("models --scope sound --memory 0.001 --processes 2").assert(3, "of memory in process 0");
    }
}
