//! Puts the outcome of a check in the terms of TLA+, and adds the steps of each run that has failed.
//!
//! The library can stop a check only by a panic, and can fail it after the search only by a remark. The harness lists
//! these under properties of its own.

use quorate::judge::{Conclusion, Judgement, Outcome, PropertyResult};
use quorate::prelude::*;
use quorate::trace::{Trace, replay};
use quorate::verdict::{Limit, NO_VERDICT, error_in};
use quorate_tla::Tla;

pub(crate) fn rewritten(mut outcome: Outcome, spec: &Tla) -> Outcome {
    let mut runs = Vec::new();
    let mut has_error = false;
    for result in &mut outcome.results {
        let trace = result.trace.as_ref().and_then(|path| Trace::load(path).ok());
        if let Some(error) = error_of(result, trace.as_ref()) {
            restate_error(result, &error);
            has_error = true;
        }
        restate_postcondition(result);

        if let Some(trace) = trace.filter(|_| result.judgement != Judgement::Met) {
            runs.push(format!("The run for {}:", result.property));
            runs.extend(steps(&trace, spec));
        }
    }

    if has_error {
        // Recording the trace has met the same error again.
        outcome.advice.clear();
        outcome
            .results
            .retain(|result| !matches!(result.conclusion, Conclusion::Bounded { limit: Limit::Panic, .. }));
    }
    outcome.case.splice(0..0, runs);
    outcome
}

fn error_of(result: &PropertyResult, trace: Option<&Trace>) -> Option<String> {
    let panic = trace.and_then(|trace| trace.harness.as_ref()?.check.panic.as_ref());
    let messages = [panic.map(String::as_str), result.judgement.reason(), result.sentence.as_deref()];
    messages.into_iter().flatten().find_map(error_in).map(str::to_owned)
}

fn restate_error(result: &mut PropertyResult, error: &str) {
    // The steps show the state.
    let error = error
        .rsplit_once(". The state is ")
        .filter(|_| result.trace.is_some())
        .map_or(error, |parts| parts.0);
    result.sentence = None;

    // The first line of a reason stands in the table and in the summary, and the others below the result.
    if error.starts_with("an assertion is false") {
        result.property = "Assert".to_owned();
        result.judgement = Judgement::Unmet(format!("expected to hold, but does not\n{error}"));
    } else {
        result.property = "no-error".to_owned();
        result.conclusion = Conclusion::Unsound { why: error.to_owned() };
        result.judgement = Judgement::Unmet(format!("an {NO_VERDICT}\n{error}"));
    }

    if let Some(path) = &mut result.trace {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let renamed = path.with_file_name(name.replace("no-panic.", &format!("{}.", result.property)));
        if std::fs::rename(&path, &renamed).is_ok() {
            *path = renamed;
        }
    }
}

fn restate_postcondition(result: &mut PropertyResult) {
    if let Judgement::Unmet(reason) = &result.judgement
        && let Some((name, why)) =
            reason.strip_prefix("POSTCONDITION ").and_then(|rest| rest.split_once(" is false: "))
    {
        result.property = name.to_owned();
        result.conclusion = Conclusion::Violated;
        result.judgement =
            Judgement::Unmet(format!("VIOLATED after the search\nPOSTCONDITION {name} is false: {why}"));
    }
}

fn steps(trace: &Trace, spec: &Tla) -> Vec<String> {
    let run = match replay(spec, &Form::debug(), trace) {
        Ok(run) => run,
        Err(divergence) => return vec![format!("it does not replay: {divergence}")],
    };

    let mut lines = Vec::new();
    let states = Vec::from_iter(run.states());
    for (index, shown) in spec.show_run(&states).into_iter().enumerate() {
        let title = index.checked_sub(1).map_or("the initial state".to_owned(), |before| {
            let (action, _) = &run.steps[before];
            format!("{action:?}, at {}", spec.hooks().place(states[before], action).unwrap_or_default())
        });
        lines.push(format!("{index:>4}  {title}"));
        lines.extend(shown.iter().map(|line| format!("        {line}")));
    }

    match trace.loop_start {
        Some(start) if start == run.len() => lines.push("      and it stays there forever".to_owned()),
        Some(start) => lines.push(format!("      and again from step {}, forever", start + 1)),
        None => {}
    }
    lines
}
