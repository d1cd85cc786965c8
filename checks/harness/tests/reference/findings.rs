//! What the harness finds in a drawn case, in the terms of the simulator.

use super::case::{Case, View};
use super::subject::{Label, Subject, extended, plain, translated, view};
use quorate::check::{Check, Context, Sampling};
use quorate::engine::{Limits, Options, search, search_symmetric, search_within_deviations};
use quorate::judge::Conclusion;
use quorate::spec::{Claims, Spec};
use quorate::trace::{Form, Trace, replay};
use quorate::verdict::{Run, Verdict};
use std::collections::{BTreeMap, HashSet};

#[derive(Clone, Copy)]
pub(super) enum Method {
    Search { depth: Option<u32>, is_symmetric: bool },
    Deviations { depth: Option<u32>, max: u8 },
    RandomRuns { steps: usize },
}

#[derive(Debug)]
pub(super) struct Counterexample {
    pub(super) init: View,
    pub(super) steps: Vec<(Label, View)>,
}

/// The verdict of a claim on which the search has given up, because it could not confirm a run with merged messages.
pub(super) const UNCONFIRMED: &str = "unconfirmed";

#[derive(Default)]
pub(super) struct Findings {
    pub(super) verdicts: BTreeMap<&'static str, &'static str>,
    pub(super) runs: BTreeMap<&'static str, Counterexample>,
    pub(super) visited: HashSet<View>,
    pub(super) is_complete: bool,
    pub(super) summary: String,
}

impl Findings {
    pub(super) fn of(case: &Case, method: Method) -> Findings {
        let is_random = matches!(method, Method::RandomRuns { .. });
        match (case.is_extended(), is_random) {
            (false, false) => examine(&plain(case), method),
            (false, true) => examine(&plain(case).forgetting(), method),
            (true, false) => examine(&extended(case), method),
            (true, true) => examine(&extended(case).forgetting(), method),
        }
    }

    pub(super) fn length(&self, id: &str) -> Option<usize> {
        self.runs.get(id).map(|run| run.steps.len())
    }
}

impl Counterexample {
    pub(super) fn of(run: &Run<Subject>) -> Self {
        let steps = run.steps.iter().map(|(event, world)| (translated(event), view(world))).collect();
        Counterexample { init: view(&run.init), steps }
    }
}

fn examine(model: &Subject, method: Method) -> Findings {
    let mut findings = Findings::default();
    match method {
        Method::RandomRuns { steps } => return sampled(model, steps),
        Method::Search { depth, .. } | Method::Deviations { depth, .. } => {
            let options = Options { limits: Limits { depth, ..Limits::default() }, ..Options::single() };
            let report = match method {
                Method::Search { is_symmetric: true, .. } => {
                    search_symmetric(model, &Subject::symmetry(), &options)
                }
                Method::Deviations { max, .. } => search_within_deviations(model, max, &options),
                _ => search(model, &options),
            };
            findings.is_complete = report.ended.is_complete();
            findings.summary = report.outcome().lines().join("; ");

            for finding in &report.findings {
                let verdict = match &finding.verdict {
                    Verdict::Bounded { limit, .. } if limit.to_string().contains("merged") => UNCONFIRMED,
                    verdict => verdict.word(),
                };
                findings.verdicts.insert(finding.claim.id(), verdict);
                if let Some(run) = finding.verdict.run() {
                    findings.runs.insert(finding.claim.id(), Counterexample::of(run));
                }
            }
        }
    }
    Findings { visited: model.config.visited.lock().unwrap().clone(), ..findings }
}

/// Makes the same four runs for each claim. A check prefers the violation that it expects, and reports it as a trace.
fn sampled(model: &Subject, steps: usize) -> Findings {
    let folder = tempfile::tempdir().unwrap();
    let context = Context { traces: Some(folder.path().to_owned()), threads: 1, ..Context::default() };
    let counterexample = |id| {
        let runs = Sampling::new("drawn", "case", model.clone(), Form::debug()).seeds(0..4).steps(steps);
        let runs = runs.tally(|model, _| {
            model.config.sampled.lock().unwrap().clone_from(&model.config.visited.lock().unwrap());
            Vec::new()
        });
        let mut results = Check::from(runs.violated(id)).run(&context, "case").results;

        let result =
            results.pop_if(|result| result.property == id && result.conclusion == Conclusion::Violated)?;
        let trace = Trace::load(&result.trace.expect("expected a violation to have a trace")).unwrap();
        Some(Counterexample::of(&replay(model, &Form::debug(), &trace).unwrap()))
    };

    assert!(counterexample("visited").is_none());
    let visited = model.config.sampled.lock().unwrap().clone();

    let mut claims = Claims::default();
    model.claims(&mut claims);
    let runs = claims.as_slice().iter().filter_map(|claim| Some((claim.id(), counterexample(claim.id())?)));
    Findings { runs: runs.collect(), visited, ..Findings::default() }
}
