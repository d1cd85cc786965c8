//! Reads the Rust files that claims and traces point to.

use std::path::{Component, Path, PathBuf};

/// Finds a path that the compiler has recorded. Such paths are relative to the root of the workspace.
pub(crate) fn locate(path: &Path) -> Option<PathBuf> {
    let here = std::env::current_dir().unwrap_or_default();
    here.ancestors().map(|root| root.join(path)).find(|path| path.exists())
}

/// Whether `place` is within the workspace. A trace may come from anywhere, so it may name no other file.
pub(crate) fn is_in_workspace(place: &str) -> bool {
    Path::new(place).components().all(|part| matches!(part, Component::Normal(_)))
}
