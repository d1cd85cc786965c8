//! The error type, and how an error ends a running check.

/// Why a specification or its configuration cannot be used. The message names the text and the cause.
#[derive(Clone, thiserror::Error)]
#[error("{0}")]
#[non_exhaustive]
pub struct Error(pub(crate) String);

pub(crate) type Result<T> = std::result::Result<T, Error>;

/// `unwrap` prints this form, which would otherwise double every backslash of a formula.
impl std::fmt::Debug for Error {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

/// The value of `result`. An error ends the check by a panic, which no claim can take for a refusal or a violation.
pub(crate) fn or_stop<T>(result: Result<T>) -> T {
    result.unwrap_or_else(|error| panic!("{}", without_verdict(error)))
}

/// The message by which the harness tells an error in a specification from a panic of Rust code.
pub(crate) fn without_verdict(error: impl std::fmt::Display) -> String {
    format!("TLA+ {}{error}", quorate::verdict::NO_VERDICT)
}
