//! Each defect planted around the core has a scope that catches it.

use quorate_checks::paxos::log::defects;
use std::collections::BTreeSet;

#[test]
fn the_defect_table_lists_the_expected_catches_and_escapes() {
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
