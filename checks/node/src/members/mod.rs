//! The scopes in which the membership changes. Each is searched as a refinement of the model.
//!
//! Unless a scope says otherwise, servers send no heartbeats, so that a new leader sends no probes.

mod prelude;
mod property;
pub mod recovery;
pub mod runs;

pub(crate) use prelude::Prelude;

use crate::client::Action::{self, Connect, Read, Sync, Write};
use crate::operator::Change::{Observer, Remove, Replace, Swap, Voter};
use crate::property::{checkpoint, durability, reaches_install, replies, sync, write_order};
use crate::refine::members::Witness;
use crate::scopes::{
    CANDIDATE, Checked, FOLLOWER, LEADER, chain, checked, role, settings, snapshotting, unaudited,
    with_crash, with_election, with_ticks,
};
use crate::start::Bounds;
use property::{caught_up, established, quorum, reaches_write};
use quorate::world::{CrashLoss, Member};
use quorate_core::lock::Zxid;
use quorate_core::node::{Config, Timer};
use quorate_core::paxos::TimerKind;
use quorate_machine::NodeId;
use quorate_spec::Tier::{self, Full, Quick};

/// A scope with its tier, and with the situation of the model that it must reach.
type Listed = (Tier, fn() -> Checked, Option<Witness>);

pub const TIERED: &[Listed] = &[
    (Quick, promote, None),
    (Quick, join, None),
    (Quick, demote, Some(Witness::DroppedEntry)),
    (Quick, remove_leader, Some(Witness::DroppedEntry)),
    (Full, remove_observer, Some(Witness::DroppedEntry)),
    (Quick, lagging, None),
    (Quick, failover, None),
    (Quick, overtaking, Some(Witness::RepeatedStop)),
    (Quick, rivals, Some(Witness::StaleStop)),
    (Quick, swap, None),
    (Full, crash, None),
    (Full, snapshot, None),
    (Quick, wiped, None),
    (Quick, replace, Some(Witness::ReplacedDisk)),
    (Quick, missed_by_log, None),
    (Quick, missed_by_snapshot, None),
];

/// The version of configuration 0.
const FIRST: Zxid = Zxid(0);

/// The first leader tells the members so many more times what is chosen.
pub(crate) fn with_commits(times: u8, scope: Bounds) -> Bounds {
    scope.timer_of(role(LEADER), Member::Server(Timer::Log(TimerKind::Heartbeat)), times)
}

/// The observer has missed the entry that opened a session. One heartbeat lets it catch up, and one cut can
/// prevent that.
fn promote() -> Checked {
    let prelude = Prelude::new(settings(2, 1), Some(CANDIDATE)).client(&[Connect(LEADER)], &[]);
    checked(
        with_commits(1, prelude.requesting(LEADER, Voter(CANDIDATE, FIRST)).scope("promote")).fifo(1),
        "an observer that lags behind is promoted",
        &[caught_up, established],
    )
}

/// Two servers are the fewest for a join, which is already two changes.
fn join() -> Checked {
    let mut nodes = vec![settings(1, 0)[0]; 2];
    nodes[1].has_joined = true;
    let scope = Prelude::new(nodes, None).requesting(LEADER, Voter(FOLLOWER, FIRST)).scope("join");
    checked(
        with_ticks(with_commits(1, scope), &[(LEADER, 1)]),
        "an empty server joins a single voter: as an observer, and then as a voter",
        &[caught_up, established],
    )
}

/// The write may be chosen together with the stop entry. Two voters are the fewest that leave a successor.
fn demote() -> Checked {
    let prelude = Prelude::new(settings(2, 0), None).client(&[Connect(LEADER)], &[Write]);
    checked(
        prelude.stopping(Observer(LEADER, FIRST)).scope("demote").lossy(0, 1),
        "the leader of two voters demotes itself, while its client writes",
        &[write_order, replies, durability, established, reaches_write],
    )
}

/// Both followers get new replica ids. That takes three voters, and one write can fall behind the stop entry.
fn remove_leader() -> Checked {
    let prelude = Prelude::new(settings(3, 0), None).client(&[Connect(FOLLOWER)], &[Write]);
    checked(
        prelude.stopping(Remove(LEADER)).scope("remove-leader").fifo(1),
        "the leader of three voters removes itself, while the client of a follower writes",
        &[write_order, replies, durability, established, reaches_write],
    )
}

/// The voters keep their replica ids, so the late proposal of the write would be plausible in the next configuration.
fn remove_observer() -> Checked {
    let prelude = Prelude::new(settings(2, 1), None).client(&[Connect(LEADER)], &[Write]);
    checked(
        chain(prelude.stopping(Remove(CANDIDATE)).scope("remove-observer")),
        "two voters remove an unreachable observer, while the leader's client writes",
        &[write_order, replies, durability, established, reaches_write],
    )
}

/// Three voters are the fewest of which a removal makes a lagging one necessary for the quorum.
fn lagging() -> Checked {
    let prelude = Prelude::new(settings(3, 0), Some(CANDIDATE)).client(&[Connect(LEADER)], &[]);
    checked(
        with_commits(1, prelude.requesting(LEADER, Remove(FOLLOWER)).scope("lagging")),
        "one of three voters is removed, while another lags behind",
        &[quorum, established],
    )
}

/// The candidate may find the stop entry, or choose another entry in its slot. That takes three voters, and
/// no write.
fn failover() -> Checked {
    let scope = Prelude::new(settings(3, 0), None).stopping(Remove(CANDIDATE)).scope("stop-failover");
    checked(with_election(chain(scope)), "a voter campaigns at any moment of its own removal", &[established])
}

/// The candidate may find the stop entry without the write, and fill the hole with a no-op. That takes three voters,
/// and a proposer that is not the first leader, so that it can repeat both.
fn overtaking() -> Checked {
    let mut prelude = Prelude::new(settings(3, 0), None).client(&[Connect(FOLLOWER)], &[]);
    prelude.write_unaccepted();

    let scope = prelude.stopping_at(FOLLOWER, Remove(LEADER)).scope("stop-overtakes");
    checked(
        with_election(chain(scope)).fifo(0),
        "a follower proposes a write and a stop entry, and a leader that alone has accepted the write is replaced",
        &[write_order, established],
    )
}

/// Two changes are the fewest that conflict, and each needs a server to propose it.
fn rivals() -> Checked {
    let prelude = Prelude::new(settings(1, 1), None).requesting(FOLLOWER, Swap(LEADER, FOLLOWER));
    checked(
        prelude.requesting(LEADER, Voter(FOLLOWER, FIRST)).scope("rival-changes").lossy(0, 1),
        "two servers are asked for different changes at once",
        &[established],
    )
}

/// The two configurations share no voter. Two servers are the fewest for that.
fn swap() -> Checked {
    let prelude = Prelude::new(settings(1, 1), None)
        .client(&[Connect(FOLLOWER)], &[Write])
        .client(&[Connect(LEADER)], &[Sync, Read]);
    let mut scope = prelude.requesting(LEADER, Swap(LEADER, FOLLOWER)).scope("swap");
    scope.config.server.wiring.has_heartbeats = true;
    checked(
        scope,
        "the only voter and an observer swap roles, while a client syncs and reads at the first and another writes at the second",
        &[write_order, replies, sync, durability, established, reaches_write],
    )
}

/// The stop entry may be executed between the chunks of a snapshot. One election lets a crashed leader
/// return.
fn crash() -> Checked {
    let prelude =
        Prelude::new(snapshotting(settings(1, 1), FOLLOWER), None).client(&[Connect(LEADER)], &[Write]);
    checked(
        with_crash(
            prelude.requesting(LEADER, Voter(FOLLOWER, FIRST)).scope("stop-crash").timer_of(
                role(LEADER),
                Member::Server(Timer::Log(TimerKind::Election)),
                1,
            ),
            &[LEADER, FOLLOWER],
        )
        .fifo(0),
        "an observer that takes a snapshot after every entry is promoted, and a server with a slow disk crashes",
        &[write_order, replies, durability, checkpoint, established, reaches_write],
    )
}

/// The follower's snapshot waits behind its vote for the stop entry, which the other two voters choose meanwhile.
/// With the audit, the scope would have millions of states.
fn snapshot() -> Checked {
    let prelude = Prelude::new(snapshotting(unaudited(settings(3, 0)), FOLLOWER), None);
    let mut prelude = prelude.client(&[Connect(FOLLOWER)], &[Action::Ping]);
    prelude.write_unannounced(FOLLOWER);

    checked(
        with_crash(prelude.stopping(Observer(NodeId(3), FIRST)).scope("stop-snapshot"), &[FOLLOWER]).fifo(0),
        "an observer is added, while a voter with a slow disk begins a snapshot and crashes",
        &[checkpoint, established],
    )
}

/// Three voters, whose disks a stop entry has named. Server 2 has a client.
fn named(nodes: Vec<Config>) -> Prelude {
    Prelude::new(nodes, None)
        .client(&[Action::Change(LEADER, Voter(CANDIDATE, FIRST))], &[])
        .client(&[Connect(CANDIDATE)], &[Read])
}

/// Server 2 reaches only the leader, and may lose its disk.
fn with_wipe(mut scope: Bounds) -> Bounds {
    (scope.crash_takes, scope.config.server.crashing) = (CrashLoss::Disk, vec![CANDIDATE]);
    scope.config.server.wiring.dead_link = Some([FOLLOWER, CANDIDATE]);
    scope.fifo(0).crashes(1).atomic_writes()
}

/// Three voters keep a quorum without the lost disk. One heartbeat lets its server catch up.
fn wiped() -> Checked {
    checked(
        with_election(with_commits(1, with_wipe(named(settings(2, 1)).scope("wiped")))),
        "one of three voters campaigns, before or after it has lost its disk and caught up",
        &[],
    )
}

/// With the audit, the catch-up would need more ticks than a search can hold.
fn replace() -> Checked {
    let prelude = named(unaudited(settings(2, 1)));
    let scope = with_wipe(prelude.requesting(LEADER, Replace(CANDIDATE)).scope("replace-disk"));
    checked(
        with_ticks(with_commits(2, scope), &[(CANDIDATE, 1)]),
        "one of three voters loses its disk, catches up, and is replaced",
        &[established],
    )
}

/// Server 2 has missed two changes, and its vote is needed: the leader no longer reaches the other voter.
fn missed(name: &'static str, nodes: Vec<Config>) -> Bounds {
    let stranger = NodeId(3);
    let changes = [Observer(stranger, FIRST), Remove(stranger)].map(|change| Action::Change(LEADER, change));
    let prelude =
        Prelude::new(nodes, Some(CANDIDATE)).client(&changes, &[]).client(&[Connect(LEADER)], &[Write]);
    let mut scope = with_election(with_commits(1, prelude.scope(name))).fifo(0);
    scope.config.server.wiring.dead_link = Some([LEADER, FOLLOWER]);
    scope
}

/// Two missed changes make the catch-up pass through a configuration that has already ended.
fn missed_by_log() -> Checked {
    checked(
        missed("missed-log", settings(3, 0)),
        "a voter that has missed two configurations campaigns, and catches up from a log",
        &[write_order, replies, durability, reaches_write],
    )
}

/// As [`missed_by_log`], but a snapshot can skip that configuration.
fn missed_by_snapshot() -> Checked {
    checked(
        missed("missed-snapshot", snapshotting(settings(3, 0), LEADER)),
        "a voter that has missed two configurations campaigns, and may catch up from a snapshot",
        &[write_order, replies, durability, checkpoint, reaches_write, reaches_install],
    )
}
