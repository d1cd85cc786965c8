//! Checks of the Paxos core (`Replica`, without the server) on simulated networks and disks: its scopes and
//! its claims.
//!
//! | file | what it holds |
//! |---|---|
//! | `core.rs` | the production core, with one-byte commands |
//! | `machine.rs` | the core, with its optional wrappers for snapshots and planted defects |
//! | `snapshots.rs` | a minimal layer that takes and installs snapshots |
//! | `history.rs` | the history of a run: votes, proposals, and what replicas executed; the types `Scope`, `World` and `Model` |
//! | `property.rs` | the claims on each mechanism other than agreement; the specification has the claims on agreement |
//! | `dead.rs` | the messages that can have no effect any more, for scopes in which the harness cannot derive them |
//! | `mapping.rs` | the mapping to the model `log`, and the refinement claim |
//! | `scopes.rs` | the bounds of each search |
//! | `planted/` | known defects, injected by a wrapper of the core |
//! | `defects.rs` | which scope catches which planted defect, in how many steps |
//! | `livelocks.rs` | liveness under fairness: scopes whose timers fire without limit, and their planted livelocks |
//! | `pairs.rs` | liveness of a bare quorum, for each pair of mechanisms, also with slow disks |
//! | `random.rs` | random runs, and the core in lockstep with its specification |
//! | `proptest.rs` | property tests |
//! | `diagram.rs`, `labels.rs` | the intervals of a run and the words for its steps, for the explorer |
//! | `demonstration.rs` | a run that shows every fault at once |

pub mod core;
pub mod dead;
pub mod defects;
pub mod demonstration;
pub mod diagram;
pub mod history;
mod labels;
pub mod livelocks;
pub mod machine;
pub mod mapping;
mod outage;
mod pairs;
pub mod planted;
pub mod property;
mod proptest;
pub mod random;
pub mod scopes;
pub mod snapshots;

use super::PROTOCOL;
use history::Scope;
use mapping::claim::{Refining, form, refining};
use quorate::check::Search;
use quorate::registry::Registry;
use quorate_core::paxos::TimerKind;
use scopes::Named;

/// Adds the checks of the core: every scope, the planted defects, the searches for livelocks, and the random runs.
#[inline]
pub fn register(registry: &mut Registry) {
    register_searches(registry);
    livelocks::register(registry);
    pairs::register(registry);
    random::register(registry);
    proptest::register(registry);
}

/// Adds the exhaustive searches of the core: every scope, and the planted defects.
#[inline]
pub fn register_searches(registry: &mut Registry) {
    for (tier, named) in scopes::tiered().into_iter().chain(scopes::tiered_mechanisms()) {
        // Each scope is a function of the same name, from which an exported test rebuilds the model.
        let function = named.scope.name.replace('-', "_");
        registry.add(complete(named).rust(USES, &format!("refining(scopes::{function}())")).in_tier(tier));
    }
    for named in scopes::deep() {
        registry.add(complete(named).deep());
    }
    for case in defects::all() {
        registry.add(case.check);
    }
}

/// The complete search of a scope.
#[inline]
pub fn complete(named: Named) -> Search<Refining> {
    check(named.scope, "refinement", named.says, refining).only(named.properties)
}

/// The `use` line for tests that are exported from these checks.
const USES: &str = "use quorate_checks::paxos::{log::{planted::*, scopes}, refine::claim::*};";

#[inline]
fn check(scope: Scope, kind: &str, says: &str, model: fn(Scope) -> Refining) -> Search<Refining> {
    let bounds = scope.to_string();
    let name = scope.name;
    let (campaigns, crashes) = (scope.timers.get(&TimerKind::Election).copied().unwrap_or(0), scope.crashes);
    Search::new(PROTOCOL, "core", model(scope.clone()), form())
        .kind(kind)
        .scope(name, says)
        .bound("replicas", scope.replicas)
        .bound("campaigns", campaigns)
        .bound("requests", scope.requests.len())
        .bound("crashes", crashes)
        .bound("scope", bounds)
}
