//! The peers that this server knows, which the engine shares with the tasks that move the bytes.
//!
//! A server that has missed a change of the membership must reach members that its node does not know yet. So the transport also keeps
//! the newest membership of any handshake. That only decides whom it dials.

use super::connection::LinkError;
use super::hello::{Flag, Hello, Lane, Place, Terms};
use super::outbox::Outbox;
use super::settings::Settings;
use crate::storage::origin::Generation;
use quorate_core::node::{Callers, DiskSpace, Membership, Message, Node, PeerHealth};
use quorate_machine::NodeId;
use quorate_net::address::Address;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::{Notify, watch};

/// What the transport tells the engine.
#[derive(Debug)]
pub(crate) enum Event {
    Messages(NodeId, Vec<Message>),
    /// An outgoing connection to a peer has been established.
    Connected {
        peer: NodeId,
        /// The newest format that its release can read.
        format: u32,
    },
    /// A connection with this peer has ended, or was refused. Its process may be gone.
    Lost(NodeId),
}

/// The state of the connection to one peer.
#[derive(Clone, Debug)]
pub(crate) struct PeerStatus {
    pub(crate) node: NodeId,
    /// The peer's id in the configuration.
    pub(crate) id: u64,
    pub(crate) is_voter: bool,
    /// The reason why there is no connection; `None` while there is one.
    pub(crate) problem: Option<String>,
    pub(crate) sent_bytes: u64,
    pub(crate) queued_bytes: u64,
    /// The messages that found the queue full, or no connection.
    pub(crate) dropped: u64,
    /// What the node knows about the peer's disk and history, as of the last tick.
    pub(crate) health: Option<PeerHealth>,
    pub(crate) disk: DiskStatus,
}

/// The space of one member, as far as it is known.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct DiskStatus {
    pub(crate) space: Option<DiskSpace>,
    pub(crate) is_full: bool,
}

impl DiskStatus {
    pub(crate) fn of(member: NodeId, node: &Node) -> DiskStatus {
        DiskStatus { space: node.disk_space(member), is_full: node.is_disk_full(member) }
    }
}

/// One peer. It is kept after its removal, in case it connects again and must be told.
pub(super) struct Link {
    pub(super) node: NodeId,
    pub(super) id: u64,
    outboxes: [Outbox; 2],
    /// Announces a change after each attempt to connect.
    pub(super) callers: watch::Sender<Callers>,
    /// Whether it has ever taken this process for a clone.
    pub(super) has_refused: AtomicBool,
    /// Whether it has ever called this process, which therefore has the member's address.
    pub(super) has_called: AtomicBool,
}

impl Link {
    /// Whether this process must stop dialing. The peer forgets its clones when it restarts, and would admit
    /// one while the original is down.
    pub(super) fn awaits_call(&self) -> bool {
        self.has_refused.load(Ordering::Relaxed) && !self.has_called.load(Ordering::Relaxed)
    }

    /// Whether a process may speak for this peer.
    pub(super) fn admits(&self, process: Option<u64>) -> bool {
        let mut is_admitted = false;
        self.callers.send_if_modified(|callers| {
            is_admitted = callers.admits(process);
            false
        });
        is_admitted
    }

    pub(super) fn outbox(&self, lane: Lane) -> &Outbox {
        &self.outboxes[lane as usize]
    }
}

/// The links to all peers.
#[derive(Clone)]
pub(crate) struct Links {
    shared: Arc<Shared>,
}

struct Shared {
    settings: Settings,
    node: NodeId,
    terms: Terms,
    table: Mutex<Table>,
    /// Signalled when a link is added.
    link_added: Notify,
    is_blank: AtomicBool,
}

struct Table {
    /// The configuration of this server's node, and the newest one that is known.
    current: Arc<Membership>,
    newest: Arc<Membership>,
    peers: BTreeMap<NodeId, Peer>,
    /// The links that have no dialers yet.
    fresh: Vec<Arc<Link>>,
    /// The format that the cluster uses, and the health of the peers, as the node knows them.
    format: u32,
    health: BTreeMap<NodeId, PeerHealth>,
    disks: BTreeMap<NodeId, DiskStatus>,
    /// See [`Flag::Serves`].
    serves: bool,
}

struct Peer {
    link: Arc<Link>,
    /// The last known address; empty if there is none.
    address: String,
}

impl Links {
    /// The links of the node with this id and this configuration.
    pub(crate) fn new(settings: Settings, terms: Terms, node: NodeId, current: &Arc<Membership>) -> Links {
        let table = Table {
            current: Arc::clone(current),
            newest: Arc::clone(current),
            peers: BTreeMap::new(),
            fresh: Vec::new(),
            format: 0,
            health: BTreeMap::new(),
            disks: BTreeMap::new(),
            serves: false,
        };
        let shared = Shared {
            settings,
            node,
            terms,
            table: Mutex::new(table),
            link_added: Notify::new(),
            is_blank: false.into(),
        };

        let links = Links { shared: Arc::new(shared) };
        links.add_members(current);
        links
    }

    fn table(&self) -> MutexGuard<'_, Table> {
        self.shared.table.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn settings(&self) -> &Settings {
        &self.shared.settings
    }

    pub(crate) fn cluster(&self) -> [u8; 16] {
        self.shared.terms.cluster()
    }

    pub(crate) fn generation(&self) -> Generation {
        self.shared.terms.generation()
    }

    /// The id of this server's node.
    pub(crate) fn node(&self) -> NodeId {
        self.shared.node
    }

    /// The newest membership that is known.
    pub(crate) fn membership(&self) -> Arc<Membership> {
        Arc::clone(&self.table().newest)
    }

    /// The members' addresses in this server's own log. What a handshake has claimed does not count.
    pub(super) fn stored_addresses(&self) -> Vec<Address> {
        let current = Arc::clone(&self.table().current);
        current.members().iter().filter_map(|member| member.server.peer_addr.parse().ok()).collect()
    }

    /// The server id of a node.
    pub(crate) fn id_of(&self, node: NodeId) -> Option<u64> {
        if node == self.shared.node {
            Some(self.settings().own_id())
        } else {
            self.table().peers.get(&node).map(|peer| peer.link.id)
        }
    }

    /// Sets whether this server's log has never had an entry, which its hello tells empty servers.
    pub(crate) fn set_blank(&self, is_blank: bool) {
        self.shared.is_blank.store(is_blank, Ordering::Relaxed);
    }

    /// The node has entered this configuration.
    pub(crate) fn enter(&self, membership: &Arc<Membership>) {
        self.table().current = Arc::clone(membership);
        self.learn(membership);
    }

    /// Copies what the node knows about its peers.
    pub(crate) fn observe(&self, node: &Node) {
        let mut table = self.table();
        table.format = node.state().format();
        table.serves = node.is_ready() && node.progress().votes;
        table.disks = table.peers.keys().map(|peer| (*peer, DiskStatus::of(*peer, node))).collect();
        table.health =
            table.peers.keys().filter_map(|peer| Some((*peer, node.peer_health(*peer)?))).collect();
    }

    /// Whether this server can send to a peer, which need not be a member.
    pub(crate) fn is_connected(&self, peer: NodeId) -> bool {
        self.table()
            .peers
            .get(&peer)
            .is_some_and(|peer| peer.link.outbox(Lane::Control).usage().problem.is_none())
    }

    /// Adopts a membership if it is newer than any known one.
    fn learn(&self, membership: &Arc<Membership>) {
        if membership.number() > self.membership().number() {
            self.table().newest = Arc::clone(membership);
            self.add_members(membership);
        }
    }

    /// Stores the address of each other member, and has it dialed at once.
    fn add_members(&self, membership: &Membership) {
        for member in membership.members().iter().filter(|member| member.node != self.shared.node) {
            // The address is set below, for new and known links alike.
            let link = self.get_or_add_link(member.node, member.server.id, "");
            for outbox in &link.outboxes {
                outbox.redial.notify_one();
            }
            self.table().peers.insert(member.node, Peer { link, address: member.server.peer_addr.clone() });
        }
    }

    /// The link to a node. If it is new, it gets this server id and address.
    fn get_or_add_link(&self, node: NodeId, id: u64, address: &str) -> Arc<Link> {
        let mut table = self.table();
        if let Some(peer) = table.peers.get(&node) {
            return Arc::clone(&peer.link);
        }

        let link = Arc::new(Link {
            node,
            id,
            outboxes: Default::default(),
            callers: Default::default(),
            has_refused: false.into(),
            has_called: false.into(),
        });
        table.peers.insert(node, Peer { link: Arc::clone(&link), address: address.to_owned() });
        table.fresh.push(Arc::clone(&link));
        self.shared.link_added.notify_one();
        link
    }

    /// Waits for the links that need dialers.
    pub(super) async fn take_fresh(&self) -> Vec<Arc<Link>> {
        self.shared.link_added.notified().await;
        std::mem::take(&mut self.table().fresh)
    }

    /// This server's hello to the server `to`, with the newest membership that it knows.
    pub(super) fn hello(&self, to: u64, lane: Lane) -> Hello {
        let settings = self.settings();
        let membership = self.membership();
        let terms = self.shared.terms.in_configuration(membership.number());
        let terms = terms.with_blank_log(self.shared.is_blank.load(Ordering::Relaxed));
        let terms = terms.with_flag(Flag::Serves, self.table().serves);
        let place =
            Place::Member { node: self.shared.node, address: settings.advertised.to_string(), membership };
        Hello { from: settings.own_id(), to, lane, terms, place }
    }

    /// The link to the known peer that the sender of a hello claims to be.
    pub(super) fn claimed_by(&self, theirs: &Hello) -> Option<Arc<Link>> {
        let Place::Member { node, .. } = theirs.place else { return None };
        let link = Arc::clone(&self.table().peers.get(&node)?.link);
        (link.id == theirs.from && theirs.terms.cluster() == self.cluster()).then_some(link)
    }

    /// Learns from the hello of a finished handshake, and returns the link to its sender.
    pub(super) fn register_peer(&self, theirs: &Hello) -> Result<Arc<Link>, LinkError> {
        if !theirs.is_joining() && theirs.terms.format() < self.table().format {
            return Err(LinkError::refused(
                "it runs a release that cannot read this cluster's log; upgrade it",
            ));
        }

        let link = match &theirs.place {
            Place::Member { node, address, membership }
                if *node != self.shared.node && node.0 < Membership::MAX_NODES =>
            {
                self.learn(membership);
                Some(self.get_or_add_link(*node, theirs.from, address))
            }
            Place::Joining => return Err(LinkError::refused("its data directory is empty")),
            // The sender claims an impossible node id.
            Place::Member { .. } => None,
        };

        match link {
            Some(link) if link.id == theirs.from => Ok(link),
            _ => Err(LinkError::refused(format!("server {} is not a peer of this server", theirs.from))),
        }
    }

    /// Whether the peer is worth dialing before it has connected to this server.
    pub(super) fn needs(&self, link: &Link) -> bool {
        let table = self.table();
        let is_member =
            table.newest.by_node(link.node).is_some() || table.current.by_node(link.node).is_some();
        is_member && link.id != self.settings().own_id()
    }

    /// The addresses to try: the one that the cluster has stored, and then the one in this server's configuration.
    pub(super) fn addresses(&self, link: &Link) -> Vec<Address> {
        let stored = self.table().peers.get(&link.node).and_then(|peer| peer.address.parse().ok());
        let configured = self.settings().member(link.id).map(|member| member.address.clone());
        let mut all: Vec<Address> =
            stored.into_iter().chain(configured).filter(|address| !address.is_wildcard()).collect();
        all.dedup();
        all
    }

    /// Queues a message, or drops it.
    pub(crate) fn send(&self, to: NodeId, message: Message) {
        if let Some(peer) = self.table().peers.get(&to) {
            let lane = if message.is_bulk() { Lane::Bulk } else { Lane::Control };
            peer.link.outbox(lane).push(message);
        }
    }

    /// The connections to the other members.
    pub(crate) fn status(&self) -> Vec<PeerStatus> {
        let table = self.table();
        let statuses = table.newest.members().iter().filter_map(|member| {
            let link = &table.peers.get(&member.node)?.link;
            let control = link.outbox(Lane::Control).usage();
            let bulk = link.outbox(Lane::Bulk).usage();
            Some(PeerStatus {
                node: member.node,
                id: member.server.id,
                is_voter: member.server.is_voter,
                problem: control.problem,
                sent_bytes: control.sent_bytes + bulk.sent_bytes,
                queued_bytes: control.queued_bytes + bulk.queued_bytes,
                dropped: control.dropped + bulk.dropped,
                health: table.health.get(&member.node).copied(),
                disk: table.disks.get(&member.node).copied().unwrap_or_default(),
            })
        });
        statuses.collect()
    }
}
