//! Locks and watches in random runs.

use super::mapping::{self, Locks};
use super::property;
use quorate_checks_node::client::locker::{LockAction, Locker, Plan, Stage};
use quorate_checks_node::client::tree_action::{Target, TreeAction};
use quorate_checks_node::client::{Action, Client};
use quorate_checks_node::history::History;
use quorate_checks_node::property::Property;
use quorate_checks_node::refine::Layer;
use quorate_checks_node::start::State;
use quorate_core::lock::client::Timer;
use quorate_core::lock::watches::Interest;
use quorate_core::lock::{Lifetime, Zxid};
use quorate_core::node::{Read, WatchKind};
use quorate_machine::NodeId;

pub use super::prelude::SET_UP;
pub use super::property::event_zxids;

pub const PROPERTIES: [Property; 11] = [
    property::fencing,
    property::tokens_grow,
    property::holder_has_node,
    property::fifo,
    property::ephemerals,
    property::own_release,
    property::sequence,
    property::ended_session,
    property::watches,
    property::monotonic,
    property::results,
];

pub fn observing(history: History) -> History {
    history.observing(Locks::default())
}

pub fn layers() -> Vec<Layer> {
    vec![mapping::layer().only(&["LK-S1", "LK-S7", "LK-S12", "LK-S14"])]
}

/// A client that takes only [`Action::Lock`]. It tries all servers in turn, and its id decides where it begins.
pub fn locker(id: NodeId, servers: u16, timeout_ms: u32) -> Client {
    let order = (0..servers).map(|turn| NodeId((id.0 + turn) % servers)).collect();
    Client::locking(id, Locker::new(id, order, timeout_ms, Plan::Manual))
}

/// The actions that clients may take now. The zxid selects one node of the tree, which keeps the list short.
pub fn requests(world: &State) -> Vec<Action> {
    let locks: &Locks = world.ghost().observer();

    let mut of_lock = vec![LockAction::Write, LockAction::Read, LockAction::Release];
    of_lock.extend([Timer::Connect, Timer::Welcome, Timer::Ping].map(LockAction::Fire));
    if locks.attempts_left() > world.nodes().len() {
        of_lock.push(LockAction::Acquire);
    }

    let of_tree = tree_actions(locks).into_iter().map(Action::Tree);
    of_lock.into_iter().map(Action::Lock).chain(of_tree).collect()
}

pub(super) fn tree_actions(locks: &Locks) -> Vec<TreeAction> {
    use Target::{Child, Grandchild, Lock, Members, Parent, Sibling};
    use TreeAction::{
        Add, Create, Delete, Get, Hide, Rearm, RearmOne, Recreate, Remove, RollBack, Set, Watch,
    };

    let now = locks.versions.end().0;
    let seen = Zxid(now.saturating_sub(now % 11));
    let exists = |target: Target| locks.versions.newest().tree.node(target.path()).is_some();
    let target =
        if exists(Parent) { cycle(now, &[Child, Parent, Child, Sibling, Grandchild]) } else { Parent };

    let read = cycle(now, &[Read::Exists, Read::Data, Read::Children]);
    let interest = cycle(now, &[Interest::Lasting, Interest::Below]);
    let kinds =
        [WatchKind::Data, WatchKind::Children, WatchKind::Persistent, WatchKind::Recursive, WatchKind::Any];

    let mut actions = vec![
        Get(target, read),
        Watch(target, read),
        Watch(cycle(now, &[Parent, Lock, Child, Members]), read),
        cycle(now / 2, &[Add(target, interest), RearmOne(target, interest, seen)]),
        Rearm(target, seen),
        Remove(target, cycle(now / 5, &kinds)),
    ];
    if exists(target) {
        let rare = cycle(now, &[RollBack(target), Recreate(target), Hide(Sibling)]);
        actions.extend([Set(target), Delete(target), rare]);
    } else {
        let lifetimes = [Lifetime::Persistent, Lifetime::Ephemeral, Lifetime::Container];
        actions.extend(lifetimes.map(|lifetime| Create(target, lifetime)));
    }
    actions
}

fn cycle<T: Copy>(turn: u64, choices: &[T]) -> T {
    choices[turn as usize % choices.len()]
}

/// How often the client takes the action; `None` if that concerns neither locks nor watches.
pub fn weight(client: &Client, action: Action) -> Option<usize> {
    Some(match (&client.locker, action) {
        (Some(locker), Action::Lock(action)) if locker.allows(action) => match action {
            LockAction::Acquire | LockAction::Fire(Timer::Connect) => 300,
            LockAction::Release if locker.stage == Stage::Acquiring => 8,
            LockAction::Write | LockAction::Release => 150,
            LockAction::Read => 30,
            LockAction::Fire(Timer::Ping) => 80,
            LockAction::Fire(Timer::Welcome) => 15,
        },
        (None, Action::Tree(_)) if client.server.is_some() => 25,
        (Some(_), _) | (None, Action::Lock(_) | Action::Tree(_)) => 0,
        (None, _) => return None,
    })
}

/// The weight for a holder that stalls, which every third does. It sends almost nothing, so its session tends to expire.
pub fn weight_if_stalled(client: &Client, action: Action) -> Option<usize> {
    let locker = client.locker.as_ref()?;
    let Stage::Holding(token) = locker.stage else { return None };
    let Action::Lock(action) = action else { return None };

    (token.0.is_multiple_of(3) && locker.allows(action)).then_some(match action {
        LockAction::Fire(Timer::Connect) => 50,
        LockAction::Fire(Timer::Welcome) => 15,
        _ => 3,
    })
}
