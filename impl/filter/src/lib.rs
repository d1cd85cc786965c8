//! A parser for Consul's filter language: `Service.Meta.env == "prod" and "v2" in Service.Tags`.
//!
//! ```
//! use quorate_filter::{JsonFilter, Kind};
//! use serde_json::json;
//!
//! let selectors = [("Service.Tags", Kind::Set), ("Service.Port", Kind::Number)];
//! let filter = JsonFilter::parse(r#""v2" in Service.Tags and Service.Port == 8080"#, &selectors)?;
//! assert!(filter.matches(&json!({"Service": {"Tags": ["v2"], "Port": 8080}})));
//! assert!(!filter.matches(&json!({"Service": {"Tags": ["v2"], "Port": 80}})));
//!
//! // An error gives the position and the reason.
//! let error = JsonFilter::parse("Service.Port == 80 and Service.Prot == 80", &selectors).unwrap_err();
//! assert_eq!(error.to_string(), "column 24: expected a known selector");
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
//! * **Selectors** are those that the caller gives to [`JsonFilter::parse`]. Put a key that is not an identifier in
//!   brackets, `Service.Meta["my-key"]`, or write the whole selector as a quoted JSON pointer,
//!   `"/Service/Meta/my-key"`.
//! * **Values** are bare words, numbers, or strings in quotation marks or backticks. Between quotation marks
//!   a backslash starts an escape, such as `\n`, `\"`, `\x22` or `\u00e9`. Between backticks it is literal.
//!   Before `in`, the value `not` must be quoted.
//! * **Regular expressions** have the syntax of the `regex` crate, which is nearly that of Consul. As in
//!   Consul, `\d`, `\s`, `\w` and `\b` match only ASCII. Classes like `\pL` are not supported.
//! * An empty text is a filter that matches every document.
//!
//! # Limits
//!
//! A filter has at most 64 comparisons and 64 nested parentheses, and a regular expression at most 512 bytes. The
//! automaton of a regular expression must fit into 16 KiB, or into the 320 KiB that those of one filter share;
//! `^.{1,255}$` does. Case-insensitive expressions may have at most 256
//! character classes in total. Parsing takes time linear in the length of the text, for any input.
//!
//! Sources: Consul's documentation of filtering; the grammar of `go-bexpr`.
//!
//! # Tests
//!
//! To test this crate, run `cargo test --test core filter::` in the repository.

mod comparison;
mod error;
mod grammar;
mod json;
mod pattern;

pub use comparison::Kind;
pub use error::{Error, Reason};
pub use json::JsonFilter;
