//! The text of `check`: one line for each property under `--verbose`, and the summary that ends the output.

use super::paint::Paint;
use crate::check::Check;
use crate::escape::abridged;
use crate::judge::{Conclusion, Expect, Judgement, PropertyResult};
use crate::trace::sorting::inserted;
use crate::verdict::Limit;
use quorate_spec::words::plural;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// The widths of the columns, computed before any check runs.
pub(super) struct Widths {
    pub(super) name: usize,
    pub(super) property: usize,
    pub(super) scope: usize,
}

/// With more checks than this, results are summarized by model.
pub(super) const MANY: usize = 20;

/// The width of the verdict's column; it fits most verdicts.
const VERDICT: usize = 32;

/// What the totals of the table's columns mean.
const COLUMNS: [&str; 4] = [
    "hold in every reachable state of their scope (complete)",
    "refuted as expected: known defects that the checks must detect",
    "reached as expected: states and actions that must be reachable",
    "hold in random runs (sampled; not exhaustive)",
];

/// The display name of a check: its protocol, its model, and its kind unless that is `exhaustive`.
pub(super) fn name(protocol: &str, model: &str, kind: &str) -> String {
    if kind == "exhaustive" { format!("{protocol} {model}") } else { format!("{protocol} {model} {kind}") }
}

/// The lines above a check's results: its name and its bounds.
pub(super) fn heading(check: &Check, results: &[PropertyResult], paint: Paint) -> Vec<String> {
    let own = check.identity();
    let says = if own.says.is_empty() { &own.scope } else { &own.says };
    let mut lines = vec![format!("{} · {} · {}", paint.strong(&own.model), own.kind, paint.faint(says))];
    let plain = |value: &serde_json::Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    // `--seeds` and `QUORATE_SEED` replace some of the registered bounds.
    let bound = |(name, registered): (&String, _)| {
        let used = results.first().and_then(|result| result.bounds.get(name));
        format!("{name} {}", plain(used.unwrap_or(registered)))
    };
    let bounds: Vec<String> = own.bounds.iter().map(bound).collect();
    if !bounds.is_empty() {
        lines.push(paint.faint(&format!("  bounds: {}", bounds.join(", "))));
    }
    lines
}

/// Formats one result as a line of output.
pub(super) fn line(result: &PropertyResult, widths: &Widths, paint: Paint) -> String {
    let verdict = format!("{:<VERDICT$}", verdict(result));
    let (mark, verdict) = match &result.judgement {
        Judgement::Met if matches!(result.conclusion, Conclusion::Bounded { .. }) => {
            (paint.warn("~"), paint.warn(&verdict))
        }
        Judgement::Met => (paint.good("✓"), verdict),
        Judgement::Unmet(_) => (paint.bad("✗"), paint.bad(&verdict)),
        Judgement::Undecided(_) => (paint.warn("!"), paint.warn(&verdict)),
    };
    let name = format!("{:<w$}", name(&result.protocol, &result.model, &result.check), w = widths.name);
    let property = format!("{:<w$}", result.property, w = widths.property);
    let scope = format!("{:<w$}", result.scope, w = widths.scope);
    let size = match (result.unique_states, result.transitions) {
        (0, steps) if steps > 0 || result.check == "lockstep" => {
            format!("{:>10} {:<16}", grouped(steps), "steps")
        }
        (states, _) => format!("{:>10} states  depth {:>2}", grouped(states), result.depth),
    };
    let effort = format!("{size}  {}", seconds(result.wall_seconds));
    format!("{mark} {name}  {}  {verdict}  {scope}  {}", paint.strong(&property), paint.faint(&effort))
}

/// The lines below a result: the finding in one sentence, and its trace file.
pub(super) fn below(result: &PropertyResult, paint: Paint) -> Vec<String> {
    let broken = matches!(result.conclusion, Conclusion::Violated);
    let unmet = !matches!(result.judgement, Judgement::Met);
    let mut lines = Vec::new();
    if let (Some(sentence), true) = (&result.sentence, broken || unmet || result.trace.is_none()) {
        lines.extend(sentence.lines().map(|line| format!("      {}", abridged(line))));
    }
    if let Judgement::Unmet(reason) = &result.judgement {
        lines.extend(reason.lines().skip(1).map(|line| format!("      {line}")));
    }
    if let (Some(file), true) = (&result.trace, broken || unmet) {
        lines.push(paint.faint(&format!("      {}", file.display())));
    }
    lines
}

/// The first line of a failure reason. The remaining lines are printed below the result.
fn first(reason: &str) -> &str {
    reason.lines().next().unwrap_or_default()
}

/// The verdict as text.
fn verdict(result: &PropertyResult) -> String {
    let steps = || plural(result.trace_steps.unwrap_or(0), "step");
    match (&result.judgement, &result.conclusion) {
        (Judgement::Unmet(reason), Conclusion::Violated) if matches!(result.expect, Expect::Holds) => {
            if result.trace_steps.is_some() {
                format!("VIOLATED in {}", steps())
            } else {
                first(reason).to_owned()
            }
        }
        (Judgement::Unmet(reason), _) => format!("FAILED: {}", first(reason)),
        (Judgement::Undecided(_), Conclusion::Bounded { limit, frontier: frontier @ 1.. }) => {
            format!("CUT at {limit}, {} unexplored", grouped(*frontier))
        }
        (Judgement::Undecided(reason), _) => format!("UNDECIDED: {}", first(reason)),
        (Judgement::Met, Conclusion::Complete) => "holds (complete)".to_owned(),
        (Judgement::Met, Conclusion::Bounded { limit, .. }) if result.deviations().is_some() => {
            format!("holds within {limit}")
        }
        (Judgement::Met, Conclusion::Bounded { limit, frontier }) => {
            format!("bounded: {limit}, {} unexplored", grouped(*frontier))
        }
        (Judgement::Met, Conclusion::Sampled { seeds, .. }) => {
            format!("holds in {} (sampled)", plural(seeds, "random run"))
        }
        (Judgement::Met, Conclusion::Violated) if result.trace_steps.is_some() => {
            format!("refuted as expected in {}", steps())
        }
        (Judgement::Met, Conclusion::Violated) => "refuted as expected".to_owned(),
        (Judgement::Met, Conclusion::Reached) if result.trace_steps.is_some() => {
            format!("reached in {}", steps())
        }
        (Judgement::Met, Conclusion::Reached) => "reached".to_owned(),
        (Judgement::Met, Conclusion::Unreached | Conclusion::Vacuous | Conclusion::Unsound { .. }) => {
            result.conclusion.word().to_owned()
        }
    }
}

/// The results of all checks.
#[derive(Default)]
pub(super) struct Totals {
    pub(super) checks: usize,
    pub(super) results: Vec<PropertyResult>,
    /// The totals of the table's columns; `None` if the table was printed, and has shown them.
    pub(super) columns: Option<[usize; 4]>,
    /// The trace to read first, if every result is as expected.
    pub(super) recommended: Option<PathBuf>,
    pub(super) not_run: usize,
    /// The lines under "Not run:", each with the command that runs the skipped checks.
    pub(super) left_out: Vec<String>,
    pub(super) seconds: f64,
    pub(super) collision_odds: f64,
    pub(super) interrupted: bool,
    pub(super) is_verbose: bool,
}

impl Totals {
    /// The exit code, as `--help` documents it.
    pub(super) fn exit_code(&self) -> u8 {
        match crate::judge::exit_code(&self.results) {
            0 if self.interrupted || self.not_run > 0 => 3,
            code => code,
        }
    }

    /// Counts as the table does: a property of a model counts once, in however many scopes it occurs.
    fn count(&self, test: fn(&PropertyResult) -> bool) -> usize {
        let results = self.results.iter().filter(|result| test(result));
        let distinct: BTreeSet<_> =
            inserted(results.map(|result| [&result.protocol, &result.model, &result.property]));
        distinct.len()
    }

    /// The totals that no table has shown. The table has no column for bounded, cut or unexpected results.
    fn counts(&self) -> Vec<String> {
        let within_bound = self.count(|result| is_met(result) && result.deviations().is_some());
        let up_to_limit = self.count(|result| {
            let is_bounded = matches!(result.conclusion, Conclusion::Bounded { .. });
            is_met(result) && is_bounded && result.deviations().is_none()
        });
        let cut = self.count(|result| matches!(result.judgement, Judgement::Undecided(_)));
        let unexpected = self.count(|result| matches!(result.judgement, Judgement::Unmet(_)));

        let mut counts = Vec::from_iter(self.columns.into_iter().flatten().zip(COLUMNS));
        counts.extend([
            (within_bound, "hold in every run within a bound on deviations (bounded; not exhaustive)"),
            (
                up_to_limit,
                "hold in the states searched before a limit was hit (bounded; nothing is known beyond)",
            ),
            (cut, "CUT short before they were decided"),
            (unexpected, "NOT AS EXPECTED"),
        ]);
        counts.retain(|(count, _)| *count > 0);
        counts.iter().map(|(count, text)| format!("  {count:>4} {text}")).collect()
    }

    /// The summary lines that are printed after all checks.
    pub(super) fn summary(&self, program: &str, traces: &str, paint: Paint) -> Vec<String> {
        let mut lines = vec![String::new()];
        lines.push(format!(
            "Ran {} in {}. A property or a planted defect counts once for all scopes of its model.",
            plural(self.checks, "check"),
            seconds(self.seconds)
        ));
        lines.extend(self.counts());
        if self.is_verbose && self.collision_odds > 0.0 {
            lines.push(format!(
                "Probability that a 128-bit hash collision hid a state: {:.0e}.",
                self.collision_odds
            ));
        }
        if !self.left_out.is_empty() {
            lines.push("Not run:".to_owned());
            lines.extend(self.left_out.iter().map(|line| format!("  {line}")));
        }
        lines.extend(self.conclusion(paint));
        if self.results.iter().any(|result| result.trace.is_some()) {
            lines.push(format!(
                "Traces are in {traces}: `{program} explore` browses them, `{program} replay FILE` prints one."
            ));
            let refuted =
                |result: &&PropertyResult| is_met(result) && result.conclusion == Conclusion::Violated;
            let unmet = self.results.iter().filter(|result| matches!(result.judgement, Judgement::Unmet(_)));
            // If any result is unexpected, do not suggest the trace of a known defect: it would distract from
            // the failure.
            let known = self.results.iter().filter(refuted).filter(|_| self.exit_code() != 1);
            let first = unmet.chain(known).find_map(|result| result.trace.as_ref());
            let recommended = self.recommended.as_ref().filter(|_| self.exit_code() != 1);
            if let Some(file) = recommended.or(first) {
                lines.push(format!("Look at this one first: {program} explore {}", file.display()));
            }
        }
        lines
    }

    /// The distinct reasons for which checks were cut short, in the order of the checks.
    fn limits(&self) -> Vec<&str> {
        let mut limits = Vec::new();
        for result in &self.results {
            if let Judgement::Undecided(reason) = &result.judgement
                && !matches!(result.conclusion, Conclusion::Bounded { limit: Limit::Interrupted, .. })
                && !limits.contains(&first(reason))
            {
                limits.push(first(reason));
            }
        }
        limits
    }

    fn conclusion(&self, paint: Paint) -> Vec<String> {
        let mut lines = Vec::new();
        if self.interrupted {
            lines.push(paint.warn(&format!(
                "Interrupted: {} did not run, and any running check was stopped.",
                plural(self.not_run, "check")
            )));
        }
        match self.exit_code() {
            0 => lines.push(paint.good("Everything came out as expected.")),
            1 => lines.push(paint.bad("Not everything came out as expected:")),
            _ => {
                lines.push(
                    paint.warn("Some checks are undecided: they were cut short, had too few seeds, or left out a property."),
                );
                lines.extend(self.limits().into_iter().map(|reason| format!("  {reason}")));
            }
        }
        for result in &self.results {
            if let Judgement::Unmet(reason) = &result.judgement {
                let name = name(&result.protocol, &result.model, &result.check);
                let scope =
                    if result.scope.is_empty() { String::new() } else { format!(" ({})", result.scope) };
                let reason = if result.is_unexpected_violation() { "violated" } else { first(reason) };
                lines.push(format!("  {name} {}{scope}: {reason}", result.property));
            }
        }
        lines
    }
}

fn is_met(result: &PropertyResult) -> bool {
    result.judgement == Judgement::Met
}

/// Formats a number with thousands separators: `10,340,352`.
pub(super) fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

pub(super) fn seconds(seconds: f64) -> String {
    if seconds < 10.0 { format!("{seconds:.2} s") } else { format!("{seconds:.0} s") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_have_thousands_separators_and_plurals() {
        assert_eq!(
            ["0", "999", "1,000", "10,340,352"],
            [0, 999, 1000, 10_340_352].map(grouped).map(|s| s.leak() as &str)
        );
        assert_eq!(
            (plural(1, "step"), plural(2, "property")),
            ("1 step".to_owned(), "2 properties".to_owned())
        );
    }
}
