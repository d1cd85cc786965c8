//! Tests which of the defects that are planted in wrappers around the Paxos core are expected to be caught.

use quorate_checks::paxos::log::defects;
use std::collections::BTreeSet;

#[test]
fn the_defect_table_lists_which_defects_must_be_caught_and_which_survive() {
    let caught: BTreeSet<_> =
        defects::all().iter().filter(|case| case.steps.is_some()).map(|case| case.id).collect();
    let escaped: BTreeSet<_> =
        defects::all().iter().filter(|case| case.steps.is_none()).map(|case| case.id).collect();
    assert_eq!(
        caught,
        BTreeSet::from([
            "P01",
            "P03",
            "P05",
            "P07",
            "P09",
            "P09-observer",
            "P11",
            "P13",
            "P17",
            "P21",
            "P23",
            "P27"
        ])
    );
    assert_eq!(escaped, BTreeSet::from(["P03", "P13", "P15", "P17", "P21", "P23", "P27"]));
}
