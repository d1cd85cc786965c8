//! Tests of exploring a model interactively.

use super::lock::{PORT, post, registry, request, site};
use serde_json::{Value, json};

fn walk(site: &quorate::explorer::Site<'_>, model: &str, tokens: &[String]) -> Value {
    let answer =
        site.answer(&post(&format!("/api/m/{model}/path"), &json!({ "tokens": tokens }).to_string()), PORT);
    assert_eq!(answer.status, 200, "{}", answer.body);
    serde_json::from_str(&answer.body).unwrap()
}

fn offers(trace: &Value) -> Vec<Value> {
    trace["harness"]["alternatives"].as_array().unwrap().last().unwrap().as_array().unwrap().clone()
}

#[test]
fn the_path_endpoint_lists_the_enabled_actions_and_marks_those_that_violate_a_claim() {
    let (registry, folder) = (registry(), tempfile::tempdir().unwrap());
    let site = site(&registry, folder.path());
    let mut tokens = vec!["init".to_owned()];
    for wanted in ["client 1 asks", "client 2 asks", "client 1", "client 2", "client 1 takes the lock"] {
        let trace = walk(&site, "careless", &tokens);
        let offer = offers(&trace)
            .into_iter()
            .find(|offer| offer["label"].as_str().unwrap().contains(wanted))
            .unwrap();
        tokens.push(offer["token"].as_str().unwrap().to_owned());
    }
    let trace = walk(&site, "lock%2Fplanted%2Fcareless%2Ftwo", &tokens);
    let last: Vec<Value> = offers(&trace).into_iter().filter(|offer| offer["breaks"][0] == "L1").collect();
    assert_eq!(last.len(), 1, "exactly one enabled action must be marked as violating L1");
    assert_eq!(trace["states"].as_array().unwrap().len(), 6);
}

#[test]
fn an_outdated_link_reports_how_many_steps_still_exist() {
    let (registry, folder) = (registry(), tempfile::tempdir().unwrap());
    let site = site(&registry, folder.path());
    let first = offers(&walk(&site, "careful", &[]))[0]["token"].as_str().unwrap().to_owned();
    let trace = walk(&site, "careful", &["init".to_owned(), first, "ffff".to_owned(), "eeee".to_owned()]);
    assert_eq!(trace["states"].as_array().unwrap().len(), 2);
    let notice = trace["harness"]["notices"][0].as_str().unwrap();
    assert!(notice.starts_with("1 of the 3 steps of this link still exist"), "{notice}");
}

#[test]
fn a_search_from_a_state_finds_the_shortest_violation_or_reports_none() {
    let (registry, folder) = (registry(), tempfile::tempdir().unwrap());
    let site = site(&registry, folder.path());
    let search = |model: &str, depth: usize| -> Value {
        let body = json!({ "tokens": ["init"], "depth": depth }).to_string();
        serde_json::from_str(&site.answer(&post(&format!("/api/m/{model}/search"), &body), PORT).body)
            .unwrap()
    };
    let found = search("careless", 12);
    assert_eq!((found["found"].clone(), found["tokens"].as_array().unwrap().len()), (true.into(), 7));
    let none = search("careful", 12);
    assert!(none["sentence"].as_str().unwrap().starts_with("no violation"), "{none}");
    assert_eq!(search("careless", 5)["found"], false);

    let asked = |property: &str| {
        let body = json!({ "tokens": ["init"], "depth": 12, "property": property }).to_string();
        site.answer(&post("/api/m/careful/search", &body), PORT)
    };
    let reached: Value = serde_json::from_str(&asked("L2").body).unwrap();
    assert!(reached["sentence"].as_str().unwrap().contains("it reaches “"), "{reached}");
    assert_eq!(asked("L9").status, 400, "an unknown property must be rejected");
}

#[test]
fn the_state_graph_is_returned_in_breadth_first_order() {
    let (registry, folder) = (registry(), tempfile::tempdir().unwrap());
    let site = site(&registry, folder.path());
    let graph =
        |url: &str| -> Value { serde_json::from_str(&site.answer(&request(url), PORT).body).unwrap() };
    let all = graph("/api/m/careless/graph?cap=1000");
    assert_eq!((all["nodes"].as_array().unwrap().len(), all["cut"].clone()), (16, false.into()));
    assert_eq!(all["nodes"].as_array().unwrap().iter().filter(|node| node["breaks"][0] == "L1").count(), 1);
    let levels: u64 = all["levels"].as_array().unwrap().iter().filter_map(Value::as_u64).sum();
    assert_eq!(levels, 16);
    assert_eq!(graph("/api/m/careless/graph?cap=5")["cut"], true);
}
