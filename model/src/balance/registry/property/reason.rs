//! The reason for a violation of each claim.
//!
//! A function that takes a `Violation` explains a counterexample, or returns `None` if it finds no cause.

use super::*;
use crate::balance::registry::mismatch::name;
use quorate_spec::words::or_none;
use quorate_spec::{Step, Violation, property};

/// Explains a violation of RB-S13-checked (an instance is passing only after a successful health check).
pub(super) fn nothing_unchecked_passes(run: &Violation<Registry>) -> Option<String> {
    let state = run.last;
    let is_unchecked = |record: Record| record.is_passing && record.number == Number(0);
    let instance = state.records.iter().position(|record| record.is_some_and(is_unchecked))?;
    Some(format!("instance {instance} is listed as passing, but no health check has reported on it yet"))
}

/// Explains a violation of RB-S13-twice (registering an instance twice changes nothing).
pub(super) fn twice_is_once(run: &Violation<Registry>) -> Option<String> {
    let Step { before, event, after, .. } = run.step()?;
    let Action::Register { instance, .. } = *event else { return None };
    let registration =
        |state: &State| or_none(state.records[usize::from(instance)].map(|record| record.registration.0));
    let old = registration(before);
    let new = registration(after);

    Some(format!(
        "instance {instance} is registered again with the same data, but the registry changes: it had \
         registration {old}, and now has registration {new}"
    ))
}

/// Explains a violation of RB-S14-report (a health report for an earlier registration, or older than the last
/// report, has no effect).
pub(super) fn late_results_are_void(run: &Violation<Registry>) -> Option<String> {
    let Step { before, event, .. } = run.step()?;
    let Action::Report { instance, registration, number, .. } = *event else { return None };
    let record = before.records[usize::from(instance)]?;

    if record.registration == registration {
        return Some(format!(
            "result {} changes instance {instance}, which already had result {}",
            number.0, record.number.0
        ));
    }
    Some(format!(
        "a result for registration {} changes instance {instance}, whose current registration is {}",
        registration.0, record.registration.0
    ))
}

/// Explains a violation of RB-S16-register (a registration that was sent before the instance was removed has
/// no effect).
pub(super) fn nothing_comes_back(run: &Violation<Registry>) -> Option<String> {
    let Step { before, event, .. } = run.step()?;
    let Action::Register { instance, seen, .. } = *event else { return None };
    Some(format!(
        "instance {instance} was removed at index {}, but a registration that was sent earlier, at \
         index {}, brings it back",
        before.removed[usize::from(instance)].0,
        seen.0
    ))
}

/// Explains a violation of RB-S17 (the index of a service list never decreases).
pub(super) fn indices_never_go_back(run: &Violation<Registry>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let changes = (0..LISTS.len()).map(|list| (name(list), before.lists[list].0, after.lists[list].0));
    property::monotonicity("the index of", changes).err()
}

/// Explains a violation of RB-S17-change (the index of a service list increases if and only if the list
/// changes).
pub(super) fn an_index_is_that_of_the_last_change(run: &Violation<Registry>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    (0..LISTS.len()).find_map(|list| {
        let old = before.lists[list].0;
        let new = after.lists[list].0;
        let has_changed = before.members(LISTS[list]) != after.members(LISTS[list]);
        let has_grown = new > old;
        if has_grown == has_changed {
            return None;
        }

        let how = if has_changed { "changes" } else { "does not change" };
        Some(format!("{} {how}, but its index goes from {old} to {new}", name(list)))
    })
}
