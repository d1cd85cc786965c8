//! The command `validate`.

use super::*;
use quorate::trace::Trace;

fn run(folder: &Path, arguments: &str, files: &[PathBuf]) -> (u8, String) {
    let mut registry = Registry::new("checks", "A mutex");
    registry.add(Search::new("locks", "mutex", Mutex::default(), Form::debug()));
    registry.validator("silent", mutex().unlogged(["Unlock"]));

    let mut command = vec!["checks"];
    command.extend(arguments.split(' '));
    command.extend(["--traces", folder.to_str().unwrap()]);
    command.extend(files.iter().map(|file| file.to_str().unwrap()));

    let mut output = Vec::new();
    let code = quorate::cli::run(&registry, command, &mut output, false);
    (code, String::from_utf8(output).unwrap())
}

#[test]
fn the_exit_code_gives_the_verdict() {
    let folder = tempfile::tempdir().unwrap();
    let files = write(folder.path(), &[&[LOCK_0, LOCK_1]]);
    let cases = [
        ("mutex --unlogged Unlock", 0, "Never taken: Tick."),
        ("silent", 0, "Accepted: a run of silent"),
        ("mutex", 1, "client 0 holds the mutex"),
        ("mutex --unlogged Tock", 2, ""),
        ("semaphore", 2, ""),
        ("mutex --unlogged Tick --budget 50", 3, "p0:2 was explained"),
    ];

    for (arguments, expected_code, expected_text) in cases {
        let (code, output) = run(folder.path(), &format!("validate --model {arguments}"), &files);
        assert_eq!(code, expected_code, "{arguments}: {output}");
        assert!(output.contains(expected_text), "{arguments}: {output}");
    }
}

#[test]
fn a_misnamed_field_is_undecided_unless_it_is_declared_extra() {
    let folder = tempfile::tempdir().unwrap();
    let files = write(folder.path(), &[&[r#"{"action": "Lock", "id": 0}"#]]);
    assert_eq!(run(folder.path(), "validate --model mutex", &files).0, 3);
    assert_eq!(run(folder.path(), "validate --model mutex --extra-fields id", &files).0, 0);
}

#[test]
fn the_trace_of_a_long_rejected_run_ends_at_the_event() {
    let folder = tempfile::tempdir().unwrap();
    let mut first = vec![LOCK_0; 300];
    first.push(r#"{"send": "m"}"#);
    let files = write(folder.path(), &[&first, &[r#"{"receive": "m"}"#, UNLOCK_1]]);
    assert_eq!(run(folder.path(), "validate --model silent", &files).0, 1);

    let file = folder.path().join("validate-silent.itf.json");
    let harness = Trace::load(&file).unwrap().harness.unwrap();
    assert_eq!(harness.check.at, Some(101));
    assert_eq!(harness.steps[101].label, "Unlock client=1 (line 2)");
    assert_eq!((harness.messages[0].sent, harness.messages[0].recv), (99, Some(100)));

    let (code, output) = run(folder.path(), "replay", &[file]);
    assert_eq!(code, 0);
    assert!(output.contains("Unlock { client: 0 } (unlogged)"), "{output}");
}
