//! Tests of the production replica and server against the invariants in *Paxos Made Moderately Complex* (van Renesse &
//! Altinbuken, 2015). The paper's replica, leader and acceptor are one process here. The paper's `slot_out` is a
//! server's applied index, its `decisions` are the chosen values, and its scout and commander are phases 1 and 2.

mod pragmatic;
mod replicas;
mod synod;

/// Each row holds a section of the paper, a requirement from that section, and the name of the requirement's test.
#[expect(dead_code, reason = "`quorate-ci tidy` checks this table")]
const OBLIGATIONS: &[(&str, &str, &str)] = &[
    (
        "2.1 R1",
        "No two different commands are decided for one slot.",
        "no_two_commands_are_decided_for_one_slot",
    ),
    ("2.1 R2", "Everything up to slot_out is decided.", "everything_before_slot_out_is_decided"),
    (
        "2.1 R3",
        "A replica's state results from applying the decisions up to slot_out, in order, to the initial state.",
        "the_state_equals_the_result_of_applying_the_decisions_in_order",
    ),
    ("2.1 R4", "slot_out never decreases.", "the_applied_index_slot_out_never_decreases"),
    (
        "2.1 R5",
        "Nothing is proposed for a slot that is WINDOW or more beyond slot_out.",
        "nothing_is_proposed_beyond_the_window",
    ),
    (
        "2.1 perform",
        "A command that is decided in several slots is performed in the first of them.",
        "a_command_decided_in_two_slots_is_performed_in_the_first",
    ),
    (
        "2.1 perform",
        "The other slots are skipped, and the slots after them are performed.",
        "a_slot_with_a_duplicate_command_is_skipped",
    ),
    (
        "2.1",
        "Commands are distinguished by client and number, not by their operation.",
        "two_commands_with_the_same_operation_are_both_performed",
    ),
    ("2.1", "A client that retries at any replica gets the same result.", "a_retry_gets_the_same_result"),
    (
        "2.1",
        "A command whose slot was decided for another command is proposed again.",
        "a_command_that_lost_its_slot_is_proposed_for_another_slot",
    ),
    (
        "2.2 A1",
        "An acceptor adopts strictly increasing ballots only.",
        "an_acceptor_adopts_increasing_ballots_only",
    ),
    (
        "2.2 A2",
        "An acceptor accepts at the ballot that it has adopted, and at no other.",
        "an_acceptor_accepts_only_at_its_promised_ballot",
    ),
    (
        "2.2 A3",
        "An acceptor keeps each vote until a later vote replaces it or it is garbage-collected.",
        "an_acceptor_forgets_no_vote",
    ),
    (
        "2.2 A4",
        "Two acceptors that accepted at one ballot for one slot accepted the same command.",
        "all_acceptors_accept_the_same_command_for_a_ballot_and_slot",
    ),
    (
        "2.2 A5",
        "Once a majority accepted a command, an acceptor at a higher ballot accepts no other.",
        "higher_ballots_accept_only_the_chosen_value",
    ),
    (
        "2.2",
        "An acceptor answers a request at a lower ballot with its own ballot.",
        "an_acceptor_rejects_a_lower_ballot_and_reports_its_promised_ballot",
    ),
    (
        "2.3 C1",
        "For one ballot and slot one command at most is proposed.",
        "one_command_at_most_is_proposed_for_a_ballot_and_slot",
    ),
    (
        "2.3 C2",
        "Once a majority accepted a command, no other is proposed at a higher ballot.",
        "higher_ballots_propose_only_the_chosen_value",
    ),
    (
        "2.3",
        "A commander informs every replica of the decision once a majority has accepted.",
        "a_commander_waits_for_a_majority_and_informs_every_replica",
    ),
    (
        "2.3",
        "A commander that hears of a higher ballot gives up, and its leader turns passive.",
        "a_leader_steps_down_on_seeing_a_higher_ballot_in_phase_two",
    ),
    (
        "2.4",
        "A scout gathers what a majority of acceptors has accepted.",
        "a_scout_gathers_what_a_majority_accepted",
    ),
    (
        "2.4 pmax",
        "For each slot, the command with the highest ballot in the gathered reports is proposed.",
        "the_highest_ballot_is_selected_separately_for_each_slot",
    ),
    (
        "2.4",
        "A scout that hears of a higher ballot gives up.",
        "a_candidate_gives_up_on_seeing_a_higher_ballot_in_phase_one",
    ),
    ("2.4", "A passive leader proposes nothing.", "a_passive_leader_proposes_nothing"),
    ("2.4", "An active leader proposes as soon as it is asked.", "an_active_leader_proposes_at_once"),
    (
        "2.4",
        "A preempted leader chooses its next ballot above the one that preempted it.",
        "a_preempted_leader_campaigns_with_a_ballot_above_the_preempting_one",
    ),
    (
        "2.4",
        "An active leader gives each request its own slot, and never proposes two commands for one slot.",
        "a_leader_gives_each_request_a_slot_of_its_own",
    ),
    (
        "3",
        "A preempted leader does not compete at once, but waits as long as the other leader is alive.",
        "a_preempted_leader_waits_for_its_election_timeout_before_campaigning",
    ),
    (
        "4.1",
        "An acceptor keeps, and reports, one accepted proposal for each slot: the newest.",
        "an_acceptor_keeps_one_vote_for_each_slot",
    ),
    (
        "4.1",
        "A scout asks only for slots that its replica does not know to be decided.",
        "a_scout_asks_for_undecided_slots_only",
    ),
    (
        "4.2",
        "A process garbage-collects only slots that it has performed and can restore from its disk.",
        "only_executed_slots_in_a_durable_snapshot_are_garbage_collected",
    ),
    (
        "4.2",
        "An acceptor does not report garbage-collected slots as empty.",
        "a_garbage_collected_slot_is_not_reported_as_empty",
    ),
    (
        "4.3",
        "An acceptor that recovers from its disk has its ballot and its votes.",
        "an_acceptor_recovers_its_ballot_and_its_votes",
    ),
    (
        "4.4",
        "The vote of a leader's colocated acceptor counts, and needs no network message.",
        "a_leaders_own_vote_counts_without_a_network_message",
    ),
    (
        "4.4",
        "A replica redirects clients to the active leader, instead of sending proposals to all leaders.",
        "a_replica_redirects_clients_to_the_active_leader",
    ),
    (
        "4.5",
        "A read-only command takes no slot, and is performed after the leader has heard from a majority.",
        "a_read_uses_no_slot_and_is_confirmed_by_a_majority",
    ),
    (
        "4.5",
        "A read-only command waits for every slot that may have been decided before the command arrived.",
        "a_read_waits_for_slots_that_may_have_been_decided",
    ),
];

/// The paper's requirements that have no test here. Each row holds the section, the requirement, and the reason.
#[expect(dead_code, reason = "`quorate-ci tidy` checks this table")]
const ELSEWHERE: &[(&str, &str, &str)] = &[
    (
        "2.1",
        "A command that changes the configuration takes effect WINDOW slots after it was decided.",
        "Not implemented: the members are fixed for a cluster's lifetime.",
    ),
    (
        "2.1",
        "Clients tell every replica of a request, and every replica answers.",
        "Not used: a client sends to one server, which responds or redirects to the leader.",
    ),
    (
        "2.5",
        "The proof that the invariants imply agreement.",
        "Checked in the models: the invariant of Voting is inductive, and the core refines the log model.",
    ),
    (
        "3",
        "A preempted leader monitors the new leader with pings, and adapts its timeouts.",
        "Belongs to the shell, which chooses the duration of each timer. The core has no clock.",
    ),
    (
        "4.2",
        "An acceptor drops slots that more than f replicas have performed, and f of the replicas may be lost.",
        "Not used: each process keeps its own snapshot on the disk that holds its votes, and loses both or neither.",
    ),
    (
        "4.3",
        "An acceptor that lost its disk must not take part.",
        "Tested in admission.rs: with disk epochs, a replica that lost its disk does not vote.",
    ),
    (
        "4.5",
        "With leases, a read needs no round trip to a quorum.",
        "Not used: a lease assumes bounded clock drift.",
    ),
];
