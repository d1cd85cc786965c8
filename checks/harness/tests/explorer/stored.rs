//! Tests of the endpoints for stored runs: listing, verification and derived runs.

use super::lock::{PORT, check_all, post, registry, request, site};
use quorate::check::{Context, Untraced};
use quorate::trace::Trace;
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};

pub(super) fn get(site: &quorate::explorer::Site<'_>, url: &str) -> Value {
    let answer = site.answer(&request(url), PORT);
    assert_eq!(answer.status, 200, "{url}: {}", answer.body);
    serde_json::from_str(&answer.body).unwrap()
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let mut all: Vec<PathBuf> = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    all.sort();
    all
}

#[test]
fn the_list_of_runs_separates_planted_defects_from_witnesses_and_names_the_decisive_step() {
    let (registry, folder) = (registry(), tempfile::tempdir().unwrap());
    check_all(&registry, folder.path());
    let site = site(&registry, folder.path());
    let all = get(&site, "/api/runs");
    let row = |model: &str, property: &str| {
        let own = |row: &&Value| row["model"] == model && row["property"] == property;
        all["runs"]
            .as_array()
            .unwrap()
            .iter()
            .find(own)
            .unwrap_or_else(|| panic!("no {model} {property} in {all}"))
    };
    let planted = row("careless", "L1");
    assert_eq!(
        (&planted["group"], &planted["verdict"], &planted["at"]),
        (&"planted".into(), &"violated".into(), &6.into())
    );
    assert_eq!(planted["spark"].as_array().unwrap().len(), 7);
    assert_eq!(row("careful", "L2")["group"], "witness");
    let names: Vec<&str> =
        all["models"].as_array().unwrap().iter().filter_map(|model| model["name"].as_str()).collect();
    assert_eq!(names, ["careful", "careless"]);
}

#[test]
fn the_list_includes_failures_without_a_trace() {
    let (registry, folder) = (registry(), tempfile::tempdir().unwrap());
    let context = Context { traces: Some(folder.path().to_owned()), ..Context::default() };
    let text = str::to_owned;
    let failure = Untraced { model: text("careful"), reason: text("vacuous"), ..Untraced::default() };
    Untraced::save(&context.untraced_file("lock-careful").unwrap(), &[failure]).unwrap();
    let all = get(&site(&registry, folder.path()), "/api/runs");
    let listed = all["untraced"].as_array().unwrap();
    assert_eq!((listed.len(), all["runs"].as_array().unwrap().len()), (1, 0));
    assert_eq!((&listed[0]["model"], &listed[0]["reason"]), (&"careful".into(), &"vacuous".into()));
}

#[test]
fn an_unchanged_trace_verifies_and_an_edited_one_does_not() {
    let (registry, folder) = (registry(), tempfile::tempdir().unwrap());
    check_all(&registry, folder.path());
    let path = files(folder.path()).into_iter().find(|path| path.to_string_lossy().contains("L1")).unwrap();
    let text = fs::read_to_string(&path).unwrap();
    let verdict = |text: &str| {
        let place = tempfile::tempdir().unwrap();
        fs::write(place.path().join("one.itf.json"), text).unwrap();
        let site = site(&registry, place.path());
        let id = get(&site, "/api/runs")["runs"][0]["id"].as_str().unwrap().to_owned();
        get(&site, &format!("/api/verify/{id}"))
    };
    let good = verdict(&text);
    assert_eq!(good["verified"], true, "{good}");

    let mut flipped: Value = serde_json::from_str(&text).unwrap();
    let values = flipped["harness"]["properties"][0]["values"].as_str().unwrap().replacen('T', "F", 1);
    flipped["harness"]["properties"][0]["values"] = values.into();
    let mut removed: Value = serde_json::from_str(&text).unwrap();
    removed["harness"]["messages"].as_array_mut().unwrap().remove(0);
    let mut edited: Value = serde_json::from_str(&text).unwrap();
    edited["states"][3]["clients"] = edited["states"][0]["clients"].clone();
    for (what, trace) in
        [("a verdict flipped", flipped), ("a message removed", removed), ("a state edited", edited)]
    {
        let bad = verdict(&trace.to_string());
        assert_eq!(bad["verified"], false, "{what}: {bad}");
        assert_eq!(bad.get("unknown"), None, "{what}: the result must be a failure, not unknown");
        assert!(bad["reworded"] == false || what == "a message removed", "{what}: {bad}");
        assert!(!bad["sentence"].as_str().unwrap().is_empty());
    }
    let mut relabelled: Value = serde_json::from_str(&text).unwrap();
    relabelled["harness"]["steps"][1]["label"] = "does it in other words".into();
    let older = verdict(&relabelled.to_string());
    assert_eq!((&older["verified"], &older["reworded"]), (&false.into(), &true.into()), "{older}");

    let foreign = verdict(r#"{"states":[{"x":1}]}"#);
    assert_eq!((&foreign["verified"], &foreign["unknown"]), (&false.into(), &true.into()));
}

#[test]
fn a_stored_run_can_be_explained_minimised_compared_and_exported() {
    let (registry, folder) = (registry(), tempfile::tempdir().unwrap());
    check_all(&registry, folder.path());
    let site = site(&registry, folder.path());
    let runs = get(&site, "/api/runs");
    let bad = |row: &&Value| row["property"] == "L1";
    let id = runs["runs"].as_array().unwrap().iter().find(bad).unwrap()["id"].as_str().unwrap().to_owned();
    let made = |what: &str| -> Value {
        let answer = site.answer(&post(&format!("/api/t/{id}/{what}"), "{}"), PORT);
        assert_eq!(answer.status, 200, "{what}: {}", answer.body);
        let new: Value = serde_json::from_str(&answer.body).unwrap();
        get(&site, &format!("/api/t/{}", new["id"].as_str().unwrap()))
    };
    let marked = made("necessary");
    let steps = marked["harness"]["steps"].as_array().unwrap();
    assert!(steps.iter().skip(1).all(|step| step["necessary"] == true), "all six steps are necessary");
    let risky = made("risk")["harness"].clone();
    let risk: Vec<u64> = risky["risk"].as_array().unwrap().iter().filter_map(Value::as_u64).collect();
    assert_eq!((risk.len(), risk[6]), (7, 100), "{risk:?}");
    assert!(risk[0] < risk[5] && risk.iter().all(|percent| *percent <= 100), "{risk:?}");
    assert!(risky["risk_method"].as_str().unwrap().starts_with("200 random continuations"));
    assert_eq!(made("minimise")["states"].as_array().unwrap().len(), 7);

    let near = made("nearest");
    let rows = near["harness"]["properties"].as_array().unwrap();
    assert!(
        rows.iter().all(|row| row["kind"] == "sometimes" || !row["values"].as_str().unwrap().contains('F'))
    );
    let token = |trace: &Value, step: usize| trace["harness"]["steps"][step]["token"].clone();
    let failing = get(&site, &format!("/api/t/{id}"));
    let shared = (0..7).take_while(|step| token(&near, *step) == token(&failing, *step)).count();
    let own = rows.iter().find(|row| row["name"] == "L1").unwrap();
    assert!(own["values"].as_str().unwrap()[shared..].contains('T'), "the property is triggered: {own}");
    let last =
        |trace: &Value| trace["harness"]["steps"].as_array().unwrap().last().unwrap()["action"].clone();
    assert_eq!(last(&near), last(&failing), "both runs must end with the same action");

    let page = site.answer(&request(&format!("/api/t/{id}/page")), PORT);
    assert!(page.kind.starts_with("text/html") && page.body.contains("at most one client holds the lock"));
}

#[test]
fn a_file_opened_in_the_page_is_replayed() {
    let (registry, folder) = (registry(), tempfile::tempdir().unwrap());
    check_all(&registry, folder.path());
    let site = site(&registry, &folder.path().join("empty"));
    let text = fs::read_to_string(&files(folder.path())[0]).unwrap();
    let kept: Value = serde_json::from_str(&site.answer(&post("/api/open", &text), PORT).body).unwrap();
    assert_eq!(get(&site, &format!("/api/verify/{}", kept["id"].as_str().unwrap()))["verified"], true);
    assert_eq!(site.answer(&post("/api/open", "{}"), PORT).status, 400);
}

#[test]
fn a_copy_with_the_same_id_does_not_hide_the_original() {
    let (registry, folder) = (registry(), tempfile::tempdir().unwrap());
    check_all(&registry, folder.path());
    let original = Trace::load(&files(folder.path())[0]).unwrap();
    let mut copy = original.clone();
    copy.harness.as_mut().unwrap().check.replay = vec!["the copy".to_owned()];
    assert_eq!(copy.id(), original.id());

    let site = site(&registry, folder.path());
    let is_copy = |id: &Value| {
        let text = site.answer(&request(&format!("/api/t/{}", id.as_str().unwrap())), PORT).body;
        text.contains("the copy")
    };
    let opened: Value =
        serde_json::from_str(&site.answer(&post("/api/open", &copy.to_json()), PORT).body).unwrap();
    assert!(is_copy(&opened["id"]) && !is_copy(&original.id().into()));

    copy.save(&folder.path().join("a-copy.itf.json")).unwrap();
    for run in get(&site, "/api/runs")["runs"].as_array().unwrap() {
        assert_eq!(is_copy(&run["id"]), run["file"] == "a-copy.itf.json", "{run}");
    }
}

#[test]
fn the_files_of_tlc_are_listed_and_served_as_itf_and_other_json_is_reported() {
    let (registry, folder) = (registry(), tempfile::tempdir().unwrap());
    fs::write(
        folder.path().join("gate.json"),
        r#"{"counterexample": {"state": [[1, {"n": 5}]], "action": []}}"#,
    )
    .unwrap();
    fs::write(folder.path().join("settings.json"), "{}").unwrap();
    let site = site(&registry, folder.path());
    let all = get(&site, "/api/runs");
    assert_eq!((all["runs"].as_array().unwrap().len(), &all["runs"][0]["file"]), (1, &"gate.json".into()));
    assert_eq!(all["skipped"][0], "settings.json: states: this key is required");
    assert_eq!(
        get(&site, &format!("/api/t/{}", all["runs"][0]["id"].as_str().unwrap()))["states"][0]["n"],
        5
    );
}
