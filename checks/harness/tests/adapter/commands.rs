//! The command line of an adapted model, and its exported tests.

use super::bridge::CARELESS;
use super::compare::panic_of;
use super::courier::couriers;
use quorate::check::Check;
use quorate::prelude::*;
use stateright::Property;
use stateright::actor::Network;
use stateright::util::HashableHashSet;
use std::path::PathBuf;

/// A program with one check, after its `check` command has found a violation.
pub(super) struct Program {
    registry: Registry,
    folder: tempfile::TempDir,
    /// The output of `check`.
    pub(super) checked: String,
}

impl Program {
    pub(super) fn new(check: impl Into<Check>) -> Program {
        let mut registry = Registry::new("model", "");
        registry.add(check);
        let mut program = Program { registry, folder: tempfile::tempdir().unwrap(), checked: String::new() };
        let traces = program.folder.path().display().to_string();
        program.checked = program.run(&["check", "--progress", "never", "--traces", &traces], 1);
        program
    }

    /// The output of a command, which must exit with `code`.
    pub(super) fn run(&self, arguments: &[&str], code: u8) -> String {
        let mut text = Vec::new();
        let found = quorate::cli::run(&self.registry, [&["model"], arguments].concat(), &mut text, false);
        let text = String::from_utf8(text).unwrap();
        assert_eq!(found, code, "{arguments:?}: {text}");
        text
    }

    /// The path of the trace whose name contains `word`.
    pub(super) fn trace(&self, word: &str) -> String {
        let files = std::fs::read_dir(self.folder.path()).unwrap().map(|entry| entry.unwrap().path());
        let is_wanted = |file: &PathBuf| file.file_name().unwrap().to_string_lossy().contains(word);
        files.into_iter().find(is_wanted).expect("expected the trace").display().to_string()
    }

    /// The regression test that is exported from that trace.
    pub(super) fn test(&self, word: &str) -> String {
        let file = self.folder.path().join("test.rs").display().to_string();
        self.run(&["trace", "export", &self.trace(word), "--output", &file], 0);
        std::fs::read_to_string(file).unwrap()
    }
}

/// The events that an exported test lists.
pub(crate) fn events(test: &str) -> Vec<(&str, usize)> {
    let events = test.lines().filter_map(|line| line.trim().strip_prefix("(r#\"")?.strip_suffix("),"));
    let events = events.map(|event| event.rsplit_once("\"#, ").unwrap());
    events.map(|(text, ordinal)| (text, ordinal.parse().unwrap())).collect()
}

#[test]
fn the_counterexample_of_an_actor_model_replays_and_exports_a_test() {
    let model = |is_durable| couriers(Network::new_unordered_duplicating([]), is_durable).max_crashes(1);
    let program = Program::new(Adapter::actors(model(false)));
    assert!(program.checked.contains("✗ stateright courier"), "{}", program.checked);
    assert!(program.run(&["replay", &program.trace("kept")], 0).contains("depot 1 crashes"));
    program.run(&["trace", "verify", &program.trace("kept")], 0);
    let test = program.test("kept");
    assert!(test.contains("let model = quorate::adapter::Adapter::actors(model());"), "{test}");
    assert!(test.contains(r#"replay_or_search(&model, "signed parcels are kept", 0, &events)"#), "{test}");
    let replay = |is_durable| {
        let model = Adapter::actors(model(is_durable));
        quorate::test::replay_or_search(&model, "signed parcels are kept", 0, &events(&test));
    };
    assert!(panic_of(|| replay(false)).contains("is broken at step 5"));
    replay(true);
}

#[test]
fn an_exported_test_builds_the_adapter_with_its_settings() {
    let source = |adapter: Adapter<_>| Program::new(adapter).test("one");
    assert!(source(Adapter::new(CARELESS).hash_debug()).contains("Adapter::new(model()).hash_debug();"));
    let test = source(Adapter::new(CARELESS).faults(|_| false));
    assert!(test.contains("// Define or import `fn adapter()`") && test.contains("= adapter();"), "{test}");
    let test = source(Adapter::new(CARELESS).named("narrow").rust("use roads::*;", "narrow()"));
    assert!(test.contains("use roads::*;") && test.contains("= narrow();"), "{test}");
    assert!(test.contains("fn narrow_does_not_break_one_car_at_a_time()"), "{test}");
}

/// A model whose one action is a hash set, which prints in another order each time that it is built.
struct Vote;

impl Model for Vote {
    type State = usize;
    type Action = HashableHashSet<u8>;

    fn init_states(&self) -> Vec<usize> {
        vec![0]
    }

    fn actions(&self, _: &usize, quorums: &mut Vec<Self::Action>) {
        quorums.push((0..9).collect());
    }

    fn next_state(&self, _: &usize, quorum: Self::Action) -> Option<usize> {
        Some(quorum.len())
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("nobody votes", |_, votes| *votes == 0)]
    }
}

#[test]
fn an_action_with_a_hash_set_replays() {
    let program = Program::new(Adapter::new(Vote));
    program.run(&["trace", "verify", &program.trace("nobody")], 0);
    assert_eq!(events(&program.test("nobody")), [("{0, 1, 2, 3, 4, 5, 6, 7, 8}", 0)]);
}

#[test]
fn serve_reports_a_port_that_is_in_use() {
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let code = Adapter::new(CARELESS).serve(taken.local_addr().unwrap().port());
    assert_eq!(code, std::process::ExitCode::from(2));
}
