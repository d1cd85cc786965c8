//! Checks that the production balancer refines the model `choose`, in that model's scopes.
//!
//! | file | what it holds |
//! |---|---|
//! | `system.rs` | the production snapshots, policies and counters, with concurrent requests |
//! | `decision.rs` | one decision of that system, a load at a time |
//! | `planted.rs` | known defects, injected by a wrapper of that system |
//! | `mapping.rs` | that system refines the model `choose` |
//! | `picker.rs` | the production `Picker` refines that model too, a call at a time |
//! | `handles.rs` | the publisher and a picker in every short sequence of calls, with claims of their own |
//! | `choice.rs` | what each policy promises about one of these picks |
//! | `proptest.rs` | the property test of picks |

mod choice;
mod decision;
pub mod handles;
pub mod mapping;
mod picker;
pub mod planted;
pub(crate) mod proptest;
pub mod system;

use crate::PROTOCOL;
use handles::Handles;
use mapping::{Refining, refining};
use quorate::{check::Search, engine::Stop, judge::Expect, registry::Registry, trace::Form};
use quorate_model::balance::choose::{self, Choose, Policy};
use quorate_spec::Spec;

/// Registers the exhaustive searches and the planted defects of the production balancer.
#[inline]
pub fn register(registry: &mut Registry) {
    register_picks(registry);
    for (name, policy) in handles::POLICIES {
        let search = Search::new(PROTOCOL, "handles", Handles(policy), Form::serde());
        let search = search.scope(name, "a publisher and a picker, in every short sequence of calls");
        registry.add(search.bound("scope", Handles(policy).bounds()));
    }
}

/// Registers only the refinements of `choose`, with their planted defects.
#[inline]
pub fn register_picks(registry: &mut Registry) {
    for (tier, scope) in choose::scopes::tiered() {
        registry.add(search(scope.model, None, scope.name, scope.says).kind("refinement").in_tier(tier));
    }
    for planted in planted::all() {
        let search = search(planted.scope, Some(planted.defect), planted.id, planted.says);
        let expect = Expect::Violated { steps: Some(planted.steps) };
        let search =
            search.planted(planted.id).planted_at(system::FILE, &format!("Defect::{:?}", planted.defect));
        let search = search.only(&["refines"]).expect("refines", expect);
        registry.add(search.stop(Stop::FirstViolation));
    }
    register_picker(registry);
}

#[inline]
fn register_picker(registry: &mut Registry) {
    let says =
        "a picker and its publisher, in every order of three picks, their ends and two changes of health";
    let scopes = [
        ("picker-two-choices", Choose { threshold: 60, ..Choose::new(Policy::TwoChoices, &[1, 2], 3) }),
        (
            "picker-least-requests",
            Choose { threshold: 0, ..Choose::new(Policy::LeastRequests, &[1, 1, 2], 3) },
        ),
    ];

    for (name, model) in scopes {
        let model = Choose { changes: 2, ..model };
        let hosts = model.weights.len() as u64;
        let search =
            Search::new(PROTOCOL, "picks", picker::refining(model), Form::serde().beside_specification());
        registry.add(search.kind("refinement").scope(name, says).bound("hosts", hosts).bound("requests", 3));
    }
}

#[inline]
fn search(model: Choose, planted: Option<planted::Defect>, name: &str, says: &str) -> Search<Refining> {
    let (hosts, requests) = (model.weights.len() as u64, model.requests);
    Search::new(PROTOCOL, "picks", refining(model, planted), Form::serde().beside_specification())
        .scope(name, says)
        .bound("hosts", hosts)
        .bound("requests", requests)
}
