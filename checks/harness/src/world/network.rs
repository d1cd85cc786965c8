//! The network: what was sent and may yet arrive.

use super::{Renaming, Shared, Symmetric};
use quorate_machine::{Machine, NodeId};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// A message on its way.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Envelope<T> {
    /// The receiver. First, so that a sorted network is sorted by receiver.
    pub to: NodeId,
    /// The sender.
    pub from: NodeId,
    /// The message.
    pub message: T,
}

impl<T: Clone> Envelope<T> {
    /// This message with its nodes renamed.
    pub(super) fn renamed<M: Symmetric<Message = T>>(&self, ids: &Renaming) -> Self {
        let mut message = self.message.clone();
        M::rename_message(&mut message, ids);
        Envelope { to: ids.of(self.to), from: ids.of(self.from), message }
    }
}

/// How messages travel. Both kinds reorder freely.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum NetworkKind {
    /// A sent message stays for ever and may be delivered at any time, any number of times, or never. This covers
    /// reordering, duplication and delay without bounds, and loss as "never delivered"; it cannot say "lost for
    /// ever", which liveness needs.
    Monotone,
    /// A message is delivered once, unless it is lost or duplicated, each within a budget.
    Lossy {
        /// Messages that may be lost.
        drops: u8,
        /// Messages that may be delivered while a copy stays.
        duplicates: u8,
    },
}

/// How a network has fallen apart: into some replicas and the others. No message gets from one side to the other until
/// it is whole again; one that is on its way there waits, or is lost. Replicas from 64 on stand with replica 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Partition(u64);

impl Partition {
    /// The network is whole.
    pub const NONE: Partition = Partition(0);

    /// Every way to split a network of `replicas` nodes in two.
    pub fn all(replicas: u16) -> impl Iterator<Item = Partition> {
        // Replica 0 stands with the others, so that no split has two names.
        let others = u32::from(replicas.clamp(1, 64)) - 1;
        (1..1u64 << others).map(|side| Partition(side << 1))
    }

    /// Whether it splits a network of `replicas` nodes.
    pub(crate) fn is_of(self, replicas: u16) -> bool {
        !self.is_none() && self.0 & 1 == 0 && self.0.checked_shr(replicas.into()).unwrap_or(0) == 0
    }

    /// Is the network whole?
    pub fn is_none(&self) -> bool {
        *self == Partition::NONE
    }

    /// Do the two stand on different sides?
    pub fn parts(self, one: NodeId, other: NodeId) -> bool {
        let side = |id: NodeId| self.0.checked_shr(id.0.into()).unwrap_or(0) & 1;
        side(one) != side(other)
    }

    /// This split with its nodes renamed.
    pub(super) fn renamed(self, ids: &Renaming) -> Partition {
        let first = ids.pairs().find(|(_, new)| new.0 == 0).map_or(NodeId(0), |(old, _)| old);
        let apart = ids.pairs().filter(|(old, _)| self.parts(first, *old));
        Partition(apart.fold(0, |side, (_, new)| side | 1_u64.checked_shl(new.0.into()).unwrap_or(0)))
    }
}

/// The one-way links that have failed: what is sent from one replica to another does not arrive, and the other way it
/// may. So connectivity can be partial: one replica hears another and is not heard, or two hear a third and not each
/// other. Among replicas `0..`[`Links::REPLICAS`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Links(u64);

impl Links {
    /// Every link works.
    pub const NONE: Links = Links(0);

    /// Replicas whose links can fail.
    pub const REPLICAS: u16 = 8;

    /// Every link of a network of `replicas` nodes.
    pub fn all(replicas: u16) -> impl Iterator<Item = (NodeId, NodeId)> {
        let ids = move || (0..replicas).map(NodeId);
        ids().flat_map(move |from| ids().map(move |to| (from, to))).filter(|(from, to)| from != to)
    }

    /// Does every link work?
    pub fn is_none(&self) -> bool {
        *self == Links::NONE
    }

    /// Has the link from one replica to another failed?
    pub fn is_down(self, from: NodeId, to: NodeId) -> bool {
        self.0 & Links::bit(from, to) != 0
    }

    /// These, and this one.
    #[must_use]
    pub fn with(self, from: NodeId, to: NodeId) -> Links {
        Links(self.0 | Links::bit(from, to))
    }

    /// These links with their nodes renamed.
    pub(super) fn renamed(self, ids: &Renaming) -> Links {
        let down = Links::all(Links::REPLICAS).filter(|(from, to)| self.is_down(*from, *to));
        down.fold(Links::NONE, |links, (from, to)| links.with(ids.of(from), ids.of(to)))
    }

    fn bit(from: NodeId, to: NodeId) -> u64 {
        let is_known = from.0.max(to.0) < Links::REPLICAS;
        if is_known { 1 << (from.0 * Links::REPLICAS + to.0) } else { 0 }
    }
}

/// The messages on their way, sorted: a set on a monotone network, a multiset on a lossy one.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
#[serde(bound = "", transparent)]
pub struct Network<M: Machine> {
    messages: Vec<Shared<Envelope<M::Message>>>,
    #[serde(skip)]
    looks: Looks,
}

/// Whether a claim, a bound or a client has looked at the messages. It is no part of the value.
#[derive(Default)]
struct Looks(AtomicBool);

impl Clone for Looks {
    fn clone(&self) -> Self {
        Looks::default()
    }
}

impl PartialEq for Looks {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Looks {}

impl Hash for Looks {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl<M: Machine> fmt::Debug for Network<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Network").field("messages", &self.messages).finish()
    }
}

impl<M: Machine> Default for Network<M> {
    fn default() -> Self {
        Network { messages: Vec::new(), looks: Looks::default() }
    }
}

impl<M: Machine> Network<M> {
    /// Code of the user looks at it.
    pub(crate) fn looked_at(&self) -> &Self {
        self.looks.0.store(true, Relaxed);
        self
    }

    /// Whether code of the user has looked at it.
    pub(crate) fn was_looked_at(&self) -> bool {
        self.looks.0.load(Relaxed)
    }

    /// The messages, in canonical order.
    pub fn messages(&self) -> &[Shared<Envelope<M::Message>>] {
        &self.messages
    }

    /// How many messages are on their way.
    pub fn len(&self) -> usize {
        self.messages.len()
    }

    /// Is nothing on its way?
    pub fn is_empty(&self) -> bool {
        self.messages.is_empty()
    }

    /// Is this message on its way?
    pub fn contains(&self, envelope: &Shared<Envelope<M::Message>>) -> bool {
        self.messages.binary_search(envelope).is_ok()
    }

    /// Adds a message. On a monotone network one that is there already changes nothing.
    pub(crate) fn add(&mut self, envelope: Shared<Envelope<M::Message>>, kind: NetworkKind) {
        match self.messages.binary_search(&envelope) {
            Ok(_) if kind == NetworkKind::Monotone => {}
            Ok(at) | Err(at) => self.messages.insert(at, envelope),
        }
    }

    /// The network with one copy of a message less; `None` if it is not there.
    pub(crate) fn without(&self, envelope: &Shared<Envelope<M::Message>>) -> Option<Network<M>> {
        let at = self.messages.binary_search(envelope).ok()?;
        let mut messages = self.messages.clone();
        messages.remove(at);
        Some(Network { messages, looks: Looks::default() })
    }

    /// Keeps the messages for which `keep` holds.
    pub(crate) fn retain(&mut self, keep: impl FnMut(&Shared<Envelope<M::Message>>) -> bool) {
        self.messages.retain(keep);
    }
}
