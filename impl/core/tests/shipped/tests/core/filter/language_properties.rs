//! Property tests: drawn filters evaluate as documented, and no text breaks the parser.

use super::{filter, keeps, parse};
use proptest::prelude::*;
use regex_automata::{Anchored, Input, dfa::Automaton, dfa::dense};
use serde_json::json;

/// Valid tokens of the filter language, and slightly wrong ones.
const PIECES: [&str; 32] = [
    "Service.ID",
    "Service.Port",
    "Service.Tags",
    "Service.Meta",
    "Service.Meta.env",
    "Checks",
    "Checks.Status",
    "\"/Service/ID\"",
    "==",
    "!=",
    "in",
    "not",
    "is",
    "empty",
    "contains",
    "matches",
    "and",
    "or",
    "(",
    ")",
    "[",
    "]",
    ".",
    "\"",
    "`",
    "\\",
    "\"a\"",
    "`b`",
    "80",
    "-1.5",
    "é",
    "\n",
];

/// The text of an expression, and its value for the instance with the id 1.
#[derive(Clone, Debug)]
struct Expression {
    text: String,
    precedence: Precedence,
    holds: bool,
}

/// The precedence of an expression's outermost operator.
#[derive(Clone, Copy, PartialEq, PartialOrd, Debug)]
enum Precedence {
    Or,
    And,
    Not,
}

impl Expression {
    /// The text as an operand of `operator`, in parentheses only if it needs them.
    fn within(&self, operator: Precedence) -> String {
        if self.precedence < operator { format!("({})", self.text) } else { self.text.clone() }
    }

    fn not(self) -> Expression {
        let precedence = Precedence::Not;
        Expression { text: format!("not {}", self.within(precedence)), precedence, holds: !self.holds }
    }

    fn and(self, other: Expression) -> Expression {
        let precedence = Precedence::And;
        let text = format!("{} and {}", self.within(precedence), other.within(precedence));
        Expression { text, precedence, holds: self.holds && other.holds }
    }

    fn or(self, other: Expression) -> Expression {
        let text = format!("{} or {}", self.text, other.text);
        Expression { text, precedence: Precedence::Or, holds: self.holds || other.holds }
    }
}

/// Expressions of at most 64 comparisons.
fn expression() -> impl Strategy<Value = Expression> {
    let comparisons = vec![
        ("Service.ID == 1", true),
        ("Service.ID != 1", false),
        ("2 not in Service.ID", true),
        ("Service.Tags is not empty", false),
    ];
    let comparison = prop::sample::select(comparisons).prop_map(|(text, holds)| Expression {
        text: text.to_owned(),
        precedence: Precedence::Not,
        holds,
    });

    comparison.prop_recursive(6, 40, 2, |inner| {
        prop_oneof![
            (inner.clone(), inner.clone()).prop_map(|(first, last)| first.and(last)),
            (inner.clone(), inner.clone()).prop_map(|(first, last)| first.or(last)),
            inner.prop_map(Expression::not),
        ]
    })
}

/// Any text, and often one with characters that need escapes.
fn text() -> impl Strategy<Value = String> {
    prop_oneof![any::<String>(), "[a-c\"\\\\`\n ]{0,4}"]
}

fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', r"\\").replace('\n', r"\n").replace('"', r"\x22"))
}

/// Tokens in random order, most of them separated by spaces.
fn pieces() -> impl Strategy<Value = String> {
    let piece = (prop::sample::select(&PIECES[..]), prop_oneof![3 => Just(" "), 1 => Just("")]);
    prop::collection::vec(piece, 0..12)
        .prop_map(|pieces| pieces.into_iter().flat_map(|(piece, blank)| [piece, blank]).collect())
}

proptest! {
    #[test]
    fn a_filter_has_the_value_of_its_expression(expression in expression()) {
        prop_assert_eq!(keeps(&filter(&expression.text), "1"), expression.holds);
    }

    #[test]
    fn operators_compare_whole_texts_substrings_and_numbers(field in 0..13_u32, value in 0..13_u32) {
        let text = field.to_string();
        let part = value.to_string();
        let instance = json!({"Service": {"ID": text, "Port": field}});
        let holds = |comparison| filter(&format!("{comparison} {value}")).matches(&instance);

        prop_assert_eq!(holds("Service.ID =="), field == value);
        prop_assert_eq!(holds("Service.Port =="), field == value);
        prop_assert_eq!(holds("Service.ID contains"), text.starts_with(&part) || text.ends_with(&part));
    }

    #[test]
    fn any_quoted_key_and_value_stand_for_themselves(key in text(), value in text(), other in text()) {
        let filter = filter(&format!("Service.Meta[{}] == {}", quoted(&key), quoted(&value)));
        let holds = |key: &str, value: &str| filter.matches(&json!({"Service": {"Meta": {key: value}}}));

        prop_assert!(holds(&key, &value));
        prop_assert_eq!(holds(&other, &value), other == key);
        prop_assert_eq!(holds(&key, &other), other == value);
    }

    #[test]
    fn any_text_parses_or_gives_an_error_with_a_valid_column(text in prop_oneof![any::<String>(), pieces()]) {
        match parse(&text) {
            Ok(_) if text.trim().is_empty() => {}
            Ok(read) => prop_assert_ne!(keeps(&filter(&format!("not ({text})")), "a"), keeps(&read, "a")),
            Err(error) => prop_assert!((1..=text.chars().count() + 1).contains(&error.column), "{}", error),
        }
    }

    /// A filter changes the classes and the limits of `regex-automata`, but not what a plain expression matches.
    #[test]
    fn a_compiled_pattern_matches_the_same_texts_as_regex_automata(pattern in "[ab.$^|*+?é-]{0,5}(\\(a\\|b\\))?", text in "[abé\n]{0,6}") {
        let Ok(filter) = parse(&format!("Service.ID matches `{pattern}`")) else { return Ok(()) };
        let library = dense::Builder::new().build(&pattern).expect("expected a valid pattern");
        let wanted = library.try_search_fwd(&Input::new(&text).anchored(Anchored::No)).expect("expected the DFA to have no quit bytes");
        let holds = keeps(&filter, &text);
        prop_assert_eq!(holds, wanted.is_some(), "pattern {} on the text {:?}", pattern, text);
    }
}
