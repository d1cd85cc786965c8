//! The search itself: level by level, each with as many threads as its size is worth.

use super::control::Control;
use super::frontier::{CHUNK, Chunk, Frontier, Queue, link};
use super::keep::Keep;
use super::options::{Options, Stop};
use super::path::{self, ROOT, Retraced, Retracer};
use super::purity::{Initial, Purity};
use super::reach::Reach;
use super::sample;
use super::subject::Subject;
use super::table::{Ids, Keeping, Seen, Table};
use super::tally::{Place, Tally};
use super::worker::{Field, Level, Worker};
use super::{clock, report::Ended};
use crate::guard::panic_message;
use crate::threads::{ThreadBudget, Work, at_once};
use crate::verdict::PANIC;
use quorate_spec::{Claim, Shape};
use stateright::Model;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Mutex, RwLock};

/// A level must have this many chunks for each thread to make a second thread worth starting.
const WORTHWHILE: usize = 4;

/// The point at which a claim was decided. If there are several, the least one is kept.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Decision {
    /// The level, from 1.
    pub(super) level: u32,
    /// The state at which it was decided, or the step from that state.
    pub(super) at: Place,
}

/// The progress of a search between two levels, or halted within one: everything needed to continue.
pub(super) struct Standing<T> {
    pub(super) table: RwLock<Table>,
    /// The level that is being examined.
    pub(super) frontier: Frontier<T>,
    /// The part of the next level that a halted search had already produced, and its rule for links.
    pub(super) begun: Option<(Vec<Chunk<T>>, Keeping)>,
    pub(super) total: Tally,
    pub(super) decisions: Vec<Option<Decision>>,
    pub(super) levels: Vec<u64>,
    /// All recorded steps, if steps are recorded.
    pub(super) reach: Option<Reach>,
    /// The initial states.
    pub(super) initial: Initial,
}

impl<T: Queue> Standing<T> {
    /// The end of a search that `limit` cuts here.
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
    pub(super) fn begin(&self) -> Result<Standing<K::Queue>, String> {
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
                    assert!(!table.is_exhausted(), "more initial states than a table can number");
                    table.grow();
                }
                let link = link(ROOT, number as u32);
                if let Seen::New(id) = table.insert(fingerprint, link, &mut ids, Keeping::First) {
                    if chunks.last().is_none_or(|chunk| chunk.len() == CHUNK) {
                        chunks.push(Chunk::new());
                    }
                    let chunk = chunks.last_mut().expect("a chunk was just put there");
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
        Ok(Standing { table, frontier, begun: None, total, decisions, levels, reach, initial })
    }

    /// Examines level after level until none is left or a limit stops the search. Returns how the search ended, and the
    /// processor seconds of the threads that it started. `after_level` is called between two levels.
    pub(super) fn run(
        &self,
        standing: &mut Standing<K::Queue>,
        control: &Control<'_>,
        after_level: &mut dyn FnMut(&Standing<K::Queue>),
    ) -> (Ended<M>, f64) {
        let threads = self.options.threads.max(1);
        let tally = Tally::new(self.claims.len(), &self.subject.kinds(self.model));
        let mut workers: Vec<Worker<M, K::Queue>> =
            (0..threads).map(|number| Worker::new(number, tally.clone())).collect();
        let mut seconds = 0.0;
        loop {
            if standing.frontier.len() == 0 && standing.begun.is_none() {
                return (Ended::Complete, seconds);
            }
            let depth = standing.levels.len() as u32;
            let expand = self.options.limits.depth.is_none_or(|most| depth <= most);
            seconds += self.level(standing, control, &mut workers, expand);
            if let Some(ended) = self.end_level(standing, control, expand) {
                return (ended, seconds);
            }
            after_level(standing);
        }
    }

    /// Examines a level, and generates the next one.
    fn level(
        &self,
        standing: &mut Standing<K::Queue>,
        control: &Control<'_>,
        workers: &mut [Worker<M, K::Queue>],
        expand: bool,
    ) -> f64 {
        let size = standing.frontier.len();
        control.level.store(standing.levels.len() as u32, Relaxed);
        control.open.store(size as u64, Relaxed);
        let useful = workers.len().min(size.div_ceil(CHUNK * WORTHWHILE)).max(1);
        let others = ThreadBudget::lend(self.options.crew.as_deref(), useful - 1);
        let mut team = 1 + others.threads;
        let begun = standing.begun.take();
        let (mut produced, keeping) = begun.unwrap_or_else(|| (Vec::new(), self.keeping(standing, team)));
        if keeping == Keeping::First {
            team = 1;
        } else {
            // Discards leftover identities: a new state with one of them would look like a state of an earlier level.
            workers.iter_mut().for_each(|worker| worker.ids.discard());
        }
        let chunks = std::mem::take(&mut standing.frontier.chunks);
        let level = Level::new(chunks, team, keeping, expand);
        let seconds = self.work(standing, control, &mut workers[..team], &level);
        let table = standing.table.get_mut().expect("no model code runs while the table grows");
        let mut replaced = Vec::new();
        for worker in &mut workers[..team] {
            worker.hand_over(&mut standing.total);
            if let Some(reach) = &mut standing.reach {
                reach.absorb(&mut worker.notes.steps, table);
            }
            produced.append(&mut worker.produced);
            replaced.append(&mut worker.replaced);
            standing.frontier.chunks.append(&mut worker.left);
        }
        standing.frontier.chunks.extend(level.rest());
        self.replace(&mut produced, replaced, table);
        standing.begun = Some((produced, keeping));
        seconds
    }

    /// The rule for links. A single thread processes a level in order, so the first link that it finds is the least.
    /// Several threads must compare links.
    fn keeping(&self, standing: &mut Standing<K::Queue>, team: usize) -> Keeping {
        if team == 1 {
            let empty = Frontier { chunks: Vec::new(), order: Vec::new(), in_order: true };
            let frontier = std::mem::replace(&mut standing.frontier, empty);
            standing.frontier = frontier.sorted();
            return Keeping::First;
        }
        Keeping::Least { fresh: standing.table.get_mut().expect("no thread holds it").next_id() }
    }

    fn work(
        &self,
        standing: &Standing<K::Queue>,
        control: &Control<'_>,
        team: &mut [Worker<M, K::Queue>],
        level: &Level<K::Queue>,
    ) -> f64 {
        let growing = Mutex::new(());
        let field = Field {
            model: self.model,
            keep: self.keep,
            subject: self.subject,
            claims: &self.claims,
            steps: self.claims.iter().any(|claim| matches!(claim.shape(), Shape::AlwaysStep(_))),
            reach: standing.reach.as_ref().is_some_and(Reach::is_open),
            purity: &self.purity,
            stop: self.options.stop,
            table: &standing.table,
            growing: &growing,
            control,
        };
        let field = &field;
        let [first, others @ ..] = team else { return 0.0 };
        let nanoseconds = AtomicU64::new(0);
        let spent = &nanoseconds;
        let others = others.iter_mut().map(|worker| -> Work<'_> {
            Box::new(move || {
                worker.work(field, level);
                spent.fetch_add(clock::thread_nanoseconds().unwrap_or(0), Relaxed);
            })
        });
        // This thread is part of the team, so that in every level the same system threads do the same part of the work.
        at_once(Some(Box::new(|| first.work(field, level))), others.collect());
        nanoseconds.into_inner() as f64 / 1e9
    }

    /// For searches of symmetry classes: if the least link leads to another state of the class, that state is expanded
    /// instead.
    fn replace(&self, produced: &mut [Chunk<K::Queue>], replaced: Vec<(u32, u64, M::State)>, table: &Table) {
        if replaced.is_empty() {
            return;
        }
        let last = replaced.into_iter().filter(|(id, link, _)| table.link(*id) == *link);
        let mut last: hashbrown::HashMap<u32, M::State> = last.map(|(id, _, state)| (id, state)).collect();
        for chunk in produced {
            for id in &chunk.ids {
                let kept = chunk.kept.pop().expect("a state for each identity");
                chunk.kept.push(last.remove(id).map_or(kept, |state| self.keep.keep(state)));
            }
        }
    }

    /// After a level: records decisions, and says why the search ends here, if it does. Otherwise prepares the next
    /// level.
    fn end_level(
        &self,
        standing: &mut Standing<K::Queue>,
        control: &Control<'_>,
        expand: bool,
    ) -> Option<Ended<M>> {
        let table = standing.table.get_mut().expect("no model code runs while the table grows");
        if let Some(caught) = control.take_panic() {
            settle(&mut standing.frontier, &mut standing.begun, table);
            let message = caught.message;
            let retracer = Retracer { model: self.model, keep: self.keep, table };
            let Retraced { run, odd, .. } = retracer.run(caught.id, None);
            odd.into_iter().for_each(|odd| self.purity.note(odd));
            // The run to the panic cannot be replayed if the model's answers change.
            let Some(run) = run else { return Some(standing.cut(format!("{PANIC}: {message}"))) };
            let at = |number| path::action(self.model, run.last(), number);
            // Listing the actions may be what panicked.
            let during =
                caught.action.and_then(|number| catch_unwind(AssertUnwindSafe(|| at(number))).ok()?);
            return Some(Ended::Panicked { message, run, during });
        }
        let level = standing.levels.len() as u32;
        let violated = self.decide(level, &mut standing.total, &mut standing.decisions);
        if let Some(reason) = control.reason() {
            return Some(standing.cut(reason));
        }
        if !expand {
            // At the depth limit, states are examined and removed from the frontier without being expanded.
            let frontier = standing.levels.last().copied().unwrap_or(0);
            return Some(Ended::Bounded { limit: format!("depth {}", level - 1), frontier });
        }
        settle(&mut standing.frontier, &mut standing.begun, table);
        if standing.frontier.len() > 0 {
            standing.levels.push(standing.frontier.len() as u64);
        }
        let decided = || standing.decisions.iter().all(Option::is_some);
        let stop = match self.options.stop {
            Stop::Exhausted => false,
            Stop::FirstViolation => violated,
            Stop::AllDecided => decided(),
        };
        // After a violation the rest of a level is examined and not expanded, so what it leads to is not in the frontier.
        let is_partial = control.only_examine.load(Relaxed);
        (stop && (is_partial || standing.frontier.len() > 0)).then_some(Ended::Stopped)
    }

    /// Turns the places of a level into decisions. Returns whether any claim has been violated so far.
    fn decide(&self, level: u32, total: &mut Tally, decisions: &mut [Option<Decision>]) -> bool {
        let places: Vec<Option<Place>> = total.places.iter_mut().map(Option::take).collect();
        // A search that stops at the first violation must report a shortest one. A violation at a state comes before
        // one over a step from the same level, because the rest of that level was not expanded.
        let at_state = |(claim, place): (&Claim<M>, &Option<Place>)| {
            place.is_some() && matches!(claim.shape(), Shape::Always(_))
        };
        let first_only =
            self.options.stop == Stop::FirstViolation && self.claims.iter().zip(&places).any(at_state);
        for ((claim, place), decision) in self.claims.iter().zip(places).zip(&mut *decisions) {
            let Some(at) = place else { continue };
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

/// Makes the produced level the current one.
fn settle<T: Queue>(frontier: &mut Frontier<T>, begun: &mut Option<(Vec<Chunk<T>>, Keeping)>, table: &Table) {
    let Some((produced, keeping)) = begun.take() else { return };
    *frontier = match keeping {
        Keeping::First => Frontier::in_order(produced),
        Keeping::Least { fresh } => Frontier::ranked(produced, table, &frontier.order, fresh),
    };
}
