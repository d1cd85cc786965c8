//! The bounds within which the model is searched.

use super::Registry;
use crate::Scope;

/// The maximum number of requests in one run: first for the scope with one instance, then for that with two.
pub const MAX_REQUESTS: [u64; 2] = [7, 4];

/// Every scope. `Registry::new` takes the numbers of instances and of requests.
pub fn all() -> Vec<Scope<Registry>> {
    let scope = |name, says, model| Scope { name, says, model, depth: None, expect: Vec::new() };
    vec![
        scope(
            "one-instance",
            "every sequence of requests about one instance",
            Registry::new(1, MAX_REQUESTS[0]),
        ),
        scope(
            "two-instances",
            "every sequence of requests about two instances",
            Registry::new(2, MAX_REQUESTS[1]),
        ),
    ]
}

#[doc(hidden)]
pub use crate::renamed::balance_registry_scopes::*;
