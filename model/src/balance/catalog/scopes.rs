//! The bounds within which the model and the production code are searched.

use super::Catalog;
use crate::Scope;
use quorate_spec::Tier;

/// Every scope, with its tier.
pub fn tiered() -> Vec<(Tier, Scope<Catalog>)> {
    let scope = |name, says, model| Scope { name, says, model, depth: None, expect: Vec::new() };

    let pairs = Catalog { longest: 1, has_pairs: true, planted: None };
    let sequences = |longest| Catalog { longest, has_pairs: false, planted: None };
    let says = "every sequence of operations on two nodes, services, sessions and keys, with late expiries";
    vec![
        (Tier::Quick, scope("transactions", "every transaction of up to two operations", pairs)),
        (Tier::Quick, scope("two-of-each", says, sequences(2))),
        (Tier::Full, scope("two-of-each-long", says, sequences(3))),
    ]
}
