//! The endpoints for exploring a model interactively: paths, searches from a state, and the initial state graph.

use super::site::{HttpResponse, Site};
use crate::check::{Found, Goal, LiveModel};
use crate::judge::ClaimKind;
use crate::registry::Registry;
use quorate_spec::words::plural;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The maximum number of states that one search examines.
const SEARCH_STATES: u64 = 200_000;

/// The maximum number of states in a graph.
const MAX_GRAPH_STATES: usize = 20_000;

#[derive(Deserialize)]
struct PathRequest {
    #[serde(default)]
    tokens: Vec<String>,
    #[serde(default)]
    depth: Option<usize>,
    #[serde(default)]
    property: Option<String>,
}

/// The models, each with the shortest name that identifies it.
pub(super) fn list(site: &Site<'_>) -> Vec<Value> {
    let mut seen = BTreeSet::new();
    let listed = |live: &Arc<dyn LiveModel>| {
        let own = live.identity();
        let names = [own.model.clone(), format!("{}/{}", own.protocol, own.model)];

        // A short name selects the first scope of a model, so the others need no lookup.
        let is_first = seen.insert(names[1].clone());
        let finds = |name: &&String| {
            is_first && site.registry.model_named(name).is_some_and(|other| other.identity() == own)
        };
        let name = names.iter().find(finds).cloned().unwrap_or_else(|| own.full_name());
        json!({
            "name": name, "protocol": own.protocol, "kind": own.kind, "model": own.model,
            "scope": own.scope, "says": own.says, "subject": super::listed::subject(own.runs_code),
        })
    };
    site.registry.models().map(listed).collect()
}

/// The model with this full or short name.
pub(super) fn named<'r>(registry: &'r Registry, name: &str) -> Option<&'r Arc<dyn LiveModel>> {
    let full = registry.models().find(|live| live.identity().full_name() == name);
    full.or_else(|| registry.model_named(name))
}

/// Replays the request's tokens, each of which names one action. Returns the resulting path, with the enabled
/// actions in every state.
pub(super) fn path(live: &dyn LiveModel, body: &str) -> HttpResponse {
    let Ok(request) = serde_json::from_str::<PathRequest>(body) else {
        return HttpResponse::wrong("expected a body of the form {\"tokens\": [...]}");
    };
    let walk = live.walk(&request.tokens);
    let mut trace = walk.trace;
    if walk.followed < request.tokens.len()
        && let Some(harness) = &mut trace.harness
    {
        let notice = format!(
            "{} of the {} steps of this link still exist; the next one is no longer enabled.",
            harness.steps.len() - 1,
            request.tokens.iter().filter(|token| !token.starts_with("init")).count(),
        );
        harness.extra.insert("notices".to_owned(), json!([notice]));
    }
    HttpResponse::json(trace.to_json())
}

/// Searches from the end of a path for the nearest violation. If the request names a property, searches only
/// for a violation of that property or, for a `sometimes` claim, for a state that satisfies it.
pub(super) fn search(live: &dyn LiveModel, body: &str) -> HttpResponse {
    let Ok(request) = serde_json::from_str::<PathRequest>(body) else {
        return HttpResponse::wrong("expected a body of the form {\"tokens\": [...], \"depth\": n}");
    };
    let depth = request.depth.unwrap_or(12).min(200);
    let claims = live.claims();
    let wanted = claims.iter().filter(|claim| match &request.property {
        Some(property) => claim.id == *property,
        None => claim.kind != "sometimes" && claim.class != ClaimKind::Liveness,
    });
    let reach =
        claims.iter().any(|claim| Some(&claim.id) == request.property.as_ref() && claim.kind == "sometimes");
    if let Some(unknown) = request.property.as_ref().filter(|id| claims.iter().all(|claim| claim.id != **id))
    {
        return HttpResponse::wrong(format!("this model has no property {unknown}"));
    }
    if let Some(claim) = wanted.clone().find(|claim| claim.class == ClaimKind::Liveness) {
        return HttpResponse::wrong(format!(
            "{} is a liveness claim, which only `check` evaluates",
            claim.id
        ));
    }
    let goal = Goal { properties: wanted.map(|claim| claim.id.clone()).collect(), depth };
    let found = live.find(&request.tokens, &goal, SEARCH_STATES);
    let Found { states, exhausted, ended, .. } = found;
    let (sentence, tokens) = match found.trace {
        Some(trace) => {
            let steps = trace.harness.map(|harness| harness.steps).unwrap_or_default();
            let tokens: Vec<String> = steps.into_iter().map(|step| step.token).collect();
            let text = claims.iter().find(|claim| Some(&claim.id) == found.property.as_ref());
            let text = text.map_or("", |claim| &claim.text);
            let does = if reach { "reaches" } else { "violates" };
            (format!("found a run of {}: it {does} “{text}”.", plural(tokens.len() - 1, "step")), tokens)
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
    let what = if reach { "the property is not reached" } else { "no violation" };
    match (exhausted, ended) {
        (_, true) => {
            format!("{what} in any continuation (searched exhaustively: {}).", plural(states, "state"))
        }
        (true, false) => {
            format!(
                "{what} within {} (searched exhaustively: {}).",
                plural(depth, "step"),
                plural(states, "state")
            )
        }
        (false, false) => {
            format!(
                "nothing found in the first {}; more states are reachable within {}.",
                plural(states, "state"),
                plural(depth, "step")
            )
        }
    }
}

/// Responds with the state graph of the first `cap` states in breadth-first order.
pub(super) fn graph(live: &dyn LiveModel, cap: usize) -> HttpResponse {
    let (graph, steps) = live.labelled_graph(cap.clamp(1, MAX_GRAPH_STATES));
    let claims: Vec<Value> = live
        .claims()
        .into_iter()
        .map(|claim| json!({ "id": claim.id, "text": claim.text, "kind": claim.kind }))
        .collect();
    let Ok(Value::Object(mut all)) = serde_json::to_value(&graph) else {
        return HttpResponse::broken("cannot serialize the graph");
    };
    all.insert("model".to_owned(), json!(live.identity().model));
    all.insert("steps".to_owned(), json!(steps));
    all.insert("says".to_owned(), json!(live.identity().says));
    all.insert("kinds".to_owned(), json!(live.kinds()));
    all.insert("claims".to_owned(), Value::Array(claims));
    HttpResponse::value(&Value::Object(all))
}
