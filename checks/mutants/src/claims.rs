//! The shared `main` of the programs that `quorate-ci claims` runs. Each has the registered checks of one protocol.

use crate::registered;
use quorate::check::{Check, Context};
use quorate::engine::Limits;
use quorate::judge::{Conclusion, Identity};
use quorate::registry::Registry;
use quorate_allocator as _;
use std::{env, process::ExitCode};

/// With the arguments `falsify STEPS STATES CHECK=PROPERTY…`, prints those of the last arguments that are violated. It takes
/// `STEPS` random steps in each check, and searches up to `STATES` states. With `KIND/MODEL/SCOPE`, it runs that check for
/// `quorate-ci mutants`. Other arguments are those of `quorate`.
pub fn main(program: &'static str, register: fn(&mut Registry)) -> ExitCode {
    let mut registry = Registry::new(program, "Runs checks on the mutant that QUORATE_MUTANT names");
    register(&mut registry);
    let arguments: Vec<String> = env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    if let [name, flags @ ..] = &arguments[..]
        && let Some(check) = registered::find(&registry, name)
    {
        registered::search(check, flags);
        return ExitCode::SUCCESS;
    }

    let ["falsify", steps, states, claims @ ..] = &arguments[..] else { return quorate::cli::main(registry) };
    let (Ok(steps), Ok(states)) = (steps.parse(), states.parse()) else {
        eprintln!("expected numbers of steps and states, got {steps} and {states}");
        return ExitCode::FAILURE;
    };
    // A mutant may panic thousands of times.
    std::panic::set_hook(Box::new(|_| ()));
    for check in registry.checks() {
        let Identity { protocol, kind, model, scope, .. } = check.identity();
        let prefix = format!("{protocol}/{kind}/{model}/{scope}=");
        let ids: Vec<&str> = claims.iter().filter_map(|claim| claim.strip_prefix(&prefix)).collect();
        if !ids.is_empty() {
            violated(check, &ids, steps, states).iter().for_each(|id| println!("{prefix}{id}"));
        }
    }
    ExitCode::SUCCESS
}

fn violated(check: &Check, ids: &[&str], steps: u64, states: u64) -> Vec<String> {
    let mut violated = check.live().map(|model| model.falsify(ids, steps)).unwrap_or_default();
    if states > 0 && violated.len() < ids.len() {
        let limits = Limits { states: Some(states), ..Limits::default() };
        let results =
            check.run(&Context { threads: 1, traces: None, limits, ..Context::default() }, "").results;
        let broken = results.into_iter().filter(|result| result.conclusion == Conclusion::Violated);
        violated.extend(broken.map(|result| result.property).filter(|id| ids.contains(&id.as_str())));
    }
    violated
}
