//! Says which requests the local graph gives to a node.
//!
//! A role says for good whether its nodes are asked. The filter `asking` sees a whole world, but the graph knows only one
//! node. So the graph guesses, by putting that node into the initial world. That is exact for a filter that reads only the
//! node. If a search takes a request that the guess has refused, it starts again with a graph that ignores the filter.

use crate::user_code::guard::quietly;
use crate::world::reduction::local::{MissingStep, Reduction};
use crate::world::state::node::Step;
use crate::world::{Checkable, Ghost, Node, Scope, Shared, World};
use quorate_machine::{NodeId, RequestId};
use stateright::Model;
use std::sync::atomic::Ordering::Relaxed;

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Whether the node `id` may get `request` in the state `node`, if the rest of the world is `first`.
    pub(super) fn may_get_alone(
        &self,
        first: &World<M, G>,
        id: NodeId,
        node: &Shared<Node<M>>,
        number: RequestId,
        request: &M::Request,
    ) -> bool {
        if self.readers.filter.is_none() || self.cache.reducing.ignores_filter.load(Relaxed) {
            return self.role_of(id).is_asked;
        }

        let mut world = first.clone();
        world.nodes[usize::from(id.0)] = node.clone();
        world.left.next_request = number.0 as u16;
        // No run may reach this artificial world, so the filter may panic on it. Keeping the step is always safe.
        quietly(|| self.may_get(&world, id, request)).unwrap_or(true)
    }

    /// Makes later graphs ignore the filter, if `graph` lacked a step because of it. Returns whether it did.
    pub(super) fn stop_following_filter_if_misled(&self, graph: &Reduction<M>) -> bool {
        if self.readers.filter.is_none() || !graph.is_void() {
            return false;
        }
        let Some(first) = self.init_states().into_iter().next() else { return false };

        let is_refused = |missing: &MissingStep<M>| match &missing.step {
            Step::Request { id, request } => {
                !self.may_get_alone(&first, missing.id, &missing.node, *id, request)
            }
            _ => false,
        };
        let was_misled = graph.missing_steps().iter().any(is_refused);
        self.cache.reducing.ignores_filter.fetch_or(was_misled, Relaxed);
        was_misled
    }
}
