//! The bounds within which the model is searched.

use super::Agreed;
use crate::{Expectation, Scope};

/// Every scope, the smallest first.
///
/// A pair such as `("PX-R6", 3)` is a `sometimes` claim that the search must reach, and the number of steps
/// in its shortest witness.
pub fn all() -> Vec<Scope<Agreed>> {
    vec![
        scope(
            "reads",
            "2 servers, one command that may be retried, and one read; one server may crash",
            Agreed { restarts: 1, ..Agreed::reading() },
            &[("PX-R6", 3), ("PX-R8", 6)],
        ),
        scope(
            "evictions",
            "2 servers, 2 clients with one command each; one client may be evicted",
            Agreed { evictions: 1, ..Agreed::new() },
            &[("PX-R6", 2), ("PX-R8", 6), ("PX-R9", 5)],
        ),
    ]
}

/// An exhaustive search of `model`, which `says` describes. `reached` lists `sometimes` claims, each with the
/// number of steps in its shortest witness.
fn scope(
    name: &'static str,
    says: &'static str,
    model: Agreed,
    reached: &[(&'static str, u32)],
) -> Scope<Agreed> {
    let expect = reached.iter().map(|(claim, steps)| (*claim, Expectation::Reached { steps: *steps }));
    Scope { name, says, model, depth: None, expect: expect.collect() }
}
