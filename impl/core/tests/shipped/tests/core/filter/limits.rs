//! Hostile input: no filter crashes or stalls the parser.

use quorate_core::balance::filter::{Filter, Invalid};
use quorate_filter::{Reason, parse};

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
