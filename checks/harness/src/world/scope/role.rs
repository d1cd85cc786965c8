//! The role of a node in its world: a replica, a server, a client.

/// The role of a node, and the faults that may happen to it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Role {
    /// The name of the role in diagrams. Nodes of one role are numbered from 0: "client 0".
    pub name: &'static str,
    /// Whether the node receives requests, from the script or from [`Scope::clients`](crate::world::Scope::clients).
    pub is_asked: bool,
    /// Whether the node may crash.
    pub crashes: bool,
    /// Whether the node restarts after a crash.
    pub comes_back: bool,
    /// Whether the node is interchangeable with the other nodes of this role. Only a search with
    /// [`Symmetry::of_roles`](crate::engine::Symmetry::of_roles) relies on that.
    pub is_symmetric: bool,
}

impl Role {
    /// The default role: a peer that receives requests, may crash, and restarts.
    pub const REPLICA: Role =
        Role { name: "replica", is_asked: true, crashes: true, comes_back: true, is_symmetric: false };

    /// A server whose clients are also nodes of the world.
    pub const SERVER: Role = Role { name: "server", ..Role::REPLICA };

    /// A client that acts autonomously and receives no requests. It does not restart after a crash, because a
    /// restarted process would count as a new client.
    pub const CLIENT: Role = Role { name: "client", is_asked: false, comes_back: false, ..Role::REPLICA };

    /// Marks the nodes of this role as interchangeable: see [`Symmetric`](crate::world::Symmetric).
    #[must_use]
    pub const fn symmetric(self) -> Role {
        Role { is_symmetric: true, ..self }
    }
}
