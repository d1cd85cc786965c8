//! Rebuilds and examines the states that are assigned to this process.

use super::replay::repeat;
use super::summary::{End, Flaws, Location, Merged, Summary};
use crate::distributed::{Next, SearchShare, decode, encode, take_evidence};
use crate::engine::clock::thread_nanoseconds;
use crate::engine::conclude::{MAX_SEARCHES, once};
use crate::engine::control::Control;
use crate::engine::expand::{Buffers, Notes, Rules, Visit};
use crate::engine::frontier::{Queue, unlink};
use crate::engine::keep::Keep;
use crate::engine::options::{Options, Stop};
use crate::engine::purity::{self, Examiner, Initial, Purity};
use crate::engine::sample;
use crate::engine::search::{Progress, Search};
use crate::engine::subject::Subject;
use crate::engine::tally::{Position, Tally};
use crate::expansion::Expansion;
use crate::guard::{caught, quietly};
use crate::plural::plural;
use quorate_spec::Shape;
use stateright::Model;
use std::collections::VecDeque;
use std::mem::take;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// This process's progress in the current level.
#[derive(Default)]
struct Level {
    queued: u32,
    visited: u32,
    checksum: u128,
    evidence: Vec<u32>,
    panic: Option<(u32, Option<u32>, String)>,
    has_diverged: bool,
    retains: bool,
    only_examine: AtomicBool,
}

pub(super) struct Share<'a, M: Model, K: Keep<M>, S> {
    pub(super) search: Search<'a, M, K, S>,
    pub(super) control: Control<'a>,
    /// The start of an ordinary search, from which the coordinator builds its report.
    pub(super) progress: Option<Progress<K::Queue>>,
    pub(super) merged: Merged,
    pub(super) flaws: Flaws,
    /// The CPU time of this thread before the search.
    pub(super) began: Option<u64>,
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
    K: Keep<M, Kept = M::State>,
    S: Subject<M> + Send,
{
    pub(super) fn new(model: &'a M, keep: &'a K, subject: S, options: &'a Options, process: usize) -> Self {
        let claims = subject.claims(model);
        let tally = Tally::new(claims.len(), &subject.kinds(model));
        let mut notes = Notes::new(tally.clone());
        notes.policy.discards = true;
        Share {
            search: Search { model, keep, subject, claims, options, purity: Purity::new() },
            control: Control::new(options, 0),
            progress: None,
            merged: Merged::new(tally),
            flaws: Flaws::default(),
            began: thread_nanoseconds(),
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

    fn expands(&self) -> bool {
        self.search.options.limits.depth.is_none_or(|max| self.merged.levels.len() as u32 <= max)
    }

    /// Queues `count` states by `push`, which returns the sum of their fingerprints.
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

    fn visit_queued(&mut self) {
        let expands = self.expands();
        let Search { model, keep, subject, ref claims, options, ref purity } = self.search;
        let rules = Rules { model, subject, claims };
        let level = &mut self.level;
        let has_step_claims = claims.iter().any(|claim| matches!(claim.shape(), Shape::AlwaysStep(_)));

        while level.visited < level.queued {
            let index = level.visited;
            let number = self.merged.total.examined + u64::from(index);
            let is_sampled = number < u64::from(purity::EARLY) || number & 0xff == 0xff;
            let visit = Visit {
                at: Position { rank: index, action: None, id: index },
                from: index,
                has_step_claims,
                records_steps: false,
                records_graph: false,
                expands,
                stops_at_violation: options.stop == Stop::FirstViolation,
                only_examine: &level.only_examine,
                // This makes the visit return the state.
                is_repeated: is_sampled || level.retains,
            };

            level.visited += 1;
            self.notes.doing = None;
            if let Some(state) =
                keep.visit(&rules, (&mut self.queue, &visit), &mut self.notes, &mut self.buffers)
            {
                if is_sampled {
                    purity.examine(&Examiner { model, keep, subject, claims }, &state);
                }
                self.parents.extend(level.retains.then_some(state));
            }

            if take_evidence() {
                level.evidence.push(index);
            }
        }
    }

    /// Records the claims that the merged level decided, and says whether the search ends. The level `found` new states.
    fn end_level(&mut self, found: u64, limit: Option<String>) -> Option<End> {
        let expands = self.expands();
        let options = self.search.options;
        let Merged { total, decisions, levels, is_partial, .. } = &mut self.merged;
        let is_violated = self.search.decide(levels.len() as u32, total, decisions);
        let too_many =
            options.limits.states.filter(|max| total.found >= *max).map(|max| plural(max, "state"));
        if let Some(limit) = limit.or(too_many) {
            return Some(End::Bounded(limit, total.found - total.examined));
        }
        if !expands {
            return Some(End::Bounded(format!("depth {}", levels.len() - 1), *levels.last()?));
        }

        levels.extend((found > 0).then_some(found));
        let stops = match options.stop {
            Stop::Exhausted => false,
            Stop::FirstViolation => is_violated,
            Stop::AllDecided => decisions.iter().all(Option::is_some),
        };

        if stops && (*is_partial || found > 0) {
            Some(End::Stopped)
        } else {
            (found == 0).then_some(End::Complete)
        }
    }
}

impl<M, K, S> SearchShare for Share<'_, M, K, S>
where
    M: Model<State: Clone + Send + Sync, Action: Clone + Send + Sync> + Sync,
    K: Keep<M, Kept = M::State>,
    S: Subject<M> + Send,
{
    fn begin(&mut self) -> Vec<(u128, u32)> {
        let Search { model, keep, subject, .. } = self.search;
        let roots = quietly(|| {
            let _expansion = Expansion::of(&());
            subject.before(model);
            let progress = self.progress.insert(self.search.begin().ok()?);
            progress.frontier.chunks.clear();
            self.merged = Merged::new(progress.total.clone());

            let initial = model.init_states();
            let table = progress.table.get_mut().ok()?;
            let numbers = progress.frontier.order.iter().map(|id| unlink(table.link(*id)).1);
            Some(numbers.map(|number| (keep.fingerprint(model, &initial[number as usize]), number)).collect())
        });
        let roots = roots.ok().flatten();
        self.level.has_diverged = roots.is_none();
        roots.unwrap_or_default()
    }

    fn retain(&mut self) {
        self.level.retains = true;
    }

    fn push_children(&mut self, actions: &[u32]) {
        let parent = self.parents.pop_front();
        if !actions.is_empty() {
            self.rebuild(actions.len(), |Share { search, queue, .. }| {
                let parent = parent?;
                let mut offered = Vec::new();
                let mut sum = 0;
                search.model.actions(&parent, &mut offered);
                for number in actions {
                    let state = search.model.next_state(&parent, offered.get(*number as usize)?.clone())?;
                    sum = search.keep.fingerprint(search.model, &state).wrapping_add(sum);
                    queue.push(search.keep.keep(state));
                }
                Some(sum)
            });
        }
    }

    fn push_path(&mut self, shared: usize, path: &[u32]) {
        self.rebuild(1, |Share { search, suffix, buffers, queue, notes, .. }| {
            suffix.clear();
            for number in path[shared..].iter().rev() {
                suffix.push(*number);
            }
            let print = search.keep.follow(search.model, (shared, suffix), buffers, queue)?;
            // A step that leads back to this state then needs no lookup.
            notes.recent.knew(print, 0);
            Some(print)
        });
    }

    fn visit(&mut self, stored: u64) -> &[(u128, u64)] {
        self.notes.batch.clear();
        if self.level.panic.is_none()
            && let Err(message) = caught(|| self.visit_queued())
        {
            self.level.panic = Some((self.level.visited - 1, self.notes.doing, message));
        }
        self.control.report((self.merged.total.found + stored).saturating_sub(self.control.found()), 0);
        &self.notes.batch
    }

    fn is_halted(&self) -> bool {
        self.control.is_halted()
    }

    fn marked(&self) -> Vec<u32> {
        let claims = self.notes.tally.positions.iter().zip(&self.merged.decisions);
        let decided = claims.filter_map(|(at, earlier)| Some(at.filter(|_| earlier.is_none())?.id));
        let mut marked: Vec<u32> = decided.chain(self.level.panic.as_ref().map(|panic| panic.0)).collect();
        if self.process > 0 {
            marked.extend(&self.level.evidence);
        }

        marked.sort_unstable();
        marked.dedup();
        marked
    }

    fn summary(&mut self, paths: Vec<Vec<u32>>, found: u64, checksum: u128) -> Vec<u8> {
        let marked = self.marked();
        let level = take(&mut self.level);
        let path = |index| Some(paths[marked.binary_search(&index).ok()?].clone());
        let locate = |index, action| Some(Location { path: path(index)?, action });
        let mut tally = Tally::new(self.search.claims.len(), &[]);
        tally.absorb(&mut self.notes.tally);

        let positions = tally.positions.iter().map(|at| at.and_then(|at| locate(at.id, at.action)));
        let own = format!("process {}", self.process);
        encode(&Summary {
            claims: tally.triggers.iter().copied().zip(positions).collect(),
            coverage: tally
                .coverage
                .counts()
                .iter()
                .map(|(kind, count)| (kind.0.to_owned(), *count))
                .collect(),
            transitions: tally.transitions,
            outside: tally.outside,
            examined: level.visited.into(),
            found,
            checksum: level.checksum.wrapping_sub(checksum),
            evidence: level.evidence.iter().copied().filter_map(path).collect(),
            panic: level.panic.and_then(|(index, action, message)| Some((locate(index, action)?, message))),
            limit: self.control.reason().map(|limit| limit.replace("this process", &own)),
            is_partial: level.only_examine.into_inner(),
            is_void: self.search.subject.is_void(self.search.model),
            has_diverged: level.has_diverged,
        })
    }

    fn merge(&mut self, summaries: &[Vec<u8>]) -> Next {
        let summaries: Vec<Summary> = summaries.iter().map(|bytes| decode(bytes)).collect();
        let any = |test: fn(&Summary) -> bool| summaries.iter().any(test);
        if any(|one| one.is_void) {
            return Next::Restart;
        }

        let limit = summaries.iter().find_map(|one| one.limit.clone());
        let is_whole = limit.is_none() && !any(|one| one.panic.is_some());
        let checksum = summaries.iter().fold(0, |sum, one| one.checksum.wrapping_add(sum));
        if any(|one| one.has_diverged) || (is_whole && checksum != 0) {
            return Next::Diverged;
        }

        let before = self.merged.total.found;
        for (process, summary) in (0..).zip(summaries) {
            if self.process == 0 && process > 0 && !self.merged.is_partial {
                repeat(&self.search, &summary.evidence);
            }
            let shape = |claim: usize| self.search.claims[claim].shape();
            self.merged.add(process, summary, &|claim| {
                matches!(shape(claim), Shape::Always(_) | Shape::Sometimes(_))
            });
        }

        let found = self.merged.total.found - before;
        self.merged.end = self.merged.end.take().or_else(|| self.end_level(found, limit));
        let Merged { total, levels, end, .. } = &self.merged;
        self.notes.recent.prepare(total.found, false);
        self.control.level.store(levels.len() as u32, Relaxed);
        self.control.open.store(found, Relaxed);

        let successors: u64 = total.coverage.counts().iter().map(|(_, count)| count).sum();
        match end {
            Some(_) => Next::End,
            None if successors < sample::EARLY.into() || total.examined < purity::EARLY.into() => Next::Stay,
            None => Next::Balance,
        }
    }

    fn flaws(&mut self) -> Vec<u8> {
        let Search { model, keep, subject, .. } = self.search;
        self.parents = VecDeque::new();
        let mut flaws = Flaws { is_void: subject.is_void(model), ..Flaws::default() };

        // The coordinator makes these tests when it builds the report.
        if self.process > 0 {
            flaws.impure =
                self.search.impurities(&Initial::default()).0.into_iter().map(|one| one.says).collect();
            let own = keep.flaws();
            flaws.hash_broken = own.audit.hash_broken;
            flaws.eq_broken = own.audit.eq_broken;
            flaws.merged = own.merged;

            // A worker has seen only a part of the steps, so to its model the search is incomplete.
            match caught(|| subject.after(model, false)) {
                Ok(remarks) => {
                    (flaws.failures, flaws.is_void) = (remarks.failures, flaws.is_void || remarks.again)
                }
                Err(message) => flaws.failures.push(format!("`after_search` panicked: {message}")),
            }
            flaws.nanoseconds = thread_nanoseconds().zip(self.began).map_or(0, |(now, began)| now - began);
        }
        encode(&flaws)
    }

    fn merge_flaws(&mut self, flaws: &[Vec<u8>]) -> Next {
        for bytes in flaws.iter() {
            self.flaws.add(decode(bytes));
        }
        if self.flaws.is_void { Next::Restart } else { Next::End }
    }

    fn learn(&mut self) -> bool {
        let Search { model, keep, subject, options, .. } = self.search;
        self.control.finish();
        let fresh = Share::new(model, keep, subject, options, self.process);
        *self = Share { attempts: self.attempts + 1, began: self.began, ..fresh };
        keep.flaws();

        let claims = subject.claims(model);
        let options = &Options { threads: 1, ..options.clone() };
        let search = Search { model, keep, subject, claims, options, purity: Purity::new() };
        self.attempts < MAX_SEARCHES && caught(|| once(&search).remarks.again) == Ok(true)
    }
}
