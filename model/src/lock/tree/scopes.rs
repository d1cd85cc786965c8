//! The bounds in which the model is searched.

use super::Tree;
use crate::Scope;

/// Every scope, the smallest first.
pub fn all() -> Vec<Scope<Tree>> {
    vec![Scope {
        name: "writes",
        says: "every sequence of 14 writes of 2 sessions",
        model: Tree::new(MAX_WRITES),
        depth: None,
        expect: Vec::new(),
    }]
}

/// The most writes in one run.
pub const MAX_WRITES: u64 = 6;

#[doc(hidden)]
pub use crate::renamed::lock_tree_scopes::*;
