//! The same random definition files, reloads and registrations go to our agent and to Consul's. Both must accept the same ones, and
//! then have the same instances and checks, locally and in the catalog.

mod draw;
mod syntax;

use super::start_agent;
use crate::consul::differential::difference;
use crate::environment::{is_full_tier, seeded};
use crate::reference::{self, Consul};
use draw::{Draw, Step};
use quorate_server_fixtures::cluster::{Cluster, Server, wait_for};
use quorate_server_fixtures::rest::Rest;
use quorate_skip::require;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

const SERVICE: &str = "Service Tags Meta Port Address TaggedAddresses Weights EnableTagOverride";
const CHECK: &str = "Name Notes ServiceID ServiceName Status";

struct Side<'s> {
    process: &'s Server,
    client: Rest,
    node: &'static str,
}

/// What a step has led to.
struct Outcome {
    refusal: Option<String>,
    state: Value,
}

/// These fields of each row of a list or a map, by id. Empty ones are left out.
fn table(rows: &Value, id: &str, fields: &str) -> Value {
    let rows =
        rows.as_array().into_iter().flatten().chain(rows.as_object().into_iter().flat_map(Map::values));
    let mut table = json!({});
    for row in rows.filter(|row| row[id] != "consul" && row[id] != "serfHealth") {
        let is_set = |field: &&str| ![json!(null), json!([]), json!({})].contains(&row[field]);
        table[row[id].as_str().unwrap()] =
            fields.split(' ').filter(is_set).map(|field| (field, row[field].clone())).collect();
    }
    table
}

impl Side<'_> {
    /// Takes the steps, and then removes all that they have registered.
    fn run(&mut self, steps: &[Step]) -> Vec<Outcome> {
        let outcomes =
            steps.iter().map(|step| Outcome { refusal: self.take(step), state: self.state() }).collect();
        self.reset();
        outcomes
    }

    /// Returns the reason if the step is refused.
    fn take(&mut self, step: &Step) -> Option<String> {
        for (name, text) in &step.files {
            self.process.write(&format!("conf/{name}"), text);
        }
        // Consul would give a new check the last report of a removed one with the same id.
        let _ = std::fs::remove_dir_all(self.process.dir().join("data/checks/state"));

        let response = self.client.call("PUT", &step.path, &step.body);
        (response.status != 200).then_some(response.body)
    }

    /// What the agent has, once the catalog has the same.
    fn state(&mut self) -> Value {
        let Side { client, node, .. } = self;
        wait_for(&format!("the catalog to follow {node}"), || {
            let services = table(&client.get("agent/services"), "ID", SERVICE);
            let checks = table(&client.get("agent/checks"), "CheckID", CHECK);

            let is_synced = services
                == table(&client.get(&format!("catalog/node/{node}"))["Services"], "ID", SERVICE)
                && checks == table(&client.get(&format!("health/node/{node}")), "CheckID", CHECK);
            // Consul may take minutes after a reload.
            (is_synced || *node == "server-1").then(|| json!({"services": services, "checks": checks}))
        })
    }

    fn reset(&mut self) {
        assert_eq!(self.take(&Step::reload([String::new(), String::new()])), None);
        for kind in ["check", "service"] {
            for id in self.client.get(&format!("agent/{kind}s")).as_object().unwrap().keys() {
                self.client.put(&format!("agent/{kind}/deregister/{id}"), "");
            }
        }
    }
}

/// Describes the first difference, and the steps that lead to it.
fn first_difference(steps: &[Step], ours: &[Outcome], theirs: &[Outcome]) -> Option<String> {
    let mut history = String::new();
    for (step, (ours, theirs)) in steps.iter().zip(ours.iter().zip(theirs)) {
        history += &format!("{step}\n");

        let found = if ours.refusal.is_some() == theirs.refusal.is_some() {
            difference(&ours.state, &theirs.state)
        } else {
            Some(format!("refusals: ours {:?}, Consul's {:?}", ours.refusal, theirs.refusal))
        };
        if let Some(found) = found {
            return Some(format!("{history}=> {found}\n"));
        }
    }
    None
}

#[test]
fn random_definitions_have_the_effect_that_they_have_in_consul() {
    if !require(reference::version().is_some_and(|version| version.starts_with("1.7.")), "consul 1.7") {
        return;
    }
    let (consul, theirs) = Consul::start();
    let cluster = Cluster::start(1);
    let (agent, ours) = start_agent(&cluster, 1, "--log-level error --host-timeout-ms 60000");
    let mut ours = Side { process: &agent, client: ours, node: "host-1" };
    let mut theirs = Side { process: &consul.server, client: theirs, node: "server-1" };

    let mut draw = Draw(seeded());
    let mut counts = BTreeMap::new();
    let mut differences = Vec::new();
    for _ in 0..if is_full_tier() { 100 } else { 25 } {
        let steps = Vec::from_iter((0..6).map(|_| draw.step()));
        let outcomes = ours.run(&steps);
        for (step, outcome) in steps.iter().zip(&outcomes) {
            let kind = if step.files.is_empty() { "call" } else { "reload" };
            *counts.entry((kind, outcome.refusal.is_none())).or_insert(0) += 1;
        }

        // Consul's anti-entropy runs just after its start, and then every minute or two. It gives a service with
        // `EnableTagOverride` the tags in the catalog, even if those of a reload have not yet got there. So Consul,
        // but not our agent, gets a second run.
        let mut compare = || first_difference(&steps, &outcomes, &theirs.run(&steps));
        if compare().is_some() {
            differences.extend(compare());
        }
    }

    println!("steps by kind and acceptance: {counts:?}");
    assert!(differences.is_empty(), "{}", differences.join("\n"));
    assert_eq!(counts.len(), 4);
}
