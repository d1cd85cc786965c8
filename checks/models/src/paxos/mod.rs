//! The Paxos models, with the expected result of each claim in each scope.

pub mod agreed;
mod inductive;
mod liveness;
mod marks;

pub use liveness::register_duel;

use crate::scoped::scoped;
use quorate::check::Search;
use quorate::registry::Registry;
use quorate::trace::Form;
use quorate_model::Scope;
use quorate_model::paxos::naive::Variant::{N4, N5, N6};
use quorate_model::paxos::{agreed as agreed_model, log, naive, single_decree, voting};
use quorate_spec::Tier;

/// The protocol name under which Paxos is checked.
pub const PROTOCOL: &str = "paxos";

/// Registers the searches of all Paxos models, starting with the naive tutorial variants.
#[inline]
pub fn register(registry: &mut Registry) {
    register_tutorial(registry);
    lamport(registry);
    slots(registry);
    planted(registry);
    inductive::register(registry);
    liveness::register(registry);
}

/// Registers the protocol's name and description, and the seven variants of the naive tutorial Paxos.
#[inline]
pub fn register_tutorial(registry: &mut Registry) {
    registry.protocol(PROTOCOL, "consensus on one value, and on a replicated log");
    for (variant, scope) in naive::planted::all() {
        let bounds = [
            ("proposers", scope.model.proposers),
            ("acceptors", scope.model.acceptors()),
            ("learners", scope.model.learners),
            ("crashes", scope.model.crashes),
        ];
        let uses = "use quorate_model::paxos::naive::{Naive, Variant::*};";
        let has_many_states = matches!(variant, N4 | N5 | N6) || scope.model.proposers > 2;
        let tier = if has_many_states { Tier::Full } else { Tier::Quick };
        let search = scoped(PROTOCOL, variant.name(), scope, uses).in_tier(tier);
        registry.add(bounds.into_iter().fold(search, |search, (name, bound)| search.bound(name, bound)));
    }
}

/// Adds Lamport's `Voting` and `Paxos`, for one value.
#[inline]
fn lamport(registry: &mut Registry) {
    registry.add(
        Search::new(PROTOCOL, "voting", voting::Voting, Form::serde())
            .scope("3-ballots", "Lamport's Voting: the safety argument of Paxos, without messages")
            .bound("acceptors", 3)
            .bound("ballots", 3)
            .bound("values", 2)
            .rust("use quorate_model::paxos::voting::Voting;", "Voting"),
    );
    register_single_decree(registry);
}

/// Adds Lamport's Paxos for one value, without its planted defects.
#[inline]
pub fn register_single_decree(registry: &mut Registry) {
    for (tier, scope) in single_decree::scopes::tiered() {
        registry.add(decree(scope).in_tier(tier));
    }
}

/// Adds Paxos over slots, with its planted defects.
#[inline]
pub fn register_log(registry: &mut Registry) {
    for (tier, scope) in log::scopes::tiered() {
        registry.add(over_slots(scope).in_tier(tier));
    }
    for (tier, planted) in log::planted::tiered() {
        registry.add(over_slots(planted.scope).planted(planted.id).in_tier(tier));
    }
}

/// Adds Paxos over slots, and the agreed log that services run on.
#[inline]
fn slots(registry: &mut Registry) {
    register_log(registry);
    for scope in agreed_model::scopes::all() {
        registry.add(agreed_log(scope));
    }
}

/// Adds the defects planted in Lamport's Paxos and in the agreed log.
#[inline]
fn planted(registry: &mut Registry) {
    for (tier, planted) in single_decree::planted::tiered() {
        // A repeated promise (`p11-promises`) breaks nothing while ballots are unique, so this defect must go
        // undetected.
        let is_harmless = planted.scope.name == "p11-promises";
        let search = decree(planted.scope).planted(planted.id).in_tier(tier);
        registry.add(if is_harmless { search.waive("planted", "ballots are unique") } else { search });
    }
    for planted in agreed_model::planted::all() {
        registry.add(agreed_log(planted.scope).planted(planted.id));
    }
}

#[inline]
fn decree(scope: Scope<single_decree::Paxos>) -> Search<single_decree::Paxos> {
    let single_decree::Paxos { acceptors, values, ballots, quorum, restarts, .. } = scope.model;
    scoped(
        PROTOCOL,
        "single-decree",
        scope,
        "use quorate_model::paxos::single_decree::{Paxos, planted::Defect::*};",
    )
    .bound("acceptors", acceptors)
    .bound("values", values)
    .bound("ballots", ballots)
    .bound("quorum", quorum)
    .bound("restarts", restarts)
}

#[inline]
fn over_slots(scope: Scope<log::Log>) -> Search<log::Log> {
    let log::Log { slots, ballots, replicas, observers, restarts, reads, .. } = scope.model;
    let added =
        [("replicas", replicas), ("observers", observers), ("restarting", restarts), ("reads", reads)];
    let search = scoped(PROTOCOL, "log", scope, "use quorate_model::paxos::log::{Log, planted::Defect::*};")
        .marked(marks::over_slots)
        .bound("slots", slots)
        .bound("ballots", ballots);
    let there = added.into_iter().filter(|(_, bound)| *bound > 0);
    there.fold(search, |search, (name, bound)| search.bound(name, bound))
}

#[inline]
fn agreed_log(scope: Scope<agreed_model::Agreed>) -> Search<agreed_model::Agreed> {
    let agreed_model::Agreed { servers, clients, commands, evictions, reads, restarts, .. } = scope.model;
    let added = [("evictions", evictions), ("reads", reads), ("restarting", restarts.into())];
    let search =
        scoped(PROTOCOL, "agreed", scope, "use quorate_model::paxos::agreed::{Agreed, planted::Defect::*};")
            .marked(marks::agreed)
            .bound("servers", servers)
            .bound("clients", clients)
            .bound("commands of each", commands);
    let there = added.into_iter().filter(|(_, bound)| *bound > 0);
    there.fold(search, |search, (name, bound)| search.bound(name, bound))
}
