//! Sessions and their requests: the node refines the models `clock` and `agreed`.
//!
//! | file | what it holds |
//! |---|---|
//! | `refine/` | the models' actions for what each input did to a node |
//! | `property.rs`, `reports.rs`, `handshakes.rs`, `calm.rs` | a session in use lives, and a silent one ends |
//! | `timeouts.rs`, `requests.rs` | the scopes of `clock`, and those of `agreed` |
//! | `silence.rs` | the scopes of `clock` in which servers ask the leader about silent sessions |
//! | `slowness.rs` | the scopes with slow commits, and with data in transit |

mod calm;
mod handshakes;
mod property;
mod refine;
mod reports;
mod requests;
mod silence;
mod slowness;
mod timeouts;

pub use calm::on_settled_cluster;
pub use property::keeps_leader;
pub use slowness::TIERED;

use crate::history::History;
use crate::property::Property;
use crate::refine::{Layer, search};
use crate::scopes::{self, Checked};
use quorate::registry::Registry;
use quorate_core::node::Config;
use quorate_spec::Tier;
use refine::{agreed, clock};

/// The properties of random runs.
pub const PROPERTIES: [Property; 3] =
    [property::reported, property::resumed, property::lives_and_ends_after_faults];

/// The shortest session timeout of the scopes, in ticks.
const SHORT: u32 = 4;

/// The longest session timeout of the scopes, in ticks.
const LONG: u32 = 6;

/// The reason why a scope need not take some actions of its model.
const ELSEWHERE: &str = "other scopes take it";

/// A scope with its tier and its model.
type Listed = (Tier, fn() -> (Checked, Layer));

#[inline]
pub fn register(registry: &mut Registry) {
    clock::register_model(registry);

    for (name, tiered) in
        [("clock", timeouts::TIERED), ("clock", silence::TIERED), ("agreed", requests::TIERED)]
    {
        for (tier, scope) in tiered {
            let (checked, layer) = scope();
            registry.add(search(name, checked, vec![layer]).in_tier(*tier));
        }
    }
}

/// Adds the observers that [`layers`] and [`PROPERTIES`] need.
pub fn observing(history: History) -> History {
    history.observing(clock::Clock::default()).observing(agreed::Commands::default())
}

/// The models of random runs.
pub fn layers() -> Vec<Layer> {
    vec![
        clock::layer_with_queries().waive(&["Defer"], ELSEWHERE),
        agreed::layer(&["PX-S14", "PX-S17", "PX-S25"]),
    ]
}

/// Settings with unequal timeouts, under which a cluster recovers from lost messages.
fn settings(voters: u16, observers: u16) -> Vec<Config> {
    let mut nodes = scopes::settings(voters, observers);
    for config in &mut nodes {
        config.min_session_ms = SHORT;
        config.max_session_ms = LONG;
        config.retry_ticks = 1;
        config.log.heartbeats = true;
        config.log.resend = true;
    }
    nodes
}

/// Like [`settings`], but no server repeats a command within a scope.
fn without_retries(voters: u16, observers: u16) -> Vec<Config> {
    let mut nodes = settings(voters, observers);
    for config in &mut nodes {
        config.retry_ticks = 20;
    }
    nodes
}
