//! Tests how the commands `check` and `update` read and write the recorded interface.

use super::workspace::{RECORD, Workspace};
use crate::job::Job;
use std::fs;

#[track_caller]
fn assert_fails(result: Result<String, String>, expected: &str) {
    let error = result.unwrap_err();
    assert!(error.contains(expected), "expected {expected:?} in:\n{error}");
}

#[test]
fn a_new_public_item_fails_the_check_until_it_is_recorded_and_then_may_not_be_removed() {
    let workspace = Workspace::released(&[("upper", "")]);
    let record = workspace.read(RECORD);
    workspace.library("upper", "pub fn f() {}");
    assert_fails(workspace.run("check"), "not recorded:\nupper\n  f :: fn()\n");
    assert_eq!(workspace.read(RECORD), record);

    workspace.run("update").unwrap();
    workspace.run("check").unwrap();
    workspace.library("upper", "");
    assert_fails(workspace.run("check"), "removed: upper, f\n    was: fn()\n");
}

#[test]
fn update_writes_nothing_if_there_is_a_break() {
    let workspace = Workspace::released(&[("upper", "pub fn f() {}")]);
    let record = workspace.read(RECORD);
    workspace.library("upper", "pub fn f(_: u8) {} pub fn g() {}");
    assert_fails(workspace.run("update"), "changed: upper, f\n    was: fn()\n    now: fn(u8)\n");
    assert_eq!(workspace.read(RECORD), record);
}

#[test]
fn a_new_enum_or_struct_with_public_fields_must_be_non_exhaustive() {
    let workspace = Workspace::released(&[("upper", "")]);
    workspace.library("upper", "pub enum E { A } pub struct S { pub a: u8 } pub struct T(pub u8);");
    assert_fails(
        workspace.run("update"),
        "exhaustive: upper::E\nexhaustive: upper::S\nexhaustive: upper::T\n",
    );
}

#[test]
fn a_new_library_may_be_exempted_from_the_check_but_a_released_one_may_not() {
    let workspace = Workspace::released(&[("upper", "")]);
    workspace.library("third", "pub fn f() {}");
    assert_fails(workspace.run("check"), "not recorded:\nthird\n");
    workspace.write("ci/interface/released/exempt", "# A comment.\nthird\n");
    workspace.run("check").unwrap();
    workspace.write("ci/interface/released/exempt", "upper\n");
    assert_fails(workspace.run("check"), "removed: upper\n");
}

#[test]
fn deleting_a_line_from_the_interface_record_is_detected_through_git_history() {
    let workspace = Workspace::released(&[("upper", "pub fn f() {}")]);
    let commit = || {
        workspace.git(&["add", "ci"]);
        workspace.git(&["commit", "--allow-empty", "--message", "Change"]);
    };
    workspace.git(&["init", "--initial-branch", "main"]);
    commit();
    workspace.run("check").unwrap();

    let dropped = "upper\n  f :: fn()\nA released fact stays";
    workspace.library("upper", "");
    workspace.write(RECORD, &workspace.read(RECORD).replace("  f :: fn()\n", ""));
    assert_fails(workspace.run("check"), dropped);
    workspace.git(&["switch", "--create", "work"]);
    (0..2).for_each(|_| commit());
    assert_fails(workspace.run("update"), dropped);
    workspace.git(&["switch", "--force-create", "main", "work^"]);
    assert_fails(workspace.run("check"), dropped);
}

#[test]
fn a_garbled_or_missing_record_and_a_library_that_does_not_compile_are_errors() {
    let workspace = Workspace::released(&[("upper", "")]);
    workspace.library("upper", "pub fn f(_: Unknown) {}");
    assert_fails(workspace.run("check"), "cargo doc failed");
    workspace.write(RECORD, "format 1\nupper\n<<<<<<< HEAD\n");
    assert_fails(workspace.run("check"), "upper.txt: line 3: expected a path");
    workspace.write(RECORD, "format 0\n");
    assert_fails(workspace.run("check"), "upper.txt: line 1: expected \"format 1\"");
    fs::remove_file(workspace.path(RECORD)).unwrap();
    assert_fails(workspace.run("check"), "holds no record");
}

#[test]
#[cfg(unix)]
fn build_scripts_do_not_see_the_switch_for_unstable_options() {
    let workspace = Workspace::released(&[("upper", "")]);
    let inherited = std::env::var("RUSTC_BOOTSTRAP").ok();
    let script = format!(r#"fn main() {{ assert_eq!(option_env!("RUSTC_BOOTSTRAP"), {inherited:?}) }}"#);
    workspace.write("libraries/upper/build.rs", &script);
    workspace.run("check").unwrap();
}

#[test]
fn the_step_docs_fails_on_a_warning_of_rustdoc_and_on_a_breaking_change() {
    let workspace = Workspace::released(&[("upper", "pub fn f() {}")]);
    let root = workspace.path("");
    let step = || {
        crate::interface::step(&mut Job::new(&root, "docs"))
            .map(|()| String::new())
            .map_err(|error| error.to_string())
    };
    step().unwrap();
    workspace.library("upper", "/// See [`gone`].\npub fn f() {}");
    assert_fails(step(), "unresolved link to `gone`");
    workspace.library("upper", "");
    assert_fails(step(), "removed: upper, f");
}
