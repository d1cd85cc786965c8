//! Timed runs in a test.

use super::explore::Turn;
use super::report::listed;
use super::{DETAILED, Written, folder, save, test_name};
use crate::check::live::TEST;
use crate::escape::{file_name, printable};
use crate::judge::{Effort, Identity, TIMED_STEPS, Terms, UNNAMED, decide, labelled};
use crate::trace::Listing;
use crate::world::timed::{Plan, Timed, TimedReport};
use crate::world::{Checkable, Event, Ghost, World};
use quorate_spec::Spec;
use std::path::PathBuf;
use std::time::Instant;

/// Runs each plan, and panics unless every claim is triggered and holds. The message is that of [`Timed::explain`].
///
/// If there are several plans, the environment variable `QUORATE_SEED` numbers their seeds from its value on. That varies
/// their delays; [`TimedRuns`](crate::registry::TimedRuns) also draws other plans.
///
/// # Panics
/// At the first violation, or for a [gap](crate::judge::Gap) that [`Timed::waive`] does not name.
#[track_caller]
pub fn timed_runs<M, G, S>(timed: &Timed<M, G, S>, plans: impl IntoIterator<Item = Plan<M>>) -> TimedReport
where
    M: Checkable,
    G: Ghost<M>,
    S: Spec<State = World<M, G>, Action = Event<M>>,
{
    let turn = Turn::next();
    let start = Instant::now();
    let mut first = None;
    let mut report = TimedReport::default();
    let mut plans = plans.into_iter().zip(0..).peekable();
    while let Some((mut plan, number)) = plans.next() {
        // A single plan replays one run.
        let requested = crate::check::seed::requested().filter(|_| number > 0 || plans.peek().is_some());
        if let Some(seed) = requested {
            plan.seed = seed.wrapping_add(number);
        }

        report.add(timed.run(&plan));
        if !report.failures.is_empty() {
            let (mut message, trace) = timed.save(&plan);
            if let Some(seed) = requested {
                message += &labelled("reproduce", &format!("QUORATE_SEED={seed}"));
            }
            turn.offer(&mut message, None, Some(&trace));
            panic!("{message}");
        }
        first.get_or_insert(plan);
    }

    let terms = Terms::new(Identity { runs_code: true, ..Identity::default() });
    let mut evidence = timed.evidence(&report);
    evidence.effort = Effort::since(start, report.steps);
    let outcome = decide(&Terms { waivers: timed.waivers().clone(), ..terms }, evidence);
    if let Some(failure) = super::report::show(&outcome, "", DETAILED) {
        panic!("{failure}");
    }
    if let Some(plan) = first.filter(|_| turn.serves_pass()) {
        let (_, trace) = timed.save(&plan);
        turn.serve_pass(None, Some(&trace));
    }
    report
}

impl<M: Checkable, G: Ghost<M>, S: Spec<State = World<M, G>, Action = Event<M>>> Timed<M, G, S> {
    /// Shortens a plan, and saves its trace beside those of other tests. Returns the violation, the incidents that it needs,
    /// the last steps, and the path of a page that shows the run.
    pub fn explain(&self, plan: &Plan<M>) -> String {
        self.save(plan).0
    }

    /// The text of [`Timed::explain`], and the file of the trace.
    fn save(&self, plan: &Plan<M>) -> (String, PathBuf) {
        let plan = self.shorten(plan);
        let mut text = match self.run(&plan).failures.pop() {
            Some(failure) => format!("✗ {}", printable(&failure.to_string())),
            None => format!("seed {} violates no claim", plan.seed),
        };

        let mut trace = self.trace(&plan);
        text += &listed(&trace, Listing { steps: TIMED_STEPS, detailed: DETAILED, hide: &[] });

        text.extend(self.describe(&plan).iter().map(|line| labelled("case", line)));

        let name = test_name().unwrap_or_else(|| trace.source.clone());
        if let Some(harness) = &mut trace.harness {
            let scope = std::mem::replace(&mut harness.check.model, name.clone());
            harness.check.scope = if scope == UNNAMED { String::new() } else { scope };
            harness.check.protocol = TEST.to_owned();
        }
        trace.source.clone_from(&name);

        let file = folder().join(format!("{}.itf.json", file_name(&[&name, &plan.seed.to_string()])));
        Written::by_this_test().add(&file);
        text += &save(&trace, &file);
        (text, file)
    }
}
