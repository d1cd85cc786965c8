//! The bounds within which the model is searched.

use super::Sessions;
use crate::Scope;

/// Every scope.
pub fn all() -> Vec<Scope<Sessions>> {
    vec![Scope {
        name: "terms",
        says: "1 session, 2 servers, 2 leader terms, 1 write, and 5 ticks of each clock",
        model: Sessions::new(),
        depth: None,
        expect: Vec::new(),
    }]
}
