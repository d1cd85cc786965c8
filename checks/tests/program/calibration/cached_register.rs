//! Tests of the cached-register example, which has servers on a replicated log, ordered connections that may
//! be cut, and clients that change servers.

use quorate::engine::{Options, Report, search};
use quorate_checks::calibration::cached_register::scopes::{
    InScope, Refining, hoarding, moved, refining, renamed, shared,
};

fn check(scope: InScope) -> Report<Refining> {
    search(&refining(scope), &Options::default())
}

/// The steps of the shortest run that breaks the claim.
fn steps(report: &Report<Refining>, claim: &str) -> Option<usize> {
    report
        .finding(claim)
        .expect("the report must have a finding for the claim")
        .verdict
        .run()
        .map(|run| run.len())
}

#[test]
fn servers_and_clients_refine_the_register_however_connections_are_cut() {
    for (scope, states) in [(moved(1), 121), (moved(2), 713), (shared(1), 5226)] {
        let (text, report) = (scope.to_string(), check(scope));
        assert_eq!(report.failures(), Vec::<String>::new(), "{text}");
        assert_eq!(report.unique_states, states, "{text}");
    }
}

#[test]
fn a_late_write_from_an_old_connection_is_caught() {
    assert_eq!(steps(&check(renamed(moved(1))), "CR-2"), Some(8));
    assert_eq!(steps(&check(renamed(moved(0))), "CR-2"), None, "without a cut, the defect must not show");
}

#[test]
fn a_value_cached_after_disconnection_is_caught() {
    assert_eq!(steps(&check(hoarding(shared(1))), "refines"), Some(10));
    assert_eq!(
        steps(&check(hoarding(shared(0))), "refines"),
        None,
        "without a cut, the defect must not show"
    );
}
