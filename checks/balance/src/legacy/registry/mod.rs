//! Checks of the service registry. The search covers every short sequence of requests.
//!
//! | file | what it holds |
//! |---|---|
//! | `refine.rs` | the mapping to the model `registry` |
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

/// Sequences of requests to the registry.
pub type Sequences = quorate::replicated::Sequences<quorate_core::balance::registry::Registry>;

/// Registers the exhaustive searches and the planted defects of the service registry.
#[inline]
pub fn register(registry: &mut Registry) {
    for (name, instances, says) in [
        (
            "one-instance",
            1,
            "the registry refines its model, in every sequence of requests about one instance",
        ),
        (
            "two-instances",
            2,
            "the registry refines its model, in every sequence of requests about two instances",
        ),
    ] {
        let longest = scopes::MAX_REQUESTS[instances - 1];
        registry.add(search(instances, scopes::requests(instances, longest), name, says).kind("refinement"));
    }
    for planted in planted::all() {
        let scope = Sequences { apply: Some(planted.apply), ..scopes::requests(1, planted.steps.into()) };
        let search = search(1, scope, planted.id, planted.says).planted(planted.id).only(&["refines"]);
        let expect = Expect::Violated { steps: Some(planted.steps) };
        registry.add(search.stop(Stop::FirstViolation).expect("refines", expect));
    }
}

#[inline]
fn search(instances: usize, sequences: Sequences, name: &str, says: &str) -> Search<Refining> {
    let longest = sequences.longest;
    let refining = refining(instances as u8, sequences);
    Search::new(PROTOCOL, "instances", refining, Form::serde().beside_specification())
        .scope(name, says)
        .bound("requests", longest)
        .bound("instances", instances as u64)
}
