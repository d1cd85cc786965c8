//! The state of a hosted node: how it started, and its inputs since then.

use crate::program::{OutputOf, PacketOf, Program};
use quorate::machine::{NodeId, RequestId};
use serde::Serialize;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

/// What a program starts from.
pub(crate) struct Origin<P: Program> {
    pub(crate) program: P,
    pub(crate) seed: u64,
    pub(crate) id: NodeId,
    /// How often the node has crashed.
    pub(crate) incarnation: u16,
    pub(crate) durable: P::Durable,
    /// In a timed run: the node's clock at this start.
    pub(crate) started: Option<Duration>,
}

pub(crate) type EventOf<P> = Event<PacketOf<P>, <P as Program>::Request>;

/// One input of a program.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub(crate) enum Event<M, R> {
    Start,
    Tick,
    From(NodeId, M),
    Request(RequestId, R),
    /// Time passes in a timed run, where no other input takes any.
    Elapsed(Duration),
}

/// One step of a history. Histories share the entries of their common prefix.
pub(crate) struct Entry<P: Program> {
    pub(crate) input: EventOf<P>,
    /// The outputs that every replay must repeat.
    pub(crate) outputs: Vec<OutputOf<P>>,
    /// A digest of this input and all earlier ones.
    pub(crate) digest: [u64; 2],
    successors: Mutex<Vec<Weak<Self>>>,
}

impl<P: Program> Entry<P> {
    /// The entry for `input` after `previous`. If some history already has it, it keeps its original outputs.
    pub(crate) fn after(previous: Option<&Self>, input: EventOf<P>, outputs: &[OutputOf<P>]) -> Arc<Self> {
        let digest = [0_u8, 1].map(|half| hash(&(half, previous.map(|entry| entry.digest), &input)));
        let entry =
            Arc::new(Entry { input, outputs: outputs.to_vec(), digest, successors: Mutex::default() });
        let Some(previous) = previous else { return entry };

        let mut successors = previous.successors.lock().unwrap_or_else(PoisonError::into_inner);
        successors.retain(|successor| successor.strong_count() > 0);
        if let Some(known) = successors.iter().filter_map(Weak::upgrade).find(|known| *known == entry) {
            return known;
        }
        successors.push(Arc::downgrade(&entry));
        entry
    }
}

impl<P: Program> PartialEq for Entry<P> {
    fn eq(&self, other: &Self) -> bool {
        self.digest == other.digest && self.input == other.input
    }
}

impl<P: Program> Eq for Entry<P> {}

/// A hash that is the same in every process.
pub(crate) fn hash(value: &impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}
