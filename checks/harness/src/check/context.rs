//! The settings shared by all checks of one run: threads, folders, limits and the Ctrl-C flag.

use super::seed;
use super::untraced::Untraced;
use crate::engine::{Limits, Options, Store, ThreadBudget};
use crate::escape::{file_name, visible};
use crate::judge::{Identity, Terms, is_selected};
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// The default folder for traces.
pub const TRACES: &str = "target/quorate/traces";

/// The settings shared by all checks of one run.
#[derive(Clone, Debug)]
pub struct Context {
    /// Worker threads of a search.
    pub threads: usize,
    /// Store whole states and compare them, to detect a broken `Hash`.
    pub audit: bool,
    /// The folder for traces; `None` writes none.
    pub traces: Option<PathBuf>,
    /// Show progress on stderr.
    pub progress: bool,
    /// Check only this property.
    pub property: Option<String>,
    /// The program's name, used in the commands that replay a trace or repeat a run. Empty in tests.
    pub program: String,
    /// Overrides the seeds of randomized checks.
    pub seeds: Option<Range<u64>>,
    /// Default limits for searches that set no limits themselves. Random runs use only the memory limits.
    pub limits: Limits,
    /// A flag that stops the checks when it is set.
    pub interrupt: Option<Arc<AtomicBool>>,
    /// The idle threads that concurrent checks share. `None` if the check runs alone.
    pub crew: Option<Arc<ThreadBudget>>,
    /// Whether the check runs for an exported test, whose own run has not decided the property.
    pub is_replay: bool,
}

impl Default for Context {
    fn default() -> Self {
        Context {
            threads: Options::default().threads,
            audit: false,
            traces: Some(PathBuf::from(TRACES)),
            progress: false,
            property: None,
            program: "quorate".to_owned(),
            seeds: None,
            limits: Limits::default(),
            interrupt: None,
            crew: None,
            is_replay: false,
        }
    }
}

impl Context {
    /// The path of the trace file for property `name`; `stem` is the check's file name prefix. Returns `None`
    /// if traces are disabled. The names are sanitized, so the path is always inside the traces folder.
    pub fn trace_file(&self, stem: &str, name: &str) -> Option<PathBuf> {
        let folder = self.traces.as_ref()?;
        Some(folder.join(format!("{}.itf.json", file_name(&[stem, name]))))
    }

    /// The path of a check's [`Untraced`] list; `stem` is the check's file name prefix. Returns `None` if
    /// traces are disabled.
    pub fn untraced_file(&self, stem: &str) -> Option<PathBuf> {
        let folder = self.traces.as_ref()?;
        Some(folder.join(file_name(&[stem]) + Untraced::ENDING))
    }

    /// Whether the run has been interrupted.
    pub fn is_interrupted(&self) -> bool {
        self.interrupt.as_ref().is_some_and(|flag| flag.load(Relaxed))
    }

    /// Whether this property is selected. A TLA+ property with several claims is selected as a whole.
    pub fn wants(&self, property: &str) -> bool {
        is_selected(self.property.as_deref(), property)
    }

    /// The terms of a check in this run.
    pub fn apply_to(&self, terms: &Terms) -> Terms {
        Terms { selected: self.property.clone(), ..terms.clone() }
    }

    /// The seeds of a check: those of this context, or else those from `QUORATE_SEED` on. A check that must find a defect
    /// ignores the variable, since other seeds may miss the defect.
    #[doc(hidden)]
    pub fn seeds_for(&self, own: &Range<u64>, must_find_defect: bool) -> Range<u64> {
        match &self.seeds {
            Some(seeds) => seeds.clone(),
            None if must_find_defect => own.clone(),
            None => seed::range(own),
        }
    }

    /// How to repeat one seed of a check: a command, or a builder call in a test.
    pub(super) fn how_to_reproduce(&self, check: &Identity, seed: u64) -> String {
        let seeds = seed..seed.saturating_add(1);
        if self.program.is_empty() {
            return format!("add `.seeds({seeds:?})` to the check, or set QUORATE_SEED={seed}");
        }

        let scope = if check.scope.is_empty() { String::new() } else { format!(" --scope {}", check.scope) };
        format!("{} check {}{scope} --seeds {seeds:?}", self.program, check.protocol)
    }

    /// The options of a search in this context.
    pub fn options(&self, label: &str) -> Options {
        Options {
            threads: self.threads,
            crew: self.crew.clone(),
            store: if self.audit { Store::Audit } else { Store::Fingerprint },
            progress: self.progress,
            label: visible(label).into_owned(),
            interrupt: self.interrupt.clone(),
            limits: self.limits,
            ..Options::default()
        }
    }
}
