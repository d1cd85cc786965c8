//! Evaluates claims and deadlines along one run.

use super::deadline::{Deadline, Moment};
use super::plan::Seconds;
use super::report::Tally;
use super::scheduler::Scheduler;
use crate::stated;
use crate::world::{Checkable, Event, Ghost, World};
use quorate_spec::{Claim, Shape, Spec, Truth};
use std::time::Duration;

/// The id of a violated claim, and the reason.
pub(super) type Violated = (&'static str, String);

/// When deadlines are evaluated.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Occasion {
    /// A later event of the same instant may still meet a goal in time.
    WithinInstant,
    EndOfInstant,
    /// Under `polling`, where the time at which a wait ended is unknown.
    Poll,
}

/// A period in which the premise of a deadline holds for one node.
#[derive(Clone, Copy, Default)]
struct Period {
    missed_since: Option<Duration>,
    was_met: bool,
}

pub(super) struct Judge<'r, M: Checkable, G, S: Spec> {
    model: &'r S,
    claims: Vec<Claim<S>>,
    deadlines: &'r [Deadline<M, G>],
    periods: Vec<Vec<Period>>,
    /// Those of the claims, and then those of the deadlines.
    pub(super) tallies: Vec<Tally>,
    /// The latest value of each, as a trace writes it.
    pub(super) values: Vec<char>,
    pub(super) unevaluated: Vec<&'static str>,
}

impl<'r, M: Checkable, G: Ghost<M>, S: Spec<State = World<M, G>, Action = Event<M>>> Judge<'r, M, G, S> {
    pub(super) fn new(model: &'r S, deadlines: &'r [Deadline<M, G>]) -> Self {
        let is_evaluated =
            |claim: &Claim<S>| claim.liveness().is_none() && !matches!(claim.shape(), Shape::AtEnd(_));
        let (claims, others): (Vec<_>, Vec<_>) =
            stated::claims(model).as_slice().iter().copied().partition(is_evaluated);

        let of_claims = claims.iter().map(|claim| Tally::new(claim.id(), claim.text(), Duration::ZERO));
        let of_deadlines =
            deadlines.iter().map(|deadline| Tally::new(deadline.id, deadline.text, deadline.bound));
        let mut tallies: Vec<Tally> = Vec::new();
        for tally in of_claims.chain(of_deadlines) {
            assert!(
                tallies.iter().all(|other| other.id != tally.id),
                "two claims have the id {:?}",
                tally.id
            );
            tallies.push(tally);
        }

        Judge {
            model,
            claims,
            deadlines,
            periods: deadlines.iter().map(|deadline| vec![Period::default(); deadline.nodes.len()]).collect(),
            values: vec!['.'; tallies.len()],
            tallies,
            unevaluated: others.iter().map(Claim::id).collect(),
        }
    }

    pub(super) fn has_claims(&self) -> bool {
        !self.claims.is_empty()
    }

    /// Whether a claim needs a copy of the world before each step.
    pub(super) fn has_step_claims(&self) -> bool {
        self.claims.iter().any(|claim| matches!(claim.shape(), Shape::AlwaysStep(_)))
    }

    /// Evaluates the claims in the world `after`. Step claims need `step`: the world before, and the event.
    pub(super) fn claims(
        &mut self,
        step: Option<(&World<M, G>, &Event<M>)>,
        after: &World<M, G>,
    ) -> Result<(), Violated> {
        for (index, claim) in self.claims.iter().enumerate() {
            let step = step.filter(|_| matches!(claim.shape(), Shape::AlwaysStep(_)));
            let truth = match step {
                Some((before, event)) => claim.over_step(self.model, before, event, after),
                None if after.is_starting() => Truth::Silent,
                None => claim.at_state(self.model, after),
            };

            self.tallies[index].triggers += u64::from(truth != Truth::Silent);
            self.values[index] = if truth == Truth::Holds { 'T' } else { '.' };
            if truth == Truth::Broken {
                self.values[index] = 'F';
                let reason = match step {
                    Some((before, event)) => claim.why_step(self.model, before, event, after),
                    None => claim.why(self.model, after),
                };
                return Err((
                    claim.id(),
                    reason.map_or_else(|| claim.text().to_owned(), |reason| reason.text),
                ));
            }
        }
        Ok(())
    }

    /// Marks a claim as violated in the trace.
    pub(super) fn mark_violated(&mut self, id: &str) {
        if let Some(index) = self.tallies.iter().position(|tally| tally.id == id) {
            self.values[index] = 'F';
        }
    }

    /// The time at which the first open wait expires.
    pub(super) fn next_expiry(&self) -> Option<Duration> {
        let expiries = self.deadlines.iter().zip(&self.periods).flat_map(|(deadline, periods)| {
            periods.iter().filter_map(|period| period.missed_since?.checked_add(deadline.bound))
        });
        expiries.min()
    }

    /// Counts the waits that the end of the run leaves undecided.
    pub(super) fn count_open_waits(&mut self, now: Duration) {
        for (tally, periods) in self.tallies[self.claims.len()..].iter_mut().zip(&self.periods) {
            for since in periods.iter().filter_map(|period| period.missed_since) {
                tally.open_waits += 1;
                tally.longest_open_wait = tally.longest_open_wait.max(now - since);
            }
        }
    }

    pub(super) fn deadlines(&mut self, run: &Scheduler<M, G>, occasion: Occasion) -> Result<(), Violated> {
        for (index, deadline) in self.deadlines.iter().enumerate() {
            let tally = &mut self.tallies[self.claims.len() + index];
            let value = &mut self.values[self.claims.len() + index];
            *value = '.';

            for (&node, period) in deadline.nodes.iter().zip(&mut self.periods[index]) {
                if let Some(since) = period.missed_since
                    && occasion != Occasion::Poll
                {
                    tally.longest_wait = tally.longest_wait.max(run.now - since);
                }

                let moment = Moment { world: &run.world, now: run.now, plan: run.plan, node };
                if !(deadline.premise)(&moment) {
                    *period = Period::default();
                    continue;
                }

                let Err(reason) = (deadline.goal)(&moment) else {
                    tally.triggers += u64::from(!period.was_met);
                    *period = Period { missed_since: None, was_met: true };
                    *value = 'T';
                    continue;
                };

                tally.waits += u64::from(period.missed_since.is_none());
                let wait = run.now - *period.missed_since.get_or_insert(run.now);
                tally.longest_wait = tally.longest_wait.max(wait);
                if deadline.bound.is_zero() || (wait >= deadline.bound && occasion != Occasion::WithinInstant)
                {
                    *value = 'F';
                    let reason =
                        if wait.is_zero() { reason } else { format!("after {}, {reason}", Seconds(wait)) };
                    return Err((deadline.id, reason));
                }
            }
        }
        Ok(())
    }
}
