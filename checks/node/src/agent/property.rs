//! The properties of the agent.

use crate::history::{Agents, Pending, Rule};
use crate::start::{Model, State};
use quorate::world::Member;
use quorate_core::catalog::Query;
use quorate_spec::Claims;

/// The key that all clients write and read.
pub(super) const KEY: &str = "key";

fn agents(world: &State) -> &Agents {
    world.ghost().agents.as_ref().expect("the scope has agents")
}

pub(super) fn fresh(claims: &mut Claims<Model>) {
    let text =
        "a consistent read of the catalog, or a default read at a follower, sees every acknowledged write";
    claims
        .always("ND-S12", text, |_, world| world.ghost().verdicts.on(Rule::Fresh))
        .when(|_, world| world.ghost().verdicts.was_applied(Rule::Fresh));
}

pub(super) fn unlogged(claims: &mut Claims<Model>) {
    claims.always("ND-S13", "a read of the catalog writes no log entry", |_, world| match agents(world) {
        Agents { writes, entries, .. } if entries > writes => {
            Err(format!("the catalog has {entries} entries for {writes} writes"))
        }
        _ => Ok(()),
    });
}

pub(super) fn wakes(claims: &mut Claims<Model>) {
    let text =
        "a blocking query is answered exactly when its server has a newer result, also from a snapshot";
    claims.always("ND-S14", text, no_change_is_missed).when(|_, world| {
        world.ghost().verdicts.was_applied(Rule::Wake)
            || agents(world).pending.values().any(|it| matches!(it, Pending::Watch(..)))
    });
}

pub(super) fn index(claims: &mut Claims<Model>) {
    let text = "the index of a query never goes back when its client moves to another server";
    claims
        .always("ND-S15", text, |_, world| world.ghost().verdicts.on(Rule::Index))
        .when(|_, world| world.ghost().verdicts.was_applied(Rule::Index));
}

pub(super) fn timer(claims: &mut Claims<Model>) {
    let text = "a timer of the catalog elapses only after its whole duration, counted from its last renewal";
    claims
        .always("ND-S16", text, |_, world| world.ghost().verdicts.on(Rule::Timer))
        .when(|_, world| world.ghost().verdicts.was_applied(Rule::Timer));
}

pub(super) fn probe(claims: &mut Claims<Model>) {
    let text = "a repeated result of a probe has no effect, nor has one for an earlier definition";
    claims
        .always("ND-S17", text, |_, world| world.ghost().verdicts.on(Rule::Probe))
        .when(|_, world| world.ghost().verdicts.was_applied(Rule::Probe));
}

pub(super) fn guard(claims: &mut Claims<Model>) {
    let text = "no entry or chunk of the catalog is stored before its first request, or before every voter can read it";
    claims.always("ND-S18", text, is_stored_by_consent).when(|_, world| agents(world).first_writer.is_some());
    claims.sometimes("ND-R7", "a request is refused because of an older release", |_, world| {
        agents(world).has_refused
    });
}

fn no_change_is_missed(_: &Model, world: &State) -> Result<(), String> {
    for (on, pending) in agents(world).pending.iter() {
        let Pending::Watch(id, after) = *pending else { continue };
        let Some(Member::Server(server)) = world.machine(id) else { continue };
        let index = server.node().state().catalog().index(&Query::Entry(KEY.into()));
        if index > after {
            return Err(format!("{on} waits for an index above {after}, but server {id} has {index}"));
        }
    }
    world.ghost().verdicts.on(Rule::Wake)
}

fn is_stored_by_consent(model: &Model, world: &State) -> Result<(), String> {
    let Agents { first_writer: Some(server), is_requested, supporting, .. } = agents(world) else {
        return Ok(());
    };
    let (known, peers) = (supporting.len(), usize::from(model.scope().config.servers - 1));
    match is_requested {
        false => Err(format!("server {server} stores the catalog, but no client has asked for it")),
        true if known < peers => {
            Err(format!("server {server} stores the catalog, but only {known} of {peers} peers can read it"))
        }
        true => Ok(()),
    }
}
