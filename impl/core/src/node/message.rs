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
    /// From a catalog client: a request, which is the only one on its connection. The client's node id must
    /// differ from every member's.
    CatalogCall(Connection, Box<CatalogRequest>),
    /// To a catalog client: the reply, which ends the connection.
    CatalogReply(Connection, CatalogReply),
    /// From an operator: a membership request, which is the only one on its connection.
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

    /// Whether the message reports [disk space](super::Config::disk_space). A peer's format version does not
    /// show whether the peer can decode such a report. So the calling program must drop the report unless it
    /// knows that the peer supports it.
    pub fn is_space_report(&self) -> bool {
        matches!(self, Message::Peer(PeerMessage(Peer::Space(_))))
    }

    /// Whether the message proposes to replace a slow leader. The calling program must drop such a message
    /// unless it knows that the peer's release can decode it.
    pub fn is_challenge(&self) -> bool {
        matches!(self, Message::Peer(PeerMessage(Peer::Challenge { .. })))
    }

    /// The sender's health data, if the message carries any.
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
    /// From the leader: it has extended the heartbeat's sessions, except the `ended` ones, and a quorum has
    /// since confirmed its leadership. Every write that was acknowledged before the heartbeat is in a slot
    /// below `index`.
    Confirmed { round: RoundId, index: Slot, ended: Vec<SessionId> },
    /// From a node to itself, after a disk barrier: the incremented start counter is now durable.
    Started,
    /// From a node to itself: write the next chunks of the snapshot that ends at this slot. All earlier
    /// chunks are on disk.
    Capture(Slot),
    /// A message between Paxos replicas, with the sender's configuration number.
    Paxos(u64, Box<LogMessage>),
    /// A progress poll or its reply. The two nodes may be in different configurations.
    Report(Box<Report>),
    /// A description of the sender's disk and executed history, with which nodes detect lost writes (the
    /// audit). The receiver may be in any configuration, but must support format 1.
    Statement(Box<Statement>),
    /// To the leader: the agent of the host with this lower-case name is alive. Needs format 1.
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

/// A numbered message that is sent after log entries on the same connection, or after snapshot chunks if
/// `is_bulk` is set. The peer's reply shows that the data sent before the marker is no longer in transit.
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
    /// that the peer has disconnected. A peer without [`Config::audit_nonce`](super::Config::audit_nonce)
    /// counts as format 0.
    PeerFormat(NodeId, Option<u32>),
    /// Replaces [`Config::disk_space`](super::Config::disk_space) by a new measurement.
    DiskSpace(DiskSpace),
}

/// An event that a node reports to the program that hosts it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Notice {
    /// A notice of the Paxos replica. If it reports chosen entries, the node has already executed them.
    Log(paxos::Notice<Entry>),
    /// [`Node::is_ready`](super::Node::is_ready) has changed to this value.
    Ready(bool),
    /// An executed entry has expired this session. Every node publishes this notice, and publishes it again
    /// when it replays its log.
    Expired(SessionId),
    /// A snapshot, from the disk or from a peer, is not a valid state. The node ignores all further input.
    UnreadableSnapshot,
    /// A health check is due.
    Probe(Probe),
    /// The node has entered this configuration. A removed node also publishes this notice, so the members do
    /// not always include the node.
    Reconfigured(Arc<Membership>),
    /// The cluster expects this node to vote with a different disk. The node still considers itself a voter
    /// of the initial configuration, but has learned from a peer that a later configuration names another
    /// disk for it. The node ignores all further input.
    Superseded,
    /// The node is quarantined: it no longer votes or serves clients with this disk. The calling program must
    /// fail the catalog requests that are still waiting.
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
