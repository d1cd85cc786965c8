//! The named scopes in which the production core is searched completely.
//!
//! Each is the smallest scope that catches its planted defects. The table in `defects.rs` says which scope
//! catches which defect, and which defects escape if one bound is lowered.

mod deep;
mod disks;
mod mechanisms;
mod properties;

pub use super::labels::{ask, call};
pub use deep::deep;
pub use disks::*;
pub(super) use disks::{admitted_at_first, new_beside_others};
pub use mechanisms::*;

use super::{
    dead::dead,
    history::{Scope, World},
    labels::{message_label, request_label},
    machine::Setup,
    planted::{Defect, Known},
};
use properties::*;
use quorate::world::{NetworkKind, Persistence, Postcard};
use quorate_core::paxos::{Config, Request, Slot, TimerKind, Value};
use quorate_flat::{Map, Set};
use quorate_machine::NodeId;
use quorate_spec::Tier::{self, Full, Quick};
use std::sync::Arc;

/// Whether proposals stay within the first `SLOTS` slots.
fn slots<const SLOTS: u64>(world: &World) -> bool {
    world.ghost().proposed.keys().all(|(_, slot)| *slot < Slot(SLOTS))
}

/// Lists the first two of the commands `1..=COMMANDS` that are not proposed yet. This models clients that
/// resubmit a command until it is proposed.
fn persistent<const COMMANDS: u8>(world: &World, requests: &mut Vec<Request<u8>>) {
    let proposed = world.ghost().proposed.values().filter_map(|value| match value {
        Value::Command(command) => Some(*command),
        Value::Noop => None,
    });
    let proposed: Set<u8> = proposed.collect();
    let wanted = (1..=COMMANDS).filter(|command| !proposed.contains(command));
    requests.extend(wanted.take(2).map(Request::Submit));
}

fn scope(name: &'static str, window: u32, campaigns: u8, commands: u8) -> Scope {
    let mut scope = Scope::new(name, 3, Setup::of(Config::bare(3, window))).no_other_timers();
    scope.timers.insert(TimerKind::Election, campaigns);
    scope.requests = (1..=commands).map(Request::Submit).collect();
    scope.call = Some(message_label);
    scope.ask = Some(request_label);
    scope
}

/// Two slots, two campaigns: a leader change with two slots in flight, holes filled with no-ops. No crash.
pub fn holes() -> Scope {
    Scope { dead: Some(dead), ..scope("holes", 2, 2, 2) }.bound("2 slots", slots::<2>)
}

/// Like [`holes`], but a client retries a refused command. For random walks.
pub fn persistent_holes() -> Scope {
    Scope { requests: Vec::new(), ..holes() }.clients(16, persistent::<2>)
}

/// Two slots and one leader, which sends commit messages. A replica that misses a slot requests it.
pub fn gap() -> Scope {
    let mut scope = scope("gap", 2, 1, 2).bound("2 slots", slots::<2>);
    scope.config.core.commit_messages = true;
    scope
}

/// Two slots and two leaders, which send commit messages. This covers learning across a leader change.
pub fn two_slots() -> Scope {
    let mut scope = scope("two-slots", 2, 2, 2).bound("2 slots", slots::<2>);
    scope.dead = Some(dead);
    scope.config.core.commit_messages = true;
    scope
}

/// Like [`gap`], but a message holds one command, so a replica needs several messages to catch up.
pub fn catch_up() -> Scope {
    let mut scope: Scope = Scope { name: "catch-up", ..gap() };
    scope.config.core.message_bytes = 1;
    scope
}

/// Like [`three_commands`], but a message holds one command, so a promise takes several messages.
pub fn parts() -> Scope {
    let mut scope: Scope = Scope { name: "parts", ..three_commands() };
    scope.config.core.message_bytes = 1;
    scope
}

/// Two slots, two campaigns and three commands. With a third command, a leader that loses a slot's value can
/// propose a different one in that slot.
pub fn three_commands() -> Scope {
    Scope { dead: Some(dead), ..scope("three-commands", 2, 2, 3) }.bound("2 slots", slots::<2>)
}

/// One slot, three ballots, two values.
pub fn duel() -> Scope {
    scope("duel", 1, 3, 2).bound("1 slot", slots::<1>)
}

/// Like [`duel`], with two ballots.
pub fn short_duel() -> Scope {
    Scope { name: "short-duel", ..campaigns(duel(), 2) }
}

/// Like [`crash`], with one campaign.
pub fn short_crash() -> Scope {
    Scope { name: "short-crash", ..campaigns(crash(), 1) }
}

/// One slot, two campaigns, and one crash that loses any suffix of the unsynced writes.
pub fn crash() -> Scope {
    Scope {
        crashes: 1,
        foretold: true,
        persistence: Persistence::Asynchronous,
        dead: Some(dead),
        ..scope("crash", 1, 2, 2)
    }
    .bound("1 slot", slots::<1>)
}

/// The state constraint of [`late_vote`]: one slot, only replica 0 may crash, and replica 1 never campaigns.
fn one_crashes(world: &World) -> bool {
    let may_crash = |id| world.left().crashes.of(NodeId(id)) > 0;
    slots::<1>(world)
        && !may_crash(1)
        && !may_crash(2)
        && world.ghost().started.keys().all(|ballot| ballot.node != NodeId(1))
}

/// One slot and two leaders. The first leader crashes before its own vote is on disk. The third replica
/// learns the second leader's value while the first leader's proposal is still in flight.
pub fn late_vote() -> Scope {
    let words = "1 slot, only replica 0 may crash, replica 1 never campaigns";
    let mut scope = Scope { name: "late-vote", ..crash() }.bound(words, one_crashes);
    scope.config.core.commit_messages = true;
    scope
}

/// One slot and one leader among five replicas, so that a quorum needs two followers besides the leader.
pub fn five() -> Scope {
    let mut scope = Scope::new("five", 5, Setup::of(Config::bare(5, 1))).no_other_timers();
    scope.timers.insert(TimerKind::Election, 1);
    scope.requests = vec![Request::Submit(1)];
    scope.call = Some(message_label);
    scope
}

/// All faults at once, for random runs: twelve campaigns, four crashes (also between two effects of one
/// step), and a network that loses, duplicates and reorders. Rejects, heartbeats, resending and batches are
/// on. Messages and log records are encoded and decoded.
pub fn wild() -> Scope {
    let config = Config {
        window: 4,
        batch: 2,
        queue: 4,
        chunk: 2,
        reach: 8,
        message_bytes: 2,
        pin_bytes: 0,
        ..Config::new(3)
    };
    let mut scope = Scope::new("wild", 3, Setup::of(config)).no_other_timers();
    scope.timers =
        Map::from([(TimerKind::Election, 12), (TimerKind::Heartbeat, 12), (TimerKind::Resend, 20)]);
    scope = scope.clients(80, persistent::<40>);
    scope.crashes = 4;
    scope.crash_within = true;
    scope.persistence = Persistence::Asynchronous;
    scope.network = NetworkKind::Lossy { drops: 20, duplicates: 20 };
    scope.codec = Some(Arc::new(Postcard));
    scope.call = Some(message_label);
    scope
}

/// A scope of the core, with its purpose.
pub struct Named {
    /// The scope.
    pub scope: Scope,
    /// A short description of the scope, shown to users.
    pub says: &'static str,
    /// The properties that the scope reports. A violation of any other property is reported too.
    pub properties: &'static [&'static str],
}

/// Every scope in which the core is searched completely.
pub fn all() -> Vec<Named> {
    Full.select(tiered())
}

/// The scopes of [`all`], each with its tier.
pub fn tiered() -> Vec<(Tier, Named)> {
    let named = |scope: Scope, says, properties| Named { scope, says, properties };
    vec![
        (Quick, named(short_duel(), "two ballots for one slot", &SAFETY)),
        (Quick, named(short_crash(), "one campaign, and a crash that loses unsynced writes", &SHORT_CRASH)),
        (Full, named(duel(), "three ballots for one slot", &SAFETY)),
        (
            Full,
            named(crash(), "two campaigns for one slot, and a crash that loses unsynced writes", &WITH_CRASH),
        ),
        (
            Quick,
            named(
                late_vote(),
                "a value is learned while an older proposal for its slot is still in flight",
                &LATE_VOTE,
            ),
        ),
        (Full, named(holes(), "a leader change with two slots in flight; holes become no-ops", &WITH_HOLES)),
        (
            Full,
            named(
                three_commands(),
                "a leader change, where the new leader has a different command for each slot",
                &WITH_HOLES,
            ),
        ),
        (Full, named(parts(), "a promise split over several messages of one command each", &IN_PARTS)),
        (
            Full,
            named(catch_up(), "a replica catches up through several messages of one command each", &CATCH_UP),
        ),
        (
            Quick,
            named(gap(), "a replica misses a slot, then acknowledges and learns later ones", &ONE_LEADER),
        ),
        (Quick, named(five(), "a quorum of three among five", &ONE_LEADER)),
        (Full, named(lost_disk(), "a replica that lost its disk is refused while two others lead", &DISKS)),
        (
            Full,
            named(
                lost_record(),
                "a replica's record of another replica's disk survives a crash",
                &DISKS_OF_ONE_LEADER,
            ),
        ),
        (
            Full,
            named(
                new_disks(),
                "new replicas admit each other, and one may lose its disk",
                &DISKS_OF_ONE_LEADER,
            ),
        ),
    ]
}

/// The scope with this defect planted in its replicas.
pub fn planted(defect: &'static dyn Defect, mut scope: Scope) -> Scope {
    scope.config.defect = Some(Known(defect));
    scope.persist = defect.disk();
    scope
}

/// Limits `scope` to two campaigns.
pub fn two_ballots(scope: Scope) -> Scope {
    Scope { name: "duel-of-2-ballots", ..campaigns(scope, 2) }
}

/// Limits `scope` to two campaigns, and lets any replica crash instead of one chosen in advance.
pub fn at_any_time(scope: Scope) -> Scope {
    Scope { name: "crash-of-2-ballots", foretold: false, ..campaigns(scope, 2) }
}

/// Limits `scope` to one campaign, and so to one leader.
pub fn one_leader(scope: Scope) -> Scope {
    Scope { name: "one-leader", ..campaigns(scope, 1) }
}

/// The same scope with `count` campaigns.
pub fn campaigns(mut scope: Scope, count: u8) -> Scope {
    scope.timers.insert(TimerKind::Election, count);
    scope
}
