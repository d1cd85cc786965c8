//! Tests of the production replica against the statements of *Paxos Made Simple* (Lamport, 2001). Two other
//! papers are tested in the same way on servers, in `impl/tests/library`.
//!
//! Each obligation of a paper has one test. A statement about every execution is checked on many random ones,
//! with lost, duplicated and reordered messages and with crashes that lose unsynced writes (`history.rs`).
//! For a statement about one situation, the test creates that situation. The table
//! `ELSEWHERE` lists obligations that have no test here, with the reason. `quorate-ci tidy` compares the tables
//! with the tests.

mod machine;
mod phases;
mod safety;

/// Each row holds a section of the paper, a statement from that section, and the name of the statement's test.
#[expect(dead_code, reason = "`quorate-ci tidy` checks this table")]
const OBLIGATIONS: &[(&str, &str, &str)] = &[
    ("2.1", "Only a value that has been proposed may be chosen.", "only_a_proposed_value_is_chosen"),
    ("2.1", "Only a single value is chosen.", "only_a_single_value_is_chosen"),
    (
        "2.1",
        "A process never learns that a value has been chosen unless it actually has been.",
        "only_chosen_values_are_learned",
    ),
    (
        "2.2 P1",
        "An acceptor must accept the first proposal that it receives.",
        "the_first_proposal_is_accepted",
    ),
    ("2.2", "Different proposals have different numbers.", "different_proposals_have_different_numbers"),
    (
        "2.2 P2",
        "If a proposal with value v is chosen, then every higher-numbered proposal that is chosen has value v.",
        "once_a_value_is_chosen_higher_ballots_choose_only_that_value",
    ),
    (
        "2.2 P2a",
        "If a proposal with value v is chosen, then every higher-numbered proposal that is accepted has value v.",
        "once_a_value_is_chosen_higher_ballots_accept_only_that_value",
    ),
    (
        "2.2 P2b",
        "If a proposal with value v is chosen, then every higher-numbered proposal that is issued has value v.",
        "once_a_value_is_chosen_higher_ballots_propose_only_that_value",
    ),
    (
        "2.2 P2c",
        "If a proposal with value v and number n is issued, there is a majority S such that either no acceptor in S \
         accepted a proposal numbered less than n, or v is the value of the highest-numbered of those.",
        "a_proposal_has_the_value_of_the_highest_vote_in_a_majority_that_promised",
    ),
    (
        "2.2 proposer 1",
        "A proposer chooses a new number n and sends a request to each member of some set of acceptors.",
        "a_campaign_sends_a_new_ballot_to_every_acceptor",
    ),
    (
        "2.2 1(a)",
        "An acceptor responds with a promise never again to accept a proposal numbered less than n.",
        "a_promise_forbids_lower_accepts",
    ),
    (
        "2.2 1(b)",
        "An acceptor responds with the highest-numbered proposal below n that it has accepted, if any.",
        "a_promise_reports_the_highest_accepted_proposal_and_that_proposals_ballot",
    ),
    (
        "2.2 proposer 2",
        "If a proposer receives responses from a majority, it can issue a proposal.",
        "nothing_is_proposed_before_a_majority_has_promised",
    ),
    (
        "2.2 proposer 2",
        "The proposer issues the value of the highest-numbered proposal among the responses.",
        "the_reported_value_with_the_highest_ballot_is_proposed",
    ),
    (
        "2.2 proposer 2",
        "The proposer may select any value if the responders reported no proposals.",
        "the_clients_value_is_proposed_if_no_promise_reports_a_value",
    ),
    (
        "2.2",
        "A proposal need not go to the same acceptors that responded to the prepare requests.",
        "an_acceptor_that_missed_phase_one_may_accept_in_phase_two",
    ),
    (
        "2.2",
        "An acceptor can ignore any request without compromising safety.",
        "replicas_agree_although_acceptors_ignore_requests",
    ),
    (
        "2.2 P1a",
        "An acceptor can accept a proposal numbered n iff it has not responded to a prepare request having a number \
         greater than n.",
        "a_proposal_at_the_promised_ballot_is_accepted_and_a_lower_one_is_not",
    ),
    (
        "2.2",
        "An acceptor need not respond to a prepare request if it has responded to a higher-numbered one.",
        "a_lower_prepare_gets_no_promise",
    ),
    (
        "2.2",
        "An acceptor needs to remember only the highest-numbered proposal that it has accepted and the highest \
         number to which it has responded.",
        "a_vote_at_a_higher_ballot_replaces_the_earlier_vote",
    ),
    (
        "2.2",
        "An acceptor must remember its promise and its accepted proposal even if it fails and then restarts.",
        "an_acceptors_promise_and_vote_survive_a_restart",
    ),
    (
        "2.2",
        "A proposer can always abandon a proposal, if it never issues another with the same number.",
        "an_abandoned_ballot_is_never_used_again",
    ),
    (
        "2.2",
        "An acceptor that ignores a request because of a higher number should inform the proposer, who should then \
         abandon its proposal.",
        "a_rejected_proposer_abandons_its_proposal",
    ),
    (
        "2.3",
        "A learner must find out that a proposal has been accepted by a majority of acceptors.",
        "a_leader_learns_a_value_only_once_a_majority_has_accepted_it",
    ),
    ("2.3", "The distinguished learner informs the other learners.", "the_leader_informs_the_other_learners"),
    (
        "2.3",
        "If a learner needs to know whether a value has been chosen, it can have a proposer issue a proposal.",
        "a_new_proposal_discovers_a_chosen_value_that_no_learner_knows",
    ),
    (
        "2.4",
        "Two proposers can each keep issuing proposals with increasing numbers, none of which are ever chosen.",
        "duelling_proposers_may_choose_nothing",
    ),
    (
        "2.4",
        "With a majority and a number greater than any already used, the distinguished proposer succeeds.",
        "one_proposer_with_a_majority_succeeds",
    ),
    (
        "2.5",
        "An acceptor records its intended response in stable storage before actually sending the response.",
        "every_response_is_on_disk_before_it_is_sent",
    ),
    (
        "2.5",
        "Different proposers choose their numbers from disjoint sets of numbers.",
        "two_proposers_never_share_a_number",
    ),
    (
        "2.5",
        "A proposer remembers in stable storage the highest number it has tried, and begins phase 1 with a higher one.",
        "a_restarted_proposer_begins_with_a_higher_number",
    ),
    (
        "3",
        "A server executes phase 1 for infinitely many instances with one message.",
        "one_prepare_covers_every_unchosen_slot",
    ),
    (
        "3",
        "An acceptor responds with more than a simple OK only if it has already received a phase 2 message.",
        "a_promise_reports_only_what_was_accepted",
    ),
    ("3", "The leader fills the gap by proposing no-op commands.", "gaps_are_filled_with_noops"),
    (
        "3",
        "A command can be proposed before the leader learns that an earlier one has been chosen.",
        "commands_are_proposed_before_earlier_ones_are_chosen",
    ),
    (
        "3",
        "A leader can propose up to α commands beyond the last chosen one.",
        "a_leader_proposes_at_most_one_window_beyond_the_chosen_slots",
    ),
    (
        "3",
        "A command is executed only when all commands with lower numbers are chosen.",
        "commands_are_announced_in_order_without_gaps",
    ),
    (
        "3",
        "The cost of executing a command is the cost of phase 2 only.",
        "a_stable_leader_needs_phase_two_only",
    ),
    (
        "3",
        "If several servers think they are leaders, safety is preserved.",
        "two_concurrent_leaders_choose_only_one_value_per_slot",
    ),
];
