//! Runs a listing as a doc test, with the libraries that cargo has built for the tests of this tree.
//!
//! A package for the listings would resolve other features, and compile every library again. So the gate calls
//! rustdoc itself, as cargo does.

use super::listings::{Listing, is_about_tla};
use crate::job::{Job, quote};
use crate::tree;
use anyhow::{Context, Result};
use cargo_metadata::{Artifact, Message, Metadata};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) enum Outcome {
    Passed,
    /// The listing does not compile, or its run ends otherwise than its label says.
    Failed,
    NotRun,
}

pub(super) struct Rustdoc {
    /// The page in the release. Each listing is written beside it, because `include!` takes a relative path.
    page: PathBuf,
    /// The file of rustdoc's arguments, which name hundreds of directories.
    arguments: PathBuf,
}

impl Rustdoc {
    /// Gives the listings the dependencies of the package that tests such pages in this tree.
    pub(super) fn for_page(job: &mut Job<'_>, release: &Path, page: &str) -> Result<Rustdoc> {
        let package = if is_about_tla(page) { "checks/tla" } else { "docs" };
        let directory = job.root.join(package);
        let output = job.run(&format!(
            "cd {package} && cargo test --workspace --locked --no-run --message-format json-render-diagnostics"
        ))?;
        let artifacts = Vec::from_iter(Message::parse_stream(output.as_bytes()).filter_map(|message| {
            let Ok(Message::CompilerArtifact(artifact)) = message else { return None };
            (artifact.target.is_lib() || artifact.target.is_proc_macro()).then_some(artifact)
        }));

        let mut arguments = library_arguments(&tree::metadata(&directory)?, &artifacts)?;
        arguments.insert(format!("--test-run-directory={}", release.join(package).display()));

        let page = release.join(page);
        let rustdoc = Rustdoc { arguments: page.with_extension("arguments"), page };
        fs::write(&rustdoc.arguments, Vec::from_iter(arguments).join("\n"))?;
        Ok(rustdoc)
    }

    /// Returns the outcome, and the command that repeats the run.
    pub(super) fn test(&self, job: &mut Job<'_>, listing: &Listing) -> Result<(Outcome, String)> {
        let line = listing.name.rsplit(':').next().unwrap_or_default();
        let input = self.page.with_extension(format!("{line}.md"));
        fs::write(&input, format!("~~~~~{}\n{}~~~~~\n", listing.label, listing.code))?;

        let command = format!("rustdoc --edition=2024 --test {} @{}", quote(input)?, quote(&self.arguments)?);
        let output = job.run(&format!("{command} || true"))?;
        Ok((outcome(&output), command))
    }
}

/// The arguments that let a crate use the current package and its direct dependencies.
fn library_arguments(metadata: &Metadata, artifacts: &[Artifact]) -> Result<BTreeSet<String>> {
    let libraries = || artifacts.iter().filter(|artifact| !artifact.profile.test);
    let directories = libraries().flat_map(|library| &library.filenames).filter_map(|file| file.parent());
    let mut arguments = BTreeSet::from_iter(directories.map(|directory| format!("-Ldependency={directory}")));

    let resolve = metadata.resolve.as_ref().context("cargo resolved no dependencies")?;
    let package = resolve.root.as_ref().context("expected a package, found only a workspace")?;
    for id in resolve[package].dependencies.iter().chain([package]) {
        // If a build script uses the library too, cargo builds it twice: that copy is not optimised, or has fewer features.
        let builds = libraries().filter(|library| library.package_id == *id);
        let build = builds.max_by_key(|library| (library.profile.opt_level != "0", library.features.len()));
        if let Some(Artifact { target, filenames, .. }) = build {
            arguments.extend(filenames.iter().map(|file| format!("--extern={}={file}", target.name)));
        }
    }
    Ok(arguments)
}

/// Reads rustdoc's summary. That is the last one, because a failed listing may print the summary of its own tests.
pub(super) fn outcome(output: &str) -> Outcome {
    match output.lines().rev().find_map(|line| line.strip_prefix("test result: ")) {
        Some(summary) if summary.starts_with("ok. 1 passed; 0 failed;") => Outcome::Passed,
        Some(summary) if summary.starts_with("FAILED. 0 passed; 1 failed;") => Outcome::Failed,
        _ => Outcome::NotRun,
    }
}
