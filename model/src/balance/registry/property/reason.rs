//! The reason for a violation of each claim.

use super::*;
use crate::balance::registry::mismatch::name;
use quorate_spec::words::or_none;
use quorate_spec::{Step, Violation, property};

pub(super) fn nothing_unchecked_passes(run: &Violation<Registry>) -> Option<String> {
    let state = run.last;
    let at =
        state.records.iter().position(|it| it.is_some_and(|it| it.is_passing && it.number == Number(0)))?;
    Some(format!("instance {at} is listed as passing, but no health check has reported on it yet"))
}

pub(super) fn twice_is_once(run: &Violation<Registry>) -> Option<String> {
    let Step { before, event, after, .. } = run.step()?;
    let Action::Register { instance, .. } = *event else { return None };
    let [old, new] =
        [before, after].map(|it| or_none(it.records[usize::from(instance)].map(|it| it.registration.0)));
    Some(format!(
        "instance {instance} is registered again with the same data, but the registry changes: it had \
         registration {old}, and now has registration {new}"
    ))
}

pub(super) fn late_results_are_void(run: &Violation<Registry>) -> Option<String> {
    let Step { before, event, .. } = run.step()?;
    let Action::Report { instance, registration, number, .. } = *event else { return None };
    let record = before.records[usize::from(instance)]?;
    Some(match record.registration == registration {
        true => format!(
            "result {} changes instance {instance}, which already had result {}",
            number.0, record.number.0
        ),
        false => format!(
            "a result for registration {} changes instance {instance}, whose current registration is {}",
            registration.0, record.registration.0
        ),
    })
}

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

pub(super) fn indices_never_go_back(run: &Violation<Registry>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    property::monotonicity(
        "the index of",
        (0..LISTS.len()).map(|at| (name(at), before.lists[at].0, after.lists[at].0)),
    )
    .err()
}

pub(super) fn an_index_is_that_of_the_last_change(run: &Violation<Registry>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    (0..LISTS.len()).find_map(|at| {
        let old = before.lists[at].0;
        let new = after.lists[at].0;
        let has_changed = before.members(LISTS[at]) != after.members(LISTS[at]);
        let how = if has_changed { "changes" } else { "does not change" };
        ((new > old) != has_changed)
            .then(|| format!("{} {how}, but its index goes from {old} to {new}", name(at)))
    })
}
