//! The faults of disks and processes that a case may have. Each begins once every voter is admitted.

use super::machine::{Config, Replica, TWINNED};
use super::mapping::World;
use quorate::simulate::Random;
use quorate::simulate::steer::any;
use quorate_core::paxos::ReplicaRole;
use quorate_core::paxos::member::Message;
use quorate_machine::NodeId;

pub(super) type Event = quorate::world::Event<Replica>;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Incident {
    /// One replica loses its disk.
    LostDisk,
    /// Every voter loses its disk. They form a new cluster, which then hears from the observer of the old one.
    LostMajority,
    /// A second process starts with a voter's id, and both get its messages.
    Twin,
    /// Likewise, but the first process no longer hears its peers.
    MovedAddress,
}

fn voters(config: &Config) -> impl Iterator<Item = NodeId> + use<> {
    (0..config.settings.server.log.replicas).map(NodeId)
}

/// Whether every voter has left configuration 0.
fn have_entered(config: &Config, world: &World) -> bool {
    voters(config).all(|node| world.node(node).durable().inner.history.entered > 0)
}

/// Whether the voters have lost their disks, and have not all entered a new cluster.
pub(super) fn is_between_clusters(config: &Config, world: &World) -> bool {
    world.ghost().reader.has_lost_majority && !have_entered(config, world)
}

/// In a case with a twin, links fail only for a moved address.
pub(super) fn has_moved(config: &Config, world: &World) -> bool {
    config.twin.is_some() && !world.down().is_none()
}

impl Incident {
    /// The first step, if it is possible now.
    pub(super) fn begin(self, config: &Config, world: &World, random: &mut Random) -> Option<Event> {
        let log = &config.settings.server.log;
        let members = (0..log.replicas + log.observers).map(NodeId);
        let is_admitted =
            |node| world.machine(node).is_some_and(|it| it.member().server().replica().is_admitted());
        let is_first = world.nodes().iter().all(|node| node.disks_lost() == 0);
        if !is_first || !voters(config).all(is_admitted) {
            return None;
        }

        let node = match self {
            // With an observer, the quorums of configuration 0 need every voter.
            Incident::LostDisk if log.observers > 0 && !have_entered(config, world) => return None,
            Incident::LostDisk => any(members, random)?,
            // In configuration 0 no voter reports that it is deaf, and the founding may choose either process.
            Incident::Twin | Incident::MovedAddress => config.twin.filter(|_| have_entered(config, world))?,
            Incident::LostMajority => {
                let is_founded = members
                    .into_iter()
                    .all(|node| !world.node(node).durable().inner.history.chosen.is_empty());
                let can_finish = u16::from(world.left().crashes.of(NodeId(0))) >= log.replicas;
                (is_founded && can_finish).then_some(NodeId(0))?
            }
        };
        Some(Event::Wipe { node })
    }

    /// The step that must come next, if the incident has begun and is not complete.
    pub(super) fn sequel(self, config: &Config, world: &World) -> Option<Event> {
        let is_wiped = |node: NodeId| world.node(node).disks_lost() > 0;
        match self {
            Incident::LostMajority if is_wiped(NodeId(0)) => {
                if let Some(node) = voters(config).find(|node| !is_wiped(*node)) {
                    return Some(Event::Wipe { node });
                }

                // The connections between the voters have ended with their processes.
                let is_unused = |node| world.machine(node).is_none() && world.node(node).durable().is_blank();
                let mut messages = world.network().messages().iter();
                let stale = messages.find(|sent| is_wiped(sent.from) && is_wiped(sent.to));
                stale.filter(|_| voters(config).all(is_unused)).cloned().map(Event::Drop)
            }
            Incident::MovedAddress if is_wiped(config.twin?) => {
                let mut peers = (0..config.twin?.0).map(NodeId).filter(|peer| *peer != TWINNED);
                let from = peers.find(|peer| !world.down().is_down(*peer, TWINNED))?;
                Some(Event::LinkDown { from, to: TWINNED })
            }
            _ => None,
        }
    }
}

/// Whether the event must wait. Empty voters found no cluster once they have heard from a member with data, and
/// only a leader can be misled by a stranger's request.
pub(super) fn is_held(config: &Config, world: &World, event: &Event) -> bool {
    let (Event::Deliver(sent) | Event::Duplicate(sent)) = event else { return false };
    let crosses = world.node(sent.from).disks_lost() != world.node(sent.to).disks_lost();
    let is_request = matches!(sent.message, Message::Open(_) | Message::Forward { .. });
    let leads = |replica: &Replica| replica.member().server().replica().standing() == ReplicaRole::Leader;
    let is_early =
        is_request && world.ghost().reader.has_lost_majority && !world.machine(sent.to).is_some_and(leads);
    crosses && (is_early || is_between_clusters(config, world))
}
