//! A violation's sentence names the step, its actor, and the values that clash.

use super::quorate::Folder;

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
    let sentence = "is broken at step 4, request 0: will pick among h0 in the newest snapshot: \
                    h0 went down at step 1, but is a candidate of this pick, whose snapshot lists h2 as available";
    assert!(text.contains(sentence), "{text}");
}

#[test]
fn the_messages_of_the_log_name_the_entry_whose_index_an_answer_carries() {
    let text = replayed("balance", "wrong-index", "queries-planted-wrong-index-RB-S18-watch");
    for label in ["server 0 receives Propose (sync)", "server 1 receives Entries (sync)"] {
        assert!(text.contains(label), "{text}");
    }
}
