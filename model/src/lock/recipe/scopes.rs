//! The bounds within which the model is searched.

use super::Recipe;
use crate::{Expectation, Scope};

/// Every scope, the smallest first. `reached(n)` expects a shortest witness of `n` steps for a `sometimes`
/// claim.
pub fn all() -> Vec<Scope<Recipe>> {
    let reached = |steps| Expectation::Reached { steps };
    vec![
        scope(
            "expiry-3",
            "3 clients; one session may expire",
            Recipe { expiries: 1, ..Recipe::new(3) },
            &[("two-believers", reached(5)), ("LK-R1", reached(5))],
        ),
        scope(
            "failover-3",
            "3 clients, and a leader that may fail",
            Recipe { failovers: 1, servers: 2, ..Recipe::new(3) },
            &[],
        ),
        scope(
            "lost-2",
            "2 clients, and a reply that may be lost",
            Recipe { losses: 1, ..Recipe::new(2) },
            &[],
        ),
        scope(
            "observer-2",
            "2 clients; one may move to a lagging server",
            Recipe { moves: 1, servers: 2, ..Recipe::new(2) },
            &[],
        ),
        scope(
            "all-2",
            "2 clients, with one expiry, one lost reply, one server change and one failover",
            Recipe { expiries: 1, losses: 1, moves: 1, failovers: 1, servers: 2, ..Recipe::new(2) },
            &[],
        ),
    ]
}

/// A larger scope: three clients, with one fault of each kind.
pub fn deep() -> Scope<Recipe> {
    let model = Recipe { expiries: 1, losses: 1, moves: 1, failovers: 1, servers: 2, ..Recipe::new(3) };
    scope(
        "all-3",
        "3 clients, with one expiry, one lost reply, one server change and one failover",
        model,
        &[],
    )
}

/// An exhaustive search of `model`, which `says` describes.
fn scope(
    name: &'static str,
    says: &'static str,
    model: Recipe,
    expect: &[(&'static str, Expectation)],
) -> Scope<Recipe> {
    Scope { name, says, model, depth: None, expect: expect.to_vec() }
}
