//! The scopes in which a server asks the leader how long a silent session has left, and extends its lease by the answer.
//!
//! Each begins shortly before the first query. Messages take any time, and the clocks drift within their bound.

use super::property::{keeps_silent_clients, releases};
use super::refine::clock::{Clock, layer_with_queries};
use super::{ELSEWHERE, LONG, Listed, SHORT, without_retries};
use crate::client::Action::{Connect, Ping};
use crate::history::History;
use crate::members::Prelude;
use crate::property::lease;
use crate::refine::Layer;
use crate::scopes::{
    CANDIDATE, Checked, FOLLOWER, LEADER, chain, with_election, with_ticks, without_confirmations,
};
use crate::start::{Bounds, with_bounded_drift};
use quorate_core::node::Timer;
use quorate_spec::Tier::{Full, Quick};

pub(super) const TIERED: &[Listed] =
    &[(Quick, query), (Full, ping), (Quick, resume), (Quick, deposed), (Quick, limits)];

fn scope(name: &'static str, prelude: Prelude) -> Bounds {
    let mut scope = with_bounded_drift(prelude.scope(name));
    scope.config.server.wiring.has_heartbeats = true;
    scope.past = || History::with_clocks().observing(Clock::default());
    scope
}

/// `absent` lists the model's actions that the scope does not take.
fn refining(scope: Bounds, says: &'static str, absent: &[&'static str]) -> (Checked, Layer) {
    let layer = layer_with_queries().only(&[]).waive(absent, ELSEWHERE);
    (Checked { says, model: scope.claim(lease) }, layer)
}

/// With a timeout of eight ticks, the observer asks two ticks before its lease ends. So an answer can be late, and still count.
fn query() -> (Checked, Layer) {
    let mut nodes = without_retries(1, 1);
    for config in &mut nodes {
        config.min_session_ms = 8;
        config.max_session_ms = 8;
    }
    let prelude =
        Prelude::new(nodes, None).client(&[Connect(FOLLOWER)], &[]).ticking_together(&[FOLLOWER, LEADER], 4);

    refining(
        with_ticks(scope("query", prelude).fifo(0), &[(LEADER, 5), (FOLLOWER, 4)]),
        "an observer asks the leader about a silent session until that expires",
        &["TakeOver", "StepDown", "Hear", "Defer"],
    )
}

/// The observer asks at its next tick, and its lease ends at the one after. Seven ticks of the leader outlast
/// the timeout.
fn ping() -> (Checked, Layer) {
    let prelude = Prelude::new(without_retries(1, 1), None)
        .session(LONG, &[Connect(FOLLOWER)], &[Ping])
        .ticking(FOLLOWER, 3)
        .ticking(LEADER, 1);

    refining(
        with_ticks(scope("query-ping", prelude), &[(LEADER, 7), (FOLLOWER, 4)]),
        "a client breaks its silence, while its observer asks the leader about its session",
        &["TakeOver", "StepDown", "Defer"],
    )
}

/// The answer about the longer timeout arrives on the new connection. The scope begins after the handshake, since ND-S9 does not cover
/// the old connection of a session whose timeout is shortened.
fn resume() -> (Checked, Layer) {
    let mut prelude = Prelude::new(without_retries(1, 1), None)
        .session(LONG, &[Connect(FOLLOWER)], &[])
        .ticking(FOLLOWER, 3)
        .resuming(SHORT, &[]);
    let answer = prelude.delay(FOLLOWER, |cluster| cluster.timer(FOLLOWER.0, Timer::Tick));
    prelude.perform(Connect(FOLLOWER));

    refining(
        with_ticks(scope("query-resume", prelude.in_flight(answer)), &[(LEADER, 5), (FOLLOWER, 3)]),
        "a silent client has resumed its session with a shorter timeout, while the leader's answer is in flight",
        &["TakeOver", "StepDown", "Defer"],
    )
}

/// The first leader must not trust its own deadline without a quorum. Its successor needs seven ticks to
/// expire the session.
fn deposed() -> (Checked, Layer) {
    let prelude = Prelude::new(without_confirmations(without_retries(3, 0)), None)
        .session(LONG, &[Connect(LEADER)], &[])
        .ticking(LEADER, 1);
    let scope = with_election(chain(scope("query-deposed", prelude))).fifo(0);

    refining(
        with_ticks(scope, &[(LEADER, 4), (CANDIDATE, 7)]),
        "a leader with a silent client is cut off from its successor, which expires the session",
        &["StepDown", "Hear", "Defer"],
    )
}

/// Three quarters of the longest timeout lie well between the sync limit and the timeout.
fn limits() -> (Checked, Layer) {
    let mut nodes = without_retries(2, 0);
    for config in &mut nodes {
        config.max_session_ms = 20;
        config.ready_ticks = 3;
        config.timing.election_ms = 3;
        config.timing.sync_limit_ms = 8;
    }

    let prelude = Prelude::new(nodes, None)
        .session(LONG, &[Connect(FOLLOWER)], &[])
        .ticking_together(&[LEADER, FOLLOWER], 3);
    let scope = with_ticks(scope("query-limits", prelude).fifo(0), &[(FOLLOWER, 3)]);

    let checked = Checked {
        says: "a follower's timeouts adapt to late answers; then a client is silent, or the follower is cut off",
        model: scope.claim(keeps_silent_clients).claim(releases),
    };
    (checked, layer_with_queries().only(&[]).waive_all_but(&["Query"], ELSEWHERE))
}
