//! Random and hostile input: printed filters parse back, and no input crashes or stalls the parser.

use proptest::prelude::*;
use quorate_core::balance::filter::{Comparison, Filter, Invalid, Operator, Part, Selector};
use quorate_filter::{Reason, parse};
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

/// The inputs have 300,000 repetitions. A recursive parser would overflow the stack on them, and a
/// backtracking parser would never finish.
#[test]
fn very_deep_and_very_long_filters_are_handled_safely() {
    let many = 300_000;
    let test = "Service.ID == 1";
    let reason = |text: &str| parse(text).map_err(|error| error.reason);
    assert_eq!(reason(&"(".repeat(many)), Err(Reason::Deep));
    assert_eq!(reason(&"not (".repeat(many)), Err(Reason::Deep));
    assert_eq!(reason(&format!("{}{test}", "not ".repeat(many))), reason(test));
    assert_eq!(reason(&format!("{}{test}{}", "(".repeat(64), ")".repeat(64))), reason(test));
    assert_eq!(reason(&vec![test; 65].join(" or ")), Err(Reason::Invalid(Invalid::Many)));
    assert_eq!(reason(&vec![test; many].join(" and ")), Err(Reason::Invalid(Invalid::Many)));
    assert_eq!(reason(&format!("Service.ID == {}", "1".repeat(many))), Err(Reason::Invalid(Invalid::Long)));
    // The next filters fail quickly, because a limit stops the parser before it has compiled all their
    // regular expressions.
    let long = format!("Service.ID matches `{}`", "(a|b)?".repeat(many));
    assert_eq!(reason(&long), Err(Reason::Invalid(Invalid::Long)));
    let slow = vec!["Service.ID matches `(a|b)*a(a|b){4}`"; many].join(" or ");
    assert_eq!(reason(&slow), Err(Reason::Invalid(Invalid::Many)));
    let class = format!("{}^a]{}", "[".repeat(100), "b]".repeat(99));
    let slow = vec![format!("Service.ID matches `(?i){class}`"); 64].join(" or ");
    assert!(matches!(reason(&slow), Err(Reason::Pattern(_))));
    let all = parse(&vec![test; 64].join(" or ")).expect("expected 64 comparisons to be allowed");
    assert!(all.holds(|_| true) && !all.holds(|_| false));
}

/// A short regular expression can have a huge automaton.
#[test]
fn an_expression_with_too_many_states_is_refused() {
    for pattern in ["(a|b)*a(a|b){20}", "((a{100}){100}){100}", "[^a]{400}b"] {
        let error = parse(&format!("Service.ID matches `{pattern}`"))
            .expect_err("expected the automaton to be too large");
        assert_eq!(
            error.to_string(),
            "column 20: invalid regular expression: it has too many states",
            "{pattern}"
        );
    }
}

/// A message from the network may contain anything, so an invalid filter must fail to deserialise.
#[test]
fn a_deserialised_filter_is_validated() {
    let read = |json: &str| serde_json::from_str::<Filter>(json).map_err(|error| error.to_string());
    let test = r#"{"Test":{"selector":"Checks","operator":"IsEmpty","is_negated":false}}"#;
    assert!(read(&format!("[{test}]")).is_ok());
    for operands in [format!("[{test},{test}]"), format!("[{test},\"And\"]"), "[\"Not\"]".to_owned()] {
        assert!(read(&operands).is_err_and(|error| error.contains("operand")), "{operands}");
    }
    let text = test.replace("\"Checks\"", "\"Id\"");
    assert!(read(&format!("[{text}]")).is_err_and(|error| error.contains("does not support this operator")));
    let deep = format!("[{test}{}]", ",\"Not\"".repeat(100_001));
    assert_eq!(read(&deep).map(|filter| filter.to_string()), Ok("not Checks is empty".to_owned()));
}

#[test]
fn the_expressions_of_a_filter_share_room_for_length_limits() {
    let [label, name] = [63, 255].map(|length| format!("Service.ID matches `^.{{1,{length}}}$`"));
    for (text, length) in [(&label, 63), (&name, 255)] {
        let keeps = |length| parse(text).unwrap().holds(|test| test.operator.holds(&"é".repeat(length)));
        assert_eq!([0, 1, length, length + 1].map(keeps), [false, true, true, false]);
    }
    assert!(parse(&[name.as_str(); 4].join(" or ")).is_err_and(|error| error.column > name.len()));
}
