//! The version and commit that Quorate's programs print.
//!
//! This is a macro, because a build script would recompile its package's library after every commit. Call it only in a
//! program's `main.rs`, which is then all that a commit recompiles.

use proc_macro::TokenStream;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

/// The calling package's version as a `&'static str`: `0.1.1 (036c672)`, or `0.1.1` if the commit is unknown.
#[proc_macro]
pub fn version(_: TokenStream) -> TokenStream {
    let package = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default());
    let mut version = env::var("CARGO_PKG_VERSION").unwrap_or_default();
    let mut includes = String::new();
    if let Some(commit) = packaged_commit(&package).or_else(|| checked_out_commit(&package)) {
        version += &format!(" ({:.7})", commit.hash);
        // Cargo recompiles the caller when an included file changes. The unused bytes are not linked.
        for file in commit.files.iter().filter_map(|file| file.to_str()) {
            includes += &format!("const _: &[u8] = include_bytes!({file:?});");
        }
    }
    format!("{{ {includes} {version:?} }}").parse().expect("expected a valid block")
}

struct Commit {
    hash: String,
    /// At least one of these files changes with the commit.
    files: Vec<PathBuf>,
}

/// The commit that `cargo package` recorded.
fn packaged_commit(package: &Path) -> Option<Commit> {
    let file = package.join(".cargo_vcs_info.json");
    let json = fs::read_to_string(&file).ok()?;
    // A JSON parser would be compiled a second time, for the host, to read this one string.
    let (_, rest) = json.split_once("\"sha1\"")?;
    let hash = rest.split('"').nth(1)?.to_owned();
    Some(Commit { hash, files: vec![file] })
}

/// The commit of Quorate's own repository. A copy inside another project's repository has none.
fn checked_out_commit(package: &Path) -> Option<Commit> {
    // `:/` is the root of the repository.
    git(package, &["ls-files", "--error-unmatch", "Cargo.toml", ":/impl/internal/version/Cargo.toml"])?;
    let hash = git(package, &["rev-parse", "HEAD"])?;
    let branch = git(package, &["rev-parse", "--symbolic-full-name", "HEAD"])?;

    let mut files = Vec::new();
    // A branch has no file of its own if it is packed, or stored in a reftable.
    for name in ["HEAD", &branch, "logs/HEAD", "reftable/tables.list"] {
        let file = package.join(git(package, &["rev-parse", "--git-path", name])?);
        if file.is_file() {
            files.push(file);
        }
    }
    Some(Commit { hash, files })
}

/// The output of git, or `None` if it is not installed or fails.
fn git(directory: &Path, arguments: &[&str]) -> Option<String> {
    let mut git = Command::new("git");
    // Git sets these variables for its hooks. They would override the directory.
    for variable in ["GIT_DIR", "GIT_INDEX_FILE", "GIT_WORK_TREE"] {
        git.env_remove(variable);
    }
    let output = git.current_dir(directory).args(arguments).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

#[cfg(test)]
mod tests;
