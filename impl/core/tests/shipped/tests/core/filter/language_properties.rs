//! Property tests: printed filters parse back, and filters evaluate as documented.

use proptest::prelude::*;
use quorate_core::balance::filter::{Comparison, Filter, Operator, Part, Selector};
use quorate_filter::parse;
use regex_automata::{Anchored, Input, dfa::Automaton, dfa::dense};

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

fn comparison() -> impl Strategy<Value = Part> {
    let text = prop_oneof![any::<String>(), Just("a".to_owned()), "[a-c\"\\\\`\n ]{0,4}"];
    let text = text.prop_filter("values have at most 512 bytes", |text| text.len() <= 512).boxed();
    let selector = prop_oneof![
        Just(Selector::Service),
        Just(Selector::Id),
        Just(Selector::Address),
        Just(Selector::CheckId),
        Just(Selector::CheckStatus),
        text.clone().prop_map(Selector::Fact),
    ];
    let pattern = prop_oneof![Just("^a"), Just("[^\"]\\w\\\\"), Just("")].prop_map(|text| {
        let filter = parse(&format!("Service.ID matches `{text}`")).expect("expected a valid filter");
        match filter.parts() {
            [Part::Test(Comparison { operator, .. })] => operator.clone(),
            parts => panic!("{parts:?}"),
        }
    });
    let operator = prop_oneof![
        text.clone().prop_map(Operator::Equals),
        text.clone().prop_map(Operator::Contains),
        pattern
    ];
    let names = prop_oneof![Just(Selector::Tags), Just(Selector::Meta)];
    let comparison = prop_oneof![
        (selector, operator),
        (names, prop_oneof![text.prop_map(Operator::Contains), Just(Operator::IsEmpty)]),
        (
            prop_oneof![Just(Selector::Port), Just(Selector::Weight)],
            any::<i64>().prop_map(|n| Operator::Equals(n.to_string()))
        ),
        Just((Selector::Checks, Operator::IsEmpty)),
    ];
    (comparison, any::<bool>()).prop_map(|((selector, operator), is_negated)| {
        Part::Test(Comparison { selector, operator, is_negated })
    })
}

fn filter() -> impl Strategy<Value = Filter> {
    let parts = comparison().prop_map(|part| vec![part]).prop_recursive(6, 40, 2, |inner| {
        let operator = prop_oneof![Just(Part::And), Just(Part::Or)];
        prop_oneof![
            (inner.clone(), inner.clone(), operator).prop_map(|(first, last, operator)| [
                first,
                last,
                vec![operator]
            ]
            .concat()),
            inner.prop_map(|parts| [parts, vec![Part::Not]].concat()),
        ]
    });
    parts.prop_map(|parts| Filter::new(parts).expect("expected a valid filter"))
}

/// Tokens in random order, most of them separated by spaces.
fn pieces() -> impl Strategy<Value = String> {
    let piece = (prop::sample::select(&PIECES[..]), prop_oneof![3 => Just(" "), 1 => Just("")]);
    prop::collection::vec(piece, 0..12)
        .prop_map(|pieces| pieces.into_iter().flat_map(|(piece, blank)| [piece, blank]).collect())
}

proptest! {
    #[test]
    fn a_filter_combines_its_comparisons_like_a_stack_machine(filter in filter()) {
        let mut stack = Vec::new();
        for part in filter.parts() {
            let mut pop = || -> bool { stack.pop().unwrap() };
            let value = match part {
                Part::Test(comparison) => comparison.is_negated,
                Part::Not => !pop(),
                Part::And => pop() & pop(),
                Part::Or => pop() | pop(),
            };
            stack.push(value);
        }
        prop_assert_eq!(vec![filter.holds(|comparison| comparison.is_negated)], stack);
    }

    #[test]
    fn operators_compare_whole_texts_substrings_and_numbers(field in 0..13_u32, value in 0..13_u32) {
        let text = field.to_string();
        let part = value.to_string();
        let equals = Operator::Equals(part.clone());
        let contains = Operator::Contains(part.clone());

        prop_assert_eq!(equals.holds(&text), field == value);
        prop_assert_eq!(equals.holds_for_number(field), field == value);
        prop_assert_eq!(contains.holds(&text), text.starts_with(&part) || text.ends_with(&part));
    }

    #[test]
    fn a_filter_round_trips_through_text_and_json(filter in filter()) {
        let text = filter.to_string();
        prop_assert_eq!(parse(&text), Ok(filter.clone()), "{}", text);
        let json = serde_json::to_string(&filter).expect("expected a filter to serialise");
        prop_assert_eq!(serde_json::from_str::<Filter>(&json).ok(), Some(filter));
    }

    #[test]
    fn any_text_parses_or_gives_an_error_with_a_valid_column(text in prop_oneof![any::<String>(), pieces()]) {
        match parse(&text) {
            Ok(filter) => prop_assert_eq!(parse(&filter.to_string()), Ok(filter)),
            Err(error) => prop_assert!((1..=text.chars().count() + 1).contains(&error.column), "{}", error),
        }
    }

    /// The transition table agrees with the `regex-automata` DFA from which it was built.
    #[test]
    fn a_compiled_pattern_matches_the_same_texts_as_regex_automata(pattern in "[ab.$^|*+?é-]{0,5}(\\(a\\|b\\))?", text in "[abé\n]{0,6}") {
        let Ok(filter) = parse(&format!("Service.ID matches `{pattern}`")) else { return Ok(()) };
        let library = dense::Builder::new().build(&pattern).expect("expected a valid pattern");
        let wanted = library.try_search_fwd(&Input::new(&text).anchored(Anchored::No)).expect("expected the DFA to have no quit bytes");
        let holds = filter.holds(|comparison| comparison.operator.holds(&text));
        prop_assert_eq!(holds, wanted.is_some(), "pattern {} on the text {:?}", pattern, text);
    }
}
