//! `defects`: a table that shows which checks detect each known defect, and which do not.

use super::args::DefectsArgs;
use super::out::Out;
use super::paint::Paint;
use super::text::Totals;
use super::{Failure, fail, schedule};
use crate::check::{Check, Context};
use crate::judge::{Conclusion, Expect, PropertyResult};
use crate::registry::{Recorded, Registry};
use crate::trace::sorting::SharedSort;
use serde::Serialize;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, atomic::AtomicBool};

/// The name of the column for models that violate a property even without a planted defect.
const AS_WRITTEN: &str = "as written";

/// The column for mutants: defects patched into source code and checked in separate runs.
const SOURCE: &str = "source";

/// The table: one row per defect, one column ("layer") per model in which defects are planted.
#[derive(Serialize)]
struct Matrix {
    title: String,
    says: String,
    /// The columns, in registration order.
    layers: Vec<String>,
    defects: Vec<Defect>,
}

/// One row of the table: a defect, with its results in every column.
#[derive(Serialize)]
struct Defect {
    id: String,
    what: String,
    /// The check results for this defect, keyed by column name.
    found: BTreeMap<String, Vec<Found>>,
}

/// The result of one check for one defect.
#[derive(Serialize)]
struct Found {
    /// `caught` or `missed`; or `escapes` if the check is not expected to detect the defect.
    verdict: &'static str,
    /// The violated properties, shortest counterexample first. If no property is violated, lists the properties
    /// that hold.
    properties: Vec<String>,
    scope: String,
    /// The bounds of the scope. Set only for mutants, whose checks are not part of this run.
    #[serde(skip_serializing_if = "Option::is_none")]
    bounds: Option<String>,
    /// The length of the shortest counterexample.
    #[serde(skip_serializing_if = "Option::is_none")]
    steps: Option<usize>,
    /// The file name of the shortest counterexample's trace.
    #[serde(skip_serializing_if = "Option::is_none")]
    file: Option<String>,
}

/// The path of `defects.json`, which is next to the traces folder.
pub(super) fn file(traces: &Path) -> PathBuf {
    traces.with_file_name("defects.json")
}

/// Runs every check that has a known defect, then prints the table of defects and writes it to a file.
pub(super) fn defects(
    registry: &Registry,
    args: &DefectsArgs,
    interrupt: Arc<AtomicBool>,
    out: &mut Out<'_>,
    paint: Paint,
) -> Result<u8, Failure> {
    let context = Context {
        traces: Some(args.traces.clone()),
        program: registry.program().to_owned(),
        interrupt: Some(interrupt),
        ..Context::default()
    };
    std::fs::create_dir_all(&args.traces).map_err(|error| {
        fail(format!("cannot create the traces folder {}: {error}", args.traces.display()))
    })?;
    let about_a_defect = |check: &&Check| !check.is_deep() && is_about_a_defect(check);
    let checks: Vec<&Check> = registry.checks().iter().filter(about_a_defect).collect();
    let mut results = Vec::new();
    let not_run = schedule::run(registry, &checks, &context, |_, outcome| {
        results.extend(outcome.results);
        Ok(())
    })?;
    // An interrupted check would wrongly appear to have missed its defect.
    if not_run > 0 || context.is_interrupted() {
        out.line("Interrupted: the table of defects was not updated.");
        return Ok(3);
    }
    let matrix = matrix(registry, &results);
    if matrix.defects.is_empty() {
        return Err(fail("there are no known defects: no registered check expects a violation".to_owned()));
    }
    print(&matrix, out, paint);
    let file = file(&args.traces);
    write(&matrix, &file)?;
    out.line(format!("Wrote {}; view it with `{} explore`.", file.display(), registry.program()));
    Ok(Totals { results, ..Totals::default() }.exit_code())
}

/// Writes the table of defects next to the traces folder. Called after all checks have run.
///
/// # Errors
/// If the file cannot be written.
pub(super) fn save(registry: &Registry, results: &[PropertyResult], traces: &Path) -> Result<(), Failure> {
    let matrix = matrix(registry, results);
    if matrix.defects.is_empty() { Ok(()) } else { write(&matrix, &file(traces)) }
}

fn write(matrix: &Matrix, file: &Path) -> Result<(), Failure> {
    // Text and numbers always serialise to JSON.
    let text = serde_json::to_string_pretty(matrix).expect("expected the defect table to serialise");
    std::fs::write(file, text).map_err(|error| fail(format!("{}: {error}", file.display())))
}

fn is_about_a_defect(check: &Check) -> bool {
    let expected = |property: &crate::check::Property| matches!(property.expect, Expect::Violated { .. });
    check.identity().defect.is_some() || check.properties().iter().any(expected)
}

fn matrix(registry: &Registry, results: &[PropertyResult]) -> Matrix {
    let mut matrix = Matrix {
        title: "Known defects".to_owned(),
        says: "Each known defect, with the checks that detect it, the violated properties and the length of \
               the counterexample. If a scope is too small to expose a defect, the defect is expected to \
               escape there. Results for source mutants are recorded from an earlier run."
            .to_owned(),
        layers: Vec::new(),
        defects: Vec::new(),
    };
    for check in registry.checks().iter().filter(|check| is_about_a_defect(check)) {
        let own = check.identity();
        let is_own =
            |result: &&PropertyResult| own.is(&result.protocol, &result.check, &result.model, &result.scope);
        let mine: Vec<&PropertyResult> = results.iter().filter(is_own).collect();
        if mine.is_empty() {
            continue;
        }
        let layer = if own.defect.is_some() { own.model.clone() } else { AS_WRITTEN.to_owned() };
        // A row is named after its planted defect. A model that violates a property without any planted
        // defect gets a row under the model's own name.
        let id = own.defect.as_ref().unwrap_or(&own.model).clone();
        if !matrix.layers.contains(&layer) {
            matrix.layers.push(layer.clone());
        }
        let at = matrix.defects.iter().position(|defect| defect.id == id).unwrap_or_else(|| {
            let what = own.says.clone();
            matrix.defects.push(Defect { id, what, found: BTreeMap::new() });
            matrix.defects.len() - 1
        });
        matrix.defects[at].found.entry(layer).or_default().extend(found(&mine, &own.scope));
    }
    add_recorded(registry.recorded(), &mut matrix);
    matrix
}

fn add_recorded(recorded: &[Recorded], matrix: &mut Matrix) {
    if !recorded.is_empty() {
        matrix.layers.push(SOURCE.to_owned());
    }
    for Recorded { id, what, scope, bounds, property, rule, steps, .. } in recorded.iter().cloned() {
        let properties = [property].into_iter().chain(rule).collect();
        let (bounds, steps) = (Some(bounds), Some(steps));
        let found = Found { verdict: "caught", properties, scope, bounds, steps, file: None };
        let found = BTreeMap::from([(SOURCE.to_owned(), vec![found])]);
        matrix.defects.push(Defect { id, what, found });
    }
}

/// Sums up whether one check detected its defect.
fn found(results: &[&PropertyResult], scope: &str) -> Option<Found> {
    let is_violated = |result: &&&PropertyResult| result.conclusion == Conclusion::Violated;
    let expects = |result: &&&PropertyResult| matches!(result.expect, Expect::Violated { .. });
    let named = |results: Vec<&&PropertyResult>| -> Vec<String> {
        results.into_iter().map(|result| result.property.clone()).collect()
    };
    let mut violated: Vec<&&PropertyResult> = results.iter().filter(is_violated).collect();
    violated.shared_sort_by_key(|result| result.trace_steps.unwrap_or(usize::MAX));
    if let Some(shortest) = violated.first() {
        let file = shortest.trace.as_ref().and_then(|path| path.file_name());
        return Some(Found {
            verdict: "caught",
            scope: scope.to_owned(),
            bounds: None,
            steps: shortest.trace_steps,
            file: file.map(|name| name.to_string_lossy().into_owned()),
            properties: named(violated),
        });
    }
    let missed: Vec<&&PropertyResult> = results.iter().filter(expects).collect();
    let (verdict, properties) = match missed.is_empty() {
        false => ("missed", named(missed)),
        true => ("escapes", named(results.iter().filter(|result| result.expect == Expect::Holds).collect())),
    };
    Some(Found { verdict, properties, scope: scope.to_owned(), bounds: None, steps: None, file: None })
}

fn words(found: &Found) -> String {
    let first = found.properties.first().map_or("", String::as_str);
    match (found.verdict, found.steps) {
        ("caught", Some(steps)) => format!("{first} in {steps}"),
        (verdict, _) => verdict.to_owned(),
    }
}

fn print(matrix: &Matrix, out: &mut Out<'_>, paint: Paint) {
    let cell = |defect: &Defect, layer: &String| -> String {
        let all = defect.found.get(layer).map_or(&[][..], Vec::as_slice);
        let all: Vec<String> = all.iter().map(words).collect();
        if all.is_empty() { "·".to_owned() } else { all.join(", ") }
    };
    let width = |texts: &mut dyn Iterator<Item = String>| texts.map(|t| t.chars().count()).max().unwrap_or(0);
    let first = width(&mut matrix.defects.iter().map(|defect| defect.id.clone()));
    let widths: Vec<usize> = matrix
        .layers
        .iter()
        .map(|layer| width(&mut matrix.defects.iter().map(|d| cell(d, layer)).chain([layer.clone()])))
        .collect();
    let row = |head: &str, cells: Vec<String>| {
        let cells = cells.into_iter().zip(&widths).map(|(text, w)| format!("{text:<w$}", w = *w));
        format!("{head:<first$}  {}", cells.collect::<Vec<_>>().join("  "))
    };
    out.line(paint.strong(&row("", matrix.layers.clone())));
    for defect in &matrix.defects {
        let cells = matrix.layers.iter().map(|layer| cell(defect, layer)).collect();
        out.line(format!("{}  {}", row(&defect.id, cells), paint.faint(&defect.what)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::Property;
    use crate::judge::{Identity, Outcome};

    #[test]
    fn a_mutant_is_listed_in_the_source_column_with_scope_and_bounds() {
        let mut registry = Registry::new("mine", "");
        let table = r#"[{ "id": "late", "what": "answers late", "scope": "duel", "bounds": "3 replicas",
                          "property": "refines", "steps": 6, "states": 7 }]"#;
        registry.record(Recorded::read(table).expect("expected a valid list of mutants"));
        let matrix = matrix(&registry, &[]);
        assert_eq!(matrix.layers, [SOURCE]);
        let found = &matrix.defects[0].found[SOURCE][0];
        assert_eq!(words(found), "refines in 6");
        assert_eq!((found.scope.as_str(), found.bounds.as_deref()), ("duel", Some("3 replicas")));
    }

    #[test]
    fn an_interrupted_run_leaves_the_defects_table_unchanged() {
        let folder = tempfile::tempdir().unwrap();
        let args = DefectsArgs { traces: folder.path().join("traces") };
        let table = file(&args.traces);
        std::fs::write(&table, "before").unwrap();
        let flag = Arc::new(AtomicBool::new(false));
        let raised = Arc::clone(&flag);
        let own = Identity { protocol: "toy".to_owned(), model: "toy".to_owned(), ..Identity::default() }
            .planted("late");
        let answers = Property {
            id: "P".to_owned(),
            text: "it answers".to_owned(),
            expect: Expect::Violated { steps: None },
        };
        let cut = Check::custom(own, vec![answers], move |_, _| {
            raised.store(true, std::sync::atomic::Ordering::Relaxed);
            Outcome::default()
        });
        let mut registry = Registry::new("mine", "");
        registry.add(cut);
        let mut text = Vec::new();
        let mut out = Out::new(&mut text, Paint::off());
        let code = defects(&registry, &args, flag, &mut out, Paint::off()).unwrap_or(2);
        assert_eq!((code, std::fs::read_to_string(&table).unwrap().as_str()), (3, "before"));
    }
}
