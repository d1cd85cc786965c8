//! The production node as a server of a world. It also announces what the history needs to know.

mod label;
pub(crate) mod sessions;
pub(crate) mod shell;

use crate::disk::Disk;
use crate::operator::founders;
use quorate_core::batch::Batch;
use quorate_core::lock::SessionId;
use quorate_core::node::{
    self, Body, Callers, Entry, MembershipRequest, Message, Node, Request, Timer, Write, inspect,
};
use quorate_core::paxos::{self, Slot, Value};
use quorate_machine::{Connected, Connection, Effect, Effects, Input, Labelled, Machine, NodeId, RequestId};
use serde::{Deserialize, Serialize};
use shell::{Shell, Step};
use std::hash::Hash;
use std::sync::Arc;

/// The settings of all servers.
#[derive(Clone, Debug)]
pub struct Setup {
    /// The settings of each node.
    pub nodes: Vec<node::Config>,
    pub wiring: Wiring,
    /// The servers that may crash.
    pub crashing: Vec<NodeId>,
    /// The servers as a scope begins. Empty while that state is prepared.
    pub(crate) prepared: Vec<Server>,
}

/// Which messages of a server enter the network.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Wiring {
    /// Two servers that exchange no messages.
    pub(crate) dead_link: Option<[NodeId; 2]>,
    /// Whether messages to clients do. A scripted client needs none, and the history judges a reply when it is sent.
    pub reaches_clients: bool,
    /// Whether the heartbeats of nodes do.
    pub has_heartbeats: bool,
    /// Whether servers that already trust each other keep exchanging audit statements. If not, the network loses those
    /// statements, and carries only the exchange that follows a start.
    pub(crate) repeats_statements: bool,
    /// Whether a server knows that the first process of each peer answers at that peer's address.
    pub(crate) reaches_originals: bool,
}

/// A server.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Server {
    node: Node,
    wiring: Wiring,
    #[serde(skip)]
    pub(crate) agent: Shell,
    /// The effects of a prepared server's past, which its start repeats.
    #[serde(skip)]
    past: Vec<Effect<Server>>,
    /// The description of configuration 0, until the node has started.
    #[serde(skip)]
    founders: Option<MembershipRequest>,
    /// The peers to report as connected, until the node has started. Empty without the audit.
    #[serde(skip)]
    peers: std::ops::Range<u16>,
}

/// An announcement to the history.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Notice {
    /// A message from a client has arrived.
    Received(Message),
    /// A message to a client is sent.
    Answered(Message),
    /// These values are chosen, from this slot on.
    Chosen(Slot, Batch<Value<Entry>>),
    /// The node has executed the slots before this one, and its state has this digest.
    Executed(Slot, u64),
    /// The node has replaced its state by a peer's snapshot.
    Installed,
    /// The node has executed the expiry of this session.
    Expired(SessionId),
    /// The node's clock has ticked.
    Tick,
    /// This server made the announcement before the scope began.
    Earlier(NodeId, Box<Notice>),
    /// The node has learned that this peer can read the catalog's entries.
    Supports(NodeId),
    /// An input has concerned the catalog's agent.
    Agent(#[serde(skip)] Arc<Step>),
    /// A health check is due.
    Probe(node::Probe),
    /// An event of the node's sessions or commands.
    Session(sessions::Event),
}

/// A hash of a whole state or entry.
pub(crate) fn digest(value: &impl Hash) -> u64 {
    quorate::engine::fingerprint(value) as u64
}

/// Tells a node that it has a new connection to the peer, so that any data in transit is lost.
pub(crate) fn connected(peer: NodeId) -> Request {
    Request::PeerFormat(peer, Some(node::FORMAT))
}

impl Machine for Server {
    type Config = Setup;
    type Message = Message;
    type Write = Write;
    type Durable = Disk;
    type Request = Request;
    type Response = ();
    type Notice = Notice;
    type TimerKind = Timer;

    fn recover(setup: &Setup, id: NodeId, disk: &Disk) -> Server {
        let at = usize::from(id.0);
        let mut config = setup.nodes[at];
        // The new disks of server 0 join the cluster, and the others start as founders. If all did, they could admit each other.
        config.has_joined |= at == 0 && disk.number() > 0;
        config.audit_nonce = config.audit_nonce.map(|_| disk.rollbacks.into());
        match setup.prepared.get(at) {
            Some(prepared) if *disk == Disk::blank(id) => Server { wiring: setup.wiring, ..prepared.clone() },
            _ => Server {
                node: Node::recover(&config, id, &disk.kept),
                founders: Some(founders(&config)),
                peers: 0..config.audit_nonce.map_or(0, |_| setup.nodes.len() as u16),
                wiring: setup.wiring,
                past: Vec::new(),
                agent: setup.prepared.get(at).map(|first| first.agent.restarted()).unwrap_or_default(),
            },
        }
    }

    fn handle(&mut self, input: Input<Server>, effects: &mut Effects<Server>) {
        let before = (input != Input::Start).then(|| self.node.state().applied());
        let input = match input {
            Input::Start if !self.past.is_empty() => {
                let past = std::mem::take(&mut self.past).into_iter();
                let is_lost = |effect: &Effect<Server>| matches!(effect, Effect::Send { to, .. } if self.is_cut_from(*to));
                return past.filter(|effect| !is_lost(effect)).for_each(|effect| effects.push(effect));
            }
            Input::Start => Input::Start,
            Input::Message { message, .. } if self.refuses_sender(&message) => return,
            Input::Message { from, message } => {
                // Without repeated statements, only a peer that has restarted begins a new exchange.
                if !self.wiring.repeats_statements && inspect::reopens_audit(&self.node, from, &message) {
                    self.handle(Input::Request { id: RequestId(0), request: connected(from) }, effects);
                }
                if message.connection().is_some() {
                    announce(effects, Notice::Received(message.clone()));
                }
                Input::Message { from, message }
            }
            Input::Timer(kind) => {
                if kind == Timer::Tick {
                    announce(effects, Notice::Tick);
                }
                Input::Timer(kind)
            }
            Input::Request { id, request } => {
                if let Request::CatalogSupport(peer, true) = request {
                    announce(effects, Notice::Supports(peer));
                }
                Input::Request { id, request }
            }
        };
        let mut own = Effects::default();
        let sessions = sessions::Before::new(&self.node, &input);
        let steps = self.agent.drive(&mut self.node, input, &mut own);
        if let Some(request) = self.founders.take() {
            let from = NodeId(u16::MAX);
            let message = Message::MembershipCall(Connection { client: from, number: 0 }, request.into());
            announce(effects, Notice::Received(message.clone()));
            self.node.handle(Input::Message { from, message }, &mut own);
        }
        for peer in std::mem::take(&mut self.peers) {
            self.node.handle(Input::Request { id: RequestId(0), request: connected(NodeId(peer)) }, &mut own);
        }
        // The history must know an entry before it judges a reply that shows it.
        for notice in own.as_slice().iter().filter_map(notice_of) {
            match notice {
                // One notice for each slot, so that observers see the state before each entry.
                Notice::Chosen(first, values) => {
                    for (slot, value) in (first.0..).zip(&values) {
                        announce(effects, Notice::Chosen(Slot(slot), vec![value.clone()].into()));
                    }
                }
                other => announce(effects, other),
            }
        }
        let state = self.node.state();
        if before != Some(state.applied()) {
            announce(effects, Notice::Executed(state.applied(), digest(state)));
        }
        for event in sessions.events(&self.node, own.as_slice()) {
            announce(effects, Notice::Session(event));
        }
        for step in steps {
            announce(effects, Notice::Agent(step.into()));
        }
        own.drain().for_each(|effect| self.pass_on(effect, effects));
    }

    fn persist(disk: &mut Disk, write: &Write) {
        disk.apply(write);
    }

    fn check_invariants(&self) {
        self.node.check_invariants();
    }

    fn trace_label(item: Labelled<'_, Server>, name_of: &dyn Fn(NodeId) -> String) -> Option<String> {
        label::of(item, name_of)
    }

    /// A server has one name, whatever its role in the scope.
    fn trace_name(_: &Setup, id: NodeId) -> Option<String> {
        Some(format!("server {id}"))
    }
}

impl Connected for Server {
    fn connection(message: &Message) -> Option<Connection> {
        Node::connection(message)
    }

    fn closed(connection: Connection) -> Message {
        Node::closed(connection)
    }
}

impl Server {
    pub fn node(&self) -> &Node {
        &self.node
    }

    /// This server as the beginning of a scope. `past` restores its disk, its timers and the history.
    pub(crate) fn with_past(&self, past: Vec<Effect<Server>>) -> Server {
        Server { past, ..self.clone() }
    }

    /// A handshake names the process behind every message. Here only a statement does, and a peer's other messages wait for that.
    fn refuses_sender(&self, message: &Message) -> bool {
        let mut callers = Callers::default();
        if self.wiring.reaches_originals {
            callers.reached(Some(0));
        }
        inspect::nonce_of(message).is_some_and(|nonce| !callers.admits(Some(nonce)))
    }

    fn is_cut_from(&self, peer: NodeId) -> bool {
        let id = self.node.id();
        [Some([id, peer]), Some([peer, id])].contains(&self.wiring.dead_link)
    }

    fn pass_on(&self, effect: Effect<Node>, effects: &mut Effects<Server>) {
        match effect {
            Effect::Send { to, mut message } if message.connection().is_some() => {
                unpack_listing(&mut message);
                announce(effects, Notice::Answered(message.clone()));
                if self.wiring.reaches_clients {
                    effects.push(Effect::Send { to, message });
                }
            }
            Effect::Send { to, .. } if self.is_cut_from(to) => {}
            Effect::Send { message, .. }
                if !self.wiring.has_heartbeats && inspect::reported(&message).is_some() => {}
            Effect::Send { to, message }
                if !self.wiring.repeats_statements && inspect::reopens_audit(&self.node, to, &message) => {}
            Effect::Send { to, message } => effects.push(Effect::Send { to, message }),
            Effect::Persist(write) => effects.push(Effect::Persist(write)),
            Effect::Barrier => effects.push(Effect::Barrier),
            Effect::SetTimer(kind) => effects.push(Effect::SetTimer(kind)),
            Effect::CancelTimer(kind) => effects.push(Effect::CancelTimer(kind)),
            Effect::Reply { .. } | Effect::Publish(_) => {}
        }
    }
}

/// Unlike `Effects::publish`, this records no place, so a trace lists only the effects of the production node.
fn announce(effects: &mut Effects<Server>, notice: Notice) {
    effects.push(Effect::Publish(notice));
}

/// On the wire, a packed list of children is the same reply as a plain one.
fn unpack_listing(message: &mut Message) {
    if let Message::Reply { body, .. } = message
        && let Body::Listing(names, stat) = body
    {
        *body = Body::Children(names.iter().map(String::from).collect(), *stat);
    }
}

/// # Panics
/// If the node cannot read a snapshot: no scope damages one.
fn notice_of(effect: &Effect<Node>) -> Option<Notice> {
    let Effect::Publish(notice) = effect else { return None };
    match notice {
        node::Notice::Log(paxos::Notice::Chosen { first, values }) => {
            Some(Notice::Chosen(*first, values.clone()))
        }
        node::Notice::Log(paxos::Notice::Installed { .. }) => Some(Notice::Installed),
        node::Notice::Expired(session) => Some(Notice::Expired(*session)),
        node::Notice::Probe(probe) => Some(Notice::Probe(probe.clone())),
        node::Notice::UnreadableSnapshot => panic!("a node cannot read a snapshot"),
        _ => None,
    }
}
