//! The scopes for the core's mechanisms other than agreement, such as snapshots and reads. Each covers one
//! mechanism.

mod purpose;

use super::{Named, message_label, slots};
use crate::log::{
    dead::dead,
    history::{History, Scope, World},
    machine::Setup,
};
use quorate::world::{NetworkKind, Persistence, Postcard};
use quorate_core::paxos::{Config, Request, TimerKind};
use quorate_flat::Map;
use quorate_machine::NodeId;
use quorate_spec::Tier::{self, Full, Quick};
use std::sync::Arc;

/// A scope whose history also records executed slots, snapshots and client requests.
fn scope(name: &'static str, window: u32, campaigns: u8, commands: u8) -> Scope {
    Scope { past: History::with_execution, ..super::scope(name, window, campaigns, commands) }
}

fn bound<const SLOTS: u64>(words: &'static str, scope: Scope) -> Scope {
    scope.bound(words, slots::<SLOTS>)
}

/// A leader compacts its log. Another replica, which lacks the compacted slots, campaigns and installs the
/// snapshot. Meanwhile it holds a vote for the first slot after the snapshot.
pub fn snapshot() -> Scope {
    let mut scope = bound::<2>("2 slots", scope("snapshot", 2, 2, 2));
    scope.config.chunks = 1;
    scope.timers.insert(TimerKind::Capture, 1);
    scope.dead = Some(dead);
    scope
}

/// A leader captures a snapshot in two chunks, and a replica that missed the slot receives it. Either may
/// crash between the chunks.
pub fn install_crash() -> Scope {
    let mut scope = bound::<1>("1 slot", scope("install-crash", 1, 1, 1));
    scope.config.chunks = 2;
    scope.timers.insert(TimerKind::Capture, 2);
    scope.config.core.commit_messages = true;
    (scope.crashes, scope.foretold) = (1, true);
    scope.persistence = Persistence::Asynchronous;
    scope.dead = Some(dead);
    scope
}

/// A command and a read, while the leader changes.
pub fn reads() -> Scope {
    let mut scope = bound::<1>("1 slot", scope("reads", 1, 2, 1));
    scope.config.core.reads = 1;
    scope.requests.push(Request::Confirm);
    scope
}

/// Two reads at one leader, with a command between them. The second read may arrive while the leader is still
/// probing a quorum for the first.
pub fn rounds() -> Scope {
    let mut scope = bound::<1>("1 slot", scope("rounds", 1, 1, 0));
    scope.config.core.reads = 2;
    scope.requests = vec![Request::Confirm, Request::Submit(1), Request::Confirm];
    scope
}

/// A leader that sends heartbeats, while another replica may campaign.
pub fn heartbeats() -> Scope {
    let mut scope = bound::<1>("1 slot", scope("heartbeats", 1, 2, 1));
    scope.timers.insert(TimerKind::Heartbeat, 1);
    scope.config.core.heartbeats = true;
    scope
}

/// A leader whose messages may go unanswered, so that it steps down at its next election timeout. Another
/// replica may campaign meanwhile.
pub fn quorum_check() -> Scope {
    let mut scope = bound::<1>("1 slot", scope("quorum-check", 1, 2, 1));
    scope.timers.insert(TimerKind::Heartbeat, 1);
    let config = &mut scope.config.core;
    (config.heartbeats, config.quorum_check) = (true, true);
    scope.dead = Some(dead);
    scope
}

/// Like [`quorum_check`], with pre-votes: a leader that has stepped down grants pre-votes like any replica
/// without a leader. For `--deep`.
pub fn polite_quorum_check() -> Scope {
    let mut scope: Scope = Scope { name: "polite-quorum-check", ..quorum_check() };
    scope.timers.insert(TimerKind::Election, 3);
    scope.timers.remove(&TimerKind::Heartbeat);
    scope.config.core.pre_vote = true;
    scope
}

/// Up to two links fail, each in one direction, so that two of the three replicas can still communicate.
///
/// The heartbeat and resend timers never fire in the search itself. They fire only in the fault-free runs
/// that the liveness claims start from each terminal world.
pub fn one_way_links() -> Scope {
    let words = "5 messages in flight, only replica 0 campaigns, replica 2 requests no pre-votes, requests come after the \
                 first campaign, links heal once both have failed";
    let mut scope = scope("one-way-links", 1, 2, 1).bound(words, one_way_links_bound);
    scope.timers.extend([(TimerKind::Heartbeat, 0), (TimerKind::Resend, 0)]);
    (scope.network, scope.links) = (NetworkKind::Lossy { drops: 0, duplicates: 0 }, 2);
    let config = &mut scope.config.core;
    (config.heartbeats, config.quorum_check, config.pre_vote) = (true, true, true);
    (config.resend, config.rejects) = (true, true);
    scope
}

/// The state constraint that keeps the search of [`one_way_links`] small.
fn one_way_links_bound(world: &World) -> bool {
    let past: &History = world.ghost();
    let executed = |node| past.execution.as_ref()?.replica(node);
    let misses = |node| executed(node).is_some_and(|replica| replica.misses);
    world.network().len() <= 5
        && past.started.keys().all(|ballot| ballot.node == NodeId(0))
        && !misses(NodeId(2))
        && (world.left().next_request == 0 || !past.started.is_empty())
        && (world.left().links != 1 || !world.down().is_none())
}

/// The state constraint of [`overtaken`]: replica 1 neither takes nor receives a snapshot, and replica 2 does
/// not vote.
fn overtakes(world: &World) -> bool {
    let past: &History = world.ghost();
    let disk = world.node(NodeId(1)).durable();
    slots::<2>(world)
        && past.started.keys().all(|ballot| ballot.node == NodeId(0))
        && (disk.snapshot.is_none() && disk.partial.is_none())
        && past.votes.keys().all(|(node, _, _)| *node != NodeId(2))
}

/// A leader that takes a new snapshot while another replica still receives an older one.
pub fn overtaken() -> Scope {
    let words = "2 slots, only replica 0 leads and compacts, replica 2 only learns";
    let mut scope = scope("overtaken", 1, 1, 2).bound(words, overtakes);
    scope.config.chunks = 2;
    scope.timers.insert(TimerKind::Capture, 4);
    let config = &mut scope.config.core;
    (config.commit_messages, config.pin_bytes) = (true, 2 * (Config::SLOT as u32 + 1));
    scope.dead = Some(dead);
    scope
}

/// Like [`overtaken`], with one lost message, such as a snapshot chunk or a `Fetch`.
pub fn lost_chunk() -> Scope {
    let words = "2 slots, 4 messages in flight, only replica 0 leads and compacts, replica 2 only learns";
    let few = |world: &World| world.network().len() <= 4 && overtakes(world);
    let mut scope = Scope { name: "lost-chunk", ..overtaken() }.bound(words, few);
    scope.network = NetworkKind::Lossy { drops: 1, duplicates: 0 };
    scope.timers.insert(TimerKind::Heartbeat, 0);
    scope.config.core.heartbeats = true;
    scope
}

/// A leader with a slow disk and a queued command is asked to transfer leadership.
pub fn busy_transfer() -> Scope {
    let mut scope = bound::<2>("2 slots", scope("busy-transfer", 1, 1, 2));
    (scope.config.core.peer_window, scope.config.core.queue) = (1, 1);
    scope.requests.push(Request::Transfer { to: NodeId(1) });
    scope.persistence = Persistence::Asynchronous;
    scope.dead = Some(dead);
    scope
}

/// An observer, which learns the log, requests the slots that it missed, and installs a snapshot of compacted
/// slots.
pub fn observer() -> Scope {
    let mut scope = bound::<1>("1 slot", scope("observer", 1, 1, 1));
    scope.config.chunks = 1;
    scope.timers.insert(TimerKind::Capture, 1);
    scope.config.core.commit_messages = true;
    scope.config.core.observers = 1;
    scope.replicas += scope.config.core.observers;
    scope
}

/// Flow control: a leader with a window of one slot per replica, which may resend once.
pub fn flow() -> Scope {
    let mut scope = bound::<2>("2 slots", scope("flow", 2, 1, 2));
    scope.timers.insert(TimerKind::Resend, 1);
    (scope.config.core.peer_window, scope.config.core.resend) = (1, true);
    scope
}

/// Replicas that ask for pre-votes before they campaign.
pub fn pre_vote() -> Scope {
    let mut scope = bound::<1>("1 slot", scope("pre-vote", 1, 3, 1));
    (scope.config.core.pre_vote, scope.config.core.rejects) = (true, true);
    scope.dead = Some(dead);
    scope
}

/// A leader is asked to transfer leadership to another replica.
pub fn transfer() -> Scope {
    let mut scope = bound::<1>("1 slot", scope("transfer", 1, 2, 1));
    scope.config.core.peer_window = 1;
    scope.requests.push(Request::Transfer { to: NodeId(1) });
    scope
}

/// A leader is asked to transfer leadership to a replica that has missed a slot and must catch up first.
pub fn catch_up_transfer() -> Scope {
    let mut scope: Scope = Scope { name: "catch-up-transfer", ..transfer() };
    scope.timers.insert(TimerKind::Election, 1);
    scope.config.core.commit_messages = true;
    scope
}

/// A replica that is asked to stop, whether it leads or not.
pub fn stop() -> Scope {
    let mut scope = bound::<1>("1 slot", scope("stop", 1, 2, 1));
    scope.config.core.peer_window = 1;
    scope.requests.push(Request::Stop);
    scope
}

/// Like [`super::wild`], with every mechanism: an observer, snapshots, reads, flow control, pre-votes,
/// transfers and a stop. `length` scales the numbers of requests, timers and faults, for longer runs.
pub fn wild_mechanisms(length: u8) -> Scope {
    let config = Config {
        window: 4,
        batch: 2,
        queue: 2,
        chunk: 2,
        reach: 8,
        chosen_every: 3,
        observers: 1,
        retain: 1,
        chunks: 1,
        peer_window: 2,
        message_bytes: 2,
        pin_bytes: 4 * Config::SLOT as u32,
        reads: 2,
        ..Config::new(3)
    };
    let mut scope =
        Scope::new("wild-mechanisms", 4, Setup { chunks: 2, ..Setup::of(config) }).no_other_timers();
    scope.past = History::with_execution;
    scope.timers = Map::from([
        (TimerKind::Election, 14 * length),
        (TimerKind::Heartbeat, 14 * length),
        (TimerKind::Resend, 20 * length),
        (TimerKind::Capture, 10 * length),
    ]);
    scope.requests = (0..=length).flat_map(script).collect();
    scope.crashes = 5 * length.min(3);
    scope.crash_within = true;
    scope.persistence = Persistence::Asynchronous;
    scope.network = NetworkKind::Lossy { drops: 12 * length, duplicates: 12 * length };
    scope.codec = Some(Arc::new(Postcard));
    scope.call = Some(message_label);
    scope
}

/// The requests for one segment of a long run: 30 commands, with a few reads and transfers among them. Each
/// request is sent once, to any replica, so many are refused.
fn script(part: u8) -> Vec<Request<u8>> {
    let commands = (1..=30).map(|command| Request::Submit(30 * part + command));
    let beside = |at: u8| match at {
        29 if part == 0 => Some(Request::Stop),
        at if at % 10 == 8 => Some(Request::Transfer { to: NodeId(u16::from(at / 10)) }),
        at if at % 5 == 3 => Some(Request::Confirm),
        _ => None,
    };
    (0..30).zip(commands).flat_map(|(at, command)| [Some(command), beside(at)]).flatten().collect()
}

/// For each mechanism other than agreement, the smallest scope that catches its planted defects.
pub fn mechanisms() -> Vec<Named> {
    Full.select(tiered_mechanisms())
}

/// The scopes of [`mechanisms`], each with its tier.
pub fn tiered_mechanisms() -> Vec<(Tier, Named)> {
    let scopes = [
        (Full, snapshot()),
        (Full, install_crash()),
        (Full, reads()),
        (Full, rounds()),
        (Full, heartbeats()),
        (Full, quorum_check()),
        (Full, one_way_links()),
        (Full, overtaken()),
        (Full, lost_chunk()),
        (Quick, observer()),
        (Full, flow()),
        (Full, pre_vote()),
        (Full, transfer()),
        (Full, catch_up_transfer()),
        (Full, busy_transfer()),
        (Full, stop()),
    ];
    scopes.map(|(tier, scope)| (tier, named_mechanism(scope))).into()
}

/// The scope of a mechanism, with its purpose.
pub fn named_mechanism(scope: Scope) -> Named {
    let (says, properties) = purpose::of(scope.name);
    Named { scope, says, properties }
}
