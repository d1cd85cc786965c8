//! The reason for a violation of each claim.

use super::*;
use crate::health::diagram::label;
use quorate_spec::Violation;

#[inline]
fn shown(state: &State) -> String {
    state.record().map_or("no record".to_owned(), |Record { incarnation, status }| {
        format!("registration {} as {}", incarnation.0, label(status))
    })
}

#[inline]
pub(super) fn is_settled(run: &Violation<Registered>) -> Option<String> {
    let state = run.last;
    Some(format!(
        "the instance has been {} for {ROUNDS} rounds, but the catalog has {}",
        label(state.stays?),
        shown(state)
    ))
}

#[inline]
pub(super) fn keeps_the_record(run: &Violation<Registered>) -> Option<String> {
    let (before, event, after) = (run.step()?.before, run.step()?.event, run.last);
    let Event::Apply(at) = event else { return None };
    Some(format!(
        "a command for registration {} changes the catalog, which had {} and has {}",
        before.sent[*at].about.0,
        shown(before),
        shown(after)
    ))
}

#[inline]
pub(super) fn keeps_the_status(run: &Violation<Registered>) -> Option<String> {
    let after = run.last;
    Some(format!(
        "the instance reported {}, but an earlier deadline makes it {}",
        run.when(|it| it.is_renewed),
        after.check.machine().status().map_or("unregistered", label)
    ))
}
