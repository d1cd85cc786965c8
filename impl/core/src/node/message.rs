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
    /// A message between the Paxos replicas of two nodes, before the cluster's first membership change.
    Paxos(paxos::Message<Entry, Chunk>),
    /// Any other message between nodes.
    Peer(PeerMessage),
    /// From a client: the first message of a connection.
    Connect(Connection, ConnectRequest),
    /// To a client: the answer to [`Message::Connect`].
    Connected(Connection, ConnectResponse),
    /// From a client: a request. The node's request queue is unbounded, so the calling program must limit how
    /// many requests it reads from a connection.
    Call {
        /// The connection.
        on: Connection,
        /// The id that the client chose for the request.
        xid: i32,
        /// The request.
        request: ClientRequest,
    },
    /// To a client: the reply to a request. Replies keep the order of their requests, except that a ping is
    /// answered at once.
    #[non_exhaustive]
    Reply {
        /// The connection.
        on: Connection,
        /// The id of the request that this reply answers.
        xid: i32,
        /// The zxid of the last entry that the reply reflects.
        zxid: Zxid,
        /// The result.
        body: Body,
    },
    /// To a client: a watch has fired.
    Event(Connection, Change),
    /// In either direction: the connection has ended.
    Closed(Connection),
    /// From a client of the Consul catalog: a request. Each such request uses its own connection. The
    /// `NodeId` that identifies the client must not be that of a cluster member.
    CatalogCall(Connection, Box<CatalogRequest>),
    /// To a catalog client: the reply, which ends the connection.
    CatalogReply(Connection, CatalogReply),
    /// From an operator: a membership request. Each such request uses its own connection.
    MembershipCall(Connection, Box<MembershipRequest>),
    /// To an operator: the reply to a membership request, which ends the connection.
    MembershipReply(Connection, Box<MembershipReply>),
    /// To a client, if [`Config::event_zxids`](super::Config::event_zxids) is set: the zxid of the entry that
    /// caused the next [`Message::Event`]. It is not sent for an event that the client missed while it was
    /// disconnected.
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

    /// Whether the message is part of a snapshot transfer. Snapshot chunks are large, and need no ordering
    /// relative to other messages, so the calling program can send them on a separate connection.
    pub fn is_bulk(&self) -> bool {
        match self {
            Message::Peer(PeerMessage(Peer::Marker(marker))) => marker.is_bulk,
            _ => matches!(self.paxos(), Some((_, paxos::Message::Snapshot { .. }))),
        }
    }

    /// The sender's health data, if the message carries any.
    pub fn vitals(&self) -> Option<&Vitals> {
        if let Message::Peer(PeerMessage(Peer::Vitals(vitals))) = self { Some(vitals) } else { None }
    }

    /// The sender's configuration number and the inner Paxos message; `None` if this is not a Paxos message.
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
    /// From the leader: the answer to a heartbeat. The leader has restarted the timeouts of the reported
    /// sessions, except the `ended` ones. After that, a quorum confirmed that it still leads. Every write
    /// that was acknowledged before the heartbeat is in a slot below `index`.
    Confirmed { round: RoundId, index: Slot, ended: Vec<SessionId> },
    /// From a node to itself, after a disk barrier: the incremented start counter is now durable.
    Started,
    /// From a node to itself: write the next chunks of the snapshot that ends at this slot. All earlier
    /// chunks are on disk.
    Capture(Slot),
    /// A message between Paxos replicas, with the sender's configuration number.
    Paxos(u64, Box<LogMessage>),
    /// Asks a peer how far it has executed the log, or answers that query. The two nodes may be in different
    /// configurations.
    Report(Box<Report>),
    /// An audit message, which describes the sender's disk and executed history. Nodes use it to detect lost
    /// writes. The receiver may be in any configuration, but must support format 1.
    Statement(Box<Statement>),
    /// To the leader: the Consul-compatible agent on an application host is alive. The field is the host's
    /// name, in lower case. Needs format 1.
    HostHeartbeat(crate::catalog::Name),
    /// The sender's health data. The program that hosts the receiving node reads the data; the node itself
    /// ignores the message. The receiver must support format 2.
    Vitals(Box<Vitals>),
    /// To the leader: a heartbeat that also asks how much time the idle (`silent`) sessions have left. Needs
    /// format 2.
    QueryHeartbeat { round: RoundId, sessions: Batch<SessionId>, silent: Box<[SessionId]> },
    /// From the leader: the confirmation of a `QueryHeartbeat`. `remaining` is the time that each idle
    /// session had left when the heartbeat arrived.
    QueryConfirmed { round: RoundId, index: Slot, ended: Vec<SessionId>, remaining: Remaining },
    /// Asks the receiver to reply once it has handled all earlier messages. The receiver must support
    /// format 2.
    Marker(Marker),
    /// The reply to a `Marker`.
    MarkerReply(Marker),
    /// From a node to itself, to measure its disk latency: all writes issued before this message are durable.
    Synced,
    /// To any peer: the space on the sender's disk.
    Space(Box<SpaceReport>),
    /// To a follower: the sender proposes to replace the leader of `ballot`, because that leader is slow.
    /// `tick` is the time of sending, on the sender's clock.
    Challenge { ballot: paxos::Ballot, tick: u64 },
    /// The reply to a `Challenge`, from a voter that also finds that leader slow. It repeats the challenge's
    /// `tick`.
    Support { ballot: paxos::Ballot, tick: u64 },
}

/// Sessions, each with the minimum number of milliseconds until the leader expires it.
pub(super) type Remaining = Box<[(SessionId, u32)]>;

/// A numbered message with which a node learns whether earlier data is still in transit to a peer. The marker
/// follows log entries on the same connection, or snapshot chunks if `is_bulk` is set. Once the peer replies
/// to the marker, that data has either arrived or been lost.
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

/// Identifies a heartbeat. A node never reuses an id, even after a restart or on a new disk.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct RoundId {
    pub(super) disk: u64,
    pub(super) start: u32,
    pub(super) number: u64,
}

/// A request from the program that hosts a node. These requests have no replies.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Request {
    /// Sets the wall-clock time, in milliseconds since 1970. The leader uses it to timestamp entries. Session
    /// timeouts do not depend on it.
    Clock(u64),
    /// Hands leadership to this voter, if this node leads.
    Transfer(NodeId),
    /// Hands leadership over, and stops the node from campaigning again. [`paxos::Notice::Stopped`] reports
    /// that the hand-over is finished.
    Stop,
    /// Reports whether a connected peer runs a release that can read the catalog's log entries.
    CatalogSupport(NodeId, bool),
    /// Reports whether a connected peer runs an old release that does not support membership changes.
    Outdated(NodeId, bool),
    /// Reports that a peer has connected, with the [`FORMAT`](super::FORMAT) of its release. `None` reports
    /// that the peer has disconnected. Report format 0 for a peer that has not set
    /// [`Config::audit_nonce`](super::Config::audit_nonce).
    PeerFormat(NodeId, Option<u32>),
    /// Replaces [`Config::disk_space`](super::Config::disk_space) by a new measurement. It must count all
    /// records that the node has issued as written, including those that still wait for the disk.
    DiskSpace(DiskSpace),
}

/// An event that a node reports to the program that hosts it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Notice {
    /// An event from the node's Paxos replica. If the event reports chosen entries, the node has already
    /// executed them.
    Log(paxos::Notice<Entry>),
    /// [`Node::is_ready`](super::Node::is_ready) has changed to this value.
    Ready(bool),
    /// An executed entry has expired this session. Every node publishes this notice, and publishes it again
    /// when it replays its log.
    Expired(SessionId),
    /// A snapshot, from the disk or from a peer, is not a valid state. The node ignores all further input.
    UnreadableSnapshot,
    /// A health check in the Consul catalog is due to be run.
    Probe(Probe),
    /// The node has switched to this membership. If the change removed the node itself, the node still
    /// publishes this notice, but is not among the members.
    Reconfigured(Arc<Membership>),
    /// The node has stopped, because its disk is not the one that the cluster has registered for it. This can
    /// happen after the disk was wiped. The node was acting as a voter of the initial configuration, until a
    /// peer in a later configuration reported the registered disk's id. The node ignores all further input.
    Superseded,
    /// The node is quarantined: it neither votes nor serves clients for as long as it runs on its current
    /// disk. The calling program must fail the catalog requests that are still waiting.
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
