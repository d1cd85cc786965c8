//! Arranges checks by protocol: which protocols a check is evidence for, and whether its code ships.

use super::Registry;
use super::counts::Counts;
use super::matrix::Cell;
use super::other_programs::OtherPrograms;
use super::summary::{Standing, Summary};
use crate::check::Check;
use crate::judge::Identity;
use crate::judge::Outcome;
use crate::trace::sorting::{SharedSort, inserted};
use quorate_spec::words::plural;
use std::collections::BTreeSet;
use std::path::Path;

/// The labels of the rows below a protocol's cells.
const MORE_MODELS: &str = "more models";
const MORE_CODE: &str = "more code";

/// A check that has run, with its outcome.
type Finished<'a> = (&'a Check, &'a Outcome);

impl Registry {
    fn summary_of(&self, check: &Check) -> Option<&Summary> {
        self.summaries.iter().find(|summary| summary.describes(&check.identity))
    }

    /// The second protocol that `check` is evidence for, if there is one.
    pub(crate) fn also_in(&self, check: &Check) -> Option<&'static str> {
        check.also_in.or_else(|| self.summary_of(check)?.also_in)
    }

    /// Whether `check` is evidence for `protocol`.
    pub(crate) fn is_about(&self, check: &Check, protocol: &str) -> bool {
        check.identity.protocol == protocol || self.also_in(check) == Some(protocol)
    }

    /// The protocol under which `check` is printed, if the user has asked for `names`.
    pub(crate) fn heading<'c>(&self, check: &'c Check, names: &[String]) -> &'c str {
        let is_wanted = |other: &&str| names.is_empty() || names.iter().any(|name| name == other);
        self.also_in(check).filter(is_wanted).unwrap_or(&check.identity.protocol)
    }

    /// Within a protocol, checks are printed in the order of this value.
    pub(crate) fn standing(&self, check: &Check) -> Option<Standing> {
        self.summary_of(check)?.standing
    }

    /// What `check` runs, such as `model` or `shipped code`.
    pub(crate) fn subject(&self, check: &Check) -> &'static str {
        match (self.standing(check), check.identity.runs_code) {
            (None | Some(Standing::Shipped), false) => "model",
            (None, true) => "production code",
            (Some(Standing::Shipped), true) => "shipped code",
            (Some(Standing::Library), false) => "library model",
            (Some(Standing::Library), true) => "library code",
        }
    }

    /// The property of `check` whose trace is recommended as the first one to read.
    pub(crate) fn recommended_property(&self, check: &Check) -> Option<&'static str> {
        let (scope, property) = self.summary_of(check)?.start?;
        (check.identity.scope == scope).then_some(property)
    }

    /// The lines of each protocol's cells in the matrix, or one line for a protocol without cells.
    ///
    /// The checks that no cell selects follow the cells of their protocol. None of them is counted twice.
    /// A cell of another program has the results that it has stored beside `traces`.
    pub(crate) fn count_by_cell(&self, finished: &[(Identity, Outcome)], traces: &Path) -> Vec<String> {
        let elsewhere = OtherPrograms::new(traces);
        let finished = self.with_checks(finished);
        let protocols = self.protocols_of(&finished);
        let stages = self.matrix.iter().flat_map(|cell| [cell.stage.as_str(), MORE_MODELS]);
        let labels = Vec::from_iter(stages.map(indented));
        let width = widest(labels.iter().map(String::as_str).chain(protocols.iter().copied()));

        let mut lines = Vec::new();
        for protocol in protocols {
            let cells = Vec::from_iter(self.matrix.iter().filter(|cell| cell.protocol == protocol));
            let mut others = finished.clone();
            others.retain(|(check, _)| self.cell_of(check).is_none() && self.column_of(check) == protocol);
            if cells.is_empty() {
                lines.push(count(&others, &|_| true).line(protocol, width));
                continue;
            }

            lines.push(format!("  {protocol}"));
            lines.extend(cells.iter().map(|cell| self.line_of(cell, &finished, &elsewhere, width)));
            lines.extend(beyond_cells(&others, protocol, width));
        }
        lines
    }

    fn cell_of(&self, check: &Check) -> Option<&Cell> {
        self.matrix.iter().find(|cell| cell.selects(&check.identity))
    }

    /// The protocol under which `check` is counted. A cell may select checks of another protocol.
    fn column_of<'a>(&'a self, check: &'a Check) -> &'a str {
        self.cell_of(check).map_or_else(|| self.heading(check, &[]), |cell| &cell.protocol)
    }

    /// The results of a cell. Without any, the line gives the cell's text.
    fn line_of(
        &self,
        cell: &Cell,
        finished: &[Finished<'_>],
        elsewhere: &OtherPrograms<'_>,
        width: usize,
    ) -> String {
        let label = indented(&cell.stage);
        let counts = count(finished, &|check| cell.selects(&check.identity));
        if !counts.is_empty() {
            return counts.line(&label, width);
        }

        let why = if cell.is_text_only() {
            ""
        } else if self.checks.iter().any(|check| cell.selects(&check.identity)) {
            "not run here: "
        } else if let Some((checks, result)) = elsewhere.result_of(cell) {
            return format!("  {label:width$} {:>10}  {result}: {}", plural(checks, "check"), cell.text);
        } else {
            "another program runs it: "
        };
        format!("  {label:width$}   {why}{}", cell.text)
    }

    fn with_checks<'a>(&'a self, finished: &'a [(Identity, Outcome)]) -> Vec<Finished<'a>> {
        let check_of = |own: &Identity| {
            self.checks
                .iter()
                .find(|check| check.identity.is(&own.protocol, &own.kind, &own.model, &own.scope))
        };
        finished.iter().filter_map(|(own, outcome)| Some((check_of(own)?, outcome))).collect()
    }

    /// The protocols under which the finished checks are counted, in the order of registration.
    fn protocols_of<'a>(&'a self, finished: &[Finished<'a>]) -> Vec<&'a str> {
        let columns: BTreeSet<&str> = inserted(finished.iter().map(|(check, _)| self.column_of(check)));
        let mut shown = Vec::from_iter(columns);
        shown.shared_sort_by_key(|name| self.protocols.iter().position(|known| known.name == *name));
        shown
    }
}

/// A row for the models that no cell has, and one for such code. The line below each row names them.
fn beyond_cells(others: &[Finished<'_>], protocol: &str, width: usize) -> Vec<String> {
    let mut lines = Vec::new();
    for (label, runs_code) in [(MORE_MODELS, false), (MORE_CODE, true)] {
        let is_counted = |check: &Check| check.identity.runs_code == runs_code;
        let checks = others.iter().filter(|(check, _)| is_counted(check));
        let names: BTreeSet<String> = inserted(checks.map(|(check, _)| check.identity.model_under(protocol)));
        if names.is_empty() {
            continue;
        }

        lines.push(count(others, &is_counted).line(&indented(label), width));
        lines.push(format!("  {:width$}   of {}", "", Vec::from_iter(names).join(", ")));
    }
    lines
}

fn count(finished: &[Finished<'_>], is_counted: &dyn Fn(&Check) -> bool) -> Counts {
    let mut counts = Counts::default();
    for (check, outcome) in finished.iter().filter(|(check, _)| is_counted(check)) {
        counts.add(check, outcome);
    }
    counts
}

fn indented(label: &str) -> String {
    format!("  {label}")
}

fn widest<'a>(names: impl Iterator<Item = &'a str>) -> usize {
    names.map(|name| name.chars().count()).max().unwrap_or_default()
}
