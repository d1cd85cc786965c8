//! Comparisons of a selector with a value.

use super::{
    MAX_VALUE_BYTES,
    pattern::Pattern,
    selector::{KNOWN, Selector},
};
use serde::{Deserialize, Serialize};

/// The comparison of a selector with a value.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Comparison {
    /// What it looks at.
    pub selector: Selector,
    /// What must be true of it.
    pub operator: Operator,
    /// The opposite must be true: `!=`, `not in`. Of several checks, the opposite must be true of one.
    pub is_negated: bool,
}

/// What can be true of a value.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Operator {
    /// It is this one. A number is written in decimal.
    Equals(String),
    /// It has this tag, key or part.
    Contains(String),
    /// A part of it matches a regular expression.
    Matches(Pattern),
    /// It has nothing in it.
    IsEmpty,
}

/// The reason why there is no such filter.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Invalid {
    /// A selector that is not known.
    #[error("there is no selector {0}; the known ones are {KNOWN}")]
    Selector(String),
    /// An operator that makes no sense for this selector.
    #[error("{0} has no such operator; it has {1}")]
    Operator(Selector, &'static str),
    /// A number is compared with this.
    #[error("{0} is a whole number, and {1:?} is none")]
    Number(Selector, String),
    /// A value is too long.
    #[error("a value has more than 512 bytes")]
    Long,
    /// There are too many comparisons.
    #[error("there are more than 64 comparisons")]
    Many,
    /// An operator lacks an operand, or an operand its operator.
    #[error("an operator lacks an operand, or an operand its operator")]
    Operands,
}

impl Operator {
    /// Is it true of this text?
    pub fn holds(&self, text: &str) -> bool {
        match self {
            Operator::Equals(value) => text == value,
            Operator::Contains(part) => text.contains(part),
            Operator::Matches(pattern) => pattern.is_match(text),
            Operator::IsEmpty => text.is_empty(),
        }
    }

    /// Is it true of this number?
    pub fn holds_for_number(&self, number: u32) -> bool {
        matches!(self, Operator::Equals(value) if value.parse() == Ok(i64::from(number)))
    }

    /// The value that it compares with.
    fn value(&self) -> &str {
        match self {
            Operator::Equals(value) | Operator::Contains(value) => value,
            Operator::Matches(pattern) => pattern.text(),
            Operator::IsEmpty => "",
        }
    }
}

impl Comparison {
    /// Does it make sense?
    ///
    /// # Errors
    /// If the selector does not have this operator, or if the value is too long, or not a number where one is needed.
    pub fn validate(&self) -> Result<(), Invalid> {
        use Operator::{Contains, Equals, IsEmpty};
        let Comparison { selector, operator, .. } = self;
        let is_number = matches!(selector, Selector::Port | Selector::Weight);
        let (has_it, operators) = match selector {
            Selector::Port | Selector::Weight => (matches!(operator, Equals(_)), "== and !="),
            Selector::Tags | Selector::Meta => {
                (matches!(operator, Contains(_) | IsEmpty), "in, contains and is empty")
            }
            Selector::Checks => (*operator == IsEmpty, "is empty"),
            Selector::Service
            | Selector::Id
            | Selector::Address
            | Selector::Fact(_)
            | Selector::CheckId
            | Selector::CheckStatus => (*operator != IsEmpty, "==, !=, in, contains and matches"),
        };
        let key = if let Selector::Fact(key) = selector { key.len() } else { 0 };
        let value = operator.value();
        if !has_it {
            Err(Invalid::Operator(selector.clone(), operators))
        } else if key.max(value.len()) > MAX_VALUE_BYTES {
            Err(Invalid::Long)
        } else if is_number && value.parse::<i64>().is_err() {
            Err(Invalid::Number(selector.clone(), value.to_owned()))
        } else {
            Ok(())
        }
    }
}
