//! The registered checks find the defects without a scripted run, and write readable traces.

use crate::findings::run::changed;
use quorate::check::Context;
use quorate::judge::{Conclusion, Judgement};
use quorate::registry::Registry;
use quorate::trace::{Delivery, Trace};

fn registry() -> Registry {
    let mut registry = Registry::new("quorate", "third-party crates");
    quorate_foreign::register(&mut registry);
    registry
}

/// Runs the check named `scope`, which should detect the defect `finding`, and returns the counterexample.
fn found(finding: &str, scope: &str) -> Trace {
    let folder = std::env::temp_dir().join(format!("quorate-findings-{}-{scope}", std::process::id()));
    std::fs::create_dir_all(&folder).expect("expected a folder for traces");
    let registry = registry();
    let check = registry
        .checks()
        .iter()
        .find(|check| check.identity().scope == scope)
        .expect("expected the scope to be registered");
    let context = Context { traces: Some(folder.clone()), ..Context::default() };
    let outcome = check.run(&context, scope);
    for result in &outcome.results {
        println!("{} {}: {:?}", result.scope, result.property, result.sentence);
        if let Judgement::Unmet(why) | Judgement::Undecided(why) = &result.judgement {
            panic!("{}", changed(finding, &format!("the check {scope}, {}: {why}", result.property)));
        }
    }
    let result = outcome
        .results
        .iter()
        .find(|result| result.conclusion == Conclusion::Violated)
        .expect("expected the check to find a violation");
    let trace = Trace::load(result.trace.as_ref().expect("expected a trace to have been written"))
        .expect("expected the trace to load");
    let live = registry
        .model_of(&trace.harness.as_ref().expect("expected a harness key").check)
        .expect("expected a known model");
    live.verify(&trace).expect("expected the trace to replay");
    drop(std::fs::remove_dir_all(folder));
    trace
}

#[test]
fn random_runs_find_that_omnipaxos_loses_decided_commands() {
    let trace = found("A", "reconnect");
    let harness = trace.harness.expect("expected a harness key");
    let lanes: Vec<&str> = harness.actors.iter().map(|lane| lane.name.as_str()).collect();
    assert_eq!(lanes, ["node 1", "node 2", "node 3"]);
    assert!(harness.check.minimised.is_some(), "expected a minimised trace");
    let labels: Vec<&str> = harness.steps.iter().map(|step| step.label.as_str()).collect();
    println!("{labels:#?}");
    let reconnects = labels.iter().any(|label| label.ends_with("are reconnected()"));
    let last = labels.last().expect("expected at least one step");
    let as_reported = reconnects && last.contains("receives AcceptSync decided");
    assert!(as_reported, "{}", changed("A", &format!("the check finds another run, {labels:?}")));
    let arrows = harness.messages.iter().filter(|message| message.fate == Delivery::Delivered).count();
    let receipts = harness.steps.iter().filter(|step| step.recv.is_some()).count();
    assert_eq!(arrows, receipts, "expected one delivered message per receive step");
}

#[test]
fn random_runs_find_that_omnipaxos_violates_agreement_after_a_trim() {
    let labels: Vec<String> = found("B", "trim")
        .harness
        .expect("expected a harness key")
        .steps
        .into_iter()
        .map(|step| step.label)
        .collect();
    println!("{labels:#?}");
    let trims = labels.iter().any(|label| label.ends_with("trim(None)"));
    assert!(trims, "{}", changed("B", &format!("the check finds a run without a trim, {labels:?}")));
}

#[test]
fn the_search_finds_a_stale_read_in_raft() {
    let harness = found("C", "removed-leader-reads").harness.expect("expected a harness key");
    let labels: Vec<&str> = harness.steps.iter().map(|step| step.label.as_str()).collect();
    println!("{labels:#?}");
    let removed = labels.contains(&"node 1: propose_conf_change(Remove(1))");
    let as_reported = removed && labels.ends_with(&["node 1: read_index(1)"]);
    assert!(as_reported, "{}", changed("C", &format!("the check finds another run, {labels:?}")));
    assert!(labels.contains(&"node 2 receives MsgRequestVote term 2"), "no term in the labels: {labels:?}");
}

#[test]
fn a_restarted_foca_node_announces_itself_to_its_former_identity() {
    let trace = found("G", "own-past");
    let steps = trace.harness.expect("expected a harness key").steps;
    let label = &steps.last().expect("expected the trace to have steps").label;
    assert_eq!(
        label, "node 1 receives Announce of 1.1 to 1.0",
        "expected a packet to the sender's own address"
    );
}
