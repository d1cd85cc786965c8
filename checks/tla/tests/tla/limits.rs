//! What is too deep or too large ends in an error that names its place.

use crate::fixture::*;
use quorate::prelude::*;

fn value(definitions: &str, expression: &str) -> String {
    over_x(&format!("{definitions}\nNext == x' = x"), PLAIN).init_states()[0].value(expression)
}

#[test]
fn recursion_goes_deep_and_then_ends_in_an_error() {
    let sum = "RECURSIVE Sum(_)  Sum(n) == IF n = 0 THEN 0 ELSE n + Sum(n - 1)";
    assert_eq!(value(sum, "Sum(9000)"), "40504500");

    for (definitions, expression) in [
        (sum, "Sum(-1)"),
        (r"f[n \in Int] == f[n + 1]", "f[0]"),
        ("RECURSIVE Step(_)  Step(n) == x' = n \\/ Step(n + 1)", "ENABLED (Step(0) /\\ FALSE)"),
    ] {
        assert_has(&failure(|| value(definitions, expression)), &["Test.tla:3", "recurses too deeply"]);
    }
}

#[test]
fn a_recursive_function_evaluates_each_point_once() {
    let fibonacci = r"fib[n \in Nat] == IF n < 2 THEN n ELSE fib[n - 1] + fib[n - 2]";
    assert_eq!(value(fibonacci, "fib[90]"), "2880067194370816120");
}

#[test]
fn a_set_that_is_too_large_is_not_listed() {
    for set in [
        "1..30000000",
        "SUBSET (1..200)",
        "[1..100 -> 1..100]",
        r"{s \in SUBSET (1..40) : s = {}}",
        r"{a + b + c : a, b, c \in 1..9000}",
        r"[n \in 1..30000000 |-> 0]",
    ] {
        assert_has(
            &failure(|| value(&format!("Large == {set}"), "Large")),
            &["Test.tla:3", "too large to list"],
        );
    }

    let doubled = r"RECURSIVE Doubled(_)  Doubled(s) == IF Len(s) < 0 THEN s ELSE Doubled(s \o s)";
    assert_has(&failure(|| value(doubled, r#"Doubled("ab")"#)), &["too large to list"]);
}

#[test]
fn too_many_initial_states_are_refused_before_they_are_built() {
    let spec =
        module(r"VARIABLES x, y  Init == x \in 1..5000 /\ y \in 1..5000  Next == UNCHANGED <<x, y>>", PLAIN);
    assert_has(&failure(|| spec.init_states()), &["too many states at once: the limit is 20000000"]);
}

#[test]
fn a_large_set_can_be_searched_and_counted() {
    assert_eq!(value("", r"CHOOSE s \in SUBSET (1..200) : 7 \in s"), "{7}");
    assert_eq!(value("", r"\E f \in [1..100 -> 1..100] : f[100] = 2"), "TRUE");
    assert_eq!(value("", "Cardinality(SUBSET (1..40))"), "1099511627776");
}

#[test]
fn a_value_may_not_be_nested_without_end() {
    let spec = over_x("Next == x' = <<x>>", PLAIN);
    assert_has(&failure(|| quorate::test::complete(spec)), &["nested 200 deep"]);
}

#[test]
fn an_expression_may_not_be_nested_without_end() {
    let nested = "(".repeat(50_000) + "1" + &")".repeat(50_000);
    assert_has(&failure(|| value(&format!("Deep == {nested}"), "Deep")), &["Test.tla:3", "nested more than"]);
}
