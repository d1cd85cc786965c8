//! Variants known to be wrong, each with the property that catches it and the steps of the shortest run.

use super::Tree;
use crate::{Expectation, Scope};

/// A rule broken on purpose. The ids are those of the table in [`crate::lock`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// The numbers of sequential nodes wrap, after 2 instead of after 2,147,483,648.
    L07,
    /// The token of a lock is the number of its node below the parent, which begins again with a new parent.
    L11,
    /// Whether the session is open is tested when a write is sent, not when it takes effect.
    L13,
    /// The end of a session misses one of its nodes.
    L13Close,
    /// An expiry of an earlier reign takes effect in a later one.
    L15Reign,
    /// An expiry takes effect although the session has written since.
    L15Touch,
    /// A container is removed although a child was created since the leader looked.
    Reap,
    /// Of several operations, those before the refused one take effect.
    Partial,
}

/// One defect in the smallest scope in which it shows.
pub struct Planted {
    /// The defect's id: `L07`.
    pub id: &'static str,
    /// The property that must catch it.
    pub property: &'static str,
    /// The scope, with what is expected of its properties.
    pub scope: Scope<Tree>,
}

/// Every planted variant, in order.
pub fn all() -> Vec<Planted> {
    vec![
        plant("L07", Defect::L07, "numbers wrap, and a newcomer overtakes", ("LK-S9", 5)),
        plant("L11", Defect::L11, "a token is smaller than one before", ("LK-S3", 1)),
        plant("L13", Defect::L13, "a node is created for a session that has ended", ("LK-S11", 2)),
        plant("L13-close", Defect::L13Close, "a node outlives its session", ("LK-S6", 3)),
        plant("L15-term", Defect::L15Reign, "a deposed leader expires a session", ("LK-S10", 1)),
        plant("L15-touch", Defect::L15Touch, "a session expires that has just written", ("LK-S10", 2)),
        plant("container-delete", Defect::Reap, "a container goes, and its child stays", ("LK-S19", 3)),
        plant("multi-partial", Defect::Partial, "half of several operations take effect", ("LK-S19", 2)),
    ]
}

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
