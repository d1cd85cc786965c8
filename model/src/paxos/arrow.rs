//! Messages in the diagrams of the liveness models.

use quorate_spec::DiagramMessage;

/// A message from one lane to another. Its key omits `label`, because the numbers in a label may be normalised while the
/// message is in flight.
pub(super) fn arrow(kind: &str, label: String, from: &str, to: &str) -> DiagramMessage {
    let key = format!("{kind} {from} {to}");
    DiagramMessage { key, kind: kind.to_owned(), label, from: from.to_owned(), to: to.to_owned() }
}
