//! The models of load balancing, with the expected result of each claim in each scope.

mod liveness;

use crate::scoped::scoped;
use quorate::check::Search;
use quorate::registry::Registry;
use quorate_model::{
    Scope,
    balance::{catalog, choose, dispatch, health, overload, queries, requests, schedule},
};

/// The protocol name under which load balancing is checked.
pub const PROTOCOL: &str = "balance";

/// Registers the protocol's name and description.
pub fn describe(registry: &mut Registry) {
    registry.protocol(PROTOCOL, "service discovery, health checks and load balancing");
}

/// Registers the searches of all load-balancing models.
#[inline]
pub fn register(registry: &mut Registry) {
    describe(registry);
    register_choose(registry);
    for scope in schedule::scopes::all() {
        registry.add(round_robin(scope));
    }
    for planted in schedule::planted::all() {
        registry.add(round_robin(planted.scope).planted(planted.id));
    }
    for scope in health::scopes::all() {
        registry.add(check(scope));
    }
    for planted in health::planted::all() {
        registry.add(check(planted.scope).planted(planted.id));
    }
    for (tier, scope) in catalog::scopes::tiered() {
        registry.add(records(scope).in_tier(tier));
    }
    for (_, scope) in catalog::planted::all() {
        let id = scope.name;
        registry.add(records(scope).planted(id));
    }
    for (tier, scope) in dispatch::scopes::tiered() {
        registry.add(dispatching(scope).in_tier(tier));
    }
    for (_, scope) in dispatch::planted::all() {
        let id = scope.name;
        registry.add(dispatching(scope).planted(id));
    }
    for (tier, scope) in overload::scopes::tiered() {
        registry.add(overloading(scope).in_tier(tier));
    }
    for (_, scope) in overload::planted::all() {
        let id = scope.name;
        registry.add(overloading(scope).planted(id));
    }
    for scope in requests::scopes::all() {
        registry.add(tries(scope));
    }
    for planted in requests::planted::all() {
        registry.add(tries(planted.scope).planted(planted.id));
    }
    for scope in queries::scopes::all() {
        registry.add(watchers(scope));
    }
    for planted in queries::planted::all() {
        registry.add(watchers(planted.scope).planted(planted.id));
    }
    liveness::RECOVERY.register(registry, PROTOCOL);
    liveness::ROTATION.register(registry, PROTOCOL);
    liveness::CONVERGENCE.register(registry, PROTOCOL);
}

/// Adds the model of picking a host, with its planted defects.
#[inline]
pub fn register_choose(registry: &mut Registry) {
    for (tier, scope) in choose::scopes::tiered() {
        registry.add(picks(scope).in_tier(tier));
    }
    registry.add(picks(choose::scopes::deep()).deep());
    for planted in choose::planted::all() {
        registry.add(picks(planted.scope).planted(planted.id));
    }
}

#[inline]
fn watchers(scope: Scope<queries::Queries>) -> Search<queries::Queries> {
    let queries::Queries { replicas, watchers, longest, .. } = scope.model;
    scoped(PROTOCOL, "watchers", scope, "use quorate_model::balance::queries::{Queries, planted::Defect::*};")
        .bound("replicas", replicas)
        .bound("watchers", watchers)
        .bound("entries", longest)
}

#[inline]
fn tries(scope: Scope<requests::Requests>) -> Search<requests::Requests> {
    let requests::Requests { requests, hosts, tries, .. } = scope.model;
    scoped(
        PROTOCOL,
        "requests",
        scope,
        "use quorate_model::balance::requests::{Requests, planted::Defect::*};",
    )
    .bound("requests", requests)
    .bound("hosts", hosts)
    .bound("tries", tries)
}

#[inline]
fn dispatching(scope: Scope<dispatch::Dispatch>) -> Search<dispatch::Dispatch> {
    let dispatch::Dispatch { focus, longest, planted, .. } = scope.model;
    let uses = "use quorate_model::balance::dispatch::{Dispatch, planted::Defect::*, scopes::Focus};";
    scoped(PROTOCOL, "dispatch", scope, uses)
        .rust(uses, &format!("Dispatch::new(Focus::{focus:?}, {longest}, {planted:?})"))
        .bound("hosts", focus.hosts() as u64)
        .bound("steps", longest)
}

#[inline]
fn overloading(scope: Scope<overload::Overload>) -> Search<overload::Overload> {
    let overload::Overload { traffic, longest, planted, .. } = scope.model;
    let uses = "use quorate_model::balance::overload::{Overload, planted::Defect::*, scopes::Traffic};";
    scoped(PROTOCOL, "overload", scope, uses)
        .rust(uses, &format!("Overload::new(Traffic::{traffic:?}, {longest}, {planted:?})"))
        .bound("hosts", traffic.hosts() as u64)
        .bound("steps", longest)
}

#[inline]
fn records(scope: Scope<catalog::Catalog>) -> Search<catalog::Catalog> {
    let catalog::Catalog { longest, has_pairs, planted, .. } = scope.model;
    let uses = "use quorate_model::balance::catalog::{Catalog, planted::Defect::*};";
    scoped(PROTOCOL, "catalog", scope, uses)
        .rust(uses, &format!("Catalog::new({longest}, {has_pairs}, {planted:?})"))
        .bound("transactions", longest)
        .bound("operations in each", 1 + u8::from(has_pairs))
}

#[inline]
fn check(scope: Scope<health::Check>) -> Search<health::Check> {
    let health::Check { longest, registrations, .. } = scope.model;
    scoped(PROTOCOL, "health", scope, "use quorate_model::balance::health::{Check, planted::Defect::*};")
        .bound("results", longest)
        .bound("registrations", registrations)
}

#[inline]
fn picks(scope: Scope<choose::Choose>) -> Search<choose::Choose> {
    let choose::Choose { requests, changes, ticks, .. } = scope.model;
    let hosts = scope.model.weights.len() as u64;
    let uses = "use quorate_model::balance::choose::{Choose, Panic::*, Policy::*, planted::Defect::*};";
    let expression = format!("{:?}", scope.model).replace("weights: [", "weights: vec![");
    let search = scoped(PROTOCOL, "choose", scope, uses)
        .rust(uses, &expression)
        .bound("hosts", hosts)
        .bound("requests", requests);
    let changing = [("changes", changes), ("ticks", ticks)].into_iter().filter(|(_, bound)| *bound > 0);
    changing.fold(search, |search, (name, bound)| search.bound(name, bound))
}

#[inline]
fn round_robin(scope: Scope<schedule::Schedule>) -> Search<schedule::Schedule> {
    let (hosts, heaviest) = (scope.model.hosts as u64, scope.model.heaviest);
    scoped(
        PROTOCOL,
        "round-robin",
        scope,
        "use quorate_model::balance::schedule::{Schedule, planted::Defect::*};",
    )
    .bound("hosts", hosts)
    .bound("greatest weight", heaviest)
}
