//! Instantiates the checks of all protocols, so that their generic searches are compiled once, in this crate.
//!
//! A search is generic over its model, and compiling one takes seconds. The packages that define checks mark
//! their registrations `#[inline]`, so a registration is compiled in the crate that calls it, and a small
//! program pays only for the checks that it runs. This crate calls all of them. The `quorate` program and its
//! tests reuse its instances, and it reuses those of `checks/quick` and of the tour.

use quorate::registry::Registry;
use quorate_workspace_checks as _;

/// Adds all checks of the three protocols, of the node that joins them, and of the calibration models, in the order in which a newcomer should see them.
pub(crate) fn register(registry: &mut Registry) {
    quorate_checks_paxos::register(registry);
    quorate_checks_lock::register(registry);
    quorate_checks_balance::register(registry);
    quorate_checks_server::register(registry);
    quorate_checks_node::register_disk_faults(registry);
    quorate_model_checks::calibration::register(registry);
    quorate_model_checks::summarise(registry);
}
