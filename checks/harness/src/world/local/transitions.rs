//! A local graph without its contents: states and messages by number, the steps between them, and the pasts that lead to each.
//! Nothing here has the type of a machine, so it is compiled once.

use super::alive::{Acting, alive};
use super::label::{Budgets, Label, Used};
use super::{Closed, Place, bit};
use foldhash::fast::FixedState;
use quorate_machine::NodeId;
use std::collections::{HashMap, VecDeque};

/// A local state.
pub(super) struct Local {
    pub(super) id: NodeId,
    pub(super) crashes: u8,
    labels: Vec<Label>,
    is_dirty: bool,
    pub(super) is_begun: bool,
    /// Messages that were delivered here, one bit each, and those whose delivery did something.
    tried: Vec<u64>,
    acts: Vec<u64>,
    edges: Vec<Edge>,
}

/// A local step that does something.
pub(super) struct Edge {
    pub(super) message: Option<u32>,
    pub(super) used: Used,
    pub(super) to: u32,
    pub(super) sends: Box<[(NodeId, u32)]>,
    /// A search took it: no label is asked.
    pub(super) is_forced: bool,
}

/// A message that may be sent.
#[derive(Clone, Default)]
struct Incoming {
    labels: Vec<Label>,
    is_dirty: bool,
    /// Where its delivery does something: local states, and the edge in each.
    acts_at: Vec<(u32, u32)>,
}

/// A local state, or a message to a replica, that has a new past.
pub(super) enum Dirty {
    Place(u32),
    Message(NodeId, u32),
}

/// The graph under construction.
pub(super) struct Web {
    pub(super) budgets: Budgets,
    pub(super) places: Vec<Local>,
    /// The local states of each replica.
    pub(super) of: Vec<Vec<u32>>,
    index: HashMap<Place, u32, FixedState>,
    inboxes: Vec<Vec<Incoming>>,
    message_index: HashMap<u128, u32, FixedState>,
    dirty_places: VecDeque<u32>,
    dirty_messages: VecDeque<(NodeId, u32)>,
}

fn set(bits: &mut Vec<u64>, at: u32) {
    let word = at as usize / 64;
    if bits.len() <= word {
        bits.resize(word + 1, 0);
    }
    bits[word] |= 1 << (at % 64);
}

impl Web {
    pub(super) fn new(budgets: Budgets, replicas: usize) -> Self {
        Web {
            budgets,
            places: Vec::new(),
            of: vec![Vec::new(); replicas],
            index: HashMap::default(),
            inboxes: vec![Vec::new(); replicas],
            message_index: HashMap::default(),
            dirty_places: VecDeque::new(),
            dirty_messages: VecDeque::new(),
        }
    }

    /// The number of a local state. A new one gets the next number.
    pub(super) fn place(&mut self, id: NodeId, digest: u128, crashes: u8) -> u32 {
        let number = self.places.len() as u32;
        let place = *self.index.entry((id.0, digest, crashes)).or_insert(number);
        if place == number {
            self.of[usize::from(id.0)].push(number);
            self.places.push(Local {
                id,
                crashes,
                labels: Vec::new(),
                is_dirty: false,
                is_begun: false,
                tried: Vec::new(),
                acts: Vec::new(),
                edges: Vec::new(),
            });
        }
        place
    }

    /// The number of a message among those to its receiver. A new one gets the next number.
    pub(super) fn letter(&mut self, to: NodeId, digest: u128) -> u32 {
        let inbox = &mut self.inboxes[usize::from(to.0)];
        let number = inbox.len() as u32;
        let known = *self.message_index.entry(digest).or_insert(number);
        if known == number {
            inbox.push(Incoming::default());
        }
        known
    }

    pub(super) fn reach(&mut self, place: u32, label: Label) {
        let local = &mut self.places[place as usize];
        if self.budgets.add(&mut local.labels, label) && !local.is_dirty {
            local.is_dirty = true;
            self.dirty_places.push_back(place);
        }
    }

    pub(super) fn send(&mut self, to: NodeId, number: u32, label: Label) {
        let incoming = &mut self.inboxes[usize::from(to.0)][number as usize];
        if self.budgets.add(&mut incoming.labels, label) && !incoming.is_dirty {
            incoming.is_dirty = true;
            self.dirty_messages.push_back((to, number));
        }
    }

    /// Takes the next piece of work, local states first.
    pub(super) fn next_dirty(&mut self) -> Option<Dirty> {
        if let Some(place) = self.dirty_places.pop_front() {
            self.places[place as usize].is_dirty = false;
            return Some(Dirty::Place(place));
        }
        let (to, number) = self.dirty_messages.pop_front()?;
        self.inboxes[usize::from(to.0)][number as usize].is_dirty = false;
        Some(Dirty::Message(to, number))
    }

    /// Can the message meet the local state, and was it not tried there yet?
    pub(super) fn is_due(&self, place: u32, number: u32) -> bool {
        let Local { id, crashes, labels, tried, .. } = &self.places[place as usize];
        let sent = &self.inboxes[usize::from(id.0)][number as usize].labels;
        let meets = |here: &Label| sent.iter().any(|sent| self.budgets.join(here, sent, *crashes).is_some());
        !bit(tried, number) && labels.iter().any(meets)
    }

    /// The message was delivered in this local state.
    pub(super) fn tried(&mut self, place: u32, number: u32) {
        set(&mut self.places[place as usize].tried, number);
    }

    /// The delivery of the message does something in this local state.
    pub(super) fn acts(&mut self, place: u32, number: u32) {
        set(&mut self.places[place as usize].acts, number);
    }

    /// Adds a step of a local state, and returns its number there.
    pub(super) fn add(&mut self, place: u32, edge: Edge) -> usize {
        let local = &mut self.places[place as usize];
        let at = local.edges.len();
        if let Some(number) = edge.message {
            self.inboxes[usize::from(local.id.0)][number as usize].acts_at.push((place, at as u32));
        }
        local.edges.push(edge);
        at
    }

    /// Carries the pasts of a local state over all its steps.
    pub(super) fn follow_from(&mut self, place: u32) {
        for edge in 0..self.places[place as usize].edges.len() {
            self.follow(place, edge);
        }
    }

    /// Carries the pasts of a message over all its deliveries.
    pub(super) fn follow_message(&mut self, to: NodeId, number: u32) {
        for at in 0..self.inboxes[usize::from(to.0)][number as usize].acts_at.len() {
            let (place, edge) = self.inboxes[usize::from(to.0)][number as usize].acts_at[at];
            self.follow(place, edge as usize);
        }
    }

    /// Carries the pasts of a local state over one of its steps.
    pub(super) fn follow(&mut self, place: u32, edge: usize) {
        let Local { id, crashes, labels, edges, .. } = &self.places[place as usize];
        let Edge { message, used, to, is_forced, .. } = &edges[edge];
        let (id, to, crashes) = (*id, *to, *crashes);
        let after = self.places[to as usize].crashes;
        let mut pasts = Vec::new();
        let mut add = |past: &Label| {
            pasts.extend(self.budgets.spend(past, id, used, after));
        };
        match message {
            _ if *is_forced => add(&self.budgets.nothing()),
            None => labels.iter().for_each(add),
            Some(number) => {
                let sent = &self.inboxes[usize::from(id.0)][*number as usize].labels;
                for here in labels {
                    let joins = sent.iter().filter_map(|sent| self.budgets.join(here, sent, crashes));
                    joins.for_each(|past| add(&past));
                }
            }
        }
        for past in pasts {
            if to != place {
                self.reach(to, past);
            }
            for at in 0..self.places[place as usize].edges[edge].sends.len() {
                let (to, number) = self.places[place as usize].edges[edge].sends[at];
                self.send(to, number, past);
            }
        }
    }

    pub(super) fn finish(self) -> Closed {
        // States that were not followed may send messages that no place has been tried with, so a cut graph says nothing of any.
        let is_cut = !self.dirty_places.is_empty() || !self.dirty_messages.is_empty();
        let open = vec![is_cut; self.places.len()];
        let widths: Vec<usize> = self.inboxes.iter().map(|inbox| inbox.len().div_ceil(64)).collect();
        let wide = |mut bits: Vec<u64>, id: NodeId| -> Box<[u64]> {
            bits.resize(widths[usize::from(id.0)], 0);
            bits.into()
        };
        let (mut acts, mut successors, mut tried) = (Vec::new(), Vec::new(), Vec::new());
        for (local, open) in self.places.into_iter().zip(&open) {
            let bits = if *open { vec![u64::MAX; widths[usize::from(local.id.0)]] } else { local.acts };
            acts.push(wide(bits, local.id));
            tried.push(wide(local.tried, local.id));
            let mut next: Vec<u32> = local.edges.iter().map(|edge| edge.to).collect();
            next.sort_unstable();
            next.dedup();
            successors.push(next);
        }
        let alive = alive(Acting { acts, successors });
        Closed { places: self.index, messages: self.message_index, alive, open, tried }
    }
}
