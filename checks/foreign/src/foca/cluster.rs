//! The settings and budgets of a cluster, and the view of its state that claims read.

use super::server::NodeView;
use crate::shared::{Envelope, InputHash, Weights};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Sender and receiver.
pub type Link = (u8, u8);

/// An event of the cluster.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Event {
    /// A node receives the oldest packet on a link. The string is the packet's message name.
    Deliver(Link, String),
    /// A node receives the oldest packet, which also stays on the link.
    Duplicate(Link, String),
    /// The oldest packet is lost.
    Lose(Link, String),
    /// A node announces itself to another, in order to join.
    Announce(u8, u8),
    /// A node's next timer fires.
    Fire(u8),
    /// A node leaves the cluster.
    Leave(u8),
    /// A node restarts with a new identity.
    Restart(u8),
}

/// How many events of each kind are allowed, or remain.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct Budgets {
    /// Announcements.
    pub announces: u16,
    /// Timers that fire.
    pub timers: u16,
    /// Lost packets.
    pub losses: u16,
    /// Duplicated packets.
    pub duplicates: u16,
    /// Nodes that leave.
    pub leaves: u16,
    /// Nodes that restart.
    pub restarts: u16,
}

/// The configuration of a foca cluster.
#[derive(Clone, Debug)]
pub struct Cluster {
    /// The number of nodes.
    pub nodes: u8,
    /// Whether the nodes use foca's extensions of SWIM.
    pub extended: bool,
    /// The budgets of events.
    pub budgets: Budgets,
    /// The weights of events in random runs.
    pub weights: Weights,
}

/// A node as it appears in a trace.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Shown {
    /// Its visible state.
    #[serde(flatten)]
    pub node: NodeView,
    /// The hash of its inputs, which identifies its whole state.
    pub input_hash: InputHash,
}

/// The projection of the system.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct View {
    /// The nodes, in order of id, starting at 1.
    pub nodes: Vec<Shown>,
    /// The packets in flight, oldest first.
    pub links: BTreeMap<Link, Vec<Envelope<Vec<u8>>>>,
    /// The remaining budgets.
    pub left: Budgets,
}
