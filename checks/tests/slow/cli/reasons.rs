//! A violation's sentence names the step, its actor, and the values that clash.

use super::quorate::{Folder, text};
use quorate::trace::{Trace, show};

/// The replay of the trace that the check of `scope` writes to `file`.
fn replayed(protocol: &str, scope: &str, file: &str) -> String {
    let folder = Folder::new();
    folder.run(&["check", protocol, "--scope", scope]).exits(0);
    folder.run(&["replay", &format!("target/quorate/traces/{protocol}-{file}.itf.json")]).exits(0).stdout
}

#[test]
fn a_wrong_snapshot_violates_the_executed_prefix_when_it_is_restored() {
    let text = replayed("paxos", "P21-label", "log-planted-P21-label-PX-S13");
    let sentence = "is broken at step 10, acceptor 0 (replica 0) crashes and restarts from its snapshot: \
                    replica 0 counts 0 slots as executed, and its state contains command 1";
    assert!(text.contains(sentence), "{text}");
}

#[test]
fn an_unsafe_proposal_tells_the_voters_from_the_acceptors_that_may_vote() {
    let text = replayed("paxos", "p01", "single-decree-planted-p01-PX-S10");
    let reason = "a quorum can choose value 1 at the lower ballot 0: acceptor 1 has voted for it, and \
                  acceptor 2 has no promise on disk for a higher ballot";
    assert!(text.contains(reason), "{text}");
}

#[test]
fn a_pick_of_a_down_host_names_its_request_and_the_available_hosts() {
    let text = replayed("balance", "down-and-used", "choose-planted-down-and-used-RB-S2");
    let sentence = "is broken at step 4, request 0: will pick among h0 in the newest snapshot, \
                    although that marks h0 as unhealthy: \
                    h0 went down at step 1, but is a candidate of this pick, whose snapshot lists h2 as available";
    assert!(text.contains(sentence), "{text}");
}

#[test]
fn the_steps_of_the_core_name_their_commands() {
    let text = replayed("paxos", "p01-duel", "core-planted-p01-duel-refines");
    for label in ["submit command 2; gives it slot 0", "(voted for command 1 in slot 0 at "] {
        assert!(text.contains(label), "{text}");
    }
}

#[test]
fn the_steps_of_the_node_say_what_clients_ask_and_get() {
    let text = replayed("node", "lock", "locks-refinement-lock-LK-R1");
    for label in ["tells client 2 “created /lock/…0001 (zxid 8)”", "holds the lock with token 8"] {
        assert!(text.contains(label), "{text}");
    }
}

#[test]
fn a_server_has_one_name_and_its_messages_have_slots_ballots_and_values() {
    let text = replayed("node", "two-histories", "disks-two-histories-ND-S70");
    assert!(
        !["first leader 0", "follower 0", "candidate 0"].iter().any(|lane| text.contains(lane)),
        "{text}"
    );
    for label in ["server 2", "receives Accept 1.0.1 slot "] {
        assert!(text.contains(label), "{text}");
    }
}

#[test]
fn the_timers_have_lanes_and_sentences() {
    let text = replayed("node", "timers-any-term", "timers-planted-timers-any-term-LK-S10");
    for label in
        ["log: entry 3: timer 0 starts, with a timeout of 1 tick", "server 0 proposes the expiry of timer 0"]
    {
        assert!(text.contains(label), "{text}");
    }
}

#[test]
fn a_refinement_spells_ballots_one_way_and_points_to_the_mapping() {
    let folder = Folder::new();
    // The sources are looked up from the working directory.
    let traces = folder.path("traces");
    let mut check = folder.command(&["check", "paxos", "--scope", "p13-five", "--traces", text(&traces)]);
    assert!(check.current_dir(env!("CARGO_MANIFEST_DIR")).output().unwrap().status.success());
    let trace = Trace::load(&traces.join("paxos-core-planted-p13-five-refines.itf.json")).unwrap();
    let harness = trace.harness.as_ref().unwrap();

    assert_eq!(harness.extra["dotted"], serde_json::json!(["round", "node", "incarnation"]));
    assert_eq!(harness.steps[2].label, "replica 1 receives Prepare 1.0.1");
    assert_eq!(
        harness.steps[2].refines.as_deref(),
        Some("Promise: replica 1 promises ballot 1.0.1 (no vote)")
    );
    let of_model = harness.expected[2].as_ref().unwrap().state.as_ref().unwrap();
    assert_eq!(of_model["promised"][1], "1.0.1");
    assert!(show(&trace.states.get(2).unwrap()["nodes"][1]["disk"]).contains("promised: 1.0.1"));

    let line = |index: usize| {
        let (file, line) =
            harness.extra["sources"][index]["place"].as_str().unwrap().split_once(':').unwrap();
        let source =
            std::fs::read_to_string(format!("{}/../../../{file}", env!("CARGO_MANIFEST_DIR"))).unwrap();
        source.lines().nth(line.parse::<usize>().unwrap() - 1).unwrap().to_owned()
    };
    assert!(line(0).contains("walk.take("), "{}", line(0));
    assert_eq!(harness.extra["sources"].as_array().unwrap().len(), 1);
}
