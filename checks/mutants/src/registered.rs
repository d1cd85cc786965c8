//! Runs a registered check as the search that a mutant's header names.

use crate::{BYTES, SECONDS};
use quorate::check::{Check, Context};
use quorate::engine::Limits;
use quorate::judge::{Conclusion, Identity};
use quorate::registry::Registry;
use serde_json::json;

/// The check called `KIND/MODEL/SCOPE`.
pub(crate) fn find<'a>(registry: &'a Registry, name: &str) -> Option<&'a Check> {
    registry.checks().iter().find(|check| {
        let Identity { kind, model, scope, .. } = check.identity();
        name == format!("{kind}/{model}/{scope}")
    })
}

/// Prints the result as one line of JSON. `--trace` saves the counterexamples. `--depth=N` limits the search, which would
/// otherwise continue after a violation, through states that a mutant may make endless.
pub(crate) fn search(check: &Check, flags: &[&str]) {
    let depth = flags.iter().find_map(|flag| flag.strip_prefix("--depth=")?.parse().ok());
    let limits = Limits { depth, seconds: Some(SECONDS), bytes: Some(BYTES), ..Limits::default() };
    let mut context = Context { limits, ..Context::default() };
    if !flags.contains(&"--trace") {
        context.traces = None;
    }

    let results = check.run(&context, "mutant").results;
    let mut ended = "complete".to_owned();
    let mut violated = Vec::new();
    let mut vacuous = Vec::new();
    for result in &results {
        match &result.conclusion {
            Conclusion::Complete | Conclusion::Reached => {}
            Conclusion::Unreached | Conclusion::Vacuous => vacuous.push(&result.property),
            Conclusion::Violated => {
                let steps = result.trace_steps.unwrap_or_default();
                violated.push(json!({ "property": result.property, "steps": steps }));
                if let Some(file) = &result.trace {
                    eprintln!("{}: quorate explore {}", result.property, file.display());
                }
            }
            other => ended = format!("{other:?}"),
        }
    }

    let summary = json!({
        "bounds": check.identity().says,
        "ended": ended,
        "violated": violated,
        "vacuous": vacuous,
        "states": results.iter().map(|result| result.unique_states).max(),
    });
    println!("{summary}");
}
