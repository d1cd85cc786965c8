//! Shows one run to the judge, and evaluates the deadlines.

use super::deadline::{Deadline, Moment};
use super::plan::Seconds;
use super::report::Tally;
use super::rest::Allowance;
use super::scheduler::Scheduler;
use crate::judge::{ClaimKind, Judge};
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

pub(super) struct Timekeeper<'r, M: Checkable, G, S: Spec> {
    model: &'r S,
    judge: Judge<'r, S>,
    pub(super) allowance: Allowance,
    deadlines: &'r [Deadline<M, G>],
    periods: Vec<Vec<Period>>,
    /// Those of the claims, and then those of the deadlines.
    tallies: Vec<Tally>,
    /// The latest value of each, as a trace writes it.
    pub(super) values: Vec<char>,
}

impl<'r, M: Checkable, G: Ghost<M>, S: Spec<State = World<M, G>, Action = Event<M>>> Timekeeper<'r, M, G, S> {
    pub(super) fn new(model: &'r S, deadlines: &'r [Deadline<M, G>], allowance: Allowance) -> Self {
        let judge = Judge::new(model, None);
        let of_claims = judge.claims().iter().map(|claim| Tally {
            kind: ClaimKind::of(claim),
            ..Tally::new(claim.id(), claim.text(), Duration::ZERO)
        });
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

        Timekeeper {
            model,
            judge,
            allowance,
            deadlines,
            periods: deadlines.iter().map(|deadline| vec![Period::default(); deadline.nodes.len()]).collect(),
            values: vec!['.'; tallies.len()],
            tallies,
        }
    }

    pub(super) fn has_claims(&self) -> bool {
        !self.judge.claims().is_empty()
    }

    /// Whether a claim needs a copy of the world before each step.
    pub(super) fn has_step_claims(&self) -> bool {
        self.judge.has_step_claims()
    }

    /// Evaluates the claims in the world `after`. Step claims need `step`: the world before, and the event.
    pub(super) fn claims(
        &mut self,
        step: Option<(&World<M, G>, &Event<M>)>,
        after: &World<M, G>,
    ) -> Result<(), Violated> {
        let mut verdict = step.map_or(Ok(()), |(before, event)| self.judge.step(before, event, after));
        if verdict.is_ok() && !after.is_starting() {
            verdict = self.judge.state(after);
            if self.allowance.is_kept {
                self.judge.follow(after);
            }
        }
        self.conclude(verdict, step, after)
    }

    /// Evaluates the `at_end` and liveness claims of a run that rests in `world`.
    pub(super) fn rest(&mut self, world: &World<M, G>) -> Result<(), Violated> {
        let verdict = self.judge.rest(world);
        self.conclude(verdict, None, world)
    }

    /// Keeps the values of the claims for the trace, and words a violation.
    fn conclude(
        &mut self,
        verdict: Result<(), Box<Claim<S>>>,
        step: Option<(&World<M, G>, &Event<M>)>,
        after: &World<M, G>,
    ) -> Result<(), Violated> {
        for (value, truth) in self.values.iter_mut().zip(self.judge.take_truths()) {
            *value = match truth {
                Truth::Holds => 'T',
                Truth::Broken => 'F',
                Truth::Silent => '.',
            };
        }

        verdict.map_err(|claim| {
            let reason = match step.filter(|_| matches!(claim.shape(), Shape::AlwaysStep(_))) {
                Some((before, event)) => claim.why_step(self.model, before, event, after),
                None => claim.why(self.model, after),
            };
            (claim.id(), reason.map_or_else(|| claim.text().to_owned(), |reason| reason.text))
        })
    }

    /// The tallies of the claims, and then those of the deadlines.
    pub(super) fn into_tallies(mut self) -> Vec<Tally> {
        for (tally, (claim, _)) in self.tallies.iter_mut().zip(self.judge.into_counts().claims) {
            tally.triggers = claim.triggers;
        }
        self.tallies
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
        for (tally, periods) in self.tallies[self.judge.claims().len()..].iter_mut().zip(&self.periods) {
            for since in periods.iter().filter_map(|period| period.missed_since) {
                tally.open_waits += 1;
                tally.longest_open_wait = tally.longest_open_wait.max(now - since);
            }
        }
    }

    pub(super) fn deadlines(&mut self, run: &Scheduler<M, G>, occasion: Occasion) -> Result<(), Violated> {
        for (index, deadline) in self.deadlines.iter().enumerate() {
            let tally = &mut self.tallies[self.judge.claims().len() + index];
            let value = &mut self.values[self.judge.claims().len() + index];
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
