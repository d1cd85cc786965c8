//! The cases of `tests/cases/language.txt`, whose head describes their form.

use crate::fixture::*;
use quorate::engine::{Ended, Limits, Options, Stop, search};
use quorate_tla::Tla;
use std::panic::{AssertUnwindSafe, catch_unwind};

const CASES: &str = include_str!("../cases/language.txt");

const EXTENDS: &str = "EXTENDS Integers, Sequences, FiniteSets, Bags, TLC";

/// A count of states, `violation` or `error`, and the message of the error.
pub(crate) fn result(files: &[(&str, String)]) -> (String, String) {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in files {
        std::fs::write(folder.path().join(name), text).unwrap();
    }

    let limits = Limits { states: Some(500), ..Limits::default() };
    let options = Options { stop: Stop::FirstViolation, limits, ..Options::single() };
    let run = || search(&Tla::open(folder.path().join("M.tla")).expect("cannot open"), &options);
    match catch_unwind(AssertUnwindSafe(run)) {
        Err(panic) => ("error".to_owned(), panic.downcast().map_or("a crash".to_owned(), |text| *text)),
        Ok(report) => match &report.ended {
            Ended::Panicked { message, .. } => ("error".to_owned(), message.clone()),
            _ if report.findings.iter().any(|finding| finding.verdict.run().is_some()) => {
                ("violation".to_owned(), String::new())
            }
            _ => (format!("{} states", report.unique_states), String::new()),
        },
    }
}

fn files(case: &str) -> Vec<(&str, String)> {
    let mut parts = case.split("\n--- ");
    let body = parts.next().unwrap();
    let mut files = Vec::from_iter(
        parts.map(|part| part.split_once('\n').unwrap()).map(|(name, text)| (name, text.to_owned())),
    );

    if files.iter().all(|(name, _)| *name != "M.cfg") {
        let invariant = if body.contains("\nInv ") { "INVARIANT Inv" } else { "" };
        files.push(("M.cfg", format!("{PLAIN} CHECK_DEADLOCK FALSE {invariant}")));
    }
    let module = match body.strip_prefix("EXTENDS") {
        _ if body.contains("MODULE M") => body.to_owned(),
        Some(others) => format!("---- MODULE M ----\n{EXTENDS},{others}"),
        None => format!("---- MODULE M ----\n{EXTENDS}\n{body}"),
    };
    files.push(("M.tla", module + "\n====\n"));

    for (_, text) in &mut files {
        *text = text.replace("<BOM>", "\u{feff}").replace("<TAB>", "\t");
        if text.contains("<CRLF>") {
            *text = text.replace("<CRLF>", "").replace('\n', "\r\n");
        }
    }
    files
}

#[test]
fn each_expression_has_the_value_that_it_has_in_tlc() {
    let mut wrong = Vec::new();
    for case in CASES.lines().filter_map(|line| line.strip_prefix("= ")) {
        let (expression, value) = case.rsplit_once(" == ").unwrap();
        let (claim, expected) = match value {
            "error" => (format!("({expression}) \\in Any"), "error"),
            _ => (format!("({expression}) = ({value})"), "1 states"),
        };

        let body = format!("VARIABLE x\nInit == x = 0\nNext == UNCHANGED x\nInv == {claim}");
        let (found, message) = result(&files(&body));
        if found != expected {
            wrong.push(format!("{case}: {found} {message}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn each_specification_has_the_result_that_it_has_in_tlc() {
    let mut wrong = Vec::new();
    for case in CASES.split("\n=== ").skip(1) {
        let (title, case) = case.split_once('\n').unwrap();
        let (found, message) = result(&files(case));
        if found != title.split_once(": ").unwrap().1 {
            wrong.push(format!("{title}, but got {found} {message}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
