//! The shared `main` of the programs that `quorate-ci mutants` runs. Each searches one scope and prints the
//! result as one line of JSON.

pub mod claims;
mod registered;

use quorate::engine::{Ended, Limits, Options, Report, Stop, search};
use quorate::refine::{Mapping, Mismatch, Refinement};
use quorate::verdict::{Run, Verdict};
use quorate_spec::{Claim, Claims, Shape, Spec, Truth};
use serde_json::{Value, json};
use stateright::Model;
use std::{env, fmt::Debug, hash::Hash, process::ExitCode};

/// A scope that can be searched: its name, and a function that returns its bounds as text and its model.
pub type Entry<M> = (&'static str, fn() -> (String, M));

/// Searches the scope named on the command line until the first violation, and prints the result. With `--trace` it also
/// prints the shortest counterexample to standard error.
pub fn main<M>(scopes: &[Entry<M>]) -> ExitCode
where
    M: Spec + Sync,
    M::State: Clone + Debug + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    run(scopes, Stop::FirstViolation, |_, _| Vec::new())
}

/// Like [`main`], for a refinement. If `refines` is violated, the result also lists the model's claims that
/// the violating step breaks.
pub fn refinement<R: Mapping>(scopes: &[Entry<Refinement<R>>], stop: Stop) -> ExitCode
where
    <R::Concrete as Model>::State: Clone + Debug + Hash + Eq + Send + Sync + 'static,
    <R::Concrete as Model>::Action: Clone + Debug + Send + Sync + 'static,
{
    run(scopes, stop, broken_by_the_last_step)
}

/// The ids of the model's claims that the last step of `run` violates. The step and the states before and
/// after it are first mapped to the model.
fn broken_by_the_last_step<R: Mapping>(model: &Refinement<R>, run: &Run<Refinement<R>>) -> Vec<&'static str> {
    let states: Vec<_> = run.states().collect();
    let ([.., before, after], Some(event)) = (&states[..], run.actions().last()) else { return Vec::new() };
    let action = match model.explain(before, event, after) {
        Some(Mismatch::Refused { taken, action, .. }) if taken.is_empty() => Some(action),
        Some(Mismatch::Differs { mut taken, .. }) if taken.len() == 1 => taken.pop(),
        // One step of the code maps to several model actions. Step claims cannot be evaluated then, because
        // the intermediate states are unknown.
        _ => None,
    };
    let (specification, mut claims) = (model.mapping().specification(), Claims::default());
    specification.claims(&mut claims);
    let (before, after) = (model.abstraction(before), model.abstraction(after));
    let is_broken = |claim: &&Claim<R::Abstract>| {
        let truth = match (claim.shape(), &action) {
            (Shape::Always(_), _) => claim.at_state(specification, &after),
            (Shape::AlwaysStep(_), Some(action)) => claim.over_step(specification, &before, action, &after),
            _ => Truth::Silent,
        };
        truth == Truth::Broken
    };
    claims.as_slice().iter().filter(is_broken).map(Claim::id).collect()
}

/// Runs the search and prints its result. If `refines` is violated, `also` lists the other violated claims.
fn run<M>(scopes: &[Entry<M>], stop: Stop, also: fn(&M, &Run<M>) -> Vec<&'static str>) -> ExitCode
where
    M: Spec + Sync,
    M::State: Clone + Debug + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    let arguments: Vec<String> = env::args().skip(1).collect();
    let named = arguments.iter().find(|argument| !argument.starts_with("--"));
    let Some((_, make)) = scopes.iter().find(|(name, _)| Some(*name) == named.map(String::as_str)) else {
        let names: Vec<&str> = scopes.iter().map(|(name, _)| *name).collect();
        eprintln!("expected the name of a scope, one of: {}", names.join(", "));
        return ExitCode::FAILURE;
    };
    let (bounds, model) = make();
    let limits = Limits { seconds: Some(SECONDS), bytes: Some(BYTES), ..Limits::default() };
    let options = Options { stop, limits, ..Options::default() };
    let report = search(&model, &options);
    if arguments.iter().any(|argument| argument == "--trace") {
        trace(&report);
    }
    let mut violated = Vec::new();
    if let Some(run) = report.finding("refines").and_then(|finding| finding.verdict.run()) {
        violated
            .extend(also(&model, run).into_iter().map(|id| json!({ "property": id, "steps": run.len() })));
    }
    println!("{}", summary(&bounds, &report, violated));
    ExitCode::SUCCESS
}

/// The time limit of a search; `BYTES` is its memory limit. A scope that comes near either is too large.
const SECONDS: f64 = 400.0;
const BYTES: u64 = 4 << 30;

fn summary<M: Spec>(bounds: &str, report: &Report<M>, mut violated: Vec<Value>) -> Value {
    let mut vacuous: Vec<&str> = Vec::new();
    for finding in &report.findings {
        match &finding.verdict {
            Verdict::Violated(run) => {
                let one = json!({ "property": finding.claim.id(), "steps": run.len() });
                violated.retain(|other| *other != one);
                violated.push(one);
            }
            Verdict::Vacuous | Verdict::Unreached => vacuous.push(finding.claim.id()),
            _ => {}
        }
    }
    let ended = match &report.ended {
        Ended::Complete => "complete".to_owned(),
        Ended::Stopped => "stopped".to_owned(),
        Ended::Empty => "empty".to_owned(),
        Ended::Bounded { limit, .. } => format!("cut at {limit}"),
        Ended::Panicked { message, run, during } => {
            let steps = run.len() + usize::from(during.is_some());
            violated.push(json!({ "property": "no-panic", "steps": steps }));
            format!("panicked: {message}")
        }
    };
    json!({
        "bounds": bounds,
        "ended": ended,
        "violated": violated,
        "vacuous": vacuous,

        "states": report.unique_states,
        "levels": report.depth,
        "seconds": report.wall_seconds,
    })
}

fn trace<M: Spec>(report: &Report<M>)
where
    M::Action: Debug,
{
    for finding in &report.findings {
        if let Verdict::Violated(run) = &finding.verdict {
            eprintln!("{}: {}", finding.claim.id(), finding.claim.text());
            run.actions().enumerate().for_each(|(at, action)| eprintln!("{:>4}  {action:?}", at + 1));
        }
    }
    if let Ended::Panicked { run, during, .. } = &report.ended {
        run.actions().chain(during).enumerate().for_each(|(at, step)| eprintln!("{:>4}  {step:?}", at + 1));
    }
}
