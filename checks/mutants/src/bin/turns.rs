//! Searches the schedules of smooth round robin, which must refine the model.

use quorate::engine::Stop;
use quorate_checks_balance::refine::turns::claim::refining;
use quorate_model::balance::turns::Turns;
use quorate_mutants as search;
use std::process::ExitCode;

/// A wrong schedule leaves the model some turns before its shares are wrong, so this search goes on after a violation.
fn main() -> ExitCode {
    let scope = || ("3 hosts, weights up to 5".to_owned(), refining(Turns::new(3, 5)));
    search::refinement(&[("all-weights", scope)], Stop::Exhausted)
}
