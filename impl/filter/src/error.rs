//! Parse errors.

use winnow::{
    error::{AddContext, ParserError},
    stream::Stream,
};

/// An error in the text of a filter, with its position.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("column {column}: {reason}")]
pub struct Error {
    /// The position in characters from the start of the text, counted from 1.
    pub column: usize,
    /// The reason.
    pub reason: Reason,
}

/// What is wrong at an error's position.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Reason {
    /// A different token was expected.
    #[error("expected {0}")]
    Expected(&'static str),
    /// The regular expression that starts here is too long.
    #[error("a value has more than 512 bytes")]
    Long,
    /// The comparison that starts here is one too many.
    #[error("there are more than 64 comparisons")]
    Many,
    /// The value that starts here is not a valid regular expression.
    #[error("invalid regular expression: {0}")]
    Pattern(String),
    /// Parentheses are nested more than 64 deep.
    #[error("more than 64 parentheses are open")]
    Deep,
}

/// The placeholder in a `Reason::Expected` that does not yet say what was expected. An enclosing parser replaces it.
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
