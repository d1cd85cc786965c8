//! *Paxos Made Live: An Engineering Perspective* (Chandra, Griesemer & Redstone, 2007), obligation by obligation, on
//! production servers under the driver. The paper's master is our leader, its value our command, its instance our slot.

mod masters;
mod snapshots;
mod testing;

/// The section, its obligation, and the test of that obligation.
pub(crate) const OBLIGATIONS: &[(&str, &str, &str)] = &[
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
        "A coordinator that was replaced without noticing cannot have a value chosen, and gives way when it is rejected.",
        "a_replaced_coordinator_chooses_nothing_and_steps_down",
    ),
    (
        "4.1",
        "A new coordinator goes on with whatever the old one may have had chosen.",
        "a_new_coordinator_keeps_what_the_old_one_answered",
    ),
    ("4.2", "Any replica may become the coordinator at any time.", "any_replica_may_become_the_master"),
    (
        "4.2",
        "While the coordinator stays the same it asks for no promises.",
        "a_stable_master_does_not_repeat_phase_one",
    ),
    (
        "4.2",
        "A value costs each replica one write, and all of them write at the same time.",
        "a_value_costs_each_replica_one_write_and_all_write_at_once",
    ),
    (
        "4.2",
        "Values of several clients that wait at the same time travel together.",
        "values_of_several_clients_are_batched",
    ),
    (
        "4.2",
        "After a crash a replica replays its log and has the state that it had.",
        "a_crashed_replica_replays_its_log",
    ),
    (
        "4.2",
        "A replica that missed values gets them from the log of another.",
        "a_lagging_replica_catches_up_by_log",
    ),
    (
        "5.2",
        "A read at a replica that wrongly takes itself for the master is never stale.",
        "a_master_that_was_replaced_answers_no_read",
    ),
    ("5.2", "A read needs no slot in the log.", "a_read_at_the_master_writes_nothing"),
    (
        "5.2",
        "A replica that was cut off for a while does not unseat the master with a higher number when it returns.",
        "a_replica_that_returns_does_not_unseat_the_master",
    ),
    (
        "5.3",
        "A request that was received in one epoch is not answered in another, even by the same replica.",
        "a_request_does_not_outlive_the_epoch_in_which_it_was_received",
    ),
    (
        "5.3",
        "A replica that becomes master again does so in another epoch.",
        "a_master_that_returns_has_another_epoch",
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
    ("5.5", "The log goes on while a snapshot is taken.", "commands_are_executed_while_a_snapshot_is_taken"),
    ("5.5", "A snapshot that fails truncates nothing.", "a_failed_snapshot_truncates_nothing"),
    ("5.5", "Each replica takes snapshots on its own.", "a_replica_takes_a_snapshot_without_the_others"),
    (
        "5.5",
        "A replica that lacks truncated slots gets a snapshot from another, and the rest of the log.",
        "a_lagging_replica_gets_a_snapshot_and_the_rest_of_the_log",
    ),
    (
        "5.5",
        "The sender may take a newer snapshot, and truncate the log further, while it sends.",
        "a_snapshot_is_finished_although_its_sender_takes_a_newer_one",
    ),
    (
        "5.5",
        "The sender may fail; another replica sends the rest.",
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
        "A request with an unknown outcome, because its master changed, can be sent again without being executed twice.",
        "a_request_retried_after_a_master_change_executes_once",
    ),
    (
        "7",
        "A large file that is written must not hold up the small writes of the log: it is written in small pieces.",
        "snapshot_chunks_and_votes_are_interleaved_on_disk",
    ),
];

/// The section, its obligation, and the reason why it has no test here.
pub(crate) const ELSEWHERE: &[(&str, &str, &str)] = &[
    (
        "5.1",
        "A replica whose files were altered notices it by their checksums.",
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
        "A master holds a lease, which it renews, and during which the others refuse other masters.",
        "Not used: a lease assumes bounded clock drift. A read costs one round trip to a quorum instead.",
    ),
    (
        "5.2",
        "Other replicas serve reads under leases of their own.",
        "Not used, because a lease assumes bounded clock drift. A follower redirects to the leader.",
    ),
    (
        "5.4",
        "Replicas join and leave by values in the log.",
        "Not implemented: the members are fixed for a cluster's lifetime, in its configuration.",
    ),
    (
        "5.5",
        "The handle of a snapshot holds the membership.",
        "Not implemented, because membership never changes.",
    ),
    (
        "5.6",
        "Operations on the database, compare-and-swap and MultiOp among them, are values that are done as a whole.",
        "Belongs to the state machine: each of its commands is executed atomically.",
    ),
    (
        "6.1",
        "The algorithm is one state machine, apart from threads, files and network, and can be read as such.",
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
        "Concurrency is kept out of what must be repeatable.",
        "Holds by construction: a server is one value with one entry point. loom checks the handle that threads share.",
    ),
    (
        "7",
        "A release can be rolled out and rolled back with files of the other version.",
        "Belongs to a storage layer: the core has no files.",
    ),
];
