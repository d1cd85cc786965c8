//! The network: messages in flight, and partitions.

use super::link_order::Order;
use crate::world::{Renaming, Shared, Symmetric};
use quorate_machine::{Machine, NodeId};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// A message in flight.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Envelope<T> {
    /// The receiver. This field comes first, so that messages sort by receiver.
    pub to: NodeId,
    /// The sender.
    pub from: NodeId,
    /// The message.
    pub message: T,
}

impl<T: Clone> Envelope<T> {
    /// This message, with the node ids permuted by `ids`.
    pub(crate) fn renamed<M: Symmetric<Message = T>>(&self, ids: &Renaming) -> Self {
        let mut message = self.message.clone();
        M::rename_message(&mut message, ids);
        Envelope { to: ids.of(self.to), from: ids.of(self.from), message }
    }
}

/// The delivery guarantees of the network. Both kinds may reorder messages arbitrarily, unless the scope has FIFO
/// links ([`Scope::fifo`](crate::world::Scope::fifo)).
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum NetworkKind {
    /// A sent message stays in the network forever, and may be delivered at any time, any number of times, or
    /// never. This covers unbounded reordering, duplication and delay, and covers loss as "never delivered".
    /// It cannot express permanent loss, which liveness needs.
    Monotone,
    /// A message is delivered once, unless it is lost or duplicated, each within a budget.
    Lossy {
        /// The number of messages that may be lost.
        drops: u8,
        /// The number of deliveries that may leave a copy in the network.
        duplicates: u8,
    },
}

/// A partition of the network into two sides. No message crosses it until it heals; a message in flight
/// across it waits or is lost.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Partition(u64);

impl Partition {
    /// No partition.
    pub const NONE: Partition = Partition(0);

    /// The maximum number of replicas in a scope with partitions. Each state lists all ways to split them, half a million.
    pub const REPLICAS: u16 = 20;

    /// Every way to split a network of `replicas` nodes in two.
    pub fn all(replicas: u16) -> impl Iterator<Item = Partition> {
        // The bit of replica 0 is always clear, so that each partition has one representation.
        let others = u32::from(replicas.clamp(1, 64)) - 1;
        (1..1u64 << others).map(|side| Partition(side << 1))
    }

    /// Whether this is a valid partition of a network of `replicas` nodes.
    pub(crate) fn is_of(self, replicas: u16) -> bool {
        let keeps_replica_0 = self.0 & 1 == 0;
        let unknown_replicas = self.0.checked_shr(replicas.into()).unwrap_or(0);
        !self.is_none() && keeps_replica_0 && unknown_replicas == 0
    }

    /// Whether the network is not partitioned.
    #[inline]
    pub fn is_none(&self) -> bool {
        *self == Partition::NONE
    }

    /// Whether the two nodes are on different sides.
    #[inline]
    pub fn parts(self, one: NodeId, other: NodeId) -> bool {
        let side = |id: NodeId| self.0.checked_shr(id.0.into()).unwrap_or(0) & 1;
        side(one) != side(other)
    }

    /// This partition, with the node ids permuted by `ids`.
    pub(crate) fn renamed(self, ids: &Renaming) -> Partition {
        // The bit of replica 0 must stay clear, so sides are relative to the node that gets the id 0.
        let first = ids.pairs().find(|(_, new)| new.0 == 0).map_or(NodeId(0), |(old, _)| old);

        // A partition is the bit set of the nodes that are cut off from node 0.
        let mut other_side = 0;
        for (old, new) in ids.pairs() {
            if self.parts(first, old) {
                other_side |= 1_u64.checked_shl(new.0.into()).unwrap_or(0);
            }
        }
        Partition(other_side)
    }
}

/// The messages in flight, sorted: a set on a monotone network, a multiset on a lossy one.
#[derive(Clone, PartialEq, Eq, Serialize)]
#[serde(bound = "", transparent)]
pub struct Network<M: Machine> {
    messages: Vec<Shared<Envelope<M::Message>>>,
    /// The order of the same messages on FIFO links.
    #[serde(skip)]
    pub(crate) order: Order<Shared<Envelope<M::Message>>>,
    #[serde(skip)]
    read: ReadFlag,
}

/// Tells a search that a claim, a bound or a client has read the messages. Ignored by `Eq` and `Hash`.
#[derive(Clone, Default)]
struct ReadFlag {
    /// The flag of the search, if its reduction depends on that.
    search: Option<Arc<AtomicBool>>,
    /// Whether reading the world's budgets counts too.
    covers_budgets: bool,
    /// Whether the network stands for any set of messages. Comparing, hashing or printing its world then reads it.
    is_probe: bool,
}

impl PartialEq for ReadFlag {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for ReadFlag {}

impl<M: Machine + Hash> Hash for Network<M>
where
    M::Message: Hash,
{
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u128(self.sum());
    }
}

impl<M: Machine> fmt::Debug for Network<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Network").field("messages", &self.messages).finish()
    }
}

impl<M: Machine> Default for Network<M> {
    fn default() -> Self {
        Network { messages: Vec::new(), order: Order::default(), read: ReadFlag::default() }
    }
}

impl<M: Machine> Network<M> {
    /// Records that user code reads the network.
    pub(crate) fn mark_read(&self) -> &Self {
        if let Some(flag) = self.read.search.as_ref().filter(|flag| !flag.load(Relaxed)) {
            flag.store(true, Relaxed);
        }
        self
    }

    /// An empty network that stands for any set of messages, and sets `was_read` when user code could tell.
    pub(crate) fn probe(was_read: &Arc<AtomicBool>) -> Self {
        let read = ReadFlag { search: Some(Arc::clone(was_read)), is_probe: true, ..ReadFlag::default() };
        Network { read, ..Network::default() }
    }

    #[inline]
    pub(crate) fn mark_read_if_probe(&self) {
        if self.read.is_probe {
            self.mark_read();
        }
    }

    #[inline]
    pub(crate) fn mark_budgets_read(&self) {
        if self.read.covers_budgets {
            self.mark_read();
        }
    }

    /// Records that a world computes steps from this network. That is a read, unless the search that reduces the network
    /// is that world's own, and so has one of the flags `own`.
    #[inline]
    pub(crate) fn mark_continued(&self, own: [&Arc<AtomicBool>; 2]) {
        if self.read.search.as_ref().is_some_and(|flag| !own.iter().any(|own| Arc::ptr_eq(own, flag))) {
            self.mark_read();
        }
    }

    /// Makes this network and its successors set `was_read` when user code reads them.
    pub(crate) fn report_reads(&mut self, was_read: &Arc<AtomicBool>, covers_budgets: bool) {
        self.read.search = Some(Arc::clone(was_read));
        self.read.covers_budgets = covers_budgets;
    }

    /// All that the network's digest depends on. It is a sum, so that a step changes only a few terms.
    pub(crate) fn sum(&self) -> u128 {
        let order = if self.order.is_empty() { 0 } else { self.order.sum() };
        let mut sum = order;
        for sent in &self.messages {
            sum = sum.wrapping_add(sent.digest());
        }
        sum
    }

    /// The messages, in canonical order.
    #[inline]
    pub fn messages(&self) -> &[Shared<Envelope<M::Message>>] {
        &self.messages
    }

    /// The number of messages in flight.
    pub fn len(&self) -> usize {
        self.messages.len()
    }

    /// Whether no message is in flight.
    pub fn is_empty(&self) -> bool {
        self.messages.is_empty()
    }

    /// Whether this message is in flight.
    pub fn contains(&self, envelope: &Shared<Envelope<M::Message>>) -> bool {
        self.index_of(envelope).is_some()
    }

    /// The index of a copy of this message.
    #[inline]
    pub(crate) fn index_of(&self, envelope: &Shared<Envelope<M::Message>>) -> Option<usize> {
        // Messages are interned in a search, so an address usually decides.
        self.messages.iter().position(|sent| sent.same(envelope)).or_else(|| self.position(envelope).ok())
    }

    /// Where this message is, or where it belongs. Different messages may tie in a hand-written `Ord`, so their digests
    /// break the tie.
    fn position(&self, envelope: &Shared<Envelope<M::Message>>) -> Result<usize, usize> {
        self.messages.binary_search_by(|sent| match sent.cmp(envelope) {
            order if order.is_eq() && sent != envelope => sent.digest().cmp(&envelope.digest()),
            order => order,
        })
    }

    pub(crate) fn copies(&self, envelope: &Shared<Envelope<M::Message>>) -> usize {
        let mut copies = 0;
        for sent in &self.messages {
            copies += usize::from(sent == envelope);
        }
        copies
    }

    /// The greatest number of copies of one message.
    pub(crate) fn most_copies(&self) -> usize {
        let mut most = 0;
        for copies in self.messages.chunk_by(Shared::equals) {
            most = most.max(copies.len());
        }
        most
    }

    /// Adds a message. On a monotone network, adding a duplicate has no effect.
    pub(crate) fn add(&mut self, envelope: Shared<Envelope<M::Message>>, kind: NetworkKind) {
        match self.position(&envelope) {
            Ok(_) if kind == NetworkKind::Monotone => {}
            Ok(index) | Err(index) => self.messages.insert(index, envelope),
        }
    }

    /// Removes one copy of a message, if it is in flight.
    pub(crate) fn remove(&mut self, envelope: &Shared<Envelope<M::Message>>) {
        if let Ok(index) = self.position(envelope) {
            self.messages.remove(index);
        }
    }

    /// A copy with room for `capacity` messages, and with those that `keep` accepts. The order is copied whole.
    pub(crate) fn filtered(
        &self,
        capacity: usize,
        keep: impl Fn(usize, &Shared<Envelope<M::Message>>) -> bool,
    ) -> Self {
        let mut messages = Vec::with_capacity(capacity);
        for (index, sent) in self.messages.iter().enumerate() {
            if keep(index, sent) {
                messages.push(sent.clone());
            }
        }
        Network { messages, order: self.order.clone(), read: self.read.clone() }
    }

    /// Merges the copies of each message beyond the first `threshold`. Reading the network then sets `was_read`.
    pub(crate) fn merge_copies(&mut self, threshold: usize, was_read: &Arc<AtomicBool>) {
        if self.most_copies() > threshold {
            self.report_reads(was_read, false);
        }

        if self.order.is_empty() {
            for index in (threshold + 1..self.messages.len()).rev() {
                if self.messages[index] == self.messages[index - threshold - 1] {
                    self.messages.remove(index);
                }
            }
        }
        for absorbed in &self.order.merge_copies(threshold) {
            if let Ok(index) = self.position(absorbed) {
                self.messages.remove(index);
            }
        }
    }

    /// Keeps the messages for which `keep` holds.
    pub(crate) fn retain(&mut self, keep: impl FnMut(&Shared<Envelope<M::Message>>) -> bool) {
        self.messages.retain(keep);
    }
}
