//! Planted defects. Each names the property that it violates, and the length of the shortest counterexample.

use super::Tree;
use crate::{Expectation, Scope};

/// A planted defect. The ids are those of the table in [`crate::lock`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// The sequence numbers of nodes wrap around. The model wraps at 2, which stands for 2,147,483,648.
    L07,
    /// A lock's token is its node's sequence number, which restarts when the parent is created again.
    L11,
    /// A write's session is checked when the write is sent, not when it takes effect.
    L13,
    /// Ending a session leaves one of its ephemeral nodes behind.
    L13Close,
    /// An expiry from an earlier term takes effect in a later one.
    L15Reign,
    /// An expiry takes effect although the session has written since the expiry was proposed.
    L15Touch,
    /// A container is removed although a child was created after the leader proposed the removal.
    Reap,
    /// In a refused transaction, the operations before the refused one take effect.
    Partial,
}

/// One defect, in the smallest scope that exposes it.
pub struct Planted {
    /// The defect's id, such as `L07`.
    pub id: &'static str,
    /// The id of the property that the planted defect must violate.
    pub property: &'static str,
    /// The scope, with the expected results of its properties.
    pub scope: Scope<Tree>,
}

/// Every planted variant, in order.
///
/// A pair such as `("LK-S9", 5)` is a claim that the defect violates, and the number of steps in its shortest
/// counterexample.
pub fn all() -> Vec<Planted> {
    vec![
        plant(
            "L07",
            Defect::L07,
            "sequence numbers wrap around, so a new node overtakes older ones",
            ("LK-S9", 5),
        ),
        plant("L11", Defect::L11, "a token is a count of children, not a log index", ("LK-S3", 1)),
        plant("L13", Defect::L13, "a node is created for a session that has ended", ("LK-S11", 2)),
        plant("L13-close", Defect::L13Close, "a node outlives its session", ("LK-S6", 3)),
        plant("L15-term", Defect::L15Reign, "a deposed leader expires a session", ("LK-S10", 1)),
        plant("L15-touch", Defect::L15Touch, "a session expires although it has just written", ("LK-S10", 2)),
        plant(
            "container-delete",
            Defect::Reap,
            "a container is deleted although it has a child",
            ("LK-S19", 3),
        ),
        plant("multi-partial", Defect::Partial, "a refused transaction partly takes effect", ("LK-S19", 2)),
    ]
}

/// The scope in which `defect` must violate `property`, with a shortest counterexample of `steps` steps.
/// `says` describes the defect.
fn plant(
    id: &'static str,
    defect: Defect,
    says: &'static str,
    (property, steps): (&'static str, u32),
) -> Planted {
    let model = Tree { planted: Some(defect), ..Tree::new(steps.into()) };
    let expect = vec![(property, Expectation::Violated { steps })];
    Planted { id, property, scope: Scope { name: id, says, model, depth: Some(steps), expect } }
}
