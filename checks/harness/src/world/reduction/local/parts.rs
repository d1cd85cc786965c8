//! Steps that are missing from a local graph, and the test for deliveries that have no effect.

use crate::user_code::guard::quietly;
use crate::world::state::node::{CrashPoint, Step};
use crate::world::{Checkable, Envelope, Node, Shared};
use quorate_machine::{Driver, Machine, NodeId, Output};

/// A local step that a search took but that is missing from the graph.
#[derive(Clone, PartialEq)]
pub(crate) struct MissingStep<M: Machine> {
    pub(crate) id: NodeId,
    pub(crate) node: Shared<Node<M>>,
    pub(crate) crashes: u8,
    pub(crate) step: Step<M>,
    pub(crate) crash_point: Option<CrashPoint>,
}

/// Whether delivering the message has no effect at all. This is a fast path: most deliveries in a local graph
/// have no effect, and need be neither hashed nor stored. On return, `scratch` either equals the node's driver
/// or is `None`.
pub(super) fn is_idle<M: Checkable>(
    node: &Shared<Node<M>>,
    envelope: &Shared<Envelope<M::Message>>,
    scratch: &mut Option<Driver<M>>,
) -> bool {
    let Some(driver) = node.driver() else { return true };
    let mut copy = scratch.take().unwrap_or_else(|| driver.clone());
    let mut out: Vec<Output<M>> = Vec::new();
    let handled = quietly(|| {
        copy.message(envelope.from, envelope.message.clone(), &mut out);
        copy == *driver
    });

    // A world has no real clock, so setting or cancelling a timer matters only if it changes the driver's set
    // of armed timers.
    let is_observable = |output: &Output<M>| !matches!(output, Output::SetTimer(_) | Output::CancelTimer(_));
    let is_idle = !out.iter().any(is_observable) && matches!(handled, Ok(true));
    if is_idle {
        *scratch = Some(copy);
    }
    is_idle
}
