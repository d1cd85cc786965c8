//! The summary table that `check` prints when it runs many checks. Each protocol has a heading, then one row
//! per model and one row per checked component of the production code. Models that share a row come last.

use super::paint::Paint;
use super::text::{grouped, seconds};
use crate::check::Check;
use crate::judge::{Conclusion, Judgement, Outcome};
use crate::registry::{Counts, Registry};
use std::collections::BTreeMap;

/// The key of a row: the protocol, the model, and what the row's checks run.
type Name = (String, String, &'static str);

/// The running totals of one row.
#[derive(Default)]
struct Sum {
    /// The number of this row's checks that have not reported their results yet.
    left: usize,
    counts: Counts,
    states: u64,
    seconds: f64,
    is_met: bool,
    /// Whether a search was cut short, so that some property holds only in the states searched.
    is_cut: bool,
}

/// The column headers.
const HEADS: [&str; 4] = ["hold", "refuted", "reached", "sampled"];

const LEGEND: &str = "Properties that hold in every state, are refuted on purpose (as by a planted defect), are reached, \
                      or hold in random runs:";

/// The width of the longest label of what a row's checks run.
const SUBJECT: usize = "production code".len();

/// The summary table, filled in as checks finish.
pub(super) struct Brief {
    sums: BTreeMap<Name, Sum>,
    width: usize,
    /// The protocols and models that the user has named.
    names: Vec<String>,
    /// The protocol whose heading was printed last.
    protocol: Option<String>,
}

fn name(registry: &Registry, check: &Check, names: &[String]) -> Name {
    let heading = registry.heading(check, names);
    let model =
        registry.shared_row(check).map_or_else(|| check.identity().model_under(heading), str::to_owned);
    (heading.to_owned(), model, registry.subject(check))
}

impl Brief {
    /// An empty table with the rows that these checks need.
    pub(super) fn of(registry: &Registry, checks: &[&Check], names: &[String]) -> Brief {
        let mut sums: BTreeMap<Name, Sum> = BTreeMap::new();
        for check in checks {
            sums.entry(name(registry, check, names))
                .or_insert_with(|| Sum { is_met: true, ..Sum::default() })
                .left += 1;
        }
        let width = sums.keys().map(|(_, model, _)| model.chars().count()).max().unwrap_or_default();
        Brief { sums, width, names: names.to_vec(), protocol: None }
    }

    /// The lines above the first row.
    pub(super) fn head(&self, paint: Paint) -> [String; 2] {
        let heads: String = HEADS.iter().map(|head| format!("{head:>9}")).collect();
        let indent = self.width + 2 + SUBJECT;
        [paint.faint(LEGEND), paint.faint(&format!("  {:indent$}{heads}{:>13}{:>9}", "", "states", "time"))]
    }

    /// The heading for the protocol of `check`; `None` unless `check` is the first check of that protocol. An empty
    /// line sets the shared rows apart from the last protocol.
    pub(super) fn protocol(&mut self, registry: &Registry, check: &Check, paint: Paint) -> Option<String> {
        if registry.shared_row(check).is_some() {
            return self.protocol.take().map(|_| String::new());
        }

        let name = registry.heading(check, &self.names);
        if self.protocol.replace(name.to_owned()).as_deref() == Some(name) {
            return None;
        }
        let known = registry.protocols().iter().find(|known| known.name == name);
        let says = known.map(|known| known.says.as_str()).filter(|says| !says.is_empty());
        Some(paint.strong(name) + &says.map_or_else(String::new, |says| paint.faint(&format!(": {says}"))))
    }

    /// Adds the results of a check to its row. Returns the formatted row once all checks of that row have
    /// reported.
    pub(super) fn take(
        &mut self,
        registry: &Registry,
        check: &Check,
        outcome: &Outcome,
        paint: Paint,
    ) -> Option<String> {
        let name = name(registry, check, &self.names);
        let sum = self.sums.get_mut(&name)?;
        sum.counts.add(check, outcome);
        for result in &outcome.results {
            sum.is_met &= matches!(result.judgement, Judgement::Met);
            sum.is_cut |= matches!(result.conclusion, Conclusion::Bounded { .. });
        }
        // All results of a check carry the statistics of the same search, so count them once.
        if let Some(result) = outcome.results.first() {
            sum.states += result.unique_states;
            sum.seconds += result.wall_seconds;
        }
        sum.left -= 1;
        if sum.left > 0 {
            return None;
        }

        let mut row = line(&name, sum, self.width, paint);
        let identity = check.identity();
        let model = registry.shared_row(check).unwrap_or(&identity.model);
        if let Some(description) = registry.description(&identity.protocol, model) {
            row += "  ";
            row += description;
        }
        Some(row)
    }

    /// The sum of each column.
    pub(super) fn totals(&self) -> [usize; 4] {
        std::array::from_fn(|column| self.sums.values().map(|sum| sum.counts.columns()[column]).sum())
    }

    /// The last row.
    pub(super) fn foot(&self, paint: Paint) -> String {
        let width = self.width + 2 + SUBJECT;
        paint.strong(format!("  {:width$}{}", "total", cells(self.totals())).trim_end())
    }
}

fn cells(counts: [usize; 4]) -> String {
    let cell = |count: usize| format!("{:>9}", if count == 0 { String::new() } else { count.to_string() });
    counts.map(cell).concat()
}

fn line((_, model, subject): &Name, sum: &Sum, width: usize, paint: Paint) -> String {
    let mark = match (sum.is_met, sum.is_cut) {
        (false, _) => paint.bad("✗"),
        (true, true) => paint.warn("~"),
        (true, false) => paint.good("✓"),
    };
    let counts = cells(sum.counts.columns());
    let name = format!("{model:<width$}");
    let label = format!("{subject:<SUBJECT$}");
    // Randomized checks do not count states, so their cell stays empty.
    let states = if sum.states == 0 { String::new() } else { grouped(sum.states) };
    let effort = format!("{states:>13}{:>9}", seconds(sum.seconds));
    format!("{mark} {}  {label}{counts}{}", paint.strong(&name), paint.faint(&effort))
}
