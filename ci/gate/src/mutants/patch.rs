//! Reads a mutant's patch file. The file has a header that names the search that must detect the mutant,
//! followed by a unified diff of the core.
//!
//! `checks/mutants/README.md` describes the header.

use crate::job::fail_on;
use crate::tree::Files;
use anyhow::{Context, Result, bail, ensure};
use diffy::{Line, Patch};
use std::fs;
use std::path::Path;

pub(super) const DIRECTORY: &str = "checks/mutants/patches";
const DEPLOYMENT_DIRECTORY: &str = "checks/server/deployment/mutants";

#[derive(Default)]
pub(super) struct Mutant {
    /// The name of its patch file, without `.patch`.
    pub id: String,
    pub what: String,
    /// The properties that the defect is meant to break.
    pub breaks: Vec<String>,
    /// The program that runs the search, without the prefix `mutant-`. Empty if the header names no search.
    pub program: String,
    pub scope: String,
    /// The property that the search must find violated.
    pub property: String,
    /// The property that the defect ultimately breaks, if the search finds a violation of another property
    /// first.
    pub rule: Option<String>,
    /// The length of the shortest counterexample.
    pub steps: u64,
    /// The source line that locates the defect: the first line that the patch removes, or else the line above
    /// its first addition.
    pub line: String,
    /// The test program and the filter of the tests that must detect the mutant. Empty if the header names none.
    pub test: String,
    /// A part of the reason that those tests must give.
    pub reports: String,
    /// The seed of a test, or the first one of the timed runs. A rare defect names one that is known to find it.
    pub first_seed: u32,
    /// The patched files.
    pub files: Files,
}

impl Mutant {
    /// Whether the header names a search. If not, `quorate-ci claims` finds the checks that detect the mutant.
    pub(super) fn has_search(&self) -> bool {
        !self.program.is_empty()
    }
}

/// The mutants that a search must detect.
pub(super) fn read_all(root: &Path) -> Result<Vec<Mutant>> {
    Ok(read(root, DIRECTORY)?.into_iter().filter(|mutant| !mutant.breaks.is_empty()).collect())
}

/// The mutants that a property test or a loom test must detect.
pub(super) fn read_tested(root: &Path) -> Result<Vec<Mutant>> {
    Ok(read(root, DIRECTORY)?.into_iter().filter(|mutant| !mutant.test.is_empty()).collect())
}

/// The mutants that the timed runs of a deployment must detect.
pub(super) fn read_deployment(root: &Path) -> Result<Vec<Mutant>> {
    read(root, DEPLOYMENT_DIRECTORY)
}

/// Reads and applies every patch, in the order of their ids. Fails if any is invalid or no longer applies.
fn read(root: &Path, directory: &str) -> Result<Vec<Mutant>> {
    let (mut mutants, mut problems) = (Vec::new(), Vec::new());
    for entry in fs::read_dir(root.join(directory)).with_context(|| format!("cannot read {directory}"))? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        let Some(id) = name.strip_suffix(".patch") else { continue };
        match parse(root, id, &fs::read_to_string(entry.path())?) {
            Ok(mutant) => mutants.push(mutant),
            Err(error) => problems.push(format!("{directory}/{name}: {error:#}")),
        }
    }
    problems.sort();
    fail_on(&problems)?;
    mutants.sort_by(|one, other| one.id.cmp(&other.id));
    Ok(mutants)
}

fn parse(root: &Path, id: &str, text: &str) -> Result<Mutant> {
    let mut sections = text.split("\n--- a/");
    let header = sections.next().unwrap_or_default();
    let field = |name: &str| {
        let value = header.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "));
        value
            .map(|value| value.trim().to_owned())
            .with_context(|| format!("the header has no line `{name}: …`"))
    };
    let mut mutant = Mutant { id: id.to_owned(), what: field("what")?, ..Mutant::default() };
    mutant.breaks = field("breaks").unwrap_or_default().split_whitespace().map(String::from).collect();
    if let Ok(seed) = field("from") {
        mutant.first_seed = seed.parse().context("expected `from: SEED`")?;
    }
    if let Ok(test) = field("test") {
        mutant.test = test;
        mutant.reports = field("reports")?;
    }
    if (mutant.breaks.is_empty() && mutant.test.is_empty()) || field("scope").is_ok() {
        let search = field("scope")?;
        let (program, scope) = search.split_once(' ').context("expected `scope: PROGRAM SCOPE`")?;
        (mutant.program, mutant.scope) = (program.to_owned(), scope.to_owned());
        (mutant.property, mutant.rule) = (field("property")?, field("rule").ok());
        mutant.steps = field("steps")?.parse().context("expected `steps: NUMBER`")?;
        mutant.breaks.extend([&mutant.property].into_iter().chain(&mutant.rule).cloned());
    }
    for section in sections {
        let diff = format!("--- a/{}\n", section.strip_suffix('\n').unwrap_or(section));
        let patch = Patch::from_str(&diff)?;
        let file = section.lines().next().unwrap_or_default();
        // No search runs the runtime, so only a test can detect a mutant of it.
        let is_in_runtime = file.starts_with("impl/runtime/src/") && mutant.breaks.is_empty();
        ensure!(is_in_runtime || file.starts_with("impl/core/src/"), "{file} is not in impl/core/src");
        let before = fs::read_to_string(root.join(file)).with_context(|| format!("cannot read {file}"))?;
        let Ok(after) = diffy::apply(&before, &patch) else { bail!("the patch no longer applies to {file}") };
        ensure!(before != after, "the patch does not change {file}");
        if mutant.files.keys().all(|other| file < other.as_str()) {
            mutant.line = first_changed_line(&patch).trim().to_owned();
        }
        mutant.files.insert(file.to_owned(), after);
    }
    ensure!(!mutant.files.is_empty(), "the patch has no diff");
    Ok(mutant)
}

/// Finds the source line for [`Mutant::line`]. Skips comments, and lines that have only punctuation.
fn first_changed_line<'a>(patch: &'a Patch<'a, str>) -> &'a str {
    let text = |(Line::Context(text) | Line::Delete(text) | Line::Insert(text)): &Line<'a, str>| *text;
    let is_code = |text: &str| text.contains(char::is_alphanumeric) && !text.trim().starts_with("//");
    let lines = || patch.hunks().iter().flat_map(|hunk| hunk.lines()).filter(|line| is_code(text(line)));
    let removed = lines().find(|line| matches!(line, Line::Delete(_)));
    removed.or_else(|| lines().take_while(|line| matches!(line, Line::Context(_))).last()).map_or("", text)
}
