//! An outcome in words that read at a glance, for tests and for the command line.
//!
//! ```text
//! ✗ unique is violated in 3 steps: ticket 1 occurs twice
//!      1  replica 0 gets a request; replies 1
//!         …
//!   hint:   these steps pass if each write is synced at once, so a barrier may be missing
//!   scope:  1 replica, 2 requests, 1 crash, unsynced writes lost; 17 states, without dead messages
//!   open:   target/quorate/traces/Scope-unique.html
//! ```

use super::outcome::Outcome;
use super::result::{Conclusion, Judgement, PropertyResult};
use crate::escape::printable;
use crate::trace::{self, Listing, NO_PANIC, Trace, indented};
use crate::user_code::stated::titled;
use crate::verdict::Limit;
use indicatif::HumanCount;
use quorate_spec::Bound;
use quorate_spec::words::list;
use quorate_spec::words::plural;
use serde_json::Value;
use std::path::Path;

/// A line names up to this many claims, and counts any greater number.
const NAMED_CLAIMS: usize = 4;

/// A timed run has thousands of steps, so only this many final ones are listed.
pub(crate) const TIMED_STEPS: usize = 40;

/// The bounds of a result that only `--json` lists.
const UNLISTED: [&str; 3] = ["required", "excused", "fairness"];

/// How an outcome is worded.
pub(crate) struct Glance<'a> {
    pub(crate) outcome: &'a Outcome,
    /// The name of the check. It is empty where the reader knows that.
    pub(crate) name: &'a str,
    /// How much of a failing run is listed.
    pub(crate) listing: Listing<'a>,
    /// The lines that say how to open a trace, which is in this file.
    pub(crate) open: &'a dyn Fn(&Trace, &Path) -> String,
}

/// A line below a headline, which continues a text.
pub(crate) fn labelled(label: &str, text: &str) -> String {
    format!("\n  {:<7} {}", format!("{label}:"), printable(text))
}

impl Glance<'_> {
    /// The whole text.
    pub(crate) fn text(&self) -> String {
        if self.outcome.is_pass() { self.pass() + &self.bounds(&|_| true) } else { self.failure() }
    }

    /// What holds, and in which scope.
    fn pass(&self) -> String {
        let mut groups: Vec<([String; 2], Vec<&str>)> = Vec::new();
        for result in self.outcome.results.iter().filter(|result| result.property != super::rule::COVERAGE) {
            let Some(phrases) = phrases(result) else { continue };
            match groups.iter_mut().find(|(known, _)| *known == phrases) {
                Some((_, ids)) => ids.push(&result.property),
                None => groups.push((phrases, vec![&result.property])),
            }
        }

        let mut parts = Vec::new();
        for ([of_one, of_many], ids) in groups {
            parts.push(format!("{} {}", named(&ids), if ids.len() == 1 { of_one } else { of_many }));
        }
        match self.outcome.results.iter().map(|result| &result.conclusion).find(|it| is_sampled(it)) {
            Some(Conclusion::Sampled { seeds, .. }) => {
                parts.push(format!("no claim is violated in {} (sampled)", plural(seeds, "run")));
            }
            _ if parts.is_empty() => parts.push("nothing panics".to_owned()),
            _ => {}
        }
        self.headline('✓', &parts.join("; ")) + &self.scope()
    }

    /// The text of a pass, without the [caveats](Outcome::caveats), which a test shows in another way.
    pub(crate) fn pass_without_caveats(&self) -> String {
        self.pass() + &self.bounds(&|bound| matches!(bound, Bound::Note(_)))
    }

    /// The line with the bounds that are shown; empty if there are none.
    fn bounds(&self, is_shown: &dyn Fn(&Bound) -> bool) -> String {
        let bounds =
            Vec::from_iter(self.outcome.bounds.iter().filter(|it| is_shown(it)).map(Bound::to_string));
        if bounds.is_empty() { String::new() } else { labelled("bounds", &bounds.join("; ")) }
    }

    fn failure(&self) -> String {
        let failed =
            Vec::from_iter(self.outcome.violations_first().filter(|it| it.judgement != Judgement::Met));
        let mut findings = Vec::new();
        let mut hints = Vec::new();
        let mut links = String::new();

        for (index, result) in failed.iter().enumerate() {
            if is_explained(result, &failed[..index], &failed) {
                continue;
            }
            let loaded = result.trace.as_deref().map(|file| (file, Trace::load(file)));
            match loaded {
                Some((file, Ok(trace))) => {
                    findings.push(self.with_run(result, &trace));
                    hints.extend(trace::advice(&trace).map(str::to_owned));
                    links += &(self.open)(&trace, file);
                }
                Some((file, Err(error))) => {
                    findings.push(self.without_run(result, &failed));
                    hints.push(format!("cannot read the trace {}: {error}", file.display()));
                }
                None => findings.push(self.without_run(result, &failed)),
            }
        }
        hints.extend_from_slice(&self.outcome.advice);
        hints.dedup();

        let mut text = findings.join("\n");
        text.extend(self.outcome.case.iter().map(|line| labelled("case", line)));
        text.extend(hints.iter().map(|hint| labelled("hint", hint)));
        text += &self.scope();
        // A counterexample stands whatever the check has left out.
        if !failed.iter().any(|result| result.is_unexpected_violation()) {
            text += &self.bounds(&|_| true);
        }
        text += &links;
        text.extend(self.outcome.reproduce.iter().map(|how| labelled("reproduce", how)));
        text
    }

    /// A failure that has a trace, with its steps.
    fn with_run(&self, result: &PropertyResult, trace: &Trace) -> String {
        let cause = trace::cause(trace);
        let says = if result.property == NO_PANIC {
            trace.description.clone()
        } else if !result.is_unexpected_violation() {
            result.judgement.reason().unwrap_or_default().to_owned()
        } else if trace::stated_reason(trace).is_some() {
            format!("{}: {cause}", result.violation())
        } else {
            // A guessed cause needs the sentence of the claim.
            let claim = PropertyResult { property: titled(&result.property, &result.text), ..result.clone() };
            if cause.is_empty() { claim.violation() } else { format!("{}: {cause}", claim.violation()) }
        };
        let steps = if trace.harness.as_ref().is_some_and(|harness| harness.check.kind == "timed") {
            TIMED_STEPS
        } else {
            usize::MAX
        };
        self.headline('✗', &says) + &indented(Listing { steps, ..self.listing }.rows(trace))
    }

    /// A failure that has none: its gaps, or else its reason. `failed` are all failures of the check.
    fn without_run(&self, result: &PropertyResult, failed: &[&PropertyResult]) -> String {
        let mark = if matches!(result.judgement, Judgement::Undecided(_)) { '!' } else { '✗' };
        let sentence = result.sentence.as_ref().map_or_default(|sentence| format!(": {sentence}"));
        let says = match (&result.conclusion, result.gaps.as_slice()) {
            (_, [gap]) => format!("undecided: {gap}{sentence}"),
            (_, gaps @ [_, ..]) => {
                gaps.iter().fold("undecided:".to_owned(), |text, gap| format!("{text}\n{gap}"))
            }
            (Conclusion::Bounded { frontier, .. }, []) if mark == '!' => {
                let alike = failed.iter().filter(|other| other.judgement == result.judgement);
                let ids = Vec::from_iter(alike.map(|other| other.property.as_str()));
                let reason = result.judgement.reason().unwrap_or_default();
                let open = Some(frontier).filter(|states| **states > 0);
                let open = open.map_or_default(|states| format!(", with {} open", plural(states, "state")));
                format!("{} undecided: {reason}{open}", named(&ids))
            }
            _ => result.failure().unwrap_or_default(),
        };

        let (first, rest) = says.split_once('\n').unwrap_or((&says, ""));
        rest.lines().fold(self.headline(mark, first), |text, line| format!("{text}\n    {}", printable(line)))
    }

    fn headline(&self, mark: char, says: &str) -> String {
        let name = if self.name.is_empty() { String::new() } else { format!("{}: ", self.name) };
        format!("{mark} {}{}", printable(&name), printable(says))
    }

    /// The line with the bounds that the check was given, and with its size.
    fn scope(&self) -> String {
        let Some(result) = self.outcome.results.first() else { return String::new() };
        let plain = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);

        let mut given = Vec::from_iter(result.bounds.get("scope").map(plain));
        let others =
            result.bounds.iter().filter(|(name, _)| *name != "scope" && !UNLISTED.contains(&name.as_str()));
        given.extend(others.map(|(name, value)| format!("{name} {}", plain(value))));

        let mut size = Vec::new();
        match (result.unique_states, result.transitions) {
            (0, 0) => {}
            (0, steps) => size.push(plural(HumanCount(steps), "step")),
            (states, _) => size.push(plural(HumanCount(states), "state")),
        }
        size.extend(self.outcome.reductions.iter().map(ToString::to_string));

        let parts =
            Vec::from_iter([given.join(", "), size.join(", ")].into_iter().filter(|part| !part.is_empty()));
        if parts.is_empty() { String::new() } else { labelled("scope", &parts.join("; ")) }
    }
}

/// What a pass says of one claim with this result, and of several.
fn phrases(result: &PropertyResult) -> Option<[String; 2]> {
    let (verbs, rest) = match &result.conclusion {
        Conclusion::Complete => (["holds", "hold"], "(complete)".to_owned()),
        Conclusion::Bounded { limit, .. } => (["holds", "hold"], format!("within {limit} (bounded)")),
        Conclusion::Reached => (["is", "are"], "reached".to_owned()),
        Conclusion::Violated => {
            let steps = result.trace_steps.map_or_default(|steps| format!(" in {}", plural(steps, "step")));
            (["is", "are"], format!("refuted as expected{steps}"))
        }
        _ => return None,
    };
    Some(verbs.map(|verb| format!("{verb} {rest}")))
}

fn is_sampled(conclusion: &Conclusion) -> bool {
    matches!(conclusion, Conclusion::Sampled { .. })
}

fn named(ids: &[&str]) -> String {
    if ids.len() > NAMED_CLAIMS { plural(ids.len(), "claim") } else { list(ids) }
}

/// Whether another of the `failed` results already says why `result` has failed.
fn is_explained(result: &PropertyResult, earlier: &[&PropertyResult], failed: &[&PropertyResult]) -> bool {
    let is_consequence = |result: &PropertyResult| {
        matches!(
            result.conclusion,
            Conclusion::Unsound { .. } | Conclusion::Bounded { limit: Limit::Panic | Limit::Stopped, .. }
        )
    };
    let has_cause =
        failed.iter().any(|other| !is_consequence(other) && matches!(other.judgement, Judgement::Unmet(_)));
    let is_moot = matches!(result.judgement, Judgement::Undecided(_))
        && failed.iter().any(|other| other.is_unexpected_violation());
    let is_repeated = earlier.iter().any(|other| other.judgement == result.judgement);
    (is_consequence(result) && has_cause)
        || is_moot
        || (is_repeated && result.conclusion != Conclusion::Violated)
}
