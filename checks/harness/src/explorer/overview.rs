//! The endpoints behind "what is verified": every check with its last results, and the source of each property.
//!
//! They list no traces, so their cost does not depend on the number of traces.

use super::drive;
use super::site::HttpResponse;
use crate::registry::{LastRun, Measurement, Registry};
use crate::trace::sorting::inserted;
use crate::trace::{EXCERPTS, Harness, SOURCES, STEP_FILES, Trace};
use crate::user_code::source;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::Path;

/// Lists the protocols and their checks.
pub(super) fn overview(registry: &Registry, traces: &Path) -> HttpResponse {
    let protocols = registry.protocols().iter().map(|own| json!({ "name": own.name, "says": own.says }));
    let mutants = registry.recorded().iter().map(|mutant| {
        json!({
            "id": mutant.id, "what": mutant.what, "scope": mutant.scope,
            "property": mutant.property, "rule": mutant.rule,
        })
    });

    HttpResponse::value(&json!({
        "program": registry.program(),
        "test_command": registry.test_command,
        "omitted": registry.omitted(),
        "protocols": protocols.collect::<Value>(),
        "summaries": registry.summaries(),
        "matrix": registry.matrix,
        "checks": checks(registry, traces),
        "measurements": Measurement::load_all(traces),
        "explorable": registry.models().map(|live| live.identity().full_name()).collect::<Value>(),
        "mutants": mutants.collect::<Value>(),
    }))
}

/// The checks of this program, followed by those that only other programs have run.
fn checks(registry: &Registry, traces: &Path) -> Vec<LastRun> {
    let mut stored: BTreeMap<String, LastRun> =
        inserted(LastRun::load_all(traces).into_iter().map(|run| (run.name.clone(), run)));

    let mut checks = Vec::new();
    for check in registry.checks() {
        checks.push(LastRun::of(check, stored.remove(&check.identity().full_name())));
    }
    checks.extend(stored.into_values());
    checks
}

/// Responds with the Rust file that defines a property of a check or a benchmark, or that a cell of the matrix names.
/// A request cannot name a file itself.
pub(super) fn source(registry: &Registry, traces: &Path, check: &str, property: &str) -> HttpResponse {
    let place = place(registry, traces, check, property).unwrap_or_default();
    file_at(&place).unwrap_or_else(|| {
        HttpResponse::missing(format!("The source of {property} in {check} is not known here."))
    })
}

/// Responds with a Rust file that a trace names. `name` is an index among its sources, or the place of an excerpt
/// or of a file of its steps.
pub(super) fn source_in(trace: &Trace, name: &str) -> HttpResponse {
    let place = trace.harness.as_ref().and_then(|harness| match name.parse::<usize>() {
        Ok(index) => harness.extra.get(SOURCES)?[index]["place"].as_str(),
        Err(_) => has_place(harness, name).then_some(name),
    });
    place
        .and_then(file_at)
        .unwrap_or_else(|| HttpResponse::missing(format!("This trace has no source {name}.")))
}

fn has_place(harness: &Harness, place: &str) -> bool {
    let has_excerpt = harness.extra.get(EXCERPTS).is_some_and(|excerpts| excerpts.get(place).is_some());
    let mut step_files = harness.extra.get(STEP_FILES).and_then(Value::as_array).into_iter().flatten();
    has_excerpt || step_files.any(|file| file["place"] == place)
}

/// The response for `FILE.rs:LINE`; `None` for any other text.
fn file_at(place: &str) -> Option<HttpResponse> {
    let (file, line) = source::split(place)?;
    Some(match source::read(file) {
        Some(text) => HttpResponse::value(&json!({ "file": file, "line": line, "text": text })),
        None => HttpResponse::missing(format!("To see {place}, start the explorer in its workspace.")),
    })
}

fn place(registry: &Registry, traces: &Path, check: &str, property: &str) -> Option<String> {
    if let Some(file) = registry.file_of_cell(check, property) {
        return Some(format!("{file}:1"));
    }

    if let Some(live) = drive::named(registry, check) {
        return live.claims().into_iter().find(|claim| claim.id == property).map(|claim| claim.place);
    }

    if let Some(stored) = LastRun::load_all(traces).into_iter().find(|run| run.name == check) {
        return stored.place(property).map(str::to_owned);
    }

    Measurement::load_all(traces).into_iter().find(|own| own.name == check).map(|own| own.place)
}
