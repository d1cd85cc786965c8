//! The reason for a violation of each claim.

use super::*;
use quorate_spec::Violation;
use quorate_spec::words::{list, named, plural};

pub(super) fn choice(run: &Violation<Handles>) -> Option<String> {
    let state = run.last;
    let Choice { limit, rivals, picked, .. } = state.choice.as_ref()?;
    let loads = rivals.iter().map(|it| {
        let latency = it.latency_us.map_or(String::new(), |us| format!(", {us} µs"));
        format!("{} ({} in flight, weight {}{latency})", it.id.0, it.requests, it.weight)
    });
    Some(format!(
        "the pick takes {} from {}, under a limit of {limit} in flight",
        named("host", picked.map(|it| it.0)),
        named("eligible host", loads)
    ))
}

pub(super) fn is_conserved(run: &Violation<Handles>) -> Option<String> {
    let state = run.last;
    let counts = state
        .counts
        .iter()
        .map(|it| format!("one that serves {} counts {} and admits {} more", it.held, it.counted, it.free));
    Some(format!("each host has a limit of {}, but {}", plural(limit(state), "request"), list(counts)))
}

pub(super) fn is_of_one_version(run: &Violation<Handles>) -> Option<String> {
    let state = run.last;
    let shown =
        (0..).zip(&state.shown).filter_map(|(id, it)| Some(format!("{id} (weight {})", it.as_ref().ok()?)));
    Some(format!(
        "the last version has {}, but the snapshot offers {}",
        published(state),
        named("host", shown)
    ))
}

pub(super) fn every_host_is_served(run: &Violation<Handles>) -> Option<String> {
    let state = run.last;
    Some(format!(
        "the last version has {}, but {REQUESTS} requests went to {}",
        published(state),
        named("host", state.served.iter())
    ))
}

fn published(state: &State) -> String {
    let hosts = VERSIONS[state.version].iter().map(|(id, weight, is_healthy)| match is_healthy {
        true => format!("{id} (weight {weight})"),
        false => format!("{id} (unhealthy)"),
    });
    named("host", hosts)
}
