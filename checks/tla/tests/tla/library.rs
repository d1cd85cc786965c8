//! The built-in modules, and files that have their names.

use crate::fixture::*;
use quorate::prelude::*;
use quorate::test::complete;
use quorate_tla::Tla;

/// A specification that extends a file `SequencesExt.tla` with these definitions.
fn beside(definitions: &str) -> Tla {
    let folder = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| std::fs::write(folder.path().join(name), text).unwrap();
    write(
        "SequencesExt.tla",
        &format!("---- MODULE SequencesExt ----\nEXTENDS Functions\n{definitions}\n====\n"),
    );
    write(
        "M.tla",
        "---- MODULE M ----\nEXTENDS SequencesExt\nVARIABLE x\nInit == x = 0\nNext == x' = x\n====\n",
    );
    write("M.cfg", PLAIN);
    Tla::open(folder.path().join("M.tla")).unwrap()
}

#[test]
fn the_built_in_modules_have_the_values_of_tlc() {
    assert_has(&complete(open("Library")).remarks.lines().join("\n"), &["other draws of Randomization"]);
}

#[test]
fn a_published_definition_behaves_as_in_tlc() {
    // As it is written, the `CHOOSE` would go through 30^30 functions.
    let spec =
        beside(r"SetToSeq(S) == (* any order *) CHOOSE f \in [1..Cardinality(S) -> S] : IsInjective(f)");
    assert!(spec.init_states()[0].holds(r"SetToSeq(1..30) = [n \in 1..30 |-> n]"));
    assert_eq!(complete(spec).remarks.lines(), Vec::<String>::new());
}

#[test]
fn another_definition_keeps_its_text_and_is_a_caveat() {
    let spec = beside("SetToSeq(S) == <<S>>");
    assert!(spec.init_states()[0].holds("SetToSeq({1}) = <<{1}>>"));
    assert_has(&complete(spec).remarks.lines().join("\n"), &["TLC's own version of SequencesExt!SetToSeq"]);
}

#[test]
fn a_specification_may_define_a_name_of_a_built_in_module() {
    let spec = module(
        "EXTENDS FiniteSetsExt VARIABLE x  Max(a, b) == b  Init == x = Max(1, 2)  Next == x' = x",
        PLAIN,
    );
    assert_eq!(spec.init_states()[0].value("x"), "2");
}

#[test]
fn strings_are_ordered_by_where_tlc_first_reads_them() {
    // Identifiers come before strings. The module TLC has a parameter `val`, and is read before `Counter`, which has
    // `count`.
    let body = r#"EXTENDS TLC, Counter  Least(set) == CHOOSE text \in set : TRUE  Words == {"zebra", "ant"}"#;
    let spec = module(body, &format!("{PLAIN} CONSTANTS Limit = 1"));
    let state = spec.init_states().remove(0);
    assert_eq!(state.value(r#"Least({"ant", "zebra"})"#), r#""zebra""#);
    assert_eq!(state.value(r#"Least({"zebra", "count"})"#), r#""count""#);
    assert_eq!(state.value(r#"Least({"count", "val"})"#), r#""val""#);

    // A computed string is the same value as a literal, and the others come last, by the alphabet.
    assert!(state.holds(
        r#""an" \o "t" \in Words /\ Least({"b" \o "2", "b" \o "1"}) = "b1" /\ Least({"a1", "ant"}) = "ant""#
    ));
}
