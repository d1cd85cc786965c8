//! The step `released-manual`: runs the Rust listings of the released manual against this tree, one page in each part.
//!
//! A listing may fail only if a comment beside its upgrade step names it, as `<!-- breaks PAGE:LINE -->` does.

mod listings;
mod rustdoc;
#[cfg(all(test, unix))]
mod tests;

use super::release;
use crate::job::{Job, fail_on};
use crate::tree;
use anyhow::{Context, Result, ensure};
use listings::Listing;
use rustdoc::{Outcome, Rustdoc};
use std::collections::BTreeSet;
use std::fs;

/// The files of the release. Its listings include some of them, and open others.
const RELEASE: &str = "target/quorate/release/manual";

/// The page with the upgrade steps.
const UPGRADING: &str = "CHANGELOG.md";

/// Unpacks the release, and returns its pages that have a listing.
pub(super) fn pages(job: &mut Job<'_>) -> Result<Vec<String>> {
    pages_at(job, release::COMMIT)
}

fn pages_at(job: &mut Job<'_>, commit: &str) -> Result<Vec<String>> {
    release::unpack(job, commit, RELEASE)?;

    let mut pages = Vec::new();
    let mut unmatched = excused(job)?;
    for (path, text) in tree::read(&job.root.join(RELEASE))? {
        if !is_for_users(&path) {
            continue;
        }
        let listings = listings::of_page(&path, &text);
        for listing in &listings {
            unmatched.remove(&listing.name);
        }
        if !listings.is_empty() {
            pages.push(path);
        }
    }

    ensure!(unmatched.is_empty(), "{UPGRADING} names listings that the release lacks: {unmatched:?}");
    ensure!(!pages.is_empty(), "the released manual has no listing");
    Ok(pages)
}

fn is_for_users(path: &str) -> bool {
    let is_in_manual = path.starts_with("docs/") && !path.starts_with("docs/contributing/");
    path == "README.md" || is_in_manual && path.ends_with(".md")
}

/// The names of the listings that the upgrade steps say are broken.
fn excused(job: &Job<'_>) -> Result<BTreeSet<String>> {
    let text =
        fs::read_to_string(job.root.join(UPGRADING)).with_context(|| format!("cannot read {UPGRADING}"))?;

    let mut names = BTreeSet::new();
    for comment in text.split("<!-- breaks").skip(1) {
        let (list, _) =
            comment.split_once("-->").with_context(|| format!("{UPGRADING} has an open comment"))?;
        names.extend(list.split_whitespace().map(String::from));
    }
    Ok(names)
}

/// Runs the listings of one of the [`pages`].
pub(super) fn run(job: &mut Job<'_>, page: &str) -> Result<()> {
    let release = job.root.join(RELEASE);
    let listings = listings::of_page(page, &fs::read_to_string(release.join(page))?);
    let excused = excused(job)?;
    let rustdoc = Rustdoc::for_page(job, &release, page)?;

    let mut problems = Vec::new();
    let mut passed = 0;
    for listing in &listings {
        let (outcome, command) = rustdoc.test(job, listing)?;
        match judge(listing, outcome, excused.contains(&listing.name)) {
            Err(problem) => problems.push(format!("{problem}\nreproduce: {command}")),
            Ok(()) if outcome == Outcome::Passed => passed += 1,
            Ok(()) => job.notes.push(format!("{} fails, as its upgrade step says", listing.name)),
        }
    }

    // The job has counted each failed doc test, also one that has an upgrade step.
    job.tests = (passed, problems.len() as u64);
    fail_on(&problems)
}

fn judge(listing: &Listing, outcome: Outcome, is_excused: bool) -> Result<(), String> {
    let name = &listing.name;
    match (outcome, is_excused) {
        (Outcome::Passed, false) | (Outcome::Failed, true) => Ok(()),
        (Outcome::Passed, true) => Err(format!("{name} passes, but {UPGRADING} says that it is broken")),
        (Outcome::Failed, false) => Err(format!(
            "{name} fails. Keep it working, or put `<!-- breaks {name} -->` beside its step in {UPGRADING}"
        )),
        (Outcome::NotRun, _) => Err(format!("rustdoc did not run {name}")),
    }
}
