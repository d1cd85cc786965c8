//! The properties of servers whose disks may forget. Unlike the others, they keep their meaning after the log has forked.

use crate::history::{Party, Rule};
use crate::members::recovery::{self, ELECTION_TICKS, TICKS, has_lost_majority};
use crate::start::{Model, State};
use quorate::world::{Event, Member};
use quorate_core::node::{Fault, Node};
use quorate_core::paxos::Slot;
use quorate_machine::{Machine, NodeId};
use quorate_spec::Claims;

pub(super) fn no_write_is_lost(claims: &mut Claims<Model>) {
    let text = "no server executes another entry in place of an acknowledged write, or of an entry before it";
    claims
        .always("ND-S70", text, |_, world| nodes(world).try_for_each(|node| keeps_writes(world, node)))
        .when(|_, world| world.ghost().connections.acknowledged.0 > 0);
}

pub fn no_false_accusation(claims: &mut Claims<Model>) {
    let text = "a server is said to have forgotten only if its disk has, and to have diverged only if it differs from a majority";
    claims.always("ND-S71", text, |_, world| nodes(world).try_for_each(|node| judges_fairly(world, node)));
}

pub(super) fn no_false_reply(claims: &mut Claims<Model>) {
    let text = "while there is one history, each reply is the result of its own request, whatever a disk has forgotten";
    claims
        .always("ND-S72", text, |_, world| {
            if has_forked(world) { Ok(()) } else { world.ghost().verdicts.on(Rule::Replies) }
        })
        .when(|_, world| world.ghost().verdicts.was_applied(Rule::Replies));
}

pub(super) fn one_history_is_served(claims: &mut Claims<Model>) {
    let text = "on one continuation: once the servers have met, the ready ones have one history, and one that differs from a majority is quarantined";
    claims
        .always_step("ND-L20", text, |model, before, event, after| {
            if forks(model, before, event, after) {
                once_calm(model, after, |nodes| serve_one_history(after, nodes))
            } else {
                Ok(())
            }
        })
        .when_step(forks);
}

pub(super) fn emptied_voter_returns(claims: &mut Claims<Model>) {
    let text = "on one continuation: if faults stop after a minority has lost its disks, every voter votes again without a command";
    claims
        .always_step("ND-L21", text, |model, _, event, after| {
            if matches!(event, Event::Wipe { .. }) {
                once_calm(model, after, |nodes| all_vote(after, nodes))
            } else {
                Ok(())
            }
        })
        .when_step(|_, _, event, _| matches!(event, Event::Wipe { .. }));
}

pub(super) fn quarantine_lasts(claims: &mut Claims<Model>) {
    let text = "once its disk has synced, a quarantined server would restart quarantined";
    claims
        .always("ND-S73", text, |model, world| {
            for id in quarantined(world) {
                let config = &model.config.server.nodes[usize::from(id.0)];
                if Node::recover(config, id, &world.node(id).durable().0.kept).fault().is_none() {
                    return Err(format!("a restart would end the quarantine of server {id}"));
                }
            }
            Ok(())
        })
        .when(|_, world| quarantined(world).next().is_some());
}

/// The quarantined servers without unsynced writes. Format 0 has no record for a quarantine.
fn quarantined(world: &State) -> impl Iterator<Item = NodeId> {
    let ids = nodes(world).filter(|node| node.fault().is_some() && node.state().format() > 0).map(Node::id);
    ids.filter(|id| world.node(*id).driver().is_some_and(|driver| driver.unsynced() == 0))
}

pub(super) fn reaches_quarantine(claims: &mut Claims<Model>) {
    let text = "a server whose disk has forgotten is quarantined";
    claims.sometimes("ND-R70", text, |_, world| nodes(world).any(|node| node.fault().is_some()));
}

/// The nodes of the servers that are up.
pub(super) fn nodes(world: &State) -> impl Iterator<Item = &Node> {
    (0..world.nodes().len() as u16).filter_map(|id| match world.machine(NodeId(id))? {
        Member::Server(server) => Some(server.node()),
        Member::Client(_) => None,
    })
}

pub(super) fn has_forked(world: &State) -> bool {
    world.ghost().verdicts.on(Rule::Agreement).is_err()
}

/// Whether one more server leaves the first history in this step, or a partition ends while there are two.
fn forks(_: &Model, before: &State, event: &Event<Party>, after: &State) -> bool {
    let dissenters =
        |world: &State| nodes(world).filter(|node| first_difference(world, node).is_some()).count();
    has_forked(after) && (dissenters(after) > dissenters(before) || matches!(event, Event::Heal))
}

/// The first slot of the node's log in which it has executed another entry than the server that came first.
fn first_difference(world: &State, node: &Node) -> Option<Slot> {
    let log = &node.replica().durable().log;
    let mut executed = (log.offset()..node.state().applied().0).map(Slot);
    executed.find(|slot| log.get(slot.0).map(|(_, value)| value) != world.ghost().log.value(*slot))
}

fn keeps_writes(world: &State, node: &Node) -> Result<(), String> {
    let acknowledged = world.ghost().connections.acknowledged.0;
    match first_difference(world, node) {
        Some(slot) if slot.0 < acknowledged => Err(format!(
            "the write in slot {} was acknowledged, but server {} has executed another entry in slot {slot}",
            acknowledged - 1,
            node.id()
        )),
        _ => Ok(()),
    }
}

fn judges_fairly(world: &State, node: &Node) -> Result<(), String> {
    let id = node.id();
    let sees_difference =
        nodes(world).any(|peer| node.peer_health(peer.id()).is_some_and(|health| health.differs));
    let has_diverged = node.fault() == Some(Fault::Diverged);

    if (sees_difference || has_diverged) && !has_forked(world) {
        Err(format!("server {id} reports two histories, but all servers have executed the same entries"))
    } else if has_diverged && has_allies(world, node) {
        Err(format!(
            "server {id} is quarantined as diverged, but at least half of the voters have its history"
        ))
    } else if node.fault().is_some() && !has_diverged && world.node(id).rollbacks() == 0 {
        Err(format!("server {id} is quarantined, but its disk has kept all that it synced"))
    } else {
        Ok(())
    }
}

/// Whether half of the voters have always had the node's history. A server that has restarted may have had another.
fn has_allies(world: &State, node: &Node) -> bool {
    let has_restarted = |id| world.node(id).rollbacks() > 0 || world.node(id).durable().0.kept.starts() > 1;
    let allies = nodes(world)
        .filter(|peer| peer.id() == node.id() || (!has_restarted(peer.id()) && share_history(node, peer)));
    allies.count() * 2 >= usize::from(node.replica().config().replicas)
}

/// Whether two nodes have equal states, or whole logs of which one continues the other.
fn share_history(one: &Node, other: &Node) -> bool {
    let common = one.state().applied().min(other.state().applied());
    let is_same = |slot| {
        let [ours, theirs] =
            [one, other].map(|node| node.replica().durable().log.get(slot).map(|(_, value)| value));
        ours.is_some() && ours == theirs
    };
    one.state() == other.state() || (common.0 > 0 && (0..common.0).all(is_same))
}

/// Judges a copy of the servers after it has run without faults.
fn once_calm(
    model: &Model,
    world: &State,
    judge: impl Fn(&[&Node]) -> Result<(), String>,
) -> Result<(), String> {
    let mut cluster = recovery::copy(model, world);
    for tick in 0..TICKS {
        recovery::tick(&mut cluster, tick % ELECTION_TICKS);
    }

    let nodes: Vec<&Node> = cluster.nodes().map(|server| cluster.machine(server).node()).collect();
    judge(&nodes).map_err(|fault| format!("after {TICKS} ticks without faults, {fault}"))
}

/// In a quiet cluster, servers with one history have equal states, unless they are quarantined.
fn serve_one_history(world: &State, nodes: &[&Node]) -> Result<(), String> {
    let Some(ready) = nodes.iter().find(|node| node.is_ready()) else {
        // A server that is called diverged only in the continuation counts, or quarantining all would satisfy the property.
        let was_in_service = |id| self::nodes(world).any(|node| node.id() == id && node.fault().is_none());
        let sound = nodes.iter().filter(|node| {
            node.fault().is_none_or(|fault| fault == Fault::Diverged && was_in_service(node.id()))
        });
        let is_majority = |node: &&Node| {
            sound.clone().filter(|other| other.zxid() <= node.zxid() && share_history(other, node)).count()
                * 2
                > nodes.len()
        };
        return if nodes.iter().any(is_majority) {
            Err("a majority agrees, but does not serve".to_owned())
        } else {
            Ok(())
        };
    };

    match nodes
        .iter()
        .find(|node| node.state() != ready.state() && (node.fault().is_none() || node.is_ready()))
    {
        Some(other) => Err(format!(
            "server {} is ready, and server {} is in service with another state",
            ready.id(),
            other.id()
        )),
        None => Ok(()),
    }
}

fn all_vote(world: &State, nodes: &[&Node]) -> Result<(), String> {
    if has_lost_majority(world, nodes.iter().copied()) {
        return Ok(());
    }

    match nodes.iter().find(|node| !node.progress().votes) {
        Some(node) => Err(format!("server {} does not vote", node.id())),
        None => Ok(()),
    }
}
