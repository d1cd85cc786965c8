//! Explores a model interactively: paths, searches from a state, the graph around the start.

use super::site::{HttpResponse, Site};
use crate::plural::plural;
use crate::registry::{Found, Goal, Identity, LiveModel};
use serde::Deserialize;
use serde_json::{Value, json};
use std::sync::Arc;

/// The most states examined by one search.
const SEARCH_STATES: u64 = 200_000;

/// The most states in a graph.
const MOST_STATES: usize = 20_000;

#[derive(Deserialize)]
struct PathAsk {
    #[serde(default)]
    tokens: Vec<String>,
    #[serde(default)]
    depth: Option<usize>,
    #[serde(default)]
    property: Option<String>,
}

/// A model's full name, which is unique: `paxos/exhaustive/naive-n1/agreement`.
pub(super) fn full_name(identity: &Identity) -> String {
    let Identity { protocol, kind, model, scope, .. } = identity;
    [protocol, kind, model, scope].map(String::as_str).join("/")
}

/// The models, each with the shortest name that identifies it.
pub(super) fn list(site: &Site<'_>) -> Vec<Value> {
    let listed = |live: &Arc<dyn LiveModel>| {
        let own = live.identity();
        let names = [own.model.clone(), format!("{}/{}", own.protocol, own.model)];
        let finds =
            |name: &&String| site.registry.model_named(name).is_some_and(|other| other.identity() == own);
        let name = names.iter().find(finds).cloned().unwrap_or_else(|| full_name(own));
        json!({
            "name": name, "protocol": own.protocol, "kind": own.kind, "model": own.model,
            "scope": own.scope, "says": own.says,
        })
    };
    site.registry.models().map(listed).collect()
}

/// The model with this full or short name.
pub(super) fn named<'r>(site: &Site<'r>, name: &str) -> Option<&'r Arc<dyn LiveModel>> {
    let full = site.registry.models().find(|live| full_name(live.identity()) == name);
    full.or_else(|| site.registry.model_named(name))
}

/// The path along some tokens, with the alternatives in every state.
pub(super) fn path(live: &dyn LiveModel, body: &str) -> HttpResponse {
    let Ok(ask) = serde_json::from_str::<PathAsk>(body) else {
        return HttpResponse::wrong("a path is {\"tokens\": [...]}");
    };
    let walk = live.walk(&ask.tokens);
    let mut trace = walk.trace;
    if walk.followed < ask.tokens.len()
        && let Some(harness) = &mut trace.harness
    {
        let notice = format!(
            "{} of the {} steps of this link still exist; the next one is not on offer here any more.",
            harness.steps.len() - 1,
            ask.tokens.iter().filter(|token| !token.starts_with("init")).count(),
        );
        harness.extra.insert("notices".to_owned(), json!([notice]));
    }
    HttpResponse::json(trace.to_json())
}

/// Searches from the end of a path for the nearest state that breaks a property (any, or the given one) or reaches it.
pub(super) fn search(live: &dyn LiveModel, body: &str) -> HttpResponse {
    let Ok(ask) = serde_json::from_str::<PathAsk>(body) else {
        return HttpResponse::wrong("a search is {\"tokens\": [...], \"depth\": n}");
    };
    let depth = ask.depth.unwrap_or(12).min(200);
    let claims = live.claims();
    let wanted = claims.iter().filter(|claim| match &ask.property {
        Some(property) => claim.id == *property,
        None => claim.kind != "sometimes",
    });
    let reach =
        claims.iter().any(|claim| Some(&claim.id) == ask.property.as_ref() && claim.kind == "sometimes");
    if let Some(unknown) = ask.property.as_ref().filter(|id| claims.iter().all(|claim| claim.id != **id)) {
        return HttpResponse::wrong(format!("this model has no property {unknown}"));
    }
    let goal = Goal { properties: wanted.map(|claim| claim.id.clone()).collect(), depth };
    let found = live.find(&ask.tokens, &goal, SEARCH_STATES);
    let Found { states, exhausted, ended, .. } = found;
    let (sentence, tokens) = match found.trace {
        Some(trace) => {
            let steps = trace.harness.map(|harness| harness.steps).unwrap_or_default();
            let tokens: Vec<String> = steps.into_iter().map(|step| step.token).collect();
            let text = claims.iter().find(|claim| Some(&claim.id) == found.property.as_ref());
            let text = text.map_or("", |claim| &claim.text);
            let does = if reach { "reaches" } else { "breaks" };
            (
                format!("found, {} from the start: it {does} “{text}”.", plural(tokens.len() - 1, "step")),
                tokens,
            )
        }
        None => (nothing(reach, depth, states, exhausted, ended), Vec::new()),
    };
    let is_found = !tokens.is_empty();
    HttpResponse::value(&json!({
        "found": is_found, "sentence": sentence, "tokens": tokens, "complete": exhausted, "ended": ended,
    }))
}

/// The message of a search that found nothing.
fn nothing(reach: bool, depth: usize, states: u64, exhausted: bool, ended: bool) -> String {
    let what = if reach { "it is not reached" } else { "nothing breaks" };
    match (exhausted, ended) {
        (_, true) => {
            format!("{what}, however far the run goes on ({}, all there are).", plural(states, "state"))
        }
        (true, false) => {
            format!("{what} within {} ({}, all of them).", plural(depth, "step"), plural(states, "state"))
        }
        (false, false) => {
            format!(
                "nothing found among {}; there are more within {}.",
                plural(states, "state"),
                plural(depth, "step")
            )
        }
    }
}

/// The first states, level by level.
pub(super) fn graph(live: &dyn LiveModel, cap: usize) -> HttpResponse {
    let graph = live.graph(cap.clamp(1, MOST_STATES));
    let claims: Vec<Value> = live
        .claims()
        .into_iter()
        .map(|claim| json!({ "id": claim.id, "text": claim.text, "kind": claim.kind }))
        .collect();
    let Ok(Value::Object(mut all)) = serde_json::to_value(&graph) else {
        return HttpResponse::broken("the graph cannot be written");
    };
    all.insert("model".to_owned(), json!(live.identity().model));
    all.insert("says".to_owned(), json!(live.identity().says));
    all.insert("kinds".to_owned(), json!(live.kinds()));
    all.insert("claims".to_owned(), Value::Array(claims));
    HttpResponse::value(&Value::Object(all))
}
