//! Slow disks, slow links and silent clients, in virtual time.

use crate::node::cluster::{create_with, data, set};
use crate::node::fleet::voter;
use crate::node::timed::Timed;
use quorate_core::lock::Lifetime;
use quorate_core::node::{ClientRequest, Config, Edit, FORMAT, Membership, MembershipRequest, Timing};

const HUNG: u64 = u64::MAX;

fn cluster() -> Timed {
    let mut config = Config::new(3);
    config.max_session_ms = 90_000;
    Timed::new(config, FORMAT)
}

/// A cluster with a writer at each node, whose syncs have just begun to take this long.
fn writing(sync_ms: u64, timeout_ms: u32) -> Timed {
    let mut cluster = cluster();
    for client in [0, 1, 2].map(|node| cluster.connect(node, timeout_ms)) {
        cluster.keep_writing(client);
    }
    for host in &mut cluster.hosts {
        host.sync_ms = sync_ms;
    }
    cluster
}

#[test]
fn with_slow_syncs_writes_go_on_and_sessions_open_without_an_election() {
    for (sync_ms, zookeepers_writes) in [(1_000, 43), (1_500, 24), (2_500, 15)] {
        let mut cluster = writing(sync_ms, 10_000);
        let ballot = cluster.node(0).replica().promised();

        cluster.run(25_000);
        assert!(cluster.writes >= zookeepers_writes, "{} writes with syncs of {sync_ms} ms", cluster.writes);

        for node in 0..3 {
            cluster.connect(node, 10_000);
            assert_eq!(cluster.node(node).replica().promised(), ballot);
        }
    }
}

#[test]
fn clients_that_are_more_than_a_tick_away_share_each_slow_sync() {
    let mut cluster = writing(2_500, 10_000);
    cluster.latency_ms = 70;
    cluster.run(10_000);

    cluster.writes = 0;
    cluster.run(30_000);
    assert!(cluster.writes >= 30, "{} writes", cluster.writes);
}

#[test]
fn with_slow_syncs_a_lost_leader_is_replaced() {
    let mut cluster = writing(2_500, 40_000);
    let [leader, follower, other] = cluster.roles();
    cluster.run(10_000);

    cluster.host(leader).is_cut_off = true;
    let elected_ms = cluster.run_until(|cluster| cluster.leads(follower) || cluster.leads(other));
    assert!(elected_ms <= 10_000, "{elected_ms} ms");

    cluster.run(6_000);
    cluster.connect(follower, 10_000);
}

#[test]
fn timeouts_follow_the_round_trips_and_return_to_their_settings() {
    let mut cluster = cluster();
    let [leader, follower, _] = cluster.roles();

    for latency_ms in [200, 400, 700] {
        cluster.latency_ms = latency_ms;
        cluster.run(8_000);
    }
    assert_eq!(cluster.node(follower).timing().election_ms, 5_000);
    assert!(cluster.leads(leader));
    cluster.connect(follower, 40_000);

    cluster.latency_ms = 0;
    cluster.run(12_000);
    assert_eq!(cluster.node(follower).timing(), Timing::default());
}

#[test]
fn a_lost_write_is_resent_promptly_once_slow_links_are_fast_again() {
    // The leader's write loses its proposal, and the follower's is lost on its way to the leader.
    for role in 0..2 {
        let mut cluster = cluster();
        let node = cluster.roles()[role];
        let client = cluster.connect(node, 40_000);

        for latency_ms in [200, 400, 700] {
            cluster.latency_ms = latency_ms;
            cluster.run(8_000);
        }
        assert!(cluster.node(node).timing().resend_ms > 4_000, "slow links need no early resend");

        cluster.latency_ms = 0;
        cluster.run(1_000);
        cluster.host(node).is_cut_off = true;
        cluster.send(client, set("/", data(b"")));
        cluster.run(50);
        cluster.reconnect();

        let written_ms = cluster.run_until(|cluster| cluster.writes == 1);
        assert!(written_ms <= 1_000, "{written_ms} ms in role {role}");
    }
}

#[test]
fn a_follower_forwards_a_write_only_once_over_slow_links() {
    let mut cluster = cluster();
    let [leader, follower, _] = cluster.roles();
    let client = cluster.connect(follower, 40_000);

    for latency_ms in [200, 400, 700] {
        cluster.latency_ms = latency_ms;
        cluster.run(8_000);
    }

    cluster.host(leader).received_bytes = 0;
    cluster.send(client, set("/", data(&[7; 100_000])));
    cluster.run_until(|cluster| cluster.writes == 1);

    let bytes = cluster.host(leader).received_bytes;
    assert!((100_000..200_000).contains(&bytes), "{bytes} bytes");
}

/// Makes links slower in steps to which the timeouts adapt, so that no election timer fires. Each ends with 900 ms.
fn slow_down(cluster: &mut Timed, links: &[[u16; 2]]) {
    for _ in 0..3 {
        cluster.slow_links.extend(links.iter().map(|link| (*link, 300)));
        cluster.run(5_000);
    }
}

#[test]
fn a_leader_whose_own_links_are_slow_is_replaced_once() {
    let mut cluster = cluster();
    let [leader, one, other] = cluster.roles();
    slow_down(&mut cluster, &[[leader, one], [leader, other]]);
    assert!(!cluster.leads(leader));

    let [successor, ..] = cluster.roles();
    let ballot = cluster.node(successor).replica().promised();
    cluster.run(30_000);
    assert_eq!(cluster.node(successor).replica().promised(), ballot);
}

#[test]
fn a_leader_stays_if_all_links_are_slow_or_only_one() {
    for is_everywhere in [true, false] {
        let mut cluster = cluster();
        let [leader, one, other] = cluster.roles();
        let ballot = cluster.node(leader).replica().promised();

        // A heartbeat crosses a single slow link twice, so that link gets twice the delay.
        let all = [[leader, one], [leader, other], [one, other]];
        let one_twice = [[leader, one]; 2];
        slow_down(&mut cluster, if is_everywhere { &all } else { &one_twice });
        cluster.run(20_000);
        assert_eq!(cluster.node(leader).replica().promised(), ballot);
    }
}

/// A load that saturates the links of each leader looks like this.
#[test]
fn slowness_that_follows_the_leader_causes_one_campaign_for_each_voter() {
    let mut cluster = cluster();
    let first_round = cluster.node(0).replica().promised().round;

    for _ in 0..600 {
        if let Some(leader) = (0..3).find(|node| cluster.leads(*node)) {
            let links = [1, 2].map(|offset| [leader, (leader + offset) % 3]);
            let ms =
                cluster.slow_links.first().filter(|(link, _)| *link == links[0]).map_or(0, |(_, ms)| *ms);
            cluster.slow_links = links.map(|link| (link, 700.min(ms + 25))).to_vec();
        }
        cluster.run(100);
    }

    let campaigns = cluster.node(0).replica().promised().round - first_round;
    assert!((1..=3).contains(&campaigns), "{campaigns} campaigns");
}

#[test]
fn a_leader_whose_disk_alone_hangs_yields_within_two_unadapted_periods() {
    let mut cluster = writing(0, 10_000);
    let [leader, ..] = cluster.roles();
    cluster.host(leader).sync_ms = HUNG;

    assert!(cluster.run_until(|cluster| !cluster.leads(leader)) <= 4_000);
}

#[test]
fn a_leader_that_yields_does_not_announce_its_open_proposals_as_chosen() {
    let mut cluster = cluster();
    let [leader, follower, other] = cluster.roles();
    let client = cluster.connect(leader, 10_000);
    let chosen = |cluster: &Timed, node: u16| cluster.node(node).replica().chosen();
    let proposed = |cluster: &Timed| cluster.node(leader).replica().proposed().expect("it still leads").1;

    cluster.host(leader).sync_ms = HUNG;
    cluster.host(follower).sync_ms = 100;
    cluster.host(other).sync_ms = 100;
    cluster.send(client, set("/", data(b"first")));
    cluster.run_until(|cluster| cluster.writes == 1);

    // These writes arrive while the followers sync the no-op that tests them. Fewer would wait to share a batch.
    cluster.run_until(|cluster| proposed(cluster) > chosen(cluster, leader));
    cluster.run(50);
    for _ in 0..301 {
        cluster.send(client, set("/", data(b"later")));
    }
    cluster.run(10);
    let end = proposed(&cluster);

    cluster.run_until(|cluster| !cluster.leads(leader));
    cluster.run(20);
    assert!(chosen(&cluster, leader) < end, "expected an open proposal before slot {end} at the hand-over");
    for node in [follower, other] {
        assert!(chosen(&cluster, node) < end, "server {node} executes a slot that no quorum has synced");
    }
}

#[test]
fn a_follower_whose_disk_is_slow_keeps_up_and_serves_its_clients() {
    for (others_ms, longest_pause_ms) in [(0, 100), (2_000, 7_000)] {
        let mut cluster = cluster();
        let [leader, follower, other] = cluster.roles();
        let client = cluster.connect(follower, 10_000);
        cluster.keep_writing(client);

        cluster.host(follower).sync_ms = 5_000;
        cluster.run(1_000);
        cluster.host(leader).sync_ms = others_ms;
        cluster.host(other).sync_ms = others_ms;

        for _ in 0..20_000 / longest_pause_ms {
            let writes = cluster.writes;
            cluster.run(longest_pause_ms);
            let is_served = cluster.writes > writes && cluster.is_connected(client);
            assert!(is_served && cluster.node(follower).is_ready(), "other syncs of {others_ms} ms");
        }
    }
}

#[test]
fn disks_that_slow_down_after_the_leaders_leave_every_node_ready() {
    for sync_ms in [1_500, 2_000, 3_000] {
        for later_ms in [100, 500, 900] {
            let mut cluster = writing(0, 10_000);
            let [leader, ..] = cluster.roles();
            cluster.host(leader).sync_ms = sync_ms;
            cluster.run(later_ms);
            for host in &mut cluster.hosts {
                host.sync_ms = sync_ms;
            }

            for _ in 0..150 {
                cluster.run(100);
                let is_serving = cluster.leads(leader) && (0..3).all(|node| cluster.node(node).is_ready());
                assert!(is_serving, "syncs of {sync_ms} ms, at the followers {later_ms} ms later");
            }
        }
    }
}

#[test]
fn a_leader_whose_disk_alone_is_slow_has_a_successor_without_a_further_timeout() {
    for sync_ms in [3_000, HUNG] {
        let mut cluster = writing(0, 10_000);
        let [leader, follower, other] = cluster.roles();
        cluster.host(leader).sync_ms = sync_ms;

        cluster.run_until(|cluster| !cluster.leads(leader));
        assert!(cluster.run_until(|cluster| cluster.leads(follower) || cluster.leads(other)) <= 100);
    }
}

#[test]
fn a_leader_whose_disk_hangs_yields_to_slow_disks_after_twice_the_sync_limit() {
    let mut cluster = writing(1_000, 90_000);
    let [leader, ..] = cluster.roles();
    cluster.host(leader).sync_ms = HUNG;

    let led_ms = cluster.run_until(|cluster| !cluster.leads(leader));
    assert!((20_000..=30_000).contains(&led_ms), "{led_ms} ms");
}

#[test]
fn a_leader_whose_syncs_stay_within_the_sync_limit_does_not_yield_to_slow_disks() {
    let mut cluster = writing(1_000, 90_000);
    let [leader, ..] = cluster.roles();
    cluster.host(leader).sync_ms = 9_500;

    for second in 0..60 {
        cluster.run(1_000);
        assert!(cluster.leads(leader), "after {second} s");
    }
}

#[test]
fn a_leader_without_a_quorum_of_disks_steps_down_at_the_sync_limit_and_clients_are_released() {
    let mut cluster = writing(HUNG, 90_000);
    let [leader, ..] = cluster.roles();

    let led_ms = cluster.run_until(|cluster| !cluster.leads(leader));
    assert!((10_000..=10_200).contains(&led_ms), "{led_ms} ms");

    cluster.run(10_000);
    assert!((0..3).all(|node| cluster.node(node).sessions().count() == 0));
}

#[test]
fn a_node_that_is_cut_off_releases_a_client_with_a_long_session_at_the_sync_limit() {
    for role in 0..2 {
        let mut cluster = cluster();
        let node = cluster.roles()[role];
        let client = cluster.connect(node, 90_000);
        cluster.host(node).is_cut_off = true;

        cluster.run(9_500);
        cluster.send(client, ClientRequest::Ping);
        assert!(cluster.is_connected(client));

        cluster.run(500);
        assert!(!cluster.is_connected(client));
    }
}

/// An older release would not understand the query.
#[test]
fn a_silent_client_is_kept_for_nearly_its_timeout_once_the_cluster_is_upgraded() {
    for (format, expected_ms) in [(FORMAT, 9_700..10_100), (1, 7_500..7_700)] {
        let mut cluster = Timed::new(Config::new(3), format);
        let [leader, follower, _] = cluster.roles();
        let client = cluster.connect(follower, 10_000);

        let kept_ms = cluster.run_until(|cluster| !cluster.is_connected(client));
        assert!(expected_ms.contains(&kept_ms), "{kept_ms} ms in format {format}");

        let lived_ms =
            kept_ms + cluster.run_until(|cluster| cluster.node(leader).state().tree().session_count() == 0);
        assert!((10_000..=10_250).contains(&lived_ms), "{lived_ms} ms in format {format}");
    }
}

/// A follower misses 12 MB, and returns on a link of 8 Mbit/s. Returns the bytes that it is sent until the link is idle.
fn catch_up_bytes(config: Config, is_new_connection: bool) -> u64 {
    let mut cluster = Timed::new(config, FORMAT);
    let [leader, follower, _] = cluster.roles();
    let client = cluster.connect(leader, 40_000);

    cluster.host(follower).is_cut_off = true;
    for index in 0..120 {
        cluster.send(client, create_with(&format!("/{index}"), data(&[7; 100_000]), Lifetime::Persistent));
        cluster.run(25);
    }

    let host = cluster.host(follower);
    host.bytes_per_ms = 1_000;
    host.received_bytes = 0;
    host.is_cut_off = false;
    if is_new_connection {
        cluster.reconnect();
    }

    cluster.run(16_000);
    assert_eq!(cluster.node(follower).zxid(), cluster.node(leader).zxid());
    cluster.host(follower).received_bytes
}

#[test]
fn catch_up_on_a_slow_link_sends_each_byte_once() {
    let by_log = Config::new(3);
    let mut by_snapshot = by_log;
    by_snapshot.log.retain = 0;

    for config in [by_log, by_snapshot] {
        let bytes = catch_up_bytes(config, true);
        assert!((12_000_000..12_100_000).contains(&bytes), "{bytes} bytes");
    }
}

/// A follower misses 3 MB and a membership change. On its link of 3 Mbit/s, each message of the catch-up takes
/// longer than the timeout for a silent source.
#[test]
fn catch_up_with_a_later_configuration_keeps_a_slow_source() {
    let by_log = Config::new(3);
    let mut by_snapshot = by_log;
    by_snapshot.log.retain = 0;
    by_snapshot.snapshot_bytes = 2_500_000;

    for config in [by_log, by_snapshot] {
        let mut cluster = Timed::new(config, FORMAT);
        let [leader, follower, _] = cluster.roles();
        for node in 0..3 {
            cluster.operate(node, MembershipRequest::Start(Membership::initial((0..3).map(voter)).into()));
        }

        let client = cluster.connect(leader, 40_000);
        cluster.host(follower).is_cut_off = true;
        for index in 0..30 {
            cluster
                .send(client, create_with(&format!("/{index}"), data(&[7; 100_000]), Lifetime::Persistent));
            cluster.run(25);
        }

        let mut moved = voter(leader);
        moved.client_addr = Some("host:2181".into());
        cluster.operate(leader, MembershipRequest::Change(vec![Edit::Put(moved)]));
        cluster.run_until(|cluster| cluster.node(leader).progress().configuration == 1);

        cluster.host(follower).bytes_per_ms = 375;
        cluster.host(follower).received_bytes = 0;
        cluster.reconnect();

        let caught_up_ms = cluster.run_until(|cluster| cluster.node(follower).progress().configuration == 1);
        let bytes = cluster.host(follower).received_bytes;
        assert!(caught_up_ms < 10_000, "{caught_up_ms} ms");

        // A second source may repeat the first message, of 1 MiB.
        assert!(bytes < 4_200_000, "{bytes} bytes");
    }
}

/// The entries that fill the gap come in messages of 1 MB, which may reach beyond it.
#[test]
fn a_gap_within_a_connection_is_filled_without_repeating_all_that_follows() {
    let bytes = catch_up_bytes(Config::new(3), false);
    assert!(bytes < 14_000_000, "{bytes} bytes");
}

#[test]
fn an_observer_or_a_follower_keeps_up_with_steady_writes_even_after_a_gap() {
    const LAGGARD: u16 = 2;

    for (observers, gap_ms) in [(1, 0), (1, 50), (0, 0), (0, 50)] {
        let mut config = Config::new(3 - observers);
        config.log.observers = observers;
        let mut cluster = Timed::new(config, FORMAT);
        let [leader, ..] = cluster.roles();
        assert_ne!(leader, LAGGARD);

        for node in [0, 1, 0, 1] {
            let client = cluster.connect(node, 40_000);
            cluster.keep_writing(client);
        }

        cluster.host(LAGGARD).is_cut_off = true;
        cluster.run(gap_ms);
        cluster.host(LAGGARD).is_cut_off = false;
        cluster.run(1_000);

        let writes = cluster.writes;
        for _ in 0..100 {
            let executed = cluster.node(leader).zxid();
            cluster.run(20);
            assert!(cluster.node(LAGGARD).zxid() >= executed, "{observers} observers, a gap of {gap_ms} ms");
        }
        assert!(cluster.writes > writes + 100, "the writes have stopped");
    }
}

#[test]
fn a_follower_serves_hosts_over_slow_links_but_not_over_stalled_ones() {
    let mut cluster = Timed::new(Config::new(3), 2);
    for latency_ms in [200, 400, 600] {
        cluster.latency_ms = latency_ms;
        cluster.run(5_000);
    }

    let [_, follower, _] = cluster.roles();
    assert!(cluster.serves_hosts(follower));

    cluster.host(follower).is_cut_off = true;
    cluster.run(2_700);
    assert!(cluster.node(follower).is_ready());
    assert!(!cluster.serves_hosts(follower));
}
