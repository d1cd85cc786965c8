//! The role of a node in its world: a replica, a server, a client.

/// The role of a node, and the faults that may happen to it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Role {
    /// Its name in pictures, where nodes of one role are numbered from 0: "client 0".
    pub name: &'static str,
    /// May the script, or [`Scope::clients`](super::Scope::clients), ask it for something?
    pub is_asked: bool,
    /// May it crash?
    pub crashes: bool,
    /// Does it come back after a crash?
    pub comes_back: bool,
    /// Is it interchangeable with the other nodes of this role? Only a search with
    /// [`Symmetry::of_roles`](crate::engine::Symmetry::of_roles) relies on that.
    pub is_symmetric: bool,
}

impl Role {
    /// One of several equals.
    pub const REPLICA: Role =
        Role { name: "replica", is_asked: true, crashes: true, comes_back: true, is_symmetric: false };

    /// A server of clients that are nodes of the world, too.
    pub const SERVER: Role = Role { name: "server", ..Role::REPLICA };

    /// A client that acts of its own accord. Its process does not come back: a new process is another client.
    pub const CLIENT: Role = Role { name: "client", is_asked: false, comes_back: false, ..Role::REPLICA };

    /// This role for nodes that are interchangeable: see [`Symmetric`](super::Symmetric).
    #[must_use]
    pub const fn symmetric(self) -> Role {
        Role { is_symmetric: true, ..self }
    }
}
