//! What a simulated computer exchanges with the network, its disk, the plan and the properties.

use quorate::simulate::Random;
use quorate_core::catalog::{Name, Query};
use quorate_core::node::inspect::label;
use quorate_core::node::{
    self, CatalogReply, CatalogRequest, Consistency, Membership, Message, Registrations,
};
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Debug};
use std::sync::Arc;

/// The software of one computer.
pub(crate) trait Program {
    fn receive(&mut self, from: NodeId, packet: Packet, io: &mut Io);

    fn obey(&mut self, order: Order, io: &mut Io);

    /// Follows the start and each input. Does what is due, and returns the time at which more will be.
    fn advance(&mut self, io: &mut Io) -> u64;
}

/// The inputs and outputs of one step.
pub(crate) struct Io {
    pub(crate) id: NodeId,
    /// The computer's clock, in milliseconds.
    pub(crate) now: u64,
    pub(crate) random: Random,
    pub(crate) packets: Vec<(NodeId, Packet)>,
    /// [`Packet::Synced`] reports when these are durable.
    pub(crate) records: Vec<Record>,
    pub(crate) notes: Vec<Note>,
}

impl Io {
    pub(crate) fn send(&mut self, to: NodeId, packet: Packet) {
        self.packets.push((to, packet));
    }

    /// Sends an HTTP request, and returns its socket.
    pub(crate) fn request(&mut self, server: NodeId, request: Http) -> Socket {
        let socket = self.random.bits();
        self.send(server, Packet::Request(socket, request));
        socket
    }

    /// When a job that starts now will have done its work.
    pub(crate) fn end_of_job(&mut self) -> u64 {
        self.now + 10_000 + self.random.bits() % 150_000
    }
}

/// A random number that identifies a TCP connection.
pub(crate) type Socket = u64;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) enum Packet {
    Peer(Socket, Segment),
    /// On a ZooKeeper client's connection, or an operator's.
    Client(Message),
    Request(Socket, Http),
    /// `None` says that the cluster did not answer.
    Response(Socket, Option<CatalogReply>),
    /// An HTTP connection is closed or refused.
    Reset(Socket),
    /// From the computer's own disk: this many records are durable.
    Synced(usize),
}

/// On a connection between servers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Segment {
    /// Each side of a handshake names its membership and its process.
    Dial(Arc<Membership>, u64),
    Accept(Arc<Membership>, u64),
    /// In place of `Accept`: the dialer is taken for a clone.
    Refuse(Arc<Membership>, u64),
    Messages(Vec<Message>),
    KeepAlive,
    Reset,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Http {
    Call(CatalogRequest),
    Blocking { query: Query, consistency: Consistency, seen: u64, wait_ms: u64 },
}

/// A request of the plan.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Order {
    /// Kills the process of a server, an agent or a lock client. Unlike a loss of power, that resets its connections.
    Kill,
    Start,
    /// Copies a server's data directory.
    CopyFiles,
    /// Starts a second process on another port, from that copy or else from a new one.
    StartClone,
    KillClone,
    KillInstance(u8),
    StartInstance(u8),
    /// Creates or deletes the definition file of an instance, and has a running agent reload.
    ToggleFile(u8),
    /// Writes keys until the small quota is reached.
    Fill,
    DeleteFill,
    /// Whether the values are so large that servers take snapshots, and catch up by them.
    LargeWrites(bool),
    /// Sends each server this many large overwrites at once.
    Burst(u8),
    /// Another program takes all free space on a server's volume, or gives it back.
    FillVolume,
    ClearVolume,
    AddServer(NodeId),
    RemoveServer(NodeId),
}

/// An event that the properties refer to.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Note {
    /// A second has passed, and the client has sent this many writes since the start.
    Second {
        writes: u64,
    },
    /// A server has executed this many entries, after which this many ZooKeeper sessions are open.
    Executed {
        entries: u64,
        sessions: u64,
    },
    /// A server has entered the configuration with this number.
    Reconfigured(u64),
    /// A quarantine has begun, and all writes up to then are durable.
    Quarantined,
    /// A server has started, and its disk records no quarantine.
    StartedSound,
    JobStarted(Lock),
    JobEnded,
    /// A job was told that its lock may be lost.
    JobInterrupted,
    /// The history adds this for a running job when another starts under the same lock.
    JobOverlapped,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Lock {
    ZooKeeper,
    Consul,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Record {
    Server(node::Write),
    Host(HostFiles),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(crate) struct HostFiles {
    pub(crate) registrations: Registrations,
    pub(crate) expiries: BTreeMap<Name, u64>,
    /// The instances whose files differ from those of a new host.
    pub(crate) toggled: BTreeSet<u8>,
    pub(crate) dead: BTreeSet<u8>,
}

impl HostFiles {
    pub(crate) fn defines(&self, instance: u8) -> bool {
        (instance < 2) != self.toggled.contains(&instance)
    }
}

/// Its label in traces. A derived `Debug` would print whole snapshots.
impl Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&match self {
            Packet::Peer(_, Segment::Dial(..)) => "a new connection".to_owned(),
            Packet::Peer(_, Segment::Accept(..)) => "the acceptance of its connection".to_owned(),
            Packet::Peer(_, Segment::Refuse(..)) => "the refusal of its connection".to_owned(),
            Packet::Peer(_, Segment::Messages(all)) => {
                all.iter().map(label::message).collect::<Vec<_>>().join(" and ")
            }
            Packet::Peer(_, Segment::KeepAlive) => "a keep-alive".to_owned(),
            Packet::Peer(_, Segment::Reset) | Packet::Reset(_) => "a reset of the connection".to_owned(),
            Packet::Client(message) => format!("“{}”", label::message(message)),
            Packet::Request(_, Http::Call(request)) => format!("“{}”", label::catalog_request(request)),
            Packet::Request(_, Http::Blocking { query, seen, .. }) => {
                format!("“watch {query:?} above index {seen}”")
            }
            Packet::Response(_, Some(reply)) => format!("“{}”", label::catalog_reply(reply)),
            Packet::Response(_, None) => "“refused: no quorum”".to_owned(),
            Packet::Synced(count) => format!("the sync of {count} writes"),
        })
    }
}

impl Order {
    /// The order in words that follow "is asked to".
    pub(crate) fn label(self) -> String {
        match self {
            Order::Kill => "kill its process".to_owned(),
            Order::Start => "start its process".to_owned(),
            Order::CopyFiles => "copy its data directory".to_owned(),
            Order::StartClone => "start a second process from a copy".to_owned(),
            Order::KillClone => "kill the second process".to_owned(),
            Order::KillInstance(instance) => format!("kill instance {instance}"),
            Order::StartInstance(instance) => format!("start instance {instance}"),
            Order::ToggleFile(instance) => format!("create or delete the file of instance {instance}"),
            Order::Burst(count) => format!("send each server {count} large writes"),
            Order::FillVolume => "let another program fill its volume".to_owned(),
            Order::ClearVolume => "delete the other program's files".to_owned(),
            Order::AddServer(server) => format!("add server {server}"),
            Order::RemoveServer(server) => format!("remove server {server}"),
            other => format!("do {other:?}"),
        }
    }
}

impl Note {
    /// The note in words, unless it is routine.
    pub(crate) fn label(self) -> Option<String> {
        match self {
            Note::Quarantined => Some("is quarantined".to_owned()),
            Note::JobStarted(lock) => Some(format!("holds the {lock:?} lock, and starts its job")),
            Note::JobEnded => Some("ends its job".to_owned()),
            Note::JobInterrupted => Some("may have lost the lock, and interrupts its job".to_owned()),
            _ => None,
        }
    }
}
