//! The names by which stored traces still refer to this project's renamed models and scopes.

/// What a row of [`RENAMED`] names.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Part {
    Model,
    Scope,
}

/// The protocol, the stored name and the current name. A rename of a registered model or scope needs a row.
const RENAMED: &[(&str, Part, &str, &str)] = &[
    ("balance", Part::Model, "turns", "round-robin"),
    ("balance", Part::Scope, "told-late", "notified-late"),
    ("balance", Part::Scope, "told-twice", "notified-twice"),
    ("balance", Part::Scope, "urls-ignored", "long-ejection"),
    ("lock", Part::Scope, "L15-reign", "L15-term"),
    ("lock", Part::Scope, "reigns", "terms"),
    ("paxos", Part::Scope, "lessons", "catch-up"),
    ("paxos", Part::Scope, "taught-transfer", "catch-up-transfer"),
];

/// The current name of the model or scope that a trace of `protocol` calls `stored`.
pub(super) fn current<'a>(protocol: &str, part: Part, stored: &'a str) -> &'a str {
    let row = RENAMED.iter().find(|&&(owner, named, old, _)| (owner, named, old) == (protocol, part, stored));
    row.map_or(stored, |&(.., new)| new)
}
