//! Runs a scenario with a planted defect, to show that the scenario can fail.

use quorate_core_loom::{Defect, PLANTED};
use std::panic::catch_unwind;

/// The message with which loom fails the `scenario` if the core has this `defect`.
pub(crate) fn failure_message(defect: Defect, scenario: fn()) -> String {
    PLANTED.set(Some(defect));
    let failed = catch_unwind(|| loom::model::Builder::new().check(scenario));
    PLANTED.set(None);

    let panic = failed.expect_err("expected some interleaving to fail");
    let text = panic.downcast_ref::<String>().cloned();
    text.or_else(|| panic.downcast_ref::<&str>().map(ToString::to_string))
        .expect("expected the panic to have a message")
}
