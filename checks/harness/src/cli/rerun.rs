//! Runs one check for a command or a test, and replaces the files that the check wrote last time: the traces, the
//! results, and the list of failures that have no trace.

use crate::check::{Check, Context, Untraced};
use crate::judge::{Bound, Expect, Outcome, PropertyResult};
use crate::registry::LastRun;
use crate::trace::sorting::inserted;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// Runs `check` as the command `check` does: unlike [`Check::run`], this also removes the traces of its earlier runs.
/// The names of the files that it writes begin with `stem`.
pub fn run_check(check: &Check, context: &Context, stem: &str) -> Outcome {
    let earlier_results = withdraw_results(check, context);
    let mut outcome = run_unregistered(check, context, stem);

    if let Err(error) = list_untraced(context, stem, &outcome) {
        outcome
            .bounds
            .push(Bound::Note(format!("cannot write the list of failures without a trace: {error}")));
    }
    if let Some((mut results, traces)) = earlier_results.zip(context.traces.as_ref()) {
        results.add(check, &outcome);
        if let Err(error) = results.save(traces) {
            outcome.bounds.push(Bound::Note(format!("cannot store the results for the explorer: {error}")));
        }
    }
    outcome
}

/// The part of [`run_check`] that leaves the stored results alone. A test may run a variant of a registered check under
/// the same name, and must not replace its result.
pub(crate) fn run_unregistered(check: &Check, context: &Context, stem: &str) -> Outcome {
    let before = set_aside(check, context, stem);
    let mut outcome = match super::distributed::cluster() {
        Some(cluster) => cluster.run(check, context, stem),
        None => check.run(context, stem),
    };
    for (file, old) in before {
        // If the check was interrupted before it wrote a new trace, restore the old trace: its finding may
        // still be valid. I/O errors are ignored; the old file then keeps the suffix `.before`, and the
        // explorer skips it.
        let stays = context.is_interrupted() && !file.exists();
        drop(if stays { std::fs::rename(&old, &file) } else { std::fs::remove_file(&old) });
    }
    if outcome.results.is_empty() {
        let silent =
            PropertyResult::new(check.identity(), "results", "the check reports a result", Expect::Holds);
        outcome.results.push(silent);
    }
    outcome
}

/// Marks the check as not run, so that a killed run leaves no earlier pass behind. Returns the results to add to: a run
/// of one property keeps those of the others.
fn withdraw_results(check: &Check, context: &Context) -> Option<LastRun> {
    let traces = context.traces.as_ref()?;
    let kept = context.property.is_some().then(|| LastRun::load(check, traces));

    let not_run = LastRun::of(check, None);
    // An error occurs again when the results are saved, and is reported there.
    drop(not_run.save(traces));
    Some(kept.unwrap_or(not_run))
}

/// Renames the traces that this run may overwrite. Returns pairs of the original and the temporary path.
fn set_aside(check: &Check, context: &Context, stem: &str) -> Vec<(PathBuf, PathBuf)> {
    // Include all claims of the model: a violated claim gets a trace even if it is not among the check's listed
    // properties.
    let claims = check.live().map(|live| live.claims()).unwrap_or_default();
    let claims = claims.iter().map(|claim| claim.id.as_str());
    let ids: BTreeSet<&str> = inserted(check.properties().iter().map(|own| own.id.as_str()).chain(claims));
    let wanted = ids.into_iter().filter(|id| context.wants(id));
    let files = wanted.chain(["no-panic"]).filter_map(|id| context.trace_file(stem, id));
    let aside = |file: PathBuf| {
        let old = file.with_extension("before");
        std::fs::rename(&file, &old).ok().map(|()| (file, old))
    };
    files.filter_map(aside).collect()
}

/// Updates the list of failures without a trace. Entries for properties that this run did not select are kept.
fn list_untraced(context: &Context, stem: &str, outcome: &Outcome) -> std::io::Result<()> {
    let Some(file) = context.untraced_file(stem) else { return Ok(()) };
    // If the existing list cannot be read, start with an empty one.
    let mut failures = Untraced::load(&file).unwrap_or_default();
    failures.retain(|failure| !context.wants(&failure.property));
    failures.extend(outcome.results.iter().filter_map(Untraced::of));
    Untraced::save(&file, &failures)
}
