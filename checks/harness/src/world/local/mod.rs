//! Messages that no longer matter, found by asking the code that is searched.
//!
//! On a monotone network every message ever sent is part of the state, and most soon stop mattering: their receiver
//! will never react to them again. Dropping those merges states that behave alike, ten to fifteen times fewer in the
//! scopes of the Paxos core. Whether a message still matters is not stated by hand, because a statement describes the
//! correct code and hides the defects of wrong code. It is derived in three steps:
//!
//! 1. Before a search, [`graph`] closes the *local graph*: every local state of every replica, under every message
//!    that any replica may send, every timer, request, sync, crash and restart. [`web`] holds it, and [`label`] prunes
//!    what the budgets of the scope exclude. The graph reaches at least what the search will reach.
//! 2. [`alive`] marks a message as alive in every local state from which its receiver can get to a state where the
//!    delivery does anything at all: changes the replica, sends, replies, writes or publishes. A message is dead in the
//!    other local states. Delivering it there is a stutter, now and for ever.
//! 3. The search drops dead messages, and checks at each step that the step is one of the graph. A step that is not
//!    makes the result void: the step joins the graph, and the search is made again ([`Reduction::surprise`]).
//!
//! A scope whose local graph is too large may state which messages are dead; [`checked`] then tries every drop.
//!
//! So every run of the whole world has a run of the reduced one with the same replicas, history and observations.

mod alive;
mod checked;
#[cfg(test)]
mod cut;
mod graph;
mod label;
mod parts;
mod transitions;

pub(super) use checked::{Checked, Refuted};
pub(super) use graph::{Builder, MOST_STEPS};
pub(super) use label::Budgets;
pub(super) use parts::Surprise;

use super::{Checkable, Envelope, Node, Shared};
use crate::plural::plural;
use foldhash::fast::FixedState;
use quorate_machine::{Machine, NodeId};
use std::collections::HashMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// Says whether delivering a message to this node can never have an effect again. The number counts the node's remaining crashes.
pub type Dead<M> = fn(&Node<M>, u8, &Envelope<<M as Machine>::Message>) -> bool;

/// A local state: replica, digest of its node, crashes that it may still suffer.
type Place = (u16, u128, u8);

/// Steps that a search may still take once its result is void, so that it collects more than one surprise.
const AFTER_SURPRISE: u64 = 5_000;

/// The local graph of one search, and the steps of the search that it lacks.
pub(crate) struct Reduction<M: Machine> {
    graph: Closed,
    steps: usize,
    surprises: Mutex<Vec<Surprise<M>>>,
    since_surprise: AtomicU64,
}

/// A local graph that is ready for look-ups.
struct Closed {
    places: HashMap<Place, u32, FixedState>,
    messages: HashMap<u128, u32, FixedState>,
    /// For each local state, one bit for each message to its replica: is the message alive there?
    alive: Vec<Box<[u64]>>,
    /// Local states whose successors are not all known, because the graph was cut.
    open: Vec<bool>,
    /// Was each message tried in each local state where the budgets allow it?
    tried: Vec<Box<[u64]>>,
}

/// The status of a message in a local state, according to the graph.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Fate {
    /// Nothing will ever come of its delivery.
    Dead,
    /// Something may come of it, or nothing is known.
    Alive,
    /// The graph does not know that the message can meet this local state: the graph is not complete.
    Unforeseen,
}

fn bit(bits: &[u64], at: u32) -> bool {
    bits.get(at as usize / 64).is_some_and(|word| word >> (at % 64) & 1 == 1)
}

impl<M: Checkable> Reduction<M> {
    /// The fate of `envelope` while its receiver is in the local state `node` and may crash `crashes` more times.
    pub(crate) fn fate(
        &self,
        node: &Shared<Node<M>>,
        crashes: u8,
        envelope: &Shared<Envelope<M::Message>>,
    ) -> Fate {
        self.graph.fate((envelope.to.0, node.digest(), crashes), envelope.digest(), node.driver().is_none())
    }

    /// Are the successors of this local state all known?
    pub(crate) fn is_closed(&self, id: NodeId, node: &Shared<Node<M>>, crashes: u8) -> bool {
        self.graph.closed((id.0, node.digest(), crashes)).is_some()
    }

    /// Notes a step that the graph does not have. The result of this search is void from here on.
    pub(crate) fn surprise(&self, surprise: Surprise<M>) {
        self.since_surprise.fetch_max(1, Relaxed);
        let mut known = self.surprises.lock().unwrap_or_else(|broken| broken.into_inner());
        if !known.contains(&surprise) {
            known.push(surprise);
        }
    }

    /// Is there nothing more to be learned from this search?
    pub(crate) fn is_over(&self) -> bool {
        if self.since_surprise.load(Relaxed) == 0 {
            return false;
        }
        self.since_surprise.fetch_add(1, Relaxed) > AFTER_SURPRISE
    }

    /// Did the search take a step that the graph does not have?
    pub(crate) fn is_void(&self) -> bool {
        self.since_surprise.load(Relaxed) > 0
    }

    /// The steps that the graph did not have.
    pub(crate) fn surprises(&self) -> Vec<Surprise<M>> {
        self.surprises.lock().unwrap_or_else(|broken| broken.into_inner()).clone()
    }

    /// The reduction as verdicts name it.
    pub(crate) fn told(&self) -> String {
        self.graph.told(self.steps)
    }
}

impl Closed {
    /// The number of a local state, if its successors are all known.
    fn closed(&self, place: Place) -> Option<usize> {
        self.places.get(&place).map(|at| *at as usize).filter(|at| !self.open[*at])
    }

    /// The fate of the message with this digest in a local state, in which the replica may be down.
    fn fate(&self, place: Place, message: u128, is_down: bool) -> Fate {
        let Some(at) = self.closed(place) else { return Fate::Alive };
        match self.messages.get(&message) {
            Some(&message) if bit(&self.alive[at], message) => Fate::Alive,
            Some(&message) if is_down || bit(&self.tried[at], message) => Fate::Dead,
            _ => Fate::Unforeseen,
        }
    }

    fn told(&self, steps: usize) -> String {
        let open = self.open.iter().filter(|open| **open).count();
        let cut = if open > 0 {
            format!(" ({open} of them open, where nothing is dropped)")
        } else {
            String::new()
        };
        format!(
            "by a local graph of {}{cut} and {}",
            plural(self.places.len(), "state"),
            plural(steps, "step")
        )
    }
}
