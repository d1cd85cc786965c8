//! Planted defects. Each names the property that it violates, and the length of the shortest counterexample.

use super::Recipe;
use crate::{Expectation, Scope};

/// A planted defect. The ids are those of the table in [`crate::lock`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// A client whose predecessor is deleted takes the lock without listing the queue again. The predecessor
    /// may have been a waiter, not the holder.
    L01,
    /// A client that got no reply creates another node.
    L03,
    /// A client that got no reply looks for its node at a lagging server, misses it, and creates a second
    /// node.
    L03Sync,
    /// A client considers the lock released although the deletion of its node failed, so the node remains.
    L05,
    /// A client takes the lock because no lower node exists, although its own node has been deleted.
    L09,
    /// The token is a counter that wraps around.
    L11,
    /// The client library silently replaces a session that has ended with a new one.
    L17,
    /// A client that connects to another server does not register its watches there.
    L19,
    /// A lagging server accepts a client that has already seen a later state.
    Behind,
    /// The guarded resource accepts any token.
    Unfenced,
}

// The steps use these names, which say what each defect does.
impl Defect {
    pub(super) const HOLDS_WITHOUT_LISTING: Defect = Defect::L01;
    pub(super) const CREATES_SECOND_NODE: Defect = Defect::L03;
    pub(super) const LOOKS_WITHOUT_SYNC: Defect = Defect::L03Sync;
    pub(super) const RELEASE_LEAVES_NODE: Defect = Defect::L05;
    pub(super) const HOLDS_WITHOUT_NODE: Defect = Defect::L09;
    pub(super) const TOKEN_WRAPS_AROUND: Defect = Defect::L11;
    pub(super) const HIDES_EXPIRY: Defect = Defect::L17;
    pub(super) const MOVE_LOSES_WATCH: Defect = Defect::L19;
    pub(super) const MOVES_TO_LAGGING_SERVER: Defect = Defect::Behind;
    pub(super) const ACCEPTS_ANY_TOKEN: Defect = Defect::Unfenced;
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
            "L01",
            Defect::L01,
            "a client takes the lock without listing the queue again",
            expiry(3),
            ("LK-S1", 7),
        ),
        plant("L03", Defect::L03, "a lost reply leaves an orphan node", loss.clone(), ("LK-S7", 3)),
        plant(
            "L03-sync",
            Defect::L03Sync,
            "a server that lags does not show the client's node",
            Recipe { moves: 1, servers: 2, ..loss },
            ("LK-S7", 4),
        ),
        plant(
            "L05",
            Defect::L05,
            "a client releases the lock, but its node is not deleted",
            Recipe::new(2),
            ("LK-S7", 3),
        ),
        plant("L09", Defect::L09, "a session that has ended gets the lock", expiry(2), ("LK-S4", 3)),
        plant("L11", Defect::L11, "a later token is not greater", Recipe::new(2), ("LK-S3", 5)),
        plant(
            "L17",
            Defect::L17,
            "a client never learns that its session has ended",
            expiry(2),
            ("LK-S12", 4),
        ),
        plant(
            "L19",
            Defect::L19,
            "a watch is lost when its client changes servers",
            moving.clone(),
            ("LK-L1", 9),
        ),
        plant(
            "L19-behind",
            Defect::Behind,
            "a client connects to a server that is behind what it has seen",
            moving,
            ("LK-S17", 3),
        ),
        plant(
            "unfenced",
            Defect::Unfenced,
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
    id: &'static str,
    defect: Defect,
    says: &'static str,
    model: Recipe,
    (property, steps): (&'static str, u32),
) -> Planted {
    let model = Recipe { planted: Some(defect), ..model };
    let expect = vec![(property, Expectation::Violated { steps })];
    Planted { id, property, scope: Scope { name: id, says, model, depth: Some(steps + 1), expect } }
}
