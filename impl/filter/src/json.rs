//! Filters on JSON documents, with selectors that the caller defines.

use crate::error::{Error, Reason};
use crate::{grammar, language::Language};
use quorate_core::balance::filter::Operator;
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

/// A filter on JSON documents.
///
/// ```
/// use quorate_filter::{JsonFilter, Kind};
///
/// let selectors = [("Checks.Status", Kind::Text), ("Meta.*", Kind::Text)];
/// let filter = JsonFilter::parse("Checks.Status == passing and Meta.env != test", &selectors)?;
/// assert!(filter.matches(&serde_json::json!({"Checks": [{"Status": "warning"}, {"Status": "passing"}]})));
/// # Ok::<(), quorate_filter::Error>(())
/// ```
#[derive(Clone, Debug)]
pub struct JsonFilter(Vec<Part>);

#[derive(Clone, Debug)]
enum Part {
    Test(Test),
    And,
    Or,
    Not,
}

#[derive(Clone, Debug)]
struct Test {
    path: Vec<Step>,
    kind: Kind,
    operator: Operator,
    is_negated: bool,
}

#[derive(Clone, Debug)]
struct Step {
    name: String,
    /// A missing key of a map matches nothing, whereas a missing field has its type's zero value.
    is_key: bool,
}

struct Selectors<'s>(&'s [(&'s str, Kind)]);

impl JsonFilter {
    /// Parses a filter. A selector is a path with dots, in which `*` stands for any key of a map.
    ///
    /// # Errors
    /// As [`parse`](crate::parse).
    pub fn parse(text: &str, selectors: &[(&str, Kind)]) -> Result<JsonFilter, Error> {
        grammar::parse(text, &Selectors(selectors)).map(JsonFilter)
    }

    /// Whether the filter keeps the document.
    pub fn matches(&self, document: &Value) -> bool {
        let mut stack = Vec::new();
        for part in &self.0 {
            let mut pop = || stack.pop() == Some(true);
            let holds = match part {
                Part::Test(test) => test.holds(document, &test.path),
                Part::And => pop() & pop(),
                Part::Or => pop() | pop(),
                Part::Not => !pop(),
            };
            stack.push(holds);
        }
        stack.pop().unwrap_or(true)
    }
}

impl Test {
    fn holds(&self, value: &Value, path: &[Step]) -> bool {
        match (value, path) {
            (_, []) => self.compare(value) != self.is_negated,
            (Value::Array(items), _) => items.iter().any(|item| self.holds(item, path)),
            (_, [step, ..]) if step.is_key && value.get(&step.name).is_none() => self.is_negated,
            (_, [step, rest @ ..]) => self.holds(&value[&step.name], rest),
        }
    }

    fn compare(&self, value: &Value) -> bool {
        let items = value.as_array().map_or(&[][..], Vec::as_slice);
        match (self.kind, &self.operator) {
            (Kind::Text, operator) => operator.holds(value.as_str().unwrap_or_default()),
            (Kind::Number, Operator::Equals(text)) => text.parse() == Ok(value.as_i64().unwrap_or(0)),
            (Kind::Bool, Operator::Equals(text)) => boolean(text) == Some(*value == true),
            (_, Operator::Contains(text)) => {
                value.get(text).is_some() || items.iter().any(|item| item == text)
            }
            _ => items.is_empty() && value.as_object().is_none_or(|map| map.is_empty()),
        }
    }
}

fn boolean(text: &str) -> Option<bool> {
    text.to_ascii_lowercase().parse().ok()
}

impl Language for Selectors<'_> {
    type Selector = (Vec<Step>, Kind);
    type Part = Part;
    const AND: Part = Part::And;
    const OR: Part = Part::Or;
    const NOT: Part = Part::Not;

    fn selector(&self, path: Vec<String>) -> Result<Self::Selector, Reason> {
        let fits = |known: &str| {
            known.split('.').count() == path.len()
                && known.split('.').zip(&path).all(|(part, name)| part == "*" || part == name)
        };
        let (known, kind) =
            self.0.iter().find(|(known, _)| fits(known)).ok_or(Reason::Expected("a known selector"))?;
        Ok((
            known.split('.').zip(path).map(|(part, name)| Step { name, is_key: part == "*" }).collect(),
            *kind,
        ))
    }

    fn test((path, kind): Self::Selector, operator: Operator, is_negated: bool) -> Result<Part, Reason> {
        use Operator::{Contains, Equals, IsEmpty};
        let (is_valid, expected) = match kind {
            Kind::Text => (operator != IsEmpty, "`==`, `!=`, `in`, `contains` or `matches` for a string"),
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
            Kind::List => (operator == IsEmpty, "`is empty` for a list of objects"),
        };
        is_valid
            .then_some(Part::Test(Test { path, kind, operator, is_negated }))
            .ok_or(Reason::Expected(expected))
    }
}
