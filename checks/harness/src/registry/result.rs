//! The result of one property in one check, compared with the expected result: [`PropertyResult`].

use super::identity::Identity;
use crate::engine::deviation_limit;
use crate::guard::culprit;
use crate::plural::plural;
use crate::trace::NO_PANIC;
use crate::verdict::{INTERRUPTED, PANIC, error_in};
use serde::Serialize;
use serde_json::{Map, Value};
use std::path::PathBuf;

/// The name of the bound on deviations.
pub(super) const DEVIATIONS: &str = "deviations";

/// The reason why a property is undecided after a panic. [`Check::run`](super::Check::run) rewords it for checks of
/// production code.
pub(super) const PANICKED: &str = "the model panicked";

/// The expected result of a property.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Expect {
    /// The property holds everywhere, and is triggered at least once.
    Holds,
    /// The property is violated, by a mistake in the original algorithm or by a planted defect. A `sometimes`
    /// claim is violated if a complete search never reaches it.
    Violated {
        /// The length of the shortest run that breaks it, if known.
        steps: Option<u32>,
    },
    /// The property is reachable.
    Reachable {
        /// The length of the shortest run that reaches it, if known.
        steps: Option<u32>,
    },
}

impl Expect {
    /// The default for a check with one property: `Violated` if a defect is planted, otherwise `Holds`.
    pub(super) fn of(identity: &Identity) -> Expect {
        if identity.defect.is_some() { Expect::Violated { steps: None } } else { Expect::Holds }
    }

    /// One word, as in `--json`: `holds`, `violated`, `reachable`.
    pub fn word(self) -> &'static str {
        match self {
            Expect::Holds => "holds",
            Expect::Violated { .. } => "violated",
            Expect::Reachable { .. } => "reachable",
        }
    }
}

/// The actual result of a property. It has the cases of a [`Verdict`](crate::verdict::Verdict), without the run.
#[derive(Clone, PartialEq, Debug)]
pub enum Conclusion {
    /// Every reachable state was examined, and the property holds.
    Complete,
    /// No violation in the examined states, but the search was cut.
    Bounded {
        /// The limit that cut it.
        limit: String,
        /// The number of states found and not expanded.
        frontier: u64,
    },
    /// No violation in random runs.
    Sampled {
        /// The number of runs.
        seeds: u64,
        /// The total number of steps.
        steps: u64,
        /// The total number of faults.
        faults: u64,
    },
    /// The property is broken.
    Violated,
    /// The property is reached.
    Reached,
    /// Every reachable state was examined, and none reaches the property.
    Unreached,
    /// The property was never triggered. This value is also used if the check itself is faulty; the
    /// [`Judgement`] then gives the reason.
    Vacuous,
    /// Nothing is known, because an assumption of the search does not hold.
    Unsound {
        /// The failed assumption, in one sentence.
        why: String,
    },
}

impl Conclusion {
    /// One word, as in `--json`. A vacuous property is `unreached`, because its trigger was never reached.
    pub fn word(&self) -> &'static str {
        match self {
            Conclusion::Complete => "complete",
            Conclusion::Bounded { .. } => "bounded",
            Conclusion::Sampled { .. } => "sampled",
            Conclusion::Violated => "violated",
            Conclusion::Reached => "reached",
            Conclusion::Unreached | Conclusion::Vacuous => "unreached",
            Conclusion::Unsound { .. } => "unsound",
        }
    }
}

/// Whether the expectation is met.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Judgement {
    /// The result is as expected.
    Met,
    /// The result is not as expected, for this reason.
    Unmet(String),
    /// Undecided: the check should have run to completion, but this limit cut it short.
    Cut(String),
}

/// The result of one property in one check.
#[derive(Clone, Debug)]
pub struct PropertyResult {
    /// The protocol.
    pub protocol: String,
    /// The kind of check.
    pub check: String,
    /// The model.
    pub model: String,
    /// The scope's name.
    pub scope: String,
    /// The property's id.
    pub property: String,
    /// The property in one sentence.
    pub text: String,
    /// The expected result.
    pub expect: Expect,
    /// The actual result.
    pub conclusion: Conclusion,
    /// How often the property was triggered.
    pub triggers: u64,
    /// Distinct states examined.
    pub unique_states: u64,
    /// Steps examined.
    pub transitions: u64,
    /// The number of levels of the breadth-first search.
    pub depth: u32,
    /// The length of the counterexample or witness.
    pub trace_steps: Option<usize>,
    /// The file of its trace.
    pub trace: Option<PathBuf>,
    /// The text below the result: the trace's description, or a remark if there is no run.
    pub sentence: Option<String>,
    /// The bounds, by name.
    pub bounds: Map<String, Value>,
    /// Processor seconds of the whole check.
    pub cpu_seconds: f64,
    /// Wall-clock seconds of the whole check.
    pub wall_seconds: f64,
    /// Whether the expectation is met.
    pub judgement: Judgement,
}

impl PropertyResult {
    /// Creates the initial result of a property in the check `identity`. Its conclusion starts as vacuous
    /// (never triggered).
    pub fn new(identity: &Identity, property: &str, text: &str, expect: Expect) -> PropertyResult {
        let Identity { protocol, kind, model, scope, bounds, .. } = identity.clone();
        PropertyResult {
            protocol,
            check: kind,
            model,
            scope,
            property: property.to_owned(),
            text: text.to_owned(),
            expect,
            conclusion: Conclusion::Vacuous,
            triggers: 0,
            unique_states: 0,
            transitions: 0,
            depth: 0,
            trace_steps: None,
            trace: None,
            sentence: None,
            bounds,
            cpu_seconds: 0.0,
            wall_seconds: 0.0,
            judgement: Judgement::Unmet("nothing was checked".to_owned()),
        }
    }

    /// Creates the initial result of the property `no-panic`.
    pub(super) fn no_panic(identity: &Identity) -> PropertyResult {
        let text = format!("{} does not panic", culprit(identity.runs_code));
        PropertyResult::new(identity, NO_PANIC, &text, Expect::Holds)
    }

    /// The bound on deviations, if the property was triggered and holds, as expected, in every run within that bound.
    pub fn deviations(&self) -> Option<u8> {
        let Conclusion::Bounded { limit, .. } = &self.conclusion else { return None };
        let max = u8::try_from(self.bounds.get(DEVIATIONS)?.as_u64()?).ok()?;

        let holds = self.expect == Expect::Holds && self.triggers > 0;
        (holds && *limit == deviation_limit(max)).then_some(max)
    }

    pub(crate) fn is_unexpected_violation(&self) -> bool {
        self.conclusion == Conclusion::Violated && self.expect == Expect::Holds
    }

    /// The result as one JSON object on one line.
    pub fn to_json(&self) -> String {
        let (met, reason) = match &self.judgement {
            Judgement::Met => (true, None),
            Judgement::Unmet(reason) | Judgement::Cut(reason) => (false, Some(reason.as_str())),
        };
        let line = Line {
            protocol: &self.protocol,
            check: &self.check,
            model: &self.model,
            scope: &self.scope,
            property: &self.property,
            expect: self.expect.word(),
            verdict: reason.and_then(error_in).map_or(self.conclusion.word(), |_| "error"),
            deviations: self.deviations(),
            triggers: self.triggers,
            unique_states: self.unique_states,
            transitions: self.transitions,
            depth: self.depth,
            trace_steps: self.trace_steps,
            trace: self.trace.as_ref().map(|path| path.display().to_string()),
            bounds: &self.bounds,
            cpu_seconds: self.cpu_seconds,
            met,
            reason,
        };
        // Text, numbers and maps with text keys always serialise to JSON.
        serde_json::to_string(&line).expect("expected the result to serialise")
    }

    /// The reason why the current result is not the expected one; `None` if it is as expected.
    pub(super) fn unmet(&self, may_be_cut: bool) -> Option<String> {
        match self.clone().judge(may_be_cut).judgement {
            Judgement::Met => None,
            Judgement::Unmet(reason) | Judgement::Cut(reason) => Some(reason),
        }
    }

    /// This result, for a check that was stopped before it had one.
    pub(super) fn interrupted(self) -> PropertyResult {
        let conclusion = Conclusion::Bounded { limit: INTERRUPTED.to_owned(), frontier: 0 };
        PropertyResult { conclusion, ..self }.judge(false)
    }

    /// Compares the actual result with the expected one. If `may_be_cut` is set, a search that was cut short by a
    /// limit still meets [`Expect::Holds`].
    pub fn judge(mut self, may_be_cut: bool) -> PropertyResult {
        let accepts_cut = may_be_cut || self.deviations().is_some();
        self.judgement = judge(self.expect, &self.conclusion, self.trace_steps, accepts_cut);
        // A planted defect often violates more claims than its author listed.
        if let (true, Conclusion::Violated, Expect::Holds, Some(steps)) = (
            self.check == "planted" && self.property != NO_PANIC,
            &self.conclusion,
            self.expect,
            self.trace_steps,
        ) {
            let add = format!(".violated({:?}, {steps})", self.property);
            let reason =
                format!("the planted defect also violates this property: add `{add}` if that is intended");
            self.judgement = Judgement::Unmet(reason);
        }
        self
    }
}

#[derive(Serialize)]
struct Line<'a> {
    protocol: &'a str,
    check: &'a str,
    model: &'a str,
    scope: &'a str,
    property: &'a str,
    expect: &'a str,
    verdict: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    deviations: Option<u8>,
    triggers: u64,
    unique_states: u64,
    transitions: u64,
    depth: u32,
    trace_steps: Option<usize>,
    trace: Option<String>,
    bounds: &'a Map<String, Value>,
    cpu_seconds: f64,
    met: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<&'a str>,
}

fn judge(expect: Expect, conclusion: &Conclusion, steps: Option<usize>, may_be_cut: bool) -> Judgement {
    let unmet = |reason: String| Judgement::Unmet(reason);
    match (expect, conclusion) {
        (_, Conclusion::Vacuous) => unmet("vacuous: its trigger never fired".to_owned()),
        (_, Conclusion::Unsound { why }) => unmet(why.clone()),
        (_, Conclusion::Bounded { limit, .. }) if limit.starts_with(PANIC) => unmet(PANICKED.to_owned()),
        (_, Conclusion::Bounded { limit, .. }) if limit == INTERRUPTED => Judgement::Cut(limit.clone()),
        (Expect::Violated { .. }, Conclusion::Bounded { limit, .. }) if may_be_cut => {
            unmet(format!("not refuted before the search was cut ({limit})"))
        }
        (Expect::Reachable { .. }, Conclusion::Bounded { limit, .. }) if may_be_cut => {
            unmet(format!("not reached before the search was cut ({limit})"))
        }
        (_, Conclusion::Bounded { .. }) if may_be_cut => Judgement::Met,
        (_, Conclusion::Bounded { limit, .. }) => Judgement::Cut(limit.clone()),
        (Expect::Holds, Conclusion::Complete) => Judgement::Met,
        (Expect::Holds, Conclusion::Sampled { steps: 0, .. }) => unmet("no random step was taken".to_owned()),
        (Expect::Holds, Conclusion::Sampled { .. }) => Judgement::Met,
        (Expect::Violated { steps: want }, Conclusion::Violated)
        | (Expect::Reachable { steps: want }, Conclusion::Reached) => match (want, steps) {
            (Some(want), Some(got)) if want as usize != got => {
                unmet(format!("expected a shortest run of {}, found one of {got}", plural(want, "step")))
            }
            _ => Judgement::Met,
        },
        (Expect::Violated { .. }, Conclusion::Sampled { .. }) => {
            unmet("a refutation was expected, and none was found: more random runs may find one".to_owned())
        }
        (Expect::Violated { .. }, _) => unmet("a refutation was expected, and none was found".to_owned()),
        (Expect::Reachable { .. }, _) => unmet("expected to be reachable, but never reached".to_owned()),
        (Expect::Holds, _) => unmet("expected to hold, but does not".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cut() -> Conclusion {
        Conclusion::Bounded { limit: "10 states".to_owned(), frontier: 3 }
    }

    fn sampled(steps: u64) -> Conclusion {
        Conclusion::Sampled { seeds: 5, steps, faults: 0 }
    }

    #[test]
    fn an_expectation_is_met_only_by_the_matching_conclusion() {
        let broken = |steps| Expect::Violated { steps };
        let reachable = Expect::Reachable { steps: None };
        let met = |expect, conclusion, steps| judge(expect, &conclusion, steps, false) == Judgement::Met;
        assert!(met(Expect::Holds, Conclusion::Complete, None));
        assert!(met(Expect::Holds, sampled(9), None));
        assert!(met(broken(Some(6)), Conclusion::Violated, Some(6)));
        assert!(met(broken(None), Conclusion::Violated, Some(6)));
        assert!(met(reachable, Conclusion::Reached, Some(2)));

        assert!(!met(broken(Some(6)), Conclusion::Violated, Some(7)), "the length must match");
        assert!(!met(broken(None), Conclusion::Complete, None), "a defect that was missed");
        assert!(!met(Expect::Holds, Conclusion::Violated, Some(1)));
        assert!(!met(Expect::Holds, Conclusion::Vacuous, None), "an untriggered claim fails");
        assert!(!met(Expect::Holds, sampled(0), None), "no random step was taken");
        assert!(!met(reachable, Conclusion::Unreached, None));
    }

    #[test]
    fn a_cut_search_passes_only_if_it_may_be_cut() {
        let holds = |may_be_cut| judge(Expect::Holds, &cut(), None, may_be_cut);
        assert_eq!(holds(false), Judgement::Cut("10 states".to_owned()));
        assert_eq!(holds(true), Judgement::Met);
        let refuted = judge(Expect::Violated { steps: None }, &cut(), None, true);
        assert!(matches!(refuted, Judgement::Unmet(_)), "an expected violation must be found");
        let reached = judge(Expect::Reachable { steps: None }, &cut(), None, true);
        assert!(matches!(reached, Judgement::Unmet(_)), "an expected state must be reached");
    }
}
