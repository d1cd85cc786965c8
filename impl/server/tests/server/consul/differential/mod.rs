//! The same random calls go to quorated and to Consul, and must get the same status, headers and body.
//!
//! `QUORATE_TIER=full` makes 20,000 calls instead of 2,000. [`normalize`] has every difference that is excused, and `docs/reference/consul-api.md`
//! documents each.

mod draw;

use crate::environment::{is_full_tier, seeded};
use crate::reference::{self, Consul};
use draw::{Call, Draw};
use quorate_server_fixtures::rest::{Response, Rest};
use quorate_skip::require;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Errors with these beginnings explain their cause in other words.
const REWORDED: [&str; 2] = ["Request decode failed", "Failed to create boolean expression evaluator"];

/// One of the two servers.
struct Side {
    client: Rest,
    /// The ids of its sessions, in the order of their creation.
    sessions: Vec<String>,
}

impl Side {
    /// Makes a call with this server's own ids and indexes, and returns what must be equal.
    fn call(&mut self, call: &Call) -> Value {
        let index = call
            .index
            .as_ref()
            .and_then(|(path, pointer)| self.client.call("GET", path, "").json().pointer(pointer)?.as_u64());
        let index = index.unwrap_or(0).to_string();
        let [path, body] = [&call.path, &call.body].map(|text| {
            let text = text.replace("\"$index\"", &index).replace("$index", &index);
            self.aliases().fold(text, |text, (alias, id)| text.replace(&alias, id))
        });
        let mut response = self.client.call(call.method, &path, &body);
        if path.starts_with("session/create") {
            self.sessions.extend(response.json()["ID"].as_str().map(str::to_owned));
        }
        response.body = self.aliases().fold(response.body, |text, (alias, id)| text.replace(id, &alias));
        // Consul 1.7 gives 500 for a report to an unknown check. Every check of an agent here has a TTL.
        if let Some(subject) = response.body.strip_suffix(" does not have associated TTL") {
            response.body = subject.replace("CheckID", "Unknown check ID");
            response.status = 404;
        }
        // Of a critical instance and one in maintenance, Consul names either.
        if path.starts_with("agent/health/service/name") {
            response.head = response.head.replace("maintenance", "critical");
            response.body =
                if response.body == "maintenance" { "critical".to_owned() } else { response.body };
        }
        let mut body = response.json();
        normalize(path.split('?').next().unwrap(), "", &mut body);
        if let Some(rows) = body.as_array_mut().filter(|_| path.contains("&passing")) {
            rows.sort_by_key(Value::to_string);
        }
        json!({"status": response.status, "headers": headers(&response), "body": body})
    }

    /// Whether a key is held by a session of a node that the drawn transactions change.
    fn has_holder_on_drawn_node(&mut self) -> bool {
        let keys = self.client.call("GET", "kv/?recurse", "").body;
        let sessions = self.client.get("session/list");
        let mut on_drawn_nodes = sessions.as_array().unwrap().iter().filter(|it| it["Node"] != "server-1");
        on_drawn_nodes.any(|session| keys.contains(session["ID"].as_str().unwrap()))
    }

    /// The newest session has the alias 0.
    fn aliases(&self) -> impl Iterator<Item = (String, &String)> {
        self.sessions.iter().rev().enumerate().map(|(age, id)| (draw::session_alias(age), id))
    }
}

fn headers(response: &Response) -> Value {
    let equal = [
        "Allow",
        "X-Consul-Knownleader",
        "X-Consul-Lastcontact",
        "X-Consul-Effective-Consistency",
        "X-Consul-Reason",
    ];
    let (has_index, is_json) = (
        response.header("X-Consul-Index").is_some(),
        response.header("Content-Type") == Some("application/json") && !response.json().is_string(),
    );
    if [400, 500].contains(&response.status) {
        Value::Null
    } else {
        json!([equal.map(|name| response.header(name)), has_index, is_json])
    }
}

fn normalize(path: &str, field: &str, value: &mut Value) {
    match value {
        Value::Object(fields) => {
            // Of its indexes, only whether a key was changed after its creation can be compared.
            if fields.contains_key("Key") && path != "txn" {
                fields.insert("IsNew".to_owned(), (fields["CreateIndex"] == fields["ModifyIndex"]).into());
            }
            let is = |name: &str, text: &str| fields.get(name).is_some_and(|value| value == text);
            let is_check = fields.contains_key("CheckID");
            let excused = [
                (true, "CreateIndex ModifyIndex ContentHash"),
                (is("Node", "server-1") && fields.contains_key("Address"), "ID"),
                (is("Service", "consul"), "Port Meta"),
                (is_check, "ServiceTags"),
                (is_check && path.starts_with("agent/health"), "Type Definition"),
            ];
            for name in excused.iter().filter(|(applies, _)| *applies).flat_map(|(_, names)| names.split(' '))
            {
                fields.entry(name).and_modify(|value| *value = "excused".into());
            }
            if path == "txn" && field.is_empty() {
                fields.retain(|name, _| name == "Results" || name == "Errors");
            }
            fields.iter_mut().for_each(|(name, value)| normalize(path, name, value));
        }
        Value::Array(items) => {
            items.iter_mut().for_each(|item| normalize(path, "item", item));
            // These are in the order of random ids, or of Go's maps.
            if ["session/list", "session/node", "catalog/services"].iter().any(|it| path.starts_with(it))
                || (path.starts_with("agent/health") && field != "Tags")
            {
                items.sort_by_key(Value::to_string);
            }
        }
        Value::String(text) => {
            *text = text.replace("Failed to parse body", REWORDED[0]);
            let end = REWORDED
                .iter()
                .chain(&["current modify index"])
                .find_map(|it| Some(text.find(it)? + it.len()));
            text.truncate(end.unwrap_or(text.len()));
        }
        Value::Null if field == "Tags" && path == "txn" => *value = json!([]),
        _ => {}
    }
}

/// The first place where two values differ.
pub(crate) fn difference(ours: &Value, theirs: &Value) -> Option<String> {
    match (ours, theirs) {
        (Value::Object(a), Value::Object(b)) if a.keys().eq(b.keys()) => {
            a.iter().find_map(|(name, value)| Some(format!(".{name}{}", difference(value, &b[name])?)))
        }
        (Value::Array(a), Value::Array(b)) if a.len() == b.len() => {
            a.iter().zip(b).find_map(|(a, b)| difference(a, b))
        }
        _ => (ours != theirs)
            .then(|| format!(": ours {:.400}, Consul's {:.400}", ours.to_string(), theirs.to_string())),
    }
}

#[test]
fn random_calls_get_consuls_responses() {
    if !require(reference::version().is_some_and(|version| version.starts_with("1.7.")), "consul 1.7") {
        return;
    }
    let (_consul, theirs) = Consul::start();
    let (_cluster, client) = super::start(1, "");
    let mut sides = [client, theirs].map(|client| Side { client, sessions: Vec::new() });
    let (mut draw, mut statuses, mut differences) = (Draw::new(seeded()), BTreeMap::new(), Vec::new());
    for _ in 0..if is_full_tier() { 100 } else { 10 } {
        for _ in 0..200 {
            let call = draw.call();
            let [ours, theirs] = sides.each_mut().map(|side| side.call(&call));
            *statuses.entry(theirs["status"].as_u64().unwrap()).or_insert(0) += 1;
            if let Some(difference) = difference(&ours, &theirs) {
                differences.push(format!("{} {} {}\n    {difference}", call.method, call.path, call.body));
                break;
            }

            // When Consul rolls back the end of a session, it keeps the lock-delays of the session's keys.
            if theirs["status"] == 409 && sides[1].has_holder_on_drawn_node() {
                draw.change_keys();
            }
        }
        let reset = draw.reset();
        for Side { client, sessions } in &mut sides {
            sessions.drain(..).for_each(|id| drop(client.put(&format!("session/destroy/{id}"), "")));
            reset.iter().for_each(|call| drop(client.ok(call.method, &call.path, &call.body)));
        }
    }
    println!("calls by status: {statuses:?}");
    assert!(differences.is_empty(), "{}", differences.join("\n"));
    assert!([200, 400, 404, 405, 409, 500].iter().all(|status| statuses.contains_key(status)));
}
