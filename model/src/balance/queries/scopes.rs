//! The bounds within which the model is searched. Disconnections and snapshots are unbounded.

use super::Queries;
use crate::Scope;

/// Every scope. `Queries::new` takes the numbers of watchers and of log entries.
pub fn all() -> Vec<Scope<Queries>> {
    let scope = |name, says, model| Scope { name, says, model, depth: None, expect: Vec::new() };
    vec![
        scope("one-watcher", "a watcher moves between two replicas", Queries::new(1, 5)),
        scope("one-list", "two watchers wait for the same list", Queries::new(2, 3)),
        scope("two-lists", "two watchers wait for a list each", Queries { lists: 2, ..Queries::new(2, 2) }),
    ]
}
