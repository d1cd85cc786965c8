//! Hostile input: no filter crashes or stalls the parser.

use super::{error, filter, keeps, parse};
use quorate_filter::Reason;

/// The inputs have 300,000 repetitions. A recursive parser would overflow the stack on them, and a
/// backtracking parser would never finish.
#[test]
fn very_deep_and_very_long_filters_are_handled_safely() {
    let many = 300_000;
    let test = "Service.ID == 1";
    let reason = |text: &str| error(text).reason;
    let keeps_only = |text: &str, id: &str| [id, "2"].map(|id| keeps(&filter(text), id)) == [true, false];
    assert_eq!(reason(&"(".repeat(many)), Reason::Deep);
    assert_eq!(reason(&"not (".repeat(many)), Reason::Deep);
    assert!(keeps_only(&format!("{}{test}", "not ".repeat(many)), "1"));
    assert!(keeps_only(&format!("{}{test}{}", "(".repeat(64), ")".repeat(64)), "1"));
    assert_eq!(reason(&format!("{}{test}{}", "(".repeat(65), ")".repeat(65))), Reason::Deep);
    assert_eq!(reason(&vec![test; 65].join(" or ")), Reason::Many);
    assert_eq!(reason(&vec![test; many].join(" and ")), Reason::Many);
    let id = "1".repeat(many);
    assert!(keeps_only(&format!("Service.ID == {id}"), &id));
    // The next filters fail quickly, because a limit stops the parser before it has compiled all their
    // regular expressions.
    let long = format!("Service.ID matches `{}`", "(a|b)?".repeat(many));
    assert_eq!(reason(&long), Reason::Long);
    let slow = vec!["Service.ID matches `(a|b)*a(a|b){4}`"; many].join(" or ");
    assert_eq!(reason(&slow), Reason::Many);
    let class = format!("{}^a]{}", "[".repeat(100), "b]".repeat(99));
    let slow = vec![format!("Service.ID matches `(?i){class}`"); 64].join(" or ");
    assert!(matches!(reason(&slow), Reason::Pattern(_)));
    assert!(keeps_only(&vec![test; 64].join(" or "), "1"));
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

#[test]
fn the_expressions_of_a_filter_share_room_for_length_limits() {
    let [label, name] = [63, 255].map(|length| format!("Service.ID matches `^.{{1,{length}}}$`"));
    for (text, length) in [(&label, 63), (&name, 255)] {
        let filter = filter(text);
        let fits = |length| keeps(&filter, &"é".repeat(length));
        assert_eq!([0, 1, length, length + 1].map(fits), [false, true, true, false]);
    }
    assert!(parse(&[name.as_str(); 4].join(" or ")).is_err_and(|error| error.column > name.len()));
}
