//! Applies an event to a world without copying it. The node's step is the one that a search computes; budgets do not apply.

use crate::world::step::node_input::step_of;
use crate::world::step::node_step;
use crate::world::{
    Checkable, Connections, Envelope, Event, Ghost, Network, Observation, RemainingBudgets, Scope, Shared,
    World,
};
use quorate_machine::{Machine, NodeId};

pub(super) type Sent<M> = Shared<Envelope<<M as Machine>::Message>>;

/// What an event has set in motion.
pub(super) struct Consequences<M: Machine> {
    pub(super) sent: Vec<Sent<M>>,
    pub(super) timers: Vec<M::TimerKind>,
    /// Whether the node has done nothing visible but send.
    pub(super) is_idle: bool,
}

pub(super) fn unstarted<M: Checkable, G: Ghost<M>>(model: &Scope<M, G>) -> World<M, G> {
    World {
        nodes: model
            .ids()
            .map(|id| Shared::new(node_step::unstarted(model, id, &model.first_inputs())))
            .collect(),
        network: Shared::new(Network::default()),
        outage: None,
        connections: model.has_connections().then(|| Shared::new(Connections::default())),
        clocks: None,
        left: RemainingBudgets::of(model).swap_remove(0),
        ghost: Shared::new(model.first_ghost()),
        follower: model.settings.first_follower.clone(),
    }
}

pub(super) fn apply<M: Checkable, G: Ghost<M>>(
    model: &Scope<M, G>,
    world: &mut World<M, G>,
    event: &Event<M>,
) -> Consequences<M> {
    let step = step_of(model, world, event);
    consume(model, world, event);
    let Some((id, step, _)) = step else {
        return Consequences { sent: Vec::new(), timers: Vec::new(), is_idle: true };
    };

    let node = world.nodes.remove(id.0.into()).into_value();
    let stage = node_step::perform(model, &model.cache.interner, id, node, &step, model.writes(0), None);

    observe(world.ghost.make_mut(), id, &stage);
    if let Some(follower) = &mut world.follower {
        observe(follower.make_mut(), id, &stage);
    }

    world.nodes.insert(id.0.into(), Shared::wrap(stage.node, false));

    let only_sends = stage.seen.iter().all(|seen| matches!(seen, Observation::Sent { .. }));
    let is_idle = only_sends && stage.input.is_none();
    Consequences { sent: send(model, world, id, stage.seen), timers: stage.set, is_idle }
}

fn observe<M: Checkable, G: Ghost<M>>(
    ghost: &mut impl Ghost<M>,
    id: NodeId,
    stage: &node_step::Stage<'_, M, G>,
) {
    if let Some([before, after]) = &stage.rollback {
        ghost.observe_rollback(id, before, after);
    }
    if let Some(input) = &stage.input {
        ghost.observe_input(id, input);
    }
    for seen in &stage.seen {
        ghost.observe(id, seen);
    }
}

fn consume<M: Checkable, G: Ghost<M>>(model: &Scope<M, G>, world: &mut World<M, G>, event: &Event<M>) {
    let open = world.connections().zip(model.streams);
    let connections = match (event, open) {
        (Event::Deliver(sent), Some((open, streams))) if model.is_on_stream(&sent.message) => {
            open.read(sent, streams)
        }
        (Event::Close { node, connection }, Some((open, _))) => open.close(*node, *connection),
        (Event::Deliver(sent) | Event::Drop(sent), _) => return world.network.make_mut().remove(sent),
        (Event::Request { .. }, _) => {
            world.left.next_request = world.left.next_request.saturating_add(1);
            return;
        }
        _ => return,
    };
    world.connections = connections.map(|connections| Shared::wrap(connections, false));
}

/// Returns the messages that are newly in flight.
fn send<M: Checkable, G: Ghost<M>>(
    model: &Scope<M, G>,
    world: &mut World<M, G>,
    from: NodeId,
    observations: Vec<Observation<M>>,
) -> Vec<Sent<M>> {
    let mut connections = world.connections.clone().zip(model.streams);
    let mut in_flight = Vec::new();

    for seen in observations {
        match (seen, &mut connections) {
            (Observation::Crashed, Some((open, streams))) => open.make_mut().crashed(from, *streams),
            (Observation::Sent { to, message }, Some((open, streams))) if model.is_on_stream(&message) => {
                let sent = Shared::wrap(Envelope { to, from, message }, false);
                open.make_mut().send(&sent, world.is_up(to), *streams);
            }
            (Observation::Sent { to, message }, _) => {
                assert!(
                    to.0 < model.replicas,
                    "node {from} sends to node {to}, which the scope does not have"
                );
                let sent = Shared::wrap(Envelope { to, from, message }, false);
                world.network.make_mut().add(sent.clone(), model.network);
                in_flight.push(sent);
            }
            _ => {}
        }
    }

    // A connection may discard a message, or add one that closes its predecessor.
    if let Some((after, _)) = connections
        && let Some(before) = world.connections.replace(after.clone())
    {
        let known = before.messages();
        let is_new = |sent: &&Sent<M>| !known.iter().any(|old| old.same(sent));
        in_flight.extend(after.messages().into_iter().filter(is_new).cloned());
    }
    in_flight
}
