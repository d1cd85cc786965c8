//! The end of a level: which claims it has decided, and whether the search goes on. The parent module defines the terms.

use super::control::{Caught, Control};
use super::{Decision, Progress, Search};
use crate::engine::expand::representation::Keep;
use crate::engine::expand::retrace::{self, Retraced, Retracer};
use crate::engine::expand::tally::{Position, Tally};
use crate::engine::options::Stop;
use crate::engine::report::Ended;
use crate::engine::store::frontier::{Chunk, Frontier, Queue};
use crate::engine::store::visited::{LinkRule, Table};
use crate::engine::subject::Subject;
use crate::verdict::Limit;
use quorate_spec::{Claim, Shape};
use stateright::Model;
use std::panic::{AssertUnwindSafe, catch_unwind};

impl<M, K, S> Search<'_, M, K, S>
where
    M: Model + Sync,
    M::State: Clone + Send + Sync,
    M::Action: Clone + Send + Sync,
    K: Keep<M>,
    S: Subject<M> + Send,
{
    /// Records the claims that the finished level violated or reached. Returns the result if the search ends
    /// here; otherwise prepares the next level.
    pub(super) fn end_level(
        &self,
        progress: &mut Progress<K::Queue>,
        control: &Control<'_>,
        expand: bool,
    ) -> Option<Ended<M>> {
        if let Some(caught) = control.take_panic() {
            return Some(self.end_with_panic(progress, caught));
        }

        let level = progress.levels.len() as u32;
        let violated = self.decide(level, &mut progress.total, &mut progress.decisions);
        // There is a reason only if the search was halted, as by a limit or an interrupt.
        if let Some(reason) = control.reason() {
            return Some(progress.cut(reason));
        }
        if !expand {
            // At the depth limit, states are examined and removed from the frontier without being expanded.
            let frontier = progress.levels.last().copied().unwrap_or(0);
            return Some(Ended::Bounded { limit: Limit::Depth(level - 1), frontier });
        }

        let table =
            progress.table.get_mut().expect("expected an unpoisoned lock: no model code runs under it");
        advance_frontier(&mut progress.frontier, &mut progress.begun, table);
        if progress.frontier.len() > 0 {
            progress.levels.push(progress.frontier.len() as u64);
        }
        // A lasso is a counterexample to a liveness claim. Looking for one early pays only if it can stop the
        // search.
        if self.options.stop != Stop::Exhausted
            && let Some(cycles) = &mut progress.cycles
        {
            cycles.find_lassos_if_due(progress.total.found);
        }

        let has_lasso = |claim| progress.cycles.as_ref().is_some_and(|cycles| cycles.is_violated(claim));
        let is_decided = |claim: usize| progress.decisions[claim].is_some() || has_lasso(claim);
        let should_stop = match self.options.stop {
            Stop::Exhausted => false,
            Stop::FirstViolation => violated || (0..self.claims.len()).any(has_lasso),
            Stop::AllDecided => (0..self.claims.len()).all(is_decided),
        };

        // After a violation the rest of the level is examined but not expanded, so its successors are not in
        // the frontier.
        let is_partial = control.expands_below.is_set();
        let has_work_left = is_partial || progress.frontier.len() > 0;
        (should_stop && has_work_left).then_some(Ended::Stopped)
    }

    /// The result of a search in which the model panicked, with the run that leads to the panic.
    fn end_with_panic(&self, progress: &mut Progress<K::Queue>, caught: Caught) -> Ended<M> {
        let Caught { id, action, message, .. } = caught;
        let table =
            progress.table.get_mut().expect("expected an unpoisoned lock: no model code runs under it");
        advance_frontier(&mut progress.frontier, &mut progress.begun, table);

        // Replay the links to the state `id`, with no further action. `difference` says where the replay
        // departed from the search.
        let retracer = Retracer { model: self.model, keep: self.keep, table };
        let Retraced { run, difference, .. } = retracer.run(id, None);
        if let Some(difference) = difference {
            self.purity.note(difference);
        }
        // The run to the panic cannot be replayed if the model is nondeterministic.
        let Some(run) = run else {
            self.purity.note(format!("a panic did not occur again: {message}"));
            return progress.cut(Limit::Panic);
        };

        // Guard this call, because listing the actions may be what caused the panic.
        let find_action = AssertUnwindSafe(|| retrace::action(self.model, run.last(), action?));
        let during = catch_unwind(find_action).unwrap_or(None);
        Ended::Panicked { message, run, during }
    }

    /// Updates `decisions` with the claims that this level violated or reached. Returns whether any claim has
    /// been violated so far.
    pub(in crate::engine) fn decide(
        &self,
        level: u32,
        total: &mut Tally,
        decisions: &mut [Option<Decision>],
    ) -> bool {
        // For each claim: the first state or step of this level that decides it.
        let positions: Vec<Option<Position>> = total.positions.iter_mut().map(Option::take).collect();

        // A search that stops at the first violation must report a shortest counterexample. If a state of this
        // level violates a claim, ignore violations by steps: the rest of the level was not expanded, so they
        // may not be the first.
        let is_broken_invariant = |(claim, position): (&Claim<M>, &Option<Position>)| {
            position.is_some() && matches!(claim.shape(), Shape::Always(_))
        };
        let ignores_steps = self.options.stop == Stop::FirstViolation
            && self.claims.iter().zip(&positions).any(is_broken_invariant);

        for ((claim, position), decision) in self.claims.iter().zip(positions).zip(&mut *decisions) {
            let Some(at) = position else { continue };
            if ignores_steps && matches!(claim.shape(), Shape::AlwaysStep(_) | Shape::AtEnd(_)) {
                continue;
            }

            let found = Decision { level, at };
            if decision.is_none_or(|known| found < known) {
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
fn advance_frontier<T: Queue>(
    frontier: &mut Frontier<T>,
    begun: &mut Option<(Vec<Chunk<T>>, LinkRule)>,
    table: &Table,
) {
    let Some((produced, link_rule)) = begun.take() else { return };
    *frontier = match link_rule {
        LinkRule::First => Frontier::in_order(produced),
        LinkRule::Least { fresh } => Frontier::ranked(produced, table, &frontier.order, fresh),
    };
}
