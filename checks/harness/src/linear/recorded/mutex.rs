//! A lock without tokens. It is checked as a register: acquire and release are each a compare-and-set.

use super::call::{Call, Specification};
use super::event::{Event, Kind, Record};
use super::value::Value;

/// The register's value while nobody holds the mutex.
pub(super) fn free() -> Value {
    Value::Literal("free".into())
}

/// The compare-and-set for an acquire or a release.
pub(super) fn call(spec: Specification, invocation: &Event) -> Call {
    let held = match spec {
        Specification::OwnedMutex => Value::Literal(format!("held by process {}", invocation.process).into()),
        _ => Value::Literal("held".into()),
    };
    if invocation.function == "acquire" { Call::Cas(free(), held) } else { Call::Cas(held, free()) }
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
