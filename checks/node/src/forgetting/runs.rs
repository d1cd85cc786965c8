//! Random runs of three servers with every other fault too.

use super::property::{
    emptied_voter_returns, has_forked, no_false_accusation, no_false_reply, nodes, one_history_is_served,
};
use super::{Model, forgetful};
use crate::history::{History, Mechanism, Party};
use crate::property::{agreement, durability, replies};
use crate::random;
use crate::start::{Bounds, State};
use quorate::simulate::Random;
use quorate::world::{CrashLoss, DiskFaults, Event};
use quorate_core::node::Fault;
use quorate_spec::Tier;
use std::ops::Range;

pub(super) const STEPS: usize = 3_000;

/// Every batch: its tier, its description, its world and its seeds.
#[inline]
pub(super) fn tiered() -> Vec<(Tier, &'static str, Model, Range<u64>)> {
    let rolled_back = "as wild, with disks that are truncated and reverted";
    let emptied = "as wild, with disks that are emptied and replaced without a command";
    vec![
        (Tier::Full, rolled_back, rolling_back("wild-disks"), 0..30),
        (Tier::Deep, rolled_back, rolling_back("wild-disks-long"), 1_000..1_250),
        (Tier::Full, emptied, emptying("wild-emptied"), 0..15),
        (Tier::Deep, emptied, emptying("wild-emptied-long"), 1_000..1_200),
    ]
}

/// The wait for peers is so short that it often times out.
fn scope(name: &'static str) -> Bounds {
    let mut config = random::settings();
    config.retry_ticks = 3;
    random::scope_of(name, vec![config; 3])
}

#[inline]
fn rolling_back(name: &'static str) -> Model {
    let model = scope(name).forgetting();
    let model = model.claim(no_false_accusation).claim(no_false_reply).claim(one_history_is_served);
    forgetful(model, DiskFaults::new().truncations(1, 4).reverts(1))
}

#[inline]
fn emptying(name: &'static str) -> Model {
    let mut scope = scope(name);
    scope.crash_takes = CrashLoss::Either;
    scope.past = || History::default().and_changes();

    let model = scope.forgetting().claim(agreement).claim(replies).claim(durability);
    forgetful(model.claim(no_false_accusation).claim(emptied_voter_returns), DiskFaults::new())
}

#[inline]
pub(super) fn pick(model: &Model, world: &State, random: &mut Random) -> Option<Event<Party>> {
    random::draw(model, world, random, &|event| weight(world, event))
}

/// A disk forgets most often when that can fork the log: another server lags, and the one that is ahead cannot speak up.
fn weight(world: &State, event: &Event<Party>) -> usize {
    match event {
        Event::Rollback { node, .. } => {
            let chosen = world.ghost().log.values.len() as u64;
            let mut reachable =
                nodes(world).filter(|peer| peer.id() != *node && !world.is_cut(peer.id(), *node));
            let is_unwitnessed = reachable.all(|peer| peer.replica().durable().end().0 < chosen);
            if is_unwitnessed { 100 } else { 1 }
        }
        _ => random::weight(world, event),
    }
}

pub(super) fn tally(_: &Model, world: &State) -> Vec<(&'static str, u64)> {
    if world.ghost().changes.is_some() {
        let is_replaced = world.ghost().verdicts.has_exercised(Mechanism::Replacement);
        return vec![("runs with a replaced disk", is_replaced.into())];
    }

    let faults: Vec<Fault> = nodes(world).filter_map(|node| node.fault()).collect();
    vec![
        (
            "runs that find out a forgetful server",
            faults.iter().any(|fault| *fault != Fault::Diverged).into(),
        ),
        ("runs with two histories", has_forked(world).into()),
    ]
}
