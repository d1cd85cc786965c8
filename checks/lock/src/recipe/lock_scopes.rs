//! The scopes in which production clients take the lock. Each is searched as a refinement of the model.
//!
//! Unless a scope says otherwise, it has one voter and an observer.

use super::prelude::InFlight::{self, Create, Handshake, List};
use super::prelude::Prelude;
use super::property::{
    ended_session, ephemerals, fencing, fifo, granted, granted_under_fairness, holder_has_node, monotonic,
    own_release, reaches_change, reaches_failover, results, sequence, tokens_grow, watches,
};
use super::{mapping, timers};
use quorate::world::{Member, Role};
use quorate_checks_node::client::Action::{Change, Connect, Tree};
use quorate_checks_node::client::locker::Plan::{Keep, Manual, Release, Repeat, Try};
use quorate_checks_node::client::tree_action::TreeAction::Revoke;
use quorate_checks_node::operator::Change::Swap;
use quorate_checks_node::property::{Property, reaches_install, reaches_resume};
use quorate_checks_node::refine::Layer;
use quorate_checks_node::scopes::{
    CANDIDATE, Checked, FOLLOWER, LEADER, chain, role, settings, snapshotting, unaudited, with_election,
    with_quiet_audit, with_ticks, without_confirmations,
};
use quorate_checks_node::start::{Bounds, Model};
use quorate_core::lock::SessionId;
use quorate_core::node::{Config, Timer};
use quorate_core::paxos::TimerKind;
use quorate_spec::Tier::{self, Deep, Full, Quick};

/// A scope, with the part of the model that it exercises.
type Refined = (Checked, Layer);

type Tiered = (Tier, fn() -> Refined);

pub(super) const TIERED: &[Tiered] = &[
    (Quick, handover),
    (Quick, expiry),
    (Quick, revoked),
    (Quick, herd),
    (Quick, silent_server),
    (Deep, again),
    (Full, expired_waiter),
    (Deep, cut),
    (Full, restart),
    (Full, || restart_of("lock-restart-audited", settings(1, 1), &[])),
    (Full, || install("lock-install", List)),
    (Full, || install("lock-install-create", Create)),
    (Quick, failover),
    (Full, members),
];

/// The kinds of the model's actions that only some scopes take, each with the reason why the others do not.
const OPTIONAL: [(&str, &str); 7] = [
    ("Create", "every node is created before the scope begins"),
    ("Release", "every holder keeps the lock"),
    ("Write", "no holder writes"),
    ("Withdraw", "no client gives up"),
    ("Expire", "no session expires"),
    ("Learn", "no client is told of an expiry"),
    ("Lose", "no reply to a create is lost"),
];

/// The model with these claims beside LK-S1, and these optional kinds of action.
fn layer(claims: &[&'static str], taken: &[&str]) -> Layer {
    let mut layer = mapping::layer().only(&[&["LK-S1"], claims].concat());

    for (kind, reason) in OPTIONAL.into_iter().filter(|(kind, _)| !taken.contains(kind)) {
        layer = match kind {
            "Create" => layer.waive(&["Join", kind], reason),
            "Lose" => layer.waive(&[kind, "Find"], reason),
            _ => layer.waive(&[kind], reason),
        };
    }
    layer
}

fn checked(scope: Bounds, says: &'static str, properties: &[Property]) -> Checked {
    let common: [Property; 5] = [tokens_grow, holder_has_node, fifo, watches, results];
    let model = common.iter().chain(properties).copied().fold(scope, Model::claim);
    Checked { says, model }
}

fn observed() -> Prelude {
    Prelude::with_folder(settings(1, 1))
}

/// Two clients are the fewest that contend. Without a fault, the search can afford their handshakes too.
fn handover() -> Refined {
    let prelude = observed().locker(&[LEADER], Release, Handshake).locker(&[FOLLOWER], Release, Handshake);
    let checked = checked(
        prelude.scope("lock"),
        "two clients open sessions at two servers, and each takes the lock and releases it",
        &[own_release, sequence, monotonic, granted],
    );
    (checked, layer(&["LK-S7", "LK-R1"], &["Create", "Release"]))
}

/// The observer's clock stands still, so its client goes on believing that it holds the lock. The scope
/// begins one tick before the expiry.
fn expiry() -> Refined {
    let prelude = observed().short_lived().locker(&[FOLLOWER], Keep, List).locker(&[LEADER], Keep, List);
    let checked = checked(
        with_ticks(prelude.before_expiry().scope("lock-expiry"), &[(LEADER, 1)]),
        "the holder's session expires at any moment, and both it and its successor write with their tokens",
        &[fencing, ephemerals, ended_session, granted],
    );
    (checked, layer(&["two-believers", "LK-R3"], &["Write", "Expire", "Learn"]))
}

/// The holder keeps its session, so only the guard of its write protects the resource.
fn revoked() -> Refined {
    let prelude = observed();
    let holder = SessionId(prelude.zxid().0 + 1);
    let prelude = prelude.locker(&[FOLLOWER], Keep, List).locker(&[LEADER], Keep, List);

    let checked = checked(
        prelude.client(&[Connect(LEADER)], &[Tree(Revoke(holder))]).scope("lock-revoked"),
        "an operator deletes the holder's node, and both it and its successor write with their tokens",
        &[fencing, granted],
    );
    (checked, layer(&["two-believers"], &["Write", "Expire", "Learn"]))
}

/// The last client may be woken while the first still holds the lock. That takes three clients, but no second
/// server.
fn herd() -> Refined {
    let prelude = Prelude::with_folder(settings(1, 0))
        .locker(&[LEADER], Release, List)
        .locker(&[LEADER], Try, List)
        .locker(&[LEADER], Release, List);

    let checked = checked(
        prelude.scope("lock-herd"),
        "three clients queue at one server, and the second gives up if it has to wait",
        &[own_release, granted],
    );
    (checked, layer(&["LK-S7", "LK-S14", "LK-R1"], &["Release", "Withdraw"]))
}

/// Two timeouts make the holder leave its server. With a third action it releases the lock, or abandons the handshake.
fn silent_server() -> Refined {
    let prelude = observed().locker(&[FOLLOWER, LEADER], Manual, List).locker(&[LEADER], Release, List);
    let scope = prelude.scope("lock-silent-server").clients(3, timers::requests).roles(|members, id| {
        let role = if id.0 < members.servers { role(id) } else { Role::CLIENT };
        Role { is_asked: id.0 == members.servers, ..role }
    });

    let checked = checked(
        scope,
        "the holder's ping and handshake timers fire at any moment, while another client waits",
        &[timers::leaves_silent_server, own_release, monotonic, reaches_resume],
    );
    (checked, layer(&["LK-S7", "LK-R1"], &["Release"]))
}

/// The queue may be empty in between. A second turn shows whether tokens still grow after that.
fn again() -> Refined {
    let prelude = observed().locker(&[LEADER], Repeat, Create).locker(&[FOLLOWER], Repeat, Create);
    let checked = checked(
        prelude.scope("lock-again"),
        "two clients take the lock twice each",
        &[own_release, sequence, monotonic, granted],
    );
    (checked, layer(&["LK-S7", "LK-R1"], &["Create", "Release"]))
}

/// A waiter needs one holder before it. The scope begins one tick before the expiry.
fn expired_waiter() -> Refined {
    let prelude = observed().locker(&[LEADER], Release, List).short_lived().locker(
        &[FOLLOWER, LEADER],
        Release,
        Create,
    );

    let checked = checked(
        with_ticks(prelude.before_expiry().scope("lock-expired-waiter"), &[(LEADER, 1)]),
        "the second of two clients loses its session while it creates its node, lists, waits, holds or releases",
        &[ephemerals, own_release, sequence, ended_session, granted],
    );
    (checked, layer(&["LK-S7", "LK-S12", "LK-R2", "LK-R3"], &["Create", "Release", "Expire", "Learn"]))
}

/// One cut can lose the reply to a create, and a second server gives the client another view of the queue.
fn cut() -> Refined {
    let prelude =
        observed().locker(&[LEADER, FOLLOWER], Release, Create).locker(&[FOLLOWER, LEADER], Release, Create);
    let checked = checked(
        prelude.scope("lock-cut").connections(1),
        "a connection of one of two clients is cut at any moment, and the client moves to the other server",
        &[own_release, sequence, monotonic, granted, reaches_resume],
    );
    (checked, layer(&["LK-S7", "LK-R1", "LK-R4"], &["Create", "Release", "Lose"]))
}

/// The audit is off, because the leader ignores a heartbeat that overtakes the audit's exchange. Only a tick repeats that
/// heartbeat, and ticks cannot fire without end in a search.
fn restart() -> Refined {
    restart_of("lock-restart", unaudited(settings(1, 1)), &[granted_under_fairness])
}

/// An ordered link may lose messages after a restart, and only ticks would repeat them.
fn restart_of(name: &'static str, nodes: Vec<Config>, liveness: &[Property]) -> Refined {
    let prelude =
        Prelude::with_folder(nodes).locker(&[LEADER], Release, List).locker(&[FOLLOWER], Release, Create);
    let mut scope = with_quiet_audit(prelude.unordered_scope(name).crashes(1).atomic_writes());
    scope.config.server.crashing = vec![FOLLOWER];

    let checked = checked(
        scope.idle_timer(Member::Server(Timer::Log(TimerKind::Heartbeat))),
        "the server of the second client restarts at any moment, and the client returns to it",
        &[&[own_release, monotonic], liveness, &[reaches_resume]].concat(),
    );
    (checked, layer(&["LK-S7", "LK-R1", "LK-R4"], &["Create", "Release", "Lose"]))
}

/// The snapshot may contain the creation of the client's node, or the deletion that it waits for.
fn install(name: &'static str, in_flight: InFlight) -> Refined {
    let prelude = Prelude::with_folder(snapshotting(settings(1, 1), LEADER))
        .locker(&[LEADER], Release, List)
        .locker(&[FOLLOWER], Release, in_flight)
        .without(FOLLOWER)
        .client(&[Connect(LEADER)], &[]);

    let heartbeat = Member::Server(Timer::Log(TimerKind::Heartbeat));
    let checked = checked(
        prelude.scope(name).timer_of(role(LEADER), heartbeat, 1),
        "an observer installs a snapshot, while its client is behind another in the queue",
        &[own_release, monotonic, granted, reaches_install],
    );
    let taken: &[&str] = if let Create = in_flight { &["Create", "Release", "Lose"] } else { &["Release"] };
    (checked, layer(&["LK-S7", "LK-R1"], taken))
}

/// Three voters are the fewest that elect without the old leader. One election leaves a write in doubt.
fn failover() -> Refined {
    let prelude = Prelude::with_folder(without_confirmations(settings(3, 0)))
        .locker(&[FOLLOWER], Release, List)
        .locker(&[FOLLOWER], Release, Create);
    let mut scope = with_election(chain(prelude.scope("lock-failover")));
    scope.config.server.wiring.has_heartbeats = false;

    let checked = checked(
        scope,
        "two clients of a follower hand the lock over, and the leader of three voters changes at any moment",
        &[own_release, monotonic, granted, reaches_failover],
    );
    (checked, layer(&["LK-S7", "LK-R1"], &["Create", "Release"]))
}

/// A swap is the smallest change after which no old voter remains.
fn members() -> Refined {
    let prelude = observed().locker(&[LEADER], Release, List).locker(&[FOLLOWER], Release, Create);
    let mut scope = prelude.client(&[], &[Change(LEADER, Swap(LEADER, FOLLOWER))]).scope("lock-members");
    scope.config.server.wiring.has_heartbeats = false;

    let checked = checked(
        scope,
        "two clients hand the lock over, while the only voter and the observer swap roles",
        &[own_release, monotonic, granted, reaches_change],
    );
    (checked, layer(&["LK-S7", "LK-R1"], &["Create", "Release"]))
}

/// Each of three voters has a client, which can move to the next server. `fault` must be able to break a connection.
pub fn three_clients(name: &'static str, says: &'static str, fault: fn(Bounds) -> Bounds) -> Refined {
    let prelude = Prelude::with_folder(settings(3, 0))
        .locker(&[LEADER, FOLLOWER], Release, Create)
        .locker(&[FOLLOWER, CANDIDATE], Release, Create)
        .locker(&[CANDIDATE, LEADER], Release, Create);

    let checked = checked(
        fault(with_quiet_audit(prelude.scope(name))),
        says,
        &[own_release, sequence, monotonic, reaches_resume],
    );
    (checked, layer(&["LK-S7", "LK-R1", "LK-R4"], &["Create", "Release", "Lose"]))
}
