//! The bounds in which the model is searched.

use super::Sessions;
use crate::Scope;

/// Every scope.
pub fn all() -> Vec<Scope<Sessions>> {
    vec![Scope {
        name: "terms",
        says: "a session, two reigns of two servers, a write, and five ticks of each clock",
        model: Sessions::new(),
        depth: None,
        expect: Vec::new(),
    }]
}
