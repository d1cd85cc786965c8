//! What random runs with changes add: three founders, two servers that may join, lost disks, and an operator.

use super::property::{caught_up, established, quorum};
use super::recovery::recovers;
use crate::client::Action;
use crate::disk::voters;
use crate::operator::Change;
use crate::property::Property;
use crate::start::{State, servers};
use quorate_machine::NodeId;

pub(crate) const SERVERS: u16 = 5;

/// The last client, which only asks for changes.
pub const OPERATOR: NodeId = NodeId(7);

pub const PROPERTIES: [Property; 4] = [caught_up, quorum, established, recovers];

/// The requests that make sense now. Each goes to one member, which varies.
pub(crate) fn requests(world: &State) -> Vec<Action> {
    let Some(newest) = world.ghost().changes.as_ref().map(|it| it.newest()) else { return Vec::new() };
    let (members, version) = (newest.members(), newest.version());
    let joiner =
        (0..servers(world)).map(NodeId).find(|it| newest.by_node(*it).is_none() && !newest.has_removed(*it));
    let mut changes = Vec::from_iter(joiner.map(|it| Change::Voter(it, version)));
    for member in members {
        let server = member.node;
        if is_lost(world, server) {
            changes.push(Change::Replace(server));
        } else if member.server.is_voter {
            changes.push(Change::Observer(server, version));
        } else {
            changes.push(Change::Voter(server, version));
        }
        changes.extend((members.len() > 3).then_some(Change::Remove(server)));
    }
    let asked = members[usize::from(world.left().next_request) % members.len()].node;
    changes.into_iter().map(|change| Action::Change(asked, change)).collect()
}

fn is_lost(world: &State, server: NodeId) -> bool {
    voters(world.ghost().changes().newest())
        .any(|(id, disk)| id == server && world.node(id).disks_lost() != disk)
}

pub(crate) fn weight_of_change(change: Change) -> usize {
    match change {
        Change::Replace(_) => 150,
        Change::Voter(..) => 40,
        _ => 8,
    }
}

/// A disk is lost only if the newest configuration keeps a majority.
pub(crate) fn weight_of_wipe(world: &State, server: NodeId) -> usize {
    let all = || voters(world.ghost().changes().newest());
    let lost = all().filter(|(id, _)| *id == server || is_lost(world, *id)).count();
    if lost * 2 < all().count() { 4 } else { 0 }
}
