//! Locks and watches on the node.
//!
//! | file | what it holds |
//! |---|---|
//! | `mapping.rs` | the mapping to the model `recipe` |
//! | `versions.rs`, `traffic.rs`, `watches.rs` | the tree after each entry, and the replies and events that follow from it |
//! | `reaping.rs` | the scopes and properties of containers and TTL nodes |
//! | `timers.rs` | when a client leaves a silent server |
//! | `results.rs`, `admission.rs`, `reconfig.rs` | the reply that a request must get, and when it may be refused |
//! | `proptest.rs`, `requests.rs`, `workload.rs` | property tests of the lock, and of all requests |
//! | `defects.rs` | the searches that catch the defects planted in the lock client |
//! | `rules.rs`, `property.rs` | the properties |
//! | `prelude.rs`, `lock_scopes.rs`, `watch_scopes.rs`, `runs.rs` | the complete searches, and the share of random runs |

mod admission;
mod defects;
mod lock_scopes;
mod mapping;
mod prelude;
mod property;
mod proptest;
#[doc(hidden)]
pub mod reaping;
mod reconfig;
mod requests;
mod results;
mod rules;
#[doc(hidden)]
pub mod runs;
#[doc(hidden)]
pub mod timers;
mod traffic;
mod versions;
mod watch_scopes;
mod watches;
mod workload;

pub use lock_scopes::three_clients;
use quorate::check::Search;
use quorate::registry::Registry;
use quorate::trace::Form;
use quorate_checks_node::{BALLOT, PROTOCOL};

/// Adds the searches of locks and of watches.
#[inline]
pub fn register(registry: &mut Registry) {
    register_locks(registry);
    proptest::register(registry);
    requests::register(registry);

    for (tier, scope) in watch_scopes::TIERED {
        let checked = scope();
        let name = checked.model.name;
        let bounds = checked.bounds();

        let search = Search::new(PROTOCOL, "watches", checked.model, Form::serde().dotted(BALLOT));
        registry.add(search.scope(name, checked.says).bound("scope", bounds).in_tier(*tier));
    }
}

/// Adds only the checks that nodes and their lock clients refine the model `recipe`, with the planted defects.
#[inline]
pub fn register_locks(registry: &mut Registry) {
    for (tier, scope) in lock_scopes::TIERED {
        let (checked, layer) = scope();
        registry.add(quorate_checks_node::refine::search("locks", checked, vec![layer]).in_tier(*tier));
    }
    defects::register(registry);
}
