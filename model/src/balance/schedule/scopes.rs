//! The bounds within which the model is searched.

use super::Schedule;
use crate::Scope;

/// Every scope.
pub fn all() -> Vec<Scope<Schedule>> {
    vec![Scope {
        name: "all-weights",
        says: "3 hosts, up or down, with every weight up to 5",
        model: Schedule::new(3, 5),
        depth: None,
        expect: Vec::new(),
    }]
}
