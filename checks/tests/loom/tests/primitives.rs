//! Checks that this build of the core really uses loom's primitives. With those of `std`, every loom test would pass trivially.

use quorate_core_loom::balance::{Config, open};

#[test]
#[should_panic(expected = "outside a Loom model")]
fn shared_state_cannot_be_created_outside_a_loom_model() {
    drop(open(Config::default()));
}
