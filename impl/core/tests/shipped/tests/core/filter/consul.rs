//! One test for each statement in Consul's documentation of filtering. Each test quotes its statement.

#![allow(deprecated, reason = "applies filters in the superseded registry")]

use quorate_core::balance::{
    filter::Invalid,
    health::Status,
    registry::{Command, Found, Instance, Name, Output, Query, Registry, Set},
};
use quorate_filter::{Error, Reason, parse};
use quorate_machine::Replicated;

/// A registry with three instances of one service. The first has every field set, the second has other
/// values, and the third has no optional fields and is in maintenance mode.
fn registry() -> Registry {
    let mut registry = Registry::default();
    let mut index = 0;
    let mut apply = |command| {
        index += 1;
        registry.apply(index, &command)
    };
    let mut first = instance("1").tag("primary").tag("v1").check("disk").check("http");
    (first.port, first.weight) = (80, 10);
    first.meta = [("env", "prod"), ("my-key", "one two"), ("a/b", "x")]
        .map(|(key, value)| (key.into(), value.into()))
        .into();
    let mut second = instance("2").tag("v2").check("http");
    second.meta.insert("env".into(), "qa".into());
    for (instance, statuses) in [
        (first, &[("disk", Status::Warning), ("http", Status::Passing)][..]),
        (second, &[("http", Status::Critical)]),
        (instance("3"), &[]),
    ] {
        let name = instance.name.clone();
        let output = apply(Command::Register { instance: instance.into(), seen: 0 });
        let Output::Registered { incarnation, .. } = output else { panic!("{output:?}") };
        for (check, status) in statuses {
            let (name, check) = (name.clone(), (*check).into());
            let report = Command::Report { name, incarnation, check, status: *status, number: 1 };
            assert_eq!(apply(report), Output::Done);
        }
    }
    apply(Command::Maintain { name: Name::new("web", "3"), is_on: true });
    registry
}

fn instance(id: &str) -> Instance {
    Instance::new(Name::new("web", id), &format!("10.0.0.{id}"), 8080)
}

fn list() -> Set {
    Set { service: "web".into(), tag: None, is_passing: false }
}

/// The ids of the instances that match the filter, concatenated.
fn found(filter: &str) -> String {
    let filter = parse(filter).unwrap_or_else(|error| panic!("{filter}: {error}"));
    let Found::Instances(found) = registry().query(&Query::Filtered(list(), filter)).found else {
        panic!("expected a list of instances")
    };
    found.iter().map(|record| record.instance.name.id.as_str()).collect()
}

fn error(filter: &str) -> Error {
    match parse(filter) {
        Ok(read) => panic!("expected an error for {filter}, but it parsed as {read}"),
        Err(error) => error,
    }
}

/// "Equality & Inequality checks: `<Selector> == "<Value>"`, `<Selector> != "<Value>"`"
#[test]
fn equality_and_inequality_compare_a_selector_with_a_value() {
    assert_eq!(found(r#"Service.Meta.env == "prod""#), "1");
    assert_eq!(found(r#"Service.ID != "2""#), "13");
    assert_eq!(found("Service.Port==80"), "1");
    assert_eq!(found("Service.Port != 80"), "23");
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
    assert_eq!(parse(r#"Service.Meta["env"] == a"#), parse("Service.Meta.env == a"));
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
    assert_eq!(parse("Service.ID == a.b"), parse(r#"Service.ID == "a.b""#));
    assert_eq!(parse("Service.ID == -1.50"), parse(r#"Service.ID == "-1.50""#));
    let reason = Reason::Expected("a number or a quoted string");
    for filter in ["Service.ID == 3x", "Service.ID == 080", "Service.ID == 1.2.3", "Service.ID == -"] {
        assert_eq!(error(filter), Error { column: 15, reason: reason.clone() }, "{filter}");
    }
}

/// "When quoting strings, they may either be enclosed in double quotes or backticks. When enclosed in
/// backticks they are treated as raw strings and escape sequences such as `\n` will not be expanded."
#[test]
fn escapes_are_expanded_in_double_quotes_but_not_in_backticks() {
    assert_eq!(parse(r#"Service.ID == "a\x62\u0063\\\n""#), parse("Service.ID == `abc\\\n`"));
    assert_ne!(parse(r#"Service.ID == "\n""#), parse(r"Service.ID == `\n`"));
    assert_eq!(parse(r#"Service.ID == "\"""#), parse(r#"Service.ID == `"`"#));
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
    let plain = "Service.ID == `1` and not Service.ID == `2` or Service.ID == `3`";
    let grouped = "( Service.ID == `1` and (not Service.ID == `2` )) or Service.ID == `3`";
    assert_eq!(parse(plain), parse(grouped));
    let written = parse(grouped).expect("expected a valid filter").to_string();
    assert_eq!(written, plain.replace('`', "\""));
}

/// "In general whitespace is ignored, except within literal strings."
#[test]
fn whitespace_matters_only_inside_strings() {
    let spread = "\t\r\n ( \n Service.ID \t == \n 1 \n ) or\nnot  Service.Tags\tis  not\r\nempty ";
    assert_eq!(parse(spread), parse("(Service.ID==1)or not(Service.Tags is not empty)"));
    assert_ne!(parse("Service.ID == `a b`"), parse("Service.ID == `a  b`"));
}

/// "Each endpoint that supports filtering accepts a potentially different list of selectors."
#[test]
fn a_misspelt_selector_is_named_and_the_known_ones_are_listed() {
    let error = error("Service.ID == 1 and Service.Mata.env == prod");
    assert_eq!(
        (error.column, &error.reason),
        (21, &Reason::Invalid(Invalid::Selector("Service.Mata.env".to_owned())))
    );
    let text = error.to_string();
    let (_, known) =
        text.split_once("expected one of ").expect("expected the error to list the known selectors");
    for selector in known.replace(" and ", ", ").replace("<key>", "key").split(", ") {
        let read = parse(&format!("{selector} == 1")).or_else(|_| parse(&format!("{selector} is empty")));
        assert!(
            read.is_ok_and(|read| read.to_string().starts_with(selector)),
            "the listed selector {selector} must parse"
        );
    }
}

/// From Consul's tables of selectors: the catalog endpoint uses flat names, such as `ServicePort` for `Service.Port`.
#[test]
fn catalog_selector_names_are_accepted() {
    for (flat, nested) in [
        ("ServiceName == 1", "Service.Service == 1"),
        ("ServiceID == 1", "Service.ID == 1"),
        ("ServiceAddress == 1", "Service.Address == 1"),
        ("ServicePort == 1", "Service.Port == 1"),
        ("ServiceWeights.Passing == 1", "Service.Weights.Passing == 1"),
        ("a in ServiceTags", "a in Service.Tags"),
        ("ServiceMeta is empty", "Service.Meta is empty"),
        ("ServiceMeta.a == 1", "Service.Meta.a == 1"),
    ] {
        assert_eq!(parse(flat), parse(nested), "{flat}");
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
    assert_eq!(text, "column 21: Service.Port does not support this operator; it supports == and !=");
    let text = error("Service.Port == http").to_string();
    assert_eq!(text, "column 1: Service.Port expects an integer, got \"http\"");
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

/// From Consul's documentation of blocking queries: an answer has the index of the unfiltered list, because
/// the filter is applied afterwards.
#[test]
fn a_filtered_list_has_the_index_of_the_whole_list() {
    let mut registry = registry();
    let none = Query::Filtered(list(), parse("Service.ID == 9").expect("expected a valid filter"));
    let before = registry.query(&none);
    assert_eq!(
        (before.index, before.found),
        (registry.index(&Query::Instances(list())), Found::Instances(Vec::new()))
    );
    registry.apply(100, &Command::Deregister { name: Name::new("web", "1"), incarnation: None });
    assert_eq!(registry.index(&none), registry.index(&Query::Instances(list())));
    assert!(registry.index(&none) > before.index);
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
