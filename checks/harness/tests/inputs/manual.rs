//! The manual's election and lease hold, and their planted defects are found, shown and replayed.

use quorate::engine::{Options, search};
use quorate::prelude::*;
use quorate::trace::{CheckInfo, Recorder, replay};
use quorate::world::{Checkable, Clock};
use std::time::Duration;

include!("../../snippets/election.rs");
include!("../../snippets/timed_lease.rs");

/// The steps of the counterexample to the first claim, as its trace labels them.
fn counterexample<M: Checkable + serde::Serialize>(model: &Scope<M>) -> String {
    let report = search(model, &Options::single());
    let finding = &report.findings[0];
    let run = finding.verdict.run().expect("expected a violation");

    let [_, trace] = [Form::debug, Form::serde].map(|form: fn() -> Form<Scope<M>>| {
        let about = CheckInfo { property: finding.claim.id().to_owned(), ..CheckInfo::default() };
        let trace = Recorder::new(model, form()).trace(&run.init, &run.steps, about);
        assert_eq!(replay(model, &form(), &trace).unwrap().steps, run.steps);
        trace
    });
    trace.harness.unwrap().steps.iter().map(|step| step.label.clone() + "\n").collect()
}

#[test]
fn the_election_has_one_leader_unless_both_win_a_tie() {
    let election = |ties| World::of::<Candidate>(2).config(ties).crashes(1);
    quorate::test::complete(election(Ties::HigherIdWins).choices().claim(one_leader));
    let faulty = election(Ties::HigherIdWins).slow_disk().crashes_between_outputs();
    quorate::test::complete(faulty.choices().claim(one_leader));

    let steps = counterexample(&election(Ties::BothWin).choices().claim(one_leader));
    assert_eq!(steps.matches("it chooses 0 of 0..3").count(), 2, "{steps}");
}

#[test]
fn the_lease_is_exclusive_unless_its_margin_is_too_small_for_the_drift() {
    let drifting = Clock::new(4, TERM).drift(1);
    quorate::test::complete(leases(Duration::ZERO, Clock::new(3, TERM)));
    quorate::test::complete(leases(2 * TERM, drifting));

    let hasty = leases(TERM, drifting);
    assert!(hasty.bounds().ends_with("clocks of 4 ticks of 1s, up to 1 tick apart, kept by restarts"));
    let steps = counterexample(&hasty);
    assert!(steps.contains("replica 0: the clock advances to 2s"), "{steps}");
}
