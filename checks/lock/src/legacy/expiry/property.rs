//! The claims on servers, in addition to those of the specification.

use super::{history::History, machine::Server};
use quorate::world::{World, WorldModel};
use quorate_spec::{Claims, Violation};

type Model = WorldModel<Server, History>;

/// Adds the claim that a server rejects a session while its expiry is pending.
#[inline]
pub(super) fn claims(claims: &mut Claims<Model>) {
    claims
        .always(
            "LK-S11",
            "no success after expiry: a server refuses a session exactly while its proposal to expire it is \
             pending",
            refuses_in_time,
        )
        .because(why_mistimed)
        .when(|model, world| {
            a_server_refuses(model, world) || world.ghost().servers.values().any(|watch| watch.closing)
        });
}

/// LK-S11: a server rejects the session's requests if and only if its own proposal to expire the session is
/// pending. Compare `SessionTrackerImpl.setSessionClosing` in ZooKeeper 3.8.
#[inline]
pub fn refuses_in_time(_: &Model, world: &World<Server, History>) -> bool {
    (0..).zip(world.nodes()).all(|(id, node)| {
        let has_proposed =
            world.ghost().servers.get(&quorate_machine::NodeId(id)).is_some_and(|watch| watch.closing);
        node.driver()
            .is_none_or(|driver| driver.machine().refuses().is_none_or(|refuses| refuses == has_proposed))
    })
}

#[inline]
fn a_server_refuses(_: &Model, world: &World<Server, History>) -> bool {
    world
        .nodes()
        .iter()
        .any(|node| node.driver().is_some_and(|driver| driver.machine().refuses() == Some(true)))
}

#[inline]
fn why_mistimed(run: &Violation<Model>) -> Option<String> {
    let (model, world) = (run.model, run.last);
    model.ids().find_map(|id| {
        let has_proposed = world.ghost().servers.get(&id).is_some_and(|watch| watch.closing);
        match (world.machine(id)?.refuses()?, has_proposed) {
            (false, true) => {
                Some(format!("replica {id} has proposed to expire the session, but still serves it"))
            }
            (true, false) => {
                Some(format!("replica {id} refuses the session without a pending proposal to expire it"))
            }
            _ => None,
        }
    })
}
