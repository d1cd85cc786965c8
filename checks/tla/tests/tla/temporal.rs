//! Temporal properties in a search of the specification.

use crate::fixture::*;
use quorate::engine::{Ended, Limits, Options, Report, Stop, search};
use quorate::verdict::Verdict;
use quorate_tla::Tla;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

const CASES: &str = include_str!("../cases/temporal.txt");

/// The blocks of `CASES`, by their headings.
fn blocks() -> BTreeMap<&'static str, &'static str> {
    CASES.split("\n=== ").skip(1).map(|block| block.split_once('\n').unwrap()).collect()
}

/// Opens a specification that is written as those in `CASES` are.
pub(crate) fn case(text: &str) -> Tla {
    let blocks = blocks();
    let lines = text.lines().map(|line| if line.starts_with('@') { blocks[line] } else { line });
    let text = Vec::from_iter(lines).join("\n");
    let mut files = text.split("\n--- ");

    let (settings, body): (Vec<_>, Vec<_>) =
        files.next().unwrap().lines().partition(|line| line.starts_with("cfg:"));
    let mut config = settings.join("\n").replace("cfg:", "") + "\nCHECK_DEADLOCK FALSE";
    for (name, keyword) in [("Spec", "SPECIFICATION"), ("Prop", "PROPERTY"), ("Inv", "INVARIANT")] {
        if body.iter().any(|line| line.starts_with(&format!("{name} =="))) {
            config += &format!("\n{keyword} {name}");
        }
    }

    let folder = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| std::fs::write(folder.path().join(name), text).unwrap();
    let body = body.join("\n");
    write(
        "Case.tla",
        &format!("---- MODULE Case ----\nEXTENDS Integers, Sequences, FiniteSets, TLC\n{body}\n====\n"),
    );
    write("Case.cfg", &config);
    for (name, text) in files.map(|file| file.split_once('\n').unwrap()) {
        write(name, text);
    }
    Tla::open(folder.path().join("Case.tla")).unwrap()
}

fn limited(spec: &Tla) -> Report<Tla> {
    search(spec, &Options { limits: Limits { states: Some(500), ..Limits::default() }, ..Options::single() })
}

fn verdict(text: &str) -> &'static str {
    let Ok(report) = catch_unwind(AssertUnwindSafe(|| limited(&case(text)))) else { return "error" };
    let has = |word: &str| report.findings.iter().any(|finding| finding.verdict.word() == word);
    match report.ended {
        Ended::Panicked { .. } => "error",
        _ if has("unsound") || has("vacuous") => "unsound",
        _ if has("violated") => "violated",
        _ if has("bounded") || report.remarks.gaps().next().is_some() => "undecided",
        _ => "holds",
    }
}

/// The values of `x` in the counterexample to `Prop`.
fn counterexample(text: &str) -> String {
    let report = limited(&case(text));
    let run = report.finding("Prop").unwrap().verdict.run().expect("expected a counterexample");
    Vec::from_iter(run.states().map(|state| state.value("x"))).join(" ")
}

#[test]
fn each_case_has_its_verdict() {
    let cases = Vec::from_iter(
        blocks().into_iter().filter_map(|(heading, text)| Some((heading.split_once(": ")?, text))),
    );
    assert!(cases.len() > 70);

    let found = cases.iter().map(|((name, expected), text)| (name, expected, verdict(text)));
    assert_eq!(Vec::from_iter(found.filter(|(_, expected, found)| *expected != found)), []);
}

#[test]
fn a_counterexample_is_a_short_run_into_a_short_loop() {
    let ring =
        |property: &str| counterexample(&format!("@ring\nSpec == Safe /\\ WF_x(Turn)\nProp == {property}"));
    assert_eq!(ring("<>[](x # 1)"), "0 1 2 0");
    // The premise lies within the loop, which need not be passed a second time.
    assert_eq!(ring("(x = 2) ~> (x = 7)"), "0 1 2 0");

    // Without fairness, the run stops as soon as it can.
    assert_eq!(counterexample("@ring\nSpec == Safe\nProp == (x = 1) ~> (x = 0)"), "0 1");
    assert_eq!(
        counterexample("@ring\nSpec == Safe\nProp == \\A k \\in {-2, -1} : (x = -k) ~> (x = 0)"),
        "0 1"
    );
}

#[test]
fn a_finite_run_that_refutes_a_property_is_shown_alone() {
    let ring =
        |property: &str| counterexample(&format!("@ring\nSpec == Safe /\\ WF_x(Turn)\nProp == {property}"));
    assert_eq!(ring("~<>(x = 1)"), "0 1");
    assert_eq!(ring("[](x = 1 => [](x = 1))"), "0 1 2");
    assert_eq!(ring("[](x = 0 => [][x' # 2]_x)"), "0 1 2");
    assert_eq!(ring(r"<>[](x = 0) /\ ~<>(x = 2 /\ <>(x = 1))"), "0 1 2 0 1");
}

const LOCK: &str = r"@lock
Spec == holder = {} /\ [][Next]_holder /\ WF_holder(Next)
Inv == Cardinality(holder) <= 1
Prop == [][holder = {} \/ holder' = {}]_holder /\ \A c \in C : []<>(holder = {c})
cfg: CONSTANT C = {a, b, c} SYMMETRY Sym";

#[test]
fn only_the_temporal_part_is_judged_without_the_symmetry() {
    let report = searched(&case(LOCK));
    let verdicts = Vec::from_iter(report.findings.iter().map(|one| (one.claim.id(), one.verdict.word())));
    assert_eq!(verdicts, [("Inv", "complete"), ("Prop", "complete"), ("Prop-temporal", "violated")]);
    assert_eq!(report.unique_states, 2);
    assert_has(
        &report.outcome().lines().join("\n"),
        &["reduced: under SYMMETRY Sym", "without the reduction, has found 4 states"],
    );
}

#[test]
fn a_violated_invariant_spares_the_search_without_the_symmetry() {
    let spec = case(&LOCK.replace("<= 1", "= 0"));
    let report = search(&spec, &Options { stop: Stop::FirstViolation, ..Options::single() });
    assert_eq!(violation(&report, "Inv"), Some(1));
    assert!(matches!(report.finding("Prop-temporal").unwrap().verdict, Verdict::Bounded { .. }));
}

#[test]
fn a_cut_search_names_the_reduction_that_it_cannot_use() {
    let spec = case(&format!("{}\nInv == x < 2", blocks()["view-hides-a-counter: undecided"]));
    let report = limited(&spec);
    assert!(report.finding("Inv").unwrap().verdict.is_green());
    assert_has(&report.failures().join("\n"), &["Prop is not evaluated", "VIEW View", "--safety-only"]);
    assert_eq!(quorate::test::complete(spec.safety_only()).unique_states, 2);
}

#[test]
fn a_result_names_its_fairness_and_its_constraint() {
    let text = r"@flips
Fair == \A p \in P : WF_f(Flip(p))
Spec == Safe /\ Fair /\ SF_f(Flip(1))
Prop == []<>(f[1] = 1)
Small == f[1] + f[2] < 2
cfg: CONSTRAINT Small";
    assert_has(
        &quorate::test::complete(case(text)).remarks.lines().join("\n"),
        &[r"liveness assumes \A p \in P : WF_f(Flip(p)), SF_f(Flip(1))", "the runs that stay within Small"],
    );

    let unfair = limited(&case(blocks()["constraint-leaves-no-fair-run: undecided"]));
    assert_has(&unfair.failures().join("\n"), &["no run within the bounds satisfies the fairness"]);
}

#[test]
fn a_formula_that_cannot_be_checked_is_an_error_with_its_place() {
    for (property, cause) in [
        (r"\A k \in {x} : <>(x # k)", "must range over a constant set"),
        ("(x = 0) -+-> (x = 1)", "neither TLC nor this program can check"),
        ("[]<>(x' > x)", "`x' > x` is an action"),
        ("<>[x' > x]_x", "is an action"),
    ] {
        let spec = case(&format!("@fork\nProp == {property}"));
        assert_has(&failure(|| searched(&spec)), &["Case.tla:6", cause]);
    }
}

#[test]
fn threads_find_the_same_counterexample() {
    let spec = case(
        r"VARIABLES x, y, z
v == <<x, y, z>>
X == x' = (x + 1) % 4 /\ UNCHANGED <<y, z>>
Y == y' \in {(y + 1) % 4, 0} /\ UNCHANGED <<x, z>>
Spec == x = 0 /\ y = 0 /\ z \in 1..1100 /\ [][X \/ Y]_v /\ WF_v(X) /\ SF_v(Y)
Prop == (z = 777 /\ y = 3) ~> (y = 2)",
    );
    let [one, two] = [1, 2].map(|threads| {
        let report = search(&spec, &Options { threads, ..Options::single() });
        format!("{:?}", report.finding("Prop").unwrap().verdict.run().unwrap())
    });
    assert_eq!(one, two);
}
