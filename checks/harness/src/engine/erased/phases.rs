//! Searches a model that has both liveness claims and a reduction that does not preserve cycles.
//!
//! The first phase decides all other claims on the reduced copy, and gives the report its counts. The second searches the
//! whole model, for the liveness claims alone.

use super::{Erased, Object, Search};
use crate::engine::options::{Limits, Options, Stop};
use crate::engine::report::{Ended, Finding, Report};
use crate::verdict::{Limit, Run, Verdict};
use quorate_spec::words::plural;
use quorate_spec::{Gap, Remarks};
use stateright::Model;

/// The claims of `whole` are only the liveness claims. Their findings come last.
pub(super) fn search<'m>(
    search: Search,
    reduced: &'m dyn Object,
    whole: &'m dyn Object,
    options: &Options,
) -> Report<Erased<'m>> {
    let reduced = Erased::new(reduced, None);
    let whole = Erased::new(whole, None);

    let mut report = search(&reduced, options);
    for finding in &mut report.findings {
        if let Verdict::Violated(run) | Verdict::Reached(run) = &mut finding.verdict {
            make_unreduced(run, &reduced, &whole);
        }
    }
    if let Ended::Panicked { run, .. } = &mut report.ended {
        make_unreduced(run, &reduced, &whole);
    }

    if let Some(limit) = reason_to_stop(&report, options) {
        let verdict = || Verdict::Bounded { limit: limit.clone(), frontier: 0 };
        let claims = whole.0.claims().into_iter();
        report.findings.extend(claims.map(|claim| Finding { claim, verdict: verdict(), triggers: 0 }));
        return report;
    }

    // The second phase may never end, so a user who watches learns the result of the first at once.
    if options.progress && report.findings.iter().all(|finding| finding.verdict.is_green()) {
        let states = plural(report.unique_states, "state");
        eprintln!(
            "\r\x1b[2K{}: safety holds in {states}; liveness follows, without the reduction",
            options.label
        );
    }

    let seconds = options.limits.seconds.map(|max| (max - report.wall_seconds).max(0.0));
    let options = Options { limits: Limits { seconds, ..options.limits }, ..options.clone() };
    add_second_phase(&mut report, search(&whole, &options));
    report
}

fn reason_to_stop(first: &Report<Erased<'_>>, options: &Options) -> Option<Limit> {
    match &first.ended {
        Ended::Bounded { limit: Limit::Interrupted, .. } => Some(Limit::Interrupted),
        Ended::Panicked { .. } | Ended::Empty => Some(Limit::Stopped),
        _ => (options.stop == Stop::FirstViolation && first.violations().is_some()).then_some(Limit::Stopped),
    }
}

/// Takes the steps of `run` again in the whole model, in which its trace is recorded and replayed.
fn make_unreduced<'m>(run: &mut Run<Erased<'m>>, reduced: &Erased<'m>, whole: &Erased<'m>) {
    let replay = || {
        // The search has kept the first of the initial states that it takes for one.
        let index = reduced.init_states().iter().position(|state| *state == run.init)?;
        let mut real = Run::<Erased<'m>> { init: whole.init_states().swap_remove(index), steps: Vec::new() };
        for action in run.actions() {
            let next = whole.next_state(real.last(), action.clone())?;
            real.steps.push((action.clone(), next));
        }
        Some(real)
    };
    *run = replay().expect("expected a run of the reduced copy to be a run of the model");
}

fn add_second_phase<'m>(report: &mut Report<Erased<'m>>, second: Report<Erased<'m>>) {
    let Remarks { bounds, mut demands, advice, mut statistics, .. } = second.remarks;
    let states = plural(second.unique_states, "state");
    statistics.push(format!("the search for liveness, without the reduction, has found {states}"));

    // The model says why a claim is undecided if this phase is cut.
    let is_open = |id: &str| {
        let is_undecided = |finding: &Finding<_>| finding.claim.id() == id && finding.verdict.run().is_none();
        matches!(second.ended, Ended::Bounded { .. }) && second.findings.iter().any(is_undecided)
    };
    demands.retain(|demand| matches!(&demand.gap, Gap::Unsupported { property, .. } if is_open(property)));
    report.remarks.merge(Remarks { bounds, demands, advice, statistics, ..Remarks::default() });

    if matches!(second.ended, Ended::Panicked { .. }) {
        report.ended = second.ended;
    }
    report.findings.extend(second.findings);
    report.impure.extend(second.impure);
    report.cpu_seconds += second.cpu_seconds;
    report.wall_seconds += second.wall_seconds;
    report.store_bytes = report.store_bytes.max(second.store_bytes);
    report.collision_odds += second.collision_odds;
}
