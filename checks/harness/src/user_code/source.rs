//! Reads the Rust files that claims and traces point to.

use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// The extension of a model that is no Rust. Its user may have no workspace.
const MODEL_EXTENSION: &str = ".tla";

/// Splits `FILE.rs:LINE`, or a place in a model's file.
pub(crate) fn split(place: &str) -> Option<(&str, usize)> {
    let (file, line) = place.rsplit_once(':')?;
    (file.ends_with(".rs") || file.ends_with(MODEL_EXTENSION)).then_some((file, line.parse().ok()?))
}

/// Reads a file of the current workspace. A trace may come from anywhere, so neither `..` nor a link leads outside.
pub(crate) fn read(file: &str) -> Option<String> {
    let root = root_for(file)?;
    let path = root.join(file).canonicalize().ok().filter(|path| path.starts_with(root))?;
    std::fs::read_to_string(path).ok()
}

/// The place of the last line that contains `text`, in a file of the current workspace. Unlike a line number, the text
/// stays right when the file is edited.
pub(crate) fn locate(file: &str, text: &str) -> Option<String> {
    let source = read(file)?;
    let (number, _) = (1..).zip(source.lines()).filter(|(_, line)| line.contains(text)).last()?;
    Some(place(file, number))
}

/// The path of a file from the root of the current workspace, if it is inside.
pub(crate) fn in_workspace(file: &str) -> Option<String> {
    let path = Path::new(file).canonicalize().ok()?;
    Some(path.strip_prefix(root_for(file)?).ok()?.to_str()?.replace('\\', "/"))
}

/// A place that a model has named by a path from the current folder, in the form that [`read`] finds.
pub(crate) fn of_model(place: &str) -> String {
    let within = split(place).and_then(|(file, line)| Some(format!("{}:{line}", in_workspace(file)?)));
    within.unwrap_or_else(|| place.to_owned())
}

/// The workspace. Outside of one, the current folder stands in for it if `file` is a model's.
fn root_for(file: &str) -> Option<PathBuf> {
    let here = std::env::current_dir().ok()?.canonicalize().ok()?;
    workspace_around(&here).or_else(|| file.ends_with(MODEL_EXTENSION).then_some(here))
}

fn workspace_around(folder: &Path) -> Option<PathBuf> {
    folder.ancestors().find(|folder| folder.join("Cargo.lock").exists()).map(Path::to_owned)
}

/// When a Rust file or a manifest of the current workspace has last changed.
pub(crate) fn last_change() -> Option<SystemTime> {
    let mut folders = vec![workspace_around(&std::env::current_dir().ok()?)?];
    let mut latest = None;

    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(folder).ok()?.flatten() {
            let name = entry.file_name().to_string_lossy().into_owned();
            if entry.file_type().ok()?.is_dir() {
                let is_generated = name == "node_modules" || entry.path().join("CACHEDIR.TAG").exists();
                if !is_generated && name != "target" && !name.starts_with('.') {
                    folders.push(entry.path());
                }
            } else if name.ends_with(".rs") || name.starts_with("Cargo.") {
                latest = latest.max(Some(entry.metadata().ok()?.modified().ok()?));
            }
        }
    }
    latest
}

/// `FILE:LINE`, in a form that is the same on every machine.
pub(crate) fn place(file: &str, line: u32) -> String {
    format!("{}:{line}", inside(file))
}

/// Whether the compiler has recorded this path for a file of this crate, whose lines tell a user nothing.
pub(crate) fn is_in_harness(file: &str) -> bool {
    let within = file!().strip_suffix("user_code/source.rs").and_then(|folder| file.strip_prefix(folder));
    within.is_some_and(|within| !within.contains(".."))
}

/// Shortens an absolute source path so that it starts at the package's folder. The result is the same whether
/// the package comes from a registry, a git checkout or a local patch.
fn inside(file: &str) -> String {
    let file = file.replace('\\', "/");
    let is_absolute = file.starts_with('/') || file.get(1..3) == Some(":/");
    let package = file.rfind("/src/").filter(|_| is_absolute).map(|at| &file[..at]);
    let from = package.and_then(|package| package.rfind('/')).map_or(0, |at| at + 1);
    file[from..].to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_relative_to_the_package() {
        for origin in ["/cargo/registry/src/index-1/", "/cargo/git/checkouts/", "/", "c:\\patched\\"] {
            let file = format!("{origin}raft-0.7.0/src/log/unstable.rs");
            assert_eq!(inside(&file), "raft-0.7.0/src/log/unstable.rs", "{file}");
        }
        assert_eq!(inside("checks/foreign/src/raft/run.rs"), "checks/foreign/src/raft/run.rs");
        assert_eq!(inside("/build.rs"), "/build.rs");
    }
}
