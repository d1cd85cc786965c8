//! The structure of a local graph: states and messages by index, the steps between them, and their labels
//! (causal pasts). Nothing here depends on the machine's type, so it is compiled once.
//!
//! A *local state* is the state of one replica. A message's `number` is its index in its receiver's *inbox*, the list of
//! all messages that may be sent to it. A *label* counts the timer firings, crashes and requests that must precede a state
//! or a message. A delivery *joins* two labels, and a step *spends* from the budgets; either fails if it exceeds them.
//!
//! A state or message is *dirty* while it has labels to propagate. A message *acts* in a state if its delivery has an
//! effect there, and is *alive* if it acts there or in a state reachable from there.

use super::alive::{Acting, alive};
use super::label::{Budgets, Dated, Label, Used};
use super::{Closed, StateKey, bits, compact};
use foldhash::fast::FixedState;
use quorate_machine::NodeId;
use std::collections::{HashMap, VecDeque};

/// A local state: the state of a single replica.
pub(super) struct Local {
    pub(super) id: NodeId,
    pub(super) crashes: u8,
    labels: Vec<Dated>,
    is_dirty: bool,
    /// Whether its steps other than deliveries have been explored.
    pub(super) is_begun: bool,
    /// Bit sets of the messages that were delivered here, and of those whose delivery had an effect.
    tried: Vec<u64>,
    acts: Vec<u64>,
    /// Each edge, with the logical time at which labels were last propagated along it.
    edges: Vec<(Edge, u64)>,
}

/// A local step that has an effect.
pub(super) struct Edge {
    pub(super) message: Option<u32>,
    pub(super) used: Used,
    pub(super) to: u32,
    pub(super) sends: Box<[(NodeId, u32)]>,
    /// Whether a search really took this step. If so, the step counts as enabled regardless of labels (causal
    /// pasts).
    pub(super) is_forced: bool,
}

/// A message that may be sent.
#[derive(Clone, Default)]
struct Incoming {
    labels: Vec<Dated>,
    is_dirty: bool,
    /// The deliveries of this message that have an effect, as (local state, edge index) pairs.
    acts_at: Vec<(u32, u32)>,
}

/// A worklist item: a local state or a message that got a new label, which must be propagated.
pub(super) enum Dirty {
    State(u32),
    Message(NodeId, u32),
}

/// The graph under construction.
pub(super) struct LocalGraph {
    pub(super) budgets: Budgets,
    pub(super) states: Vec<Local>,
    /// The local states of each replica.
    pub(super) by_replica: Vec<Vec<u32>>,
    index: HashMap<StateKey, u32, FixedState>,
    inboxes: Vec<Vec<Incoming>>,
    message_index: HashMap<u128, u32, FixedState>,
    dirty_states: VecDeque<u32>,
    dirty_messages: VecDeque<(NodeId, u32)>,
    /// The logical time: the number of propagations so far.
    now: u64,
}

impl LocalGraph {
    pub(super) fn new(budgets: Budgets, replicas: usize) -> Self {
        LocalGraph {
            budgets,
            states: Vec::new(),
            by_replica: vec![Vec::new(); replicas],
            index: HashMap::default(),
            inboxes: vec![Vec::new(); replicas],
            message_index: HashMap::default(),
            dirty_states: VecDeque::new(),
            dirty_messages: VecDeque::new(),
            now: 0,
        }
    }

    /// The index of a local state, which is added if it is new.
    pub(super) fn intern_state(&mut self, id: NodeId, digest: u128, crashes: u8) -> u32 {
        let number = self.states.len() as u32;
        let state = *self.index.entry((id.0, digest, crashes)).or_insert(number);
        if state == number {
            self.by_replica[usize::from(id.0)].push(number);
            self.states.push(Local {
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
        state
    }

    /// The index of a message in its receiver's inbox. The message is added if it is new.
    pub(super) fn intern_message(&mut self, to: NodeId, digest: u128) -> u32 {
        let inbox = &mut self.inboxes[usize::from(to.0)];
        let number = inbox.len() as u32;
        let known = *self.message_index.entry(digest).or_insert(number);
        if known == number {
            inbox.push(Incoming::default());
        }
        known
    }

    /// Records that a local state is reachable with the causal past `label`, and queues the state if that is new.
    pub(super) fn reach(&mut self, state: u32, label: Label) {
        let local = &mut self.states[state as usize];
        if self.budgets.add(&mut local.labels, label, self.now) && !local.is_dirty {
            local.is_dirty = true;
            self.dirty_states.push_back(state);
        }
    }

    /// Records that a message can be sent with the causal past `label`, and queues the message if that is new.
    pub(super) fn send(&mut self, to: NodeId, number: u32, label: Label) {
        let incoming = &mut self.inboxes[usize::from(to.0)][number as usize];
        if self.budgets.add(&mut incoming.labels, label, self.now) && !incoming.is_dirty {
            incoming.is_dirty = true;
            self.dirty_messages.push_back((to, number));
        }
    }

    /// Pops the next item from the worklist. Local states come before messages.
    pub(super) fn next_dirty(&mut self) -> Option<Dirty> {
        if let Some(state) = self.dirty_states.pop_front() {
            self.states[state as usize].is_dirty = false;
            return Some(Dirty::State(state));
        }

        let (to, number) = self.dirty_messages.pop_front()?;
        self.inboxes[usize::from(to.0)][number as usize].is_dirty = false;
        Some(Dirty::Message(to, number))
    }

    /// Whether the message still has to be test-delivered in this local state: the pair was not tried yet, and
    /// their labels (causal pasts) are compatible.
    pub(super) fn is_due(&self, state: u32, number: u32) -> bool {
        let Local { id, crashes, labels, tried, .. } = &self.states[state as usize];
        if bits::contains(tried, number) {
            return false;
        }

        let message_labels = &self.inboxes[usize::from(id.0)][number as usize].labels;
        labels.iter().any(|(state_past, _)| {
            message_labels
                .iter()
                .any(|(message_past, _)| self.budgets.join(state_past, message_past, *crashes).is_some())
        })
    }

    /// Records that the message was delivered in this local state.
    pub(super) fn mark_tried(&mut self, state: u32, number: u32) {
        bits::insert(&mut self.states[state as usize].tried, number);
    }

    /// Records that the delivery of the message has an effect in this local state.
    pub(super) fn mark_effective(&mut self, state: u32, number: u32) {
        bits::insert(&mut self.states[state as usize].acts, number);
    }

    /// Adds an edge from a local state, and returns its index among that state's edges.
    pub(super) fn add(&mut self, state: u32, edge: Edge) -> usize {
        let local = &mut self.states[state as usize];
        let position = local.edges.len();
        if let Some(number) = edge.message {
            self.inboxes[usize::from(local.id.0)][number as usize].acts_at.push((state, position as u32));
        }
        local.edges.push((edge, 0));
        position
    }

    /// Propagates the labels of a local state along all its edges.
    pub(super) fn propagate_from(&mut self, state: u32) {
        for edge in 0..self.states[state as usize].edges.len() {
            self.propagate(state, edge);
        }
    }

    /// Propagates the labels of a message along all edges that deliver it.
    pub(super) fn propagate_message(&mut self, to: NodeId, number: u32) {
        for position in 0..self.inboxes[usize::from(to.0)][number as usize].acts_at.len() {
            let (state, edge) = self.inboxes[usize::from(to.0)][number as usize].acts_at[position];
            self.propagate(state, edge as usize);
        }
    }

    /// Propagates the labels of a local state along one of its edges, except those that have passed it before.
    pub(super) fn propagate(&mut self, state: u32, edge_index: usize) {
        self.now += 1;
        let (edge, last_propagated) = &mut self.states[state as usize].edges[edge_index];
        let since = std::mem::replace(last_propagated, self.now);
        let target = edge.to;
        let send_count = edge.sends.len();

        for past in self.labels_after(state, edge_index, since) {
            if target != state {
                self.reach(target, past);
            }
            for send_index in 0..send_count {
                let (edge, _) = &self.states[state as usize].edges[edge_index];
                let (receiver, number) = edge.sends[send_index];
                self.send(receiver, number, past);
            }
        }
    }

    /// The labels at the end of an edge that stem from labels added at the time `since` or later.
    fn labels_after(&self, state: u32, edge_index: usize, since: u64) -> Vec<Label> {
        let source = &self.states[state as usize];
        let (edge, _) = &source.edges[edge_index];
        let crashes_after = self.states[edge.to as usize].crashes;

        let mut labels = Vec::new();
        let mut take_edge = |past: &Label| {
            if let Some(label) = self.budgets.spend(past, source.id, &edge.used, crashes_after) {
                labels.push(label);
            }
        };

        // A search has met a forced step, so no label may rule it out.
        if edge.is_forced {
            take_edge(&self.budgets.empty_label());
        } else if let Some(number) = edge.message {
            let message = &self.inboxes[usize::from(source.id.0)][number as usize];
            for (state_past, state_added) in &source.labels {
                for (message_past, message_added) in &message.labels {
                    let is_new = *state_added >= since || *message_added >= since;
                    if is_new && let Some(past) = self.budgets.join(state_past, message_past, source.crashes)
                    {
                        take_edge(&past);
                    }
                }
            }
        } else {
            for (past, added) in &source.labels {
                if *added >= since {
                    take_edge(past);
                }
            }
        }
        labels
    }

    /// Computes in which local states each message is alive.
    pub(super) fn finish(&self) -> Closed {
        // If the graph was truncated, treat the successors of every state as unknown: unexplored states may
        // send messages that were never test-delivered.
        let is_truncated = !self.dirty_states.is_empty() || !self.dirty_messages.is_empty();
        let alive = if is_truncated { Vec::new() } else { alive(self.acting()) };

        let mut words = Vec::new();
        let mut starts = vec![0; self.states.len()];
        for ((local, alive), start) in self.states.iter().zip(alive).zip(&mut starts) {
            *start = words.len() as u32;
            let tried = local.tried.iter().copied().chain(std::iter::repeat(0));
            words.extend(alive.into_iter().zip(tried).map(<[u64; 2]>::from));
        }

        Closed {
            states: self.index.iter().map(|(key, state)| (compact(*key), starts[*state as usize])).collect(),
            messages: self
                .message_index
                .iter()
                .map(|(digest, number)| (digest.to_le_bytes(), *number))
                .collect(),
            words,
            is_truncated,
        }
    }

    fn acting(&self) -> Acting {
        let mut acts = Vec::new();
        let mut successors = Vec::new();
        for local in &self.states {
            // All bit sets of one replica get the same number of words.
            let mut bits = local.acts.clone();
            bits.resize(self.inboxes[usize::from(local.id.0)].len().div_ceil(64), 0);
            acts.push(bits.into());

            let mut next: Vec<u32> = local.edges.iter().map(|(edge, _)| edge.to).collect();
            next.sort_unstable();
            next.dedup();
            successors.push(next);
        }
        Acting { acts, successors }
    }
}
