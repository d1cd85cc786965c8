//! The bounds within which the model and the production code are searched.

use super::Catalog;
use crate::Scope;
use quorate_spec::Tier;

/// Every scope, with its tier.
pub fn tiered() -> Vec<(Tier, Scope<Catalog>)> {
    let scope = |name, says, longest, has_pairs| Scope {
        name,
        says,
        model: Catalog::new(longest, has_pairs, None),
        depth: None,
        expect: Vec::new(),
    };

    let says = "every sequence of operations on two nodes, services, sessions and keys, with late expiries";
    vec![
        (Tier::Quick, scope("transactions", "every transaction of up to two operations", 1, true)),
        (Tier::Quick, scope("two-of-each", says, 2, false)),
        (Tier::Full, scope("two-of-each-long", says, 3, false)),
    ]
}
