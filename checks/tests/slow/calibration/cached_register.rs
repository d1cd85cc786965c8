//! The cached-register example with two cuts. Its registered checks have at most one.

use quorate::engine::{Options, search};
use quorate_checks::calibration::cached_register::scopes::{moved, refining};

#[test]
fn a_client_that_moves_twice_refines_the_register() {
    let report = search(&refining(moved(2)), &Options::default());
    assert_eq!(report.failures(), Vec::<String>::new());
    assert_eq!(report.unique_states, 713);
}
