//! The record from which the deep gate resumes: the last run of each step and part.

use super::plan::is_below;
use crate::job::print;
use crate::tree;
use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::ErrorKind;
use std::path::Path;

const DIRECTORY: &str = "target/quorate/gate";
pub(super) const FILE: &str = "target/quorate/gate/deep.json";

/// The outcome of a step, from best to worst. A step in parts has the worst verdict of its parts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Verdict {
    Passed,
    Skipped,
    /// Not run, still running, or interrupted.
    Pending,
    Failed,
}

impl Verdict {
    pub(super) fn label(self) -> &'static str {
        match self {
            Verdict::Passed => "ok",
            Verdict::Skipped => "skipped",
            Verdict::Pending => "pending",
            Verdict::Failed => "FAILED",
        }
    }
}

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Entry {
    pub verdict: Verdict,
    pub seconds: f64,
    /// `None` if the checkout had uncommitted changes, or changed during the run.
    commit: Option<String>,
}

const PENDING: Entry = Entry { verdict: Verdict::Pending, seconds: 0.0, commit: None };

type Entries = BTreeMap<String, Entry>;

pub(super) struct Record<'a> {
    root: &'a Path,
    /// The commit at which the gate started, if the checkout was clean.
    commit: Option<String>,
    _lock: File,
}

impl<'a> Record<'a> {
    /// Opens the record for writing, after waiting for any other deep gate in this checkout.
    pub(super) fn open(root: &'a Path) -> Result<Record<'a>> {
        fs::create_dir_all(root.join(DIRECTORY))?;
        let lock = File::create(root.join(FILE).with_extension("lock"))?;
        if lock.try_lock().is_err() {
            print("waiting for another run of the deep gate");
            lock.lock()?;
        }

        let commit = clean_commit(root);
        if commit.is_none() {
            print("This is not a clean git checkout, so a later run cannot resume from this one.");
        }
        Ok(Record { root, commit, _lock: lock })
    }

    /// The commit at which the gate started, if the checkout still equals it.
    pub(super) fn commit(&self) -> Option<String> {
        clean_commit(self.root).filter(|commit| Some(commit) == self.commit.as_ref())
    }

    /// The result of a step at the current commit.
    pub(super) fn get(&self, name: &str) -> Result<Entry> {
        Ok(entry_at(&read(self.root)?, name, self.commit().as_deref()))
    }

    /// Records the result of a step that started at the commit `started_at`.
    pub(super) fn set(
        &self,
        name: &str,
        verdict: Verdict,
        seconds: f64,
        started_at: Option<&str>,
    ) -> Result<()> {
        let commit = self.commit().filter(|commit| Some(commit.as_str()) == started_at);
        let mut entries = read(self.root)?;
        entries.insert(name.to_owned(), Entry { verdict, seconds, commit });
        self.write(&entries)
    }

    /// Sets the parts of a step: adds new ones as pending, and drops those that no longer exist.
    pub(super) fn set_parts(&self, step: &str, parts: &[String]) -> Result<()> {
        let mut entries = read(self.root)?;
        entries.retain(|name, _| name == step || !is_below(name, step) || parts.contains(name));
        for part in parts {
            entries.entry(part.clone()).or_insert(PENDING);
        }
        self.write(&entries)
    }

    /// Records the result of a step from those of all its parts.
    pub(super) fn sum_up(&self, step: &str, parts: &[String]) -> Result<()> {
        let entries = read(self.root)?;
        let commit = self.commit();
        let mut verdict = Verdict::Passed;
        let mut seconds = 0.0;
        for part in parts {
            let entry = entry_at(&entries, part, commit.as_deref());
            verdict = verdict.max(entry.verdict);
            seconds += entry.seconds;
        }
        self.set(step, verdict, seconds, commit.as_deref())
    }

    /// Replaces the file atomically, because the gate may be stopped at any time.
    fn write(&self, entries: &Entries) -> Result<()> {
        let file = self.root.join(FILE);
        let temporary = file.with_extension("new");
        fs::write(&temporary, serde_json::to_string_pretty(entries)?)?;
        Ok(fs::rename(temporary, file)?)
    }
}

/// Prints the record of the named steps and of their parts. Fails unless all have passed at the current commit.
pub(super) fn show(root: &Path, names: &[String]) -> Result<()> {
    let mut entries = read(root)?;
    let current = clean_commit(root);
    let mut missing = Vec::new();
    for prefix in names {
        if !entries.keys().any(|name| is_below(name, prefix)) {
            entries.insert(prefix.clone(), PENDING);
        }
        for (name, entry) in entries.iter().filter(|(name, _)| is_below(name, prefix)) {
            let commit = entry.commit.as_deref().unwrap_or("-");
            let has_passed = entry_at(&entries, name, current.as_deref()).verdict == Verdict::Passed;
            let is_stale = entry.verdict == Verdict::Passed && !has_passed;
            let label = if is_stale { "stale" } else { entry.verdict.label() };
            print(&format!("{label:<8}{:>7.1} s  {commit:<7.7}  {name}", entry.seconds));
            if !has_passed {
                missing.push(prefix.as_str());
            }
        }
    }
    missing.dedup();
    ensure!(current.is_some(), "no step counts as passed, because this is not a clean git checkout");
    ensure!(missing.is_empty(), "not passed at this commit: {}", missing.join(", "));
    Ok(())
}

fn read(root: &Path) -> Result<Entries> {
    let text = match fs::read_to_string(root.join(FILE)) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Entries::new()),
        result => result.with_context(|| format!("cannot read {FILE}"))?,
    };
    serde_json::from_str(&text).with_context(|| format!("{FILE} is invalid; delete it to start again"))
}

fn entry_at(entries: &Entries, name: &str, commit: Option<&str>) -> Entry {
    match entries.get(name) {
        Some(entry) if commit.is_some() && entry.commit.as_deref() == commit => entry.clone(),
        _ => PENDING,
    }
}

/// The checked-out commit, if `root` is a git checkout without changed or untracked files.
fn clean_commit(root: &Path) -> Option<String> {
    let git = |arguments: &[&str]| {
        let output = tree::git(root).args(arguments).output().ok()?;
        output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
    };
    let changes = git(&["--no-optional-locks", "status", "--porcelain", "--untracked-files=normal"])?;
    if !root.join(".git").exists() || !changes.is_empty() {
        return None;
    }
    git(&["rev-parse", "HEAD"])
}
