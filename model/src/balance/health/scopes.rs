//! The bounds within which the model is searched.

use super::Check;
use crate::Scope;

/// Every scope.
pub fn all() -> Vec<Scope<Check>> {
    let scope = |name, says, model| Scope { name, says, model, depth: None, expect: Vec::new() };
    vec![
        scope("probes", "six probes of an instance that is registered twice", Check::probing()),
        scope(
            "reports",
            "a TTL check: the instance reports its status, or misses its deadline",
            Check::reporting(),
        ),
    ]
}
