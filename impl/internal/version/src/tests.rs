//! Builds and runs a small program that prints its version.

use super::git;
use std::fs;
use std::path::Path;
use std::process::Command;

fn write_program(root: &Path) {
    let files = [
        (".gitignore", "target"),
        (
            "Cargo.toml",
            "package = { name = 'program', version = '1.2.3', edition = '2024' }\n\
             dependencies.version.path = 'impl/internal/version'\n[workspace]",
        ),
        ("src/lib.rs", ""),
        ("src/main.rs", r#"fn main() { print!("{}", version::version!()) }"#),
        (
            "impl/internal/version/Cargo.toml",
            "package = { name = 'version', edition = '2024' }\nlib.proc-macro = true",
        ),
        ("impl/internal/version/src/lib.rs", include_str!("lib.rs")),
    ];
    for (path, text) in files {
        let path = root.join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
}

/// Commits everything, and returns the version that names this commit.
fn commit(root: &Path) -> String {
    let commit = "-c user.name=test -c user.email=test@example.invalid -c commit.gpgsign=false commit --allow-empty -m Change";
    for line in ["init", "add .", commit] {
        git(root, &Vec::from_iter(line.split(' '))).unwrap();
    }
    format!("1.2.3 ({:.7})", git(root, &["rev-parse", "HEAD"]).unwrap())
}

/// The printed version, and the number of crates that cargo compiled.
fn run(root: &Path) -> (String, usize) {
    let arguments = ["run", "--offline", "--verbose", "--target-dir=target"];
    let output = Command::new(env!("CARGO")).args(arguments).current_dir(root).output().unwrap();
    let log = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{log}");
    (String::from_utf8(output.stdout).unwrap(), log.matches("--crate-name").count())
}

#[test]
fn a_new_commit_is_shown_and_recompiles_only_the_program() {
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path();
    write_program(root);
    let first = commit(root);
    git(root, &["pack-refs", "--all"]).unwrap();
    assert_eq!(run(root), (first.clone(), 3));
    assert_eq!(run(root), (first, 0));

    let second = commit(root);
    assert_eq!(run(root), (second, 1));
}

#[test]
fn a_copy_in_another_repository_shows_only_the_commit_of_its_package() {
    let directory = tempfile::tempdir().unwrap();
    let copy = directory.path().join("vendor");
    write_program(&copy);
    commit(directory.path());
    assert_eq!(run(&copy).0, "1.2.3");

    write_program(&copy);
    fs::write(copy.join(".cargo_vcs_info.json"), r#"{ "git": { "sha1": "0123456789abcdef" } }"#).unwrap();
    assert_eq!(run(&copy).0, "1.2.3 (0123456)");
}
