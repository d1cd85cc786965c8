//! Disks that forget what they have synced: a crash that loses a synced suffix, and a restart from an earlier disk.
//!
//! | file | what it holds |
//! |---|---|
//! | `property.rs` | no write is lost, no sound server is accused, and one history is served once the servers have met |
//! | `scopes.rs`, `runs.rs` | the complete searches, and the random runs |

pub mod property;
mod runs;
mod scopes;

use crate::disk::Disk;
use crate::scopes::Checked;
use crate::start::Model;
use crate::{BALLOT, PROTOCOL};
use quorate::check::{Sampling, Search};
use quorate::registry::Registry;
use quorate::trace::Form;
use quorate::world::DiskFaults;
use quorate_core::node::Config;
use quorate_spec::Tier;

/// Adds the checks with disks that forget.
#[inline]
pub fn register_disk_faults(registry: &mut Registry) {
    register_quick(registry);
    for scope in [scopes::repeated_start, scopes::forgetful_leader] {
        registry.add(search(scope()));
    }
    registry.add(search(scopes::two_histories()).violated("ND-S70", None));
    registry.add(search(scopes::unopposed_clone()).violated("ND-S71", None));

    for (tier, says, model, seeds) in runs::tiered() {
        let name = model.name;
        let sampling =
            Sampling::new(PROTOCOL, "disks", model, Form::serde().dotted(BALLOT)).scope(name, says);
        registry
            .add(sampling.seeds(seeds).steps(runs::STEPS).pick(runs::pick).tally(runs::tally).in_tier(tier));
    }
}

#[inline]
pub(crate) fn register_quick(registry: &mut Registry) {
    for scope in [
        scopes::quarantine,
        scopes::fork,
        scopes::forgotten_vote,
        scopes::sound_disks,
        scopes::emptied_voter,
        scopes::clone,
    ] {
        registry.add(search(scope()).in_tier(Tier::Quick));
    }
}

#[inline]
fn search((checked, faults): (Checked, DiskFaults)) -> Search<Model> {
    let name = checked.model.name;
    let bounds = format!("{}; {faults}", checked.bounds());
    let search =
        Search::new(PROTOCOL, "disks", forgetful(checked.model, faults), Form::serde().dotted(BALLOT));
    let search = search.scope(name, checked.says).bound("scope", bounds).in_tier(Tier::Full);
    if faults.clones(0) == DiskFaults::new() {
        search
    } else {
        search.waive("close", "no client sends to the server before its disk fails")
    }
}

#[inline]
fn forgetful(model: Model, faults: DiskFaults) -> Model {
    model.disk_faults(faults).marking(|(disk, ()): &mut (Disk, ()), rollbacks| disk.rollbacks = rollbacks)
}

/// Turns the defence on. After a start, a voter waits so many ticks for its peers.
pub(crate) fn audited(mut nodes: Vec<Config>, peer_wait_ticks: u32) -> Vec<Config> {
    for config in &mut nodes {
        config.audit_nonce = Some(0);
        config.peer_wait_ticks = peer_wait_ticks;
    }
    nodes
}
