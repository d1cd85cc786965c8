//! A search of a world on the default network that skips covered states.
//!
//! A state is a *core* (the nodes, the ghost and the budgets) and a set of messages. It *covers* each state that has the
//! same core and a subset of its messages.
//!
//! # Why no core is missed
//!
//! That network never removes a message, and no step needs a message to be absent. So if `s` covers `t`, then `s` can
//! take every step of `t`, and its successor covers that of `t`. By induction, every run from `t` is a run from `s`,
//! through the same cores and with the same outputs. A claim that reads only cores, events and outputs therefore has the
//! same verdict if only the maximal sets of each core are expanded.
//!
//! An *echo* is a delivery that only sends: it leaves the core as it is. Its successor covers the state in which it is
//! taken, so it is taken at once, and alone. It is still a step of that successor, and is judged there.
//!
//! # Where the argument fails
//!
//! | nothing is skipped if | because | decided |
//! |---|---|---|
//! | the network is lossy, or has connections | a delivery removes its message | `Scope::numbered` |
//! | a timer is idle | it waits until no message has an effect | the same |
//! | timers outlast each other | their order is a further part of the state | the same |
//! | the mapping is a general `Mapping` | it may read anything | `Refinement::covering` |
//! | a claim is about ends or liveness | with more messages, a run may go on or loop | `applies` |
//! | the depth or the deviations are limited | an echo would spend them | the same |
//! | the search is an audit, symmetric or distributed | those identify whole states | not asked |
//! | user code reads the network, or compares, hashes or prints a world | it can tell the two states apart | during the search |
//! | a claim looks ahead, by `settles`, `actions` or `next_state` | more messages allow more steps | the same |
//!
//! The last two are certain, not sampled: user code gets only *probes*, whose network reports every such use. The search
//! then starts again without this reduction.
//!
//! # Two passes
//!
//! The *greedy* pass expands first the states that have spent the least, and then those with the most messages. It meets
//! few states that it must cover later, but its runs are long. The *breadth-first* pass takes no echo alone, and skips only
//! a state that one of no greater depth covers, so its runs are shortest ones. It gets a fixed share of the work, which
//! also finds a shallow violation in an infinite scope. It goes on alone after a violation or a cut of the greedy pass,
//! and after that pass has met echoes that seem to have no end.
//!
//! Both run on one thread, and count work in steps, so no result depends on a clock or on the number of threads.
//!
//! # When it begins
//!
//! A search begins breadth first. After about 100,000 steps, or when a limit on states or memory cuts it, it starts
//! again and skips covered states. It does so after about 20,000 steps if it has postponed the graph that finds dead
//! messages, because that graph is large.
//!
//! The verdict then says `states skipped that one with more messages covers`. The run that reaches a `sometimes` claim
//! need not be a shortest one, unless the check expects a length with `.reached(id, steps)`.
//!
//! If a limit on states or memory cuts this search too, it is repeated and drops dead messages instead, where the scope
//! allows that. Dropping them can merge states of which neither covers the other.

mod bits;
mod moves;
mod pass;
mod rows;
mod runs;

use super::erased::Erased;
use super::erased::instance::{ByObject, search_erased};
use super::options::{Limits, Options, Stop, Store};
use super::report::{Ended, Finding, Report};
use super::search::conclude::{Facts, Shortcut, undecided};
use super::search::control::Control;
use super::search::resources::{Began, Stopwatch};
use super::subject::Subject;
use crate::engine::signals::unreduced::Unreduced;
use crate::user_code::guard::quietly;
use crate::verdict::Limit;
use crate::verdict::Verdict;
use moves::Moves;
use pass::{Order, Pass};
use quorate_spec::Reduction;
use quorate_spec::{Claim, Shape};
use stateright::Model;

/// The greedy pass takes this many steps for each step of the breadth-first one.
const GREEDY_SHARE: u64 = 8;

/// The greedy pass waits while its runs are this many times as long as those of the breadth-first one.
const GREEDY_LEAD: usize = 12;

/// A pass expands this many states between two looks at the limits.
const SLICE: usize = 64;

/// Searches `model`, and skips covered states once the search is large, if the argument above holds.
pub(super) fn search_or_skip<'m>(model: &Erased<'m>, options: &Options) -> Report<Erased<'m>> {
    let complete = |began, begun| search(model, options, began, begun);
    let after_steps = model.0.covering().map(|covering| covering.after_steps);
    let shortcut = after_steps
        .filter(|_| model.bound().is_none() && applies(&ByObject.claims(model), options))
        .map(|after_steps| Shortcut { after_steps, complete: &complete });
    search_erased(model, options, shortcut)
}

/// Whether a search with these claims and options may skip covered states.
fn applies<M: Model>(claims: &[Claim<M>], options: &Options) -> bool {
    let is_about_runs =
        |claim: &Claim<M>| claim.liveness().is_some() || matches!(claim.shape(), Shape::AtEnd(_));
    options.store == Store::Fingerprint && options.limits.depth.is_none() && !claims.iter().any(is_about_runs)
}

/// Searches `model` again, after the plain search `begun` has outgrown its share. That one has tested the model's `Hash`
/// and its determinism, and its findings stay. Returns `None` if user code could notice the reduction.
fn search<'m>(
    model: &Erased<'m>,
    options: &Options,
    began: Began,
    begun: Report<Erased<'m>>,
) -> Option<Report<Erased<'m>>> {
    let stopwatch = Stopwatch::start();
    let claims = ByObject.claims(model);
    let moves = Moves::new(model, model.0.covering()?, &claims);

    let unreduced = Unreduced::request();
    model.0.before();
    drop(unreduced);

    // Each pass has the limit on states to itself.
    let others = Options { limits: Limits { states: None, ..options.limits }, ..options.clone() };
    let control = Control::new(&others, began, 0, None);
    let mut search = Search {
        greedy: Pass::new(Order::Greedy, &moves),
        broad: Pass::new(Order::BreadthFirst, &moves),
        moves,
        options,
        is_decided: begun.findings.iter().map(|finding| finding.verdict.run().is_some()).collect(),
    };
    let ending = search.run(&control);
    control.finish();

    let is_noticed = search.moves.is_noticed();
    let has_collision = model.0.has_collision();
    let remarks = model.0.after(ending.is_complete() && !is_noticed);
    let mut report = Report { remarks, ..begun };
    if has_collision {
        report.sample.hash_broken = 1;
        report.mark_unsound();
    } else if is_noticed || report.remarks.again {
        return None;
    } else {
        report.remarks.reductions.push(Reduction::CoveredStates);
        report = search.report(ending, report)?;
    }

    let elapsed = stopwatch.elapsed();
    report.cpu_seconds = elapsed.cpu_seconds;
    report.wall_seconds = elapsed.wall_seconds;
    Some(report)
}

struct Search<'a, 'm> {
    moves: Moves<'a, 'm>,
    greedy: Pass,
    broad: Pass,
    options: &'a Options,
    /// By claim: whether the plain search has violated or reached it.
    is_decided: Vec<bool>,
}

impl<'m> Search<'_, 'm> {
    /// Runs both passes. A panic counts as a stop here, and gets its run in the report.
    fn run(&mut self, control: &Control<'_>) -> Ended<Erased<'m>> {
        let max_states = self.options.limits.states.unwrap_or(u64::MAX);
        loop {
            let wants_greedy =
                self.greedy.can_go_on(max_states) && !self.is_greedy_astray() && !self.may_stop();
            let can_broad = self.broad.can_go_on(max_states);

            let is_final = self.greedy.is_complete() || self.greedy.panic.is_some() || self.may_stop();
            let wants_broad = can_broad && (!is_final || self.lacks_shortest_run());
            let is_broads_turn = self.broad.transitions * GREEDY_SHARE <= self.greedy.transitions;

            let pass = match (wants_greedy, wants_broad) {
                _ if self.broad.is_complete() || self.broad.panic.is_some() || self.moves.is_noticed() => {
                    break;
                }
                (true, true) if is_broads_turn => &mut self.broad,
                (true, _) => &mut self.greedy,
                (false, true) => &mut self.broad,
                (false, false) => break,
            };

            let known = pass.found();
            pass.advance(&mut self.moves, SLICE);
            control.report(pass.found() - known, 0);
            if control.is_halted() || self.moves.model.0.has_collision() {
                break;
            }
        }

        if self.greedy.is_complete() || self.broad.is_complete() {
            Ended::Complete
        } else if self.may_stop() {
            Ended::Stopped
        } else {
            let limit = control.reason().unwrap_or(Limit::States(max_states));
            Ended::Bounded { limit, frontier: self.main_pass().open() }
        }
    }

    /// Whether the greedy pass may be on an endless run, whose states grow and cost more with each step.
    fn is_greedy_astray(&self) -> bool {
        self.greedy.levels.len() > GREEDY_LEAD * self.broad.levels.len().max(GREEDY_LEAD)
    }

    fn is_goal(&self, claim: usize) -> bool {
        matches!(self.moves.claims[claim].shape(), Shape::Sometimes(_))
    }

    fn claims(&self) -> std::ops::Range<usize> {
        0..self.is_decided.len()
    }

    /// Whether the options end the search here.
    fn may_stop(&self) -> bool {
        let is_decided = |claim: usize| {
            self.is_decided[claim] || self.greedy.has_decided(claim) || self.broad.has_decided(claim)
        };
        match self.options.stop {
            Stop::Exhausted => false,
            Stop::AllDecided => self.claims().all(is_decided),
            Stop::FirstViolation => self.claims().any(|claim| !self.is_goal(claim) && is_decided(claim)),
        }
    }

    /// Whether the breadth-first pass has the violation at which the search stops.
    fn has_first_violation(&self) -> bool {
        self.options.stop == Stop::FirstViolation
            && self.claims().any(|claim| !self.is_goal(claim) && self.broad.has_decided(claim))
    }

    /// Whether the greedy pass has a finding for which the breadth-first one should still find a shortest run.
    fn lacks_shortest_run(&self) -> bool {
        let lacks = |claim: usize| {
            let needs_shortest = !self.is_goal(claim) || self.options.shortest_witnesses;
            needs_shortest
                && self.greedy.has_decided(claim)
                && !self.broad.has_decided(claim)
                && !self.is_decided[claim]
        };
        !self.has_first_violation() && (self.greedy.panic.is_some() || self.claims().any(lacks))
    }

    /// The pass whose counts the report has.
    fn main_pass(&self) -> &Pass {
        let is_greedy = self.greedy.is_complete()
            || (!self.broad.is_complete() && self.greedy.found() > self.broad.found());
        if is_greedy { &self.greedy } else { &self.broad }
    }

    /// Puts the results into `report`; `None` if the plain search must decide instead.
    fn report(
        mut self,
        ended: Ended<Erased<'m>>,
        mut report: Report<Erased<'m>>,
    ) -> Option<Report<Erased<'m>>> {
        let main = self.main_pass();
        if ended.is_complete() && main.has_doubtful_kind() {
            return None;
        }
        let triggers = main.triggers(&self.moves);
        report.unique_states = main.found();
        report.transitions = main.transitions;
        report.levels = main.levels.clone();
        report.depth = main.levels.len() as u32;
        report.coverage = main.coverage.counts().to_vec();
        report.store_bytes = self.greedy.bytes() + self.broad.bytes();

        let is_first_found = self.has_first_violation();
        let lines = &mut report.remarks.advice;
        report.ended = match (&self.broad.panic, &self.greedy.panic) {
            (Some(_), _) => runs::panic(&self.broad, &mut self.moves)?,
            (None, Some(_)) if !is_first_found => {
                lines.push("the panic: its run may not be the shortest".to_owned());
                runs::panic(&self.greedy, &mut self.moves)?
            }
            _ => ended,
        };

        let Report { unique_states, depth, collision_odds: odds, .. } = report;
        let facts = Facts { ended: &report.ended, unique_states, depth, odds };
        for (index, Finding { claim, verdict, triggers: count }) in report.findings.iter_mut().enumerate() {
            *count = triggers[index].max(*count);
            let is_goal = self.is_goal(index);

            let run = if self.is_decided[index] {
                continue;
            } else if self.broad.has_decided(index) {
                runs::finding(&self.broad, &mut self.moves, index)?
            } else if self.greedy.has_decided(index) && (is_goal || !is_first_found) {
                if !is_goal || self.options.shortest_witnesses {
                    lines.push(format!("{}: its run may not be the shortest", claim.id()));
                }
                let run = runs::finding(&self.greedy, &mut self.moves, index)?;
                quietly(|| runs::shrink(self.moves.model, claim, &run)).unwrap_or(run)
            } else {
                *verdict = undecided(claim, *count, &facts);
                continue;
            };

            *count = (*count).max(1);
            *verdict = if is_goal { Verdict::Reached(run) } else { Verdict::Violated(run) };
        }
        Some(report)
    }
}
