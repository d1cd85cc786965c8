//! What cannot be read or evaluated stops a check, and names its text and its cause.

use crate::fixture::*;
use quorate::test::complete;

#[test]
fn a_mistyped_formula_is_neither_allowed_nor_refused() {
    let tickets = open("Tickets").mapped();
    for (formula, cause) in [
        ("Take(c1) last' = 7", "syntax error"),
        (r"Take(c1)) \/ (TRUE", "syntax error"),
        ("Take(c1)) Other == (TRUE", "syntax error"),
        ("Take(c1) (* last' = 7", "syntax error"),
        ("", "syntax error"),
        ("Tkae(c1)", "is not defined"),
        (r"Drop(c1) /\ lsat' = 1", "`lsat` is not defined"),
        ("Take(c3)", "no model value"),
        ("Take", "expected 1, got 0"),
        (r#"Take("c1")"#, "not in function domain"),
        (r#"Take(c1) /\ last' = "1""#, "different types"),
        (r"Take(c1) /\ held' # {}", "different types"),
        (r"Take(c1) /\ last' = 7 \/ TRUE", "needs parentheses"),
        ("last + 1", "TRUE or FALSE"),
        ("(last')' = 1", "primed twice"),
        ("<>Take(c1)", "temporal"),
    ] {
        assert_has(&failure(|| after(&tickets, &[formula])), &["no verdict", formula, cause]);
    }
}

#[test]
fn the_evaluator_does_not_guess() {
    for (next, cause) in [
        ("x'[1] = 0", "x' is read where it has no value"),
        ("TRUE", "not assigned"),
        (r"x' \in Nat", "infinite set Nat"),
        (r#"x # "a" /\ x' = x"#, "different types"),
        ("x' = 3 / 2", "Test.tla:3: `3 / 2` is not supported"),
        ("x' = 1.5", "`1.5` is not supported"),
        ("x' = 3 % (-2)", "must be positive"),
        ("x' = 1 + 3 % 2", "needs parentheses"),
        ("x' = RandomElement({1, 2})", "more than the state"),
        (r#"x' = TLCGet("distinct")"#, "only in a POSTCONDITION"),
        ("x' = TLCGet(1)", "TLCGet has only level"),
        (r#"x' = SortSeq(<<1, "a">>, <)"#, "expected an integer"),
        (r"\E n : x' = n", "ranges over no set"),
        (r#"Assert(x > 0, "too small") /\ x' = x"#, "too small"),
        ("Next", "lack RECURSIVE"),
    ] {
        assert_has(&failure(|| complete(over_x(&format!("Next == {next}"), PLAIN))), &["no verdict", cause]);
    }
}

#[test]
fn a_configuration_is_read_whole() {
    let definitions = r"CONSTANT N  Next == x' = x  Spec == Init /\ [][Next]_x /\ [](x < 1)";
    for (config, cause) in [
        ("INIT Init NEXT Next", "N has no value"),
        ("CONSTANT N = 1", "expected SPECIFICATION"),
        ("CONSTANT N = 1 SPECIFICATION Spec", "`[](x < 1)` is not supported"),
        ("CONSTANT N = 1 SPECIFICATION Init", "expected one conjunct"),
        ("CONSTANT N = 1 N = 2", "set twice"),
        ("CONSTANT N = 1 M <- Init", "M is no constant"),
        ("CONSTANT N = 1 Init <- [Other]Next", "Other is no module"),
        ("CONSTANT N = 1\n, M = 2", "Test.cfg:2: expected a keyword"),
        ("CONSTANT N <- N", "replaced too"),
        ("CONSTANT N <- Missing", "Missing is not defined"),
        (r#"CONSTANT N = "a\n""#, "an escape"),
        ("CONSTANT N = 1 INVARAINT Init", "after INVARAINT"),
        ("CONSTANT N = 1 PROPERTY Spec INVARAINT Init", "INVARAINT is not defined"),
        ("CONSTANT N = 1 INIT Init NEXT Next INVARIANT Missing", "`Missing` is not defined"),
        ("INIT Init NEXT Next NEXT Init", "NEXT occurs twice"),
    ] {
        assert_has(&failure(|| over_x(definitions, config).mapped()), &[cause]);
    }
    assert_has(&quorate::prelude::Spec::bounds(&over_x(definitions, "CONSTANT N <- N")), &["N <- N"]);
    assert_has(&failure(|| open("Blocks").constant("Mxa", 1).mapped()), &["Mxa is no constant"]);
    assert_has(&failure(|| open("Blocks").constant("Max", "1 +")), &["got `1 +`"]);
}

#[test]
fn assumptions_of_extended_modules_are_checked_after_the_last_override() {
    let broken = module("EXTENDS Counter", &format!("{PLAIN} CONSTANT Limit = 1")).constant("Limit", 0);
    let expected = ["Counter.tla:4: `ASSUME Limit > 0` is false with Limit = 0"];
    assert_has(&failure(|| broken.mapped()), &expected);
    assert_has(&failure(|| complete(broken.clone())), &expected);
    assert_eq!(complete(broken.constant("Limit", 3)).unique_states, 4);
}

#[test]
fn a_module_that_cannot_be_read_is_named() {
    for (body, cause) in [
        ("A == 1\nB == 1 + ) 2\nC == 3", "Test.tla:3: syntax error"),
        ("EXTENDS Missing", "Missing.tla is missing"),
        ("I == INSTANCE Missing", "Missing.tla is missing"),
        ("EXTENDS Test", "imports itself"),
        ("A == 1  A == 2", "second time"),
        ("EXTENDS Counter  Clear == TRUE", "second time"),
        ("I == INSTANCE Counter WITH Limti <- 1", "`Limti` is no constant or variable of Counter"),
        ("---- MODULE Inner ----\n====\nI == INSTANCE Inner", "nested module"),
    ] {
        assert_has(&failure(|| module(body, PLAIN)), &[cause]);
    }
    assert_has(&failure(|| open("Counter")), &["cannot read", "Counter.cfg"]);
}

#[test]
fn an_undefined_name_is_an_error_even_where_nothing_evaluates_it() {
    let with = |definitions: &str| over_x(&format!("Next == x' = x  {definitions}"), PLAIN).mapped();
    let instance = "I == INSTANCE Counter WITH Limit <- 1, count <- x";
    for (definitions, cause) in [
        ("Unused == typo + 1", "Test.tla:3: `typo` is not defined"),
        ("Unused == LET inner == typo IN 1", "`typo` is not defined"),
        (r"Unused == (\E n \in {1} : TRUE) /\ n = 1", "`n` is not defined"),
        ("Unused(p) == p  Other == p", "`p` is not defined"),
        ("Unused == [x EXCEPT !.field[typo] = @]", "`typo` is not defined"),
        ("Unused == 1 ++ 2", "`++` is not defined"),
        ("Unused == ToJson(1)", "`ToJson` is not defined"),
        ("Unused == WF_typo(Next)", "`typo` is not defined"),
        ("THEOREM Init => typo", "`typo` is not defined"),
        (&format!("{instance}  Unused == I!Typo"), "`Typo` is not defined"),
        ("I == INSTANCE Counter WITH count <- x", "needs `WITH Limit <- …`"),
    ] {
        assert_has(&failure(|| with(definitions)), &[cause]);
    }

    with(&format!(
        r"{instance}  a ++ b == a  f[<<m, n>> \in {{}}, k \in {{}}] == f[<<m, n>>, k]
        Unused(Op(_)) == part :: <<[field |-> 1].field ++ 2, {{Op(e) : e \in {{}}}}, CHOOSE c : c, I!Init>>
        Selected == Next!1  THEOREM ASSUME NEW v PROVE v = v BY Prover"
    ));
}

#[test]
fn the_level_has_no_value_beside_code() {
    let spec = over_x(r#"Next == x' = TLCGet("level")"#, PLAIN);
    assert_has(&failure(|| after(&spec.mapped(), &["Next"])), &["only in a search"]);
}
