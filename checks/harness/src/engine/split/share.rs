//! Rebuilds and examines the states that are assigned to this process.
//!
//! * A *level* is the set of states at one distance from the initial states.
//! * Process 0 is the *coordinator*, which writes the report. The others are *workers*.
//! * A *path* is the index of an initial state, followed by the index of each action taken.
//! * A state's *link* packs its parent and the index of the action taken there into one number.
//! * A claim is *decided* once it is violated or, for a `sometimes` claim, reached.
//! * A search is *void* if the model has found its own reduction unsound.
//! * `keep` is the strategy that fingerprints states and queues them (`expand/representation.rs`).
//! * `subject` supplies what `Model` lacks: claims, kinds of action, faults and fairness (`subject`).
//! * While an `Expansion` guard lives, the model may answer steps from its caches.
//! * `merged` is the sum of all processes' summaries of the finished levels.
//! * *Evidence* is a state whose steps changed the model's own records or the sample, so the coordinator must repeat them.
//! * A level has *diverged* if its states could not be rebuilt as they were found.

use super::replay::repeat;
use super::summary::{End, Flaws, Location, Merged, Summary};
use crate::distributed::{Next, SearchShare, decode, encode, take_evidence};
use crate::engine::expand::representation::Keep;
use crate::engine::expand::tally::{Position, Tally, Threshold};
use crate::engine::expand::{Buffers, Notes, Rules, Visit};
use crate::engine::hash_audit::sample::{self, Rate};
use crate::engine::options::{Options, Stop};
use crate::engine::search::conclude::{MAX_SEARCHES, search_once};
use crate::engine::search::control::Control;
use crate::engine::search::resources::{Began, thread_nanoseconds};
use crate::engine::search::{Progress, Search};
use crate::engine::signals::expansion::Expansion;
use crate::engine::soundness::determinism;
use crate::engine::soundness::determinism::{Examiner, Initial};
use crate::engine::store::frontier::{Queue, unlink};
use crate::engine::subject::Subject;
use crate::user_code::guard::{caught, quietly};
use crate::verdict::Limit;
use quorate_spec::Shape;
use stateright::Model;
use std::collections::VecDeque;
use std::mem::take;
use std::sync::atomic::Ordering::Relaxed;

/// This process's progress in the current level.
#[derive(Default)]
struct Level {
    queued: u32,
    visited: u32,
    /// The sum of the fingerprints of the rebuilt states.
    checksum: u128,
    /// The indices of the states that the coordinator must expand too.
    evidence: Vec<u32>,
    panic: Option<Panic>,
    /// Whether a state could not be rebuilt.
    has_diverged: bool,
    /// Whether the expanded states are kept, as parents of the next level.
    retains: bool,
    expands_below: Threshold,
}

/// A panic of the model at the state with this index in the level.
struct Panic {
    index: u32,
    action: Option<u32>,
    message: String,
}

/// This process's part of a distributed search.
pub(super) struct Share<'a, M: Model, K: Keep<M>, S> {
    pub(super) search: Search<'a, M, K, S>,
    pub(super) control: Control<'a>,
    /// The start of an ordinary search, from which the coordinator builds its report.
    pub(super) progress: Option<Progress<K::Queue>>,
    pub(super) merged: Merged,
    pub(super) flaws: Flaws,
    /// The CPU time of this thread before the search.
    pub(super) cpu_start: Option<u64>,
    process: usize,
    attempts: usize,
    level: Level,
    notes: Notes,
    buffers: Buffers<M>,
    /// The end of the most recent path, reversed.
    suffix: Vec<u32>,
    queue: K::Queue,
    /// The rest of the previous level, followed by the expanded states of this one, if they are retained.
    parents: VecDeque<M::State>,
}

impl<'a, M, K, S> Share<'a, M, K, S>
where
    M: Model<State: Clone + Send + Sync, Action: Clone + Send + Sync> + Sync,
    K: Keep<M>,
    S: Subject<M> + Send,
{
    /// The share of the process with this index; 0 is the coordinator.
    pub(super) fn new(model: &'a M, keep: &'a K, subject: S, options: &'a Options, process: usize) -> Self {
        let search = Search::new(model, keep, subject, options, Began::now());
        let tally = Tally::new(search.claims.len(), &subject.kinds(model));
        let mut notes = Notes::new(process, tally.clone());
        // Successors are reported by fingerprint and rebuilt later, so they are not stored.
        notes.policy.discards = true;
        Share {
            control: search.control(0),
            search,
            progress: None,
            merged: Merged::new(tally),
            flaws: Flaws::default(),
            cpu_start: thread_nanoseconds(),
            process,
            attempts: 1,
            level: Level::default(),
            notes,
            buffers: Buffers::<M>::new(),
            suffix: Vec::new(),
            queue: K::Queue::default(),
            parents: VecDeque::new(),
        }
    }

    /// Whether the depth limit allows the current level to be expanded.
    fn expands(&self) -> bool {
        self.search.options.limits.depth.is_none_or(|max| self.merged.levels.len() as u32 <= max)
    }

    /// Queues `count` states by `push`, which returns the sum of their fingerprints. If it fails or
    /// panics, the level is marked as diverged, and further calls do nothing.
    fn rebuild(&mut self, count: usize, push: impl FnOnce(&mut Self) -> Option<u128>) {
        if self.level.has_diverged || self.level.panic.is_some() {
            return;
        }

        // These steps use the same caches as those of an expansion.
        let _expansion = Expansion::of(&());
        match caught(|| push(self)) {
            Ok(Some(sum)) => {
                self.level.checksum = self.level.checksum.wrapping_add(sum);
                // The test of a symmetry takes the steps of a state as soon as the state is queued.
                if take_evidence() && self.search.keep.is_quotient() {
                    self.level.evidence.extend(self.level.queued..self.level.queued + count as u32);
                }
                self.level.queued += count as u32;
            }
            _ => self.level.has_diverged = true,
        }
    }

    /// Evaluates the claims in each queued state, and expands it.
    fn visit_queued(&mut self) {
        let expands = self.expands();
        let Search { model, keep, subject, ref claims, options, ref purity, .. } = self.search;
        let rules = Rules { model, subject, claims };
        let level = &mut self.level;
        let has_end_claims = claims.iter().any(|claim| matches!(claim.shape(), Shape::AtEnd(_)));
        let has_step_claims = claims.iter().any(|claim| matches!(claim.shape(), Shape::AlwaysStep(_)));

        while level.visited < level.queued {
            let index = level.visited;
            let number = self.merged.total.examined + u64::from(index);
            let is_sampled = determinism::is_sampled(number);
            let visit = Visit {
                // A state's index in this process's part of the level stands in for its rank and its id.
                at: Position { rank: index, action: None, id: index },
                from: index,
                known: None,
                has_step_claims,
                has_end_claims,
                records_steps: false,
                records_graph: false,
                expands,
                stops_at_violation: options.stop == Stop::FirstViolation,
                expands_below: &level.expands_below,
                // This makes the visit return the state.
                is_reexamined: is_sampled || level.retains,
            };

            level.visited += 1;
            self.notes.current_action = None;
            if let Some(state) =
                keep.visit(&rules, &mut self.queue, &visit, &mut self.notes, &mut self.buffers)
            {
                if is_sampled {
                    purity.examine(&Examiner { model, keep, subject, claims }, number, &state);
                }
                if level.retains {
                    self.parents.push_back(state);
                }
            }

            if take_evidence() {
                level.evidence.push(index);
            }
        }
    }

    /// Records the claims that the merged level decided, and says whether the search ends. The level `found` new states.
    fn end_level(&mut self, found: u64, limit: Option<Limit>) -> Option<End> {
        let expands = self.expands();
        let options = self.search.options;
        let Merged { total, decisions, levels, is_partial, .. } = &mut self.merged;
        let is_violated = self.search.decide(levels.len() as u32, total, decisions);

        let too_many = options.limits.states.filter(|max| total.found >= *max).map(Limit::States);
        if let Some(limit) = limit.or(too_many) {
            return Some(End::Bounded(limit, total.found - total.examined));
        }
        if !expands {
            return Some(End::Bounded(Limit::Depth(levels.len() as u32 - 1), *levels.last()?));
        }

        if found > 0 {
            levels.push(found);
        }

        let stops = match options.stop {
            Stop::Exhausted => false,
            Stop::FirstViolation => is_violated,
            Stop::AllDecided => decisions.iter().all(Option::is_some),
        };

        // `is_partial`: a violation cut the expansion short, so finding no new state does not mean
        // completion.
        if stops && (*is_partial || found > 0) {
            Some(End::Stopped)
        } else if found == 0 {
            Some(End::Complete)
        } else {
            None
        }
    }
}

impl<M, K, S> SearchShare for Share<'_, M, K, S>
where
    M: Model<State: Clone + Send + Sync, Action: Clone + Send + Sync> + Sync,
    K: Keep<M>,
    S: Subject<M> + Send,
{
    /// Prepares the model. Returns the fingerprint of each distinct initial state, with its index
    /// in the model's list. A panic marks the level as diverged.
    fn begin(&mut self) -> Vec<(u128, u32)> {
        let Search { model, keep, .. } = self.search;
        let roots = quietly(|| {
            let _expansion = Expansion::of(&());
            self.search.prepare();
            // The other processes may have their reduction, so this one cannot go on without it.
            if let Some(limit) = self.search.unprepared.get() {
                self.control.halt(limit.clone());
            }
            let progress = self.progress.insert(self.search.begin().ok()?);
            // The states are rebuilt from their paths, so the stored ones are not needed.
            progress.frontier.chunks.clear();
            self.merged = Merged::new(progress.total.clone());

            let initial = model.init_states();
            let table = progress.table.get_mut().ok()?;
            let mut roots = Vec::new();
            for id in &progress.frontier.order {
                // The link of an initial state holds its index in the model's list.
                let (_, index) = unlink(table.link(*id));
                roots.push((keep.fingerprint(model, &initial[index as usize]), index));
            }
            Some(roots)
        });

        let roots = roots.ok().flatten();
        self.level.has_diverged = roots.is_none();
        roots.unwrap_or_default()
    }

    fn retain(&mut self) {
        self.level.retains = true;
    }

    /// Takes the next retained parent, and queues its successors by the actions with these indices.
    fn push_children(&mut self, actions: &[u32]) {
        let parent = self.parents.pop_front();
        if actions.is_empty() {
            return;
        }

        self.rebuild(actions.len(), |Share { search, queue, .. }| {
            let parent = parent?;
            let mut offered = Vec::new();
            search.model.actions(&parent, &mut offered);

            let mut sum = 0;
            for index in actions {
                let action = offered.get(*index as usize)?.clone();
                let state = search.model.next_state(&parent, action)?;
                sum = search.keep.fingerprint(search.model, &state).wrapping_add(sum);
                queue.push(search.keep.keep(state));
            }
            Some(sum)
        });
    }

    /// Rebuilds and queues the state at the end of `path`, whose first `shared` indices are those
    /// of the previous path.
    fn push_path(&mut self, shared: usize, path: &[u32]) {
        self.rebuild(1, |Share { search, suffix, buffers, queue, notes, .. }| {
            // `follow` takes the indices from last to first.
            suffix.clear();
            for number in path[shared..].iter().rev() {
                suffix.push(*number);
            }

            let fingerprint = search.keep.follow(search.model, shared, suffix, buffers, queue)?;
            // A step that leads back to this state then needs no lookup.
            notes.recent.check_and_insert(fingerprint, 0);
            Some(fingerprint)
        });
    }

    /// Expands the queued states, and returns the fingerprint and parent link of their successors.
    /// `stored` new states are added to the merged count before the limits are checked.
    fn visit(&mut self, stored: u64) -> &[(u128, u64)] {
        self.notes.batch.clear();
        if self.level.panic.is_none()
            && let Err(message) = caught(|| self.visit_queued())
        {
            self.level.panic =
                Some(Panic { index: self.level.visited - 1, action: self.notes.current_action, message });
        }

        let found = self.merged.total.found + stored;
        let unreported = found.saturating_sub(self.control.found());
        self.control.report(unreported, 0);
        &self.notes.batch
    }

    fn is_halted(&self) -> bool {
        self.control.is_halted()
    }

    /// The sorted indices of this level's states whose paths the summary needs: where a claim was
    /// first decided, where the model panicked, and those that the coordinator must expand too.
    fn marked(&self) -> Vec<u32> {
        let mut marked = Vec::new();
        for (position, earlier_decision) in self.notes.tally.positions.iter().zip(&self.merged.decisions) {
            if let (Some(position), None) = (position, earlier_decision) {
                marked.push(position.id);
            }
        }
        if let Some(panic) = &self.level.panic {
            marked.push(panic.index);
        }
        if self.process > 0 {
            marked.extend(&self.level.evidence);
        }

        marked.sort_unstable();
        marked.dedup();
        marked
    }

    /// Encodes this process's results for the level, and resets them. `found` is its number of new
    /// states. `checksum` sums stored fingerprints; over all processes, it must cancel the sum of
    /// the rebuilt ones.
    fn summary(&mut self, paths: Vec<Vec<u32>>, found: u64, checksum: u128) -> Vec<u8> {
        let marked = self.marked();
        let level = take(&mut self.level);
        let mut tally = Tally::new(self.search.claims.len(), &[]);
        tally.absorb(&mut self.notes.tally);

        // `paths` has one entry for each marked state, in the same order.
        let path = |index| {
            let slot = marked.binary_search(&index).ok()?;
            Some(paths[slot].clone())
        };
        let locate = |index, action| Some(Location { path: path(index)?, action });

        let locations = tally.positions.iter().map(|decided| decided.and_then(|at| locate(at.id, at.action)));
        let coverage = tally.coverage.counts().iter().map(|(kind, count)| (kind.0.to_owned(), *count));
        let process_name = format!("process {}", self.process);
        encode(&Summary {
            claims: tally.triggers.iter().copied().zip(locations).collect(),
            coverage: coverage.collect(),
            transitions: tally.transitions,
            outside: tally.outside,
            examined: level.visited.into(),
            found,
            checksum: level.checksum.wrapping_sub(checksum),
            evidence: level.evidence.iter().copied().filter_map(path).collect(),
            panic: level.panic.and_then(|panic| Some((locate(panic.index, panic.action)?, panic.message))),
            limit: self.control.reason().map(|limit| match limit {
                Limit::ProcessMemory(max) => {
                    Limit::Other(format!("{} in {process_name}", Limit::Memory(max)))
                }
                limit => limit,
            }),
            is_partial: level.expands_below.is_set(),
            is_void: self.search.subject.is_void(self.search.model),
            has_diverged: level.has_diverged,
        })
    }

    /// Adds up the summaries of all processes for one level, and decides how the search continues.
    fn merge(&mut self, summaries: &[Vec<u8>]) -> Next {
        let summaries: Vec<Summary> = summaries.iter().map(|bytes| decode(bytes)).collect();
        let any = |test: fn(&Summary) -> bool| summaries.iter().any(test);
        if any(|summary| summary.is_void) {
            return Next::Restart;
        }

        let limit = summaries.iter().find_map(|summary| summary.limit.clone());
        // The checksums cancel only if every process has rebuilt all of its states.
        let is_whole = limit.is_none() && !any(|summary| summary.panic.is_some());
        let checksum = summaries.iter().fold(0, |sum, summary| summary.checksum.wrapping_add(sum));
        if any(|summary| summary.has_diverged) || (is_whole && checksum != 0) {
            return Next::Diverged;
        }

        let before = self.merged.total.found;
        let is_about_states = |claim: usize| {
            matches!(self.search.claims[claim].shape(), Shape::Always(_) | Shape::Sometimes(_))
        };
        for (process, summary) in (0..).zip(summaries) {
            // The coordinator's model writes the remarks, so it must see the steps that changed a
            // worker's records.
            if self.process == 0 && process > 0 && !self.merged.is_partial {
                repeat(&self.search, &summary.evidence, self.notes.rate);
            }
            self.merged.add(process, summary, &is_about_states);
        }

        let found = self.merged.total.found - before;
        if self.merged.end.is_none() {
            self.merged.end = self.end_level(found, limit);
        }

        let Merged { total, levels, end, .. } = &self.merged;
        // Resize the cache of recent states. One thread visits in order, so links need no comparing
        // (`false`).
        self.notes.recent.prepare(total.found, false);
        self.notes.rate = Rate::after(total.found);
        self.control.level.store(levels.len() as u32, Relaxed);
        self.control.open.store(found, Relaxed);

        // The first states are all tested for faulty hashes and nondeterminism, so the work is not
        // spread before that phase ends.
        let successors: u64 = total.coverage.counts().iter().map(|(_, count)| count).sum();
        let is_sampling_all = successors < sample::EARLY.into() || total.examined < determinism::EARLY.into();
        match end {
            Some(_) => Next::End,
            None if is_sampling_all => Next::Stay,
            None => Next::Balance,
        }
    }

    /// Encodes what this process found wrong with the search's assumptions, such as nondeterminism
    /// or a faulty `Hash`, and its CPU time.
    fn flaws(&mut self) -> Vec<u8> {
        let Search { model, keep, subject, .. } = self.search;
        self.parents = VecDeque::new();
        let mut flaws = Flaws { is_void: subject.is_void(model), ..Flaws::default() };

        // The coordinator makes these tests when it builds the report.
        if self.process > 0 {
            let (impurities, _) = self.search.impurities(&Initial::default());
            flaws.impure = impurities.into_iter().map(|impurity| impurity.says).collect();

            let sampled = keep.take_flaws();
            flaws.hash_broken = sampled.audit.hash_broken.max(subject.has_collision(model).into());
            flaws.eq_broken = sampled.audit.eq_broken;
            flaws.merged = sampled.merged;

            // A worker has seen only a part of the steps, so to its model the search is incomplete.
            match caught(|| subject.after(model, false)) {
                Ok(remarks) => {
                    flaws.failures = remarks.failures;
                    flaws.is_void |= remarks.again;
                }
                Err(message) => flaws.failures.push(format!("`after_search` panicked: {message}")),
            }
            flaws.nanoseconds =
                thread_nanoseconds().zip(self.cpu_start).map_or(0, |(now, cpu_start)| now - cpu_start);
        }
        encode(&flaws)
    }

    fn merge_flaws(&mut self, flaws: &[Vec<u8>]) -> Next {
        for bytes in flaws {
            self.flaws.add(decode(bytes));
        }
        if self.flaws.is_void { Next::Restart } else { Next::End }
    }

    /// Resets this share after a reduction proved unsound. Returns whether the model has corrected
    /// its reduction and another attempt is allowed.
    fn learn(&mut self) -> bool {
        let Search { model, keep, subject, options, .. } = self.search;
        self.control.finish();
        let fresh = Share::new(model, keep, subject, options, self.process);
        *self = Share { attempts: self.attempts + 1, cpu_start: self.cpu_start, ..fresh };
        // Discard the samples of the void attempt.
        keep.take_flaws();

        // A local search runs into the same unsound reduction, so that this process's model corrects it.
        let options = &Options { threads: 1, ..options.clone() };
        let search = Search::new(model, keep, subject, options, Began::now());
        self.attempts < MAX_SEARCHES && caught(|| search_once(&search).remarks.again) == Ok(true)
    }
}
