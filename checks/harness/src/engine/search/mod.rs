//! The search loop: level by level, with more threads for larger levels.
//!
//! * A *level* is the set of states at one distance from the initial states.
//! * A *chunk* is the part of a level that a thread takes at a time.
//! * The *table* maps the fingerprint of each state found to a numeric *id*.
//! * A state's *link* packs its parent and the index of the action taken there into one number.
//! * A claim is *decided* once it is violated or, for a `sometimes` claim, reached.
//! * `keep` is the strategy that fingerprints states and queues them (`expand/representation.rs`).
//! * `subject` supplies what `Model` lacks: claims, kinds of action, faults and fairness (`subject`).
//! * `control` enforces the limits, and tells all threads when to halt.
//! * `purity` collects evidence that the model is nondeterministic (`soundness/determinism.rs`).
//! * The *frontier* is what remains of the current level. `begun` is the next level as far as it has been
//!   generated, until it becomes the frontier.
//! * To *examine* a state is to evaluate its claims; to *expand* it is to generate its successors.
//! * `reach` records steps for `at_end` claims, and `cycles` records the graph for liveness claims.

pub(super) mod conclude;
pub(super) mod control;
pub(super) mod interrupt;
pub(super) mod level;
mod level_end;
pub(super) mod omitted_steps;
pub(super) mod replay;
pub(super) mod resources;
pub(super) mod watchdog;
pub(super) mod worker;

use super::expand::representation::Keep;
use super::expand::retrace::ROOT;
use super::expand::tally::{Position, Tally};
use super::hash_audit::sample::{self, Rate};
use super::liveness::Cycles;
use super::options::Options;
use super::report::Ended;
use super::soundness::determinism::{Initial, Purity};
use super::store::dead_ends::Reach;
use super::store::frontier::{CHUNK, Chunk, Frontier, Queue, link};
use super::store::unstored_states::Policy;
use super::store::visited::{Ids, LinkRule, Seen, Table};
use super::subject::Subject;
use crate::engine::signals::expansion::Expansion;
use crate::engine::signals::graph_limit::GraphLimit;
use crate::engine::{ThreadBudget, Work, at_once};
use crate::user_code::guard::panic_message;
use crate::verdict::Limit;
use control::Control;
use level::Level;
use quorate_spec::{Claim, Shape};
use resources::Began;
use stateright::Model;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Mutex, OnceLock, RwLock};
use watchdog::Watchdog;
use worker::{Replacement, Worker, WorkerContext};

/// A level gets one thread per this many states, which repay the start of the thread.
const STATES_PER_THREAD: usize = 1_024;

/// The same for production code, whose states can take a hundred times as long.
const CODE_STATES_PER_THREAD: usize = 16;

/// The point in the search at which a claim was first violated or, for a `sometimes` claim, reached.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Decision {
    /// The breadth-first level, counted from 1.
    pub(super) level: u32,
    /// The state within the level, and for a step claim the action taken from that state.
    pub(super) at: Position,
}

/// What a search has found so far, and the states that it has yet to examine.
pub(super) struct Progress<T> {
    pub(super) table: RwLock<Table>,
    /// The level that is being examined.
    pub(super) frontier: Frontier<T>,
    /// The chunks of the next level until it becomes the frontier, and the rule that chose their parent links.
    pub(super) begun: Option<(Vec<Chunk<T>>, LinkRule)>,
    pub(super) total: Tally,
    pub(super) decisions: Vec<Option<Decision>>,
    /// The number of states in each level so far, including the current one.
    pub(super) levels: Vec<u64>,
    /// All recorded steps, if steps are recorded.
    pub(super) reach: Option<Reach>,
    /// The graph, if the model has liveness claims and the search preserves cycles.
    pub(super) cycles: Option<Cycles>,
    /// The initial states.
    pub(super) initial: Initial,
}

impl<T: Queue> Progress<T> {
    /// Whether the search has found `limit` states after this level, if the level grows half again as fast as the last.
    fn may_reach(&self, limit: u64) -> bool {
        let [.., previous, current] = self.levels[..] else { return true };
        let expected = current.saturating_mul(current) / previous.max(1);
        self.total.found + expected + expected / 2 >= limit
    }

    /// The result of the search if it is stopped now by `limit`.
    fn cut<M: Model>(&self, limit: Limit) -> Ended<M> {
        let produced = self.begun.as_ref().map_or(0, |(chunks, _)| chunks.iter().map(Chunk::len).sum());
        Ended::Bounded { limit, frontier: (self.frontier.len() + produced) as u64 }
    }
}

/// One search.
pub(super) struct Search<'a, M: Model, K, S> {
    pub(super) model: &'a M,
    pub(super) keep: &'a K,
    pub(super) subject: S,
    pub(super) claims: Vec<Claim<M>>,
    pub(super) options: &'a Options,
    pub(super) purity: Purity<M>,
    pub(super) began: Began,
    /// The limit that has kept the model from preparing its reduction, if any.
    pub(super) unprepared: OnceLock<Limit>,
    /// The number of steps after which this attempt hands over to a search that skips covered states.
    pub(super) covers_after: Option<u64>,
}

impl<'a, M, K, S> Search<'a, M, K, S>
where
    M: Model + Sync,
    M::State: Clone + Send + Sync,
    M::Action: Clone + Send + Sync,
    K: Keep<M>,
    S: Subject<M> + Send,
{
    pub(super) fn new(model: &'a M, keep: &'a K, subject: S, options: &'a Options, began: Began) -> Self {
        let claims = subject.claims(model);
        Search {
            model,
            keep,
            subject,
            claims,
            options,
            purity: Purity::new(),
            began,
            unprepared: OnceLock::new(),
            covers_after: None,
        }
    }

    /// The control of an attempt that has already found `found` states.
    pub(super) fn control(&self, found: u64) -> Control<'a> {
        Control::new(self.options, self.began, found, self.subject.max_steps(self.model))
    }

    /// Lets the model prepare its reductions. Those that leave delays out need claims that no delay can change, and a
    /// limit on the depth counts every step.
    pub(super) fn prepare(&self) {
        let is_about_runs =
            |claim: &Claim<M>| claim.liveness().is_some() || matches!(claim.shape(), Shape::AtEnd(_));
        if self.options.limits.depth.is_none() && !self.claims.iter().any(is_about_runs) {
            self.subject.try_reduction(self.model, 0);
        }

        let watchdog = Watchdog::start(self.options, self.began);
        self.subject.before(self.model);
        if let Some(limit) = watchdog.finish() {
            self.unprepared.get_or_init(|| limit);
        }
    }

    /// Lists the initial states.
    ///
    /// # Errors
    /// The message, if the model panics while its initial states are listed or fingerprinted.
    pub(super) fn begin(&self) -> Result<Progress<K::Queue>, String> {
        let kinds = self.subject.kinds(self.model);
        let mut table = Table::new();
        let mut initial = Initial::default();
        let chunks = catch_unwind(AssertUnwindSafe(|| self.insert_initial(&mut table, &mut initial)))
            .map_err(|panic| panic_message(&*panic))?;

        let frontier = Frontier::in_order(chunks);
        let found = frontier.len() as u64;
        let has_end_claims = self.claims.iter().any(|claim| matches!(claim.shape(), Shape::AtEnd(_)));
        let forms: Vec<_> = self.claims.iter().map(Claim::liveness).collect();
        let cycles = Cycles::new(&forms, self.subject.fairness(self.model), &kinds, found);

        Ok(Progress {
            table: RwLock::new(table),
            frontier,
            begun: None,
            total: Tally { found, ..Tally::new(self.claims.len(), &kinds) },
            decisions: vec![None; self.claims.len()],
            levels: vec![found],
            reach: has_end_claims.then(Reach::default),
            cycles: if self.keep.preserves_cycles(self.model) { cycles } else { None },
            initial,
        })
    }

    /// Enters the initial states into `table` and `initial`, and returns the distinct ones.
    fn insert_initial(&self, table: &mut Table, initial: &mut Initial) -> Vec<Chunk<K::Queue>> {
        let mut chunks = vec![Chunk::new()];
        let mut ids = Ids::default();
        for (number, state) in self.model.init_states().into_iter().enumerate() {
            if !self.model.within_boundary(&state) {
                continue;
            }

            let fingerprint = self.keep.fingerprint(self.model, &state);
            // Two tests of the model: `initial` is compared with a second listing after the search, and a
            // sample of states shows whether one fingerprint covers states that it should not.
            initial.note(fingerprint);
            if number < sample::EARLY as usize || Rate::HIGHEST.selects(fingerprint) {
                self.keep.compare_sampled(self.model, fingerprint, &state);
            }

            while !table.reserve(&mut ids, 1) {
                assert!(!table.is_exhausted(), "more initial states than the table has ids");
                table.grow();
            }

            // An initial state has no parent, so its link holds its index in the model's list.
            let link = link(ROOT, number as u32);
            if let Seen::New(id) = table.insert(fingerprint, link, &mut ids, LinkRule::First) {
                if chunks.last().is_none_or(|chunk| chunk.len() == CHUNK) {
                    chunks.push(Chunk::new());
                }
                let chunk = chunks.last_mut().expect("expected the chunk that was just pushed");
                chunk.push(self.keep.keep(state), id);
            }
        }
        chunks
    }

    /// Examines level after level until none is left or a limit stops the search. Returns how the search ended, and the
    /// CPU seconds of the threads that it started.
    pub(super) fn run(&self, progress: &mut Progress<K::Queue>, control: &Control<'_>) -> (Ended<M>, f64) {
        let threads = if self.subject.needs_one_thread(self.model) { 1 } else { self.options.threads.max(1) };
        let tally = Tally::new(self.claims.len(), &self.subject.kinds(self.model));
        let mut workers: Vec<Worker<M, K::Queue>> =
            (0..threads).map(|number| Worker::new(number, threads, tally.clone())).collect();
        let mut seconds = 0.0;
        // Decides for each level whether its states are stored, or dropped and later rebuilt by replaying the
        // actions that led to them (`store/unstored_states.rs`).
        let mut policy = Policy::default();
        let mut earlier_states = 0;

        loop {
            if progress.frontier.len() == 0 {
                return (Ended::Complete, seconds);
            }

            let depth = progress.levels.len() as u32;
            let expand = self.options.limits.depth.is_none_or(|max| depth <= max);
            let size = progress.frontier.len();
            let transitions_before = progress.total.transitions;
            policy.begin(size, || self.keep.can_rebuild(self.model) && control.is_memory_scarce());
            for worker in workers.iter_mut() {
                worker.notes.policy = policy;
                worker.notes.rate = Rate::after(progress.total.found);
                worker.earlier_states = earlier_states;
            }

            // Searches that run side by side share a budget of threads, so fewer may be granted.
            let wanted = self.useful_threads(progress, &workers[0]).min(threads);
            let loan = ThreadBudget::lend(self.options.crew.as_deref(), wanted - 1);
            seconds += self.run_level(progress, control, &mut workers[..=loan.threads], expand);
            drop(loan);

            // One thread would have sampled nothing beyond the violation or the panic that ends the search.
            self.purity.truncate(earlier_states + u64::from(control.last_rank()));
            earlier_states += progress.levels[depth as usize - 1];

            // If replaying took too many steps, the policy goes back to storing states.
            let rebuild_steps =
                workers.iter_mut().map(|worker| std::mem::take(&mut worker.rebuilder.steps)).sum();
            policy.end(size, progress.total.transitions - transitions_before, rebuild_steps);

            if let Some(ended) = self.end_level(progress, control, expand) {
                return (ended, seconds);
            }
            // After a collision, no verdict without a run counts.
            let is_pointless = || {
                self.subject.has_collision(self.model)
                    || self.starts_again_reduced(progress.total.transitions)
            };
            if progress.frontier.len() > 0 && is_pointless() {
                return (Ended::Stopped, seconds);
            }
        }
    }

    /// Whether the search should start again with a reduction: one that was postponed, or one that omits steps. A limit on
    /// the depth counts every step, so it excludes the latter.
    fn starts_again_reduced(&self, transitions: u64) -> bool {
        let is_pressed = || resources::is_pressed(&self.options.limits, self.began);
        let is_large = self.covers_after.is_some_and(|steps| transitions >= steps);
        if is_large || GraphLimit::is_outgrown(transitions, &is_pressed) {
            return true;
        }

        let _watchdog = Watchdog::start(self.options, self.began);
        let _expansion = (!self.keep.is_exact()).then(|| Expansion::of(&()));
        self.options.limits.depth.is_none() && self.subject.try_reduction(self.model, transitions)
    }

    /// The number of threads that the next level can use.
    fn useful_threads(&self, progress: &Progress<K::Queue>, first: &Worker<M, K::Queue>) -> usize {
        // Which states come first, and which lie before the limit, is defined only in the order of one thread.
        let may_be_cut = self.options.limits.states.is_some_and(|limit| progress.may_reach(limit));
        if first.notes.samples_all() || may_be_cut {
            return 1;
        }

        let share =
            if self.subject.runs_code(self.model) { CODE_STATES_PER_THREAD } else { STATES_PER_THREAD };
        progress.frontier.len().div_ceil(share).max(1)
    }

    /// Examines a level, and generates the next one. Returns the CPU seconds of the threads that it started.
    fn run_level(
        &self,
        progress: &mut Progress<K::Queue>,
        control: &Control<'_>,
        workers: &mut [Worker<M, K::Queue>],
        expand: bool,
    ) -> f64 {
        let size = progress.frontier.len();
        // For the progress line: the current depth, and the number of states left to examine.
        control.level.store(progress.levels.len() as u32, Relaxed);
        control.open.store(size as u64, Relaxed);

        let mut thread_count = workers.len();

        let link_rule = self.choose_link_rule(progress, thread_count);
        if link_rule == LinkRule::First {
            thread_count = 1;
        } else {
            // Discard unused reserved ids. A new state with such a low id would be mistaken for a state of an
            // earlier level.
            for worker in workers.iter_mut() {
                worker.ids.discard();
            }
        }

        let chunks = std::mem::take(&mut progress.frontier.chunks);
        let level = Level::new(chunks, thread_count, link_rule, expand);
        let seconds = self.work(progress, control, &mut workers[..thread_count], &level);

        let table =
            progress.table.get_mut().expect("expected an unpoisoned lock: no model code runs under it");
        let mut produced = Vec::new();
        let mut replaced = Vec::new();
        for worker in &mut workers[..thread_count] {
            // Collect the thread's counts, its records, its new states, and any states that a halt left
            // unexamined.
            worker.hand_over(&mut progress.total);
            if let Some(reach) = &mut progress.reach {
                reach.absorb(&mut worker.notes.steps, table);
            }
            if let Some(cycles) = &mut progress.cycles {
                cycles.absorb(&mut worker.notes.graph, table);
            }

            produced.append(&mut worker.produced);
            replaced.append(&mut worker.replaced);
            progress.frontier.chunks.append(&mut worker.left);
        }

        progress.frontier.chunks.extend(level.rest());
        self.replace_representatives(&mut produced, replaced, table);
        progress.begun = Some((produced, link_rule));
        seconds
    }

    /// Chooses which parent link to keep when a state is reached more than once. A single thread processes a
    /// level in order, so it keeps the first link, which is also the smallest. Several threads must compare
    /// links to find the smallest.
    fn choose_link_rule(&self, progress: &mut Progress<K::Queue>, thread_count: usize) -> LinkRule {
        if thread_count == 1 {
            let empty = Frontier { chunks: Vec::new(), order: Vec::new(), in_order: true };
            let frontier = std::mem::replace(&mut progress.frontier, empty);
            progress.frontier = frontier.sorted();
            return LinkRule::First;
        }

        LinkRule::Least {
            fresh: progress.table.get_mut().expect("expected an unpoisoned table lock").next_id(),
        }
    }

    /// Runs each worker on a thread until the level is done. Returns the CPU seconds of the threads that it started.
    fn work(
        &self,
        progress: &Progress<K::Queue>,
        control: &Control<'_>,
        workers: &mut [Worker<M, K::Queue>],
        level: &Level<K::Queue>,
    ) -> f64 {
        let growing = Mutex::new(());
        let context = WorkerContext {
            model: self.model,
            keep: self.keep,
            subject: self.subject,
            claims: &self.claims,
            has_step_claims: self.claims.iter().any(|claim| matches!(claim.shape(), Shape::AlwaysStep(_))),
            has_end_claims: self.claims.iter().any(|claim| matches!(claim.shape(), Shape::AtEnd(_))),
            records_steps: progress.reach.as_ref().is_some_and(Reach::is_open),
            records_graph: progress.cycles.is_some(),
            purity: &self.purity,
            stop: self.options.stop,
            table: &progress.table,
            growing: &growing,
            wants_growth: AtomicBool::new(false),
            control,
        };

        let context = &context;
        let [first, others @ ..] = workers else { return 0.0 };
        let nanoseconds = AtomicU64::new(0);
        let spent = &nanoseconds;
        let others = others.iter_mut().map(|worker| -> Work<'_> {
            Box::new(move || {
                worker.work(context, level);
                spent.fetch_add(resources::thread_nanoseconds().unwrap_or(0), Relaxed);
            })
        });

        // The calling thread is a worker too, so that each share of the work stays on the same OS thread in
        // every level.
        at_once(Box::new(|| first.work(context, level)), others.collect());
        nanoseconds.into_inner() as f64 / 1e9
    }

    /// With symmetry reduction, one fingerprint stands for several states. Replaces each stored state by the
    /// one that its final (smallest) parent link leads to.
    fn replace_representatives(
        &self,
        produced: &mut [Chunk<K::Queue>],
        replaced: Vec<Replacement<M::State>>,
        table: &Table,
    ) {
        if replaced.is_empty() {
            return;
        }

        let mut winners = hashbrown::HashMap::new();
        for Replacement { id, link, state } in replaced {
            // A state may have several candidates. Only the one whose link is still in the table counts.
            if table.link(id) == link {
                winners.insert(id, state);
            }
        }

        // A queue has no random access, so each is rotated once.
        for chunk in produced {
            for id in &chunk.ids {
                let mut kept = chunk.kept.pop().expect("expected a state for each id");
                if let Some(state) = winners.remove(id) {
                    kept = self.keep.keep(state);
                }
                chunk.kept.push(kept);
            }
        }
    }
}
