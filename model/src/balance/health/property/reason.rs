//! The reason for a violation of each claim.
//!
//! A function that takes a `Violation` explains a counterexample, or returns `None` if it finds no cause.
//! `run.when(condition)` is a phrase that names the step at which the condition last became true.

use super::*;
use crate::balance::health::mismatch::{refusal, status, streak};
use quorate_spec::words::plural;
use quorate_spec::{Step, Violation};

/// Explains a violation of RB-S12 (critical after exactly F failures in a row; recovery takes S successes in
/// a row) or RB-L1 (an instance recovers after S successes in a row, unless it is flapping).
pub(super) fn thresholds(run: &Violation<Check>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let model = run.model;
    let rule = match before.status {
        Some(Status::Critical) => format!("recover after exactly {}", plural(model.successes, "success")),
        _ => format!("become critical after exactly {}", plural(model.failures, "failure")),
    };
    Some(format!("the instance is {} after {}, but must {rule}", status(after), streak(after)))
}

/// Explains a violation of RB-S13 (registering a health check twice changes nothing).
pub(super) fn registered_twice_is_once(run: &Violation<Check>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let describe =
        |state: &State| format!("{} with {}", status(state), plural(state.results.len(), "result"));
    let old = describe(before);
    let new = describe(after);

    Some(format!(
        "the check already has registration {} and must ignore it, but is reset from {old} to {new}",
        before.incarnation
    ))
}

/// Explains a violation of RB-S14 (only the probe in flight and the latest TTL deadline affect the status).
pub(super) fn no_stale_result(run: &Violation<Check>) -> Option<String> {
    let Step { before, event, .. } = run.step()?;
    let model = run.model;
    refusal(model, before, event)
}

/// Explains a violation of RB-S15 (removal is requested only after the full period in critical).
pub(super) fn reaped_in_time(run: &Violation<Check>) -> Option<String> {
    let model = run.model;
    let timed = run.when(|past| past.critical_since.is_some());
    let fell = run.when(|past| is_critical(model, past));
    Some(format!(
        "removal is requested by a timer that started {timed}, but the instance recovered in between, \
         and only became critical again {fell}"
    ))
}

/// Explains a violation of RB-S16 (a late registration does not bring back a deregistered check).
pub(super) fn no_resurrection(run: &Violation<Check>) -> Option<String> {
    let after = run.last;
    let when = run.when(|past| past.status.is_none() && past.incarnation >= after.incarnation);
    Some(format!(
        "registration {} was ended {when}, but its late notification brings the instance back as {}",
        after.incarnation,
        status(after)
    ))
}

/// Explains a violation of RB-L4 (removal is eventually requested for an instance that stays critical).
pub(super) fn is_reaped(run: &Violation<Check>) -> Option<String> {
    let model = run.model;
    Some(format!(
        "the instance became critical {} and stayed so, but the run ends without a request to remove it",
        run.when(|past| is_critical(model, past))
    ))
}
