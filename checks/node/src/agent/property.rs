//! The properties of the agent.

use super::findings::{Findings, Rule as Finding};
use super::outlook::{self, is_fault};
use super::refine::{Checks, Countdowns, Watches};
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

pub(super) fn reply(claims: &mut Claims<Model>) {
    let text = "a request for the catalog gets one reply, with its server's state or its entry's outcome, and waits or is interrupted only as its mode says";
    claims
        .always("ND-S50", text, |_, world| of_replies(world).on(Finding::Reply))
        .when(|_, world| of_replies(world).was_applied(Finding::Reply));
}

pub(super) fn recent(claims: &mut Claims<Model>) {
    let text = "a read of the catalog is as recent as its mode and its client's index demand";
    claims
        .always("ND-S51", text, |_, world| of_replies(world).on(Finding::Recent))
        .when(|_, world| of_replies(world).was_applied(Finding::Recent));
}

pub(super) fn remembered(claims: &mut Claims<Model>) {
    let text =
        "a restarted server never answers with an older result than the chosen entries on its disk give";
    claims
        .always("ND-S52", text, |_, world| of_replies(world).on(Finding::Remembered))
        .when(|_, world| of_replies(world).was_applied(Finding::Remembered));
}

pub(super) fn blocking(claims: &mut Claims<Model>) {
    let text =
        "a blocking query returns exactly when its response changes or its wait ends, with the newest index";
    claims
        .always("ND-S53", text, |_, world| of_replies(world).on(Finding::Blocking))
        .when(|_, world| of_replies(world).was_applied(Finding::Blocking));
}

pub(super) fn pace(claims: &mut Claims<Model>) {
    let text = "a check is probed by its present definition, at its interval";
    claims
        .always("ND-S54", text, |_, world| of_checks(world).on(Finding::Pace))
        .when(|_, world| of_checks(world).was_applied(Finding::Pace));
}

pub(super) fn stored(claims: &mut Claims<Model>) {
    let text = "the status that a check's probes give it is in the catalog, or proposed";
    claims
        .always("ND-S55", text, |_, world| of_checks(world).on(Finding::Stored))
        .when(|_, world| of_checks(world).was_applied(Finding::Stored));
}

pub(super) fn awaited(claims: &mut Claims<Model>) {
    let text = "the responsible server, and no other, waits for each timer of the catalog: for its duration and one tick";
    claims
        .always("ND-S56", text, |_, world| of_timers(world).on(Finding::Awaited))
        .when(|_, world| of_timers(world).was_applied(Finding::Awaited));
}

pub(super) fn sessions_last(claims: &mut Claims<Model>) {
    let text = "on one continuation: a session of the catalog that is in use at a member with a quorum is never ended";
    claims
        .always_step("ND-S57", text, |model, before, event, after| {
            if is_fault(model, before, event, after) { outlook::sessions_last(model, after) } else { Ok(()) }
        })
        .when_step(is_fault);
}

pub(super) fn deaths_show(claims: &mut Claims<Model>) {
    let text = "on one continuation: with a connected majority, whatever other links stay cut, a dead instance ends up not passing, and every timer elapses";
    claims
        .always_step("ND-L10", text, |model, before, event, after| {
            if is_fault(model, before, event, after) { outlook::deaths_show(model, after) } else { Ok(()) }
        })
        .when_step(is_fault);
}

pub(super) fn recovery(claims: &mut Claims<Model>) {
    let text = "on one continuation: once links heal, every server with a quorum is alive in the catalog, answers its requests, and lets live instances pass";
    claims
        .always_step("ND-L11", text, |model, before, event, after| {
            if is_fault(model, before, event, after) { outlook::agents_recover(model, after) } else { Ok(()) }
        })
        .when_step(is_fault);
}

fn of_replies(world: &State) -> &Findings {
    &world.ghost().observer::<Watches>().replies.findings
}

fn of_checks(world: &State) -> &Findings {
    &world.ghost().observer::<Checks>().findings
}

fn of_timers(world: &State) -> &Findings {
    &world.ghost().observer::<Countdowns>().findings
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
    let known = supporting.len();
    let peers = usize::from(model.config.servers - 1);
    match is_requested {
        false => Err(format!("server {server} stores the catalog, but no client has asked for it")),
        true if known < peers => {
            Err(format!("server {server} stores the catalog, but only {known} of {peers} peers can read it"))
        }
        true => Ok(()),
    }
}
