//! One entry of the explorer's list of runs: the check that produced it, its failing step, and a sparkline.

use crate::registry::Registry;
use crate::trace::{PropertyRow, Trace, changes};
use serde::Serialize;

/// The maximum number of bars in a sparkline. In longer runs, several steps share a bar.
const BARS: usize = 60;

/// One entry of the list of runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Default)]
pub(super) struct ListedRun {
    pub(super) id: String,
    pub(super) file: String,
    pub(super) protocol: String,
    kind: String,
    model: String,
    scope: String,
    says: String,
    property: String,
    text: String,
    verdict: String,
    expect: String,
    description: String,
    /// The property's own explanation of the violation.
    reason: String,
    /// The ids of the other properties that the run violates.
    also_violates: Vec<String>,
    /// `model` or `code`; empty if this program does not have the check.
    subject: &'static str,
    at: usize,
    steps: usize,
    group: &'static str,
    signature: String,
    spark: Vec<usize>,
    /// When the file was written, in seconds since 1970.
    pub(super) written: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    problem: Option<String>,
}

impl ListedRun {
    /// Adds whether the check runs production code. If it does, an expected violation without a planted defect is a
    /// finding about that code.
    pub(super) fn with_subject(mut self, registry: &Registry) -> ListedRun {
        let checks = registry.checks().iter().map(|check| check.identity());
        let same_model = checks.filter(|own| own.protocol == self.protocol && own.model == self.model);
        if let Some(own) = same_model.max_by_key(|own| (own.scope == self.scope, own.kind == self.kind)) {
            self.subject = subject(own.runs_code);
            if own.runs_code && self.group == "refutation" {
                self.group = "finding";
            }
        }
        self
    }
}

/// The page's name for what a check runs.
pub(super) fn subject(runs_code: bool) -> &'static str {
    if runs_code { "code" } else { "model" }
}

/// The entry for a file that cannot be read.
pub(super) fn unreadable(id: String, file: String, problem: String) -> ListedRun {
    ListedRun { id, file, group: "failure", problem: Some(problem), ..ListedRun::default() }
}

/// The entry for a trace.
pub(super) fn listed(id: String, file: String, trace: &Trace) -> ListedRun {
    let steps = trace.states.len() - 1;
    let plain = ListedRun {
        id,
        file,
        description: trace.description.clone(),
        verdict: if trace.status == "violation" { "violated".to_owned() } else { String::new() },
        steps,
        at: steps,
        group: "foreign",
        ..ListedRun::default()
    };
    let Some(harness) = &trace.harness else { return plain };
    let check = &harness.check;
    let at = check.at.unwrap_or(steps);
    let own = harness.properties.iter().find(|row| row.name == check.property);
    let is_other_violation = |row: &&PropertyRow| {
        row.name != check.property && row.kind != "sometimes" && row.values.contains('F')
    };
    ListedRun {
        also_violates: harness
            .properties
            .iter()
            .filter(is_other_violation)
            .map(|row| row.name.clone())
            .collect(),
        reason: own.and_then(|row| row.why.get(&at)).cloned().unwrap_or_default(),
        protocol: check.protocol.clone(),
        kind: check.kind.clone(),
        model: check.model.clone(),
        scope: check.scope.clone(),
        says: check.says.clone(),
        property: check.property.clone(),
        text: check.text.clone(),
        verdict: check.verdict.clone(),
        expect: check.expect.clone(),
        at,
        group: group(trace),
        signature: check.signature.clone(),
        spark: spark(trace, at),
        ..plain
    }
}

/// The group under which the page lists a run; the group `failure` is titled "Unexpected". `groupOf` in
/// `checks/harness/explorer/src/core/words.ts` applies the same rule to a single trace, so keep the two in sync.
fn group(trace: &Trace) -> &'static str {
    let Some(check) = trace.harness.as_ref().map(|harness| &harness.check) else { return "foreign" };
    let is_broken = matches!(check.verdict.as_str(), "violated" | "panicked");
    match check.verdict.as_str() {
        _ if check.unmet.is_some() || (is_broken && check.expect != "violated") => "failure",
        _ if check.kind == "demonstration" => "demonstration",
        _ if is_broken && check.planted.is_some() => "planted",
        _ if is_broken => "refutation",
        "reached" => "witness",
        _ => "foreign",
    }
}

/// The number of changes in each step. In runs longer than [`BARS`], each bar shows the largest of several steps.
fn spark(trace: &Trace, at: usize) -> Vec<usize> {
    let shown = trace.states.len().min(at.max(1) + 1);
    // Diffing every state of a long run is too slow for a sparkline.
    if shown > 2000 {
        return Vec::new();
    }
    let own = |change: &&crate::trace::Change| !change.path.starts_with("mbt::");
    let mut states = trace.states.iter().take(shown);
    let (mut before, mut sizes) = (states.next().unwrap_or_default(), vec![0]);
    for state in states {
        sizes.push(changes(&before, &state).iter().filter(own).count());
        before = state;
    }
    let part = sizes.len().div_ceil(BARS);
    sizes.chunks(part).map(|part| part.iter().copied().max().unwrap_or(0)).collect()
}
