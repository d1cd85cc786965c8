//! A world as traces and messages show it.
//!
//! The state of a followed model is the field `ghost`, unless the scope has a ghost of its own. It is then `model`.

use super::follower::Follower;
use crate::engine::signals::expansion::Expansion;
use crate::world::{Clocks, Connections, Links, Network, Node, Partition, RemainingBudgets, Shared, World};
use quorate_machine::Machine;
use serde::{Serialize, Serializer};
use std::fmt::{self, Debug};

#[derive(Serialize)]
#[serde(rename = "World", bound = "M: Serialize, G: Serialize")]
struct Written<'w, M: Machine, G> {
    nodes: &'w Vec<Shared<Node<M>>>,
    network: &'w Network<M>,
    #[serde(skip_serializing_if = "Partition::is_none")]
    split: Partition,
    #[serde(skip_serializing_if = "Links::is_none")]
    down: Links,
    #[serde(skip_serializing_if = "Option::is_none")]
    connections: Option<&'w Connections<M>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    clocks: Option<&'w Clocks<M::TimerKind>>,
    left: &'w RemainingBudgets,
    ghost: History<'w, M, G>,
    #[serde(skip_serializing_if = "Option::is_none")]
    model: Option<&'w Follower<M>>,
}

#[derive(Serialize)]
#[serde(untagged, bound = "G: Serialize")]
enum History<'w, M: Machine, G> {
    Ghost(&'w G),
    Model(&'w Follower<M>),
}

impl<M: Machine, G> World<M, G> {
    fn written(&self) -> Written<'_, M, G> {
        self.network.mark_read_if_probe();
        // While a search expands a state, only user code prints worlds.
        if Expansion::is_active() {
            self.network.mark_read();
        }

        let (ghost, model) = match self.follower.as_deref() {
            Some(follower) if size_of::<G>() == 0 => (History::Model(follower), None),
            follower => (History::Ghost(&*self.ghost), follower),
        };

        Written {
            nodes: &self.nodes,
            network: &self.network,
            split: self.split(),
            down: self.down(),
            connections: self.connections.as_deref(),
            clocks: self.clocks.as_deref(),
            left: &self.left,
            ghost,
            model,
        }
    }
}

impl<M: Machine + Serialize, G: Serialize> Serialize for World<M, G> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.written().serialize(serializer)
    }
}

impl<M: Machine + Debug, G: Debug> Debug for World<M, G> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Written { nodes, network, split, down, connections, clocks, left, ghost, model } = self.written();
        let mut fields = f.debug_struct("World");
        fields.field("nodes", nodes).field("network", network).field("split", &split).field("down", &down);
        fields.field("connections", &connections).field("clocks", &clocks).field("left", &left);

        match ghost {
            History::Ghost(ghost) => fields.field("ghost", ghost),
            History::Model(model) => fields.field("ghost", model),
        };
        if let Some(model) = model {
            fields.field("model", model);
        }
        fields.finish()
    }
}
