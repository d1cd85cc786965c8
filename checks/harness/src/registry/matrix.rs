//! The matrix of evidence, which has a cell for each protocol and each stage of checking.

use super::Registry;
use crate::judge::Identity;
use serde::Serialize;

/// One kind of evidence for one protocol.
#[derive(Debug, Serialize)]
pub(crate) struct Cell {
    pub(super) protocol: String,
    pub(super) stage: String,
    pub(super) text: String,
    selects: Option<String>,
}

impl Cell {
    /// `isSelected` in the explorer's `matrix.ts` follows the same rule.
    pub(super) fn selects(&self, check: &Identity) -> bool {
        self.selects_name(&format!("{}::{}::{}::{}", check.protocol, check.model, check.kind, check.scope))
    }

    pub(super) fn selects_name(&self, name: &str) -> bool {
        self.selects.as_ref().is_some_and(|filters| filters.split('|').any(|filter| name.contains(filter)))
    }

    pub(super) fn is_text_only(&self) -> bool {
        self.selects.is_none()
    }

    /// The Rust file that a cell without checks names. `fileOf` in `matrix.ts` follows the same rule.
    fn file(&self) -> Option<&str> {
        self.text.split('`').nth(1).filter(|code| self.is_text_only() && code.ends_with(".rs"))
    }
}

impl Registry {
    /// Adds a cell to the matrix, which has a column for each protocol and a row for each `stage`. The explorer's home
    /// page shows the matrix, and [`test::main`](crate::test::main) ends with it.
    ///
    /// `text` gives the command, in backticks. The cell has the results of the checks whose name,
    /// `protocol::model::kind::scope`, contains `selects`. Separate several such filters with `|`. Without `selects`,
    /// the cell has only its text. If that names a Rust file of the workspace in backticks, the explorer links to it.
    pub fn matrix_cell(
        &mut self,
        protocol: &str,
        stage: &str,
        text: &str,
        selects: Option<&str>,
    ) -> &mut Self {
        let [protocol, stage, text] = [protocol, stage, text].map(str::to_owned);
        self.matrix.push(Cell { protocol, stage, text, selects: selects.map(str::to_owned) });
        self
    }

    /// The file that the cell of this protocol and stage names.
    pub(crate) fn file_of_cell(&self, protocol: &str, stage: &str) -> Option<&str> {
        self.matrix.iter().find(|cell| cell.protocol == protocol && cell.stage == stage)?.file()
    }
}
