//! Which logged values match which values of a model.

use super::*;
use std::fmt;

/// A model with one state, whose field `value` has this `Debug` text.
#[derive(Clone, Hash)]
struct Constant(&'static str);

impl fmt::Debug for Constant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "State {{ value: {} }}", self.0)
    }
}

impl Model for Constant {
    type State = Constant;
    type Action = ();

    fn init_states(&self) -> Vec<Constant> {
        vec![self.clone()]
    }

    fn actions(&self, _: &Constant, _: &mut Vec<()>) {}

    fn next_state(&self, _: &Constant, (): ()) -> Option<Constant> {
        None
    }
}

impl Spec for Constant {
    fn kinds(&self) -> Vec<Kind> {
        Vec::new()
    }

    fn kind(&self, (): &()) -> Kind {
        Kind("none")
    }

    fn claims(&self, _: &mut Claims<Self>) {}
}

#[test]
fn a_value_matches_its_json_and_its_debug_text() {
    // The model's value, one that matches it, and one that does not.
    let cases = [
        ("18446744073709551615", "18446744073709551615", "18446744073709551614"),
        ("-3", r#""-3""#, "3"),
        ("1.5", "1.5", "1"),
        ("true", "true", "1"),
        (r#""a""#, r#""a""#, r#""b""#),
        ("None", "null", "[]"),
        ("None", r#""None""#, r#""Some(0)""#),
        ("Some(Id(3))", "3", "null"),
        ("Some(3)", r#""Some(3)""#, r#""Some(4)""#),
        ("Idle", r#""Idle""#, "null"),
        ("Ok(1)", r#"{"Ok": 1}"#, r#"{"Err": 1}"#),
        ("Ok(())", r#"{"Ok": null}"#, r#"{"Err": null}"#),
        ("Point { x: 1, y: 2 }", r#"{"y": 2}"#, r#"{"z": null}"#),
        ("[1, 2]", "[1, 2]", "[2, 1]"),
        ("(1, 2)", "[1, 2]", "[1]"),
        ("{1, 2}", "[2, 1]", "[1, 1]"),
        ("{1: 5, 2: 6}", r#"{"2": 6, "1": 5}"#, r#"{"1": 5}"#),
        ("{}", "{}", "[1]"),
        ("{1}", "[1]", "{}"),
        ("[1]", "[1]", "{}"),
        ("1", "1", "{}"),
        ("Point { x: 1 }", r#"{"x": 1}"#, "{}"),
        ("Idle", r#""Idle""#, "[]"),
        ("Some({1: 5, 2: 6})", r#"{"1": 5, "2": 6}"#, r#"{"1": 5}"#),
        ("Err(1)", r#""Err(1)""#, r#""Ok(1)""#),
        ("Some(1.5s)", r#""Some(1.5s)""#, r#""Some(2s)""#),
        // serde writes a set of newtypes as a list of their contents.
        ("[2, 1]", r#""{Id(1), Id(2)}""#, r#""[Id(1), Id(2)]""#),
    ];

    for (value, same, other) in cases {
        println!("{value}");
        let validator = Validator::new(Constant(value));
        accepted(&validator, &[&[&format!(r#"{{"state.value": {same}}}"#)]]);
        rejected(&validator, &[&[&format!(r#"{{"state": {{"value": {other}}}}}"#)]]);
    }
}

#[test]
fn a_dotted_name_selects_a_part() {
    let validator = Validator::new(Constant(r#"{"a": [4, 5]}"#));
    accepted(&validator, &[&[r#"{"state.value.a.1": 5}"#]]);

    let reason = rejected(&validator, &[&[r#"{"state.value.b": 5}"#]]).reason;
    assert_eq!(reason, "`state.value.b` is 5 in the event, but absent in the model");
}

#[test]
fn the_debug_text_of_a_state_includes_its_name() {
    let validator = Validator::new(Constant("1"));
    accepted(&validator, &[&[r#"{"state": "State { value: 1 }"}"#]]);
    rejected(&validator, &[&[r#"{"state": "Other { value: 1 }"}"#]]);
}
