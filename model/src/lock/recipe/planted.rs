//! Planted defects: what each does to a step, the property that it violates, and the length of the shortest
//! counterexample.

use super::Recipe;
use super::state::{Member, Phase, Token};
use crate::guard::require;
use crate::{Expectation, Scope};

/// A planted defect.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// A client whose predecessor is deleted takes the lock without listing the queue again. The predecessor
    /// may have been a waiter, not the holder.
    HoldsWithoutListing,
    /// A client that got no reply creates another node.
    CreatesSecondNode,
    /// A client that got no reply looks for its node at a lagging server, misses it, and creates a second
    /// node.
    LooksWithoutSync,
    /// A client considers the lock released although the deletion of its node failed, so the node remains.
    ReleaseLeavesNode,
    /// A client takes the lock because no lower node exists, although its own node has been deleted.
    HoldsWithoutNode,
    /// The token is a counter that wraps around.
    TokenWrapsAround,
    /// The client library silently replaces a session that has ended with a new one.
    HidesExpiry,
    /// A client that connects to another server does not register its watches there.
    MoveLosesWatch,
    /// A lagging server accepts a client that has already seen a later state.
    MovesToLaggingServer,
    /// The guarded resource accepts any token.
    AcceptsAnyToken,
}

impl Defect {
    /// Its id in traces, and in the table in [`crate::lock`].
    pub fn id(self) -> &'static str {
        match self {
            Defect::HoldsWithoutListing => "L01",
            Defect::CreatesSecondNode => "L03",
            Defect::LooksWithoutSync => "L03-sync",
            Defect::ReleaseLeavesNode => "L05",
            Defect::HoldsWithoutNode => "L09",
            Defect::TokenWrapsAround => "L11",
            Defect::HidesExpiry => "L17",
            Defect::MoveLosesWatch => "L19",
            Defect::MovesToLaggingServer => "L19-behind",
            Defect::AcceptsAnyToken => "unfenced",
        }
    }
}

impl Recipe {
    /// A guard of a step, which is waived if that defect is planted.
    #[must_use]
    pub(super) fn require(&self, condition: bool, waived_by: Defect) -> Option<()> {
        require(condition || self.has(waived_by))
    }

    /// Whether this defect is planted.
    pub(super) fn has(&self, defect: Defect) -> bool {
        self.planted == Some(defect)
    }

    /// The fencing token of `node`, if the planted defect computes another.
    pub(super) fn planted_token(&self, node: Token) -> Option<Token> {
        self.has(Defect::TokenWrapsAround).then_some(Token(node.0 % 2))
    }

    /// Removes the watch of a client that has moved, if the planted defect does.
    pub(super) fn plant_in_move(&self, member: &mut Member) {
        if self.has(Defect::MoveLosesWatch)
            && let Phase::Waiting { node, .. } = member.phase
        {
            // Without a watch, the client waits forever: here for its own node, which no other client deletes.
            member.phase = Phase::Waiting { node, before: node };
        }
    }
}

/// One defect, in the smallest scope that exposes it.
pub struct Planted {
    /// The defect's id, such as `L01`.
    pub id: &'static str,
    /// The id of the property that the planted defect must violate.
    pub property: &'static str,
    /// The scope, with the expected results of its properties.
    pub scope: Scope<Recipe>,
}

/// Every planted variant, in order.
///
/// A pair such as `("LK-S1", 7)` is a claim that the defect violates, and the number of steps in its shortest
/// counterexample. `Recipe::new` takes the number of clients.
pub fn all() -> Vec<Planted> {
    let expiry = |clients| Recipe { expiries: 1, ..Recipe::new(clients) };
    let loss = Recipe { losses: 1, ..Recipe::new(2) };
    let moving = Recipe { moves: 1, servers: 2, ..Recipe::new(2) };
    vec![
        plant(
            Defect::HoldsWithoutListing,
            "a client takes the lock without listing the queue again",
            expiry(3),
            ("LK-S1", 7),
        ),
        plant(Defect::CreatesSecondNode, "a lost reply leaves an orphan node", loss.clone(), ("LK-S7", 3)),
        plant(
            Defect::LooksWithoutSync,
            "a server that lags does not show the client's node",
            Recipe { moves: 1, servers: 2, ..loss },
            ("LK-S7", 4),
        ),
        plant(
            Defect::ReleaseLeavesNode,
            "a client releases the lock, but its node is not deleted",
            Recipe::new(2),
            ("LK-S7", 3),
        ),
        plant(Defect::HoldsWithoutNode, "a session that has ended gets the lock", expiry(2), ("LK-S4", 3)),
        plant(Defect::TokenWrapsAround, "a later token is not greater", Recipe::new(2), ("LK-S3", 5)),
        plant(
            Defect::HidesExpiry,
            "a client never learns that its session has ended",
            expiry(2),
            ("LK-S12", 4),
        ),
        plant(
            Defect::MoveLosesWatch,
            "a watch is lost when its client changes servers",
            moving.clone(),
            ("LK-L1", 9),
        ),
        plant(
            Defect::MovesToLaggingServer,
            "a client connects to a server that is behind what it has seen",
            moving,
            ("LK-S17", 3),
        ),
        plant(
            Defect::AcceptsAnyToken,
            "the resource accepts a paused holder's late write",
            expiry(2),
            ("LK-S2", 7),
        ),
    ]
}

/// The scope in which `defect` must violate `property`, with a shortest counterexample of `steps` steps.
/// `says` describes the defect. The search goes one step deeper, so that it can tell that a state has no
/// successor.
fn plant(
    defect: Defect,
    says: &'static str,
    model: Recipe,
    (property, steps): (&'static str, u32),
) -> Planted {
    let id = defect.id();
    let model = Recipe { planted: Some(defect), ..model };
    let expect = vec![(property, Expectation::Violated { steps })];
    Planted { id, property, scope: Scope { name: id, says, model, depth: Some(steps + 1), expect } }
}
