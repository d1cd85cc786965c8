//! One thread's part of a level: examines states, generates their successors, and stores the new ones.
//!
//! * A *level* is the set of states at one distance from the initial states.
//! * A *chunk* is the part of a level that a thread takes at a time.
//! * The *table* maps the fingerprint of each state found to a numeric *id*.
//! * A state's *link* packs its parent and the index of the action taken there into one number.
//! * A state's *rank* is its place in the order in which a single thread would find its level.
//! * The *batch* holds a thread's successors until they are inserted into the table together.
//! * `keep` is the strategy that fingerprints states and queues them (`expand/representation.rs`).
//! * `subject` supplies what `Model` lacks: claims, kinds of action, faults and fairness (`subject`).
//! * `control` enforces the limits, and tells all threads when to halt.
//! * `purity` collects evidence that the model is nondeterministic (`soundness/determinism.rs`).
//! * A thread holds its read lock on the table in an `Option`, so that it can release it while the table
//!   grows.

use super::control::{Caught, Control, POLL};
use super::level::Level;
use crate::engine::expand::representation::Keep;
use crate::engine::expand::restore::Rebuilder;
use crate::engine::expand::tally::{Position, Tally};
use crate::engine::expand::{Buffers, Notes, Rules, Visit};
use crate::engine::options::Stop;
use crate::engine::soundness::determinism;
use crate::engine::soundness::determinism::{Examiner, Purity};
use crate::engine::store::edges::Recording;
use crate::engine::store::frontier::{CHUNK, Chunk, Queue};
use crate::engine::store::visited::{Ids, LinkRule, Seen, Table};
use crate::engine::subject::Subject;
use crate::user_code::guard::panic_message;
use crate::verdict::Limit;
use quorate_spec::Claim;
use stateright::Model;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Mutex, RwLock, RwLockReadGuard};

/// The parts of the search that all worker threads share, fixed for the duration of a level.
pub(crate) struct WorkerContext<'a, M: Model, K, S> {
    pub(crate) model: &'a M,
    pub(crate) keep: &'a K,
    pub(crate) subject: S,
    pub(crate) claims: &'a [Claim<M>],
    /// Whether the model has a step claim. If so, each action is cloned so that the claim can be evaluated.
    pub(crate) has_step_claims: bool,
    /// Whether the model has an `at_end` claim.
    pub(crate) has_end_claims: bool,
    /// Whether steps and terminal states are recorded, to find the states that can reach a terminal state.
    pub(crate) records_steps: bool,
    /// Whether the graph is recorded, to check liveness claims.
    pub(crate) records_graph: bool,
    /// The sample of states that are examined twice, to test that the model is deterministic.
    pub(crate) purity: &'a Purity<M>,
    pub(crate) stop: Stop,
    pub(crate) table: &'a RwLock<Table>,
    /// Held by the thread that grows the table. Other threads that need capacity wait on this mutex, not on the
    /// table's write lock. Waiting on the write lock would also mean waiting for all readers, and a reader may
    /// hold the table until the end of the level.
    pub(crate) growing: &'a Mutex<()>,
    /// Asks all threads to release the table, and to wait on `growing`.
    pub(crate) wants_growth: AtomicBool,
    pub(crate) control: &'a Control<'a>,
}

impl<M, K, S> WorkerContext<'_, M, K, S>
where
    M: Model,
    M::State: Clone,
    M::Action: Clone,
    K: Keep<M>,
    S: Subject<M>,
{
    /// Adds `state` to the sample for the determinism test.
    fn examine(&self, ordinal: u64, state: &M::State) {
        let WorkerContext { model, keep, subject, claims, .. } = *self;
        self.purity.examine(&Examiner { model, keep, subject, claims }, ordinal, state);
    }
}

/// The number of successors inserted together: enough for their memory accesses to overlap.
const BATCH: usize = 32;

/// With symmetry reduction: a state that was reached by a smaller parent link than the stored member of its class, and
/// must replace that member.
pub(crate) struct Replacement<S> {
    pub(crate) id: u32,
    pub(crate) link: u64,
    pub(crate) state: S,
}

/// The state of one worker thread.
pub(crate) struct Worker<M: Model, T> {
    number: usize,
    pub(crate) notes: Notes,
    /// The new states that this thread found. All chunks except the last are nearly full.
    pub(crate) produced: Vec<Chunk<T>>,
    /// States that were taken but not examined, because the search was halted.
    pub(crate) left: Vec<Chunk<T>>,
    pub(crate) replaced: Vec<Replacement<M::State>>,
    pub(crate) ids: Ids,
    pub(crate) rebuilder: Rebuilder,
    /// The number of states in the levels before the current one.
    pub(crate) earlier_states: u64,
    buffers: Buffers<M>,
    /// The result of inserting each state of the batch into the table.
    seen: Vec<Seen>,
    /// The parts of the tally that [`Control`] already knows.
    reported_found: u64,
    reported_examined: u64,
    reported_transitions: u64,
}

impl<M: Model, T: Queue> Worker<M, T> {
    /// The worker with the index `number` among `threads` workers.
    pub(crate) fn new(number: usize, threads: usize, tally: Tally) -> Self {
        let mut notes = Notes::new(number, tally);
        notes.graph = Recording::new(number, threads);
        Worker {
            number,
            notes,
            produced: Vec::new(),
            left: Vec::new(),
            replaced: Vec::new(),
            ids: Ids::default(),
            rebuilder: Rebuilder::default(),
            earlier_states: 0,
            buffers: Buffers::<M>::new(),
            seen: Vec::new(),
            reported_found: 0,
            reported_examined: 0,
            reported_transitions: 0,
        }
    }

    /// Processes chunks until none is left, or the search is halted.
    pub(crate) fn work<K, S>(&mut self, context: &WorkerContext<'_, M, K, S>, level: &Level<T>)
    where
        M::State: Clone,
        M::Action: Clone,
        K: Keep<M, Queue = T>,
        S: Subject<M>,
    {
        let mut table = Some(read(context.table));
        // With several threads, the cache of recent states must let a smaller link to a known state through.
        self.notes.recent.prepare(context.control.found(), level.link_rule != LinkRule::First);

        while let Some(chunk) = level.take(self.number) {
            self.process_chunk(context, level, chunk, &mut table);
            if context.control.is_halted() {
                break;
            }
        }
        if std::mem::take(&mut self.notes.has_wrong_preview) {
            context.purity.note("a successor did not have the fingerprint of its cached parts".to_owned());
        }
        self.report(context.control);
    }

    /// Visits the states of `chunk`. If the search is halted, the rest of them is moved to `left`.
    fn process_chunk<'a, K, S>(
        &mut self,
        context: &WorkerContext<'a, M, K, S>,
        level: &Level<T>,
        mut chunk: Chunk<T>,
        table: &mut Option<RwLockReadGuard<'a, Table>>,
    ) where
        M::State: Clone,
        M::Action: Clone,
        K: Keep<M, Queue = T>,
        S: Subject<M>,
    {
        let control = context.control;
        let is_in_order = level.link_rule == LinkRule::First;
        // The state to blame if the final insertion panics.
        let mut last = Position { rank: 0, action: None, id: chunk.ids.first().copied().unwrap_or(0) };
        let mut positions = chunk.ids.into_iter().zip(chunk.ranks);

        while !control.is_halted() {
            let Some((id, rank)) = positions.next() else { break };
            // A single thread would have stopped at the panic, so the states after it in the level
            // are skipped.
            if rank > control.panicked_at.rank() {
                chunk.kept.pop();
                continue;
            }

            let at = Position { rank, action: None, id };
            last = at;
            let outcome =
                catch_unwind(AssertUnwindSafe(|| self.visit(context, level, &mut chunk.kept, at, table)));
            if let Err(panic) = outcome {
                let Notes { current_action: action, is_expanding: is_in_expansion, .. } = self.notes;
                let message = panic_message(&*panic);
                control.panicked(Caught { rank, id, action, is_in_expansion, message }, is_in_order);
            }

            if self.is_report_due() {
                self.report(control);
            }
        }

        // Insert the rest of the batch. Catch panics, because encoding or comparing states runs the model's
        // code.
        if let Err(panic) = catch_unwind(AssertUnwindSafe(|| self.insert(context, level, table))) {
            let Position { rank, id, .. } = last;
            let message = panic_message(&*panic);
            control.panicked(Caught { rank, id, action: None, is_in_expansion: false, message }, is_in_order);
        }

        let (ids, ranks) = positions.unzip();
        let rest = Chunk { kept: chunk.kept, ids, ranks, owner: self.number };
        if rest.len() > 0 {
            self.left.push(rest);
        }
    }

    /// Evaluates the claims in the next state of `queue`, and expands it. A state that was not stored is rebuilt first.
    fn visit<'a, K, S>(
        &mut self,
        context: &WorkerContext<'a, M, K, S>,
        level: &Level<T>,
        queue: &mut T,
        at: Position,
        table: &mut Option<RwLockReadGuard<'a, Table>>,
    ) where
        M::State: Clone,
        M::Action: Clone,
        K: Keep<M, Queue = T>,
        S: Subject<M>,
    {
        self.notes.current_action = None;
        self.notes.is_expanding = false;
        self.notes.tally.examined += 1;

        // Only the ids of this level were stored. Replaying the links puts the state into `queue`.
        if self.notes.policy.rebuilds {
            let table: &Table = table.get_or_insert_with(|| read(context.table));
            let search = (context.model, context.keep, table);
            // Levels count from 1, and initial states have no ancestors.
            let depth = context.control.level.load(Relaxed) as usize - 1;
            if !self.rebuilder.rebuild(search, at.id, depth, &mut self.buffers, queue) {
                context.purity.note("the steps that led to a state did not lead there again".to_owned());
                context.control.halt(Limit::Other("a state that could not be rebuilt".to_owned()));
                return;
            }
        }

        let rules = Rules { model: context.model, subject: context.subject, claims: context.claims };
        let needs_successors = context.has_step_claims
            || context.records_graph
            || context.keep.is_exact()
            || context.keep.is_quotient();
        let ordinal = self.earlier_states + u64::from(at.rank);
        let visit = Visit {
            at,
            known: table.as_deref().filter(|_| !needs_successors).map(|table| (table, level.link_rule)),
            // With several threads, ids depend on timing. So links hold ranks until the level is complete.
            from: if level.link_rule == LinkRule::First { at.id } else { at.rank },
            has_step_claims: context.has_step_claims,
            has_end_claims: context.has_end_claims,
            records_steps: context.records_steps,
            records_graph: context.records_graph,
            expands: level.expand,
            stops_at_violation: context.stop == Stop::FirstViolation,
            expands_below: &context.control.expands_below,
            is_reexamined: determinism::is_sampled(ordinal),
        };

        // The state is handed back only if it belongs to that sample.
        if let Some(state) = context.keep.visit(&rules, queue, &visit, &mut self.notes, &mut self.buffers) {
            context.examine(ordinal, &state);
        }

        if self.notes.batch.len() >= BATCH || self.is_report_due() {
            self.insert(context, level, table);
        }
    }

    /// Inserts the batch into the table, and adds the new states to the next level.
    fn insert<'a, K, S>(
        &mut self,
        context: &WorkerContext<'a, M, K, S>,
        level: &Level<T>,
        guard: &mut Option<RwLockReadGuard<'a, Table>>,
    ) where
        K: Keep<M, Queue = T>,
        M::State: Clone,
    {
        // `seen` gets the table's answer for each state of the batch. It stays empty if the table is full.
        self.seen.clear();
        if self.reserve(context, guard) {
            let table = guard.as_ref().expect("expected the table to be locked unless it is growing");
            let batch = &self.notes.batch;
            // Prefetch the bucket of every fingerprint first, so that the memory accesses overlap.
            std::hint::black_box(
                batch.iter().fold(0, |sum, (fingerprint, _)| sum ^ table.touch(*fingerprint)),
            );
            self.seen.extend(batch.iter().map(|(fingerprint, link)| {
                table.insert(*fingerprint, *link, &mut self.ids, level.link_rule)
            }));
        }

        if context.records_graph
            && let Some(table) = guard
        {
            // The successors have ids at this point, so the edges to them can be written.
            self.notes.graph.resolve(table);
        }
        // With symmetry reduction, a smaller parent link may lead to another member of the class,
        // which must replace the stored one.
        if context.keep.is_quotient() {
            for ((state, (_, link)), seen) in self.buffers.batch.iter().zip(&self.notes.batch).zip(&self.seen)
            {
                if let Seen::Lowered(id) = seen {
                    self.replaced.push(Replacement { id: *id, link: *link, state: state.clone() });
                }
            }
        }
        self.notes.batch.clear();

        let new = self.seen.iter().filter(|seen| matches!(seen, Seen::New(_))).count();
        self.notes.tally.found += new as u64;
        if self.produced.last().is_none_or(|chunk| chunk.len() + new > CHUNK) {
            self.produced.push(Chunk { owner: self.number, ..Chunk::new() });
        }

        let chunk = self.produced.last_mut().expect("expected the chunk that was just pushed");
        // The next level will be rebuilt from its parent links, so only the ids are kept.
        if self.notes.policy.discards {
            for seen in &self.seen {
                if let Seen::New(id) = seen {
                    chunk.ids.push(*id);
                }
            }
        } else {
            context.keep.store(context.model, &mut self.buffers, &self.seen, chunk);
        }
    }

    /// Reserves ids for the whole batch, growing the table if necessary. Returns `false` if it cannot grow.
    fn reserve<'a, K, S>(
        &mut self,
        context: &WorkerContext<'a, M, K, S>,
        guard: &mut Option<RwLockReadGuard<'a, Table>>,
    ) -> bool {
        // Another thread waits to grow the table. It would otherwise idle until this one has used up its own ids.
        if context.wants_growth.load(Relaxed) {
            *guard = None;
            drop(context.growing.lock());
        }

        loop {
            let table = guard.get_or_insert_with(|| read(context.table));
            if table.reserve(&mut self.ids, self.notes.batch.len()) {
                return true;
            }
            if table.is_exhausted() {
                context.control.halt(Limit::Other("the maximum size of the state table".to_owned()));
                return false;
            }

            // Growing needs the write lock, so this thread must release its read lock.
            *guard = None;
            let growing =
                context.growing.lock().expect("expected an unpoisoned lock: no model code runs under it");

            // Another thread may have grown the table while this one waited.
            let grown = read(context.table);
            if grown.reserve(&mut self.ids, self.notes.batch.len()) {
                *guard = Some(grown);
                return true;
            }

            drop(grown);
            context.wants_growth.store(true, Relaxed);
            context.table.write().expect("expected an unpoisoned lock: no model code runs under it").grow();
            context.wants_growth.store(false, Relaxed);
            drop(growing);
        }
    }

    /// Whether `control` must now check the limits. Chunks and batches depend on the threads of the previous level, so
    /// they have no say in where a limit cuts this one.
    fn is_report_due(&self) -> bool {
        self.notes.tally.examined.is_multiple_of(POLL.into())
    }

    /// Tells `control` the progress since the last report.
    fn report(&mut self, control: &Control<'_>) {
        let Tally { found, examined, transitions, .. } = self.notes.tally;
        control.report(found - self.reported_found, examined - self.reported_examined);
        control.spend(transitions - self.reported_transitions);
        self.reported_found = found;
        self.reported_examined = examined;
        self.reported_transitions = transitions;
    }

    /// Moves the counts to `total`, and prepares for the next level.
    pub(crate) fn hand_over(&mut self, total: &mut Tally) {
        total.absorb(&mut self.notes.tally);
        self.reported_found = 0;
        self.reported_examined = 0;
        self.reported_transitions = 0;
    }
}

fn read(table: &RwLock<Table>) -> RwLockReadGuard<'_, Table> {
    table.read().expect("expected an unpoisoned lock: no model code runs under it")
}
