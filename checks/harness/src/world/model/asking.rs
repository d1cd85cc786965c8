//! The filter that says which node may get a request now.
//!
//! Searches, random runs, property tests, replays and the explorer follow the filter. A timed run follows its plan
//! instead. With symmetry, the filter must treat interchangeable nodes alike, or the check fails.
//!
//! Prefer `.clients` to a script, which fixes the order. In `[Ask, Ask, Release, Release]` nobody asks after a release,
//! so a server passes that drops a request which has overtaken its sender's release.

use crate::world::{Checkable, Ghost, Scope, World};
use quorate_machine::NodeId;
use std::sync::Arc;

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Lets a node get a request only while `allows` holds. Use it if each node has a client of its
    /// own, which for example releases only what it holds. It replaces an earlier filter.
    ///
    /// ```
    /// use quorate::prelude::*;
    ///
    #[doc = include_str!("../../../snippets/tickets.rs")]
    ///
    /// // The client sends its next request only after the reply to the last one.
    /// let scope = World::of::<Tickets>(1).ghost::<Issued>().requests([Take, Take]).slow_disk();
    /// let world = scope.asking(|world, _, _| world.ghost().0.len() == usize::from(world.left().next_request));
    /// quorate::test::complete(world.claim(|claims| {
    ///     claims.always("one", "at most one write waits", |_, world| world.node(NodeId(0)).unsynced().len() <= 1);
    /// }));
    /// ```
    ///
    /// The script keeps its order, so a request that no node may get holds back the later ones. A check fails if no run
    /// sends some request of the script. A wrong filter hides runs, so every result says that there is one.
    pub fn asking(
        mut self,
        allows: impl Fn(&World<M, G>, NodeId, &M::Request) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.readers.filter = Some(Arc::new(allows));
        self
    }

    /// Whether the node `id` may get `request` now. The filter sees only nodes that are up, and whose role gets requests.
    #[inline]
    pub(crate) fn may_get(&self, world: &World<M, G>, id: NodeId, request: &M::Request) -> bool {
        self.role_of(id).is_asked
            && world.is_up(id)
            && self.readers.filter.as_ref().is_none_or(|allows| allows(world, id, request))
    }

    /// Each request that a client may send now, with each node that may get it.
    pub(crate) fn allowed_requests(&self, world: &World<M, G>) -> Vec<(NodeId, M::Request)> {
        let mut allowed = Vec::new();
        for request in self.asks(world).1 {
            let receivers = self.ids().filter(|id| self.may_get(world, *id, &request));
            allowed.extend(receivers.map(|id| (id, request.clone())));
        }
        allowed
    }
}
