//! The properties of the model.

mod reason;

use super::Check;
use super::action::Action;
use super::state::{State, Status};
use quorate_spec::Claims;

/// Adds the claims that apply to the configured check.
pub(super) fn claims(model: &Check, claims: &mut Claims<Check>) {
    claims
        .always_step(
            "RB-S12",
            "thresholds: critical after exactly F failures in a row; recovery takes S successes in a row",
            honours_thresholds,
        )
        .because(reason::thresholds)
        .when_step(a_result_counts)
        .always_step("RB-S13", "registering a health check twice changes nothing", registered_twice_is_once)
        .because(reason::registered_twice_is_once)
        .when_step(is_registered_twice)
        .always_step(
            "RB-S14",
            "no stale results: only the probe in flight and the latest TTL deadline affect the status",
            no_stale_result,
        )
        .because(reason::no_stale_result)
        .when_step(a_result_counts)
        .always_step(
            "RB-S15",
            "no early reaping: removal is requested only after the full period in critical",
            reaped_in_time,
        )
        .because(reason::reaped_in_time)
        .when_step(is_reap)
        .always_step(
            "RB-S16",
            "no resurrection: a late registration does not bring back a deregistered check",
            no_resurrection,
        )
        .because(reason::no_resurrection)
        .when_step(is_registered_late)
        .always_step(
            "RB-L1",
            "readmission: an instance recovers after S successes in a row, unless it is flapping",
            admitted_in_time,
        )
        .because(reason::thresholds)
        .when_step(a_good_result_counts)
        .at_end(
            "RB-L4",
            "reaping: removal is eventually requested for an instance that stays critical",
            is_reaped,
        )
        .because(reason::is_reaped)
        .when(is_critical)
        .sometimes("RB-R3", "a host that was down is readmitted", admitted_again)
        .sometimes("RB-R5", "removal of a critical instance is requested", is_reaped);
    if model.falls > 0 {
        claims.sometimes(
            "RB-R2",
            "a flap is suppressed: an instance passes its probes but is held in critical",
            suppressed,
        );
    }
}

/// RB-S12: the status changes according to the thresholds. Sources: `success_before_passing` and
/// `failures_before_critical` in Consul's documentation of health checks; consul#10256, consul-esm#315.
pub fn honours_thresholds(model: &Check, before: &State, action: &Action, after: &State) -> bool {
    let Action::Count { .. } = action else { return true };
    let is_critical = after.status == Some(Status::Critical);
    match before.status {
        Some(Status::Critical) => is_critical || after.ends_in_successes(model.successes),
        _ => is_critical == after.ends_in_failures(model.failures),
    }
}

/// RB-S13: a repeated notification of a registration changes nothing. The registry repeats its notifications
/// after every leader change.
pub fn registered_twice_is_once(model: &Check, before: &State, action: &Action, after: &State) -> bool {
    !is_registered_twice(model, before, action, after) || before == after
}

/// RB-S14: only the probe in flight and the latest TTL deadline affect the status. Compare consul#4742.
pub fn no_stale_result(model: &Check, before: &State, action: &Action, _: &State) -> bool {
    match action {
        Action::Count { probe: Some(deadline), .. } if model.reports => {
            usize::from(*deadline) == before.results.len()
        }
        Action::Count { probe: Some(probe), .. } => before.is_awaited && *probe == before.sent,
        Action::Count { probe: None, .. } => model.reports,
        _ => true,
    }
}

/// RB-S15: removal is requested only after the instance has been critical for the full period, as with
/// Consul's `deregister_critical_service_after`.
pub fn reaped_in_time(_: &Check, before: &State, action: &Action, _: &State) -> bool {
    let Action::Reap = action else { return true };
    // `critical_since` is the index of the first result after the removal timer started.
    let since = before.critical_since.map(usize::from);
    let is_critical =
        |since: usize| before.results[since..].iter().all(|counted| counted.status == Status::Critical);
    before.status == Some(Status::Critical) && since.is_some_and(is_critical)
}

/// RB-S16: a late notification does not bring back a removed registration. Compare consul#3703.
pub fn no_resurrection(model: &Check, before: &State, action: &Action, after: &State) -> bool {
    !is_registered_late(model, before, action, after) || after.status.is_none()
}

/// RB-L1: an instance recovers within a bounded number of passing probes. Compare haproxy#1234 and
/// consul-esm#101.
pub fn admitted_in_time(model: &Check, before: &State, action: &Action, after: &State) -> bool {
    let must_recover = a_good_result_counts(model, before, action, after)
        && !model.is_held(before)
        && after.ends_in_successes(model.successes);
    !must_recover || after.status != Some(Status::Critical)
}

fn a_result_counts(_: &Check, _: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Count { .. })
}

fn a_good_result_counts(_: &Check, _: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Count { result: Status::Passing | Status::Warning, .. })
}

fn is_registered_twice(_: &Check, before: &State, action: &Action, _: &State) -> bool {
    let Action::Register { incarnation, .. } = *action else { return false };
    incarnation == before.incarnation && before.status.is_some()
}

fn is_registered_late(_: &Check, before: &State, action: &Action, _: &State) -> bool {
    let Action::Register { incarnation, .. } = *action else { return false };
    incarnation <= before.incarnation && before.status.is_none()
}

fn is_critical(_: &Check, state: &State) -> bool {
    state.status == Some(Status::Critical)
}

fn is_reap(_: &Check, _: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Reap)
}

/// RB-R3: the instance has recovered from critical.
pub fn admitted_again(_: &Check, state: &State) -> bool {
    let is_critical = |index: usize| state.results[index].status == Status::Critical;
    (1..state.results.len()).any(|index| is_critical(index - 1) && !is_critical(index))
}

/// Whether the check has requested the instance's removal. RB-R5 must reach this, and RB-L4 requires it in
/// final states.
pub fn is_reaped(_: &Check, state: &State) -> bool {
    state.is_reaped
}

/// RB-R2: flap damping keeps an instance critical although it has reached the success threshold. Compare
/// consul#2890.
pub fn suppressed(model: &Check, state: &State) -> bool {
    let is_critical = state.status == Some(Status::Critical);
    is_critical && model.is_held(state) && state.ends_in_successes(model.successes)
}
