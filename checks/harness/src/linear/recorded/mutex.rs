//! A lock without tokens. It is checked as a register: acquire and release are each a compare-and-set.

use super::event::{Event, Kind, Record};
use super::value::Value;

/// The register's value while nobody holds the mutex.
pub(super) fn free() -> Value {
    Value::Literal("free".into())
}

/// The register's value while the mutex is held. It names the `owner` if no other process may release the mutex.
pub(super) fn held(owner: Option<&Value>) -> Value {
    match owner {
        Some(process) => Value::Literal(format!("held by process {process}").into()),
        None => Value::Literal("held".into()),
    }
}

/// Whether the event's value is `[key nil]`, as Jepsen writes independent keys.
pub(super) fn has_only_key(event: &Event) -> bool {
    matches!(event.value.as_ref().and_then(Value::pair), Some((_, Value::Nil)))
}

/// Whether no invocation and no success has a value that might be a token.
pub(super) fn has_no_tokens(records: &[Record]) -> bool {
    let mut events = records.iter().flat_map(Record::events);
    events.all(|event| {
        let is_ignored = matches!(event.kind, Kind::Fail | Kind::Info);
        is_ignored || matches!(event.value, None | Some(Value::Nil)) || has_only_key(event)
    })
}
