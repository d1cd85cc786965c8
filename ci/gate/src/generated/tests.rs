use super::report::{EQUIVALENT, Report, Verdict};
use super::{judge, source};
use crate::fixture::{Fixture, assert_fails};
use crate::tree::{self, Files};
use serde_json::json;

const FILE: &str = "impl/core/src/lib.rs";
const SOURCE: &str = "\
pub const LIMIT: u32 = 2 + 3;
pub fn double(é: u32) -> u32 { é + é }
pub fn untested(n: u32) -> u32 { n + 1 }
pub fn same(n: u32) -> u32 { n + 0 }
pub fn next() -> impl Fn(u32) -> u32 { |n| n + 1 }
pub fn count(mut n: u32) { while n < 9 { n = std::hint::black_box(n + 1) } }
";
const TEST: &str = "use quorate_core::*;
#[test] fn all() { count(1); assert_eq!([LIMIT, double(3), same(4), next()(1)], [5, 6, 4, 2]) }";
const ROW: &str = "lib.rs\treplace + with -\tpub fn same(n: u32) -> u32 { n »+ 0 }\tzero has no sign\n";

/// Mutants that replace the `+` in a line of [`SOURCE`].
fn mutants(changes: &[(usize, &str)]) -> Vec<source::Mutant> {
    let listed = changes.iter().map(|&(line, replacement)| {
        let column = 1 + SOURCE.lines().nth(line - 1).unwrap().chars().position(|it| it == '+').unwrap();
        let name = format!("{FILE}:{line}:{column}: replace + with {replacement}");
        let span = json!({ "start": { "line": line, "column": column }, "end": { "line": line, "column": column + 1 } });
        json!({ "name": name, "file": FILE, "span": span, "replacement": replacement })
    });
    source::parse(&json!(Vec::from_iter(listed)).to_string(), &files("")).unwrap()
}

fn files(equivalent: &str) -> Files {
    Files::from([(FILE.into(), SOURCE.into()), (EQUIVALENT.into(), equivalent.into())])
}

#[test]
fn each_kind_of_verdict_is_counted_until_enough_mutants_are_viable() {
    let mut fixture = Fixture::new();
    fixture.package("impl/core", "quorate-core", "").package("impl/filter", "quorate-filter", "");
    fixture.package("impl/core-tests", "quorate-core-tests", "[dependencies]\nquorate-core.path = '../core'");
    fixture.write(FILE, SOURCE).write(EQUIVALENT, ROW).write("impl/core-tests/tests/all.rs", TEST);
    let changes =
        [(2, "&&"), (1, "&&"), (1, "*"), (4, "-"), (2, "*"), (5, "-"), (3, "-"), (6, "*"), (2, "-")];
    let judge = || judge(&fixture.root, &tree::read(&fixture.root)?, &mutants(&changes), 6, 0);
    let report = judge().unwrap();
    assert!(report.table().ends_with("| all | 3 | 1 | 1 | 1 | 2 |\n"), "{}", report.table());
    assert_fails(report.result(), "1 of 5 mutants were missed");
    fixture.write("impl/core-tests/tests/all.rs", &TEST.replace('5', "7"));
    assert_fails(judge(), "all fails without a mutant");
}

#[test]
fn one_mutant_in_twenty_may_be_missed() {
    let (mut report, mutant) = (Report::new(&files("")).unwrap(), &mutants(&[(2, "-")])[0]);
    assert_fails(report.result(), "no viable mutant");
    report.add(mutant, Verdict::Missed);
    for _ in 0..19 {
        assert_fails(report.result(), "the limit is 5 %");
        report.add(mutant, Verdict::Caught(String::new()));
    }
    report.result().unwrap();
}

#[test]
fn an_equivalent_mutant_needs_a_reason_and_its_code_and_must_not_be_caught() {
    assert_fails(Report::new(&files(&ROW.replace("zero has no sign", ""))), ":1: expected a file");
    assert_fails(Report::new(&files(&ROW.replace("same", "gone"))), "no longer has this code");
    let mut report = Report::new(&files(ROW)).unwrap();
    report.add(&mutants(&[(4, "-")])[0], Verdict::Caught("a test".to_owned()));
    assert_fails(report.result(), "but a test catches it");
}
