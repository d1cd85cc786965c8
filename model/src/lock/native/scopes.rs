//! The bounds within which the model is searched.

use super::Native;
use crate::Scope;

/// The maximum number of requests in one run.
pub const MAX_REQUESTS: u64 = 7;

/// Every scope.
pub fn all() -> Vec<Scope<Native>> {
    vec![Scope {
        name: "requests",
        says: "every sequence of requests of 3 clients to a lock with capacity 2",
        model: Native::new(MAX_REQUESTS),
        depth: None,
        expect: Vec::new(),
    }]
}
