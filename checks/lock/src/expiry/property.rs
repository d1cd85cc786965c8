//! The claims on servers, beside those of the specification.

use super::{history::History, machine::Server};
use quorate::world::{World, WorldModel};
use quorate_spec::Claims;

type Model = WorldModel<Server, History>;

/// Adds the claims.
pub(super) fn claims(claims: &mut Claims<Model>) {
    claims
        .always(
            "LK-S11",
            "nothing after the end: a server refuses the session from its proposal to end it on, until that is settled",
            refuses_in_time,
        )
        .when(somebody_refuses);
}

/// LK-S11, between the proposal and the end. `SessionTrackerImpl.setSessionClosing` of ZooKeeper 3.8.
pub fn refuses_in_time(_: &Model, world: &World<Server, History>) -> bool {
    (0..).zip(world.nodes()).all(|(id, node)| {
        let has_proposed =
            world.ghost().servers.get(&quorate_machine::NodeId(id)).is_some_and(|watch| watch.closing);
        node.driver()
            .is_none_or(|driver| driver.machine().refuses().is_none_or(|refuses| refuses == has_proposed))
    })
}

fn somebody_refuses(_: &Model, world: &World<Server, History>) -> bool {
    world
        .nodes()
        .iter()
        .any(|node| node.driver().is_some_and(|driver| driver.machine().refuses() == Some(true)))
}
