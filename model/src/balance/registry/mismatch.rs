//! The reasons why a step of the code does not refine the model.

use super::state::{LISTS, Record, Reply, State};
use quorate_spec::words::plural;

/// The name of one of the [`LISTS`].
pub(super) fn name(at: usize) -> &'static str {
    match (LISTS[at].is_tagged, LISTS[at].is_passing) {
        (false, false) => "the list of all instances",
        (false, true) => "the list of passing instances",
        (true, false) => "the list of tagged instances",
        (true, true) => "the list of tagged, passing instances",
    }
}

pub(super) fn difference(expected: &State, found: &State) -> Option<String> {
    let describe = |record: &Option<Record>| match record {
        Some(it) => {
            let tag = if it.is_tagged { "tagged" } else { "untagged" };
            format!("registration {} ({tag}, {})", it.registration.0, plural(it.number.0, "check result"))
        }
        None => "no registration".to_owned(),
    };

    let rule = match expected.reply {
        Some(Reply::Stale) => "the request was sent before a later change and must be refused, so ",
        Some(Reply::Unknown) => "the request is not for the current registration and must be refused, so ",
        Some(Reply::Registered) => "only an unregistered instance gets a new registration, so ",
        _ => "",
    };

    let records = expected.records.iter().map(describe).zip(found.records.iter().map(describe));
    if let Some((at, (due, own))) = records.enumerate().find(|(_, it)| it.0 != it.1) {
        return Some(format!("{rule}instance {at} should have {due}, but the code gives it {own}"));
    }

    let at = (0..LISTS.len()).find(|at| expected.lists[*at] != found.lists[*at])?;
    Some(format!(
        "{rule}{} should have index {}, but has {}",
        name(at),
        expected.lists[at].0,
        found.lists[at].0
    ))
}
