//! What the process of one model does.

use crate::models::Published;
use crate::process::Outcome;
use quorate::engine::{self, Ended, Finding, Limits, Options, Stop};
use quorate::prelude::Model;
use quorate::verdict::Verdict;
use quorate_tla::{State, Tla, step};
use std::env;
use std::panic::catch_unwind;
use std::process::Command;

const MAPPED_STEPS: u64 = 20;

fn command(role: &str, model: &Published) -> Command {
    let mut command = Command::new(env::current_exe().unwrap());
    command.args(["child", role]).arg(&model.module).arg(&model.config);
    command
}

pub(crate) fn search(model: &Published, seconds: f64, threads: usize) -> Command {
    let mut command = command("search", model);
    command.args([seconds.to_string(), threads.to_string()]);
    command
}

pub(crate) fn mapped(model: &Published) -> Command {
    command("mapped", model)
}

/// Returns whether this process is a child.
pub(crate) fn run_if_asked() -> bool {
    let arguments = Vec::from_iter(env::args());
    let ["child", role, module, config, limits @ ..] =
        &Vec::from_iter(arguments[1..].iter().map(String::as_str))[..]
    else {
        return false;
    };

    let outcome = catch_unwind(|| {
        let spec = Tla::open_with(module, config).unwrap_or_else(|error| panic!("{error}"));
        match (*role, limits) {
            ("search", [seconds, threads]) => {
                run_search(&spec, seconds.parse().unwrap(), threads.parse().unwrap())
            }
            _ => run_mapped(&spec),
        }
    });
    let mut outcome = outcome.unwrap_or_else(|panic| Outcome::Error(*panic.downcast().unwrap_or_default()));
    if let Outcome::Error(message) = &mut outcome {
        *message = message.chars().take(400).collect();
        if message.contains("expected SPECIFICATION") {
            outcome = Outcome::NoBehaviour;
        }
    }
    println!("{}", serde_json::to_string(&outcome).unwrap());
    true
}

fn run_search(spec: &Tla, seconds: f64, threads: usize) -> Outcome {
    let limits = Limits { seconds: Some(seconds), ..Limits::default() };
    let report =
        engine::search(spec, &Options { threads, limits, stop: Stop::FirstViolation, ..Options::single() });
    let is_bounded = |finding: &Finding<Tla>| matches!(finding.verdict, Verdict::Bounded { .. });
    match &report.ended {
        Ended::Panicked { message, .. } => Outcome::Error(message.clone()),
        _ if report.findings.iter().any(|finding| finding.verdict.run().is_some()) => Outcome::Violated,
        Ended::Bounded { .. } => Outcome::Cut,
        _ if report.remarks.gaps().next().is_some() || report.findings.iter().any(is_bounded) => {
            Outcome::Undecided(report.failures().join("; "))
        }
        _ => Outcome::Passed(report.unique_states),
    }
}

/// Follows a run of the specification as code would, by formulas that give each variable its next value.
fn run_mapped(spec: &Tla) -> Outcome {
    let mut state = spec.init_states().remove(0);
    let mapped = spec.mapped().starting_in(pinned(&state, ""));
    let mut candidates = mapped.init_states().remove(0);

    for step in 0..MAPPED_STEPS {
        let mut successors = spec.next_states(&state);
        if successors.is_empty() {
            return Outcome::Passed(step);
        }
        state = successors.swap_remove(step as usize % successors.len());
        candidates = mapped
            .next_state(&candidates, step!("{}", pinned(&state, "'")))
            .expect("expected a step of Next");
    }
    Outcome::Passed(MAPPED_STEPS)
}

fn pinned(state: &State, prime: &str) -> String {
    let variables = quorate::trace::to_itf(state).unwrap();
    let conjuncts =
        variables.as_object().unwrap().keys().map(|name| format!("{name}{prime} = {}", state.value(name)));
    Vec::from_iter(conjuncts).join(r" /\ ")
}
