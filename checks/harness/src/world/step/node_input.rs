//! Determines which node handles an event, and with what input.

use crate::world::state::node::{CrashPoint, Step};
use crate::world::{Checkable, Envelope, Event, Ghost, Scope, Shared, World};
use quorate_machine::{Connection, NodeId};

/// Returns the node that handles `event`, the step that the node performs, and the crash point if a crash
/// interrupts the step.
pub(crate) fn step_of<M: Checkable, G: Ghost<M>>(
    scope: &Scope<M, G>,
    world: &World<M, G>,
    event: &Event<M>,
) -> Option<(NodeId, Step<M>, Option<CrashPoint>)> {
    let crash_point = match event {
        Event::CrashDuring { outputs, keep, .. } => Some(CrashPoint { outputs: *outputs, keep: *keep }),
        _ => None,
    };

    let (id, step) = match event.uninterrupted() {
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
            let envelope = close_message(scope, world, *node, *connection)?;
            (*node, Step::Message(envelope))
        }
        Event::Drop(_)
        | Event::Partition(_)
        | Event::LinkDown { .. }
        | Event::Heal
        | Event::Cut { .. }
        | Event::CrashDuring { .. }
        | Event::Plain { .. }
        | Event::Tick { .. }
        | Event::CopyDisk { .. }
        | Event::Rollback { .. }
        | Event::StartClone { .. } => return None,
    };
    Some((id, step, crash_point))
}

/// Builds the close message that tells the node `end` that `connection` is closed. It appears to come from the
/// peer.
fn close_message<M: Checkable, G: Ghost<M>>(
    scope: &Scope<M, G>,
    world: &World<M, G>,
    end: NodeId,
    connection: Connection,
) -> Option<Shared<Envelope<M::Message>>> {
    let from = world.connections()?.peer(end, connection)?;
    let message = (scope.streams?.closed)(connection);
    Some(Shared::new(Envelope { to: end, from, message }))
}
