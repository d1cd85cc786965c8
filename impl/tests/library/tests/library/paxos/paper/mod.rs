//! Tests of servers against the statements of *Paxos Made Live* and *Paxos Made Moderately Complex*.
//!
//! The module `paxos::paper` of the test program `core` explains the tables. `runs.rs` has the random executions.

mod live;
mod moderate;
mod runs;

const OBLIGATIONS: &[(&str, &str, &str)] =
    &[("", "The tables name each of their tests once.", "every_obligation_is_listed_once")];

#[test]
fn every_obligation_is_listed_once() {
    let all = [OBLIGATIONS, live::OBLIGATIONS, moderate::OBLIGATIONS].concat();
    let names: std::collections::BTreeSet<_> = all.iter().map(|(.., test)| test).collect();
    assert_eq!(names.len(), all.len());
    let reasons = [live::ELSEWHERE, moderate::ELSEWHERE].concat();
    assert!(
        reasons
            .iter()
            .all(|(section, what, why)| !section.is_empty() && what.ends_with('.') && why.ends_with('.'))
    );
}
