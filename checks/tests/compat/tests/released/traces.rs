//! Stored traces. If a test here fails, change the code and never the data.

use crate::{data, quorate};
use quorate::trace::Trace;
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;
use std::io::Read;
use std::path::Path;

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
    let unknown = Vec::from_iter(harness.extra.keys().chain(of_steps));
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

#[test]
fn traces_of_every_model_replay() {
    let directory = tempfile::tempdir().unwrap();
    let failure = |(name, text): (String, String)| {
        let file = directory.path().join(&name);
        fs::write(&file, text).unwrap();
        let (code, output) = quorate(["replay", file.to_str().unwrap()]);
        let verdict = output.lines().find(|line| line.contains("DOES NOT REPLAY")).unwrap_or_default();
        (code != 0 || !output.contains("Replays: ")).then(|| format!("{name}: exit code {code}: {verdict}\n"))
    };
    let failures: String = stored("30a3ba3").into_iter().filter_map(failure).collect();
    assert!(failures.is_empty(), "{failures}");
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
