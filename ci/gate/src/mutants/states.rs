//! The state counts of the mutants' scopes with the unmodified core. They are pinned with the results of the checks.

use super::patch::Mutant;
use crate::results::{self, MUTANT_SCOPE, Table};
use anyhow::Result;
use std::path::Path;

pub(super) struct States(Table);

impl States {
    pub(super) fn read(root: &Path) -> Result<States> {
        results::pinned(root).map(States)
    }

    /// The name of the row for the mutant's scope. A check of the full tier has a row already.
    fn row(&self, Mutant { program, scope, .. }: &Mutant) -> String {
        let registered = program.strip_prefix("checks-").map(|protocol| format!("{protocol}/{scope}"));
        let pinned = registered.filter(|check| self.0.contains_key(check));
        pinned.unwrap_or_else(|| format!("{MUTANT_SCOPE}{program}/{scope}"))
    }

    pub(super) fn get(&self, mutant: &Mutant) -> Option<u64> {
        self.0.get(&self.row(mutant))?.split('\t').next()?.parse().ok()
    }

    /// Only `quorate-ci pin` changes the row of a check, so this leaves such a row as it is.
    pub(super) fn set(&mut self, mutant: &Mutant, count: u64) {
        let row = self.row(mutant);
        if row.starts_with(MUTANT_SCOPE) {
            self.0.insert(row, count.to_string());
        }
    }

    /// The problem, if a search of the mutant's scope has found another `count` than the pinned one.
    pub(super) fn difference(&self, mutant: &Mutant, count: u64) -> Option<String> {
        let pinned = self.get(mutant).filter(|pinned| *pinned != count)?;
        let row = self.row(mutant);
        let command = if row.starts_with(MUTANT_SCOPE) {
            format!("mutants --write {}", mutant.id)
        } else {
            "pin".to_owned()
        };
        Some(format!("{row}: expected {pinned} states, got {count}; if intended, run `quorate-ci {command}`"))
    }

    /// One problem for each mutant whose scope has no row, and for each row that no mutant needs.
    pub(super) fn problems(&self, mutants: &[Mutant]) -> Vec<String> {
        let mut problems = Vec::new();
        for Mutant { id, .. } in mutants.iter().filter(|mutant| self.get(mutant).is_none()) {
            problems
                .push(format!("{id}: its scope has no state count; run `quorate-ci mutants --write {id}`"));
        }
        for row in self.unused(mutants) {
            problems.push(format!("{row}: is pinned, but no mutant has this scope; run `quorate-ci pin`"));
        }
        problems
    }

    /// Writes the pinned results, without the rows that no mutant needs.
    pub(super) fn write(&mut self, root: &Path, mutants: &[Mutant]) -> Result<()> {
        for row in self.unused(mutants) {
            self.0.remove(&row);
        }
        results::write(root, &self.0)
    }

    fn unused(&self, mutants: &[Mutant]) -> Vec<String> {
        let used = Vec::from_iter(mutants.iter().map(|mutant| self.row(mutant)));
        let rows = self.0.keys().filter(|row| row.starts_with(MUTANT_SCOPE));
        rows.filter(|row| !used.contains(row)).cloned().collect()
    }
}
