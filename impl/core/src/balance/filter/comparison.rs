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
    /// The field that is compared.
    pub selector: Selector,
    /// The condition on the field.
    pub operator: Operator,
    /// Whether the operator is negated, as in `!=` and `not in`. If an instance has several health checks, it
    /// is enough that one of them satisfies the negated condition.
    pub is_negated: bool,
}

/// A condition on a field.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Operator {
    /// The field equals this value. Numbers are written in decimal.
    Equals(String),
    /// The field contains this tag, key or substring.
    Contains(String),
    /// A substring of the field matches a regular expression.
    Matches(Pattern),
    /// The field is empty.
    IsEmpty,
}

/// Why a filter is invalid.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Invalid {
    /// The selector is unknown.
    #[error("unknown selector {0}; expected one of {KNOWN}")]
    Selector(String),
    /// The selector does not support the operator. The text lists the supported ones.
    #[error("{0} does not support this operator; it supports {1}")]
    Operator(Selector, &'static str),
    /// A numeric selector is compared with a value that is not an integer.
    #[error("{0} expects an integer, got {1:?}")]
    Number(Selector, String),
    /// A value is too long.
    #[error("a value has more than 512 bytes")]
    Long,
    /// There are too many comparisons.
    #[error("there are more than 64 comparisons")]
    Many,
    /// The filter's operands and operators do not form exactly one postfix expression.
    #[error("an operator is missing an operand, or two operands have no operator")]
    Operands,
}

impl Operator {
    /// Whether the condition holds for this text.
    pub fn holds(&self, text: &str) -> bool {
        match self {
            Operator::Equals(value) => text == value,
            Operator::Contains(part) => text.contains(part),
            Operator::Matches(pattern) => pattern.is_match(text),
            Operator::IsEmpty => text.is_empty(),
        }
    }

    /// Whether the condition holds for this number.
    pub fn holds_for_number(&self, number: u32) -> bool {
        matches!(self, Operator::Equals(value) if value.parse() == Ok(i64::from(number)))
    }

    /// The operator's argument.
    fn value(&self) -> &str {
        match self {
            Operator::Equals(value) | Operator::Contains(value) => value,
            Operator::Matches(pattern) => pattern.text(),
            Operator::IsEmpty => "",
        }
    }
}

impl Comparison {
    /// Checks that the comparison is valid.
    ///
    /// # Errors
    /// If the selector does not support the operator, the value is too long, or a numeric selector gets a
    /// non-integer.
    pub fn validate(&self) -> Result<(), Invalid> {
        use Operator::{Contains, Equals, IsEmpty};
        let Comparison { selector, operator, .. } = self;
        let is_number = matches!(selector, Selector::Port | Selector::Weight);
        let (is_supported, operators) = match selector {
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

        let key_bytes = if let Selector::Fact(key) = selector { key.len() } else { 0 };
        let value = operator.value();
        if !is_supported {
            Err(Invalid::Operator(selector.clone(), operators))
        } else if key_bytes.max(value.len()) > MAX_VALUE_BYTES {
            Err(Invalid::Long)
        } else if is_number && value.parse::<i64>().is_err() {
            Err(Invalid::Number(selector.clone(), value.to_owned()))
        } else {
            Ok(())
        }
    }
}
