//! Reads the files and the cargo metadata of a checkout.

use anyhow::{Context, Result, ensure};
use cargo_metadata::{Metadata, MetadataCommand};
use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

/// File contents by path. A path is relative to the root, and uses `/` on every system.
pub(crate) type Files = BTreeMap<String, String>;

/// Reads the text files that git tracks or would track. Outside a git checkout, reads all text files except
/// build output.
pub(crate) fn read(root: &Path) -> Result<Files> {
    let paths = if root.join(".git").exists() { listed_by_git(root)? } else { walked(root)? };
    // This skips binary files, and tracked files that have been deleted.
    let read = |path: String| std::fs::read_to_string(root.join(&path)).ok().map(|text| (path, text));
    Ok(paths.into_iter().filter_map(read).collect())
}

/// A git command for the repository that contains `directory`.
pub(crate) fn git(directory: &Path) -> Command {
    let mut git = Command::new("git");
    git.current_dir(directory);
    // Git sets these variables for its hooks. They would override the directory.
    for variable in ["GIT_DIR", "GIT_INDEX_FILE", "GIT_WORK_TREE"] {
        git.env_remove(variable);
    }
    git
}

fn listed_by_git(root: &Path) -> Result<Vec<String>> {
    let arguments = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
    let output = git(root).args(arguments).output().context("cannot run git")?;
    ensure!(output.status.success(), "git ls-files: {}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?.split_terminator('\0').map(String::from).collect())
}

fn walked(root: &Path) -> Result<Vec<String>> {
    let is_source =
        |entry: &walkdir::DirEntry| !["target", "node_modules"].iter().any(|name| entry.file_name() == *name);
    let entries = walkdir::WalkDir::new(root).into_iter().filter_entry(is_source);
    entries.map(|entry| Ok(relative(root, entry?.path()))).collect()
}

/// `path` in the form of a key of [`Files`], with `..` resolved.
pub(crate) fn relative(root: &Path, path: &Path) -> String {
    let mut parts = Vec::new();
    for part in path.strip_prefix(root).unwrap_or(path) {
        if part == ".." && parts.pop().is_some() {
            continue;
        }
        parts.push(part.to_string_lossy());
    }
    parts.join("/")
}

/// The packages of the workspace, with their resolved dependencies on this platform. Those for WebAssembly reach crates
/// that no build of ours has.
pub(crate) fn metadata(root: &Path) -> Result<Metadata> {
    let mut options = vec!["--filter-platform=host-tuple".to_owned()];
    if root.join("Cargo.lock").exists() {
        options.push("--locked".to_owned());
    }
    Ok(MetadataCommand::new().current_dir(root).other_options(options).exec()?)
}

/// The workspace of `quorate-tla`, if the checkout has it. Its manifest says why it is separate.
pub(crate) fn tla_metadata(root: &Path) -> Result<Option<Metadata>> {
    let directory = root.join("checks/tla");
    let read =
        || metadata(&directory).context("cannot resolve checks/tla: try `cargo update --workspace` there");
    directory.exists().then(read).transpose()
}
