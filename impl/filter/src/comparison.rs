//! One comparison: its selector, its operator, and whether it holds for a document.

use crate::error::Reason;
use crate::pattern::Pattern;
use serde_json::Value;

/// The type of a selector, which decides its operators.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Kind {
    /// A string: `==`, `in` and `matches`.
    Text,
    /// An integer: `==`.
    Number,
    /// A boolean: `==`.
    Bool,
    /// A list of strings, or the keys of a map: `in` and `is empty`.
    Set,
    /// A list of objects: `is empty`. A comparison of one of their fields holds if it does for any of them.
    List,
}

/// The path to a field, and the type of that field.
#[derive(Clone, Debug)]
pub(crate) struct Selector {
    path: Vec<Step>,
    kind: Kind,
}

#[derive(Clone, Debug)]
struct Step {
    name: String,
    /// A missing key of a map matches nothing, whereas a missing field has its type's zero value.
    is_key: bool,
}

impl Selector {
    /// Looks a path up among the known selectors.
    pub(crate) fn find(path: Vec<String>, selectors: &[(&str, Kind)]) -> Result<Selector, Reason> {
        let fits = |known: &str| {
            known.split('.').count() == path.len()
                && known.split('.').zip(&path).all(|(part, name)| part == "*" || part == name)
        };
        let &(known, kind) =
            selectors.iter().find(|(known, _)| fits(known)).ok_or(Reason::Expected("a known selector"))?;

        let steps = known.split('.').zip(path).map(|(part, name)| Step { name, is_key: part == "*" });
        Ok(Selector { path: steps.collect(), kind })
    }
}

/// A condition on a field.
#[derive(Clone, Debug)]
pub(crate) enum Operator {
    Equals(String),
    /// The field contains this tag, key or substring.
    Contains(String),
    Matches(Pattern),
    IsEmpty,
}

#[derive(Clone, Debug)]
pub(crate) struct Comparison {
    selector: Selector,
    operator: Operator,
    /// As in `!=` and `not in`. Within a list, one element that satisfies the negated condition is enough.
    is_negated: bool,
}

impl Comparison {
    /// Fails if the selector's type does not support the operator or its value.
    pub(crate) fn new(
        selector: Selector,
        operator: Operator,
        is_negated: bool,
    ) -> Result<Comparison, Reason> {
        use Operator::{Contains, Equals, IsEmpty};

        let (is_valid, expected) = match selector.kind {
            Kind::Text => {
                (!matches!(operator, IsEmpty), "`==`, `!=`, `in`, `contains` or `matches` for a string")
            }
            Kind::Number => {
                (matches!(&operator, Equals(it) if it.parse::<i64>().is_ok()), "`==` or `!=` with an integer")
            }
            Kind::Bool => {
                (matches!(&operator, Equals(it) if boolean(it).is_some()), "`==` or `!=` with true or false")
            }
            Kind::Set => (
                matches!(operator, Contains(_) | IsEmpty),
                "`in`, `contains` or `is empty` for a list or map",
            ),
            Kind::List => (matches!(operator, IsEmpty), "`is empty` for a list of objects"),
        };
        if is_valid {
            Ok(Comparison { selector, operator, is_negated })
        } else {
            Err(Reason::Expected(expected))
        }
    }

    pub(crate) fn holds(&self, document: &Value) -> bool {
        self.holds_at(document, &self.selector.path)
    }

    fn holds_at(&self, value: &Value, path: &[Step]) -> bool {
        match (value, path) {
            (_, []) => self.compare(value) != self.is_negated,
            (Value::Array(items), _) => items.iter().any(|item| self.holds_at(item, path)),
            (_, [step, ..]) if step.is_key && value.get(&step.name).is_none() => self.is_negated,
            (_, [step, rest @ ..]) => self.holds_at(&value[&step.name], rest),
        }
    }

    fn compare(&self, value: &Value) -> bool {
        let text = value.as_str().unwrap_or_default();
        let items = value.as_array().map_or(&[][..], Vec::as_slice);

        match (&self.operator, self.selector.kind) {
            (Operator::Equals(wanted), Kind::Number) => wanted.parse() == Ok(value.as_i64().unwrap_or(0)),
            (Operator::Equals(wanted), Kind::Bool) => boolean(wanted) == Some(*value == true),
            (Operator::Equals(wanted), _) => text == wanted,
            (Operator::Contains(wanted), Kind::Text) => text.contains(wanted),
            (Operator::Contains(wanted), _) => {
                value.get(wanted).is_some() || items.iter().any(|item| item == wanted)
            }
            (Operator::Matches(pattern), _) => pattern.is_match(text),
            (Operator::IsEmpty, _) => items.is_empty() && value.as_object().is_none_or(|map| map.is_empty()),
        }
    }
}

fn boolean(text: &str) -> Option<bool> {
    text.to_ascii_lowercase().parse().ok()
}
