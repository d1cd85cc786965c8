//! The scopes that refine the clock model. Their sessions have unequal timeouts, and each link delivers in order.

use super::property::{ends, lives, reported, resumed};
use super::refine::clock::{Clock, layer};
use super::{ELSEWHERE, LONG, Listed, SHORT, settings};
use crate::client::Action::{Close, Connect, Create, Ping, Read};
use crate::history::History;
use crate::members::Prelude;
use crate::operator::Change::Swap;
use crate::property::Property;
use crate::refine::Layer;
use crate::scopes::{
    CANDIDATE, Checked, FOLLOWER, LEADER, chain, role, snapshotting, with_election, with_ticks,
};
use crate::start::{Bounds, Model};
use quorate::world::Member;
use quorate_core::node::Timer;
use quorate_core::paxos::TimerKind;
use quorate_spec::Tier::{Full, Quick};

pub(super) const TIERED: &[Listed] = &[
    (Quick, reader),
    (Full, failover),
    (Quick, comeback),
    (Full, resume),
    (Full, restart),
    (Quick, swap),
    (Quick, backlog),
    (Quick, race),
];

fn scope(name: &'static str, prelude: Prelude) -> Bounds {
    let mut scope = prelude.scope(name).fifo(0);
    scope.past = || History::default().observing(Clock::default());
    scope
}

fn with_heartbeats(mut scope: Bounds) -> Bounds {
    scope.config.server.wiring.has_heartbeats = true;
    scope
}

/// `absent` lists the model's actions that the scope does not take.
fn refining(
    scope: Bounds,
    says: &'static str,
    properties: &[Property],
    absent: &[&'static str],
) -> (Checked, Layer) {
    let model = properties.iter().copied().fold(scope, Model::claim);
    (Checked { says, model }, layer().waive(absent, ELSEWHERE))
}

/// A short and a long session at server 1. The short one expires at the leader's next tick.
fn nearly_expired(voters: u16, observers: u16) -> Prelude {
    Prelude::new(settings(voters, observers), None)
        .session(SHORT, &[Connect(FOLLOWER), Create, Create], &[])
        .session(LONG, &[Connect(FOLLOWER)], &[])
        .ticking(LEADER, SHORT)
}

/// The handshakes are already reported, so only the read can extend a session. Five ticks outlast both
/// timeouts.
fn reader() -> (Checked, Layer) {
    let prelude = Prelude::new(settings(1, 1), None)
        .session(SHORT, &[Connect(FOLLOWER)], &[Read])
        .session(LONG, &[Connect(FOLLOWER)], &[])
        .ticking(FOLLOWER, 1)
        .ticking(LEADER, SHORT - 1);

    refining(
        with_ticks(with_heartbeats(scope("reader", prelude)), &[(LEADER, 5), (FOLLOWER, 2)]),
        "one client of an observer only reads, and another with a longer timeout is silent",
        &[reported, lives, ends],
        &["TakeOver", "StepDown", "Defer"],
    )
}

/// The first leader needs one tick to propose the expiry. Its successor starts over, and needs seven.
fn failover() -> (Checked, Layer) {
    let scope = with_election(chain(scope("expiry-failover", nearly_expired(3, 0))));

    refining(
        with_ticks(scope, &[(LEADER, 1), (CANDIDATE, 7)]),
        "the leader changes while it expires one of two sessions with unequal timeouts",
        &[ends],
        &["StepDown", "Hear", "Defer"],
    )
}

/// The third term may recover an expiry of the first from a slot behind the beginning of the second. That
/// takes two elections and two sessions.
fn comeback() -> (Checked, Layer) {
    let mut nodes = settings(3, 0);
    for config in &mut nodes {
        config.log.rejects = true;
    }
    let prelude = Prelude::new(nodes, None)
        .session(SHORT, &[Connect(FOLLOWER)], &[])
        .session(SHORT, &[Connect(FOLLOWER)], &[])
        .ticking(LEADER, SHORT);

    let election = Member::Server(Timer::Log(TimerKind::Election));
    let scope = with_election(chain(scope("expiry-comeback", prelude))).timer_of(role(LEADER), election, 1);

    refining(
        with_ticks(scope, &[(LEADER, 2)]),
        "the leader is deposed while it expires two sessions, and is elected again",
        &[],
        &["Hear", "Defer"],
    )
}

/// The session ends over three entries, and the handshake may come between any two.
fn resume() -> (Checked, Layer) {
    let prelude = Prelude::new(settings(2, 0), None)
        .session(SHORT, &[Connect(FOLLOWER), Create, Create, Create], &[])
        .resuming(LONG, &[Connect(FOLLOWER)])
        .ticking(LEADER, SHORT);

    refining(
        with_ticks(scope("expiry-resume", prelude), &[(LEADER, 8)]),
        "a client resumes its session with a longer timeout, before or while the leader expires it",
        &[resumed, lives, ends],
        &["TakeOver", "StepDown", "Hear", "Defer"],
    )
}

/// One tick proposes an expiry before the crash, and seven outlast the longer timeout after it.
fn restart() -> (Checked, Layer) {
    let prelude = Prelude::new(snapshotting(settings(1, 1), LEADER), None)
        .session(SHORT, &[Connect(LEADER), Create, Create], &[])
        .session(LONG, &[Connect(LEADER)], &[Ping])
        .ticking(LEADER, SHORT);

    let election = Member::Server(Timer::Log(TimerKind::Election));
    let mut scope =
        scope("expiry-restart", prelude).crashes(1).atomic_writes().timer_of(role(LEADER), election, 1);
    scope.config.server.crashing = vec![LEADER];

    refining(
        with_ticks(scope, &[(LEADER, 8)]),
        "the only voter restarts from a snapshot that has two sessions with unequal timeouts",
        &[lives, ends],
        &["Hear", "Defer"],
    )
}

/// The ticks are those of [`failover`], but a swap changes the leader with only two servers.
fn swap() -> (Checked, Layer) {
    let prelude = nearly_expired(1, 1).requesting(LEADER, Swap(LEADER, FOLLOWER));

    refining(
        with_ticks(scope("expiry-swap", prelude), &[(LEADER, 1), (FOLLOWER, 7)]),
        "the only voter and an observer swap roles, while two sessions with unequal timeouts expire",
        &[ends],
        &["Hear", "Defer"],
    )
}

/// Three expiries are the fewest that overflow the window and the queue. A second voter keeps them pending.
fn backlog() -> (Checked, Layer) {
    let mut nodes = settings(2, 0);
    for config in &mut nodes {
        config.log.window = 1;
        config.log.queue = 1;
    }
    let prelude = Prelude::new(nodes, None)
        .session(SHORT, &[Connect(FOLLOWER), Create, Create], &[])
        .session(SHORT, &[Connect(FOLLOWER)], &[])
        .session(SHORT, &[Connect(FOLLOWER)], &[])
        .ticking(LEADER, SHORT - 1);

    refining(
        with_ticks(scope("expiry-backlog", prelude), &[(LEADER, 4)]),
        "three sessions are due at once, but the leader has room for two entries",
        &[ends],
        &["TakeOver", "StepDown", "Hear"],
    )
}

/// With two voters, a heartbeat or a close may arrive while the expiry is proposed and not yet chosen.
fn race() -> (Checked, Layer) {
    let prelude = Prelude::new(settings(2, 0), None)
        .session(SHORT, &[Connect(FOLLOWER)], &[Ping, Close])
        .ticking(FOLLOWER, 1)
        .ticking(LEADER, SHORT);

    refining(
        with_ticks(with_heartbeats(scope("expiry-race", prelude)), &[(LEADER, 2), (FOLLOWER, 1)]),
        "a client pings and closes its session, while the leader is about to expire it",
        &[reported],
        &["TakeOver", "StepDown", "Defer"],
    )
}
