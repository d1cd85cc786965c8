//! Checks of [`quorate_core::node::Node`] with all protocols at once, and the list of all checks of the node.
//!
//! They run in the world of `checks/node`, and follow its mappings and that of `checks/lock`.
//!
//! | file | what it holds |
//! |---|---|
//! | `whole/` | random runs and property tests of all features, against all models; a bare quorum, backups, and small or stalled disks |
//! | `deviations.rs` | larger scopes, searched within a bound on deviations |
//!
//! To test this crate, run `cargo test --workspace --test quick --test other-quick node::` in the repository.

mod deviations;
mod whole;

use quorate::check::Check;
use quorate::engine::Stop;
use quorate::registry::Registry;
use quorate_checks_lock::recipe as locks;
use quorate_checks_node::{agent, hosts, members, random, refine, scopes, search, sessions};
use quorate_spec::Tier;

/// Adds the searches and the random runs.
#[inline]
pub fn register(registry: &mut Registry) {
    register_searches(registry);

    for (tier, runs) in random::tiered() {
        registry.add(random::check(runs).in_tier(tier));
    }
    whole::register(registry);
    hosts::register(registry);
    deviations::register(registry);
}

/// Adds the complete searches, the property tests, and the refutation of the lease without its assumption.
#[inline]
pub fn register_searches(registry: &mut Registry) {
    // The clients of these scopes use either ZooKeeper's sessions and tree, or Consul's catalog.
    let of_lock = [scopes::TIERED, locks::reaping::TIERED, sessions::TIERED].concat();
    for (protocol, scopes) in [("lock", &of_lock[..]), ("balance", agent::TIERED)] {
        for (tier, scope) in scopes {
            registry.add(Check::from(search(scope()).in_tier(*tier)).also_in(protocol));
        }
    }
    locks::register(registry);
    whole::proptest::register(registry);
    let refuted = search(scopes::paused()).only(&["ND-S9"]).violated("ND-S9", 5);
    registry.add(Check::from(refuted.stop(Stop::FirstViolation).in_tier(Tier::Quick)).also_in("lock"));
    sessions::register(registry);
    agent::register(registry);
    refine::members::register_model(registry);
    for (tier, scope, witness) in members::TIERED {
        registry.add(refine::members::search(scope(), *witness).in_tier(*tier));
    }
}
