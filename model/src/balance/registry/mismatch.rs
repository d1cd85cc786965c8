//! The reasons why a step of the code does not refine the model.

use super::state::{LISTS, Record, Reply, State};
use quorate_spec::words::plural;

/// The name of one of the [`LISTS`].
pub(super) fn name(list: usize) -> &'static str {
    match (LISTS[list].is_tagged, LISTS[list].is_passing) {
        (false, false) => "the list of all instances",
        (false, true) => "the list of passing instances",
        (true, false) => "the list of tagged instances",
        (true, true) => "the list of tagged, passing instances",
    }
}

/// How the code's state `found` differs from the model's state `expected`.
pub(super) fn difference(expected: &State, found: &State) -> Option<String> {
    let describe = |record: &Option<Record>| match record {
        Some(record) => {
            let tag = if record.is_tagged { "tagged" } else { "untagged" };
            format!(
                "registration {} ({tag}, {})",
                record.registration.0,
                plural(record.number.0, "check result")
            )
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
    for (instance, (in_model, in_code)) in records.enumerate() {
        if in_model != in_code {
            return Some(format!(
                "{rule}instance {instance} should have {in_model}, but the code gives it {in_code}"
            ));
        }
    }

    let list = (0..LISTS.len()).find(|list| expected.lists[*list] != found.lists[*list])?;
    Some(format!(
        "{rule}{} should have index {}, but has {}",
        name(list),
        expected.lists[list].0,
        found.lists[list].0
    ))
}
