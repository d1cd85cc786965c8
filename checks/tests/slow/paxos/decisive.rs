//! Replays stored runs of the correct Paxos core, to detect claims that were made too strong by mistake. In
//! each run, every event must be enabled, the last event must trigger the given claim, and no claim may be
//! violated.
//!
//! | run | what happens | what the claim must allow |
//! |---|---|---|
//! | stops | a leader that is finishing its commands before it stops sees a higher ballot | it cannot finish them, so it may stop and notify its clients |
//! | stops, without a quorum | no replica answers such a leader for an election period | the leader may stop for the same reason |
//! | hands-over | a leader crashes right after it asked its successor to campaign | the restarted replica remembers nothing of the transfer |
//! | window | a new leader sends proposals to a replica that lacks slots below the leader's floor | the window starts at the floor, not at slot 0 |

use quorate_checks::paxos::{
    log::{history::Scope, machine::Event, scopes},
    refine::{
        RefinesLog,
        claim::{executing, refining_by},
    },
};
use quorate_spec::{Claims, Spec, Truth};
use stateright::Model;

/// Replays the events of `run`. Each must be enabled, no claim may be violated, and the last event must
/// trigger `claim`.
fn replay(run: &str, claim: &str) {
    let mut scope = scopes::wild_mechanisms(1);
    // The stored runs only replay with the quorum check, the message size limit and log pinning switched off.
    let config = &mut scope.config.core;
    (config.quorum_check, config.message_bytes, config.pin_bytes) = (false, 0, 0);
    replay_in(&scope, run, claim);
}

/// Like `replay`, in the given scope.
fn replay_in(scope: &Scope, run: &str, claim: &str) {
    let mapping = RefinesLog::new(scope.replicas, scope.crashes);
    let model = refining_by(scope.clone(), executing(scope, mapping).without_clients());
    let mut claims = Claims::default();
    model.claims(&mut claims);
    let mut state = model.init_states().remove(0);
    let mut last = Vec::new();
    for (number, line) in run.lines().enumerate() {
        let event: Event = serde_json::from_str(line).expect("expected each line of the run to be an event");
        let next = model.next_state(&state, event.clone());
        let next = next.unwrap_or_else(|| panic!("event {number} is not enabled: {line}"));
        last.clear();
        for each in claims.as_slice() {
            let truth = each.over_step(&model, &state, &event, &next);
            assert_ne!(truth, Truth::Broken, "{} is violated at event {number}: {line}", each.id());
            assert_ne!(
                each.at_state(&model, &next),
                Truth::Broken,
                "{} is violated after event {number}",
                each.id()
            );
            if truth == Truth::Holds {
                last.push(each.id());
            }
        }
        state = next;
    }
    assert!(
        last.contains(&claim),
        "expected the last event to trigger {claim}, but it triggers only {last:?}"
    );
}

#[test]
fn a_leader_that_is_shutting_down_may_lose_its_quorum_before_its_commands_finish() {
    replay_in(&scopes::wild_mechanisms(1), include_str!("decisive/stops-20377.jsonl"), "stops");
}

#[test]
fn a_leader_that_is_shutting_down_may_see_a_higher_ballot_before_its_commands_finish() {
    replay(include_str!("decisive/stops-3592.jsonl"), "stops");
    replay(include_str!("decisive/stops-5038.jsonl"), "stops");
    replay(include_str!("decisive/stops-7345.jsonl"), "stops");
}

#[test]
fn a_leader_may_crash_right_after_it_asked_its_successor_to_campaign() {
    replay(include_str!("decisive/hands-over-6578.jsonl"), "hands-over");
}

#[test]
fn a_new_leaders_flow_control_window_may_start_above_slots_that_a_follower_lacks() {
    replay(include_str!("decisive/window-4700.jsonl"), "window");
    replay(include_str!("decisive/window-5444.jsonl"), "window");
    replay(include_str!("decisive/window-6639.jsonl"), "window");
}
