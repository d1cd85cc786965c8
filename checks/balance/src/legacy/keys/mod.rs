//! Checks of the key-value store, whose keys sessions can lock. The search covers every short sequence of
//! requests.
//!
//! | file | what it holds |
//! |---|---|
//! | `refine.rs` | the mapping to the model `keys` |
//! | `scopes.rs` | the requests on offer |
//! | `property.rs` | the claims in addition to those of the specification |
//! | `planted.rs` | known defects |

pub mod planted;
pub mod property;
pub mod refine;
pub mod scopes;

use crate::PROTOCOL;
use quorate::{
    engine::Stop,
    registry::{Expect, Registry, Search},
    trace::Form,
};
use refine::{Refining, refining};

/// Sequences of requests for keys.
pub type Sequences = quorate::replicated::Sequences<quorate_core::balance::keys::Keys>;

/// Registers the exhaustive search and the planted defects of the key-value store.
#[inline]
pub fn register(registry: &mut Registry) {
    let says = "keys and sessions refine their model, in every sequence of requests to one key";
    registry.add(search(scopes::requests(scopes::MAX_REQUESTS), "one-key", says).kind("refinement"));
    for planted in planted::all() {
        let scope = Sequences { apply: Some(planted.apply), ..scopes::requests(planted.steps.into()) };
        let search = search(scope, planted.id, planted.says).planted(planted.id).only(&["refines"]);
        let expect = Expect::Violated { steps: Some(planted.steps) };
        registry.add(search.stop(Stop::FirstViolation).expect("refines", expect));
    }
}

#[inline]
fn search(sequences: Sequences, name: &str, says: &str) -> Search<Refining> {
    let longest = sequences.longest;
    Search::new(PROTOCOL, "held keys", refining(sequences), Form::serde().beside_specification())
        .scope(name, says)
        .bound("requests", longest)
        .bound("sessions", scopes::SESSIONS)
}
