//! Every stored trace opens whole, and replays unless its model is gone.

use crate::data;
use quorate::explorer::{HttpRequest, Library, Site};
use quorate::registry::Registry;
use quorate::trace::{CheckInfo, Trace};
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;
use std::io::Read;
use std::path::Path;
use std::sync::{LazyLock, Mutex};

/// The checks of the program `quorate`.
static REGISTRY: LazyLock<Registry> = LazyLock::new(|| {
    let mut registry = quorate_checks::registry();
    quorate_foreign::register(&mut registry);
    registry
});

/// Whether the stored name is that of a check which went with the code that it was about.
fn is_deleted(check: &CheckInfo) -> bool {
    match check.protocol.as_str() {
        "lock" => matches!(check.model.as_str(), "door" | "expiry"),
        "balance" => {
            matches!(check.model.as_str(), "held keys" | "instances" | "keys" | "queries" | "registry")
        }
        _ => false,
    }
}

fn gunzip(file: &Path) -> String {
    let mut text = String::new();
    flate2::read::GzDecoder::new(fs::File::open(file).unwrap()).read_to_string(&mut text).unwrap();
    text
}

/// The name and the text of each trace that `release` wrote.
fn stored(release: &str) -> Vec<(String, String)> {
    let files = fs::read_dir(data("traces").join(release)).unwrap().map(|entry| entry.unwrap().path());
    let traces = Vec::from_iter(
        files.map(|file| (file.file_stem().unwrap().to_str().unwrap().to_owned(), gunzip(&file))),
    );
    assert!(!traces.is_empty());
    traces
}

/// The keys that have no field in `Harness` or its steps, and that their readers look up in `extra`.
const READ_BY_NAME: [&str; 6] = ["dotted", "effects", "excerpts", "fairness", "faults", "live_command"];

/// Loads a trace and asserts that saving it gives `expected`. No part may be kept merely as an unknown one.
fn assert_opens_whole(name: &str, text: &str, expected: &str) -> Trace {
    let trace = Trace::from_json(text).unwrap_or_else(|error| panic!("{name}: {error}"));
    let [expected, saved]: [Value; 2] =
        [expected, &trace.to_json()].map(|text| serde_json::from_str(text).unwrap());
    let [before, after] = [&expected, &saved].map(|tree| format!("{tree:#}"));
    let difference = before.lines().zip(after.lines()).find(|(before, after)| before != after);
    assert!(saved == expected, "{name}: the first line that differs, stored and saved: {difference:?}");
    assert!(trace.notices.is_empty(), "{name}: {:?}", trace.notices);
    let harness = trace.harness.as_ref().unwrap();
    let of_steps = harness.steps.iter().flat_map(|step| step.extra.keys());
    let extra = harness.extra.keys().chain(of_steps);
    let unknown = Vec::from_iter(extra.filter(|key| !READ_BY_NAME.contains(&key.as_str())));
    assert!(unknown.is_empty(), "{name}: unknown keys {unknown:?}");
    trace
}

#[test]
fn traces_of_every_kind_of_check_open_whole() {
    let kind =
        |(name, text): (String, String)| assert_opens_whole(&name, &text, &text).harness.unwrap().check.kind;
    let kinds = BTreeSet::from_iter(stored("30a3ba3").into_iter().map(kind));
    assert_eq!(
        Vec::from_iter(kinds),
        ["demonstration", "exhaustive", "found", "planted", "random", "refinement"]
    );
}

fn check_of(trace: &Trace) -> &CheckInfo {
    &trace.harness.as_ref().unwrap().check
}

/// The exit code and the output of `quorate replay` for a trace.
fn replay(text: &str) -> (u8, String) {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("stored.itf.json");
    fs::write(&file, text).unwrap();

    let mut output = Vec::new();
    let code =
        quorate::cli::run(&REGISTRY, ["quorate", "replay", file.to_str().unwrap()], &mut output, false);
    (code, String::from_utf8(output).unwrap())
}

fn assert_replays(release: &str) {
    let mut failures = String::new();
    for (name, text) in stored(release) {
        let trace = assert_opens_whole(&name, &text, &text);
        let (code, output) = replay(&text);
        let is_expected = if is_deleted(check_of(&trace)) {
            // The run is still printed, and then the missing model is an error.
            code == 2 && output.contains(&check_of(&trace).property)
        } else {
            code == 0 && output.contains("Replays: ")
        };
        if !is_expected {
            let verdict = output.lines().find(|line| line.contains("DOES NOT REPLAY")).unwrap_or_default();
            failures += &format!("{name}: exit code {code}: {verdict}\n");
        }
    }
    assert!(failures.is_empty(), "{failures}");
}

#[test]
fn traces_of_30a3ba3_replay_unless_their_model_is_deleted() {
    assert_replays("30a3ba3");
}

#[test]
fn traces_of_b4539b54_replay() {
    assert_replays("b4539b54");
}

/// The server's executor has since gained a field.
#[test]
fn a_new_field_hides_no_other_difference() {
    let text = gunzip(&data("traces/30a3ba3/paxos-server-planted-agreed-p09-refines.itf.json.gz"));
    let (code, output) = replay(&text);
    assert!(code == 0 && output.contains("the state has other fields"), "{output}");

    let (code, output) =
        replay(&text.replacen(r##""applied":{"#bigint":"0"}"##, r##""applied":{"#bigint":"7"}"##, 1));
    assert!(code == 1 && output.contains("executor.applied is 0, the trace says 7"), "{output}");
}

#[test]
fn the_explorer_replays_traces_of_renamed_models_and_scopes() {
    for name in ["balance-turns-planted-B05-RB-S6", "lock-tree-planted-L15-reign-LK-S10"] {
        let text = gunzip(&data(&format!("traces/30a3ba3/{name}.itf.json.gz")));
        let directory = tempfile::tempdir().unwrap();
        fs::write(directory.path().join("stored.itf.json"), &text).unwrap();
        let site =
            Site { registry: &REGISTRY, library: Mutex::new(Library::new(directory.path())), defects: None };

        let url = format!("/api/verify/{}", Trace::from_json(&text).unwrap().id());
        let request = HttpRequest { url, host: "127.0.0.1:7777".to_owned(), ..HttpRequest::default() };
        let answer: Value = serde_json::from_str(&site.answer(&request, 7777).body).unwrap();
        assert!(answer["verified"] == true || answer["reworded"] == true, "{name}: {answer}");
    }
}

#[test]
fn a_trace_of_any_remaining_check_finds_its_model() {
    let listed = fs::read_to_string(data("models.txt")).unwrap();
    // This scope was added and renamed after the list was written.
    let names = listed.lines().chain(["balance/planted/overload/urls-ignored"]);

    let is_lost = |name: &&str| {
        let mut parts = name.splitn(4, '/').map(str::to_owned);
        let [protocol, kind, model, scope] = std::array::from_fn(|_| parts.next().unwrap());
        let check = CheckInfo { protocol, kind, model, scope, ..CheckInfo::default() };
        !is_deleted(&check) && REGISTRY.model_of(&check).is_none()
    };
    let lost = Vec::from_iter(names.filter(is_lost));
    assert!(lost.is_empty(), "these need a row in the harness's `stored_names.rs`: {lost:#?}");
}

#[test]
fn traces_of_5e12c23_open_whole_with_the_step_key_abstract_read_as_refines() {
    let refines = |(name, text): (String, String)| {
        let trace = assert_opens_whole(&name, &text, &text.replace("\"abstract\":", "\"refines\":"));
        let read = trace.harness.unwrap().steps.iter().filter(|step| step.refines.is_some()).count();
        assert_eq!(read, text.matches("\"abstract\":").count(), "{name}");
        read
    };
    assert!(stored("5e12c23").into_iter().map(refines).sum::<usize>() > 0);
}
