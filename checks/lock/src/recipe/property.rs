//! The properties of locks and watches. The model adds LK-S1, LK-S7, LK-S12 and LK-S14.

use super::mapping::Locks;
use super::rules::Rule;
use quorate::world::Member;
use quorate_checks_node::client::locker::Stage;
use quorate_checks_node::client::tree_action::Target;
use quorate_checks_node::history::Mechanism;
use quorate_checks_node::start::{Model, State};
use quorate_machine::NodeId;
use quorate_spec::Claims;

const GRANTED: &str = "a free lock is granted: in the end, a client waits only for a lock that another holds";

fn locks(world: &State) -> &Locks {
    world.ghost().observer()
}

pub(super) fn fencing(claims: &mut Claims<Model>) {
    let text = "fencing: the tokens of the writes that the guarded resource accepts never decrease";
    claims
        .always("LK-S2", text, |_, world| locks(world).findings.on(Rule::Fencing))
        .when(|_, world| locks(world).findings.was_applied(Rule::Fencing));
}

/// A watch event has the zxid of the entry that fired it.
pub fn event_zxids(claims: &mut Claims<Model>) {
    let text = "the zxid of a watch event is that of the entry that fired it";
    claims
        .always("ND-S91", text, |_, world| locks(world).findings.on(Rule::EventZxid))
        .when(|_, world| locks(world).findings.was_applied(Rule::EventZxid));
}

pub(super) fn tokens_grow(claims: &mut Claims<Model>) {
    let text = "monotonic tokens: a later grant to an open session has a greater fencing token";
    claims
        .always("LK-S3", text, |_, world| locks(world).findings.on(Rule::TokensGrow))
        .when(|_, world| locks(world).findings.was_applied(Rule::TokensGrow));
}

pub(super) fn holder_has_node(claims: &mut Claims<Model>) {
    let text = "the holder owns a node: the node exists when the lock is granted, and gives the token";
    claims
        .always("LK-S4", text, |_, world| locks(world).findings.on(Rule::HolderHasNode))
        .when(|_, world| locks(world).findings.was_applied(Rule::HolderHasNode));
}

pub(super) fn fifo(claims: &mut Claims<Model>) {
    let text = "FIFO order: no client is granted the lock before a client that has waited longer";
    claims
        .always("LK-S5", text, |_, world| locks(world).findings.on(Rule::Fifo))
        .when(|_, world| locks(world).findings.was_applied(Rule::Fifo));
}

pub(super) fn ephemerals(claims: &mut Claims<Model>) {
    let text = "ephemeral nodes go with their session, beginning with the entry that ends it";
    claims
        .always("LK-S6", text, |_, world| locks(world).findings.on(Rule::Ephemerals))
        .when(|_, world| locks(world).findings.was_applied(Rule::Ephemerals));
}

pub(super) fn own_release(claims: &mut Claims<Model>) {
    let text = "only the holder of a lock can release it";
    claims
        .always("LK-S8", text, |_, world| locks(world).findings.on(Rule::OwnRelease))
        .when(|_, world| locks(world).findings.was_applied(Rule::OwnRelease));
}

pub(super) fn sequence(claims: &mut Claims<Model>) {
    let text = "sequential nodes are numbered in the order of their creation";
    claims
        .always("LK-S9", text, |_, world| locks(world).findings.on(Rule::Sequence))
        .when(|_, world| locks(world).findings.was_applied(Rule::Sequence));
}

pub(super) fn ended_session(claims: &mut Claims<Model>) {
    let text = "no success after expiry: a session that has ended is neither served nor resumed";
    claims
        .always("LK-S11", text, |_, world| locks(world).findings.on(Rule::EndedSession))
        .when(|_, world| locks(world).findings.was_applied(Rule::EndedSession));
}

pub(super) fn monotonic(claims: &mut Claims<Model>) {
    let text = "monotonic reads: a client never sees a state older than one that it has seen";
    claims
        .always("LK-S17", text, |_, world| locks(world).findings.on(Rule::Monotonic))
        .when(|_, world| locks(world).findings.was_applied(Rule::Monotonic));
}

pub(super) fn results(claims: &mut Claims<Model>) {
    let text = "the result of each read and write, on any path, matches the tree at the reply's zxid";
    claims
        .always("ND-S60", text, |_, world| locks(world).findings.on(Rule::Results))
        .when(|_, world| locks(world).findings.was_applied(Rule::Results));
}

pub(super) fn watches(claims: &mut Claims<Model>) {
    let text = "a watcher gets exactly the events of its watches, in log order, and before any reply that shows the change";
    claims
        .always("LK-S13", text, |_, world| locks(world).findings.on(Rule::Watches).and(owes_no_event(world)))
        .when(|_, world| locks(world).findings.was_applied(Rule::Watches) || owes_no_event(world).is_err());
}

pub(super) fn swept(claims: &mut Claims<Model>) {
    claims.at_end("LK-S6-end", "in the end, the session of every ephemeral node is open", |_, world| {
        let version = locks(world).versions.newest();
        for (path, node) in version.tree.nodes() {
            if node.stat().owner.is_some_and(|owner| !version.open_sessions.contains(&owner)) {
                return Err(format!("{} has outlived its session", path.as_str()));
            }
        }
        Ok(())
    });
}

/// For a scope whose runs end.
pub(super) fn granted(claims: &mut Claims<Model>) {
    claims.at_end("LK-L1", GRANTED, no_client_is_stuck);
}

/// For a scope with a timer that fires without end.
pub(super) fn granted_under_fairness(claims: &mut Claims<Model>) {
    claims.eventually_always("LK-L1", GRANTED, no_client_is_stuck);
}

pub(super) fn reaches_failover(claims: &mut Claims<Model>) {
    let text = "the leader changes, and a watch fires";
    claims.sometimes("ND-R50", text, |_, world| {
        world.ghost().verdicts.has_exercised(Mechanism::Failover)
            && locks(world).findings.was_applied(Rule::Watches)
    });
}

pub(super) fn reaches_change(claims: &mut Claims<Model>) {
    let text = "the members change, and a watch fires";
    claims.sometimes("ND-R51", text, |_, world| {
        world.ghost().log.state.configuration() > 0 && locks(world).findings.was_applied(Rule::Watches)
    });
}

fn owes_no_event(world: &State) -> Result<(), String> {
    locks(world).traffic.owes_no_event(&locks(world).versions)
}

fn no_client_is_stuck(model: &Model, world: &State) -> Result<(), String> {
    let stages = (0..world.nodes().len() as u16).map(NodeId).filter_map(|id| match world.machine(id)? {
        Member::Client(client) => Some((id, client.locker.as_ref()?.stage)),
        Member::Server(_) => None,
    });

    let mut queue = locks(world).versions.newest().tree.children(Target::Lock.path());
    let is_held =
        queue.any(|(_, node)| stages.clone().any(|(_, stage)| stage == Stage::Holding(node.created)));

    for (id, stage) in stages {
        let fault = match stage {
            Stage::Acquiring if !is_held => "waits for a lock that no open session holds",
            Stage::Releasing => "waits for the end of its release",
            _ => continue,
        };
        return Err(format!("{} {fault}", model.name_of(id)));
    }
    Ok(())
}
