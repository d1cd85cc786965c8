//! Tests of the data behind "what is verified": stored results, sources, and the labels of a state graph.

use super::lock::{Lock, PORT, registry, request, site};
use super::stored::get;
use quorate::check::{Check, Context, Search};
use quorate::cli::run_check;
use quorate::registry::Registry;
use quorate::trace::Form;
use serde_json::{Value, json};
use std::path::PathBuf;

/// A temporary folder of traces, with the results beside it.
struct Folder(tempfile::TempDir);

impl Folder {
    fn new() -> Folder {
        Folder(tempfile::tempdir().unwrap())
    }

    fn traces(&self) -> PathBuf {
        self.0.path().join("traces")
    }

    fn run(&self, registry: &Registry, property: Option<&str>) {
        let property = property.map(str::to_owned);
        let context = Context { traces: Some(self.traces()), property, ..Context::default() };
        for check in registry.checks() {
            run_check(check, &context, &registry.stem(check));
        }
    }

    fn get(&self, registry: &Registry, url: &str) -> Value {
        get(&site(registry, &self.traces()), url)
    }

    /// The verdict of each property of the first check.
    fn verdicts(&self, registry: &Registry) -> Value {
        let overview = self.get(registry, "/api/overview");
        let properties = overview["checks"][0]["properties"].as_array().unwrap();
        properties.iter().map(|property| property["result"]["verdict"].clone()).collect()
    }
}

fn only(check: impl Into<Check>) -> Registry {
    let mut registry = Registry::new("toy", "One lock.");
    registry.add(check);
    registry
}

fn search(careless: bool) -> Search<Lock> {
    Search::new("lock", "server", Lock { careless }, Form::serde()).bound("clients", 2)
}

#[test]
fn a_property_has_a_verdict_only_after_it_was_checked() {
    let folder = Folder::new();
    let registry = registry();
    assert_eq!(folder.verdicts(&registry), json!([null, null]));

    folder.run(&registry, Some("L2"));
    assert_eq!(folder.verdicts(&registry), json!([null, "reached"]));

    folder.run(&registry, Some("L1"));
    assert_eq!(folder.verdicts(&registry), json!(["complete", "reached"]));
}

#[test]
fn a_pass_is_withdrawn_by_other_bounds_and_by_a_later_failure() {
    let folder = Folder::new();
    folder.run(&only(search(false)), None);
    assert_eq!(folder.verdicts(&only(search(false).bound("clients", 3))), json!([null, null]));

    folder.run(&only(search(true)), None);
    assert_eq!(folder.verdicts(&only(search(false))), json!(["violated", "reached"]));
}

#[test]
fn a_program_shows_the_results_and_traces_of_checks_that_it_lacks() {
    let folder = Folder::new();
    folder.run(&only(search(true)), None);

    let empty = Registry::new("other", "No checks.");
    let check = &folder.get(&empty, "/api/overview")["checks"][0];
    let result = &check["properties"][0]["result"];
    assert_eq!(check["bounds"], json!({ "clients": 2 }));
    assert_eq!(result["unmet"], "expected to hold, but does not");

    let trace = folder.get(&empty, &format!("/api/t/{}", result["trace"].as_str().unwrap()));
    assert_eq!(trace["harness"]["check"]["property"], "L1");
}

#[test]
fn a_property_leads_to_the_line_that_defines_it() {
    let folder = Folder::new();
    folder.run(&registry(), None);

    for program in [registry(), Registry::new("other", "No checks.")] {
        let source = folder.get(&program, "/api/source/lock%2Fexhaustive%2Fcareful%2Ftwo/L1");
        let number = source["line"].as_u64().unwrap() as usize;
        let line = source["text"].as_str().unwrap().lines().nth(number - 1).unwrap();
        assert!(line.contains(r#"claims.always("L1""#), "{line}");

        let unknown = site(&program, &folder.traces()).answer(&request("/api/source/careful/L9"), PORT);
        assert_eq!(unknown.status, 404);
    }
}

#[test]
fn a_cell_without_checks_serves_the_file_that_it_names() {
    let mut registry = registry();
    registry.matrix_cell("lock", "code", "the recipe, in `impl/core/src/lock/client/recipe.rs`", None);

    let source = Folder::new().get(&registry, "/api/source/lock/code");
    assert_eq!(source["file"], "impl/core/src/lock/client/recipe.rs");
}

/// The benches do not depend on the harness, so only this test ties their format to its reader.
mod measured {
    include!("../../../../benches/src/measured.rs");
}

#[test]
fn a_benchmarks_figures_are_served_with_its_source_and_with_no_file_outside_the_project() {
    let folder = Folder::new();
    let results = folder.0.path().join("traces.results");
    let outside = folder.0.path().join("secret.rs");
    std::fs::create_dir(&results).unwrap();
    std::fs::write(&outside, "secret").unwrap();
    std::fs::write(results.join("torn.measured"), "{").unwrap();

    let store = |place: &str| {
        let measured = measured::Measured {
            name: "one pick".to_owned(),
            unit: "picks",
            says: "",
            per_second: 2.5e7,
            p50_ns: 40,
            p99_ns: 90,
            place: place.to_owned(),
        };
        measured.save(folder.0.path()).unwrap();
    };

    store("benches/benches/balance/main.rs:1");
    let mut served = folder.get(&registry(), "/api/overview")["measurements"].take();
    assert!(served[0]["written"].take().as_u64() > Some(0));
    let expected = json!({
        "name": "one pick", "unit": "picks", "says": "", "per_second": 2.5e7, "p50_ns": 40, "p99_ns": 90,
        "place": "benches/benches/balance/main.rs:1", "written": null,
    });
    assert_eq!(served, json!([expected]));
    assert_eq!(
        folder.get(&registry(), "/api/source/one%20pick/benchmark")["file"],
        "benches/benches/balance/main.rs"
    );

    store(&format!("{}:1", outside.display()));
    let refused =
        site(&registry(), &folder.traces()).answer(&request("/api/source/one%20pick/benchmark"), PORT);
    assert_eq!(refused.status, 404);
}

#[test]
fn every_edge_of_a_state_graph_has_its_label_and_its_violations() {
    let graph = Folder::new().get(&registry(), "/api/m/careless/graph");
    let steps = graph["steps"].as_array().unwrap();

    assert_eq!(steps.len(), graph["edges"].as_array().unwrap().len());
    assert_eq!(steps[0]["label"], "client 1 asks");
    assert_eq!(steps.iter().filter(|step| step["breaks"] == json!(["L1"])).count(), 2);
}
