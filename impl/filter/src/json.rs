//! Filters on JSON documents, with selectors that the caller defines.

use crate::comparison::Kind;
use crate::error::Error;
use crate::grammar::{self, Part};
use serde_json::Value;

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

impl JsonFilter {
    /// Parses a filter. A selector is a path with dots, in which `*` stands for any key of a map.
    ///
    /// # Errors
    /// If the text has a syntax error, names an unknown selector, uses an operator or value that its selector
    /// does not support, or exceeds a limit. The error gives the position.
    pub fn parse(text: &str, selectors: &[(&str, Kind)]) -> Result<JsonFilter, Error> {
        grammar::parse(text, selectors).map(JsonFilter)
    }

    /// Whether the filter keeps the document.
    pub fn matches(&self, document: &Value) -> bool {
        let mut stack = Vec::new();
        for part in &self.0 {
            let mut pop = || stack.pop() == Some(true);
            let holds = match part {
                Part::Comparison(comparison) => comparison.holds(document),
                Part::And => pop() & pop(),
                Part::Or => pop() | pop(),
                Part::Not => !pop(),
            };
            stack.push(holds);
        }
        stack.pop().unwrap_or(true)
    }
}
