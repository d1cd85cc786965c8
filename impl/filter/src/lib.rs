//! Filters for the registry of services, written as for Consul: `Service.Meta.env == "prod" and "v2" in Service.Tags`.
//!
//! ```
//! use quorate_core::balance::registry::{Command, Found, Instance, Name, Query, Registry, Set};
//! use quorate_machine::Replicated;
//!
//! let mut registry = Registry::default();
//! for (index, port) in [(0, 80), (1, 8080)] {
//!     let instance = Instance::new(Name::new("web", &format!("web-{index}")), "10.0.0.7", port).tag("v2");
//!     registry.apply(index, &Command::Register { instance: instance.into(), seen: 0 });
//! }
//!
//! let filter = quorate_filter::parse(r#""v2" in Service.Tags and Service.Port == 8080"#)?;
//! let list = Set { service: "web".into(), tag: None, is_passing: false };
//! let answer = registry.query(&Query::Filtered(list, filter));
//! assert!(matches!(&answer.found, Found::Instances(found) if found.len() == 1));
//!
//! // An error says where and what.
//! let error = quorate_filter::parse("Service.Port == 80 and Service.Prot == 80").expect_err("it is misspelt");
//! assert!(error.to_string().starts_with("column 24: there is no selector Service.Prot; the known ones are "));
//! # Ok::<(), quorate_filter::Error>(())
//! ```
//!
//! # The language
//!
//! | expression | holds if |
//! |---|---|
//! | `<selector> == <value>`, `!=` | it is the value, or not |
//! | `<value> in <selector>`, `not in` | it has this tag, key or part, or not |
//! | `<selector> contains <value>`, `not contains` | the same |
//! | `<selector> matches <value>`, `not matches` | the regular expression matches a part of it, or not |
//! | `<selector> is empty`, `is not empty` | there is nothing in it, or something |
//! | `not <expression>` | the expression does not hold |
//! | `<expression> and <expression>` | both hold; `and` binds less closely than `not` |
//! | `<expression> or <expression>` | one of them holds; `or` binds less closely than `and` |
//! | `( <expression> )` | the expression in it holds |
//!
//! * **Selectors** are listed in [`quorate_core::balance::filter`], with their meaning. A key that is no plain word
//!   stands in brackets, `Service.Meta["my-key"]`; or the whole selector is a JSON pointer in quotation marks,
//!   `"/Service/Meta/my-key"`.
//! * **Values** are words, numbers, or text in quotation marks or backticks. Between quotation marks a backslash
//!   begins an escape, such as `\n`, `\"`, `\x22` or `\u00e9`; between backticks it is a letter like any other.
//!   Before `in`, the value `not` needs quotation marks.
//! * **Regular expressions** have the syntax of the `regex` crate, which is nearly that of Consul. As there, `\d`,
//!   `\s`, `\w` and `\b` only know ASCII. Classes like `\pL` are not supported.
//! * An empty text is a filter that holds for every instance.
//!
//! # Why a package of its own
//!
//! A core stays tiny: it has the [filter](Filter) as plain data, and evaluates it. The parsers, of this language and
//! of regular expressions, are here. A server that takes requests as text needs them; a program that builds its
//! filters as data does not.
//!
//! # Limits
//!
//! A text has at most 64 comparisons and 64 nested parentheses, and a value at most 512 bytes. The states of a regular
//! expression must fit into 16 KiB, and those that disregard case have at most 256 classes together. The time to read a text is proportional to its length, whatever stands in it.
//!
//! Sources: Consul's documentation of filtering; the grammar of `go-bexpr`.

mod error;
mod grammar;
mod pattern;

pub use error::{Error, Reason};
pub use quorate_core::balance::filter::Filter;

use winnow::Parser;

/// Reads a filter.
///
/// # Errors
/// If the text is not in the language, names an unknown selector, compares what cannot be compared, or exceeds a
/// limit. The error says where.
pub fn parse(text: &str) -> Result<Filter, Error> {
    if text.trim().is_empty() {
        return Ok(Filter::default());
    }
    grammar::filter.parse(text).map_err(|error| {
        let before = text.get(..error.offset()).unwrap_or(text);
        Error { column: before.chars().count() + 1, reason: error.into_inner() }
    })
}
