//! The members of a cluster.
//!
//! These types are a stored format, and their fields are encoded by position, not by name. Never reorder or
//! change a field.

use crate::lock::Zxid;
use crate::paxos::{self, quorum::Quorums};
use quorate_machine::{NodeId, Weigh};
use serde::{Deserialize, Serialize};

/// A server, as its operator describes it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Server {
    /// The id by which users know the server.
    pub id: u64,
    /// Whether the server is a voter, as opposed to an observer.
    pub is_voter: bool,
    /// The address at which other servers reach this one, as `HOST:PORT`.
    pub peer_addr: String,
    /// The address at which ZooKeeper clients reach this server, if it is known.
    pub client_addr: Option<String>,
}

impl Server {
    /// A server without a client address.
    pub fn new(id: u64, is_voter: bool, peer_addr: impl Into<String>) -> Server {
        Server { id, is_voter, peer_addr: peer_addr.into(), client_addr: None }
    }
}

/// A server in a cluster.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Member {
    /// The server.
    pub server: Server,
    /// The member's node id, which never changes and is never reused.
    pub node: NodeId,
    /// The unique id (epoch) of the disk that is registered for this member. The member may vote only while
    /// it runs on that disk. If `None`, it may vote only while it runs on the disk that it had as a voter of
    /// the initial configuration.
    pub disk: Option<u64>,
}

/// One configuration of a cluster.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Membership {
    pub(super) number: u64,
    pub(super) version: Zxid,
    /// The members, with the voters first. A member's index in this list is the id of its Paxos replica.
    pub(super) members: Vec<Member>,
    /// The node id of the next new member.
    pub(super) next_node: u16,
}

impl Membership {
    /// The maximum number of members at one time.
    pub const MAX_MEMBERS: usize = 255;
    /// The maximum number of members over the life of a cluster. Every node id is below this value.
    pub const MAX_NODES: u16 = 0x8000;

    /// Builds the initial configuration (number 0). The servers get node ids in the given order, and the
    /// voters must come first.
    pub fn initial(servers: impl IntoIterator<Item = Server>) -> Membership {
        let member = |(node, server)| Member { server, node: NodeId(node), disk: None };
        let members: Vec<Member> = (0..Membership::MAX_NODES).zip(servers).map(member).collect();
        Membership { number: 0, version: Zxid(0), next_node: members.len() as u16, members }
    }

    /// The configuration number. It starts at 0, and each membership change increments it.
    pub fn number(&self) -> u64 {
        self.number
    }

    /// The zxid of the log entry that began this configuration; 0 for the initial configuration.
    pub fn version(&self) -> Zxid {
        self.version
    }

    /// All members, the voters first.
    pub fn members(&self) -> &[Member] {
        &self.members
    }

    /// The voters.
    pub fn voters(&self) -> impl Iterator<Item = &Member> + Clone {
        self.members.iter().filter(|member| member.server.is_voter)
    }

    /// The member with this node id.
    pub fn by_node(&self, node: NodeId) -> Option<&Member> {
        self.members.iter().find(|member| member.node == node)
    }

    /// The member with this server id.
    pub fn by_id(&self, id: u64) -> Option<&Member> {
        self.members.iter().find(|member| member.server.id == id)
    }

    /// Whether the node was a member of an earlier configuration, but not of this one.
    pub fn has_removed(&self, node: NodeId) -> bool {
        node.0 < self.next_node && self.by_node(node).is_none()
    }

    /// The contents of `/zookeeper/config`. Client addresses are included only if every member's client
    /// address is known, because Curator replaces its whole server list by the addresses that it finds there.
    pub fn text(&self) -> String {
        let shows_clients = self.members.iter().all(|member| member.server.client_addr.is_some());
        let mut servers: Vec<&Server> = self.members.iter().map(|member| &member.server).collect();
        servers.sort();

        let mut lines = Vec::new();
        for Server { id, is_voter, peer_addr, client_addr } in servers {
            // ZooKeeper's format has a second port for elections. Here the peer port serves both.
            let election_port = peer_addr.rsplit(':').next().unwrap_or_default();
            let role = if *is_voter { "participant" } else { "observer" };
            let client = match client_addr {
                Some(address) if shows_clients => format!(";{address}"),
                _ => String::new(),
            };
            lines.push(format!("server.{id}={peer_addr}:{election_port}:{role}{client}"));
        }

        lines.push(format!("version={:x}", self.version.0));
        lines.join("\n")
    }

    /// The contents of `/zookeeper/config` for the initial configuration; `None` if a peer address is not of
    /// the form `HOST:PORT`. The addresses come from the settings of a single server, which may give its own
    /// address as a wildcard such as `0.0.0.0`. In that case all client addresses are omitted, so that no
    /// client tries to connect to the wildcard.
    pub(super) fn initial_text(&self) -> Option<String> {
        let mut shown = self.clone();
        for Member { server, .. } in &mut shown.members {
            let (host, _) = server.peer_addr.rsplit_once(':')?;
            if matches!(host, "0.0.0.0" | "[::]") {
                server.client_addr = None;
            }
        }
        Some(shown.text())
    }

    /// Whether a cluster can run with these members. The node checks this whenever it reads a membership from
    /// disk or receives one from a peer.
    pub(super) fn is_valid(&self) -> bool {
        let is_unique = |(index, member): (usize, &Member)| {
            let earlier = &self.members[..index];
            member.node.0 < self.next_node && earlier.iter().all(|other| other.node != member.node)
        };

        self.members.len() <= Membership::MAX_MEMBERS
            && self.next_node <= Membership::MAX_NODES
            && self.voters().next().is_some()
            && self.members.is_sorted_by_key(|member| !member.server.is_voter)
            && self.members.iter().enumerate().all(is_unique)
    }

    /// Returns a copy of the Paxos settings `log` that has this membership's numbers of voters and observers,
    /// and uses majority quorums.
    pub(super) fn configure(&self, log: paxos::Config) -> paxos::Config {
        let replicas = self.voters().count() as u16;
        let observers = self.members.len() as u16 - replicas;
        paxos::Config { replicas, observers, quorums: Quorums::majority(replicas), ..log }
    }
}

impl Weigh for Membership {
    fn weight(&self) -> u64 {
        self.members.iter().map(|member| 64 + member.server.peer_addr.weight()).sum()
    }
}
