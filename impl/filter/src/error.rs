//! The reasons why a text is not a filter.

use quorate_core::balance::filter::Invalid;
use winnow::{
    error::{AddContext, ParserError},
    stream::Stream,
};

/// A text is not a filter.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("column {column}: {reason}")]
pub struct Error {
    /// The place, in characters from the start of the text. The first one is 1.
    pub column: usize,
    /// The reason.
    pub reason: Reason,
}

/// The error at one place of a text.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Reason {
    /// Something else should stand here.
    #[error("expected {0}")]
    Expected(&'static str),
    /// The comparison that begins here makes no sense, or the filter that does.
    #[error(transparent)]
    Invalid(#[from] Invalid),
    /// The value that begins here is no regular expression.
    #[error("no regular expression: {0}")]
    Pattern(String),
    /// There are more than 64 parentheses around this place.
    #[error("more than 64 parentheses are open")]
    Deep,
}

/// The placeholder for an expectation without a name. The parser's caller knows the name.
const NAMELESS: &str = "";

impl<'t> ParserError<&'t str> for Reason {
    type Inner = Reason;

    fn from_input(_: &&'t str) -> Reason {
        Reason::Expected(NAMELESS)
    }

    fn into_inner(self) -> Result<Reason, Reason> {
        Ok(self)
    }
}

impl<'t> AddContext<&'t str> for Reason {
    fn add_context(self, _: &&'t str, _: &<&'t str as Stream>::Checkpoint, expected: &'static str) -> Reason {
        if self == Reason::Expected(NAMELESS) { Reason::Expected(expected) } else { self }
    }
}
