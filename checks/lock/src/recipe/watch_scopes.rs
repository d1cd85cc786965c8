//! The scopes in which one client changes the tree while another watches it.
//!
//! Unless a scope says otherwise, it has one voter and an observer.

use super::prelude::Prelude;
use super::property::{ended_session, ephemerals, reaches_change, reaches_failover, results, swept, watches};
use quorate::world::Member;
use quorate_checks_node::client::Action::{self, Change, Close, Connect, Tree};
use quorate_checks_node::client::tree_action::Target::{Child, Grandchild, Members, Parent, Sibling};
use quorate_checks_node::client::tree_action::TreeAction::{
    self, Add, Create, Delete, Get, Hide, Rearm, RearmOne, Recreate, Remove, RollBack, Set, Watch,
};
use quorate_checks_node::operator::Change::Swap;
use quorate_checks_node::property::{Property, reaches_install, reaches_resume};
use quorate_checks_node::scopes::{
    Checked, FOLLOWER, LEADER, Tiered, chain, settings, snapshotting, with_election, with_ticks,
    without_confirmations,
};
use quorate_checks_node::start::{Bounds, Model};
use quorate_core::lock::Lifetime::{Container, Ephemeral, Persistent};
use quorate_core::lock::watches::Interest::{Below, Lasting};
use quorate_core::node::Read::{Children, Data, Exists};
use quorate_core::node::{Timer, WatchKind};
use quorate_core::paxos::TimerKind;
use quorate_machine::NodeId;
use quorate_spec::Tier::{Full, Quick};

pub(super) const TIERED: &[Tiered] = &[
    (Quick, one_time),
    (Quick, persistent),
    (Quick, expiry),
    (Quick, closed),
    (Quick, moved),
    (Quick, own_writes),
    (Full, install),
    (Quick, failover),
    (Quick, members),
];

/// Every kind of change to the child, which does not exist before.
const LIFE: [TreeAction; 9] = [
    Create(Child, Persistent),
    Set(Child),
    Create(Grandchild, Ephemeral),
    Create(Sibling, Persistent),
    Delete(Grandchild),
    RollBack(Child),
    Recreate(Child),
    Hide(Child),
    Delete(Child),
];

/// A parent with two ephemeral children.
const FAMILY: [TreeAction; 3] =
    [Create(Parent, Container), Create(Child, Ephemeral), Create(Sibling, Ephemeral)];

/// A script that connects to the server first.
pub(super) fn at(server: NodeId, actions: &[TreeAction]) -> Vec<Action> {
    [Connect(server)].into_iter().chain(actions.iter().copied().map(Tree)).collect()
}

fn checked(scope: Bounds, says: &'static str, properties: &[Property]) -> Checked {
    let model = scope.claim(watches).claim(results);
    Checked { says, model: properties.iter().copied().fold(model, Model::claim) }
}

/// A client of the leader takes the child through its life.
fn with_writer(observers: u16) -> Prelude {
    Prelude::new(settings(1, observers)).client(&at(LEADER, &[Create(Parent, Persistent)]), &LIFE.map(Tree))
}

/// A watch is local to its server, so one server suffices. Two clients let one keep a watch that the other
/// removes.
fn one_time() -> Checked {
    let first =
        [Get(Child, Data), Watch(Child, Exists), Watch(Child, Children), Remove(Child, WatchKind::Data)];
    let second = [Watch(Parent, Children), Watch(Child, Data)];
    let prelude = with_writer(0)
        .client(&[Connect(LEADER)], &first.map(Tree))
        .client(&[Connect(LEADER)], &second.map(Tree));

    checked(
        prelude.scope("watch"),
        "two clients of one server set each kind of one-time watch, at any moment of a node's life",
        &[],
    )
}

/// Overlaps concern one connection, so one watcher suffices. Its observer may lag behind any write.
fn persistent() -> Checked {
    let script = [
        Add(Child, Below),
        Watch(Child, Exists),
        Add(Child, Lasting),
        Remove(Child, WatchKind::Recursive),
        Add(Parent, Below),
        Remove(Child, WatchKind::Any),
    ];
    checked(
        with_writer(1).client(&[Connect(FOLLOWER)], &script.map(Tree)).scope("watch-persistent"),
        "a client adds and removes overlapping persistent watches, at any moment of a node's life",
        &[],
    )
}

/// One entry removes one ephemeral node, and the second tick removes their container.
fn expiry() -> Checked {
    let mut nodes = settings(1, 1);
    nodes[0].container_ms = 0;

    let script = [Watch(Parent, Children), Watch(Child, Data), Watch(Sibling, Exists), Add(Parent, Below)];
    let prelude = Prelude::new(nodes)
        .short_lived()
        .client(&at(FOLLOWER, &FAMILY), &[Tree(Get(Parent, Children)), Tree(Set(Sibling))])
        .client(&[Connect(FOLLOWER)], &script.map(Tree));

    checked(
        with_ticks(prelude.before_expiry().scope("watch-expiry"), &[(LEADER, 2)]),
        "a session with two watched nodes in a container expires, while its client reads and writes",
        &[ephemerals, ended_session, swept],
    )
}

/// Two children take two entries to remove, so the watches can be restored in between.
fn closed() -> Checked {
    let prelude = Prelude::new(settings(1, 1)).client(&at(LEADER, &FAMILY), &[Close]);
    let script = at(FOLLOWER, &[Rearm(Parent, prelude.zxid())]);

    Checked {
        says: "a client restores its watches on a parent, while the session of the children ends",
        model: prelude.client(&[], &script).scope("watch-closed").claim(watches),
    }
}

/// The client has seen the creation of the parent, or that of the child. One observer gives it a server to
/// move to.
fn moved() -> Checked {
    let prelude = Prelude::new(settings(1, 1)).client(&at(LEADER, &[Create(Parent, Persistent)]), &[]);
    let before_child = prelude.zxid();
    let changes =
        [Create(Grandchild, Ephemeral), Delete(Grandchild), Set(Child), Recreate(Child), Delete(Child)];
    let prelude = prelude.client(&at(LEADER, &[Create(Child, Persistent)]), &changes.map(Tree));

    let seen = prelude.zxid();
    let script = [
        Rearm(Child, seen),
        Rearm(Grandchild, seen),
        Rearm(Parent, before_child),
        RearmOne(Child, Lasting, seen),
    ];
    checked(
        prelude.client(&at(LEADER, &[Watch(Child, Data)]), &at(FOLLOWER, &script)).scope("watch-moved"),
        "a client moves to an observer and restores its watches, while their nodes are changed, recreated and deleted",
        &[reaches_resume],
    )
}

/// Several entries may be chosen at once, with reads waiting between them. That takes a second voter, and
/// three writes.
fn own_writes() -> Checked {
    let mut nodes = settings(2, 0);
    for config in &mut nodes {
        config.log.window = 1;
        config.log.batch = 3;
    }

    let script = [
        Set(Child),
        Watch(Child, Data),
        Recreate(Child),
        Watch(Parent, Children),
        Delete(Child),
        Get(Child, Exists),
    ];
    let prelude = Prelude::new(nodes).client(&at(FOLLOWER, &FAMILY), &script.map(Tree));
    checked(
        prelude.scope("watch-pipeline").connections(1),
        "a client of one of two voters pipelines watches between its own writes, and its connection may be cut",
        &[],
    )
}

/// One cut makes the observer miss the deletion, and one heartbeat starts its catch-up.
fn install() -> Checked {
    let prelude = Prelude::new(snapshotting(settings(1, 1), LEADER))
        .client(&at(LEADER, &FAMILY), &[Tree(Delete(Child))])
        .client(&at(FOLLOWER, &[Add(Parent, Below)]), &[Tree(Watch(Parent, Children))]);
    let script = at(FOLLOWER, &[Rearm(Parent, prelude.zxid())]);

    let mut scope = prelude.client(&[], &script).scope("watch-install").fifo(1).crashes(1).atomic_writes();
    scope.config.server.crashing = vec![FOLLOWER];
    checked(
        scope.timer(Member::Server(Timer::Log(TimerKind::Heartbeat)), 1),
        "an observer may miss a watched deletion, restart and install a snapshot, while a client restores its watches",
        &[reaches_install],
    )
}

/// Two nodes take two entries to remove, so the one election can fall in between.
fn failover() -> Checked {
    let prelude = Prelude::new(without_confirmations(settings(3, 0)))
        .client(&at(FOLLOWER, &FAMILY), &[Close])
        .client(&[Connect(FOLLOWER)], &[Watch(Parent, Children), Watch(Sibling, Data)].map(Tree));

    checked(
        with_election(chain(prelude.scope("watch-failover"))),
        "a session with two watched nodes is closed, and the leader of three voters changes at any moment",
        &[ephemerals, swept, reaches_failover],
    )
}

/// As [`failover`], with the smallest change of members that replaces the leader.
fn members() -> Checked {
    let prelude = Prelude::new(settings(1, 1))
        .client(&at(LEADER, &FAMILY), &[Close])
        .client(&[Connect(FOLLOWER)], &[Watch(Members, Data), Watch(Parent, Children)].map(Tree))
        .client(&[], &[Change(LEADER, Swap(LEADER, FOLLOWER))]);

    checked(
        prelude.scope("watch-members"),
        "a client watches the membership and the nodes of a closing session, while voter and observer swap roles",
        &[ephemerals, swept, reaches_change],
    )
}
