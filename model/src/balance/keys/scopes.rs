//! The bounds within which the model is searched.

use super::Keys;
use crate::Scope;

/// The maximum number of requests in one run.
pub const MAX_REQUESTS: u64 = 7;

/// Every scope.
pub fn all() -> Vec<Scope<Keys>> {
    let says = "every sequence of requests of three sessions that compete for one key";
    vec![Scope { name: "one-key", says, model: Keys::new(3, MAX_REQUESTS), depth: None, expect: Vec::new() }]
}

#[doc(hidden)]
pub use crate::renamed::balance_keys_scopes::*;
