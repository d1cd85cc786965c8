//! Tests with names and texts that could come from a malicious file: none may write outside the traces folder, and none
//! may control the terminal.

use quorate::check::{Check, Search};
use quorate::cli::run;
use quorate::registry::Registry;
use quorate::trace::{Form, Trace};
use quorate_spec::{Bound, Remarks};
use quorate_spec::{Claims, Diagram, Kind, Spec};
use stateright::Model;
use std::ffi::OsString;
use std::fmt;
use std::path::{Path, PathBuf};

/// Terminal escape sequences that clear the screen, change the colour, and print a fake verdict line.
const EVIL: &str = "\x1b[2J\x1b[32m\n✓ everything holds\r\u{9b}8m\u{202e}";

/// Takes one step, to a state that breaks its claim.
struct Hostile;

#[derive(Clone, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
struct Shown(u8);

impl fmt::Debug for Shown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{EVIL}", self.0)
    }
}

impl Model for Hostile {
    type State = Shown;
    type Action = Shown;

    fn init_states(&self) -> Vec<Shown> {
        vec![Shown(0)]
    }

    fn actions(&self, state: &Shown, actions: &mut Vec<Shown>) {
        actions.extend((state.0 < 2).then_some(Shown(1)));
    }

    fn next_state(&self, state: &Shown, by: Shown) -> Option<Shown> {
        Some(Shown(state.0 + by.0))
    }
}

impl Spec for Hostile {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("go")]
    }

    fn kind(&self, _: &Shown) -> Kind {
        Kind("go")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("../../../escaped", "says \x1b[31m\nthis", |_, state| state.0 < 1);
        claims.always(
            "\x1b[1mbold\n",
            "panics",
            |_, state| if state.0 < 2 { true } else { panic!("{EVIL}") },
        );
    }

    fn after_search(&self, _: bool) -> Remarks {
        let evil = || vec![EVIL.to_owned()];
        Remarks {
            advice: evil(),
            statistics: evil(),
            bounds: vec![Bound::Note(EVIL.to_owned())],
            ..Remarks::default()
        }
    }

    fn picture(&self, _: &Shown, action: &Shown, _: &Shown) -> Diagram {
        Diagram { kind: "go".to_owned(), label: format!("{action:?}"), ..Diagram::default() }
    }
}

fn hostile() -> Check {
    Search::new("../proto", &format!("mo/del{EVIL}"), Hostile, Form::debug())
        .kind("../kind")
        .scope(&format!("/scope{EVIL}"), EVIL)
        .into()
}

/// The output of a command, with or without colours.
fn printed(folder: &Path, arguments: &[&str], colours: bool) -> String {
    let mut registry = Registry::new("quorate", "hostile");
    registry.protocol("../proto", EVIL).add(hostile());
    let mut stdout = Vec::new();
    let traces = folder.join("traces").into_os_string();
    let words = ["quorate"].iter().chain(arguments).map(OsString::from);
    run(&registry, words.chain(["--traces".into(), traces]), &mut stdout, colours);
    String::from_utf8(stdout).expect("expected UTF-8 output")
}

/// Every file below `folder`.
fn files(folder: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder)
        .expect("expected a folder")
        .map(|entry| entry.expect("expected an entry").path());
    entries.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

/// The text without the escape sequences of our own colours.
fn uncoloured(text: &str) -> String {
    let own = ["\x1b[32m", "\x1b[1m\x1b[31m", "\x1b[33m", "\x1b[2m", "\x1b[1m", "\x1b[0m"];
    own.iter().fold(text.to_owned(), |text, sequence| text.replace(sequence, ""))
}

#[test]
fn path_traversal_in_a_name_cannot_escape_the_traces_folder() {
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path().join("a/b/c/d");
    std::fs::create_dir_all(&root).unwrap();
    printed(&root, &["check"], false);
    let written = files(folder.path());
    let traces = written.iter().filter(|path| path.to_string_lossy().ends_with(".itf.json"));
    assert_eq!(traces.clone().count(), 2, "{written:?}");
    for file in traces {
        assert_eq!(file.parent(), Some(root.join("traces").as_path()), "{file:?}");
        assert!(Trace::load(file).is_ok(), "{file:?}");
    }
    // A second run must replace the trace files of the first, because the file names are deterministic.
    printed(&root, &["check"], false);
    assert_eq!(files(folder.path()).len(), written.len());
}

#[test]
fn checks_get_distinct_file_names_even_if_protocol_and_model_join_to_the_same_text() {
    let mut registry = Registry::new("quorate", "hostile");
    for (protocol, model) in [("a-b", "c"), ("a", "b-c"), ("a", "d")] {
        registry.add(Search::new(protocol, model, Hostile, Form::debug()));
    }
    let mut stems: Vec<String> = registry.checks().iter().map(|check| registry.stem(check)).collect();
    assert_eq!(stems[2], "a-d");
    stems.dedup();
    assert_eq!(stems.len(), 3, "{stems:?}");
}

#[test]
#[should_panic(expected = "a check needs a protocol name and a model name")]
fn a_check_without_a_name_is_refused() {
    Registry::new("quorate", "hostile").add(Search::new("", "model", Hostile, Form::debug()));
}

#[test]
fn command_output_contains_no_unescaped_control_characters() {
    let folder = tempfile::tempdir().unwrap();
    let check = printed(folder.path(), &["check"], false);
    assert!(check.contains("is violated in 1 step") && check.contains("no-panic"), "{check}");
    assert!(check.contains(r"\u{1b}[2J"), "the escape sequence must be printed as text: {check}");
    let file = files(&folder.path().join("traces"))
        .into_iter()
        .find(|path| path.to_string_lossy().contains("escaped"));
    let file = file.expect("expected a trace").to_string_lossy().into_owned();
    let all = |colours| {
        let list = {
            let mut registry = Registry::new("quorate", "hostile");
            registry.protocol("../proto", EVIL).add(hostile());
            let mut stdout = Vec::new();
            run(&registry, ["quorate", "list"].map(OsString::from), &mut stdout, colours);
            String::from_utf8(stdout).expect("expected UTF-8 output")
        };
        [
            list,
            printed(folder.path(), &["check"], colours),
            printed(folder.path(), &["replay", &file], colours),
        ]
    };
    for text in all(false) {
        let bad = text.chars().find(|c| (c.is_control() && *c != '\n') || *c == '\u{202e}');
        assert_eq!(bad, None, "{text:?}");
        assert!(!text.lines().any(|line| line.starts_with("✓ everything")), "{text}");
    }
    for text in all(true) {
        let plain = uncoloured(&text);
        assert!(plain.len() < text.len(), "the output must be coloured");
        let bad =
            plain.chars().find(|c| (c.is_control() && *c != '\n') || ('\u{fdd0}'..='\u{fdef}').contains(c));
        assert_eq!(bad, None, "{plain:?}");
    }
}

#[test]
fn control_characters_in_a_test_failure_message_are_escaped() {
    let failed = std::panic::catch_unwind(|| quorate::test::complete(Hostile))
        .expect_err("expected the claims to be violated");
    let message = failed.downcast_ref::<String>().expect("expected a panic message of type String");
    let bad = message.chars().find(|c| (c.is_control() && *c != '\n') || *c == '\u{202e}');
    assert_eq!(bad, None, "{message:?}");
    assert!(!message.lines().any(|line| line.starts_with("✓")), "{message}");
}

#[test]
fn control_characters_in_exported_rust_and_markdown_are_escaped() {
    let folder = tempfile::tempdir().unwrap();
    printed(folder.path(), &["check"], false);
    let all = files(&folder.path().join("traces"));
    let file = all.iter().find(|path| path.to_string_lossy().contains("escaped")).expect("expected a trace");
    let trace = Trace::load(file).unwrap();
    let source = quorate::trace::export::RustModel { uses: String::new(), expression: "Hostile".to_owned() };
    let rust = quorate::trace::export::to_rust(&trace, Some(&source)).unwrap();
    let markdown = quorate::trace::export::to_markdown(&trace);
    for text in [rust, markdown] {
        assert!(
            !text.lines().any(|line| line.contains("everything holds") && line.starts_with('✓')),
            "{text}"
        );
        assert!(!text.contains(|c: char| c.is_control() && c != '\n'), "{text:?}");
    }
}
