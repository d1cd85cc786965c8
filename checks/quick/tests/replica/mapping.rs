//! Maps what a replica shows to the model `agreed`.
//!
//! Each request has a command of its own, and is a client of its own in the model. The mapping reads no slot and no
//! session. A command is ordered when a list first contains it, so a command that is executed twice is ordered twice,
//! which the model refuses. Once a majority of the disks is lost, nothing is promised about the data, so every reply counts
//! as lost.

use super::machine::{Disk, Notice, Replica};
use quorate::world::Observation;
use quorate_core::paxos::service::Notice::Member;
use quorate_core::paxos::service::{Request, Response};
use quorate_core::paxos::{member, server};
use quorate_flat::Set;
use quorate_machine::{NodeId, RequestId};
use quorate_model_checks::paxos::agreed::history::{
    CommandId, Entry, Fact, History, LogReader, Past, Snapshot,
};
use serde::Serialize;

pub(super) type Ghost = History<Reader>;
pub(super) type World = quorate::world::World<Replica, Ghost>;
pub(super) type Asked = Request<u32, ()>;

/// The command of the next request.
pub(super) fn command(world: &World) -> Asked {
    let command = u32::from(world.left().next_request) + 1;
    Request::Execute(quorate_core::paxos::service::Entry::Command { bytes: 4, command })
}

/// What the properties need beside the model's state.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(super) struct Reader {
    /// The replicas that were asked to drain since their last start.
    pub(super) draining: Set<NodeId>,
    pub(super) has_evicted: bool,
    /// Whether a replica other than the first has answered a query. In a search, only the first can lead.
    pub(super) has_forwarded: bool,
    /// The replicas that have stopped since their last start, because they belong to another cluster than their peers.
    pub(super) stopped: Set<NodeId>,
    lost_voters: usize,
    pub(super) has_lost_majority: bool,
}

impl LogReader for Reader {
    type Log = Replica;

    fn facts(&mut self, at: NodeId, seen: &Observation<Replica>, past: &Past) -> Vec<Fact> {
        match seen {
            Observation::Requested { id, request } => self.requested(at, *id, request),
            Observation::Replied { id, .. } if self.has_lost_majority => vec![Fact::Lost(*id)],
            Observation::Replied { id, response } => {
                self.has_forwarded |= at != NodeId(0) && matches!(response, Response::Answer(_));
                replied(at, *id, response, past)
            }
            Observation::Published(Notice::Read(id, list)) if !self.has_lost_majority => {
                read(at, *id, list, past)
            }
            Observation::Published(Notice::Inner(Member(member::Notice::Server(notice)))) => match notice {
                server::Notice::Changed { changes, .. } if !self.has_lost_majority => {
                    changes.iter().flat_map(|list| shows(at, list, past)).collect()
                }
                server::Notice::Evicted(_) => {
                    self.has_evicted = true;
                    Vec::new()
                }
                _ => Vec::new(),
            },
            Observation::Published(Notice::Inner(Member(member::Notice::OtherCluster))) => {
                self.stopped.insert(at);
                Vec::new()
            }
            Observation::DiskLost(disk) => {
                self.lose(at, disk);
                Vec::new()
            }
            Observation::Crashed => {
                self.stopped.remove(&at);
                self.draining.remove(&at);
                past.waiting_at(at).map(Fact::Lost).collect()
            }
            Observation::Restarted => vec![Fact::Restarted(Snapshot::default())],
            _ => Vec::new(),
        }
    }
}

impl Reader {
    fn lose(&mut self, at: NodeId, disk: &Disk) {
        let voters = disk.inner.history.chosen.first().map_or(0, |(_, first)| first.disks.len());
        if usize::from(at.0) < voters {
            self.lost_voters += 1;
            self.has_lost_majority |= 2 * self.lost_voters > voters;
        }
    }

    fn requested(&mut self, at: NodeId, id: RequestId, request: &Asked) -> Vec<Fact> {
        match request {
            Request::Execute(quorate_core::paxos::service::Entry::Command { command, .. }) => {
                vec![Fact::Asked(id, name(*command))]
            }
            Request::Read(_) => vec![Fact::AskedRead(id)],
            Request::Drain => {
                self.draining.insert(at);
                Vec::new()
            }
            Request::Execute(_) | Request::Status | Request::QueryLocal(()) | Request::Room(_) => Vec::new(),
        }
    }
}

fn replied(
    at: NodeId,
    id: RequestId,
    response: &<Replica as quorate_machine::Machine>::Response,
    past: &Past,
) -> Vec<Fact> {
    match response {
        Response::Output(list) => {
            let mut facts = shows(at, list, past);
            // The model's reply is the sum of the commands before the request's own.
            facts.push(Fact::Answered(id, sum(&list[..list.len() - 1])));
            facts
        }
        // A reply that has waited for the disk took effect at its notice.
        Response::Answer(list) | Response::View(_, list) if has_seen(id, list, past) => Vec::new(),
        Response::Answer(list) | Response::View(_, list) => read(at, id, list, past),
        Response::Full | Response::Stopping | Response::Evicted | Response::NoRoom => vec![Fact::Lost(id)],
        // The model has no reads that may be stale. The runtime's scenarios test them.
        Response::LocalAnswer(_) | Response::NotCaughtUp => Vec::new(),
        Response::Status(_) | Response::Drained => Vec::new(),
    }
}

fn has_seen(id: RequestId, list: &[u32], past: &Past) -> bool {
    past.reads.get(&id.0).is_some_and(|read| read.answer == Some(list.len() as u64))
}

fn read(at: NodeId, id: RequestId, list: &[u32], past: &Past) -> Vec<Fact> {
    let mut facts = shows(at, list, past);
    facts.push(Fact::Read(id, list.len() as u64, Some(sum(list))));
    facts
}

/// The facts that lead to a replica having this list. It has none if the replica has shown as much before.
fn shows(at: NodeId, list: &[u32], past: &Past) -> Vec<Fact> {
    let mut facts = Vec::from_iter(list.iter().skip(past.order.len()).map(entry).map(Fact::Ordered));

    let applied = past.servers.get(&at).map_or(0, |server| server.entries.len());
    match list.get(applied..).unwrap_or_default() {
        [] => {}
        [next] => facts.push(Fact::Applied(entry(next))),
        _ => facts.push(Fact::Installed(Snapshot { upto: list.len() as u64, amounts: list.to_vec() })),
    }
    facts
}

fn name(command: u32) -> CommandId {
    CommandId { client: command.into(), sequence: 0 }
}

fn entry(command: &u32) -> Entry {
    Entry::Command(name(*command), *command)
}

fn sum(list: &[u32]) -> u64 {
    list.iter().copied().map(u64::from).sum()
}
