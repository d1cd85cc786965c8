//! Checks that the documentation names only things that exist. It covers the files and functions in the
//! walkthrough in `paxos/mod.rs`, and the tests in the table in `mod.rs`.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

/// The directory of the package quorate-core.
const CORE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../core");

/// The directories that hold the source files named in the walkthrough, relative to [`CORE`]. Subdirectories
/// are not searched.
const FOLDERS: [&str; 8] = [
    "src",
    "src/channel",
    "src/paxos",
    "src/paxos/message",
    "src/paxos/server",
    "src/paxos/server/clients",
    "src/paxos/state",
    "../machine/src",
];

/// The text of each source file in [`FOLDERS`], by file name. Files with the same name are concatenated.
fn files() -> BTreeMap<String, String> {
    let root = Path::new(CORE);
    let mut files = BTreeMap::new();
    for folder in FOLDERS {
        let entries = fs::read_dir(root.join(folder)).expect("expected the directory to exist");
        let paths: Vec<PathBuf> =
            entries.map(|entry| entry.expect("expected a readable path").path()).collect();
        for path in paths.into_iter().filter(|path| path.extension().is_some_and(|end| end == "rs")) {
            let name = path
                .file_name()
                .and_then(|name| name.to_str())
                .expect("expected the file name to be UTF-8")
                .to_string();
            let text = fs::read_to_string(&path).expect("expected a readable path");
            files.entry(name).or_insert_with(String::new).push_str(&text);
        }
    }
    files
}

/// The names in backticks in the walkthrough, in order.
fn names(documentation: &str) -> Vec<String> {
    let walk: Vec<&str> = documentation
        .lines()
        .skip_while(|line| !line.starts_with("//! # The path of a command, step by step"))
        .take_while(|line| line.starts_with("//!"))
        .map(|line| line.trim_start_matches("//!"))
        .collect();
    walk.join("\n").split('`').skip(1).step_by(2).map(String::from).collect()
}

/// An error message for each name in the walkthrough that does not exist in the source. A name that ends in
/// `.rs` is a file, and the functions named after it must be in that file. `Type::name` is a method, and a
/// lone lower-case name is a function. A capitalised name is a type or variant, which may be in any file.
fn errors(documentation: &str, files: &BTreeMap<String, String>) -> Vec<String> {
    let all: String = files.values().map(String::as_str).collect();
    let (mut errors, mut here) = (Vec::new(), "no file");
    let names = names(documentation);
    for name in &names {
        let (owner, last) = name.rsplit_once("::").map_or(("", &**name), |(owner, last)| (owner, last));
        let text = files.get(here).map_or("", String::as_str);
        let is_there = if name.ends_with(".rs") {
            here = name;
            files.contains_key(name)
        } else if last.starts_with(char::is_uppercase) {
            has_word(&all, last) && (owner.is_empty() || has_word(&all, owner))
        } else {
            has_word(text, &format!("fn {last}")) && (owner.is_empty() || has_owner(text, owner))
        };
        if !is_there {
            errors.push(format!("{here} has no {name}"));
        }
    }
    errors
}

/// Whether the source text has an `impl` block or a trait definition for `owner`.
fn has_owner(text: &str, owner: &str) -> bool {
    let heads = text.lines().filter(|line| line.starts_with("impl") || line.starts_with("pub trait"));
    heads.into_iter().any(|head| has_word(head, owner))
}

/// Whether `word` occurs in `text`, other than as part of a longer identifier.
fn has_word(text: &str, word: &str) -> bool {
    let is_part = |c: char| c == '_' || c.is_alphanumeric();
    text.match_indices(word)
        .any(|(at, _)| !text[..at].ends_with(is_part) && !text[at + word.len()..].starts_with(is_part))
}

#[test]
fn every_file_and_function_in_the_walkthrough_exists() {
    let files = files();
    let documentation = fs::read_to_string(Path::new(CORE).join("src/paxos/mod.rs"));
    let documentation = documentation.expect("expected a readable path");
    assert_eq!(errors(&documentation, &files), Vec::<String>::new());
    assert!(names(&documentation).len() > 80, "expected more than 80 names under the walkthrough's heading");
}

#[test]
fn missing_files_and_functions_are_reported() {
    let files = files();
    let walk = |way: &str| errors(&format!("//! # The path of a command, step by step\n//! {way}\n"), &files);
    assert_eq!(walk("`gone.rs`"), ["gone.rs has no gone.rs"]);
    assert_eq!(walk("`leader.rs`, `Replica::submit`, `Response::Full`"), Vec::<String>::new());
    assert_eq!(walk("`leader.rs`, `Replica::submi`"), ["leader.rs has no Replica::submi"]);
    assert_eq!(walk("`leader.rs`, `Server::submit`"), ["leader.rs has no Server::submit"]);
    assert_eq!(walk("`learner.rs`, `Replica::submit`"), ["learner.rs has no Replica::submit"]);
    assert_eq!(walk("`leader.rs`, `Response::Fuller`"), ["leader.rs has no Response::Fuller"]);
}

#[test]
fn every_test_in_the_scenario_table_exists() {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    let list = fs::read_to_string(package.join("tests/core/paxos/mod.rs")).expect("expected a readable path");
    for (column, folder) in [(2, "tests/core/paxos"), (3, "../library/tests/library/paxos/server")] {
        let entries = fs::read_dir(package.join(folder)).expect("expected the directory to exist");
        let paths = entries
            .map(|entry| entry.expect("expected a readable path").path())
            .filter(|path| path.is_file());
        let text: String =
            paths.map(|path| fs::read_to_string(path).expect("expected a readable path")).collect();
        let rows: Vec<&str> = list
            .lines()
            .filter(|line| line.starts_with("//! | a") || line.starts_with("//! | the"))
            .collect();
        assert_eq!(rows.len(), 6, "{rows:#?}");
        for row in rows {
            let cell = row.split('|').nth(column).expect("expected the table to have three columns");
            let named: Vec<&str> = cell.split('`').skip(1).step_by(2).collect();
            assert!(!named.is_empty(), "no test in {folder} for {row}");
            for name in named {
                assert!(text.contains(&format!("#[test]\nfn {name}()")), "{folder} has no test {name}");
            }
        }
    }
}
