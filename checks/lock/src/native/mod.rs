//! Checks of the native locks, which are acquired in one round trip. The search covers every short sequence
//! of requests.
//!
//! | file | what it holds |
//! |---|---|
//! | `scopes.rs` | the requests on offer |
//! | `property.rs` | the claims in addition to those of the specification |
//! | `planted.rs` | known defects |

pub mod planted;
pub mod property;
pub mod scopes;

use super::{
    PROTOCOL,
    refine::native::{Refining, refining},
};
use quorate::spec::Tier;
use quorate::{check::Search, engine::Stop, judge::Expect, registry::Registry, trace::Form};
use quorate_core::lock::Service;

/// Sequences of requests to the service.
pub type Sequences = quorate::replicated::Sequences<Service>;

/// The maximum number of requests in one run of the quick tier (`check --quick`).
const QUICK_REQUESTS: u64 = 4;

/// Registers the exhaustive searches and the planted defects of the native locks.
#[inline]
pub fn register(registry: &mut Registry) {
    let says = "the native locks refine their model, in every sequence of requests of 3 clients";
    registry.add(
        search(scopes::requests(scopes::MAX_REQUESTS), "requests", says)
            .kind("refinement")
            .in_tier(Tier::Full),
    );
    let says = "the native locks refine their model, in every short sequence of requests of 3 clients";
    registry.add(search(scopes::requests(QUICK_REQUESTS), "few-requests", says).kind("refinement"));
    for planted in planted::all() {
        let scope = Sequences { apply: Some(planted.apply), ..scopes::requests(planted.steps.into()) };
        let search = search(scope, planted.id, planted.says).planted(planted.id).only(&["refines"]);
        let search = search.planted_at(planted::FILE, &format!("fn {}(", planted.function));
        let expect = Expect::Violated { steps: Some(planted.steps) };
        registry.add(search.stop(Stop::FirstViolation).expect("refines", expect));
    }
}

#[inline]
fn search(sequences: Sequences, name: &str, says: &str) -> Search<Refining> {
    let longest = sequences.longest;
    Search::new(PROTOCOL, "locks", refining(sequences), Form::serde().beside_specification())
        .scope(name, says)
        .bound("requests", longest)
        .bound("clients", scopes::CLIENTS)
}
