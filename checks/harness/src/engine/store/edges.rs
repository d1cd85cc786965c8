//! The state graph of a search, stored compactly.
//!
//! Each expanded state has one record of variable-length numbers: its flags (two bits per liveness claim), the number
//! of its edges, and for each edge its label and the distance from the previous target. States that a breadth-first
//! search finds together have nearby ids, so the distances are short.
//!
//! * A step's *label* holds what fairness depends on, such as the kind and the owner of its action.
//! * A step is *withheld* if only a bound of the model disables it.
//! * The *table* maps the fingerprint of each state found to a numeric *id*.
//! * If a claim is a temporal formula, the first edge of each state is its stutter.
//! * Each thread writes a `Recording`. A state is *pending* there until its successors have ids.
//! * A *piece* is one allocation of records in the `Graph`.

use super::visited::Table;
use crate::engine::subject::step_label::{Class, Label};
use hashbrown::HashMap;

/// A record begins within the first 2^20 bytes of a piece, so that its position fits 32 bits.
const PIECE_BITS: u32 = 20;

/// The maximum number of pieces: 4 GiB of records.
const MAX_PIECES: usize = (1 << (32 - PIECE_BITS)) - 1;

/// The maximum state id. The analysis uses the top bit of an id as a mark.
const MAX_ID: u32 = (1 << 31) - 4;

/// The position of a state that has no record, because it was not expanded.
const UNEXPANDED: u32 = u32::MAX;

/// One step from a state.
#[derive(Clone, Copy)]
pub(crate) struct Edge {
    /// The index of its label.
    pub(crate) label: u32,
    /// The next state; `None` if a bound disables the step.
    pub(crate) to: Option<u32>,
}

/// Where a step leads, before the next state has an id.
#[derive(Clone, Copy)]
enum Target {
    State(u128),
    Unchanged,
    Withheld,
}

/// A label that postpones nothing, without its kind, and the label's index.
#[derive(Clone, Copy)]
struct CachedLabel {
    is_fault: bool,
    owner: Option<u64>,
    index: u32,
}

/// An expanded state whose successors may not have ids yet, with the ends of its steps and flags in the [`Recording`].
struct PendingState {
    id: u32,
    steps_end: usize,
    flags_end: usize,
}

/// The records that one thread writes during a level.
#[derive(Default)]
pub(crate) struct Recording {
    /// The thread's number, and the number of threads. They keep the threads' label indices apart.
    thread: u32,
    threads: u32,
    indices: HashMap<Label, u32>,
    new_labels: Vec<(u32, Label)>,
    /// The last label of each kind of action.
    recent: Vec<Option<CachedLabel>>,
    /// Whether a step was disabled by a bound.
    has_withheld: bool,
    /// The steps and flags of the pending states.
    steps: Vec<(u32, Target)>,
    flags: Vec<u8>,
    pending: Vec<PendingState>,
    bytes: Vec<u8>,
    /// The finished states, each with the length of its record in `bytes`.
    finished: Vec<(u32, u32)>,
}

impl Recording {
    pub(crate) fn new(thread: usize, threads: usize) -> Recording {
        Recording { thread: thread as u32, threads: threads as u32, ..Recording::default() }
    }

    /// The index of `label`.
    pub(crate) fn index(&mut self, label: Label) -> u32 {
        // Threads interleave their indices, so that they need no shared counter.
        let next = self.indices.len() as u32 * self.threads + self.thread;
        *self.indices.entry(label).or_insert_with_key(|label| {
            self.new_labels.push((next, label.clone()));
            next
        })
    }

    /// Like [`Recording::index`], but usually without hashing. `kind` is a small number for the label's kind.
    #[inline]
    pub(crate) fn index_in_kind(&mut self, kind: usize, label: Label) -> u32 {
        // `recent` caches the last label of each kind, but has no room for a list of postponed actions.
        if !label.postpones.is_empty() {
            return self.index(label);
        }

        let Class { is_fault, owner, .. } = label.class;
        if let Some(Some(cached)) = self.recent.get(kind)
            && cached.is_fault == is_fault
            && cached.owner == owner
        {
            return cached.index;
        }

        let index = self.index(label);
        if self.recent.len() <= kind {
            self.recent.resize(kind + 1, None);
        }
        self.recent[kind] = Some(CachedLabel { is_fault, owner, index });
        index
    }

    /// Adds a step to the state with this fingerprint.
    #[inline]
    pub(crate) fn step(&mut self, label: u32, to: u128) {
        self.steps.push((label, Target::State(to)));
    }

    /// Adds a step that leaves the state unchanged.
    pub(crate) fn stutter(&mut self, label: u32) {
        self.steps.push((label, Target::Unchanged));
    }

    /// Adds a step that only a bound disables.
    pub(crate) fn withheld(&mut self, label: u32) {
        self.has_withheld = true;
        self.steps.push((label, Target::Withheld));
    }

    /// Notes whether the goal and the premise of the liveness claim `index` hold. Claims must come in order.
    pub(crate) fn claim(&mut self, index: usize, goal: bool, premise: bool) {
        // A claim takes two bits, so four claims share a byte.
        if index.is_multiple_of(4) {
            self.flags.push(0);
        }
        let byte = self.flags.last_mut().expect("expected the claims in order");
        let bits = u8::from(goal) | (u8::from(premise) << 1);
        *byte |= bits << (index % 4 * 2);
    }

    /// Assigns the steps and flags since the last call to the state `id`.
    pub(crate) fn close(&mut self, id: u32) {
        self.pending.push(PendingState { id, steps_end: self.steps.len(), flags_end: self.flags.len() });
    }

    /// Writes the records of the pending states. A state with a successor that is not in `table`, because the table
    /// is full, gets no record.
    pub(crate) fn resolve(&mut self, table: &Table) {
        // Prefetch the bucket of every successor first, so that the memory accesses overlap.
        let mut touched = 0;
        for (_, target) in &self.steps {
            if let Target::State(fingerprint) = target {
                touched ^= table.touch(*fingerprint);
            }
        }
        std::hint::black_box(touched);

        // The pending states own consecutive ranges of `steps` and `flags`.
        let mut first_step = 0;
        let mut first_flag = 0;
        for PendingState { id, steps_end, flags_end } in self.pending.drain(..) {
            let start = self.bytes.len();
            self.bytes.extend_from_slice(&self.flags[first_flag..flags_end]);
            match write_edges(&mut self.bytes, id, &self.steps[first_step..steps_end], table) {
                Some(()) => self.finished.push((id, (self.bytes.len() - start) as u32)),
                None => self.bytes.truncate(start),
            }
            first_step = steps_end;
            first_flag = flags_end;
        }

        self.steps.clear();
        self.flags.clear();
    }
}

/// Appends the edges of the state `id` to its record. Returns `None` if a successor is not in `table`.
fn write_edges(bytes: &mut Vec<u8>, id: u32, steps: &[(u32, Target)], table: &Table) -> Option<()> {
    write_varint(bytes, steps.len() as u32);
    let mut previous = id;
    for (label, target) in steps {
        let to = match target {
            Target::State(fingerprint) => Some(table.find(*fingerprint)?),
            Target::Unchanged => Some(id),
            Target::Withheld => None,
        };
        write_edge(bytes, Edge { label: *label, to }, &mut previous);
    }
    Some(())
}

/// Appends an edge to a record whose last target is `previous`.
#[inline]
fn write_edge(bytes: &mut Vec<u8>, Edge { label, to }: Edge, previous: &mut u32) {
    // The low bit says whether a target follows.
    write_varint(bytes, label << 1 | u32::from(to.is_some()));
    if let Some(to) = to {
        let distance = to.wrapping_sub(*previous).cast_signed();
        write_varint(bytes, zigzag(distance));
        *previous = to;
    }
}

/// Maps 0, -1, 1, -2, … to 0, 1, 2, 3, …, so that a small negative number has a short encoding too.
fn zigzag(number: i32) -> u32 {
    ((number << 1) ^ (number >> 31)).cast_unsigned()
}

/// The inverse of [`zigzag`].
#[inline]
fn unzigzag(code: u32) -> i32 {
    ((code >> 1) ^ (code & 1).wrapping_neg()).cast_signed()
}

/// Appends `number` in LEB128: seven bits per byte, with the high bit set in all bytes but the last.
fn write_varint(bytes: &mut Vec<u8>, mut number: u32) {
    while number >= 0x80 {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
}

/// Takes a number in LEB128 from the front of `bytes`.
#[inline]
fn read_varint(bytes: &mut &[u8]) -> u32 {
    let mut number = 0;
    let mut shift = 0;
    while let Some((byte, rest)) = bytes.split_first() {
        *bytes = rest;
        number |= u32::from(byte & 0x7f) << shift;
        if byte & 0x80 == 0 {
            break;
        }
        shift += 7;
    }
    number
}

/// The expanded states of a search, with their steps.
pub(crate) struct Graph {
    /// The initial states have the ids below this.
    pub(crate) initial: u32,
    /// The labels by index. With several threads some indices are unused.
    pub(crate) labels: Vec<Option<Label>>,
    /// Whether states are missing because the graph has reached its maximum size.
    pub(crate) is_full: bool,
    /// Whether a bound disables any step.
    pub(crate) has_withheld: bool,
    flag_bytes: usize,
    positions: Vec<u32>,
    pieces: Vec<Vec<u8>>,
    /// The record that [`Graph::push_pending`] writes.
    scratch: Vec<u8>,
}

impl Graph {
    /// An empty graph for this many initial states and liveness claims.
    pub(crate) fn new(initial: u32, claims: usize) -> Graph {
        Graph {
            initial,
            labels: Vec::new(),
            is_full: false,
            has_withheld: false,
            flag_bytes: claims.div_ceil(4),
            positions: Vec::new(),
            pieces: vec![Vec::new()],
            scratch: Vec::new(),
        }
    }

    /// Moves the records of one thread into the graph. All ids so far are below `ids`.
    pub(crate) fn absorb(&mut self, recording: &mut Recording, ids: u32) {
        for (index, label) in recording.new_labels.drain(..) {
            self.labels.resize(self.labels.len().max(index as usize + 1), None);
            self.labels[index as usize] = Some(label);
        }

        self.has_withheld |= recording.has_withheld;
        self.positions.resize(ids as usize, UNEXPANDED);

        let mut bytes = recording.bytes.as_slice();
        for (id, length) in recording.finished.drain(..) {
            let (record, rest) = bytes.split_at(length as usize);
            bytes = rest;
            self.store(id, record);
        }
        recording.bytes.clear();
    }

    /// Adds the state with the next id to a graph for one claim, whose premise holds there and whose goal does not.
    pub(crate) fn push_pending(&mut self, edges: &[Edge]) {
        let id = self.ids() as u32;
        let mut record = std::mem::take(&mut self.scratch);
        record.clear();
        record.push(0b10);
        write_varint(&mut record, edges.len() as u32);
        let mut previous = id;
        for edge in edges {
            write_edge(&mut record, *edge, &mut previous);
        }

        self.positions.push(UNEXPANDED);
        self.store(id, &record);
        self.scratch = record;
    }

    fn store(&mut self, id: u32, record: &[u8]) {
        if self.pieces.len() == MAX_PIECES || id > MAX_ID {
            self.is_full = true;
        }
        if !self.is_full {
            self.positions[id as usize] = self.append(record);
        }
    }

    /// The label of an edge.
    pub(crate) fn label(&self, index: u32) -> &Label {
        self.labels[index as usize].as_ref().expect("expected the label of each edge to be known")
    }

    /// Stores a record, and returns its position: the number of its piece in the high bits, and its
    /// offset in the low [`PIECE_BITS`] bits.
    fn append(&mut self, record: &[u8]) -> u32 {
        let used = self.pieces.last().map_or(0, Vec::len);
        if used > 0 && used + record.len() >= 1 << PIECE_BITS {
            self.pieces.push(Vec::with_capacity(1 << PIECE_BITS));
        }

        let number = self.pieces.len() - 1;
        let position = (number << PIECE_BITS | self.pieces[number].len()) as u32;
        self.pieces[number].extend_from_slice(record);
        position
    }

    /// All ids are below this. Not every such number is an id.
    pub(crate) fn ids(&self) -> usize {
        self.positions.len()
    }

    /// The bytes that the graph uses.
    pub(crate) fn bytes(&self) -> u64 {
        let records: usize = self.pieces.iter().map(Vec::len).sum();
        (records + size_of::<u32>() * self.positions.len()) as u64
    }

    #[inline]
    pub(crate) fn is_expanded(&self, id: u32) -> bool {
        self.positions.get(id as usize).is_some_and(|position| *position != UNEXPANDED)
    }

    /// The expanded states.
    pub(crate) fn states(&self) -> impl Iterator<Item = u32> {
        (0..self.ids() as u32).filter(|id| self.is_expanded(*id))
    }

    /// Whether the goal of the liveness claim `claim` holds in the expanded state `id`.
    #[inline]
    pub(crate) fn is_goal(&self, id: u32, claim: usize) -> bool {
        self.flags(id, claim) & 0b01 != 0
    }

    /// Whether the premise of the liveness claim `claim` holds in the expanded state `id`.
    #[inline]
    pub(crate) fn is_premise(&self, id: u32, claim: usize) -> bool {
        self.flags(id, claim) & 0b10 != 0
    }

    /// The two bits that [`Recording::claim`] wrote.
    #[inline]
    fn flags(&self, id: u32, claim: usize) -> u8 {
        let byte = self.record(id)[claim / 4];
        (byte >> (claim % 4 * 2)) & 0b11
    }

    /// The steps from the expanded state `id`, in the order of the model's actions.
    #[inline]
    pub(crate) fn edges(&self, id: u32) -> Edges<'_> {
        let mut bytes = &self.record(id)[self.flag_bytes..];
        let remaining = read_varint(&mut bytes);
        Edges { remaining, previous: id, bytes }
    }

    /// The bytes from the record of the state `id` to the end of its piece.
    #[inline]
    fn record(&self, id: u32) -> &[u8] {
        let position = self.positions[id as usize] as usize;
        let piece = &self.pieces[position >> PIECE_BITS];
        let offset = position & ((1 << PIECE_BITS) - 1);
        &piece[offset..]
    }
}

/// The steps from one state.
pub(crate) struct Edges<'g> {
    bytes: &'g [u8],
    remaining: u32,
    previous: u32,
}

impl Iterator for Edges<'_> {
    type Item = Edge;

    /// Decodes the next edge that [`write_edges`] wrote.
    #[inline]
    fn next(&mut self) -> Option<Edge> {
        self.remaining = self.remaining.checked_sub(1)?;
        let head = read_varint(&mut self.bytes);
        let label = head >> 1;
        let has_target = head & 1 == 1;
        if !has_target {
            return Some(Edge { label, to: None });
        }

        let distance = unzigzag(read_varint(&mut self.bytes));
        self.previous = self.previous.wrapping_add_signed(distance);
        Some(Edge { label, to: Some(self.previous) })
    }
}
