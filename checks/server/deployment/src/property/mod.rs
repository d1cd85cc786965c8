//! The properties of availability. The package's `README.md` explains their terms.

mod disk_space;

use crate::computer::Computer;
use crate::history::{GROWTH_SECONDS, History};
use crate::io::{Lock, Note, Order};
use crate::locker::Locker;
use crate::premise::{self, At, Health, SINGLE_FAULT_PERIOD, SOUND_RATES, bit, members};
use crate::setup::{
    INSTANCES, LARGE_METADATA_BYTES, LONG_SESSION_MS, RAISED_QUOTA_BYTES, SHORT_SESSION_MS, Setup,
    instance_name, node_name,
};
use crate::view;
use quorate::world::timed::{Deadline, Incident};
use quorate_core::catalog::{SERVER_CHECK, Status};
use quorate_core::node::{State, SyncStatus};
use quorate_machine::NodeId;
use std::time::Duration;

type Property = Deadline<Computer, History>;
type Verdict = Result<(), String>;

const AT_ONCE: Duration = Duration::ZERO;
/// The time in which a sound majority gets over a single fault. It includes up to 2 s between two writes.
const FAILOVER: Duration = Duration::from_secs(5);
/// The same for a killed process. Its connections are reset, so no server needs to wait for a timeout.
const QUICK_FAILOVER: Duration = Duration::from_secs(3);
/// The time in which a sound majority gets over any earlier fault.
const RECOVERY: Duration = Duration::from_secs(20);
/// The time in which the catalog and the membership follow a change.
const CONVERGENCE: Duration = Duration::from_secs(30);
/// The time in which a lock client's handshake timeout grows to its maximum, and three more handshakes time out.
const RECONNECTION: Duration = Duration::from_secs(50);
/// The time in which a lock passes on. It covers the session of a dead holder, and the lock-delay.
const SUCCESSION: Duration = Duration::from_secs(60);

const SLOWEST_SYNC: Duration = Duration::from_secs(3);
/// A commit can take four syncs, and a server abandons a handshake after 10 s.
const SLOWEST_HANDSHAKE_SYNC: Duration = Duration::from_millis(2_500);
/// The limit for the disks outside a majority, of which nothing waits for a sync.
const SLOWEST_MINORITY_SYNC: Duration = Duration::from_millis(7_500);
const MAX_GROWTH: i64 = 40;

pub(crate) fn all(setup: Setup) -> Vec<Property> {
    let holders = [setup.hosts(), setup.lockers()].concat();
    let mut all = vec![
        Property::new(
            "AV-1",
            "a sound majority acknowledges writes within 20 s",
            AT_ONCE,
            majority_acknowledges,
        )
        .when(|at| Health::over(at, RECOVERY).has_majority()),
        Property::new(
            "AV-2",
            "without faults, every member serves and votes within 30 s",
            CONVERGENCE,
            serves_and_votes,
        )
        .when(|at| is_calm(at) && is_voter(at) && !premise::is_restored(at, at.node))
        .for_each(setup.servers()),
        Property::new(
            "AV-3",
            "a live host that reaches a sound majority keeps its instances",
            AT_ONCE,
            keeps_instances,
        )
        .when(|at| Health::over(at, RECOVERY).serves(at.node) && status(at, SERVER_CHECK).is_some())
        .for_each(setup.hosts()),
        Property::new(
            "AV-4",
            "a live holder that reaches a sound majority keeps its lock",
            AT_ONCE,
            keeps_lock,
        )
        .when(|at| holds_or_had(at, Note::JobInterrupted) && Health::over(at, RECOVERY).serves(at.node))
        .for_each(holders.clone()),
        Property::new("AV-5", "a holder is told of its loss before the next one starts", AT_ONCE, runs_alone)
            .when(|at| holds_or_had(at, Note::JobOverlapped) && keeps_time(at))
            .for_each(holders.clone()),
        Property::new(
            "AV-6",
            "a dead instance stops passing within 30 s, also at the quota",
            AT_ONCE,
            hides_the_dead,
        )
        .when(|at| long_dead(at).next().is_some() && Health::over(at, CONVERGENCE).has_majority())
        .for_each(setup.hosts()),
        Property::new("AV-7", "no server with a sound disk is quarantined or replaced", AT_ONCE, is_trusted)
            .when(|at| premise::forgetful(at) & bit(at.node) == 0)
            .for_each(setup.servers()),
        Property::new("AV-8", "a quarantine lasts as long as its disk", AT_ONCE, is_quarantined)
            .when(|at| {
                at.world.ghost().quarantined.contains(&at.node) && view::node(at.world, at.node).is_some()
            })
            .for_each(setup.servers()),
        Property::new(
            "AV-9",
            "idle and refused clients write at most 40 entries in 10 s, and one for each second of a stall",
            AT_ONCE,
            is_quiet,
        )
        .when(|at| Health::over(at, RECOVERY).is_calm_for(at, at.node) && !has_had_a_burst(at)),
        Property::new(
            "AV-10",
            "an agent is at rest within 30 s, even if syncs take 3 s; a slowdown within 20 ms of a hand-over \
             may cut it off for 20 s",
            AT_ONCE,
            is_at_rest,
        )
        .when(is_undisturbed)
        .for_each(setup.hosts()),
        Property::new("AV-11", "a raised quota is in force within 20 s", RECOVERY, has_raised_quota)
            .when(|at| premise::is_quota_raised(at) && is_calm(at)),
        Property::new(
            "AV-12",
            "without faults, a wanted lock has a holder within 60 s",
            SUCCESSION,
            has_holder,
        )
        .when(|at| is_calm(at) && premise::has_room(at) && !has_troubled_rival(at))
        .for_each(holders.clone()),
        Property::new(
            "AV-13",
            "without faults, a change of the members ends within 30 s",
            CONVERGENCE,
            has_changed,
        )
        .when(|at| was_change_ordered(at) && is_calm(at)),
        Property::new("AV-14", "no acknowledged write is lost", AT_ONCE, keeps_writes),
        Property::new(
            "AV-15",
            "a lock client reconnects within 50 s, even if syncs take 2.5 s",
            RECONNECTION,
            has_reconnected,
        )
        .when(|at| {
            Health::allowing_syncs(at, Duration::from_secs(1), SLOWEST_HANDSHAKE_SYNC)
                .is_calm_for(at, at.node)
        })
        .for_each(setup.lockers()),
        Property::new(
            "AV-16",
            "a single fault interrupts writes for at most 5 s, and a killed process for 3 s",
            AT_ONCE,
            fails_over,
        )
        .when(premise::has_single_fault),
        Property::new(
            "AV-17",
            "a stock client keeps a session of 10 s through a single fault",
            AT_ONCE,
            |at| keeps_sessions(at, SHORT_SESSION_MS),
        )
        .when(|at| has_stock_session(at) && premise::has_single_fault(at)),
        Property::new(
            "AV-18",
            "a stock client keeps a session of 30 s while only one server has faults",
            AT_ONCE,
            |at| keeps_sessions(at, LONG_SESSION_MS),
        )
        .when(|at| {
            has_stock_session(at)
                && Health::over(at, RECOVERY + Duration::from_millis(LONG_SESSION_MS)).spares_all_but_one(at)
        }),
        Property::new(
            "AV-19",
            "a holder keeps its lock while disks are slow, unless the members change while a majority is slow, \
             a hand-over meets the slowdown, or small disks get a burst",
            AT_ONCE,
            keeps_lock,
        )
        .when(|at| holds_or_had(at, Note::JobInterrupted) && has_only_slow_disks(at, at.node, RECOVERY))
        .for_each(holders),
        Property::new(
            "AV-20",
            "a stock client keeps a session of 10 s while disks are slow, with the same exceptions",
            AT_ONCE,
            |at| keeps_sessions(at, SHORT_SESSION_MS),
        )
        .when(|at| {
            // A client learns of an expiry about a session timeout after the outage that has caused it.
            let period = RECOVERY + Duration::from_millis(SHORT_SESSION_MS);
            has_stock_session(at) && has_only_slow_disks(at, view::client(at.world).setup.client(), period)
        }),
        Property::new(
            "AV-21",
            "a server whose disk alone is slow interrupts its own clients' writes for at most 5 s",
            AT_ONCE,
            |at| acknowledge(at, bit(at.node), FAILOVER),
        )
        .when(has_the_only_slow_disk)
        .for_each(setup.servers()),
    ];
    all.extend(disk_space::all(setup));
    all
}

fn require(holds: bool, otherwise: impl FnOnce() -> String) -> Verdict {
    if holds { Ok(()) } else { Err(otherwise()) }
}

fn is_calm(at: &At) -> bool {
    // The period is longer than that of the polls, so that no short fault is missed.
    Health::over(at, Duration::from_secs(1)).is_calm_for(at, at.node)
}

/// Whether disks were lately slow, and the servers and this node had no other fault.
fn has_only_slow_disks(at: &At, node: NodeId, period: Duration) -> bool {
    at.incidents(period).any(|incident| matches!(incident, Incident::SlowDisks(..)))
        && Health::allowing_syncs(at, period, SLOWEST_MINORITY_SYNC).is_calm_for(at, node)
        && Health::allowing_syncs(at, period, SLOWEST_SYNC).has_majority()
        && !premise::has_slowed_a_hand_over(at, period)
        // A follower on a small volume takes no large entries until its slow snapshot ends.
        && !has_had_a_burst(at)
        // Each configuration begins with an election, which takes several syncs of a majority in a row.
        && (!at.world.ghost().has_reconfigured(period) || Health::over(at, period).has_majority())
}

fn has_the_only_slow_disk(at: &At) -> bool {
    let is_own_disk = |fault: &Incident<Computer>| match fault {
        Incident::SlowDisks(servers, delay) => *servers == [at.node] && *delay <= SLOWEST_MINORITY_SYNC,
        _ => false,
    };
    premise::has_single_fault(at) && premise::recent_server_faults(at).any(is_own_disk)
}

fn is_voter(at: &At) -> bool {
    let operator = &view::client(at.world).operator;
    operator.voters.contains(&at.node) && !operator.changes.contains(&at.node)
}

/// Whether, for each protocol, one of these servers has answered a write within the period.
fn acknowledge(at: &At, servers: premise::Nodes, period: Duration) -> Verdict {
    let since = at.now.saturating_sub(period).as_millis() as u64;
    let writers = || members(servers).map(|server| &view::client(at.world).writers[usize::from(server.0)]);
    let reason = |protocol| {
        let servers: Vec<u16> = members(servers).map(|server| server.0).collect();
        format!("the servers {servers:?} acknowledge no write of a {protocol} client")
    };

    require(writers().any(|writer| writer.consul_answered_at > since), || reason("Consul"))?;
    require(writers().any(|writer| writer.zookeeper_answered_at > since), || reason("ZooKeeper"))
}

fn majority_acknowledges(at: &At) -> Verdict {
    Health::over(at, RECOVERY).majorities().try_for_each(|majority| acknowledge(at, majority, RECOVERY))
}

fn fails_over(at: &At) -> Verdict {
    let is_kill =
        premise::recent_server_faults(at).all(|fault| matches!(fault, Incident::Toggle(_, Order::Kill, _)));
    let bound = if is_kill { QUICK_FAILOVER } else { FAILOVER };

    let health = Health::over(at, SINGLE_FAULT_PERIOD);
    health.majorities().try_for_each(|majority| acknowledge(at, majority, bound))
}

fn serves_and_votes(at: &At) -> Verdict {
    acknowledge(at, bit(at.node), Duration::from_secs(3))?;
    let votes = view::node(at.world, at.node).is_some_and(|node| node.progress().votes);
    require(votes, || format!("server {} has no vote", at.node))
}

/// The status in the catalog of one of the host's checks.
fn status(at: &At, check: &str) -> Option<Status> {
    Some(view::state(at.world)?.catalog().check(&node_name(at.node), check)?.status)
}

/// Whether the plan has recently killed or started the instance, or changed its file.
fn was_touched(at: &At, instance: u8, period: Duration) -> bool {
    at.incidents(period).any(|incident| match incident {
        Incident::Toggle(host, Order::KillInstance(own), _)
        | Incident::Request(host, Order::ToggleFile(own)) => *host == at.node && *own == instance,
        _ => false,
    })
}

fn keeps_instances(at: &At) -> Verdict {
    let Some(host) = view::host(at.world, at.node) else { return Ok(()) };
    let is_alive = |instance: &u8| {
        host.files.defines(*instance)
            && !host.files.dead.contains(instance)
            && !was_touched(at, *instance, CONVERGENCE)
    };

    for check in (0..INSTANCES).filter(is_alive).map(instance_name).chain([SERVER_CHECK]) {
        require(status(at, check) != Some(Status::Critical), || {
            format!("{check} of node {} is critical", at.node)
        })?;
    }
    Ok(())
}

fn holds_or_had(at: &At, mishap: Note) -> bool {
    at.world.ghost().jobs.contains_key(&at.node) || at.world.ghost().has_just_seen(at.node, mishap)
}

fn lock_of(at: &At) -> Lock {
    if view::client(at.world).setup.hosts().contains(&at.node) { Lock::Consul } else { Lock::ZooKeeper }
}

/// The other node that wants the same lock.
fn rival(at: &At) -> NodeId {
    let first = view::client(at.world).setup.server_count();
    NodeId(first + ((at.node.0 - first) ^ 1))
}

fn keeps_lock(at: &At) -> Verdict {
    let was_interrupted = at.world.ghost().has_just_seen(at.node, Note::JobInterrupted);
    require(!was_interrupted, || format!("the job of node {} has lost its {:?} lock", at.node, lock_of(at)))
}

/// Whether neither user of the lock was paused, and all clocks were sound.
fn keeps_time(at: &At) -> bool {
    at.incidents(CONVERGENCE).all(|incident| match incident {
        Incident::Pause(node) => *node != at.node && *node != rival(at),
        Incident::Drift(_, percent) => SOUND_RATES.contains(percent),
        _ => true,
    })
}

fn runs_alone(at: &At) -> Verdict {
    let overlaps = at.world.ghost().has_just_seen(at.node, Note::JobOverlapped);
    require(!overlaps, || format!("another job starts under the {:?} lock of node {}", lock_of(at), at.node))
}

/// The instances of the host that have been dead for the whole bound.
fn long_dead(at: &At) -> impl Iterator<Item = u8> {
    let lasting =
        at.plan.incidents.iter().filter(|(span, _)| at.now < span.end && span.start + CONVERGENCE <= at.now);
    let killed = lasting.flat_map(|(span, incident)| match *incident {
        Incident::Toggle(host, Order::KillInstance(instance), _)
            if host == at.node && delivery_time(at, span.start) + CONVERGENCE <= at.now =>
        {
            instance..instance + 1
        }
        Incident::Crash(host) if host == at.node => 0..INSTANCES,
        _ => 0..0,
    });

    // A crash may have lost the record of the order.
    killed.filter(|instance| {
        view::host(at.world, at.node).is_none_or(|host| host.files.dead.contains(instance))
    })
}

/// When an order that the host gets at `time` takes effect. The order waits while the host is paused or down.
fn delivery_time(at: &At, time: Duration) -> Duration {
    let outage = at.plan.incidents.iter().find(|(span, incident)| {
        span.contains(&time)
            && matches!(incident, Incident::Pause(host) | Incident::Crash(host) if *host == at.node)
    });
    outage.map_or(time, |(span, _)| delivery_time(at, span.end))
}

fn hides_the_dead(at: &At) -> Verdict {
    for name in long_dead(at).map(instance_name) {
        let passes = [name, SERVER_CHECK].iter().all(|check| status(at, check) == Some(Status::Passing));
        require(!passes, || format!("the dead instance {name} of node {} passes", at.node))?;
    }
    Ok(())
}

fn is_trusted(at: &At) -> Verdict {
    let Some(server) = view::server(at.world, at.node) else { return Ok(()) };
    require(!server.has_failed, || format!("server {} has given up its disk", at.node))?;

    let fault = server.node().and_then(|node| node.fault());
    require(fault.is_none(), || format!("server {} is quarantined: {fault:?}", at.node))?;

    let is_reconfigured = server.node().is_some_and(|node| node.state().configuration() > 0);
    let has_cause = || premise::forgetful(at) != 0 || was_change_ordered(at);
    require(!is_reconfigured || has_cause(), || "the membership has changed without a cause".to_owned())
}

fn is_quarantined(at: &At) -> Verdict {
    let lasts = view::node(at.world, at.node).is_some_and(|node| node.fault().is_some() && !node.is_ready());
    let has_lapsed = at.world.ghost().has_just_seen(at.node, Note::StartedSound);
    require(lasts && !has_lapsed, || format!("server {} has left its quarantine", at.node))
}

/// The client's own writes are deducted when they are sent, but those of a burst execute seconds later.
fn has_had_a_burst(at: &At) -> bool {
    at.incidents(RECOVERY).any(|incident| matches!(incident, Incident::Request(_, Order::Burst(_))))
}

fn is_quiet(at: &At) -> Verdict {
    let growth = at.world.ghost().growth();

    // When a stall ends, all the requests that it has held back arrive at once. The growth may be a second old.
    let backlog = premise::ended_stalls(at, Duration::from_secs(GROWTH_SECONDS as u64 + 1)).as_secs() as i64;
    require(growth <= MAX_GROWTH + backlog, || {
        format!("the log has grown by {growth} entries in {GROWTH_SECONDS} s, after stalls of {backlog} s")
    })
}

/// Whether for the whole bound nothing has happened to the host, the servers or the quota, except that disks were slow.
fn is_undisturbed(at: &At) -> bool {
    let client = view::client(at.world);
    let is_recent = |time| premise::is_within(at, CONVERGENCE, time);
    let has_news = at.plan.incidents.iter().any(|(span, incident)| match incident {
        Incident::Request(node, _) | Incident::Toggle(node, ..) => {
            [at.node, client.setup.client()].contains(node) && (is_recent(span.start) || is_recent(span.end))
        }
        // The replacement that follows is a change of the members.
        Incident::Wipe(_) => is_recent(span.end + CONVERGENCE),
        _ => false,
    });

    !has_news
        && client.operator.changes.is_empty()
        && !client.operator.changed_at.map(Duration::from_millis).is_some_and(is_recent)
        && premise::has_room(at)
        && !has_too_many_instances(at)
        && Health::allowing_syncs(at, CONVERGENCE, SLOWEST_SYNC).is_calm_for(at, at.node)
}

/// The quota counts a host's whole inventory on top of the stored data, so the small one refuses the last of all large instances.
fn has_too_many_instances(at: &At) -> bool {
    let setup = view::client(at.world).setup;
    let defines_all = |id| {
        view::host(at.world, id)
            .is_none_or(|host| (0..INSTANCES).all(|instance| host.files.defines(instance)))
    };

    let is_small = setup.quota_until_ms.is_some() && !premise::is_quota_raised(at);
    is_small && setup.metadata_bytes == LARGE_METADATA_BYTES && setup.hosts().into_iter().all(defines_all)
}

fn is_at_rest(at: &At) -> Verdict {
    let Some(host) = view::host(at.world, at.node) else { return Ok(()) };
    for instance in 0..INSTANCES {
        let name = instance_name(instance);
        let agrees = host.files.defines(instance) == status(at, name).is_some();
        require(agrees, || format!("the catalog and the files of node {} disagree about {name}", at.node))?;
    }

    let status = host.status().map(|(status, _)| status);
    let is_expected = match status {
        // The election and the new leader's first commit may each take up to the sync limit.
        Some(SyncStatus::CutOff) => premise::has_slowed_a_hand_over(at, RECOVERY),
        _ => status == Some(SyncStatus::Current),
    };
    require(is_expected, || format!("the agent of node {} is {status:?}", at.node))
}

fn has_raised_quota(at: &At) -> Verdict {
    let quota = view::state(at.world).and_then(State::quota);
    require(quota == Some(RAISED_QUOTA_BYTES), || format!("the quota is {quota:?}"))
}

/// A rival on a bad link may keep its session, and never learn that the lock is its own.
fn has_troubled_rival(at: &At) -> bool {
    at.world.machine(rival(at)).is_some()
        && !Health::over(at, Duration::from_secs(1)).is_calm_for(at, rival(at))
}

fn has_holder(at: &At) -> Verdict {
    let lock = lock_of(at);
    require(at.world.ghost().jobs.values().any(|held| *held == lock), || {
        format!("nobody has the {lock:?} lock")
    })
}

fn was_change_ordered(at: &At) -> bool {
    let operator = &view::client(at.world).operator;
    operator.changed_at.is_some() || !operator.changes.is_empty()
}

fn has_changed(at: &At) -> Verdict {
    let changes = &view::client(at.world).operator.changes;
    require(changes.is_empty(), || format!("server {} is still not added or removed", changes[0]))
}

fn keeps_writes(at: &At) -> Verdict {
    let has_lost = view::client(at.world).writers.iter().any(|writer| writer.has_lost_write);
    require(!has_lost, || "a znode has gone back to an earlier version".to_owned())?;
    view::client(at.world).setup.servers().try_for_each(|server| keeps_keys(at, server))
}

/// A server that has reached the index of an acknowledged write has that version of the key, or a later one.
fn keeps_keys(at: &At, server: NodeId) -> Verdict {
    let Some(node) = view::node(at.world, server) else { return Ok(()) };
    let acknowledged = view::client(at.world).writers.iter().filter_map(|writer| writer.entry.as_ref());

    for written in acknowledged.filter(|written| written.indexes.modified <= node.zxid().0) {
        let index = written.indexes.modified;
        let is_kept = node.state().catalog().entries(&written.key).next().is_some_and(|stored| {
            let is_same = stored.indexes.modified == index && stored.flags == written.flags;
            stored.indexes.created == written.indexes.created && (is_same || stored.indexes.modified > index)
        });
        require(is_kept, || {
            format!("server {server} has lost the write of {} at index {index}", written.key)
        })?;
    }
    Ok(())
}

fn has_stock_session(at: &At) -> bool {
    view::client(at.world).stock.iter().any(|client| client.has_session() || client.last_expiry.is_some())
}

fn keeps_sessions(at: &At, timeout_ms: u64) -> Verdict {
    let clients = view::client(at.world).stock.iter().filter(|client| client.timeout_ms == timeout_ms);
    for expiry in clients.filter_map(|client| client.last_expiry) {
        // An expiry counts for a second, so that no poll misses it.
        let is_recent = at.now < Duration::from_millis(expiry.at + 1_000);

        // If the leader never learns of the last ping, the session ends just as the client leaves its silent server.
        let is_excused = || {
            expiry.silence.is_some_and(|(server, answered)| {
                premise::may_lose_ping(at, server, Duration::from_millis(answered))
            })
        };
        require(!is_recent || is_excused(), || format!("a session of {timeout_ms} ms has expired"))?;
    }
    Ok(())
}

fn has_reconnected(at: &At) -> Verdict {
    let is_reconnecting = view::locker(at.world, at.node).is_some_and(Locker::is_reconnecting);
    require(!is_reconnecting, || format!("no server completes the handshake of node {}", at.node))
}
