//! The faults of disks and processes that a case may have. Each loss of a disk waits until every voter is admitted.

use super::machine::{Config, Replica, TWINNED};
use super::mapping::World;
use quorate::simulate::Random;
use quorate::simulate::steer::any;
use quorate_core::paxos::member::Message;
use quorate_core::paxos::{self, ReplicaRole};
use quorate_machine::{Machine, NodeId};

pub(super) type Event = quorate::world::Event<Replica>;
pub(super) type Envelope = quorate::world::Envelope<<Replica as Machine>::Message>;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Incident {
    /// One replica loses its disk.
    LostDisk,
    /// A voter loses its disk once the first stop entry is compacted, so the new disk skips that entry.
    LateLostDisk,
    /// Every voter loses its disk. They form a new cluster, which then hears from the observer of the old one.
    LostMajority,
    /// Likewise, but the observer's reports reach the empty disks, which must then take no vote.
    HeardSurvivor,
    /// A second process starts with a voter's id, and both get its messages.
    Twin,
    /// Likewise, but the first process no longer hears its peers.
    MovedAddress,
    /// The last voter hears from its witnesses only once the others have founded the cluster and have data.
    LateWitnesses,
}

fn voters(config: &Config) -> impl Iterator<Item = NodeId> + use<> {
    (0..config.settings.server.log.replicas).map(NodeId)
}

/// Whether every voter has left configuration 0.
fn have_entered(config: &Config, world: &World) -> bool {
    voters(config).all(|node| world.node(node).durable().inner.history.entered > 0)
}

/// Whether every voter has replaced the first stop entry by a snapshot.
fn have_compacted(config: &Config, world: &World) -> bool {
    voters(config).all(|node| {
        let disk = &world.node(node).durable().inner;
        disk.history.chosen.first().is_some_and(|(first, _)| disk.log.log.offset() >= first.0)
    })
}

/// Whether every member knows the first stop entry, and the budget has a crash for each voter.
fn can_lose_majority(config: &Config, world: &World) -> bool {
    let observer = NodeId(config.settings.server.log.replicas);
    let mut members = voters(config).chain([observer]);
    let is_founded = members.all(|node| !world.node(node).durable().inner.history.chosen.is_empty());
    let can_finish = u16::from(world.left().crashes.of(NodeId(0))) >= observer.0;

    // Only then does the observer forward its commands to the next cluster.
    let knows_a_leader =
        world.machine(observer).is_some_and(|replica| replica.member().server().replica().leader().is_some());
    is_founded && can_finish && knows_a_leader
}

/// Whether the voters have lost their disks, and have not all entered a new cluster.
pub(super) fn is_between_clusters(config: &Config, world: &World) -> bool {
    world.ghost().reader.has_lost_majority && !have_entered(config, world)
}

/// In a case with a twin, links fail only for a moved address.
pub(super) fn has_moved(config: &Config, world: &World) -> bool {
    config.twin.is_some() && !world.down().is_none()
}

/// Whether a message asks a new disk for a vote that it does not have. Such a message is delayed until the disk has a
/// vote in a later configuration, where it would do harm.
fn is_straggler(world: &World, sent: &Envelope) -> bool {
    let (Message::Tagged { message, .. } | Message::Compared { message, .. }) = &sent.message else {
        return false;
    };
    let asks_for_a_vote = matches!(message, paxos::Message::Prepare { .. } | paxos::Message::Accept { .. });
    asks_for_a_vote && awaits_a_vote(world, sent.to)
}

/// Whether a message to the last voter must wait, so that its witnesses find its disk empty beside a report of data.
fn delays_witnesses(config: &Config, world: &World, sent: &Envelope) -> bool {
    let last = NodeId(config.settings.server.log.replicas - 1);
    let Some(member) = world.machine(last).map(Replica::member) else { return false };
    if sent.to != last || member.server().replica().is_admitted() {
        return false;
    }

    let is_witness = |sent: &Envelope| {
        sent.to == last && matches!(sent.message, Message::Log(paxos::Message::Known { .. }))
    };
    match sent.message {
        Message::Log(paxos::Message::Known { .. }) => {
            !voters(config).filter_map(|peer| member.report_of(peer)).any(|report| report.has_data)
        }
        Message::Log(paxos::Message::Introduce { .. }) => false,
        Message::Log(_) | Message::Tagged { .. } | Message::Compared { .. } => {
            world.network().messages().iter().any(|sent| is_witness(sent))
        }
        _ => false,
    }
}

/// Whether the node has lost a disk, and the new one has no vote yet.
pub(super) fn awaits_a_vote(world: &World, node: NodeId) -> bool {
    let node = world.node(node);
    node.disks_lost() > 0 && !node.durable().inner.log.admitted
}

impl Incident {
    pub(super) fn loses_majority(self) -> bool {
        matches!(self, Incident::LostMajority | Incident::HeardSurvivor)
    }

    /// The first step, if it is possible now.
    pub(super) fn begin(self, config: &Config, world: &World, random: &mut Random) -> Option<Event> {
        let node = any(self.first_victims(config, world).into_iter(), random)?;
        Some(Event::Wipe { node })
    }

    /// The nodes whose disk the first step may wipe now.
    pub(super) fn first_victims(self, config: &Config, world: &World) -> Vec<NodeId> {
        let log = &config.settings.server.log;
        let members = (0..log.replicas + log.observers).map(NodeId);
        let is_admitted =
            |node| world.machine(node).is_some_and(|it| it.member().server().replica().is_admitted());
        let is_first = world.nodes().iter().all(|node| node.disks_lost() == 0);
        if !is_first || !voters(config).all(is_admitted) {
            return Vec::new();
        }

        match self {
            // With an observer, the default quorums of configuration 0 need every voter. The guide states that limit.
            Incident::LostDisk if log.observers > 0 && !have_entered(config, world) => {
                vec![NodeId(log.replicas)]
            }
            Incident::LostDisk => members.collect(),
            Incident::LateLostDisk if have_compacted(config, world) => voters(config).collect(),
            // In configuration 0 no voter reports that it is deaf, and the founding may choose either process.
            Incident::Twin | Incident::MovedAddress if have_entered(config, world) => {
                Vec::from_iter(config.twin)
            }
            Incident::LostMajority | Incident::HeardSurvivor if can_lose_majority(config, world) => {
                vec![NodeId(0)]
            }
            _ => Vec::new(),
        }
    }

    /// The step that must come next, if the incident has begun and is not complete.
    pub(super) fn sequel(self, config: &Config, world: &World) -> Option<Event> {
        let is_wiped = |node: NodeId| world.node(node).disks_lost() > 0;
        match self {
            Incident::LostMajority | Incident::HeardSurvivor if is_wiped(NodeId(0)) => {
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

    /// Whether the message must wait. After a lost majority, empty voters found no cluster once they have heard from a
    /// member with data, and only a leader can be misled by a stranger's request.
    pub(super) fn holds_back(self, config: &Config, world: &World, sent: &Envelope) -> bool {
        if self == Incident::LateWitnesses {
            return delays_witnesses(config, world, sent);
        }
        if !self.loses_majority() {
            return is_straggler(world, sent);
        }
        if world.node(sent.from).disks_lost() == world.node(sent.to).disks_lost() {
            return false;
        }

        let receiver = world.machine(sent.to).map(|replica| replica.member().server().replica());
        let is_between = is_between_clusters(config, world);
        match sent.message {
            Message::Report(_) | Message::Statement(_) if self == Incident::HeardSurvivor => {
                is_between && receiver.is_some_and(|replica| replica.is_admitted())
            }
            Message::Open(_) | Message::Forward { .. } if world.ghost().reader.has_lost_majority => {
                is_between || receiver.is_none_or(|replica| replica.standing() != ReplicaRole::Leader)
            }
            _ => is_between,
        }
    }
}
