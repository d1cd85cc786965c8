//! The leader removes emptied containers and expired TTL nodes. No client of these scopes deletes a node, so every removal of such a
//! node is the leader's.

use super::mapping::Locks;
use super::prelude::Prelude;
use super::watch_scopes::at;
use quorate_checks_node::client::Action::{self, Close, Connect};
use quorate_checks_node::client::tree_action::Target::{Child, Lock, Parent, Sibling};
use quorate_checks_node::client::tree_action::TreeAction::{Create, Set};
use quorate_checks_node::members::recovery::{self, ELECTION_TICKS};
use quorate_checks_node::scopes::{
    Checked, FOLLOWER, LEADER, Tiered, chain, settings, with_election, with_ticks,
};
use quorate_checks_node::start::{Bounds, Model, State};
use quorate_core::lock::{Kind, Lifetime, Node, Tree, Zxid};
use quorate_core::node::Request;
use quorate_spec::Claims;
use quorate_spec::Tier::Quick;

pub const TIERED: &[Tiered] = &[(Quick, race), (Quick, failover)];

const TTL_MS: u64 = 4;

/// The time of day throughout a search. The TTL node is created at 0, so it is due unless a client writes it.
const NOW_MS: u64 = TTL_MS;

/// A TTL node, and a container whose only child belongs to a session that closes.
fn prelude(voters: u16) -> Prelude {
    let mut nodes = settings(voters, 0);
    for config in &mut nodes {
        config.container_ms = 0;
        config.log.resend = true;
    }

    let tree = [
        Create(Lock, Lifetime::Ttl(TTL_MS)),
        Create(Parent, Lifetime::Container),
        Create(Child, Lifetime::Ephemeral),
    ];
    Prelude::new(nodes).client(&at(FOLLOWER, &tree), &[Close]).at_time(NOW_MS)
}

fn with_one_tick(mut scope: Bounds) -> Bounds {
    scope.config.server.wiring.has_heartbeats = false;
    with_ticks(scope, &[(LEADER, 1)])
}

/// With two voters, the leader may propose a removal behind a write that is not yet chosen.
fn race() -> Checked {
    let script = [Action::Tree(Set(Lock)), Action::Tree(Create(Sibling, Lifetime::Ephemeral)), Close];
    let scope = prelude(2).client(&[Connect(LEADER)], &script).scope("reap-race");

    Checked {
        says: "a client writes a TTL node and fills a container, while the leader is about to remove both",
        model: with_one_tick(scope).claim(never_early).claim(on_time),
    }
}

/// One tick proposes the removals, and one election among three voters can lose them.
fn failover() -> Checked {
    let scope = with_election(chain(prelude(3).scope("reap-failover")));

    Checked {
        says: "the leader changes, while a TTL node is due and the end of a session empties a container",
        model: with_one_tick(scope).claim(on_time),
    }
}

fn never_early(claims: &mut Claims<Model>) {
    let text = "the leader removes only a childless node: a container that has had a child, or a node whose TTL has elapsed";
    claims.always("ND-S61", text, |_, world| {
        let versions = &world.ghost().observer::<Locks>().versions;
        let tree = |zxid| &versions.at(Zxid(zxid)).tree;
        (0..versions.end().0).try_for_each(|zxid| judge_removals(tree(zxid), tree(zxid + 1), NOW_MS))
    });
}

fn on_time(claims: &mut Claims<Model>) {
    let text =
        "on one continuation: an emptied container, and a childless TTL node, is removed when it is due";
    claims.at_end("ND-L7", text, let_time_pass);
}

/// Continues a copy of the world without faults, with a few ticks in each millisecond.
fn let_time_pass(model: &Model, world: &State) -> Result<(), String> {
    let mut cluster = recovery::copy(model, world);
    let mut before = world.ghost().log.state.tree().clone();

    for now_ms in NOW_MS..=NOW_MS + TTL_MS {
        for server in cluster.nodes() {
            cluster.ask(server, Request::Clock(now_ms));
        }
        for phase in 0..ELECTION_TICKS {
            recovery::tick(&mut cluster, phase);
        }

        let after = cluster.machine(FOLLOWER.0).node().state().tree().clone();
        judge_removals(&before, &after, now_ms)?;
        if let Some((path, _)) = after.nodes().find(|(_, node)| is_due(node, now_ms)) {
            return Err(format!("{} is due at {now_ms} ms, but is not removed", path.as_str()));
        }
        before = after;
    }
    Ok(())
}

fn judge_removals(before: &Tree, after: &Tree, now_ms: u64) -> Result<(), String> {
    for (path, node) in before.nodes() {
        let is_reaped = node.stat().owner.is_none() && after.node(path.as_str()).is_none();
        if is_reaped && !is_due(node, now_ms) {
            return Err(format!("{} is removed at {now_ms} ms, but is not due", path.as_str()));
        }
    }
    Ok(())
}

fn is_due(node: &Node, now_ms: u64) -> bool {
    match node.kind {
        _ if node.children > 0 => false,
        Kind::Container => node.births > 0,
        Kind::Ttl(ttl_ms) => node.changed_ms + ttl_ms <= now_ms,
        _ => false,
    }
}
