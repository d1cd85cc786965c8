//! The inputs and outputs of a node.

use super::catalog_message::{CatalogReply, CatalogRequest, Probe};
use super::change::{MembershipReply, MembershipRequest};
use super::client::{Body, ClientRequest, ConnectRequest, ConnectResponse};
use super::disk_space::{DiskSpace, SpaceReport};
use super::entry::{Entry, Proposal};
use super::fault::Fault;
use super::membership::Membership;
use super::report::{Report, Vitals};
use super::snapshot::Chunk;
use super::statement::Statement;
use crate::batch::Batch;
use crate::lock::{Change, SessionId, Zxid};
use crate::paxos::{self, Slot};
use quorate_machine::{Connection, NodeId};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

pub(super) type LogMessage = paxos::Message<Entry, Chunk>;

/// A message between two nodes, or between a node and a client.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Message {
    /// Between the Paxos replicas of two nodes, in configuration 0.
    Paxos(paxos::Message<Entry, Chunk>),
    /// Any other message between nodes.
    Peer(PeerMessage),
    /// From a client: the first message of a connection.
    Connect(Connection, ConnectRequest),
    /// To a client: the answer to [`Message::Connect`].
    Connected(Connection, ConnectResponse),
    /// From a client: a request. A node queues any number of them, so its program must limit how many it reads.
    Call {
        /// The connection.
        on: Connection,
        /// The client's number for the request.
        xid: i32,
        /// The request.
        request: ClientRequest,
    },
    /// To a client: the reply to a request. Replies keep the order of their requests, except that a ping is answered at once.
    #[non_exhaustive]
    Reply {
        /// The connection.
        on: Connection,
        /// The number of the request.
        xid: i32,
        /// The last entry that the reply reflects.
        zxid: Zxid,
        /// The result.
        body: Body,
    },
    /// To a client: a watch has fired.
    Event(Connection, Change),
    /// In either direction: the connection has ended.
    Closed(Connection),
    /// From a client of the catalog: the only request of this connection. The client's node id must be that of no member.
    CatalogCall(Connection, Box<CatalogRequest>),
    /// To that client: the reply, which ends the connection.
    CatalogReply(Connection, CatalogReply),
    /// From an operator: the only request of this connection.
    MembershipCall(Connection, Box<MembershipRequest>),
    /// To that operator: the reply, which ends the connection.
    MembershipReply(Connection, Box<MembershipReply>),
    /// To a client, with [`Config::event_zxids`](super::Config::event_zxids): the entry that has caused the next
    /// [`Message::Event`]. An event that the client missed while it was disconnected has none.
    EventZxid(Connection, Zxid),
}

impl Message {
    /// The client connection that carries the message; `None` for a message between nodes.
    pub fn connection(&self) -> Option<Connection> {
        match self {
            Message::Paxos(_) | Message::Peer(_) => None,
            Message::Connect(connection, _)
            | Message::Connected(connection, _)
            | Message::Call { on: connection, .. }
            | Message::Reply { on: connection, .. }
            | Message::Event(connection, _)
            | Message::EventZxid(connection, _)
            | Message::CatalogCall(connection, _)
            | Message::CatalogReply(connection, _)
            | Message::MembershipCall(connection, _)
            | Message::MembershipReply(connection, _)
            | Message::Closed(connection) => Some(*connection),
        }
    }

    /// Whether the message belongs to the transfer of a snapshot. Chunks are large and may overtake or trail any other message, so they can travel on
    /// a connection of their own.
    pub fn is_bulk(&self) -> bool {
        match self {
            Message::Peer(PeerMessage(Peer::Marker(marker))) => marker.is_bulk,
            _ => matches!(self.paxos(), Some((_, paxos::Message::Snapshot { .. }))),
        }
    }

    /// Whether the message reports [disk space](super::Config::disk_space). No format promises that a peer can read it, so the program
    /// must drop it unless it knows better.
    pub fn is_space_report(&self) -> bool {
        matches!(self, Message::Peer(PeerMessage(Peer::Space(_))))
    }

    /// The sender's condition, if the message reports it.
    pub fn vitals(&self) -> Option<&Vitals> {
        if let Message::Peer(PeerMessage(Peer::Vitals(vitals))) = self { Some(vitals) } else { None }
    }

    /// For a message between Paxos replicas: the sender's configuration, and the message.
    pub fn paxos(&self) -> Option<(u64, &paxos::Message<Entry, Chunk>)> {
        match self {
            Message::Paxos(message) => Some((0, message)),
            Message::Peer(PeerMessage(Peer::Paxos(configuration, message))) => {
                Some((*configuration, message))
            }
            _ => None,
        }
    }
}

/// A message between nodes other than [`Message::Paxos`]. It may be lost, duplicated or reordered.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct PeerMessage(pub(super) Peer);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Peer {
    /// To the leader: a command for the log.
    Forward(Proposal),
    /// To the leader: the clients of these sessions are alive.
    Heartbeat { round: RoundId, sessions: Batch<SessionId> },
    /// From the leader: it counted the heartbeat, except for the `ended` sessions, and still had a quorum afterwards. Every write that
    /// was acknowledged before lies below `index`.
    Confirmed { round: RoundId, index: Slot, ended: Vec<SessionId> },
    /// To itself: the start counter is durable.
    Started,
    /// To itself: the disk has taken the last chunks of the snapshot up to this slot.
    Capture(Slot),
    /// Between Paxos replicas, from this configuration.
    Paxos(u64, Box<LogMessage>),
    /// To a node in any configuration.
    Report(Box<Report>),
    /// To a node in any configuration that reads format 1.
    Statement(Box<Statement>),
    /// To the leader, in format 1: the agent of the host with this name, in lower case, is alive.
    HostHeartbeat(crate::catalog::Name),
    /// To the program around a node that reads format 2.
    Vitals(Box<Vitals>),
    /// To the leader, in format 2: a heartbeat that also asks how long the `silent` sessions have left.
    QueryHeartbeat { round: RoundId, sessions: Batch<SessionId>, silent: Box<[SessionId]> },
    /// From the leader: the confirmation of such a heartbeat, with the answers as of its arrival.
    QueryConfirmed { round: RoundId, index: Slot, ended: Vec<SessionId>, remaining: Remaining },
    /// To a node that reads format 2: asks for a reply once the messages before it are handled.
    Marker(Marker),
    /// That reply.
    MarkerReply(Marker),
    /// To itself: the writes before a tick are durable.
    Synced,
    /// To any peer: the space on the sender's disk.
    Space(Box<SpaceReport>),
}

/// Sessions, each with the milliseconds for which the leader does not expire it.
pub(super) type Remaining = Box<[(SessionId, u32)]>;

/// A position in the stream of entries, or of snapshot chunks, to one peer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Marker {
    pub(super) number: u64,
    pub(super) is_bulk: bool,
}

impl From<Vitals> for Message {
    fn from(vitals: Vitals) -> Message {
        Peer::Vitals(Box::new(vitals)).into()
    }
}

impl From<Peer> for Message {
    fn from(message: Peer) -> Message {
        Message::Peer(PeerMessage(message))
    }
}

/// Identifies a heartbeat. It is unique for one node, also across restarts and new disks.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct RoundId {
    pub(super) disk: u64,
    pub(super) start: u32,
    pub(super) number: u64,
}

/// A request of the program around a node. None has a reply.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Request {
    /// Sets the time of day, in milliseconds since 1970. The leader stamps it on entries; sessions do not depend on it.
    Clock(u64),
    /// Hands leadership to this voter, if this node leads.
    Transfer(NodeId),
    /// Hands leadership over, and never campaigns again. [`paxos::Notice::Stopped`] says when that is done.
    Stop,
    /// Says whether the release of a peer that has connected can read the catalog's log entries.
    CatalogSupport(NodeId, bool),
    /// Says whether a peer is connected with a release that has no membership changes.
    Outdated(NodeId, bool),
    /// Says that a peer has connected, with the [`FORMAT`](super::FORMAT) of its release, or with `None` that it has disconnected. A peer
    /// without [`Config::audit_nonce`](super::Config::audit_nonce) counts as format 0.
    PeerFormat(NodeId, Option<u32>),
    /// Replaces [`Config::disk_space`](super::Config::disk_space) by a new measurement.
    DiskSpace(DiskSpace),
}

/// An announcement of a node to its program.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Notice {
    /// A notice of the Paxos replica. Chosen entries are already executed.
    Log(paxos::Notice<Entry>),
    /// [`Node::is_ready`](super::Node::is_ready) has changed to this value.
    Ready(bool),
    /// An executed entry has expired this session. Every node announces it, and does so again when it replays its log.
    Expired(SessionId),
    /// A snapshot, from the disk or from a peer, is not a valid state. The node does nothing more.
    UnreadableSnapshot,
    /// A health check is due.
    Probe(Probe),
    /// The node has entered this configuration. It need not be a member.
    Reconfigured(Arc<Membership>),
    /// This node votes in configuration 0, but the cluster knows it by another disk. The node does nothing more.
    Superseded,
    /// The node neither votes nor serves with this disk any more. The program must fail the requests for the catalog that still wait.
    Quarantined(Fault),
}

/// The timers of a node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Timer {
    /// A timer of the Paxos replica.
    Log(paxos::TimerKind),
    /// Fires every [`Config::tick_ms`](super::Config::tick_ms). Sessions and leases are measured in ticks.
    Tick,
}
