//! `replay` and `trace`: commands for traces.

use super::lookup::{find, locate};
use super::names::suggestions;
use super::out::Out;
use super::paint::Paint;
use super::{Failure, fail};
use crate::check::live::TEST;
use crate::check::{LiveModel, TRACES};
use crate::escape::{abridged, visible};
use crate::registry::Registry;
use crate::trace::export::to_rust;
use crate::trace::{Listing, Origin, PlainRun, Row, Trace, excerpts, loop_heading, markdown};
use quorate_spec::words::plural;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Prints a trace step by step, with each step's changes and violated properties. Then replays the trace
/// against its model.
pub(super) fn replay(
    registry: &Registry,
    named: &str,
    traces: &Path,
    hide: &[String],
    out: &mut Out<'_>,
    paint: Paint,
) -> Result<u8, Failure> {
    let (path, trace) = find(Path::new(named), traces)?;
    known_variables(&trace, hide)?;
    trace.notices.iter().for_each(|notice| out.line(paint.warn(notice)));
    out.line(paint.strong(&abridged(&trace.description)));
    print_steps(&trace, hide, out, paint);
    let kind = trace.harness.as_ref().map(|harness| harness.check.kind.as_str());
    let model = match model_of(registry, &trace) {
        Ok(model) => model,
        Err(reason) if trace.harness.is_none() => {
            out.line(paint.warn(&format!("Printed but not replayed: {reason}.")));
            return Ok(0);
        }
        Err(_) if kind == Some(crate::linear::recorded::TRACE_KIND) => {
            out.line(paint.warn("Printed but not replayed: a recorded history has no model."));
            return Ok(0);
        }
        Err(_) if kind == Some(crate::validate::TRACE_KIND) => {
            out.line(paint.warn("Printed but not replayed: `validate` checks the recorded files again."));
            return Ok(0);
        }
        Err(_) if kind == Some(crate::world::timed::TRACE_KIND) => {
            out.line(paint.warn("Printed but not replayed: `check --seeds` repeats a timed run."));
            return Ok(0);
        }
        Err(_) if kind == Some(TEST) => {
            out.line(paint.warn(
                "Printed but not replayed: a test wrote this trace, and only that test has the model.",
            ));
            if let Some(command) = Origin::of(&trace).command {
                out.line(format!("To step through it: {command}"));
            }
            return Ok(0);
        }
        Err(reason) => return Err(fail(format!("{}: printed but not replayed: {reason}", path.display()))),
    };
    Ok(match model.verify(&trace) {
        Ok(verified) => {
            verified.notices.iter().for_each(|notice| out.line(paint.warn(notice)));
            let all = "every state, message and property value agrees with the model";
            out.line(paint.good(&format!("Replays: {all}.")));
            0
        }
        Err(divergence) if divergence.is_in_wording() => {
            out.line(paint.warn(&format!("This trace describes the run differently: {divergence}")));
            out.line(paint.good("Replays: every state and violation agrees with the model."));
            0
        }
        Err(divergence) => {
            out.line(paint.bad(&format!("DOES NOT REPLAY: {divergence}")));
            out.line("The code or the scope may have changed, or a test wrote this trace for a variant of the check.");
            1
        }
    })
}

/// Fails unless `trace` has all variables in `hide`.
fn known_variables(trace: &Trace, hide: &[String]) -> Result<(), Failure> {
    let known = trace.variables();
    if let Some(name) = hide.iter().find(|name| !known.contains(*name)) {
        return Err(fail(format!(
            "unknown variable {name}; {}",
            suggestions(name, known.iter().map(String::as_str))
        )));
    }
    Ok(())
}

fn print_plain_steps(trace: &Trace, hide: &[String], out: &mut Out<'_>, paint: Paint) {
    let run = PlainRun::of(trace, hide);
    for (index, step) in run.steps.iter().enumerate() {
        if let Some(heading) = loop_heading(trace, index) {
            out.line(painted(&Row::Heading(heading), paint));
        }
        out.line(painted(&Row::step(index, &run.title(step)), paint));
        for change in &step.changes {
            out.line(painted(&Row::detail(&change.to_string()), paint));
        }
    }
    for line in &run.ending {
        out.line(line);
    }
}

fn print_steps(trace: &Trace, hide: &[String], out: &mut Out<'_>, paint: Paint) {
    let Some(harness) = &trace.harness else {
        return print_plain_steps(trace, hide, out, paint);
    };
    let check = &harness.check;
    out.line(paint.faint(&format!("{} {} · {} · {}", check.protocol, check.model, check.kind, check.scope)));
    for row in (Listing { hide, ..Listing::WHOLE }).rows(trace) {
        out.line(painted(&row, paint));
    }
}

fn painted(row: &Row, paint: Paint) -> String {
    let line = row.to_string();
    match row {
        Row::Heading(_) => paint.strong(&line),
        Row::Step { violated, .. } => {
            let marks: String = violated.iter().map(|title| paint.bad(&format!("  ✗ {title}"))).collect();
            line + &marks
        }
        Row::Detail(_) => paint.faint(&line),
        Row::Note(_) => line,
    }
}

/// Verifies each trace file against its model. Returns the highest exit code among the files.
pub(super) fn verify(
    registry: &Registry,
    paths: &[PathBuf],
    out: &mut Out<'_>,
    paint: Paint,
) -> Result<u8, Failure> {
    let mut worst = 0;
    for path in paths {
        let name = path.display();
        let file = locate(path, Path::new(TRACES)).map_err(|Failure(problem)| problem);
        let loaded = file
            .and_then(|file| Trace::load(file.as_ref().unwrap_or(path)).map_err(|error| error.to_string()));
        let outcome = loaded.and_then(|trace| Ok((model_of(registry, &trace)?, trace)));
        let code = match outcome.map(|(model, trace)| model.verify(&trace)) {
            Ok(Ok(verified)) => {
                let steps = plural(verified.steps, "step");
                out.line(format!("{} {name}: {steps}; {}", paint.good("verified"), verified.description));
                verified.notices.iter().for_each(|notice| out.line(format!("  {notice}")));
                0
            }
            Ok(Err(divergence)) => {
                let replayed = plural(divergence.replayed, "step");
                out.line(format!(
                    "{} {name}: {divergence} ({replayed} replayed)",
                    paint.bad("does not replay")
                ));
                1
            }
            Err(problem) => {
                out.line(format!("{} {name}: {problem}", paint.bad("cannot be read")));
                2
            }
        };
        worst = worst.max(code);
    }
    Ok(worst)
}

/// Writes a trace in the format given by the file's extension.
pub(super) fn export(
    registry: &Registry,
    path: &Path,
    output: &Path,
    hide: &[String],
) -> Result<u8, Failure> {
    let (_, trace) = find(path, Path::new(TRACES))?;
    let extension = output.extension().and_then(|ending| ending.to_str());
    let text = match extension {
        Some("md") => known_variables(&trace, hide).map(|()| markdown(&trace, hide))?,
        _ if !hide.is_empty() => return Err(fail("--hide applies only to Markdown (.md)".to_owned())),
        Some("rs") => regression_test(registry, &trace)
            .map_err(|reason| fail(format!("{}: {reason}", path.display())))?,
        Some("html") => super::explore::page(registry, &trace),
        Some("json") => excerpts::for_writing(&trace).to_json(),
        _ => {
            let problem = "expected a file name that ends in .html, .rs, .md or .json";
            return Err(fail(format!("{}: {problem}", output.display())));
        }
    };
    let folder = output.parent().map_or(Ok(()), std::fs::create_dir_all);
    folder
        .and_then(|()| std::fs::write(output, text))
        .map_err(|error| fail(format!("{}: {error}", output.display())))?;

    if let Some(notice) = excerpts::notice(&trace).filter(|_| matches!(extension, Some("html" | "json"))) {
        eprintln!("{} {notice}", visible(&output.to_string_lossy()));
    }
    Ok(0)
}

/// The trace of a test needs no registered model, because its regression test takes the model from that test.
fn regression_test(registry: &Registry, trace: &Trace) -> Result<String, String> {
    let kind = trace.harness.as_ref().map(|harness| harness.check.kind.as_str());
    let source = match (model_of(registry, trace), kind) {
        (Ok(model), _) => model.to_rust(trace),
        _ if Origin::of(trace).test.is_some() => to_rust(trace, None),
        (_, Some(crate::world::timed::TRACE_KIND)) => {
            return Err("a timed run cannot be exported as a test; pass its plan to `timed_runs`".to_owned());
        }
        (_, Some(crate::validate::TRACE_KIND | crate::linear::recorded::TRACE_KIND)) => {
            return Err("a log or a history cannot be exported as a test; check its files again".to_owned());
        }
        (Err(reason), _) => return Err(reason),
    };
    source.map_err(|error| error.to_string())
}

/// Writes a shortened trace, without the steps that are not needed to reproduce its finding.
pub(super) fn minimise(
    registry: &Registry,
    path: &Path,
    output: &Path,
    states: u64,
    out: &mut Out<'_>,
) -> Result<u8, Failure> {
    let (_, trace) = find(path, Path::new(TRACES))?;
    let in_file = |reason: String| fail(format!("{}: {reason}", path.display()));
    let model = model_of(registry, &trace).map_err(in_file)?;
    let short = model
        .minimise(&trace, states)
        .map_err(|divergence| in_file(format!("does not replay: {divergence}")))?;
    short.save(output).map_err(|error| fail(error.to_string()))?;
    let steps = |trace: &Trace| trace.states.len() - 1;
    out.line(format!("Kept {} of {}: {}", steps(&short), plural(steps(&trace), "step"), short.description));
    Ok(0)
}

fn model_of<'a>(registry: &'a Registry, trace: &Trace) -> Result<&'a Arc<dyn LiveModel>, String> {
    let Some(harness) = &trace.harness else {
        return Err("this is a plain trace of another tool, so there is no model to replay it in".to_owned());
    };
    let about = &harness.check;
    registry.model_of(about).ok_or_else(|| {
        let all = || registry.models().map(|live| live.identity());
        let same_model = all().filter(|own| own.protocol == about.protocol && own.model == about.model);
        let scopes: Vec<&str> =
            same_model.filter(|own| own.kind == about.kind).map(|own| own.scope.as_str()).collect();
        let known = match scopes.is_empty() {
            true => suggestions(&about.model, all().map(|own| own.model.as_str())),
            false => format!("the scope is unknown: {}", suggestions(&about.scope, scopes)),
        };
        let known = Origin::of(trace).command.map_or(known, |command| format!("`{command}` has it"));
        format!(
            "no model {} ({} {}, scope {}) is registered; {known}",
            about.model, about.protocol, about.kind, about.scope
        )
    })
}
