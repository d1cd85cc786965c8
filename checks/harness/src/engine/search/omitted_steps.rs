//! Turns the report of a search that omitted steps into one about the whole model.
//!
//! A world may omit the deliveries of dead messages. They are inserted into each reported run where it needs them. Such
//! a *padded* run may not be the shortest, so for a counterexample an unreduced search looks for a shorter one.
//!
//! A world may also omit *delays*: losses, and deliveries without effect. No shortest run has one.

use super::replay::shows;
use crate::engine::options::{Limits, Options};
use crate::engine::report::{Ended, Report};
use crate::engine::subject::Subject;
use crate::steps;
use crate::user_code::guard::quietly;
use crate::verdict::{Run, Verdict};
use quorate_spec::{Claim, Kind, Reduction, Remarks, Shape};
use stateright::Model;

/// The kinds of the steps that these reductions omit.
const OMITTED_KINDS: [&str; 3] = ["deliver", "drop", "crash-during"];

/// The search for a shorter counterexample gives up after this many states.
const MAX_STATES: u64 = 2_000_000;

/// Stands for the run to a panic, among the ids of claims.
const PANIC: &str = "the panic";

/// A padded run: the id of its claim, and its length if it is a counterexample.
type Padded = (&'static str, Option<usize>);

pub(super) fn omits_steps(remarks: &Remarks) -> bool {
    remarks
        .reductions
        .iter()
        .any(|reduction| matches!(reduction, Reduction::DeadDeliveries | Reduction::Delays(_)))
}

/// Counts a kind of step as taken once, if it was enabled but always omitted.
pub(super) fn count_omitted_delays(remarks: &Remarks, coverage: &mut [(Kind, u64)]) {
    let is_omitted = |kind: &Kind| {
        remarks
            .reductions
            .iter()
            .any(|reduction| matches!(reduction, Reduction::Delays(kinds) if kinds.contains(kind)))
    };
    for (kind, count) in coverage {
        if *count == 0 && is_omitted(kind) {
            *count = 1;
        }
    }
}

const DELIVER: Kind = Kind("deliver");

/// Whether a search has delivered nothing, perhaps only because each message was dead as soon as it was sent.
pub(super) fn may_lack_deliveries<M: Model>(report: &Report<M>) -> bool {
    report.ended.is_complete()
        && report.remarks.reductions.contains(&Reduction::DeadMessages)
        && report.unhit().contains(&DELIVER)
}

/// Counts the deliveries of a search that has kept its dead messages.
pub(super) fn count_deliveries<M: Model>(unreduced: &Report<M>, report: &mut Report<M>) {
    let taken = unreduced.coverage.iter().find(|(kind, _)| *kind == DELIVER).map_or(0, |(_, count)| *count);
    for (_, count) in report.coverage.iter_mut().filter(|(kind, _)| *kind == DELIVER) {
        *count = taken;
    }
}

/// Completes `report`, or replaces it by one of `unreduced`.
pub(super) fn restore<M: Model<State: Clone, Action: Clone>>(
    model: &M,
    subject: impl Subject<M>,
    options: &Options,
    mut report: Report<M>,
    unreduced: &mut dyn FnMut(&Options) -> Report<M>,
) -> Report<M> {
    // Omitted steps may be the only ones of their kind, and the reduction need not be symmetric.
    let lacks_kind = report.unhit().iter().any(|kind| OMITTED_KINDS.contains(&kind.0));
    let is_doubtful = (report.ended.is_complete() && lacks_kind) || !report.asymmetries.is_empty();
    let mut padded = match quietly(|| pad_all(model, subject, &mut report)) {
        Ok(Some(padded)) if !is_doubtful => padded,
        _ => return unreduced(options),
    };

    if let Some(longest) = padded.iter().filter_map(|(_, length)| *length).max() {
        let states = Some(options.limits.states.unwrap_or(u64::MAX).min(MAX_STATES));
        // An end is recognised, and a panic occurs, when the last state of the run is expanded.
        let limits = Limits { states, depth: Some(longest as u32 + 1), ..options.limits };
        let whole = unreduced(&Options { limits, ..options.clone() });
        if !matches!(whole.ended, Ended::Bounded { .. }) {
            return whole;
        }

        for (finding, shortest) in report.findings.iter_mut().zip(whole.findings) {
            if shortest.verdict.run().is_some() {
                finding.verdict = shortest.verdict;
                padded.retain(|(id, _)| *id != finding.claim.id());
            }
        }
    }

    for (id, _) in padded {
        report.remarks.advice.push(format!("{id}: its run may not be the shortest"));
    }
    report
}

/// Makes every run of `report` a run of the unreduced model; `None` if that fails.
fn pad_all<M: Model<State: Clone, Action: Clone>>(
    model: &M,
    subject: impl Subject<M>,
    report: &mut Report<M>,
) -> Option<Vec<Padded>> {
    let take = |run: &mut Run<M>, action: M::Action| {
        run.steps.push((action.clone(), model.next_state(run.last(), action)?));
        Some(())
    };
    let pad = |run: &mut Run<M>, next: Option<&M::Action>| {
        while let Some(omitted) = subject.omitted(model, run.last(), next) {
            take(run, omitted)?;
        }
        Some(())
    };
    let replay = |run: &mut Run<M>| {
        for (action, _) in std::mem::take(&mut run.steps) {
            pad(run, Some(&action))?;
            take(run, action)?;
        }
        Some(())
    };

    let mut padded = Vec::new();
    for finding in &mut report.findings {
        let is_violated = matches!(finding.verdict, Verdict::Violated(_));
        let (Verdict::Violated(run) | Verdict::Reached(run)) = &mut finding.verdict else { continue };
        let length = run.len();
        replay(run)?;

        let is_about_ends = matches!(finding.claim.shape(), Shape::AtEnd(_));
        if is_about_ends {
            pad(run, None)?;
        }
        if !shows(model, &finding.claim, run) || (is_about_ends && !is_end(model, subject, run.last())) {
            return None;
        }
        if run.len() > length {
            padded.push((finding.claim.id(), is_violated.then_some(run.len())));
        }
    }

    if let Ended::Panicked { run, during, message } = &mut report.ended {
        let length = run.len();
        replay(run)?;
        if during.is_some() {
            pad(run, during.as_ref())?;
        } else {
            // A claim has panicked, or a handler while the reduction tried a delivery. A claim about ends needs all
            // deliveries first.
            let claims = subject.claims(model);
            (*during, *message) = first_panic(model, subject, &claims, run.last()).or_else(|| {
                pad(run, None)?;
                first_panic(model, subject, &claims, run.last())
            })?;
        }
        if run.len() > length {
            padded.push((PANIC, Some(run.len())));
        }
    }
    Some(padded)
}

/// Examines `state` as an unreduced search does. Returns the action that panics, if it is one, and the message.
pub(in crate::engine) fn first_panic<M: Model<Action: Clone>>(
    model: &M,
    subject: impl Subject<M>,
    claims: &[Claim<M>],
    state: &M::State,
) -> Option<(Option<M::Action>, String)> {
    let examined = quietly(|| {
        for claim in claims {
            claim.at_state(model, state);
        }

        for action in steps::offers(model, state) {
            let take = || {
                let next = model.next_state(state, action.clone())?;
                for claim in claims {
                    claim.over_step(model, state, &action, &next);
                }
                Some(())
            };
            if let Err(message) = quietly(take) {
                return Some((Some(action), message));
            }
        }

        if is_end(model, subject, state) {
            for claim in claims {
                claim.at_end(model, state);
            }
        }
        None
    });
    examined.unwrap_or_else(|message| Some((None, message)))
}

fn is_end<M: Model>(model: &M, subject: impl Subject<M>, state: &M::State) -> bool {
    let mut actions = Vec::new();
    model.actions(state, &mut actions);
    actions
        .into_iter()
        .all(|action| subject.is_fault(model, &action) || model.next_state(state, action).is_none())
}
