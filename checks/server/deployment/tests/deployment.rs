//! Timed runs on fixed seeds. The deep gate runs fresh ones.

use quorate::world::timed::TimedReport;
use quorate_allocator as _;
use quorate_deployment::{Deployment, LENGTH};

#[test]
fn a_deployment_stays_available_for_a_simulated_hour() {
    let mut report = TimedReport::default();
    for seed in 24..48 {
        let deployment = Deployment::draw(seed, LENGTH);
        report.add(deployment.run());
        assert!(report.failures.is_empty(), "{}", deployment.explain());
    }
    assert!(report.is_green(), "{report}");
}

#[track_caller]
fn assert_passes(seed: u64) {
    let deployment = Deployment::draw(seed, LENGTH);
    assert!(deployment.run().failures.is_empty(), "{}", deployment.explain());
}

#[test]
fn a_small_volume_catches_up_through_data_that_was_deleted() {
    assert_passes(4_930_011);
}

#[test]
fn a_small_volume_survives_a_burst_of_entries_during_its_snapshot() {
    for seed in [2_282, 4_295, 4_610] {
        assert_passes(seed);
    }
}

#[test]
fn a_small_volume_survives_a_burst_of_entries_when_the_quorum_needs_it_again() {
    assert_passes(11_316);
}

#[test]
fn a_small_volume_catches_up_although_a_burst_arrives_behind_its_gap() {
    for seed in [50_765, 51_421] {
        assert_passes(seed);
    }
}

#[test]
fn deletes_go_on_if_writes_or_snapshots_are_in_flight_at_a_sudden_fill() {
    for seed in [50_509, 50_989] {
        assert_passes(seed);
    }
}

#[test]
fn deletes_may_wait_if_the_writes_in_flight_at_a_fill_exceed_the_reserve() {
    // In the second run, a new leader would have to write them again.
    for seed in [1_007_005, 8_002_957] {
        assert_passes(seed);
    }
}

#[test]
fn all_servers_keep_writing_although_each_write_needs_a_snapshot() {
    assert_passes(3_003_389);
}

#[test]
fn a_handshake_overtakes_the_writes_that_wait_for_small_and_slow_disks() {
    assert_passes(3_007_309);
}

#[test]
fn a_holder_may_lose_its_lock_when_small_and_slow_disks_get_a_burst() {
    assert_passes(8_003_133);
}

#[test]
fn a_new_key_may_be_refused_at_the_limit_of_a_small_volume() {
    assert_passes(3_007_869);
}

#[test]
fn a_leader_on_a_small_volume_leaves_room_for_its_queued_commands() {
    assert_passes(270_297_257);
}

#[test]
fn a_holder_keeps_its_lock_when_the_links_of_the_leader_become_slow() {
    assert_passes(4_930_010);
}

#[test]
fn a_holder_keeps_its_lock_when_the_links_of_the_leader_stall_for_ever_longer() {
    assert_passes(2_454_475_335);
}

#[test]
fn a_holder_keeps_its_lock_although_two_servers_in_a_row_are_slow() {
    assert_passes(3_594_818_241);
}

#[test]
fn a_dead_instance_stops_passing_although_its_agent_gets_no_reply_in_time() {
    assert_passes(2_454_474_492);
}

#[test]
fn a_holder_keeps_its_lock_although_a_slow_server_wins_an_election() {
    assert_passes(720_970_828);
}

#[test]
fn a_dead_instance_stops_passing_although_its_agent_keeps_restarting() {
    assert_passes(2_566_461_273);
}

#[test]
fn an_agent_comes_to_rest_although_a_commit_takes_three_slow_syncs() {
    assert_passes(2_566_461_954);
}

#[test]
fn a_quarantine_lasts_on_a_disk_from_before_the_first_format_upgrade() {
    assert_passes(1_215_780_463);
}

#[test]
fn a_proposal_that_a_stalled_connection_loses_is_resent_promptly() {
    assert_passes(3_815_776_514);
}

#[test]
fn the_handshakes_of_a_long_stall_may_arrive_at_once() {
    assert_passes(556_192_826);
}

#[test]
fn the_sessions_that_clients_abandon_during_an_outage_may_expire_together() {
    assert_passes(54_126);
}

#[test]
fn an_agent_stays_connected_when_all_disks_slow_down_at_once() {
    assert_passes(556_192_662);
}

#[test]
fn an_agent_stays_connected_when_the_disks_slow_down_one_after_the_other() {
    for seed in [16_021, 16_101, 16_229] {
        assert_passes(seed);
    }
}

#[test]
fn an_agent_may_be_cut_off_when_a_disk_slows_down_during_a_hand_over() {
    for seed in [33_554_086_917, 33_554_090_021, 33_554_091_941] {
        assert_passes(seed);
    }
}

#[test]
fn a_follower_with_a_slow_disk_keeps_serving_its_clients() {
    for seed in [3, 19, 51] {
        assert_passes(seed);
    }
}

#[test]
fn a_holder_at_a_slow_follower_keeps_its_lock_when_the_other_disks_slow_down() {
    assert_passes(16_661);
}

#[test]
fn a_holder_keeps_its_lock_although_a_write_of_the_leader_waits_for_two_slow_syncs() {
    assert_passes(15_443);
}

#[test]
fn a_session_may_be_lost_when_the_members_change_on_slow_disks() {
    // A server is added in the first two runs, and an emptied one is replaced in the third.
    for seed in [150, 7_610, 9_316] {
        assert_passes(seed);
    }
}

#[test]
fn a_client_may_learn_late_that_an_election_on_slow_disks_has_cost_its_session() {
    for seed in [31_198, 32_542, 40_014] {
        assert_passes(seed);
    }
}

#[test]
fn a_seed_always_gives_the_same_run() {
    let run = || Deployment::draw(1, LENGTH / 2).run();
    assert_eq!(run(), run());
}
