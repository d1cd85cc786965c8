//! Every manifest that a release has accepted gets the whole harness.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

fn harness() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

/// The dependencies of a program whose manifest names the harness with these options.
fn dependencies(options: &str) -> String {
    let folder = tempfile::tempdir().unwrap();
    let manifest = format!(
        "package = {{ name = 'user', edition = '2024' }}\nlib.path = 'lib.rs'\nworkspace = {{}}\n\
         dependencies.quorate = {{ path = '{}', {options} }}",
        harness().display()
    );
    fs::write(folder.path().join("Cargo.toml"), manifest).unwrap();
    fs::copy(harness().join("../../Cargo.lock"), folder.path().join("Cargo.lock")).unwrap();

    let mut tree = Command::new(env!("CARGO"));
    let output = tree.args(["tree", "--offline", "-p", "quorate"]).current_dir(&folder).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

/// Equal dependencies and unconditional source give the crate that the other tests use, without two more builds.
#[test]
fn features_select_neither_dependencies_nor_code() {
    let bare = dependencies("default-features = false");
    assert!(bare.contains("clap"), "{bare}");
    assert_eq!(bare, dependencies("features = ['full']"));

    let mut paths = vec![harness().join("src")];
    while let Some(path) = paths.pop() {
        if path.is_dir() {
            paths.extend(fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()));
        } else {
            let source = fs::read_to_string(&path).unwrap();
            assert!(!source.contains("feature = \""), "{} depends on a feature", path.display());
        }
    }
}
