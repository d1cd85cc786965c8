//! One test for each statement in Consul's documentation of filtering. Each test quotes its statement.

use super::{error, filter, keeps, parse};
use quorate_filter::{Error, Reason};
use serde_json::{Value, json};

/// Three instances of one service. The first has every field set, the second has other values, and the third has
/// no optional fields and is in maintenance mode.
fn instances() -> [Value; 3] {
    let first = json!({
        "Service": {
            "Service": "web", "ID": "1", "Address": "10.0.0.1", "Port": 80, "Weights": {"Passing": 10},
            "EnableTagOverride": true,
            "Tags": ["primary", "v1"],
            "Meta": {"env": "prod", "my-key": "one two", "a/b": "x"},
        },
        "Checks": [{"CheckID": "disk", "Status": "warning"}, {"CheckID": "http", "Status": "passing"}],
    });
    let second = json!({
        "Service": {
            "Service": "web", "ID": "2", "Address": "10.0.0.2", "Port": 8080, "Weights": {"Passing": 1},
            "EnableTagOverride": false,
            "Tags": ["v2"],
            "Meta": {"env": "qa"},
        },
        "Checks": [{"CheckID": "http", "Status": "critical"}],
    });
    let third = json!({
        "Service": {"Service": "web", "ID": "3", "Address": "10.0.0.3", "Port": 8080, "Tags": [], "Meta": null},
        "Checks": [{"CheckID": "_service_maintenance:3", "Status": "critical"}],
    });
    [first, second, third]
}

/// The ids of the instances that match the filter, concatenated.
fn found(text: &str) -> String {
    let filter = filter(text);
    let instances = instances();
    let kept = instances.iter().filter(|instance| filter.matches(instance));
    kept.map(|instance| instance["Service"]["ID"].as_str().unwrap()).collect()
}

/// "Equality & Inequality checks: `<Selector> == "<Value>"`, `<Selector> != "<Value>"`"
#[test]
fn equality_and_inequality_compare_a_selector_with_a_value() {
    assert_eq!(found(r#"Service.Meta.env == "prod""#), "1");
    assert_eq!(found(r#"Service.ID != "2""#), "13");
    assert_eq!(found("Service.Port==80"), "1");
    assert_eq!(found("Service.Port != 80"), "23");
    assert_eq!(found("Service.EnableTagOverride == true"), "1");
    assert_eq!(found("Service.EnableTagOverride == False"), "23", "a missing field has its zero value");
    assert_eq!(
        found("Service.Weights.Passing == 10 and Service.Address == `10.0.0.1` and Service.Service == web"),
        "1"
    );
}

/// "Emptiness checks: `<Selector> is empty`, `<Selector> is not empty`"
#[test]
fn is_empty_tests_tags_metadata_and_checks() {
    assert_eq!(found("Service.Tags is empty"), "3");
    assert_eq!(found("Service.Tags is not empty"), "12");
    assert_eq!(found("Service.Meta is empty"), "3");
    assert_eq!(found("Checks is not empty"), "123", "maintenance is a check too");
}

/// "Contains checks or Substring Matching: `"<Value>" in <Selector>`, `"<Value>" not in <Selector>`,
/// `<Selector> contains "<Value>"`, `<Selector> not contains "<Value>"`"
#[test]
fn contains_tests_for_a_tag_a_key_or_a_substring() {
    assert_eq!(found(r#""v1" in Service.Tags"#), "1");
    assert_eq!(found(r#""v" in Service.Tags"#), "", "a tag must match in full");
    assert_eq!(found(r#""v1" not in Service.Tags"#), "23");
    assert_eq!(found("Service.Meta contains env"), "12");
    assert_eq!(found("Service.Meta not contains `my-key`"), "23");
    assert_eq!(found(r#"".0.2" in Service.Address"#), "2");
}

/// "Regular Expression Matching: `<Selector> matches "<Value>"`, `<Selector> not matches "<Value>"`"
#[test]
fn a_selector_matches_a_regular_expression() {
    assert_eq!(found(r"Service.Address matches `\.[12]$`"), "12");
    assert_eq!(found(r#"Service.Address not matches "\\.[12]$""#), "3");
    assert_eq!(found("Service.Meta.env matches `^(?i)P.*D$`"), "1");
    let Error { column, reason } = error("Service.ID matches `a(b`");
    assert_eq!((column, reason.to_string().as_str()), (20, "invalid regular expression: unclosed group"));
}

/// "Selectors are defined by a `.` separated list of names. Each name must start with an ASCII letter and can
/// contain ASCII letters, numbers, and underscores."
#[test]
fn a_selector_name_is_made_of_letters_digits_and_underscores() {
    assert_eq!(found("Service.Meta.a_1 == x"), "");
    assert_eq!(error("Service.Meta._a == x"), Error { column: 14, reason: Reason::Expected("a name") });
    assert_eq!(error("Sërvice.ID == x").column, 2);
}

/// "When part of the selector references a map value it may be expressed using the form `["<map key name>"]`
/// instead of `.<map key name>`. This allows the possibility of using map keys that are not valid selectors
/// in and of themselves."
#[test]
fn a_map_key_can_be_written_in_brackets() {
    assert_eq!(found(r#"Service.Meta["env"] == qa"#), "2");
    assert_eq!(found(r#"Service.Meta["my-key"] == "one two""#), "1");
    assert_eq!(found("Service.Meta[ `a/b` ] == x"), "1");
}

/// From the grammar of `go-bexpr`, Consul's filter library: a selector may be a quoted JSON pointer.
#[test]
fn a_selector_can_be_a_json_pointer() {
    assert_eq!(found(r#""/Service/Port" == 80"#), "1");
    assert_eq!(found(r#""/Service/Meta/my-key" contains two"#), "1");
    assert_eq!(found(r#""/Service/Meta/a~1b" == x"#), "1");
    assert_eq!(found(r#"prod in "/Service/Meta/env""#), "1");
    assert_eq!(found(r#""/v1" in Service.Tags"#), "", "a string before `in` is a value, not a pointer");
}

/// "Values can be any valid selector, a number, or a string. [..] Numbers can be base 10 integers or floating
/// point numbers."
#[test]
fn a_value_is_a_bare_word_a_number_or_a_string() {
    assert!(keeps(&filter("Service.ID == a.b"), "a.b"));
    assert!(keeps(&filter("Service.ID == -1.50"), "-1.50"));
    let reason = Reason::Expected("a number or a quoted string");
    for filter in ["Service.ID == 3x", "Service.ID == 080", "Service.ID == 1.2.3", "Service.ID == -"] {
        assert_eq!(error(filter), Error { column: 15, reason: reason.clone() }, "{filter}");
    }
}

/// "When quoting strings, they may either be enclosed in double quotes or backticks. When enclosed in
/// backticks they are treated as raw strings and escape sequences such as `\n` will not be expanded."
#[test]
fn escapes_are_expanded_in_double_quotes_but_not_in_backticks() {
    assert!(keeps(&filter(r#"Service.ID == "a\x62\u0063\\\n""#), "abc\\\n"));
    assert!(keeps(&filter(r"Service.ID == `\n`"), r"\n"));
    assert!(keeps(&filter(r#"Service.ID == "\"""#), "\""));
    assert!(keeps(&filter(r#"Service.ID == `"`"#), "\""));
    let reason = Reason::Expected("an escape, such as `\\n` or `\\x22`");
    assert_eq!(error(r#"Service.ID == "é\q""#), Error { column: 18, reason });
}

/// "Logical Or - evaluates to true if either sub-expression does. Logical And - evaluates to true if both
/// sub-expressions do. Logical Not - evaluates to true if the sub-expression does not. Grouping - Overrides
/// normal precedence rules."
#[test]
fn and_or_not_and_parentheses_combine_expressions() {
    assert_eq!(found("Service.ID == 1 or Service.ID == 2"), "12");
    assert_eq!(found("Service.ID != 1 and Service.ID != 2"), "3");
    assert_eq!(found("not Service.ID == 1"), "23");
    assert_eq!(found("not not Service.ID == 1"), "1");
    assert_eq!(found("Service.ID == 1 or Service.ID == 2 and Service.ID == 3"), "1");
    assert_eq!(
        found("(Service.ID == 1 or Service.ID == 2) and not (Service.ID == 1 or Service.ID == 3)"),
        "2"
    );
}

/// "Standard operator precedence can be expected for the various forms. For example, the following two
/// expressions would be equivalent: `<Expression 1> and not <Expression 2> or <Expression 3>`,
/// `( <Expression 1> and (not <Expression 2> )) or <Expression 3>`"
#[test]
fn not_binds_tighter_than_and_which_binds_tighter_than_or() {
    let plain = filter("a in Service.ID and not b in Service.ID or c in Service.ID");
    let grouped = filter("( a in Service.ID and (not b in Service.ID )) or c in Service.ID");
    let ids = ["", "b", "ab", "a", "c", "ac", "bc", "abc"];
    for filter in [plain, grouped] {
        assert_eq!(ids.map(|id| u8::from(keeps(&filter, id))), [0, 0, 0, 1, 1, 1, 1, 1]);
    }
}

/// "In general whitespace is ignored, except within literal strings."
#[test]
fn whitespace_matters_only_inside_strings() {
    let spread = "\t\r\n ( \n Service.ID \t == \n 1 \n ) or\nnot  Service.Tags\tis  not\r\nempty ";
    assert_eq!(found(spread), "13");
    assert_eq!(found("(Service.ID==1)or not(Service.Tags is not empty)"), "13");
    assert_eq!(["a b", "a  b"].map(|id| keeps(&filter("Service.ID == `a  b`"), id)), [false, true]);
}

/// "Each endpoint that supports filtering accepts a potentially different list of selectors."
#[test]
fn only_the_given_selectors_are_accepted() {
    let reason = Reason::Expected("a known selector");
    for selector in ["Service.Mata.env", "Service", "Service.Meta.env.name", "ServiceID", "service.id"] {
        let text = format!("Service.ID == 1 and {selector} == prod");
        assert_eq!(error(&text), Error { column: 21, reason: reason.clone() }, "{selector}");
    }
}

/// Health endpoint, table of supported operations: text has "Equal, Not Equal, In, Not In, Matches, Not
/// Matches", a number "Equal, Not Equal", tags and metadata "Is Empty, Is Not Empty, In, Not In", and
/// `Checks` "Is Empty, Is Not Empty".
#[test]
fn each_selector_has_its_own_operators() {
    let comparisons = [
        "== 1",
        "!= 1",
        "contains 1",
        "not contains 1",
        "matches 1",
        "not matches 1",
        "is empty",
        "is not empty",
    ];
    let of = |selector: &str| comparisons.map(|rest| u8::from(parse(&format!("{selector} {rest}")).is_ok()));
    for text in ["Service", "ID", "Address", "Meta.key"] {
        assert_eq!(of(&format!("Service.{text}")), [1, 1, 1, 1, 1, 1, 0, 0], "{text}");
    }
    assert_eq!([of("Checks.CheckID"), of("Checks.Status")], [[1, 1, 1, 1, 1, 1, 0, 0]; 2]);
    assert_eq!([of("Service.Port"), of("Service.Weights.Passing")], [[1, 1, 0, 0, 0, 0, 0, 0]; 2]);
    assert_eq!([of("Service.Tags"), of("Service.Meta")], [[0, 0, 1, 1, 0, 0, 1, 1]; 2]);
    assert_eq!(of("Checks"), [0, 0, 0, 0, 0, 0, 1, 1]);
    let text = error("Service.ID == 1 or (1 in Service.Port)").to_string();
    assert_eq!(text, "column 21: expected `==` or `!=` with an integer");
    let text = error("Service.Port == http").to_string();
    assert_eq!(text, "column 1: expected `==` or `!=` with an integer");
    let text = error("Service.EnableTagOverride == 1").to_string();
    assert_eq!(text, "column 1: expected `==` or `!=` with true or false");
}

/// As in `go-bexpr`: if a selector passes through a list, the comparison holds if it holds for any element.
#[test]
fn a_comparison_on_checks_holds_if_any_check_matches() {
    assert_eq!(found("Checks.Status == passing"), "1");
    assert_eq!(found("Checks.Status != passing"), "123", "the first instance also has a warning");
    assert_eq!(found("not Checks.Status == passing"), "23");
    assert_eq!(found("Checks.CheckID == disk"), "1");
    assert_eq!(found("Checks.CheckID == `_service_maintenance:3` and Checks.Status == critical"), "3");
}

/// As in `go-bexpr` (`NotPresentDisposition`): a missing key equals no value, contains no value, and matches
/// no regular expression.
#[test]
fn a_missing_key_is_different_from_every_value() {
    for (holds, opposite) in [("==", "!="), ("contains", "not contains"), ("matches", "not matches")] {
        assert_eq!(found(&format!("Service.Meta.color {holds} ``")), "");
        assert_eq!(found(&format!("Service.Meta.color {opposite} ``")), "123");
    }
}

/// "If expression is empty, all entries pass." (`go-bexpr`, `CreateFilter`)
#[test]
fn an_empty_filter_matches_every_instance() {
    assert_eq!(found(""), "123");
    assert_eq!(found(" \n"), "123");
}

/// The expressions that `go-bexpr` rejects in its own tests are rejected here too, with the column of the error.
#[test]
fn a_parse_error_gives_the_column_and_the_expected_token() {
    for (filter, message) in [
        (r#"Service.ID == "12x"#, "column 19: expected a closing quotation mark"),
        ("Service.ID == `12x", "column 19: expected a closing backtick"),
        ("Service.Meta[3] == abc", "column 14: expected a key in quotation marks"),
        (r#"x in Service.Meta["abc""#, "column 24: expected `]`"),
        ("x in 32", "column 6: expected a selector, such as Service.Meta.env"),
        ("32 == 32", "column 1: expected a selector, such as Service.Meta.env"),
        ("x in Service.Tags abc", "column 19: expected `and`, `or` or the end"),
        ("x in Service.Tags and ", "column 23: expected a selector or a value"),
        ("x in Service.Tags or not ", "column 26: expected a selector or a value"),
        ("(Service.ID == 4", "column 17: expected `and`, `or` or `)`"),
        ("Service.ID = 4", "column 12: expected `==`, `!=`, `in`, `contains`, `matches` or `is empty`"),
        ("Service.Tags is nothing", "column 17: expected `empty` or `not empty`"),
        ("Service.ID ==", "column 14: expected a value"),
        ("ö in ", "column 1: expected a selector or a value"),
    ] {
        assert_eq!(error(filter).to_string(), message, "{filter}");
    }
}
