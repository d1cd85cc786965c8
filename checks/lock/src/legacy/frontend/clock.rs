//! A scope in which the server's clock is not zero.

use super::{
    Model,
    clients::{Behaviour, LOCK},
    history::History,
    machine::Party,
    scopes::{self, InScope},
};
use quorate::world::{Member, Step, World, WorldModel};
use quorate_core::lock::frontend::FrontendRequest;
use quorate_spec::Violation;

/// The readings of the clock. Those after the first do not fit in 32 bits, and the clock is set back once.
const CLOCK_MS: [u64; 3] = [0, 1_700_000_000_123, 1_699_999_999_871];

/// One client takes the recipe's lock and another a native lock, while their server's clock changes.
#[inline]
pub(super) fn scope() -> InScope {
    let mut scope = InScope { name: "clock", ..scopes::queue(2, 0) };
    scope.config.client.does = |id| if id.0 == 1 { Behaviour::Recipe } else { Behaviour::Lock };
    scope.requests = CLOCK_MS[1..].iter().map(|ms| Member::Server(FrontendRequest::Time(*ms))).collect();
    scope
}

#[inline]
pub(super) fn model(scope: InScope) -> Model {
    WorldModel::new(scope).claim(|claims| {
        claims
            .every_step(
                "timestamp",
                "a new node or lock holder carries the time of its server's clock",
                |step| new_time(step) == Some(CLOCK_MS[step.before.left().next_request as usize]),
            )
            .because(why_misdated)
            .on(|step| step.before.left().next_request > 0 && new_time(step).is_some());
    })
}

/// The timestamp of the node or the holder that the step adds.
#[inline]
fn new_time(step: &Step<Party, History>) -> Option<u64> {
    times(step.before)
        .into_iter()
        .zip(times(step.after))
        .find_map(|(before, after)| after.filter(|_| before.is_none()))
}

#[inline]
fn times(world: &World<Party, History>) -> [Option<u64>; 2] {
    let (service, folder) = (&world.ghost().service, world.ghost().folder);
    let holder = service.locks.get(LOCK).and_then(|lock| lock.holders.first());
    [service.tree.children(folder).next().map(|(_, node)| node.changed_ms), holder.map(|hold| hold.asked_ms)]
}

#[inline]
fn why_misdated(run: &Violation<Model>) -> Option<String> {
    let step = &run.step()?;
    Some(format!(
        "the server's clock reads {} ms, but the timestamp is {} ms",
        CLOCK_MS[step.before.left().next_request as usize],
        new_time(step)?
    ))
}
