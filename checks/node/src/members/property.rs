//! The properties that keep a cluster available across a change. The model has those that agreement depends on.

use crate::disk::voters;
use crate::history::Rule;
use crate::start::{Model, State};
use quorate_spec::Claims;

pub(super) fn caught_up(claims: &mut Claims<Model>) {
    let text = "a server becomes a voter only after it has executed what preceded the change";
    claims
        .always("ND-S19", text, |_, world| world.ghost().verdicts.on(Rule::CaughtUp))
        .when(|_, world| world.ghost().verdicts.was_applied(Rule::CaughtUp));
}

pub(super) fn quorum(claims: &mut Claims<Model>) {
    let text =
        "a configuration begins only after a majority of its voters has executed what preceded the change";
    claims
        .always("ND-S20", text, |_, world| world.ghost().verdicts.on(Rule::Quorum))
        .when(|_, world| world.ghost().verdicts.was_applied(Rule::Quorum));
}

pub(super) fn established(claims: &mut Claims<Model>) {
    let text = "a change is reported as made only when a majority of the new voters has it on disk";
    claims.always("ND-S21", text, is_established).when(|_, world| world.ghost().changes().announced > 0);
}

pub(super) fn reaches_write(claims: &mut Claims<Model>) {
    claims.sometimes("ND-R8", "a write is acknowledged in a new configuration", |_, world| {
        (1..world.ghost().connections.acknowledged.0).contains(&world.ghost().changes().newest().version().0)
    });
}

/// A disk that was lost since then counts.
fn is_established(_: &Model, world: &State) -> Result<(), String> {
    let changes = world.ghost().changes();
    let (number, membership) = (changes.announced, &changes.memberships[changes.announced as usize]);
    let holders = voters(membership).filter(|(server, named)| {
        let disk = &world.node(*server).durable().0;
        disk.number() != *named || disk.configuration() >= number
    });
    match (holders.count(), voters(membership).count()) {
        (holders, all) if holders * 2 > all => Ok(()),
        (holders, all) => Err(format!(
            "configuration {number} is reported as made, but only {holders} of its {all} voters have it on disk"
        )),
    }
}
