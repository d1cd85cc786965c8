//! Scripted runs of members, for situations that need an exact order of messages.

use crate::world::{Disk, Member, request, scope};
use quorate::prelude::*;
use quorate_core::paxos::member::{Message, Settings, Timer};
use quorate_core::paxos::quorum::Quorums;
use quorate_core::paxos::{self, Slot, TimerKind};
use quorate_runtime::machine::cluster;

type Cluster = cluster::Cluster<Member>;

const ELECTION: Timer = Timer::Log(TimerKind::Election);
const HEARTBEAT: Timer = Timer::Log(TimerKind::Heartbeat);
const RESEND: Timer = Timer::Log(TimerKind::Resend);

fn settings(replicas: u16, observers: u16) -> Settings {
    let mut server = scope::<()>(0).config.server;
    server.log = paxos::Config { observers, pre_vote: false, ..paxos::Config::new(replicas) };
    server.compact_every = 0;
    Settings::new(server, Quorums::majority(replicas), 1)
}

fn blank(epoch: u64) -> Disk {
    paxos::Durable::blank(epoch).into()
}

fn fire(cluster: &mut Cluster, timer: Timer) {
    for node in cluster.nodes() {
        cluster.timer(node, timer);
    }
    cluster.deliver_all();
}

/// Member 0 leads, after the first stop entry if it has peers. The last member has executed one command.
fn founded(replicas: u16) -> Cluster {
    let disks = (0..replicas).map(|node| blank(10 + u64::from(node)));
    let mut cluster = Cluster::on(settings(replicas, 0), disks.collect());
    for _ in 0..2 {
        fire(&mut cluster, Timer::Tick);
    }
    cluster.timer(0, ELECTION);
    cluster.deliver_all();
    fire(&mut cluster, HEARTBEAT);
    fire(&mut cluster, Timer::Tick);

    cluster.answer(replicas - 1, request(NodeId(replicas - 1), 0));
    cluster
}

fn commands(cluster: &Cluster, node: u16) -> usize {
    cluster.machine(node).server().state().0.len()
}

/// Delivers all messages, while only these disks sync.
fn settle(cluster: &mut Cluster, fast: &[u16]) {
    for _ in 0..4 {
        cluster.deliver_all();
        for &node in fast {
            cluster.sync(node, cluster.unsynced(node));
        }
    }
}

#[test]
fn a_follower_whose_disk_hangs_still_gets_each_entry() {
    let mut cluster = founded(3);
    cluster.sync_at_once = false;

    for number in 1..20 {
        let asked = cluster.ask(2, request(NodeId(2), number));
        settle(&mut cluster, &[0, 1]);
        assert!(cluster.reply(asked).is_some(), "command {number}");

        for timer in [RESEND, RESEND, Timer::Tick] {
            fire(&mut cluster, timer);
        }
    }
}

#[test]
fn a_lost_proposal_is_repeated_at_the_first_resend_after_its_marker() {
    let mut cluster = founded(3);
    cluster.crash(1, 0);
    cluster.timer(0, RESEND);

    let asked = cluster.ask(2, request(NodeId(2), 1));
    cluster.deliver_where(|(from, ..)| from.0 == 2);
    cluster.lose_all();

    for timer in [RESEND, Timer::Tick, RESEND] {
        assert!(cluster.reply(asked).is_none());
        cluster.timer(0, timer);
        cluster.deliver_all();
    }
    assert!(cluster.reply(asked).is_some());
}

#[test]
fn after_a_crash_a_member_has_the_state_of_its_last_tick() {
    for replicas in [1, 3] {
        let mut cluster = founded(replicas);
        fire(&mut cluster, Timer::Tick);

        for node in cluster.nodes() {
            cluster.crash(node, 0);
            cluster.restart(node);
            assert_eq!(commands(&cluster, node), 1, "member {node} of {replicas}");
        }
    }
}

#[test]
fn an_observer_that_knows_its_cluster_learns_nothing_from_a_new_disk_whose_report_is_lost() {
    let mut cluster = Cluster::on(settings(1, 1), vec![blank(10), blank(11)]);
    cluster.deliver_all();
    cluster.timer(0, ELECTION);

    // The observer hears of the first stop entry, but does not get it.
    cluster.timer(1, Timer::Tick);
    cluster.deliver_where(|(.., message)| {
        matches!(message, Message::Report(_) | Message::Opened { .. } | Message::Configurations(_))
    });
    cluster.lose_all();
    assert_eq!((cluster.disks[1].history.chosen.len(), cluster.disks[1].history.entered), (1, 0));

    cluster.crash(0, 0);
    cluster.disks[0] = blank(20);
    cluster.restart(0);
    cluster.timer(0, Timer::Tick);
    cluster.timer(0, ELECTION);
    assert_eq!(cluster.disks[0].history.chosen[0].1.cluster, 20);

    cluster.deliver_where(|(.., message)| matches!(message, Message::Log(_)));
    assert_eq!(cluster.disks[1].log.end(), Slot(0));
}
