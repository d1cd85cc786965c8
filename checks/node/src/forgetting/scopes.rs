//! The scopes that are searched completely. No clock ticks unless a scope says so, and then the wait after a start does not time out.

use super::audited;
use super::property::{
    emptied_voter_returns, no_false_accusation, no_false_reply, no_write_is_lost, one_history_is_served,
    quarantine_lasts, reaches_quarantine,
};
use crate::client::Action::{self, Connect, Write};
use crate::history::History;
use crate::members::{Prelude, with_commits};
use crate::property::Property;
use crate::scopes::{
    CANDIDATE, Checked, FOLLOWER, LEADER, chain, role, settings, unaudited, with_crash, with_election,
    with_ticks,
};
use crate::start::{Bounds, Model, State};
use quorate::world::{CrashLoss, DiskFaults, Member, Role};
use quorate_core::node::{Config, Request, Timer};
use quorate_core::paxos::TimerKind;
use quorate_machine::NodeId;

/// A scope in which this server's disk may fail, and the messages between two servers keep their order.
fn scope(name: &'static str, prelude: Prelude, victim: NodeId) -> Bounds {
    let mut scope = prelude.scope(name).fifo(0);
    scope.past = History::default;
    scope.config.server.crashing = vec![victim];
    scope
}

fn checked(mut scope: Bounds, says: &'static str, properties: &[Property]) -> Checked {
    scope.config.server.wiring.repeats_statements = true;
    Checked { says, model: properties.iter().copied().fold(scope, Model::claim) }
}

/// The audit is off, as in a cluster with an older release, so only the log can show that a start number repeats.
pub(super) fn repeated_start() -> (Checked, DiskFaults) {
    const FOOLED: NodeId = NodeId(2);

    fn requests(world: &State, requests: &mut Vec<Member<Request, Action>>) {
        if world.node(FOLLOWER).rollbacks() > 0 {
            let action = if world.left().next_request == 0 { Connect(FOLLOWER) } else { Write };
            requests.push(Member::Client(action));
        }
    }

    // The audit would quarantine the server before it executes a command of the forgotten start.
    let prelude = Prelude::new(unaudited(settings(1, 1)), None)
        .restarting(FOLLOWER)
        .client(&[Connect(FOLLOWER), Write], &[])
        .client(&[], &[Connect(LEADER), Write]);
    let mut scope = scope("repeated-start", prelude, FOLLOWER).clients(2, requests).roles(|members, id| {
        let role = if id.0 < members.servers { role(id) } else { Role::CLIENT };
        Role { crashes: id == FOLLOWER, is_asked: id == FOOLED, ..role }
    });
    scope.config.server.wiring.has_heartbeats = true;
    // The leader takes the first heartbeat for a copy of the forgotten run's.
    let scope = with_ticks(scope, &[(FOLLOWER, 1)]);

    let says =
        "an observer forgets its last start, and its client writes while another does so at the leader";
    let checked = checked(with_commits(1, scope), says, &[no_false_reply, reaches_quarantine]);
    (checked, DiskFaults::new().truncations(1, 3))
}

/// The follower's tick puts the cluster's format on its disk. One write gives it something to forget.
pub(super) fn quarantine() -> (Checked, DiskFaults) {
    let prelude = Prelude::new(audited(settings(3, 0), 1), None)
        .client(&[Connect(LEADER)], &[Write])
        .ticking(FOLLOWER, 1);

    let says = "a client writes, and one of three voters restarts from an earlier disk";
    let checked =
        checked(scope("quarantine", prelude, FOLLOWER), says, &[quarantine_lasts, reaches_quarantine]);
    (checked, DiskFaults::new().reverts(1))
}

/// The leader and the candidate reach only the follower.
fn chained(name: &'static str, peer_wait_ticks: u32) -> Bounds {
    let mut nodes = audited(settings(3, 0), peer_wait_ticks);
    nodes[usize::from(CANDIDATE.0)].log.resend = true;

    let prelude = Prelude::new(nodes, None).client(&[Connect(LEADER)], &[Write]);
    let resend = Member::Server(Timer::Log(TimerKind::Resend));
    with_election(chain(scope(name, prelude, FOLLOWER))).timer_of(role(CANDIDATE), resend, 1)
}

/// The follower may forget its vote for the write, or its promise to the candidate. With three voters, one
/// such disk breaks the overlap of the quorums.
pub(super) fn forgotten_vote() -> (Checked, DiskFaults) {
    let says = "a client writes, the leader changes, and the only voter in both quorums restarts from an earlier disk";
    let checked = checked(chained("forgotten-vote", 1), says, &[no_write_is_lost, reaches_quarantine]);
    (checked, DiskFaults::new().reverts(1))
}

/// No peer knows that the leader had synced its own vote, so only the preference for the newest log saves the write.
pub(super) fn forgetful_leader() -> (Checked, DiskFaults) {
    let prelude =
        Prelude::new(audited(settings(3, 0), 1), Some(CANDIDATE)).client(&[Connect(LEADER), Write], &[]);
    let election = Member::Server(Timer::Log(TimerKind::Election));
    let scope = scope("forgetful-leader", prelude, LEADER).timer(election, 1);

    let says = "the leader forgets a write that only one follower has, and any voter campaigns";
    (checked(scope, says, &[no_write_is_lost]), DiskFaults::new().truncations(1, 1))
}

/// The loss that cannot be prevented: the other holder of the write does not answer before the wait is over.
pub(super) fn two_histories() -> (Checked, DiskFaults) {
    let says =
        "as forgotten-vote, without a wait for peers: a write is lost, and the two histories are found out";
    let checked = checked(chained("two-histories", 0), says, &[no_write_is_lost, one_history_is_served]);
    (checked, DiskFaults::new().reverts(1))
}

/// Like [`two_histories`], but much smaller, because the write is complete before the scope begins.
pub(super) fn fork() -> (Checked, DiskFaults) {
    let prelude =
        Prelude::new(audited(settings(3, 0), 0), Some(CANDIDATE)).client(&[Connect(LEADER), Write], &[]);
    let scope = with_election(chain(scope("fork", prelude, FOLLOWER)));

    let says = "a follower forgets a chosen entry, and elects a voter that has never seen it";
    (checked(scope, says, &[one_history_is_served]), DiskFaults::new().truncations(1, 1))
}

/// Statements and votes from before the crash may arrive at any time after it. Two voters suffice: one to
/// crash, and one to accuse it.
pub(super) fn sound_disks() -> (Checked, DiskFaults) {
    let mut nodes = audited(settings(2, 0), 1);
    nodes[usize::from(FOLLOWER.0)].retry_ticks = 1;
    let mut scope = Prelude::new(nodes, None).client(&[Connect(LEADER)], &[Write]).scope("sound-disks");
    scope.past = History::default;
    let scope = with_crash(with_ticks(scope.lossy(0, 1), &[(FOLLOWER, 1)]), &[LEADER, FOLLOWER]);

    let says = "a client writes, a server crashes before its disk has everything, and messages are reordered and repeated";
    (checked(scope, says, &[no_false_accusation]), DiskFaults::new())
}

/// The servers have every mechanism of Paxos, because a new disk must be refused its old vote. Three voters
/// keep a quorum that can readmit it.
pub(super) fn emptied_voter() -> (Checked, DiskFaults) {
    let mut nodes = audited(settings(3, 0), 1);
    for config in &mut nodes {
        config.log = Config::new(3).log;
        config.retry_ticks = 3;
    }

    let prelude = Prelude::new(nodes, None).client(&[Connect(FOLLOWER)], &[Write]);
    let mut scope = chain(scope("emptied-voter", prelude, FOLLOWER)).crashes(1).atomic_writes();
    scope.crash_takes = CrashLoss::Either;

    let says = "one of three voters loses its disk at any moment of a write";
    (checked(scope, says, &[emptied_voter_returns]), DiskFaults::new())
}

/// At its tick, each server asks for the review in which a clone's start would count against it.
fn cloned(name: &'static str, says: &'static str, reaches_originals: bool) -> (Checked, DiskFaults) {
    let mut nodes = audited(settings(2, 0), 1);
    for config in &mut nodes {
        config.retry_ticks = 1;
    }

    let prelude = Prelude::new(nodes, None).client(&[Connect(LEADER)], &[Write]);
    let mut scope = with_ticks(scope(name, prelude, FOLLOWER), &[(LEADER, 1), (FOLLOWER, 1)]);
    scope.config.server.crashing.push(LEADER);
    scope.config.server.wiring.reaches_originals = reaches_originals;
    (checked(scope, says, &[no_false_accusation]), DiskFaults::new().clones(1))
}

/// Two voters suffice: one to be cloned, and one to hear both copies.
pub(super) fn clone() -> (Checked, DiskFaults) {
    cloned("clone", "a client writes, and a copy of either server's disk starts at another address", true)
}

/// The accusation that cannot be prevented: the clone looks like a member that has moved, and the original like its old copy.
pub(super) fn unopposed_clone() -> (Checked, DiskFaults) {
    cloned(
        "unopposed-clone",
        "as clone, while nobody answers at the original's address: the original is quarantined",
        false,
    )
}
