//! The bounds within which the model is searched.

use super::Tree;
use crate::Scope;

/// Every scope, the smallest first.
pub fn all() -> Vec<Scope<Tree>> {
    vec![Scope {
        name: "writes",
        says: "every sequence of up to 6 writes by 2 sessions, with up to 14 choices at each step",
        model: Tree::new(MAX_WRITES),
        depth: None,
        expect: Vec::new(),
    }]
}

/// The maximum number of writes in one run.
pub const MAX_WRITES: u64 = 6;
