//! Permutations of node ids, and the trait for machines that support them.

use quorate_machine::{Machine, NodeId};

/// A permutation of the ids of a world's nodes.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Renaming(Vec<NodeId>);

impl Renaming {
    /// The new id of a node. An id outside the world is returned unchanged.
    pub fn of(&self, id: NodeId) -> NodeId {
        self.0.get(usize::from(id.0)).copied().unwrap_or(id)
    }

    /// The identity permutation of `nodes` nodes.
    pub(crate) fn identity(nodes: u16) -> Renaming {
        Renaming((0..nodes).map(NodeId).collect())
    }

    /// This permutation, with the images of the two nodes exchanged.
    pub(crate) fn swapped(&self, one: NodeId, other: NodeId) -> Renaming {
        let mut ids = self.0.clone();
        ids.swap(one.0.into(), other.0.into());
        Renaming(ids)
    }

    /// Every pair of (old id, new id).
    pub(crate) fn pairs(&self) -> impl Iterator<Item = (NodeId, NodeId)> {
        (0..).map(NodeId).zip(self.0.iter().copied())
    }
}

/// A machine that supports symmetry reduction: nodes with the same role are interchangeable, so a search needs
/// only one state of each symmetry class.
///
/// Mark the role with [`Role::symmetric`](crate::world::Role::symmetric), and rename every [`NodeId`] that the machine keeps or sends. The world
/// renames its own parts, such as the sender and the receiver of a message. A ghost that keeps ids has
/// [`Ghost::rename`](crate::world::Ghost::rename).
///
/// ```
/// use quorate::engine::Symmetry;
/// use quorate::prelude::*;
/// use quorate::world::{Renaming, Symmetric};
///
/// const SERVER: NodeId = NodeId(0);
///
/// /// Each client requests a prize, and the server gives it to the first one.
/// #[derive(Clone, PartialEq, Eq, Hash, Debug, serde::Serialize)]
/// enum Party { Server { winner: Option<NodeId> }, Client { has_won: bool } }
///
/// impl Machine for Party {
///     type Config = ();
///     type Message = ();
///     type Write = ();
///     type Durable = ();
///     type Request = ();
///     type Response = ();
///     type Notice = ();
///     type TimerKind = ();
///
///     fn recover((): &(), id: NodeId, (): &()) -> Self {
///         if id == SERVER { Party::Server { winner: None } } else { Party::Client { has_won: false } }
///     }
///
///     fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
///         match (self, input) {
///             (Party::Client { .. }, Input::Start) => effects.send(SERVER, ()),
///             (Party::Client { has_won }, Input::Message { .. }) => *has_won = true,
///             (Party::Server { winner: winner @ None }, Input::Message { from, .. }) => {
///                 *winner = Some(from);
///                 effects.send(from, ());
///             }
///             _ => {}
///         }
///     }
///
///     fn persist((): &mut (), (): &()) {}
/// }
///
/// impl Symmetric for Party {
///     fn rename(&mut self, ids: &Renaming) {
///         if let Party::Server { winner: Some(winner) } = self {
///             *winner = ids.of(*winner);
///         }
///     }
/// }
///
/// let roles = |(): &(), id| if id == SERVER { Role::SERVER } else { Role::CLIENT.symmetric() };
/// let scope = Scope { reduced: false, ..World::of::<Party>(6).roles(roles).lossy(0, 0) };
/// let world = scope.claim(|claims| {
///     claims.always("one", "at most one client wins", |_, world| {
///         (1..6).filter(|id| world.machine(NodeId(*id)) == Some(&Party::Client { has_won: true })).count() <= 1
///     });
/// });
/// let search = Search::new("prize", "server", world, Form::serde()).symmetric(Symmetry::of_roles());
/// assert_eq!(quorate::test::check(search).results[0].unique_states, 11); // of 161
/// ```
///
/// The search compares each class with up to 23 of its other members, and fails if their successors
/// or the value of a claim differ. That finds a forgotten id, a machine that prefers the lowest id, and a claim about one particular node.
/// Ids in timer kinds and in requests are not renamed, so they usually fail the comparison, too. A class of more than 24 members is
/// compared only in part, so an asymmetry that involves several particular nodes can be missed there.
///
/// The comparison takes as long as a search of those members. So the reduction always saves memory, and saves time from five
/// interchangeable nodes on. Source: Ip and Dill, *Better Verification Through Symmetry* (1996).
pub trait Symmetric: Machine {
    /// Renames the nodes in the machine's memory, its own id included.
    fn rename(&mut self, ids: &Renaming);

    /// Renames the nodes in a message, such as the client of a [`Connection`](quorate_machine::Connection).
    fn rename_message(_message: &mut Self::Message, _ids: &Renaming) {}

    /// Renames the nodes in a write.
    fn rename_write(_write: &mut Self::Write, _ids: &Renaming) {}

    /// Renames the nodes in the contents of a disk.
    fn rename_durable(_durable: &mut Self::Durable, _ids: &Renaming) {}

    /// Renames the nodes in a response.
    fn rename_response(_response: &mut Self::Response, _ids: &Renaming) {}

    /// Renames the nodes in a notice.
    fn rename_notice(_notice: &mut Self::Notice, _ids: &Renaming) {}
}
