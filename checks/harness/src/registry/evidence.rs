//! Arranges checks by protocol: which protocols a check is evidence for, and whether its code ships.

use super::Registry;
use super::check::{Check, Outcome};
use super::counts::Counts;
use super::identity::Identity;
use super::matrix::Cell;
use super::summary::{Standing, Summary};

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
            (Some(Standing::Superseded), false) => "superseded model",
            (Some(Standing::Superseded), true) => "superseded code",
        }
    }

    /// The property of `check` whose trace is recommended as the first one to read.
    pub(crate) fn recommended_property(&self, check: &Check) -> Option<&'static str> {
        let (scope, property) = self.summary_of(check)?.start?;
        (check.identity.scope == scope).then_some(property)
    }

    /// One line for each protocol under which a finished check is printed.
    pub(crate) fn count_by_protocol(
        &self,
        finished: &[(Identity, Outcome)],
        names: &[String],
    ) -> Vec<String> {
        let finished = self.with_checks(finished);
        let protocols = self.protocols_of(&finished, names);
        let width = widest(protocols.iter().copied());

        let line =
            |protocol: &&str| count(&finished, &|check| self.is_about(check, protocol)).line(protocol, width);
        protocols.iter().map(line).collect()
    }

    /// The lines of each protocol's cells in the matrix, or one line for a protocol without cells.
    ///
    /// A protocol with cells has no total, because a cell may select checks of another protocol. Its last line counts
    /// the checks that are in none of its cells.
    pub(crate) fn count_by_cell(&self, finished: &[(Identity, Outcome)]) -> Vec<String> {
        let finished = self.with_checks(finished);
        let protocols = self.protocols_of(&finished, &[]);
        let labels = Vec::from_iter(self.matrix.iter().map(|cell| indented(&cell.stage)));
        let width = widest(labels.iter().map(String::as_str).chain(protocols.iter().copied()));

        let mut lines = Vec::new();
        for protocol in protocols {
            let cells = Vec::from_iter(self.matrix.iter().filter(|cell| cell.protocol == protocol));
            let is_in_cell = |check: &Check| cells.iter().any(|cell| cell.selects(&check.identity));
            let others = count(&finished, &|check| self.is_about(check, protocol) && !is_in_cell(check));
            if cells.is_empty() {
                lines.push(others.line(protocol, width));
                continue;
            }

            lines.push(format!("  {protocol}"));
            lines.extend(cells.iter().map(|cell| self.line_of(cell, &finished, width)));
            if !others.is_empty() {
                lines.push(others.line(&indented("other"), width));
            }
        }
        lines
    }

    /// The results of a cell. Without any, the line gives the cell's text.
    fn line_of(&self, cell: &Cell, finished: &[Finished<'_>], width: usize) -> String {
        let label = indented(&cell.stage);
        let counts = count(finished, &|check| cell.selects(&check.identity));
        if !counts.is_empty() {
            return counts.line(&label, width);
        }

        let why = if cell.is_text_only() {
            ""
        } else if self.checks.iter().any(|check| cell.selects(&check.identity)) {
            "not run here: "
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

    /// The protocols under which the finished checks are printed.
    fn protocols_of(&self, finished: &[Finished<'_>], names: &[String]) -> Vec<&str> {
        let mut shown = Vec::from_iter(self.protocols.iter().map(|protocol| protocol.name.as_str()));
        shown.retain(|protocol| finished.iter().any(|(check, _)| self.heading(check, names) == *protocol));
        shown
    }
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
