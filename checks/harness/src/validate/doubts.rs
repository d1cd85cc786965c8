//! The reasons why a log is not accepted although a run explains its events: a part of it may have been overlooked.

use quorate_spec::Kind;
use quorate_spec::words::list;
use std::collections::BTreeSet;
use std::path::Path;

pub(super) fn file_without_events(file: &Path) -> String {
    format!("{} has no event. If its process has taken no step, leave the file out.", file.display())
}

pub(super) fn garbled_line(location: &str) -> String {
    format!("{location} is not JSON, but may be a damaged event. Repair the line, or remove it.")
}

pub(super) fn misnamed_argument(
    location: &str,
    field: &str,
    kind: Kind,
    lacking: &BTreeSet<String>,
) -> String {
    let lacking = list(lacking.iter().map(|argument| format!("`{argument}`")));
    format!(
        "{location} has the field `{field}`, which {kind} does not have, and lacks {lacking}. {}",
        remedy(field)
    )
}

/// `meant` is `action`, `receive`, `state` or a path within `state`.
pub(super) fn misnamed_reserved_field(location: &str, field: &str, meant: &str) -> String {
    format!(
        "{location} has the field `{field}`, which is not compared, and lacks `{meant}`. {}",
        remedy(field)
    )
}

fn remedy(field: &str) -> String {
    format!("Rename the field, or declare it by `extra_fields` or `--extra-fields {field}`.")
}
