//! What a simulated computer exchanges with the network, its disk, the plan and the properties.

use quorate::simulate::Random;
use quorate_core::catalog::{Name, Query};
use quorate_core::node::{
    self, CatalogReply, CatalogRequest, Consistency, Membership, Message, Registrations,
};
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Debug, Write};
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
    /// A server has executed this many entries.
    Executed(u64),
    /// A quarantine has begun, and all writes up to then are durable.
    Quarantined,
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

/// Prints only the beginning, since a packet may carry megabytes.
impl Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = match self {
            Packet::Peer(_, Segment::Messages(messages)) => {
                let describe = |message: &Message| match message.paxos() {
                    Some((_, paxos)) => beginning(paxos),
                    None => beginning(message).replace("Peer(PeerMessage(", ""),
                };
                messages.iter().map(describe).collect::<Vec<_>>().join(", ")
            }
            Packet::Peer(_, segment) => beginning(segment),
            Packet::Client(message) => beginning(message),
            Packet::Request(_, Http::Call(request)) => beginning(request),
            Packet::Request(_, request) => beginning(request),
            Packet::Response(_, Some(reply)) => beginning(reply),
            Packet::Response(_, None) => "NoQuorum".to_owned(),
            Packet::Reset(_) => "Reset".to_owned(),
            Packet::Synced(count) => format!("Synced({count})"),
        };
        f.write_str(&text)
    }
}

fn beginning(value: &dyn Debug) -> String {
    struct Limited(String);

    impl Write for Limited {
        fn write_str(&mut self, text: &str) -> fmt::Result {
            self.0.push_str(text);
            if self.0.len() < 100 { Ok(()) } else { Err(fmt::Error) }
        }
    }

    let mut text = Limited(String::new());
    if write!(text, "{value:?}").is_err() {
        text.0.push('…');
    }
    text.0
}
