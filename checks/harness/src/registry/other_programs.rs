//! The results that other test programs have stored for a cell of the matrix, as loom tests do.

use super::last_run::LastRun;
use super::matrix::Cell;
use crate::user_code::source;
use quorate_spec::words::plural;
use std::cell::OnceCell;
use std::path::Path;

/// The stored results that are of the present code. They are read only if a cell asks for them.
pub(super) struct OtherPrograms<'a> {
    traces: &'a Path,
    stored: OnceCell<Vec<LastRun>>,
}

impl<'a> OtherPrograms<'a> {
    pub(super) fn new(traces: &'a Path) -> Self {
        OtherPrograms { traces, stored: OnceCell::new() }
    }

    fn load(&self) -> Vec<LastRun> {
        let Some(last_change) = source::last_change() else { return Vec::new() };
        let mut stored = LastRun::load_all(self.traces);
        stored.retain(|run| run.is_stored_after(last_change, self.traces));
        stored
    }

    /// The number of checks that `cell` selects, and their result in words; `None` if there are none.
    pub(super) fn result_of(&self, cell: &Cell) -> Option<(usize, String)> {
        let stored = self.stored.get_or_init(|| self.load());
        let selected = Vec::from_iter(stored.iter().filter(|run| cell.selects_name(&run.test_name())));
        if selected.is_empty() {
            return None;
        }

        let count = |result| selected.iter().filter(|run| run.has_passed() == result).count();
        let runs: u64 = selected.iter().map(|run| run.runs()).sum();
        let words = match (count(Some(false)), count(None)) {
            (0, 0) if runs == 0 => "passed".to_owned(),
            (0, 0) => format!("passed, in {}", plural(runs, "run")),
            (0, unfinished) => format!("{unfinished} UNDECIDED"),
            (failed, _) => format!("{failed} FAILED"),
        };
        Some((selected.len(), words))
    }
}
