//! The result of one property in one check, compared with the expected result: [`PropertyResult`].

use super::identity::{DEVIATIONS, Identity};
use crate::verdict::{Limit, error_in};
use quorate_spec::Gap;
use quorate_spec::words::plural;
use serde::Serialize;
use serde_json::{Map, Value};
use std::path::PathBuf;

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
    /// What must happen to the property in some run.
    pub(super) fn participle(self) -> &'static str {
        match self {
            Expect::Holds => "triggered",
            Expect::Violated { .. } => "refuted",
            Expect::Reachable { .. } => "reached",
        }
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
        limit: Limit,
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
    /// A limit has kept the check from a decision, as this says.
    Undecided(String),
}

impl Judgement {
    /// Why the expectation is not met, if it is not.
    pub fn reason(&self) -> Option<&str> {
        match self {
            Judgement::Met => None,
            Judgement::Unmet(reason) | Judgement::Undecided(reason) => Some(reason),
        }
    }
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
    /// The gaps that are the reason why it is not.
    pub gaps: Vec<Gap>,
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
            gaps: Vec::new(),
        }
    }

    /// The bound on deviations, if the property was triggered and holds, as expected, in every run within that bound.
    pub fn deviations(&self) -> Option<u8> {
        let Conclusion::Bounded { limit: Limit::Deviations(max), .. } = self.conclusion else { return None };
        let holds = self.expect == Expect::Holds && self.triggers > 0;
        (holds && self.bounds.contains_key(DEVIATIONS)).then_some(max)
    }

    /// Why the result is not the expected one, in one sentence.
    pub(super) fn failure(&self) -> Option<String> {
        let mut failure = self.judgement.reason()?.to_owned();
        if self.is_unexpected_violation() {
            failure = self.violation();
        }
        failure.extend(self.sentence.iter().map(|sentence| format!(": {sentence}")));
        Some(failure)
    }

    /// Says that the property is violated, and in how many steps.
    pub(super) fn violation(&self) -> String {
        match self.trace_steps {
            Some(steps) => format!("{} is violated in {}", self.property, plural(steps, "step")),
            None => format!("{} is violated", self.property),
        }
    }

    pub(crate) fn is_unexpected_violation(&self) -> bool {
        self.conclusion == Conclusion::Violated && self.expect == Expect::Holds
    }

    /// The result as one JSON object on one line.
    pub fn to_json(&self) -> String {
        let reason = self.judgement.reason();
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
            met: reason.is_none(),
            reason,
        };
        // Text, numbers and maps with text keys always serialise to JSON.
        serde_json::to_string(&line).expect("expected the result to serialise")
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
