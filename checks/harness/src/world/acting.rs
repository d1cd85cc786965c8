//! The node that acts in an event.

use super::node::{Cut, Step};
use super::{Checkable, Envelope, Event, Scope, Shared, World};
use quorate_machine::{Connection, NodeId};

/// The node that acts in `event`, the step that it performs, and the point where a crash interrupts that
/// step.
pub(super) fn step_of<M: Checkable, G>(
    scope: &Scope<M, G>,
    world: &World<M, G>,
    event: &Event<M>,
) -> Option<(NodeId, Step<M>, Option<Cut>)> {
    let (event, cut) = match event {
        Event::CrashDuring { event, outputs, keep } => {
            (&**event, Some(Cut { outputs: *outputs, keep: *keep }))
        }
        event => (event, None),
    };
    let (id, step) = match event {
        Event::Deliver(envelope) | Event::Duplicate(envelope) => {
            (envelope.to, Step::Message(envelope.clone()))
        }
        Event::Timer { node, kind } => (*node, Step::Timer(*kind)),
        Event::Request { node, id, request } => (*node, Step::Request { id: *id, request: request.clone() }),
        Event::Sync { node } => (*node, Step::Sync),
        Event::Crash { node, keep } => (*node, Step::Crash { keep: *keep }),
        Event::Wipe { node } => (*node, Step::Wipe),
        Event::Restart { node } => (*node, Step::Restart),
        Event::Close { node, connection } => {
            (*node, Step::Message(closed(scope, world, *node, *connection)?))
        }
        Event::Drop(_)
        | Event::Partition(_)
        | Event::LinkDown { .. }
        | Event::Heal
        | Event::Cut { .. }
        | Event::CrashDuring { .. } => return None,
    };
    Some((id, step, cut))
}

/// The message that tells `end` that its connection is closed, as if its peer had sent it.
fn closed<M: Checkable, G>(
    scope: &Scope<M, G>,
    world: &World<M, G>,
    end: NodeId,
    connection: Connection,
) -> Option<Shared<Envelope<M::Message>>> {
    let from = world.connections()?.peer(end, connection)?;
    let message = (scope.streams?.closed)(connection);
    Some(Shared::new(Envelope { to: end, from, message }))
}
