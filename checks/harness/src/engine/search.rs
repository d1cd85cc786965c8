//! The search loop: level by level, with more threads for larger levels.

use super::control::Control;
use super::frontier::{CHUNK, Chunk, Frontier, Queue, link};
use super::keep::Keep;
use super::liveness::Cycles;
use super::options::{Options, Stop};
use super::path::{self, ROOT, Retraced, Retracer};
use super::purity::{Initial, Purity};
use super::reach::Reach;
use super::rebuild::Policy;
use super::sample;
use super::subject::Subject;
use super::table::{Ids, Keeping, Seen, Table};
use super::tally::{Position, Tally};
use super::worker::{Level, Worker, WorkerContext};
use super::{clock, report::Ended};
use crate::guard::panic_message;
use crate::threads::{ThreadBudget, Work, at_once};
use crate::verdict::PANIC;
use quorate_spec::{Claim, Shape};
use stateright::Model;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Mutex, RwLock};

/// A level gets one thread per this many chunks.
const CHUNKS_PER_THREAD: usize = 4;

/// The point in the search at which a claim was first violated or, for a `sometimes` claim, reached.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Decision {
    /// The breadth-first level, counted from 1.
    pub(super) level: u32,
    /// The state within the level, and for a step claim the action taken from that state.
    pub(super) at: Position,
}

/// Everything needed to continue a search, either between two levels or after a halt within a level.
pub(super) struct Progress<T> {
    pub(super) table: RwLock<Table>,
    /// The level that is being examined.
    pub(super) frontier: Frontier<T>,
    /// If the search was halted within a level: the chunks of the next level produced so far, and the rule that
    /// was used to choose their parent links.
    pub(super) begun: Option<(Vec<Chunk<T>>, Keeping)>,
    pub(super) total: Tally,
    pub(super) decisions: Vec<Option<Decision>>,
    pub(super) levels: Vec<u64>,
    /// All recorded steps, if steps are recorded.
    pub(super) reach: Option<Reach>,
    /// The graph, if the model has liveness claims and the search preserves cycles.
    pub(super) cycles: Option<Cycles>,
    /// The initial states.
    pub(super) initial: Initial,
}

impl<T: Queue> Progress<T> {
    /// The result of the search if it is stopped now by `limit`.
    fn cut<M: Model>(&self, limit: String) -> Ended<M> {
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
}

impl<M, K, S> Search<'_, M, K, S>
where
    M: Model + Sync,
    M::State: Clone + Send + Sync,
    M::Action: Clone + Send + Sync,
    K: Keep<M>,
    S: Subject<M> + Send,
{
    /// Lists the initial states.
    ///
    /// # Errors
    /// The message, if the model panics while its initial states are listed or fingerprinted.
    pub(super) fn begin(&self) -> Result<Progress<K::Queue>, String> {
        let mut total = Tally::new(self.claims.len(), &self.subject.kinds(self.model));
        let mut table = Table::new();
        let mut chunks = vec![Chunk::new()];
        let mut initial = Initial::default();
        let seed = AssertUnwindSafe(|| {
            let mut ids = Ids::default();
            for (number, state) in self.model.init_states().into_iter().enumerate() {
                if !self.model.within_boundary(&state) {
                    continue;
                }

                let fingerprint = self.keep.fingerprint(self.model, &state);
                initial.note(fingerprint);
                if number < sample::EARLY as usize || sample::is_chosen(fingerprint) {
                    self.keep.arrive(self.model, fingerprint, &state);
                }

                while !table.reserve(&mut ids, 1) {
                    assert!(!table.is_exhausted(), "more initial states than the table has ids");
                    table.grow();
                }

                let link = link(ROOT, number as u32);
                if let Seen::New(id) = table.insert(fingerprint, link, &mut ids, Keeping::First) {
                    if chunks.last().is_none_or(|chunk| chunk.len() == CHUNK) {
                        chunks.push(Chunk::new());
                    }
                    let chunk = chunks.last_mut().expect("expected the chunk that was just pushed");
                    chunk.push(self.keep.keep(state), id);
                    total.found += 1;
                }
            }
        });

        catch_unwind(seed).map_err(|panic| panic_message(&*panic))?;
        let decisions = vec![None; self.claims.len()];
        let levels = vec![total.found];
        let frontier = Frontier::in_order(chunks);
        let about_ends = self.claims.iter().any(|claim| matches!(claim.shape(), Shape::AtEnd(_)));
        let reach = about_ends.then(Reach::default);
        let table = RwLock::new(table);
        let forms: Vec<_> = self.claims.iter().map(Claim::liveness).collect();
        let fairness = self.subject.fairness(self.model);
        let kinds = self.subject.kinds(self.model);
        let cycles =
            Cycles::new(&forms, (fairness, &kinds), total.found).filter(|_| !self.keep.is_quotient());
        Ok(Progress { table, frontier, begun: None, total, decisions, levels, reach, cycles, initial })
    }

    /// Examines level after level until none is left or a limit stops the search. Returns how the search ended, and the
    /// CPU seconds of the threads that it started. `after_level` is called between two levels.
    pub(super) fn run(
        &self,
        progress: &mut Progress<K::Queue>,
        control: &Control<'_>,
        after_level: &mut dyn FnMut(&Progress<K::Queue>),
    ) -> (Ended<M>, f64) {
        let threads = self.options.threads.max(1);
        let tally = Tally::new(self.claims.len(), &self.subject.kinds(self.model));
        let mut workers: Vec<Worker<M, K::Queue>> =
            (0..threads).map(|number| Worker::new(number, threads, tally.clone())).collect();
        let mut seconds = 0.0;
        let mut policy = Policy::default();

        loop {
            if progress.frontier.len() == 0 && progress.begun.is_none() {
                return (Ended::Complete, seconds);
            }

            let depth = progress.levels.len() as u32;
            let expand = self.options.limits.depth.is_none_or(|max| depth <= max);
            let size = progress.frontier.len();
            let before = progress.total.transitions;
            policy.begin(size, self.keep.can_rebuild(self.model));
            for worker in workers.iter_mut() {
                worker.notes.policy = policy;
            }

            seconds += self.level(progress, control, &mut workers, expand);
            let steps = workers.iter_mut().map(|worker| std::mem::take(&mut worker.rebuilder.steps)).sum();
            policy.end(size, progress.total.transitions - before, steps);
            if let Some(ended) = self.end_level(progress, control, expand) {
                return (ended, seconds);
            }
            after_level(progress);
        }
    }

    /// Examines a level, and generates the next one.
    fn level(
        &self,
        progress: &mut Progress<K::Queue>,
        control: &Control<'_>,
        workers: &mut [Worker<M, K::Queue>],
        expand: bool,
    ) -> f64 {
        let size = progress.frontier.len();
        control.level.store(progress.levels.len() as u32, Relaxed);
        control.open.store(size as u64, Relaxed);

        let useful = workers.len().min(size.div_ceil(CHUNK * CHUNKS_PER_THREAD)).max(1);
        let others = ThreadBudget::lend(self.options.crew.as_deref(), useful - 1);
        let mut team = 1 + others.threads;
        let begun = progress.begun.take();
        let (mut produced, keeping) = begun.unwrap_or_else(|| (Vec::new(), self.keeping(progress, team)));

        if keeping == Keeping::First {
            team = 1;
        } else {
            // Discard unused reserved ids. A new state with such a low id would be mistaken for a state of an
            // earlier level.
            for worker in workers.iter_mut() {
                worker.ids.discard();
            }
        }

        let chunks = std::mem::take(&mut progress.frontier.chunks);
        let level = Level::new(chunks, team, keeping, expand);
        let seconds = self.work(progress, control, &mut workers[..team], &level);
        let table =
            progress.table.get_mut().expect("expected an unpoisoned lock: no model code runs under it");
        let mut replaced = Vec::new();

        for worker in &mut workers[..team] {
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
        self.replace(&mut produced, replaced, table);
        progress.begun = Some((produced, keeping));
        seconds
    }

    /// Chooses which parent link to keep when a state is reached more than once. A single thread processes a
    /// level in order, so it keeps the first link, which is also the smallest. Several threads must compare
    /// links to find the smallest.
    fn keeping(&self, progress: &mut Progress<K::Queue>, team: usize) -> Keeping {
        if team == 1 {
            let empty = Frontier { chunks: Vec::new(), order: Vec::new(), in_order: true };
            let frontier = std::mem::replace(&mut progress.frontier, empty);
            progress.frontier = frontier.sorted();
            return Keeping::First;
        }

        Keeping::Least {
            fresh: progress.table.get_mut().expect("expected an unpoisoned table lock").next_id(),
        }
    }

    fn work(
        &self,
        progress: &Progress<K::Queue>,
        control: &Control<'_>,
        team: &mut [Worker<M, K::Queue>],
        level: &Level<K::Queue>,
    ) -> f64 {
        let growing = Mutex::new(());
        let context = WorkerContext {
            model: self.model,
            keep: self.keep,
            subject: self.subject,
            claims: &self.claims,
            steps: self.claims.iter().any(|claim| matches!(claim.shape(), Shape::AlwaysStep(_))),
            reach: progress.reach.as_ref().is_some_and(Reach::is_open),
            graph: progress.cycles.is_some(),
            purity: &self.purity,
            stop: self.options.stop,
            table: &progress.table,
            growing: &growing,
            control,
        };

        let context = &context;
        let [first, others @ ..] = team else { return 0.0 };
        let nanoseconds = AtomicU64::new(0);
        let spent = &nanoseconds;
        let others = others.iter_mut().map(|worker| -> Work<'_> {
            Box::new(move || {
                worker.work(context, level);
                spent.fetch_add(clock::thread_nanoseconds().unwrap_or(0), Relaxed);
            })
        });

        // The calling thread is a worker too, so that each share of the work stays on the same OS thread in
        // every level.
        at_once(Some(Box::new(|| first.work(context, level))), others.collect());
        nanoseconds.into_inner() as f64 / 1e9
    }

    /// With symmetry reduction, one fingerprint stands for several states. Replaces each stored state by the
    /// one that its final (smallest) parent link leads to.
    fn replace(&self, produced: &mut [Chunk<K::Queue>], replaced: Vec<(u32, u64, M::State)>, table: &Table) {
        if replaced.is_empty() {
            return;
        }

        let last = replaced.into_iter().filter(|(id, link, _)| table.link(*id) == *link);
        let mut last: hashbrown::HashMap<u32, M::State> = last.map(|(id, _, state)| (id, state)).collect();
        for chunk in produced {
            for id in &chunk.ids {
                let kept = chunk.kept.pop().expect("expected a state for each id");
                chunk.kept.push(last.remove(id).map_or(kept, |state| self.keep.keep(state)));
            }
        }
    }

    /// Records the claims that the finished level violated or reached. Returns the result if the search ends
    /// here; otherwise prepares the next level.
    fn end_level(
        &self,
        progress: &mut Progress<K::Queue>,
        control: &Control<'_>,
        expand: bool,
    ) -> Option<Ended<M>> {
        let table =
            progress.table.get_mut().expect("expected an unpoisoned lock: no model code runs under it");
        if let Some(caught) = control.take_panic() {
            settle(&mut progress.frontier, &mut progress.begun, table);
            let message = caught.message;
            let retracer = Retracer { model: self.model, keep: self.keep, table };
            let Retraced { run, difference, .. } = retracer.run(caught.id, None);
            for difference in difference {
                self.purity.note(difference);
            }

            // The run to the panic cannot be replayed if the model is nondeterministic.
            let Some(run) = run else { return Some(progress.cut(format!("{PANIC}: {message}"))) };
            let at = |number| path::action(self.model, run.last(), number);

            // Guard this call, because listing the actions may be what caused the panic.
            let during =
                caught.action.and_then(|number| catch_unwind(AssertUnwindSafe(|| at(number))).ok()?);
            return Some(Ended::Panicked { message, run, during });
        }

        let level = progress.levels.len() as u32;
        let violated = self.decide(level, &mut progress.total, &mut progress.decisions);
        if let Some(reason) = control.reason() {
            return Some(progress.cut(reason));
        }
        if !expand {
            // At the depth limit, states are examined and removed from the frontier without being expanded.
            let frontier = progress.levels.last().copied().unwrap_or(0);
            return Some(Ended::Bounded { limit: format!("depth {}", level - 1), frontier });
        }

        settle(&mut progress.frontier, &mut progress.begun, table);
        if progress.frontier.len() > 0 {
            progress.levels.push(progress.frontier.len() as u64);
        }
        if let Some(cycles) = progress.cycles.as_mut().filter(|_| self.options.stop != Stop::Exhausted) {
            cycles.look_early(progress.total.found);
        }

        let has_lasso = |claim| progress.cycles.as_ref().is_some_and(|cycles| cycles.is_violated(claim));
        let decided =
            || (0..self.claims.len()).all(|claim| progress.decisions[claim].is_some() || has_lasso(claim));
        let stop = match self.options.stop {
            Stop::Exhausted => false,
            Stop::FirstViolation => violated || (0..self.claims.len()).any(has_lasso),
            Stop::AllDecided => decided(),
        };

        // After a violation the rest of the level is examined but not expanded, so its successors are not in
        // the frontier.
        let is_partial = control.only_examine.load(Relaxed);
        (stop && (is_partial || progress.frontier.len() > 0)).then_some(Ended::Stopped)
    }

    /// Updates `decisions` with the claims that this level violated or reached. Returns whether any claim has
    /// been violated so far.
    pub(super) fn decide(&self, level: u32, total: &mut Tally, decisions: &mut [Option<Decision>]) -> bool {
        let positions: Vec<Option<Position>> = total.positions.iter_mut().map(Option::take).collect();
        // A search that stops at the first violation must report a shortest counterexample. If a state of this
        // level violates a claim, ignore violations by steps: the rest of the level was not expanded, so they
        // may not be the first.
        let at_state = |(claim, position): (&Claim<M>, &Option<Position>)| {
            position.is_some() && matches!(claim.shape(), Shape::Always(_))
        };
        let first_only =
            self.options.stop == Stop::FirstViolation && self.claims.iter().zip(&positions).any(at_state);

        for ((claim, position), decision) in self.claims.iter().zip(positions).zip(&mut *decisions) {
            let Some(at) = position else { continue };
            let over_step = matches!(claim.shape(), Shape::AlwaysStep(_) | Shape::AtEnd(_));
            let found = Decision { level, at };
            if !(first_only && over_step) && decision.is_none_or(|known| found < known) {
                *decision = Some(found);
            }
        }

        let violated = |(claim, decision): (&Claim<M>, &Option<Decision>)| {
            decision.is_some() && !matches!(claim.shape(), Shape::Sometimes(_))
        };
        self.claims.iter().zip(&*decisions).any(violated)
    }
}

/// Makes the newly generated level the current frontier.
fn settle<T: Queue>(frontier: &mut Frontier<T>, begun: &mut Option<(Vec<Chunk<T>>, Keeping)>, table: &Table) {
    let Some((produced, keeping)) = begun.take() else { return };
    *frontier = match keeping {
        Keeping::First => Frontier::in_order(produced),
        Keeping::Least { fresh } => Frontier::ranked(produced, table, &frontier.order, fresh),
    };
}
