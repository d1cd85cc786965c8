//! The peers that this server knows, which the engine shares with the tasks that move the bytes.
//!
//! A server that has missed a change of the membership must reach members that its node does not know yet. So the transport also keeps
//! the newest membership of any handshake. That only decides whom it dials.

use super::hello::{Hello, Lane, Place, Terms};
use super::outbox::Outbox;
use super::settings::Settings;
use crate::address::Address;
use quorate_core::node::{Membership, Message};
use quorate_machine::NodeId;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::Notify;

/// What the transport tells the engine.
#[derive(Debug)]
pub(crate) enum Event {
    Messages(NodeId, Vec<Message>),
    /// An outgoing connection to a peer has been established.
    Connected {
        peer: NodeId,
        has_catalog: bool,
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
    /// The version of the protocol on that connection.
    pub(crate) version: Option<u16>,
    pub(crate) sent_bytes: u64,
    pub(crate) queued_bytes: u64,
    /// The messages that found the queue full, or no connection.
    pub(crate) dropped: u64,
}

/// One peer. It is kept after its removal, in case it connects again and must be told.
pub(super) struct Link {
    pub(super) node: NodeId,
    pub(super) id: u64,
    outboxes: [Outbox; 2],
}

impl Link {
    pub(super) fn outbox(&self, lane: Lane) -> &Outbox {
        &self.outboxes[lane as usize]
    }
}

/// The links to all peers.
#[derive(Clone)]
pub(crate) struct Links(Arc<Shared>);

struct Shared {
    settings: Settings,
    node: NodeId,
    terms: Terms,
    table: Mutex<Table>,
    /// Signalled when a link is added.
    grown: Notify,
}

struct Table {
    /// The configuration of this server's node, and the newest one that is known.
    own: Arc<Membership>,
    newest: Arc<Membership>,
    /// Each link with its peer's last known address.
    links: BTreeMap<NodeId, (Arc<Link>, String)>,
    /// The links that have no dialers yet.
    fresh: Vec<Arc<Link>>,
}

impl Links {
    /// The links of the node with this id and this configuration.
    pub(crate) fn new(settings: Settings, terms: Terms, node: NodeId, own: &Arc<Membership>) -> Links {
        let table = Table {
            own: Arc::clone(own),
            newest: Arc::clone(own),
            links: BTreeMap::new(),
            fresh: Vec::new(),
        };

        let links =
            Links(Arc::new(Shared { settings, node, terms, table: Mutex::new(table), grown: Notify::new() }));
        links.add_members(own);
        links
    }

    fn table(&self) -> MutexGuard<'_, Table> {
        self.0.table.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn settings(&self) -> &Settings {
        &self.0.settings
    }

    /// The id of this server's node.
    pub(crate) fn node(&self) -> NodeId {
        self.0.node
    }

    /// The newest membership that is known.
    pub(crate) fn membership(&self) -> Arc<Membership> {
        Arc::clone(&self.table().newest)
    }

    /// The server id of a node.
    pub(crate) fn id_of(&self, node: NodeId) -> Option<u64> {
        if node == self.0.node {
            Some(self.settings().own_id())
        } else {
            Some(self.table().links.get(&node)?.0.id)
        }
    }

    /// The node has entered this configuration.
    pub(crate) fn enter(&self, membership: &Arc<Membership>) {
        self.table().own = Arc::clone(membership);
        self.learn(membership);
    }

    fn learn(&self, membership: &Arc<Membership>) {
        if membership.number() > self.membership().number() {
            self.table().newest = Arc::clone(membership);
            self.add_members(membership);
        }
    }

    fn add_members(&self, membership: &Membership) {
        for member in membership.members().iter().filter(|member| member.node != self.0.node) {
            let link = self.link(member.node, member.server.id, "");
            for outbox in link.outboxes.iter() {
                outbox.redial.notify_one();
            }
            self.table().links.insert(member.node, (link, member.server.peer_addr.clone()));
        }
    }

    /// The link to a node. If it is new, it gets this server id and address.
    fn link(&self, node: NodeId, id: u64, address: &str) -> Arc<Link> {
        let Table { links, fresh, .. } = &mut *self.table();
        let (link, _) = links.entry(node).or_insert_with(|| {
            let link = Arc::new(Link { node, id, outboxes: Default::default() });
            fresh.push(Arc::clone(&link));
            self.0.grown.notify_one();
            (link, address.to_owned())
        });
        Arc::clone(link)
    }

    /// Waits for the links that need dialers.
    pub(super) async fn take_fresh(&self) -> Vec<Arc<Link>> {
        self.0.grown.notified().await;
        std::mem::take(&mut self.table().fresh)
    }

    pub(super) fn hello(&self, to: u64, lane: Lane) -> Hello {
        let settings = self.settings();
        let membership = self.membership();
        let terms = self.0.terms.in_configuration(membership.number());
        let place = Place::Member { node: self.0.node, address: settings.advertised.to_string(), membership };
        Hello { from: settings.own_id(), to, lane, terms, place: Some(place) }
    }

    /// Learns from the hello of a finished handshake, and returns the link to its sender.
    pub(super) fn meet(&self, theirs: &Hello) -> Result<Arc<Link>, String> {
        let link = match &theirs.place {
            Some(Place::Member { node, address, membership })
                if *node != self.0.node && node.0 < Membership::MAX_NODES =>
            {
                self.learn(membership);
                Some(self.link(*node, theirs.from, address))
            }
            Some(_) => None,
            // In version 1, observers connect only to voters.
            None => {
                let members = self.membership();
                let votes = members.by_node(self.0.node).is_some_and(|own| own.server.is_voter);
                let peer = members.by_id(theirs.from).filter(|peer| peer.server.is_voter || votes);
                peer.map(|peer| self.link(peer.node, theirs.from, ""))
            }
        };
        let link = link.filter(|link| link.id == theirs.from);
        link.ok_or_else(|| format!("server {} is not a peer of this server", theirs.from))
    }

    /// Whether the peer is worth dialing before it has connected to this server.
    pub(super) fn needs(&self, link: &Link) -> bool {
        let table = self.table();
        link.id != self.settings().own_id()
            && table.newest.by_node(link.node).or(table.own.by_node(link.node)).is_some()
    }

    /// The addresses to try: the one that the cluster has stored, and then the one in this server's configuration.
    pub(super) fn addresses(&self, link: &Link) -> Vec<Address> {
        let stored = self.table().links.get(&link.node).and_then(|(_, address)| address.parse().ok());
        let configured = self.settings().member(link.id).map(|member| member.address.clone());
        let mut all: Vec<Address> =
            stored.into_iter().chain(configured).filter(|it| !it.is_wildcard()).collect();
        all.dedup();
        all
    }

    /// Queues a message, or drops it.
    pub(crate) fn send(&self, to: NodeId, message: Message) {
        if let Some((link, _)) = self.table().links.get(&to) {
            link.outbox(if message.is_bulk() { Lane::Bulk } else { Lane::Control }).push(message);
        }
    }

    /// The connections to the other members.
    pub(crate) fn status(&self) -> Vec<PeerStatus> {
        let table = self.table();
        let statuses = table.newest.members().iter().filter_map(|member| {
            let [control, bulk] = table.links.get(&member.node)?.0.outboxes.each_ref().map(Outbox::usage);
            Some(PeerStatus {
                node: member.node,
                id: member.server.id,
                is_voter: member.server.is_voter,
                version: control.version.as_ref().ok().copied(),
                problem: control.version.err(),
                sent_bytes: control.sent_bytes + bulk.sent_bytes,
                queued_bytes: control.queued_bytes + bulk.queued_bytes,
                dropped: control.dropped + bulk.dropped,
            })
        });
        statuses.collect()
    }
}
