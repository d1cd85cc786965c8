//! Arranges checks by protocol: which protocols a check is evidence for, and whether its code ships.

use super::Registry;
use super::check::{Check, Outcome};
use super::counts::Counts;
use super::identity::Identity;
use super::summary::{Standing, Summary};
use serde::Serialize;

/// One kind of evidence for one protocol, on the explorer's home page.
#[derive(Debug, Serialize)]
pub(crate) struct Cell {
    protocol: String,
    stage: String,
    text: String,
    selects: Option<String>,
}

impl Registry {
    /// Adds a cell to the matrix on the explorer's home page, which has a column for each protocol and a row for each
    /// `stage`. `text` gives the command, in backticks. The cell also shows the stored results of the checks whose name,
    /// `protocol::model::kind::scope`, contains `selects`.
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

    /// One line for each protocol under which a finished check is printed.
    pub(crate) fn count_by_protocol(
        &self,
        finished: &[(Identity, Outcome)],
        names: &[String],
    ) -> Vec<String> {
        let check_of = |own: &Identity| {
            self.checks
                .iter()
                .find(|check| check.identity.is(&own.protocol, &own.kind, &own.model, &own.scope))
        };
        let finished =
            Vec::from_iter(finished.iter().filter_map(|(own, outcome)| Some((check_of(own)?, outcome))));

        let mut shown = Vec::from_iter(self.protocols.iter().map(|protocol| protocol.name.as_str()));
        shown.retain(|protocol| finished.iter().any(|(check, _)| self.heading(check, names) == *protocol));
        let width = shown.iter().map(|protocol| protocol.chars().count()).max().unwrap_or_default();

        let mut lines = Vec::new();
        for protocol in shown {
            let mut counts = Counts::default();
            for (check, outcome) in finished.iter().filter(|(check, _)| self.is_about(check, protocol)) {
                counts.add(check, outcome);
            }
            lines.push(counts.line(protocol, width));
        }
        lines
    }
}
