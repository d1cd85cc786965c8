//! Uses the git history, if there is one, to detect facts that were deleted from the recorded interface.

use super::record::{self, EXTENSION, Facts, HEADER};
use crate::tree;
use anyhow::{Context, Result, ensure};
use std::path::Path;

/// Fails if `recorded` lacks a fact that was recorded in the last release.
pub(crate) fn ensure_nothing_dropped(directory: &Path, recorded: &Facts) -> Result<()> {
    for release in releases(directory) {
        let dropped = &facts_at(directory, &release)? - recorded;
        ensure!(
            dropped.is_empty(),
            "the record lacks these facts, which it had at {release}:\n{}\
             A released fact stays in the record. `git restore --source {release} {}` brings them back.",
            record::print(&dropped),
            directory.display()
        );
    }
    Ok(())
}

/// The commits that count as the last release. On a branch, that is the merge base with `main`. On `main`,
/// where every commit is a release, it is the last two commits.
fn releases(directory: &Path) -> Vec<String> {
    let commit = |arguments: &[&str]| git(directory, arguments).map(|output| output.trim().to_owned());
    let head = commit(&["rev-parse", "--verify", "HEAD"]);
    let mut bases =
        ["origin/main", "main"].into_iter().filter_map(|main| commit(&["merge-base", "HEAD", main]));
    match bases.find(|base| Some(base) != head.as_ref()) {
        Some(base) => vec![base],
        None => head.into_iter().chain(commit(&["rev-parse", "--verify", "HEAD^"])).collect(),
    }
}

/// The facts that were recorded at `commit`. Files in another format version are skipped.
fn facts_at(directory: &Path, commit: &str) -> Result<Facts> {
    let files = git(directory, &["ls-tree", "--name-only", commit])
        .with_context(|| format!("git cannot list {commit}"))?;
    let mut facts = Facts::new();
    for file in files.lines().filter(|file| file.ends_with(EXTENSION)) {
        let object = format!("{commit}:./{file}");
        let contents =
            git(directory, &["show", &object]).with_context(|| format!("git cannot show {object}"))?;
        if contents.lines().next() == Some(HEADER) {
            facts.extend(record::parse(&contents).context(object)?);
        }
    }
    Ok(facts)
}

/// The output of git, or `None` if it is not installed or fails.
fn git(directory: &Path, arguments: &[&str]) -> Option<String> {
    let output = tree::git(directory).args(arguments).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).into_owned())
}
