//! Timed runs in a test.

use super::{folder, look};
use crate::caveats;
use crate::escape::{file_name, visible};
use crate::world::timed::{Plan, Report, Timed};
use crate::world::{Checkable, Event, Ghost, World};
use quorate_spec::Spec;

/// Runs each plan, and panics unless every claim is triggered and holds. The message is that of [`Timed::explain`].
///
/// # Panics
/// At the first violation; or if no run triggers a claim, or performs an action of the specification; or if
/// the scope has requests, and no run has one.
pub fn timed_runs<M, G, S>(timed: &Timed<M, G, S>, plans: impl IntoIterator<Item = Plan<M>>) -> Report
where
    M: Checkable,
    G: Ghost<M>,
    S: Spec<State = World<M, G>, Action = Event<M>>,
{
    let mut report = Report::default();
    for plan in plans {
        report.add(timed.run(&plan));
        assert!(report.failures.is_empty(), "{}", timed.explain(&plan));
    }

    if let Some(reason) = report.missing_requests() {
        panic!("{reason}");
    }
    assert!(report.is_green(), "expected at least one claim, and each to be triggered: {report}");
    let gaps = (timed.gaps)(&timed.model);
    assert!(gaps.is_empty(), "{}", gaps.join("; "));

    eprintln!("quorate: {report}");
    caveats::show(&report.caveats());
    report
}

impl<M: Checkable, G: Ghost<M>, S: Spec<State = World<M, G>, Action = Event<M>>> Timed<M, G, S> {
    /// Shortens a plan, and saves its trace beside those of other tests. Returns the violation, the incidents that it needs,
    /// and the path of a page that shows the run.
    pub fn explain(&self, plan: &Plan<M>) -> String {
        let plan = self.shorten(plan);
        let mut text = match self.run(&plan).failures.pop() {
            Some(failure) => visible(&failure.to_string()).to_string(),
            None => format!("seed {} violates no claim", plan.seed),
        };
        for line in self.describe(&plan) {
            text += &format!("\n  {}", visible(&line));
        }

        let trace = self.trace(&plan);
        let name = super::test_name().unwrap_or_else(|| trace.source.clone());
        let file = folder().join(format!("{}.itf.json", file_name(&[&name, &plan.seed.to_string()])));
        match trace.save(&file) {
            Ok(()) => format!("{text}{}", look(&trace, &file)),
            Err(error) => format!("{text}\n  the trace was not written: {error}"),
        }
    }
}
