//! Tests of production servers against the requirements in *Paxos Made Live: An Engineering Perspective* (Chandra,
//! Griesemer & Redstone, 2007). The paper says master, value and instance for our leader, command and slot.

mod masters;
mod snapshots;
mod testing;

/// Each row holds a section of the paper, a requirement from that section, and the name of the requirement's test.
#[expect(dead_code, reason = "`quorate-ci tidy` checks this table")]
const OBLIGATIONS: &[(&str, &str, &str)] = &[
    (
        "3",
        "A submitted value reaches the state machine of every replica, and its client receives the result.",
        "a_submitted_value_reaches_every_state_machine_and_is_answered",
    ),
    (
        "4.1",
        "A replica sends a promise or an acknowledgement only after the corresponding write is on disk.",
        "nothing_is_promised_or_acknowledged_before_it_is_on_disk",
    ),
    (
        "4.1",
        "A coordinator that was replaced without noticing cannot have a value chosen, and steps down when it is rejected.",
        "a_replaced_coordinator_chooses_nothing_and_steps_down",
    ),
    (
        "4.1",
        "A new coordinator proposes again every value that may have been chosen under the old one.",
        "a_new_coordinator_keeps_the_values_that_the_old_one_acknowledged",
    ),
    ("4.2", "Any replica may become the coordinator at any time.", "any_replica_may_become_the_master"),
    (
        "4.2",
        "Phase 1 is not repeated as long as the coordinator stays the same.",
        "a_stable_master_does_not_repeat_phase_one",
    ),
    (
        "4.2",
        "A value costs each replica one write, and all of them write at the same time.",
        "a_value_costs_each_replica_one_write_and_replicas_write_in_parallel",
    ),
    (
        "4.2",
        "Values that several clients submit at the same time are batched.",
        "values_of_several_clients_are_batched",
    ),
    (
        "4.2",
        "After a crash a replica rebuilds its state by replaying its log.",
        "a_crashed_replica_replays_its_log",
    ),
    (
        "4.2",
        "A replica that missed values gets them from the log of another.",
        "a_lagging_replica_catches_up_by_log",
    ),
    (
        "5.2",
        "A replica that wrongly believes that it is the master returns no stale read.",
        "a_master_that_was_replaced_answers_no_read",
    ),
    ("5.2", "A read needs no slot in the log.", "a_read_at_the_master_writes_nothing"),
    (
        "5.2",
        "A replica that returns from a partition does not depose the master with a higher ballot.",
        "a_replica_back_from_a_partition_does_not_depose_the_master",
    ),
    (
        "5.3",
        "A request that was received in one epoch is not answered in another, even by the same replica.",
        "a_pending_request_fails_when_its_masters_epoch_ends",
    ),
    (
        "5.3",
        "A replica that becomes master again does so in another epoch.",
        "a_reelected_master_has_a_higher_epoch",
    ),
    (
        "5.5",
        "The log is truncated only below a snapshot that is complete and on disk.",
        "the_log_is_truncated_only_below_a_complete_snapshot",
    ),
    (
        "5.5",
        "A snapshot records its position in the log, and is the state at exactly that position.",
        "a_snapshot_is_the_state_at_its_log_position",
    ),
    (
        "5.5",
        "Snapshot and log agree at every moment: a crash between any two writes leaves a state that can be rebuilt.",
        "a_crash_between_any_two_writes_of_a_snapshot_loses_nothing",
    ),
    (
        "5.5",
        "The log keeps growing while a snapshot is taken.",
        "commands_are_executed_while_a_snapshot_is_taken",
    ),
    ("5.5", "A snapshot that fails truncates nothing.", "a_failed_snapshot_truncates_nothing"),
    ("5.5", "Each replica takes snapshots on its own.", "a_replica_takes_a_snapshot_without_the_others"),
    (
        "5.5",
        "A replica that lacks truncated slots gets a snapshot from another, and the rest of the log.",
        "a_lagging_replica_gets_a_snapshot_and_the_rest_of_the_log",
    ),
    (
        "5.5",
        "The sender of a snapshot may take a newer one, and truncate its log further, during the transfer.",
        "a_snapshot_transfer_finishes_although_its_sender_takes_a_newer_snapshot",
    ),
    (
        "5.5",
        "If the sender of a snapshot fails, another replica sends the rest.",
        "another_replica_sends_the_rest_of_a_snapshot",
    ),
    (
        "5.5",
        "A snapshot holds all state that responses to clients depend on.",
        "a_snapshot_holds_the_cached_replies",
    ),
    (
        "6.2",
        "A replica that detects an impossible state stops.",
        "a_replica_in_an_impossible_state_is_stopped",
    ),
    (
        "6.3",
        "Under random failures, in safety mode, the replicas stay consistent, whether or not they make progress.",
        "random_failures_leave_the_replicas_consistent",
    ),
    (
        "6.3",
        "When the failures end, in liveness mode, the system makes progress again within a bounded time.",
        "when_the_failures_end_every_client_is_answered",
    ),
    (
        "6.3",
        "A failing run can be repeated from the seed of its random numbers.",
        "the_same_seed_makes_the_same_execution",
    ),
    (
        "7",
        "A master under overload does not lose its mastership.",
        "an_overloaded_master_refuses_requests_and_stays_master",
    ),
    (
        "7",
        "A request whose outcome is unknown after a master change can be retried without being executed twice.",
        "a_request_retried_after_a_master_change_executes_once",
    ),
    (
        "7",
        "A large file is written in small pieces, so that it does not delay the writes of the log.",
        "snapshot_chunks_and_votes_are_interleaved_on_disk",
    ),
];

/// The paper's requirements that have no test here. Each row holds the section, the requirement, and the reason.
#[expect(dead_code, reason = "`quorate-ci tidy` checks this table")]
const ELSEWHERE: &[(&str, &str, &str)] = &[
    (
        "5.1",
        "A replica detects corrupted files by their checksums.",
        "Belongs to a storage layer: the core is given the disk's contents and has no files.",
    ),
    (
        "5.1",
        "A replica that finds its disk empty after it had promised something does not vote before it has seen a whole \
         instance that began after it did.",
        "Solved differently, and tested in admission.rs: the shell gives each empty disk a random epoch, and a \
         replica votes only once enough others know that disk as its first.",
    ),
    (
        "5.2",
        "A master holds and renews a lease. During the lease, the replicas refuse any other master.",
        "Not used: a lease assumes bounded clock drift. A read costs one round trip to a quorum instead.",
    ),
    (
        "5.2",
        "Other replicas serve reads under leases of their own.",
        "Not used, because a lease assumes bounded clock drift. A follower redirects to the leader.",
    ),
    (
        "5.4",
        "Membership changes are made through the log.",
        "Not implemented: the members are fixed for a cluster's lifetime, in its configuration.",
    ),
    (
        "5.5",
        "The handle of a snapshot holds the membership.",
        "Not implemented, because membership never changes.",
    ),
    (
        "5.6",
        "Each database operation, including compare-and-swap and MultiOp, is one atomically applied value.",
        "Belongs to the state machine: each of its commands is executed atomically.",
    ),
    (
        "6.1",
        "The algorithm is written as one explicit state machine, separate from threads, files and network.",
        "Enforced by the build: the core's crate has no clock, thread, socket or file, and CI rejects a change that \
         adds one.",
    ),
    (
        "6.2",
        "The master submits a checksum of its state from time to time, and each replica compares it with its own.",
        "Not implemented in the core. The tests compare the complete states of all servers after every input.",
    ),
    (
        "6.3",
        "Random failures include damaged files.",
        "Belongs to a storage layer. Damaged messages that still decode are tested in garbage.rs.",
    ),
    (
        "6.4",
        "Code whose runs must be reproducible is single-threaded.",
        "Holds by construction: a server is one value with one entry point. loom checks the handle that threads share.",
    ),
    (
        "7",
        "A release can be rolled out and rolled back with files of the other version.",
        "Belongs to a storage layer: the core has no files.",
    ),
];
