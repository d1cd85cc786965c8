//! Finds tests that never run.

use super::{Finding, manifest::manifest_line};
use crate::tree::Tree;
use cargo_metadata::{Metadata, Target};
use std::path::{Path, PathBuf};

const RULE: &str = "asleep";
const WHY: &str = "its manifest says `test = false`, so the test never runs: put it into `tests/`";
const UNLISTED: &str = "cargo never builds it: list it in checks/unoptimised/Cargo.toml";

pub(super) fn check(tree: &Tree, metadata: &Metadata, findings: &mut Vec<Finding>) {
    unlisted(tree, metadata, findings);
    untested(tree, metadata, findings);
}

/// The first file of each target that is wanted.
fn roots(metadata: &Metadata, is_wanted: fn(&Target) -> bool) -> Vec<PathBuf> {
    let targets = metadata.workspace_packages().into_iter().flat_map(|package| &package.targets);
    targets
        .filter(|target| is_wanted(target))
        .filter_map(|target| target.src_path.canonicalize().ok())
        .collect()
}

fn is_among(roots: &[PathBuf], path: &Path) -> bool {
    path.canonicalize().is_ok_and(|path| roots.contains(&path))
}

/// Checks that each program in a package's `tests/` and `examples/` is a target of some package.
fn unlisted(tree: &Tree, metadata: &Metadata, findings: &mut Vec<Finding>) {
    let built = roots(metadata, |_| true);
    for package in metadata.workspace_packages() {
        let folder = manifest_line(tree, package, "test").0.replace("Cargo.toml", "");
        for file in tree.rust() {
            let parts: Vec<&str> = file.path.strip_prefix(&folder).unwrap_or_default().split('/').collect();
            let is_program =
                matches!(parts[..], ["tests" | "examples", _] | ["tests" | "examples", _, "main.rs"]);
            if is_program && !is_among(&built, &tree.root.join(&file.path)) {
                let what = "is no target of any package".to_owned();
                findings.push(Finding { file: file.path.clone(), line: 1, rule: RULE, what, why: UNLISTED });
            }
        }
    }
}

/// Checks that a package has no tests in its sources if its library or a program is not compiled for tests.
fn untested(tree: &Tree, metadata: &Metadata, findings: &mut Vec<Finding>) {
    let tested = roots(metadata, |target| target.test);
    for package in metadata.workspace_packages().iter().filter(|package| {
        let own = package.targets.iter().filter(|target| target.is_lib() || target.is_bin());
        own.into_iter().any(|target| !is_among(&tested, target.src_path.as_std_path()))
    }) {
        let (manifest, _) = manifest_line(tree, package, "test");
        let sources = manifest.replace("Cargo.toml", "src/");
        // A file that needs nothing of its crate can be a test by itself.
        let is_asleep = |path: &str| path.starts_with(&sources) && !is_among(&tested, &tree.root.join(path));
        for file in tree.rust().filter(|file| is_asleep(&file.path)) {
            for mark in ["#[test]", "#[cfg(test)]"] {
                let Some(at) = file.code.find(mark) else { continue };
                let what = format!("{mark} in {}", package.name);
                let (file, line) = (file.path.clone(), file.line_of(at));
                findings.push(Finding { file, line, rule: RULE, what, why: WHY });
            }
        }
    }
}
