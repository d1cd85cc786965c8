//! Scripted tests of the production Paxos core, in small clusters under the driver.
//!
//! # Operational scenarios and their tests
//!
//! | behaviour | on the log | on servers (`impl/core/tests/library`) |
//! |---|---|---|
//! | the queue is full | `a_full_window_and_queue_reject_commands`, `a_queue_at_its_byte_limit_rejects_commands`, `batches_and_the_queue_are_bounded_by_weight` | `a_full_leader_rejects_a_command_without_executing_it`, `a_client_gets_full_from_a_busy_leader_and_its_retry_succeeds` |
//! | a snapshot during a change of leader | `a_new_leader_with_the_same_snapshot_resumes_its_transfer`, `a_new_leaders_older_snapshot_replaces_a_partial_newer_one`, `a_replica_that_campaigns_during_a_snapshot_install_wins_once_it_is_installed` | `a_snapshot_capture_continues_across_leader_changes`, `a_snapshot_install_continues_under_another_leader` |
//! | a restart in the middle of a snapshot | `snapshot_transfer_resumes_after_the_receiver_restarts`, `chunks_that_a_crash_lost_before_the_sync_are_requested_again`, `a_snapshot_install_survives_a_crash_between_any_two_writes` | `a_snapshot_capture_resumes_after_a_crash`, `a_crash_before_the_last_write_of_a_snapshot_leaves_the_older_state`, `a_snapshot_install_resumes_after_a_crash` |
//! | a node that was absent for a million entries | `a_replica_a_million_entries_behind_catches_up_by_one_snapshot`, `a_replica_a_million_entries_behind_catches_up_by_log_in_batches` | `a_lagging_server_installs_a_snapshot_and_answers_retries_from_its_client_table` |
//! | a disk that stalls | `a_leader_whose_disk_stalls_stops_taking_commands`, `a_follower_whose_disk_stalls_pauses_catch_up` | `clients_wait_while_a_quorum_of_disks_stalls`, `clients_are_answered_while_the_disk_of_the_leader_stalls`, `clients_of_the_request_channel_wait_while_the_disk_stalls` |
//! | a peer that sends garbage that decodes | `invalid_messages_are_ignored_by_leader_candidate_and_follower`, `a_cluster_makes_progress_after_invalid_messages` | `invalid_messages_block_neither_clients_nor_snapshot_transfer`, `a_server_with_an_unreadable_snapshot_neither_serves_nor_leads` |

mod admission;
mod contact;
mod counting;
mod elections;
mod flow;
mod garbage;
mod paper;
mod pins;
mod reads;
mod scenarios;
mod snapshots;
mod transfers;
mod weights;
