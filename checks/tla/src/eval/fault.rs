//! Errors of evaluation, and the limits beyond which it fails.

use crate::expr::Expr;
use crate::source::Node;
use crate::value::Value;
use std::fmt;

/// The most elements of a set, a sequence or a function that is built, and the most initial states.
pub(super) const MAX_ELEMENTS: usize = 20_000_000;

pub(super) const MAX_SUCCESSORS: usize = 2_000_000;

/// The largest set that a constructor goes through without building it, as in `{s \in SUBSET S : …}`.
pub(super) const MAX_VISITED: u128 = 1 << 32;

/// The most calls that may be unfinished at once.
pub(super) const MAX_CALLS: u32 = 10_000;

/// How deeply the values of a state may be nested. Printing and dropping them recurses on the caller's stack.
pub(super) const MAX_HEIGHT: u32 = 200;

pub(crate) type Outcome<T> = Result<T, Fault>;

/// It is boxed to keep every result of the evaluator small.
pub(crate) struct Fault(Box<Details>);

struct Details {
    cause: Cause,
    /// The end of a sentence that begins with the expression.
    text: String,
    place: Option<Node>,
    /// Whether an `Assert` is false, which is a finding about the specification and no mistake in its text.
    is_assertion: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    /// A variable has no value yet.
    Unassigned,
    /// A set is infinite or too large.
    Unlistable,
    Other,
}

impl Fault {
    #[cold]
    pub(crate) fn new(text: impl Into<String>) -> Fault {
        Fault::of(Cause::Other, text)
    }

    #[cold]
    pub(super) fn of(cause: Cause, text: impl Into<String>) -> Fault {
        Fault(Box::new(Details { cause, text: text.into(), place: None, is_assertion: false }))
    }

    #[cold]
    pub(super) fn assertion(message: &Value) -> Fault {
        let mut fault = Fault::new(format!("fails: {}", message.shown()));
        fault.0.is_assertion = true;
        fault
    }

    pub(crate) fn is_assertion(&self) -> bool {
        self.0.is_assertion
    }

    #[cold]
    pub(super) fn expected(wanted: &str, found: &Value) -> Fault {
        Fault::new(format!("fails: expected {wanted}, got {}", found.brief()))
    }

    #[cold]
    pub(super) fn too_large() -> Fault {
        Fault::of(Cause::Unlistable, format!("is too large to list: the limit is {MAX_ELEMENTS} elements"))
    }

    /// Names the innermost expression that the user has written.
    #[cold]
    pub(super) fn at(mut self, expr: &Expr) -> Fault {
        if self.0.place.as_ref().is_none_or(Node::is_built_in) {
            self.0.place = Some(expr.node.clone());
        }
        self
    }

    /// For a fault at the end of a step. The innermost expression is then merely the last one, and not to blame.
    #[cold]
    pub(crate) fn in_action(self, action: &str) -> Fault {
        Fault::of(self.0.cause, format!("ends a step of {action}, which {}", self.0.text))
    }

    pub(crate) fn cause(&self) -> Cause {
        self.0.cause
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0.place {
            Some(node) => node.error(&self.0.text).fmt(f),
            None => write!(f, "it {}", self.0.text),
        }
    }
}

pub(super) fn check_size(size: usize) -> Outcome<()> {
    if size > MAX_ELEMENTS { Err(Fault::too_large()) } else { Ok(()) }
}
