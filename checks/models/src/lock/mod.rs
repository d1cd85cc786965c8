//! The models of the lock service, with the expected result of each claim in each scope.

mod liveness;
mod marks;

use crate::scoped::scoped;
use quorate::check::Search;
use quorate::registry::Registry;
use quorate_model::{
    Scope,
    lock::{clock, native, recipe, tree},
};

/// The protocol name under which locks are checked.
pub const PROTOCOL: &str = "lock";

/// Registers the protocol's name and description.
pub fn describe(registry: &mut Registry) {
    registry.protocol(PROTOCOL, "locks and coordination: a tree of nodes, and sessions that may expire");
}

/// Registers the searches of all lock models.
#[inline]
pub fn register(registry: &mut Registry) {
    register_shipped(registry);
    register_open_recipe(registry);
    register_native(registry);
}

/// Adds the search of the recipe with the steps that the node needs.
#[inline]
fn register_open_recipe(registry: &mut Registry) {
    let scope = Scope {
        name: "open-2",
        says: "2 clients join, and may give up; one session may expire, and one reply be lost",
        model: recipe::open::OpenRecipe::new(2, 2, 1),
        depth: None,
        expect: Vec::new(),
    };

    let search = scoped(PROTOCOL, "recipe", scope, "use quorate_model::lock::recipe::open::OpenRecipe;");
    registry.add(search.bound("clients", 2).in_tier(quorate_spec::Tier::Full));
}

/// Registers the models of what `quorated` offers: all but that of the native locks.
#[inline]
pub fn register_shipped(registry: &mut Registry) {
    describe(registry);
    register_recipe(registry);
    for scope in clock::scopes::all() {
        registry.add(session_clock(scope));
    }
    for planted in clock::planted::all() {
        registry.add(session_clock(planted.scope).planted(planted.id));
    }
    for scope in tree::scopes::all() {
        registry.add(data_tree(scope));
    }
    for planted in tree::planted::all() {
        registry.add(data_tree(planted.scope).planted(planted.id));
    }
    liveness::GRANTS.register(registry, PROTOCOL);
    liveness::DEAD_SESSION.register(registry, PROTOCOL);
    liveness::CATCH_UP.register(registry, PROTOCOL);
}

/// Adds the model of ZooKeeper's lock recipe, with its planted defects.
#[inline]
pub fn register_recipe(registry: &mut Registry) {
    for scope in recipe::scopes::all() {
        registry.add(lock_recipe(scope));
    }
    registry.add(lock_recipe(recipe::scopes::deep()).deep());
    for planted in recipe::planted::all() {
        registry.add(lock_recipe(planted.scope).planted(planted.id));
    }
}

/// Adds the model of the native locks, with its planted defects.
#[inline]
pub fn register_native(registry: &mut Registry) {
    for scope in native::scopes::all() {
        registry.add(native_lock(scope));
    }
    for planted in native::planted::all() {
        registry.add(native_lock(planted.scope).planted(planted.id));
    }
}

#[inline]
fn data_tree(scope: Scope<tree::Tree>) -> Search<tree::Tree> {
    let longest = scope.model.longest;
    scoped(PROTOCOL, "tree", scope, "use quorate_model::lock::tree::{Tree, planted::Defect::*};")
        .bound("writes", longest)
        .bound("sessions", 2)
}

#[inline]
fn lock_recipe(scope: Scope<recipe::Recipe>) -> Search<recipe::Recipe> {
    let recipe::Recipe { clients, servers, expiries, losses, moves, failovers, .. } = scope.model;
    let faults =
        [("expiries", expiries), ("lost replies", losses), ("moves", moves), ("failovers", failovers)];
    let search =
        scoped(PROTOCOL, "recipe", scope, "use quorate_model::lock::recipe::{Recipe, planted::Defect::*};")
            .marked(marks::of_recipe)
            .bound("clients", clients)
            .bound("servers", servers);
    let there = faults.into_iter().filter(|(_, bound)| *bound > 0);
    there.fold(search, |search, (name, bound)| search.bound(name, bound))
}

#[inline]
fn native_lock(scope: Scope<native::Native>) -> Search<native::Native> {
    let native::Native { capacity, clients, longest, .. } = scope.model;
    scoped(PROTOCOL, "native", scope, "use quorate_model::lock::native::{Native, planted::Defect::*};")
        .marked(marks::of_native)
        .bound("clients", clients)
        .bound("capacity", capacity)
        .bound("requests", longest)
}

#[inline]
fn session_clock(scope: Scope<clock::Sessions>) -> Search<clock::Sessions> {
    let clock::Sessions { servers, timeout, ticks, terms, writes, .. } = scope.model;
    scoped(PROTOCOL, "clock", scope, "use quorate_model::lock::clock::{Sessions, planted::Defect::*};")
        .bound("servers", servers)
        .bound("timeout", timeout)
        .bound("ticks", ticks)
        .bound("terms", terms)
        .bound("writes", writes)
}
