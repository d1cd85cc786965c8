//! The bounds within which the model is searched.

use super::Requests;
use crate::Scope;

/// Every scope. `Requests::new` takes the numbers of requests and of hosts.
pub fn all() -> Vec<Scope<Requests>> {
    let scope = |name, says, model| Scope { name, says, model, depth: None, expect: Vec::new() };
    let retries = Requests { tries: 3, burst: 3, ..Requests::new(1, 4) };
    vec![
        scope("retries", "one request is tried on up to three of four hosts", retries),
        scope(
            "budget",
            "the retry budget starts empty, and two requests add one retry between them",
            Requests { burst: 0, ..Requests::new(2, 2) },
        ),
    ]
}
