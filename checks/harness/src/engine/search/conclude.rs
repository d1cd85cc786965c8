//! Runs a search and builds its report.
//!
//! A search may reveal that the model's state-space reduction was unsound. The model then declares the result
//! *void* (invalid), and the search restarts.
//!
//! * `keep` is the strategy that fingerprints states and queues them (`expand/representation.rs`).
//! * `subject` supplies what `Model` lacks: claims, kinds of action, faults and fairness (`subject`).
//! * The *table* maps the fingerprint of each state found to a numeric *id*.
//! * A claim is *decided* once it is violated or, for a `sometimes` claim, reached.
//! * `purity` collects evidence that the model is nondeterministic (`soundness/determinism.rs`).
//! * A claim's *triggers* count how often its premise held.
//! * *Remarks* are the model's own account of a search. With `again` it asks for a restart.
//! * `cycles` is the graph that was recorded for liveness claims, and a *lasso* is a counterexample in it.

use super::control::Control;
use super::omitted_steps::{
    count_deliveries, count_omitted_delays, may_lack_deliveries, omits_steps, restore,
};
use super::replay::{shows, unrecorded, without_interning, without_merging, without_reduction};
use super::resources::{self, Began};
use super::watchdog::Watchdog;
use super::{Decision, Progress, Search};
use crate::engine::expand::representation::{Flaws, Keep};
use crate::engine::expand::retrace::{Retraced, Retracer};
use crate::engine::hash_audit::Audit;
use crate::engine::liveness::{Cycles, Replayer};
use crate::engine::options::{Limits, Options, Stop};
use crate::engine::report::{Ended, Finding, Report};
use crate::engine::signals::expansion::Expansion;
use crate::engine::signals::graph_limit::{ABANDONED, GraphLimit, POSTPONED, STAGES};
use crate::engine::signals::unreduced::Unreduced;
use crate::engine::soundness::determinism::{Examiner, Impurity, Initial};
use crate::engine::store::visited::Table;
use crate::engine::subject::Subject;
use crate::user_code::guard::culprit;
use crate::verdict::{Limit, Run, Verdict};
use quorate_spec::{Bound, Claim, Reduction, Remarks, Shape};
use stateright::Model;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// The maximum number of attempts at a search. A search restarts whenever the model reports that its reduction
/// was unsound.
pub(crate) const MAX_SEARCHES: usize = 20;

/// Another way to complete a search that has become large.
pub(crate) struct Shortcut<'a, M: Model> {
    pub(crate) after_steps: u64,
    /// Gets the beginning of the search and the report so far. Returns `None` if the shortcut turns out not to apply.
    pub(crate) complete: &'a dyn Fn(Began, Report<M>) -> Option<Report<M>>,
}

/// Searches from the initial states. Restarts the search whenever the model reports that its reduction was
/// unsound.
pub(crate) fn conclude<M, K, S>(
    model: &M,
    keep: &K,
    subject: S,
    options: &Options,
    mut shortcut: Option<Shortcut<'_, M>>,
) -> Report<M>
where
    M: Model + Sync,
    M::State: Clone + Send + Sync,
    M::Action: Clone + Send + Sync,
    K: Keep<M>,
    S: Subject<M> + Send,
{
    let _silence = crate::logs::silence();

    // The reported time covers all attempts.
    let began = Began::now();
    let mut cpu_seconds = 0.0;
    let mut wall_seconds = 0.0;
    let mut settle = |options: &Options| {
        let mut searches = 1;
        let mut stage = 0;
        let mut unreduced = None;
        let mut cut_covered = None;
        loop {
            let _limit = GraphLimit::set(STAGES[stage]);
            // The last attempt needs no repair.
            let _unreduced = (searches == MAX_SEARCHES).then(Unreduced::request);
            let covers_after = shortcut.as_ref().map(|shortcut| shortcut.after_steps);
            // A restart also invalidates the states sampled for the determinism test, so each attempt takes a new
            // sample.
            let search = Search { covers_after, ..Search::new(model, keep, subject, options, began) };
            let mut report = search_once(&search);
            cpu_seconds += report.cpu_seconds;
            wall_seconds += report.wall_seconds;

            if !report.remarks.again
                && let Some(shortcut) = shortcut.take_if(|_| needs_reduction(&report, options, began))
            {
                let covered = report.has_sound_premises().then(|| (shortcut.complete)(began, report));
                let Some(Some(covered)) = covered else { continue };
                cpu_seconds += covered.cpu_seconds;
                wall_seconds += covered.wall_seconds;
                if !covered.is_too_large() || !needs_reduction(&covered, options, began) {
                    return covered;
                }

                // Dropping dead messages can merge states of which neither covers the other.
                cut_covered = Some(covered);
                continue;
            }

            if search.unprepared.get().is_some() && !report.remarks.again {
                report = furthest(unreduced.take(), report);
                report.remarks.statistics.push(ABANDONED.to_owned());
            }
            if GraphLimit::is_postponed() && !report.remarks.again {
                if needs_reduction(&report, options, began) {
                    unreduced = Some(report);
                    stage += 1;
                    continue;
                }
                report.remarks.statistics.push(POSTPONED.to_owned());
                report.has_postponed_graph = true;
            }
            if !report.remarks.again {
                return match cut_covered {
                    Some(covered) if report.is_too_large() && decided(&report) <= decided(&covered) => {
                        covered
                    }
                    _ => report,
                };
            }
            if searches == MAX_SEARCHES {
                let unsettled = format!("the reduction was still unsound after {MAX_SEARCHES} searches");
                report.remarks.failures.push(unsettled);
                return report;
            }
            searches += 1;
        }
    };

    let mut report = settle(options);
    if omits_steps(&report.remarks) {
        let _unreduced = Unreduced::request();
        report = restore(model, subject, options, report, &mut settle);
    } else if merges_messages(&report.remarks) && is_open(&report, options, began) {
        let _unreduced = Unreduced::request();
        let unmerged = settle(&unmerged_options(options, report.unique_states));
        if !matches!(unmerged.ended, Ended::Bounded { .. }) {
            report = unmerged;
        }
    } else if may_lack_deliveries(&report) {
        let _unreduced = Unreduced::request();
        count_deliveries(&settle(&unmerged_options(options, 0)), &mut report);
    }
    Report { cpu_seconds, wall_seconds, ..report }
}

/// Whether an unreduced search has ended for its size, so that a reduced one may get further.
fn needs_reduction<M: Model>(report: &Report<M>, options: &Options, began: Began) -> bool {
    let verdicts = || report.findings.iter().map(|finding| &finding.verdict);
    match (&report.ended, options.stop) {
        _ if !report.sample.is_clean() => false,
        (Ended::Stopped, Stop::FirstViolation) => {
            !verdicts().any(|verdict| matches!(verdict, Verdict::Violated(_)))
        }
        (Ended::Stopped, Stop::AllDecided) => !verdicts().all(|verdict| verdict.run().is_some()),
        (Ended::Stopped, Stop::Exhausted) => true,
        _ => report.is_too_large() && resources::overdue(options, began).is_none(),
    }
}

fn merges_messages(remarks: &Remarks) -> bool {
    remarks.reductions.iter().any(|reduction| matches!(reduction, Reduction::MergedMessages(_)))
}

/// Whether a search has left something undecided, and there is time for another.
fn is_open<M: Model>(report: &Report<M>, options: &Options, began: Began) -> bool {
    let is_bounded = |finding: &Finding<M>| matches!(finding.verdict, Verdict::Bounded { .. });
    match report.ended {
        Ended::Complete => report.findings.iter().any(is_bounded),
        Ended::Bounded { .. } => resources::overdue(options, began).is_none(),
        _ => needs_reduction(report, options, began),
    }
}

/// The options of a search that follows one of `merged_states`, and merges no messages. Merging adds runs, so that search
/// may be the smaller one. Usually it has no end, so it gets limits of its own.
fn unmerged_options(options: &Options, merged_states: u64) -> Options {
    const MIN_STATES: u64 = 10_000;
    const MAX_DEPTH: u32 = 500;

    let states = options.limits.states.unwrap_or(u64::MAX).min(merged_states.max(MIN_STATES));
    let depth = options.limits.depth.unwrap_or(u32::MAX).min(MAX_DEPTH);
    Options {
        limits: Limits { states: Some(states), depth: Some(depth), ..options.limits },
        ..options.clone()
    }
}

/// The number of claims that are violated or reached.
fn decided<M: Model>(report: &Report<M>) -> usize {
    report.findings.iter().filter(|finding| finding.verdict.run().is_some()).count()
}

/// The report of a search whose graph has met a limit. That limit may have cut the `last` attempt at once, and an
/// `earlier` one then says more.
fn furthest<M: Model>(earlier: Option<Report<M>>, last: Report<M>) -> Report<M> {
    let Ended::Bounded { limit, .. } = &last.ended else { return last };
    let Some(mut earlier) = earlier.filter(|earlier| earlier.unique_states > last.unique_states) else {
        return last;
    };
    if !matches!(earlier.ended, Ended::Stopped) {
        return earlier;
    }

    let frontier = earlier.levels.last().copied().unwrap_or(0);
    earlier.ended = Ended::Bounded { limit: limit.clone(), frontier };

    let Report { unique_states, depth, collision_odds: odds, .. } = earlier;
    let facts = Facts { ended: &earlier.ended, unique_states, depth, odds };
    for finding in &mut earlier.findings {
        if matches!(&finding.verdict, Verdict::Bounded { limit: Limit::Stopped, .. }) {
            finding.verdict = undecided(&finding.claim, finding.triggers, &facts);
        }
    }
    earlier
}

/// Makes one attempt at a search, from the initial states.
pub(crate) fn search_once<M, K, S>(search: &Search<'_, M, K, S>) -> Report<M>
where
    M: Model + Sync,
    M::State: Clone + Send + Sync,
    M::Action: Clone + Send + Sync,
    K: Keep<M>,
    S: Subject<M> + Send,
{
    let stopwatch = resources::Stopwatch::start();
    // Preparation may run the code under test. While this guard lives, those steps fill the same
    // caches as the steps of the search. An exact search uses no caches.
    let expansion = (!search.keep.is_exact()).then(|| Expansion::of(&()));
    search.prepare();
    let begun = search.begin();
    drop(expansion);
    let preparation = stopwatch.elapsed();

    let mut progress = match begun {
        Ok(progress) => progress,
        Err(message) => {
            let culprit = culprit(search.subject.runs_code(search.model));
            panic!("{culprit} panicked while listing its initial states: {message}")
        }
    };

    let control = search.control(progress.total.found);
    let cpu_start = resources::thread_nanoseconds();
    let (ended, worker_seconds) = search.run(&mut progress, &control);
    control.finish();

    let mut report = report(search, &mut progress, &control, ended, cpu_start, worker_seconds);
    report.cpu_seconds += preparation.cpu_seconds;
    report.wall_seconds += preparation.wall_seconds;
    report
}

/// Builds the report of a search that has ended. `cpu_start` is the CPU time of this thread when the search began, and
/// `worker_seconds` is the CPU time of all other threads.
pub(crate) fn report<M, K, S>(
    search: &Search<'_, M, K, S>,
    progress: &mut Progress<K::Queue>,
    control: &Control<'_>,
    ended: Ended<M>,
    cpu_start: Option<u64>,
    worker_seconds: f64,
) -> Report<M>
where
    M: Model<State: Clone + Send + Sync, Action: Clone + Send + Sync> + Sync,
    K: Keep<M>,
    S: Subject<M> + Send,
{
    let unique_states = progress.total.found;
    let mut ended = if unique_states == 0 { Ended::Empty } else { ended };
    let depth = progress.levels.len() as u32;
    let odds = if search.keep.is_exact() { 0.0 } else { collision_odds(unique_states) };
    let table = progress.table.get_mut().expect("expected an unpoisoned lock: no model code runs under it");
    let is_void = search.subject.is_void(search.model);

    if let (Some(cycles), Ended::Complete | Ended::Bounded { .. }) = (&mut progress.cycles, &ended) {
        cycles.find_lassos(ended.is_complete());
    }

    // A void search, whose reduction proved unsound, has counterexamples that may not replay. They
    // are left out.
    let cycles = if is_void { None } else { progress.cycles.as_ref() };
    let facts = Facts { ended: &ended, unique_states, depth, odds };
    let replayer = Replayer { model: search.model, keep: search.keep, subject: search.subject, table };
    let mut findings = Vec::new();
    for (index, claim) in search.claims.iter().enumerate() {
        let triggers = progress.total.triggers[index];
        let verdict = match (progress.decisions[index], cycles) {
            (Some(decision), _) if !is_void => search.decided(table, claim, decision),
            _ if claim.liveness().is_none() => undecided(claim, triggers, &facts),
            (_, Some(cycles)) => replayer.verdict(index, claim, cycles, undecided(claim, triggers, &facts)),
            (_, None) => unrecorded(),
        };
        findings.push(Finding { claim: *claim, verdict, triggers });
    }

    // The number of states that cannot reach a terminal state, which only a complete search knows.
    let endless = match &progress.reach {
        Some(reach) if ended.is_complete() => reach.endless(unique_states, table.next_id()),
        _ => None,
    };
    // The evidence of nondeterminism, and the number of states that were tested for it.
    let (impure, looks) = if is_void { (Vec::new(), 0) } else { search.impurities(&progress.initial) };
    // The evidence that a faulty `Hash` or canonical form identified states wrongly.
    let Flaws { audit: mut sample, merged, pair, note } = search.keep.take_flaws();
    sample.hash_broken = sample.hash_broken.max(search.subject.has_collision(search.model).into());

    // The model may repair its reduction for the next attempt.
    let watchdog = Watchdog::start(search.options, search.began);
    let mut remarks = search.subject.after(search.model, ended.is_complete());
    drop(watchdog);
    if let Some(note) = note {
        remarks.bounds.push(Bound::Note(note.to_owned()));
    }
    if let Some(cycles) = cycles {
        remarks.bounds.push(Bound::Note(cycles.line()));
    }

    // `after` has turned the model's reductions and caches off, so a replay yields the real runs.
    if merges_messages(&remarks) && !remarks.again {
        let is_finding = |claim: &Claim<M>, run: &Run<M>| match claim.shape() {
            _ if claim.liveness().is_some() => replayer.refutation(claim, run).is_some(),
            Shape::AtEnd(_) if !replayer.is_end(run.last()) => false,
            _ => shows(search.model, claim, run),
        };
        let is_confirmed = without_merging(search.model, &is_finding, &mut findings, &mut ended);
        // Search again if a run was spurious and the model can make its reduction more precise.
        remarks.again = !is_confirmed && search.subject.sharpen(search.model);
    } else if omits_steps(&remarks) {
        // These runs lack steps, which `conclude` restores.
    } else if !remarks.reductions.is_empty() && !remarks.again {
        remarks.failures.extend(without_reduction(search.model, search.subject, &mut findings, &mut ended));
    } else if search.subject.runs_code(search.model) && !remarks.again && impure.is_empty() {
        without_interning(search.model, &mut findings);
    }

    let thread_seconds = resources::thread_seconds_since(cpu_start);
    let wall_seconds = control.seconds();
    let mut report = Report {
        findings,
        unique_states,
        transitions: progress.total.transitions,
        outside: progress.total.outside,
        depth,
        levels: progress.levels.clone(),
        coverage: progress.total.coverage.counts().to_vec(),
        cpu_seconds: thread_seconds.map_or(wall_seconds, |seconds| seconds + worker_seconds),
        wall_seconds,
        store_bytes: table.bytes() + cycles.map_or(0, Cycles::bytes),
        collision_odds: odds,
        audit: None,
        sample: Audit { of: search.subject.state_name(search.model), ..sample },
        asymmetries: merged,
        merged: pair,
        impure,
        looks,
        endless,
        remarks,
        declared: search.subject.kinds(search.model).len(),
        optional: search.subject.optional_kinds(search.model),
        runs_code: search.subject.runs_code(search.model),
        deviations: None,
        has_postponed_graph: false,
        ended,
    };
    count_omitted_delays(&report.remarks, &mut report.coverage);
    report.mark_unsound();
    report
}

impl<M, K, S> Search<'_, M, K, S>
where
    M: Model,
    M::State: Clone,
    M::Action: Clone,
    K: Keep<M>,
    S: Subject<M>,
{
    /// The verdict for a claim that the search violated or reached, with the run that shows it. The run is
    /// replayed first, and the replay must give the same result.
    fn decided(&self, table: &Table, claim: &Claim<M>, decision: Decision) -> Verdict<M> {
        let retracer = Retracer { model: self.model, keep: self.keep, table };
        let Retraced { run, difference, is_complete } = retracer.run(decision.at.id, decision.at.action);
        let confirms =
            |run: &Run<M>| catch_unwind(AssertUnwindSafe(|| shows(self.model, claim, run))).unwrap_or(false);

        let Some(run) = run.filter(|run| is_complete && confirms(run)) else {
            let why = difference.unwrap_or_else(|| {
                format!("claim {} gave a different result when its run was replayed", claim.id())
            });
            self.purity.note(why.clone());
            return Verdict::Unsound { why };
        };

        if let Some(difference) = difference {
            self.purity.note(difference);
        }
        match claim.shape() {
            Shape::Sometimes(_) => Verdict::Reached(run),
            _ => Verdict::Violated(run),
        }
    }

    /// Re-examines the sampled states to detect nondeterminism. Returns the differences and the size of the
    /// sample.
    pub(crate) fn impurities(&self, initial: &Initial) -> (Vec<Impurity<M>>, u64) {
        let Search { model, keep, subject, claims, .. } = self;
        let examiner = Examiner { model: *model, keep: *keep, subject: *subject, claims };
        let mut impurities = Vec::from_iter(initial.verify(*model, *keep));
        let (differing, looks) = self.purity.examine_again(&examiner);
        impurities.extend(differing);
        (impurities, looks)
    }
}

/// An upper bound on the probability of a collision among `states` random 128-bit fingerprints.
fn collision_odds(states: u64) -> f64 {
    (states as f64).powi(2) / 2f64.powi(129)
}

/// The results of a search that all verdicts share.
pub(crate) struct Facts<'a, M: Model> {
    pub(crate) ended: &'a Ended<M>,
    pub(crate) unique_states: u64,
    pub(crate) depth: u32,
    pub(crate) odds: f64,
}

/// The verdict of a claim for which the search found neither a counterexample nor a witness.
pub(crate) fn undecided<M: Model>(claim: &Claim<M>, triggers: u64, facts: &Facts<'_, M>) -> Verdict<M> {
    let is_sometimes = matches!(claim.shape(), Shape::Sometimes(_));
    let bounded = |limit, frontier| Verdict::Bounded { limit, frontier };
    match facts.ended {
        // The 0 is the number of unexpanded states, which is reported only for a limit.
        Ended::Panicked { .. } => bounded(Limit::Panic, 0),
        Ended::Stopped => bounded(Limit::Stopped, 0),
        Ended::Bounded { limit, frontier } if triggers > 0 || is_sometimes => {
            bounded(limit.clone(), *frontier)
        }
        Ended::Empty | Ended::Complete if is_sometimes => Verdict::Unreached,
        // The claim's premise never held, so nothing was checked.
        _ if triggers == 0 => Verdict::Vacuous,
        _ => Verdict::Complete {
            unique_states: facts.unique_states,
            depth: facts.depth,
            collision_odds: facts.odds,
        },
    }
}
