//! Checks of blocking queries. Servers run the registry and the key-value store on an agreed log, and clients
//! watch them over connections that may be cut.
//!
//! | file | what it holds |
//! |---|---|
//! | `machine.rs` | the servers, and the production client `watch` |
//! | `history.rs` | the log, and every answer that each query has had |
//! | `ages.rs` | the freshness of answers |
//! | `property.rs` | the claims |
//! | `routing.rs` | a balancer that follows the registry |
//! | `refine.rs` | the mapping to the model `queries` |
//! | `scopes.rs` | the bounds |
//! | `planted.rs` | known defects |
//! | `diagram.rs` | what each client knows and when, for the explorer |
//!
//! The queue of waiting clients has no test under loom. It belongs to a machine that takes one input at a time, so no two threads
//! share it. A cancellation is one of these inputs, and the scope `cancelled` has it at every point between the others.

pub mod ages;
pub mod diagram;
pub mod history;
pub mod machine;
pub mod planted;
pub mod property;
pub mod refine;
pub mod routing;
pub mod scopes;

use crate::PROTOCOL;
use planted::Defect;
use quorate::{
    engine::Limits,
    registry::{Expect, Registry, Search},
    trace::Form,
};
use refine::{Refining, refining};
use scopes::InScope;

/// Registers the exhaustive searches and the planted defects of blocking queries.
#[inline]
pub fn register(registry: &mut Registry) {
    for (tier, (scope, says)) in scopes::tiered() {
        registry.add(search(scope, says).kind("refinement").in_tier(tier));
    }
    for (defect, scope, name, says, (property, steps)) in known() {
        let mut scope = InScope { name, ..scope };
        scope.config.server.defect = Some(defect);
        let search = search(scope, says).planted(name).only(&[property]);
        let expect = Expect::Violated { steps: Some(steps) };
        // Do not stop at the first violation: `refines` may fail before `property` does. Search one step
        // deeper than the counterexample, to recognise that a run has ended.
        let limits = Limits { depth: Some(steps + 1), ..Limits::default() };
        registry.add(search.limits(limits).expect(property, expect));
    }
}

/// A planted defect: the defect, the scope that catches it, its name, its description, and the violated
/// property with the length of the shortest counterexample.
pub type Known = (Defect, InScope, &'static str, &'static str, (&'static str, u32));

/// Every planted defect.
#[inline]
pub fn known() -> Vec<Known> {
    let blind = "a server that catches up by snapshot does not wake the queries whose answers changed";
    let lost = "a waiting client is not woken by a change";
    let back = "a server that lags sends a client an older list than the client already has";
    let index = "an answer carries the index of the last log entry, although that entry changed another list";
    let stalled = "a server stops applying the log";
    let diverging = "a server ignores removals, so that its state differs from that of the others";
    let careless = "a server that lags answers a consistent query from its stale state";
    let bound = "a server that lags ignores the client's maximum age";
    let boasting = "a server that lags reports the age of its answer as 0";
    vec![
        (Defect::BlindJump, scopes::jump(), "blind-wait", blind, ("RB-L5", 10)),
        (Defect::LostWake, scopes::churn(), "lost-wake", lost, ("RB-L5", 11)),
        (Defect::Backwards, scopes::moved(), "backwards", back, ("RB-S17-watch", 6)),
        (Defect::WrongIndex, scopes::churn(), "wrong-index", index, ("RB-S18-watch", 4)),
        (Defect::Stalled, scopes::churn(), "stalled", stalled, ("RB-L3", 7)),
        (Defect::Diverging, scopes::churn(), "diverging", diverging, ("RB-L3-state", 5)),
        (Defect::Careless, scopes::consistent(), "careless", careless, ("RB-fresh", 9)),
        (Defect::Careless, scopes::aged(), "careless-age", bound, ("RB-fresh", 10)),
        (Defect::Boasting, scopes::aged(), "boasting", boasting, ("RB-age", 10)),
    ]
}

#[inline]
fn search(scope: InScope, says: &str) -> Search<Refining> {
    let (name, bounds) = (scope.name, scope.to_string());
    let form = Form::<Refining>::serde().beside_specification();
    let form =
        form.marked(|model, before, event, after| diagram::marks(model.concrete(), before, event, after));
    Search::new(PROTOCOL, "queries", refining(scope), form).scope(name, says).bound("scope", bounds)
}

#[doc(hidden)]
pub use crate::renamed::queries::*;
