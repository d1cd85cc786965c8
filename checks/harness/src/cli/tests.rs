//! Tests of how commands resolve names, and of their errors, which `run` prints to the process's own stream.

use super::explore::{Subject, subject};
use super::{Cli, Failure, Paint, execute};
use crate::check::Search;
use crate::explorer::{HttpRequest, Library, Site};
use crate::registry::Registry;
use crate::trace::{Form, Trace};
use clap::Parser;
use quorate_spec::{Claims, Kind, Spec};
use stateright::Model;

/// One state, in which only the last claim fails.
#[derive(Clone, Debug)]
struct Still {
    is_code: bool,
}

impl Model for Still {
    type State = u8;
    type Action = u8;
    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }
    fn actions(&self, _: &u8, _: &mut Vec<u8>) {}
    fn next_state(&self, _: &u8, _: u8) -> Option<u8> {
        None
    }
}

impl Spec for Still {
    fn kinds(&self) -> Vec<Kind> {
        Vec::new()
    }

    fn kind(&self, _: &u8) -> Kind {
        Kind("none")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("agreement", "logs do not diverge", |_, _| true);
        claims.always("N-1", "agreement: one value is chosen", |_, _| true);
        claims.always("N-10", "histories are linearizable", |_, _| true);
        claims.always("N-11", "a late write is fenced", |_, _| false);
    }

    fn runs_code(&self) -> bool {
        self.is_code
    }
}

fn registry() -> Registry {
    let mut registry = Registry::new("toys", "Toys");
    for size in 0..30 {
        let search = Search::new("many", "design", Still { is_code: false }, Form::serde());
        registry.add(search.scope(&format!("size-{size}"), "").violated("N-11", 0));
    }
    registry.add(
        Search::new("one", "crate", Still { is_code: true }, Form::serde())
            .scope("alone", "")
            .violated("N-11", 0),
    );
    registry
}

/// The output of a command, or its error.
fn run(arguments: &[&str]) -> Result<String, String> {
    let cli = Cli::try_parse_from([&["toys"], arguments].concat()).unwrap();
    let mut out = Vec::new();
    execute(&registry(), &cli.command, &mut out, Paint::off()).map_err(|Failure(error)| error)?;
    Ok(String::from_utf8(out).unwrap())
}

#[test]
fn a_property_is_found_by_its_id_and_by_any_form_of_its_words() {
    let cases = [
        ("agreement", "N-1 agreement"),
        ("n-1", "N-1"),
        ("fencing", "N-11"),
        ("linearizability", "N-10"),
        ("linearisable", "N-10"),
    ];
    for (wanted, expected) in cases {
        let text = run(&["list", "--property", wanted]).unwrap();
        let ids: Vec<&str> = text
            .lines()
            .filter_map(|line| Some(line.split_once("  ")?.0))
            .filter(|id| !id.is_empty())
            .collect();
        assert_eq!(ids.join(" "), expected, "{text}");
    }
}

#[test]
fn an_error_about_a_name_is_short_and_gives_the_cause() {
    let cases = [
        ("check --scope zzz", "unknown scope zzz; the nearest of 31 are "),
        ("check --scope szie-17", "are size-17, "),
        ("check many --scope alone", "no selected check has the scope alone; other checks of one have it"),
        ("check --property fencing", "the closest matches are N-11 (a late write is fenced)"),
        ("check none", "unknown protocol none; expected one of many, one"),
    ];
    for (command, expected) in cases {
        let error = run(&Vec::from_iter(command.split(' '))).unwrap_err();
        assert!(error.contains(expected) && error.len() < 160, "{command}: {error}");
    }
}

#[test]
fn the_name_of_a_model_selects_its_checks() {
    let folder = tempfile::tempdir().unwrap();
    for arguments in
        [&["list", "crate"][..], &["check", "crate", "--traces", folder.path().to_str().unwrap()]]
    {
        let text = run(arguments).unwrap();
        assert!(text.contains("alone") && !text.contains("design"), "{text}");
    }
}

#[test]
fn completions_have_the_name_of_the_program() {
    let script = run(&["completions", "fish"]).unwrap();
    assert!(script.contains("complete -c toys") && script.contains("-l skip-quick"), "{script}");
}

#[test]
fn help_is_a_command() {
    for arguments in [&["toys", "help"][..], &["toys", "help", "trace", "export"]] {
        assert_eq!(Cli::try_parse_from(arguments).unwrap_err().kind(), clap::error::ErrorKind::DisplayHelp);
    }
}

#[test]
fn explore_takes_every_name_that_replay_takes() {
    let (registry, folder) = (registry(), tempfile::tempdir().unwrap());
    let traces = folder.path().to_str().unwrap();
    run(&["check", "one", "--traces", traces]).unwrap();
    let id = Trace::load(&folder.path().join("one-crate-N-11.itf.json")).unwrap().id();
    for name in ["one-crate-N-11", "one-crate-N-11.itf.json", &id[..6]] {
        assert!(run(&["replay", name, "--traces", traces]).unwrap().contains("Replays"));
        assert!(
            matches!(subject(&registry, Some(name), folder.path()), Ok(Subject::File(_, found)) if found == id)
        );
    }
    assert!(
        run(&["replay", "one-crate", "--traces", traces]).unwrap_err().ends_with("one of one-crate-N-11")
    );
    let error = run(&["replay", &id, "--traces", traces, "--hide", "stat"]).unwrap_err();
    assert_eq!(error, "unknown variable stat; expected one of state");
}

#[test]
fn the_explorer_lists_an_expected_violation_of_real_code_as_a_finding() {
    let (registry, folder) = (registry(), tempfile::tempdir().unwrap());
    for scope in ["size-0", "alone"] {
        run(&["check", "--scope", scope, "--traces", folder.path().to_str().unwrap()]).unwrap();
    }
    let site = Site { registry: &registry, library: Library::new(folder.path()).into(), defects: None };
    let request =
        HttpRequest { url: "/api/runs".into(), host: "localhost:1".into(), ..HttpRequest::default() };
    let list: serde_json::Value = serde_json::from_str(&site.answer(&request, 1).body).unwrap();
    let listed = [0, 1].map(|run| ["subject", "group"].map(|key| list["runs"][run][key].as_str().unwrap()));
    assert_eq!(listed, [["model", "refutation"], ["code", "finding"]]);
}
