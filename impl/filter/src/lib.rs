//! A parser for Consul's filter language: `Service.Meta.env == "prod" and "v2" in Service.Tags`.
//!
//! ```
//! # #![allow(deprecated)]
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
//! // An error gives the position and the reason.
//! let error = quorate_filter::parse("Service.Port == 80 and Service.Prot == 80").expect_err("expected a typo error");
//! assert!(error.to_string().starts_with("column 24: unknown selector Service.Prot; expected one of "));
//! # Ok::<(), quorate_filter::Error>(())
//! ```
//!
//! # The language
//!
//! | expression | holds if |
//! |---|---|
//! | `<selector> == <value>`, `!=` | the field equals the value, or does not |
//! | `<value> in <selector>`, `not in` | the field contains this tag, key or substring, or does not |
//! | `<selector> contains <value>`, `not contains` | the same as `in` |
//! | `<selector> matches <value>`, `not matches` | the regular expression matches a substring of the field, or does not |
//! | `<selector> is empty`, `is not empty` | the field is empty, or is not |
//! | `not <expression>` | the expression does not hold |
//! | `<expression> and <expression>` | both hold; `and` has lower precedence than `not` |
//! | `<expression> or <expression>` | at least one holds; `or` has lower precedence than `and` |
//! | `( <expression> )` | the inner expression holds |
//!
//! * **Selectors** are listed in [`quorate_core::balance::filter`]; a `JsonFilter` (feature `json`) has its own.
//!   Put a key that is not an identifier in
//!   brackets, `Service.Meta["my-key"]`, or write the whole selector as a quoted JSON pointer,
//!   `"/Service/Meta/my-key"`.
//! * **Values** are bare words, numbers, or strings in quotation marks or backticks. Between quotation marks
//!   a backslash starts an escape, such as `\n`, `\"`, `\x22` or `\u00e9`. Between backticks it is literal.
//!   Before `in`, the value `not` must be quoted.
//! * **Regular expressions** have the syntax of the `regex` crate, which is nearly that of Consul. As in
//!   Consul, `\d`, `\s`, `\w` and `\b` match only ASCII. Classes like `\pL` are not supported.
//! * An empty text is a filter that matches every instance.
//!
//! # Why a separate crate
//!
//! The core stays small: it stores a [filter](Filter) as plain data and evaluates it. The parsers for this
//! language and for regular expressions are here. A server that accepts filters as text needs them; a program
//! that builds its filters as data does not.
//!
//! # Limits
//!
//! A filter has at most 64 comparisons and 64 nested parentheses, and a value at most 512 bytes. The
//! automaton of a regular expression must fit into 16 KiB, or into the 320 KiB that those of one filter share;
//! `^.{1,255}$` does. Case-insensitive expressions may have at most 256
//! character classes in total. Parsing takes time linear in the length of the text, for any input.
//!
//! Sources: Consul's documentation of filtering; the grammar of `go-bexpr`.
//!
//! # Tests
//!
//! To test this crate, run `cargo test --test core filter::` in the repository.

mod error;
mod grammar;
#[cfg(feature = "json")]
mod json;
mod language;
mod pattern;

pub use error::{Error, Reason};
#[cfg(feature = "json")]
pub use json::{JsonFilter, Kind};
pub use quorate_core::balance::filter::Filter;

/// Parses a filter.
///
/// # Errors
/// If the text has a syntax error, names an unknown selector, uses an operator or value that its selector
/// does not support, or exceeds a limit. The error gives the position.
pub fn parse(text: &str) -> Result<Filter, Error> {
    Filter::new(grammar::parse(text, &language::Registry)?)
        .map_err(|invalid| Error { column: 1, reason: invalid.into() })
}
