//! The scopes that refine the model of the agreed log. In each, something happens to the cluster while requests are in flight.

use super::property::lives;
use super::refine::agreed::{Commands, layer};
use super::{ELSEWHERE, LONG, Listed, SHORT, settings};
use crate::client::Action::{Connect, Read, Sync, Write};
use crate::history::History;
use crate::members::{Prelude, with_commits};
use crate::operator::Change::Swap;
use crate::property::{reaches_install, replies, sync, write_order};
use crate::refine::Layer;
use crate::scopes::{
    CANDIDATE, Checked, FOLLOWER, LEADER, chain, checked, role, snapshotting, with_crash, with_election,
};
use crate::start::Bounds;
use quorate::world::Member;
use quorate_core::node::Timer;
use quorate_core::paxos::TimerKind;
use quorate_spec::Tier::{Full, Quick};

pub(super) const TIERED: &[Listed] = &[
    (Quick, old_confirmation),
    (Quick, old_command),
    (Full, crash),
    (Full, install),
    (Full, failover),
    (Full, swap),
    (Full, first_start),
];

fn scope(name: &'static str, prelude: Prelude) -> Bounds {
    let mut scope = prelude.scope(name);
    scope.past = || History::default().observing(Commands::default());
    scope.config.server.wiring.has_heartbeats = true;
    scope
}

/// One client writes at the leader. Another writes, syncs and reads at server 1.
fn with_clients(prelude: Prelude) -> Prelude {
    prelude.session(SHORT, &[Connect(LEADER)], &[Write]).session(
        LONG,
        &[Connect(FOLLOWER)],
        &[Write, Sync, Read],
    )
}

/// `absent` lists the model's actions that the scope does not take.
fn writes_and_syncs(absent: &[&'static str]) -> Layer {
    layer(&["PX-S14", "PX-S17"]).waive(absent, ELSEWHERE)
}

/// Each run numbers its heartbeats from 0. So one restart makes old confirmations look like new ones.
fn old_confirmation() -> (Checked, Layer) {
    let mut prelude = Prelude::new(settings(1, 1), None);
    let delayed = prelude.delay(FOLLOWER, |cluster| {
        cluster.timer(FOLLOWER.0, Timer::Tick);
        cluster.timer(FOLLOWER.0, Timer::Tick);
    });
    let prelude = with_clients(prelude.restarting(FOLLOWER)).in_flight(delayed);

    let checked = checked(
        scope("sync-restart", prelude),
        "a client writes, syncs and reads at an observer, while confirmations from before its restart are in flight",
        &[replies, sync, lives],
    );
    (checked, writes_and_syncs(&["Lose", "Install", "Evict", "Restart"]))
}

/// Each run numbers its commands from 0. So one restart makes an old write look like a new one.
fn old_command() -> (Checked, Layer) {
    let mut prelude = Prelude::new(settings(1, 1), None).session(LONG, &[Connect(FOLLOWER)], &[]);
    let write = prelude.message_for(Write);
    let delayed = prelude.delay(LEADER, |cluster| cluster.deliver(write));
    let prelude =
        prelude.restarting(FOLLOWER).resuming(LONG, &[Connect(FOLLOWER), Write, Read]).in_flight(delayed);

    let checked = checked(
        scope("write-restart", prelude).lossy(0, 1),
        "a client resumes its session at a restarted observer and writes, while its write from before the restart is in flight",
        &[write_order, replies, lives],
    );
    let absent = ["Lose", "Install", "Restart", "AskRead", "ReadIndex", "Read"];
    (checked, layer(&["PX-S14", "PX-S25"]).waive(&absent, ELSEWHERE))
}

/// One crash hits either end of a forwarded request. The second client gives the sync a write to miss.
fn crash() -> (Checked, Layer) {
    let scope = scope("sync-crash", with_clients(Prelude::new(settings(1, 1), None)));

    let checked = checked(
        with_crash(scope, &[LEADER, FOLLOWER]),
        "the leader or an observer crashes, while their clients write, sync and read",
        &[replies, sync, lives],
    );
    (checked, writes_and_syncs(&["Install", "Evict"]))
}

/// One cut makes the observer miss entries, and one heartbeat starts its catch-up.
fn install() -> (Checked, Layer) {
    let prelude = with_clients(Prelude::new(snapshotting(settings(1, 1), LEADER), None));

    let checked = checked(
        with_commits(1, scope("sync-install", prelude).fifo(1)),
        "an observer may have to install a snapshot, while its client writes, syncs and reads",
        &[replies, sync, lives, reaches_install],
    );
    (checked, writes_and_syncs(&["Evict", "Restart"]))
}

/// Three voters are the fewest that elect without the old leader, which then lacks the successor's write.
fn failover() -> (Checked, Layer) {
    let prelude = Prelude::new(settings(3, 0), None).session(SHORT, &[Connect(CANDIDATE)], &[Write]).session(
        LONG,
        &[Connect(FOLLOWER)],
        &[Write, Sync, Read],
    );

    let checked = checked(
        with_election(chain(scope("sync-failover", prelude).fifo(0))),
        "the leader changes, while a client writes, syncs and reads at a follower and another writes at the successor",
        &[replies, sync, lives],
    );
    (checked, writes_and_syncs(&["Lose", "Install", "Evict", "Restart"]))
}

/// A swap is the smallest change after which no old voter can confirm a sync.
fn swap() -> (Checked, Layer) {
    let prelude = with_clients(Prelude::new(settings(1, 1), None)).requesting(LEADER, Swap(LEADER, FOLLOWER));

    let checked = checked(
        scope("sync-swap", prelude).fifo(0),
        "the only voter and an observer swap roles, while their clients write, sync and read",
        &[replies, sync, lives],
    );
    (checked, writes_and_syncs(&["Lose", "Install", "Evict", "Restart"]))
}

/// Nothing is prepared: the servers start from empty disks, and the handshake may arrive before there is a leader.
fn first_start() -> (Checked, Layer) {
    let prelude = Prelude::new(settings(1, 1), None).session(SHORT, &[], &[Connect(LEADER)]);
    let prelude = prelude.session(LONG, &[], &[Connect(FOLLOWER), Write]);
    let mut scope = scope("first-start", prelude);
    scope.config.server.prepared.clear();
    scope.streams = None;

    let election = Member::Server(Timer::Log(TimerKind::Election));
    let scope = scope.connections(0).fifo(0).timer_of(role(LEADER), election, 1);

    let checked = checked(
        with_crash(scope, &[LEADER, FOLLOWER]),
        "two servers start from empty disks and one crashes at any moment, while two clients connect and one writes",
        &[write_order, replies, lives],
    );
    (checked, layer(&["PX-S14"]).waive(&["Install", "Evict", "AskRead", "ReadIndex", "Read"], ELSEWHERE))
}
