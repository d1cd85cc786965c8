//! Searches for livelocks where two mechanisms meet, while only a bare quorum is left.
//!
//! A mechanism that works alone can undo what another relies on. Compaction removes the proposal that would be resent,
//! for example. A third healthy replica hides such a defect, because the leader commits without the stalled one. So in
//! every scope the [`OUTSIDER`] may leave at any time, and never votes again.
//!
//! [`MECHANISMS`] says what each mechanism adds to a scope, and every pair of them is searched. A [`SLOW_DISK`] changes
//! the order of votes in all of them, so it is added to each mechanism, and to each pair. The replicas have the settings
//! of production, except for the thresholds that a mechanism must cross. Each link keeps its messages in order.

use super::history::{History, Model, Scope, World};
use super::labels::{message_label, request_label};
use super::livelocks;
use super::machine::Setup;
use super::planted::{Defect, P45};
use super::property::{bare_quorum, execution, fair, replica};
use super::scopes::{admitted_at_first, planted};
use quorate::check::Search;
use quorate::registry::Registry;
use quorate::spec::Claims;
use quorate::world::{CrashLoss, NetworkKind, Role};
use quorate_core::paxos::{Config, ReplicaRole, Request, TimerKind};
use quorate_machine::NodeId;
use quorate_model_checks::ending::Healing;
use quorate_spec::Tier;
use quorate_spec::words::list;

/// The first leader, unless the scope has a failover.
const FIRST: NodeId = NodeId(0);
/// The replica to which a leader hands over.
const SUCCESSOR: NodeId = NodeId(1);
const OUTSIDER: NodeId = NodeId(2);

#[derive(Clone, Copy)]
struct Mechanism {
    name: &'static str,
    /// Whether a leader's term may end, so that election timers must fire without limit.
    has_elections: bool,
    add_to: fn(Scope) -> Scope,
    /// Adds the claim that some run uses the mechanism, and also loses the outsider.
    reached: fn(&mut Claims<Model>),
}

const LOSS: Mechanism = Mechanism {
    name: "loss",
    has_elections: false,
    add_to: with_one_more_cut,
    reached: |claims| {
        claims.sometimes("loses", "messages are lost, and the outsider leaves", |_, world| {
            world.left().drops == 0 && has_left(world)
        });
    },
};

const SNAPSHOTS: Mechanism = Mechanism {
    name: "snapshots",
    has_elections: false,
    add_to: |mut scope| {
        scope.config.chunks = 1;
        scope.config.core.retain = 0;
        // Only a replica that has missed a slot needs a snapshot.
        with_one_more_cut(scope).optional_timer(TimerKind::Capture, 1)
    },
    reached: |claims| {
        claims.sometimes("installs-bare", "a snapshot is installed, and the outsider leaves", |_, world| {
            let snapshots = world.nodes().iter().filter(|node| node.durable().snapshot.is_some());
            snapshots.count() > 1 && has_left(world)
        });
    },
};

const WINDOW: Mechanism = Mechanism {
    name: "window",
    has_elections: false,
    add_to: |mut scope| {
        scope.config.core = Config { window: 1, peer_window: 1, ..scope.config.core };
        Scope { past: History::with_execution, ..scope }
    },
    reached: |claims| {
        claims.sometimes(
            "queues",
            "a command waits for the window, and the outsider leaves",
            |model, world| fair::a_command_is_queued(model, world) && has_left(world),
        );
    },
};

const FAILOVER: Mechanism = Mechanism {
    name: "failover",
    has_elections: true,
    add_to: |scope| scope,
    reached: |claims| {
        claims.sometimes("fails-over", "the outsider leads, leaves, and is replaced", |model, world| {
            world.left().next_request > 0 && has_left(world) && model.ids().any(|id| leads(world, id))
        });
    },
};

const HAND_OVER: Mechanism = Mechanism {
    name: "hand-over",
    has_elections: true,
    add_to: |scope| with_request(scope, Request::Transfer { to: SUCCESSOR }),
    reached: |claims| {
        claims.sometimes("succeeds", "a leader hands over, and the outsider leaves", |_, world| {
            let is_asked = execution(world).is_some_and(|past| past.successors.contains(&SUCCESSOR));
            is_asked && leads(world, SUCCESSOR) && has_left(world)
        });
    },
};

const READS: Mechanism = Mechanism {
    name: "reads",
    has_elections: false,
    add_to: |scope| with_request(scope, Request::Confirm),
    reached: |claims| {
        claims.sometimes("probes", "a read is probed for, and the outsider leaves", |_, world| {
            execution(world).is_some_and(|past| !past.rounds.is_empty()) && has_left(world)
        });
    },
};

const RESTARTS: Mechanism = Mechanism {
    name: "restarts",
    has_elections: true,
    add_to: |scope| scope.crashes(2),
    reached: |claims| {
        claims.sometimes(
            "restarts",
            "a replica of the quorum restarts, and the outsider leaves",
            |_, world| {
                let starts = &world.ghost().starts;
                starts.iter().any(|(id, count)| *id != OUTSIDER && *count > 1) && has_left(world)
            },
        );
    },
};

/// The outsider returns with an empty disk. It then learns the log and asks for a vote, but must not count.
const LOST_DISK: Mechanism = Mechanism {
    name: "lost-disk",
    has_elections: false,
    add_to: |scope| {
        Scope { disk: admitted_at_first, crash_takes: CrashLoss::Either, ..scope }.roles(|_, _| Role::REPLICA)
    },
    reached: |claims| {
        claims.sometimes(
            "is-refused",
            "the outsider returns with an empty disk, and is refused",
            |_, world| replica(world, OUTSIDER).is_some_and(|core| core.is_refused()),
        );
    },
};

/// Each sync is a step of its own, so a leader's own vote may come last, and its own disk may hold the window.
const SLOW_DISK: Mechanism = Mechanism {
    name: "slow-disk",
    has_elections: false,
    add_to: Scope::slow_disk,
    reached: |claims| {
        claims.sometimes(
            "syncs-last",
            "only a leader's disk is behind, and the outsider leaves",
            |model, world| {
                let mut behind = model.ids().filter(|id| !world.node(*id).unsynced().is_empty()).peekable();
                has_left(world) && behind.peek().is_some() && behind.all(|id| leads(world, id))
            },
        );
    },
};

const MECHANISMS: [Mechanism; 8] = [LOSS, SNAPSHOTS, WINDOW, FAILOVER, HAND_OVER, READS, RESTARTS, LOST_DISK];

/// A search that has all mechanisms of a row has too many states to be complete. It keeps within [`DEVIATIONS`].
const TOO_LARGE: &[&[Mechanism]] = &[
    &[LOSS, RESTARTS],
    &[SNAPSHOTS, HAND_OVER],
    &[SNAPSHOTS, RESTARTS],
    &[WINDOW, RESTARTS],
    &[HAND_OVER, RESTARTS],
    &[READS, RESTARTS],
    &[RESTARTS, LOST_DISK],
    &[RESTARTS, SLOW_DISK],
];

const DEVIATIONS: u8 = 5;

/// The searches that plain `cargo test` runs.
const QUICK: [&str; 2] = ["bare-loss-snapshots", "bare-window-slow-disk"];

fn has(mix: &[Mechanism], wanted: Mechanism) -> bool {
    mix.iter().any(|mechanism| mechanism.name == wanted.name)
}

fn cuts(scope: &Scope) -> u8 {
    match scope.network {
        NetworkKind::Lossy { drops, .. } => drops,
        NetworkKind::Monotone => 0,
    }
}

fn with_one_more_cut(scope: Scope) -> Scope {
    let cuts = cuts(&scope) + 1;
    scope.fifo(cuts)
}

/// The request comes between the two commands, or after them if the second is meant to wait for the window.
fn with_request(mut scope: Scope, request: Request<u8>) -> Scope {
    let position = if scope.config.core.window == 1 { 2 } else { 1 };
    scope.requests.insert(position, request);
    Scope { past: History::with_execution, ..scope }
}

fn leads(world: &World, id: NodeId) -> bool {
    replica(world, id).is_some_and(|core| core.standing() == ReplicaRole::Leader)
}

fn has_left(world: &World) -> bool {
    let outsider = world.node(OUTSIDER);
    outsider.driver().is_none() || outsider.disks_lost() > 0
}

/// Faults begin after the first request, since earlier ones only change who leads with which ballot. One crash is kept for
/// the outsider, and takes its disk if the scope identifies disks. No other disk is lost.
fn has_scheduled_faults<const CUTS: u8>(world: &World) -> bool {
    let left = world.left();
    let mut nodes = (0..).map(NodeId).zip(world.nodes());
    if left.next_request == 0 {
        return left.drops == CUTS && nodes.all(|(_, node)| node.driver().is_some());
    }

    let loses_its_disk = has_left(world) && world.node(OUTSIDER).durable().epoch > 0;
    let expected_losses = |id: NodeId| u8::from(id == OUTSIDER && loses_its_disk);
    let can_leave = has_left(world) || left.crashes.of(OUTSIDER) > 0;
    can_leave && nodes.all(|(id, node)| node.disks_lost() == expected_losses(id))
}

/// Two commands, of which the second may find the mechanisms at work.
fn scope(name: &'static str, mix: &[Mechanism]) -> Scope {
    let has_elections = mix.iter().any(|mechanism| mechanism.has_elections);
    let config = Config { pre_vote: has_elections, quorum_check: has_elections, ..Config::new(3) };

    let scope = Scope::new(name, 3, Setup::of(config))
        .no_other_timers()
        .fifo(0)
        .requests([Request::Submit(1), Request::Submit(2)])
        .idle_timer(TimerKind::Heartbeat)
        .idle_timer(TimerKind::Resend)
        .crashes(1)
        .atomic_writes()
        .restarts_later()
        .roles(|_, id| Role { comes_back: id != OUTSIDER, ..Role::REPLICA });
    let scope = if has_elections {
        scope.idle_timer(TimerKind::Election).outlasts(TimerKind::Election, TimerKind::Heartbeat)
    } else {
        scope.optional_timer(TimerKind::Election, 1)
    };

    let scope = Scope { call: Some(message_label), ask: Some(request_label), ..scope };
    let scope = mix.iter().fold(scope, |scope, mechanism| (mechanism.add_to)(scope));

    let bounds = [has_scheduled_faults::<0>, has_scheduled_faults::<1>, has_scheduled_faults::<2>];
    let bound = bounds[usize::from(cuts(&scope))];
    scope.bound("faults begin after the first request, and replica 2 leaves once", bound)
}

/// Requests go to leaders. The first goes to a fixed one, and only in a failover is that the outsider.
fn model(scope: Scope, mix: &[Mechanism]) -> Model {
    let first = if has(mix, FAILOVER) { OUTSIDER } else { FIRST };
    let model = scope.asking(move |world, node, _| {
        let is_first_request = world.left().next_request == 0;
        leads(world, node) && (node == first || (!is_first_request && node != OUTSIDER))
    });

    let model = if is_too_large(mix) { model.claim(commits_from_every_state) } else { fair::claims(model) };
    mix.iter().fold(model, |model, mechanism| model.claim(mechanism.reached))
}

/// A search within a bound on deviations sees no cycles, so each state is continued on one schedule instead.
fn commits_from_every_state(claims: &mut Claims<Model>) {
    claims.always("PX-L8", bare_quorum::TEXT, |model, world| {
        let seed = world.left().next_request.into();
        let healing =
            Healing::draw(vec![FIRST, SUCCESSOR], 2, true, seed).expect("two replicas are a quorum");
        bare_quorum::commits(model, world, &healing)
    });
}

fn is_too_large(mix: &[Mechanism]) -> bool {
    // Endless election timers are what makes a triple too large.
    let is_large_triple = mix.len() > 2 && mix.iter().any(|mechanism| mechanism.has_elections);
    is_large_triple || TOO_LARGE.iter().any(|large| large.iter().all(|mechanism| has(mix, *mechanism)))
}

fn names(mix: &[Mechanism]) -> Vec<&'static str> {
    mix.iter().map(|mechanism| mechanism.name).collect()
}

fn name(mix: &[Mechanism]) -> &'static str {
    format!("bare-{}", names(mix).join("-")).leak()
}

/// Each pair of mechanisms, and each mechanism and each pair with a slow disk.
fn mixes() -> Vec<Vec<Mechanism>> {
    let mut mixes = Vec::new();
    for (index, first) in MECHANISMS.into_iter().enumerate() {
        mixes.push(vec![first, SLOW_DISK]);
        for second in MECHANISMS.into_iter().skip(index + 1) {
            mixes.extend([vec![first, second], vec![first, second, SLOW_DISK]]);
        }
    }
    mixes
}

#[inline]
fn search(mix: &[Mechanism]) -> Search<Model> {
    let name = name(mix);
    let says = format!("a bare quorum makes progress with {}", list(names(mix)));
    let search = livelocks::search_of(model(scope(name, mix), mix)).scope(name, &says);
    let search = if is_too_large(mix) { search.deviations(DEVIATIONS) } else { search };

    if has(mix, RESTARTS) {
        search
    } else if has(mix, LOST_DISK) {
        search.waive("crash", "the only crash takes the disk")
    } else {
        search.waive("restart", "the crashed replica stays down")
    }
}

/// Adds the search of each mix, and of the livelock that is planted in one.
#[inline]
pub(super) fn register(registry: &mut Registry) {
    for mix in mixes() {
        let tier = if QUICK.contains(&name(&mix)) { Tier::Quick } else { Tier::Deep };
        registry.add(search(&mix).in_tier(tier));
    }

    let mix = &[LOSS, SNAPSHOTS];
    let stalling = livelocks::search_of(model(planted(&P45, scope(name(mix), mix)), mix));
    let (file, text) = P45.source();
    let stalling = stalling.planted("P45").planted_at(file, &text);
    let stalling = stalling.scope("p45-bare-loss-snapshots", P45::WHAT).only(&["PX-L1-fair"]);
    registry.add(stalling.violated("PX-L1-fair", 23));
}
