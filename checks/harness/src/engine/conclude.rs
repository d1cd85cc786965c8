//! Runs a search and builds its report.
//!
//! A search may reveal that the model's state-space reduction was unsound. The model then declares the result
//! *void* (invalid), and the search restarts.

use super::audit::Audit;
use super::clock;
use super::control::Control;
use super::keep::{Flaws, Keep};
use super::liveness::{Cycles, Replayer, UNRECORDED};
use super::options::Options;
use super::path::{Retraced, Retracer};
use super::purity::{Examiner, Impurity, Initial, Purity};
use super::report::{Ended, Finding, Report};
use super::search::{Decision, Progress, Search};
use super::subject::Subject;
use crate::expansion::Expansion;
use crate::guard::{culprit, quietly};
use crate::verdict::{PANIC, Run, Verdict};
use quorate_spec::{Claim, Shape, Truth};
use stateright::Model;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// The maximum number of attempts at a search. A search restarts whenever the model reports that its reduction
/// was unsound.
pub(super) const MAX_SEARCHES: usize = 20;

/// Searches from the initial states. Restarts the search whenever the model reports that its reduction was
/// unsound.
pub(super) fn conclude<M, K, S>(model: &M, keep: &K, subject: S, options: &Options) -> Report<M>
where
    M: Model + Sync,
    M::State: Clone + Send + Sync,
    M::Action: Clone + Send + Sync,
    K: Keep<M>,
    S: Subject<M> + Send,
{
    let mut searches = 1;
    let mut spent = (0.0, 0.0);
    loop {
        // A restart also invalidates the states sampled for the determinism test, so each attempt takes a new
        // sample.
        let claims = subject.claims(model);
        let search = Search { model, keep, subject, claims, options, purity: Purity::new() };
        let mut report = once(&search);
        spent = (spent.0 + report.cpu_seconds, spent.1 + report.wall_seconds);
        (report.cpu_seconds, report.wall_seconds) = spent;
        if !report.remarks.again {
            return report;
        }
        if searches == MAX_SEARCHES {
            let unsettled = format!("the reduction was still unsound after {MAX_SEARCHES} searches");
            report.remarks.failures.push(unsettled);
            return report;
        }
        searches += 1;
    }
}

pub(super) fn once<M, K, S>(search: &Search<'_, M, K, S>) -> Report<M>
where
    M: Model + Sync,
    M::State: Clone + Send + Sync,
    M::Action: Clone + Send + Sync,
    K: Keep<M>,
    S: Subject<M> + Send,
{
    let stopwatch = clock::Stopwatch::start();
    // The steps of the local graph fill the same caches as those of the search.
    let expansion = (!search.keep.is_exact()).then(|| Expansion::of(&()));
    search.subject.before(search.model);

    let begun = search.begin();
    drop(expansion);
    let (cpu, wall) = stopwatch.seconds();
    match begun {
        Ok(mut progress) => {
            let report = pursue(search, &mut progress, &mut |_| ());
            Report {
                cpu_seconds: report.cpu_seconds + cpu,
                wall_seconds: report.wall_seconds + wall,
                ..report
            }
        }
        Err(message) => {
            let culprit = culprit(search.subject.runs_code(search.model));
            panic!("{culprit} panicked while listing its initial states: {message}")
        }
    }
}

/// Continues a search from `progress`, and builds its report.
pub(super) fn pursue<M, K, S>(
    search: &Search<'_, M, K, S>,
    progress: &mut Progress<K::Queue>,
    after_level: &mut dyn FnMut(&Progress<K::Queue>),
) -> Report<M>
where
    M: Model + Sync,
    M::State: Clone + Send + Sync,
    M::Action: Clone + Send + Sync,
    K: Keep<M>,
    S: Subject<M> + Send,
{
    let control = Control::new(search.options, progress.total.found);
    let before = clock::thread_nanoseconds();
    let (ended, others) = search.run(progress, &control, after_level);
    control.finish();
    report(search, progress, &control, ended, (before, others))
}

/// Builds the report of a search that has ended. `before` is the CPU time of this thread when the search began, and
/// `others` are the CPU seconds of all other threads.
pub(super) fn report<M, K, S>(
    search: &Search<'_, M, K, S>,
    progress: &mut Progress<K::Queue>,
    control: &Control<'_>,
    ended: Ended<M>,
    (before, others): (Option<u64>, f64),
) -> Report<M>
where
    M: Model<State: Clone + Send + Sync, Action: Clone + Send + Sync> + Sync,
    K: Keep<M>,
    S: Subject<M> + Send,
{
    let ended = if progress.total.found == 0 { Ended::Empty } else { ended };
    let unique_states = progress.total.found;
    let table = progress.table.get_mut().expect("expected an unpoisoned lock: no model code runs under it");
    let retracer = Retracer { model: search.model, keep: search.keep, table };
    let odds = if search.keep.is_exact() { 0.0 } else { collision_odds(unique_states) };
    let facts = Facts { ended: &ended, unique_states, depth: progress.levels.len() as u32, odds };
    let void = search.subject.is_void(search.model);
    if let (Some(cycles), Ended::Complete | Ended::Bounded { .. }) = (&mut progress.cycles, &ended) {
        cycles.look();
    }

    let cycles = progress.cycles.as_ref().filter(|_| !void);
    let replayer = Replayer { model: search.model, keep: search.keep, subject: search.subject, table };
    let findings = search.claims.iter().enumerate().map(|(number, claim)| {
        let triggers = progress.total.triggers[number];
        let verdict = match progress.decisions[number].filter(|_| !void) {
            Some(decision) => search.decided(&retracer, claim, decision),
            None => match (claim.liveness(), cycles) {
                (None, _) => undecided(claim, triggers, &facts),
                (_, Some(cycles)) => {
                    replayer.verdict((number, claim), cycles, undecided(claim, triggers, &facts))
                }
                (_, None) => unrecorded(),
            },
        };
        Finding { claim: *claim, verdict, triggers }
    });

    let mut findings: Vec<Finding<M>> = findings.collect();
    let endless = progress.reach.as_ref().filter(|_| ended.is_complete());
    let endless = endless.and_then(|reach| reach.endless(unique_states, table.next_id()));
    let (impure, looks) = if void { Default::default() } else { search.impurities(&progress.initial) };
    let Flaws { audit: sample, merged, pair, note } = search.keep.flaws();
    let depth = facts.depth;
    let mut ended = ended;
    let mut remarks = search.subject.after(search.model, ended.is_complete());
    remarks.lines.extend(note.map(str::to_owned).into_iter().chain(cycles.map(Cycles::line)));
    if !remarks.reductions.is_empty() && !remarks.again {
        remarks.failures.extend(without_reduction(search.model, &mut findings, &mut ended));
    } else if search.subject.runs_code(search.model) && !remarks.again && impure.is_empty() {
        without_interning(search.model, &mut findings);
    }

    let own = before.zip(clock::thread_nanoseconds()).map(|(before, after)| (after - before) as f64 / 1e9);
    let wall_seconds = control.seconds();
    let mut report = Report {
        findings,
        unique_states,
        transitions: progress.total.transitions,
        outside: progress.total.outside,
        depth,
        levels: progress.levels.clone(),
        coverage: progress.total.coverage.counts().to_vec(),
        cpu_seconds: own.map_or(wall_seconds, |own| own + others),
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
        runs_code: search.subject.runs_code(search.model),
        ended,
    };
    report.mark_unsound();
    report
}

/// The verdict of a liveness claim whose search does not preserve cycles.
fn unrecorded<M: Model>() -> Verdict<M> {
    Verdict::Bounded { limit: UNRECORDED.to_owned(), frontier: 0 }
}

/// Replays every reported run with the model's state-space reduction disabled, so that the report shows real
/// runs. Returns an error message for each run that then fails to replay or loses its finding; either means
/// that the reduction is unsound.
fn without_reduction<M: Model>(model: &M, findings: &mut [Finding<M>], ended: &mut Ended<M>) -> Vec<String>
where
    M::State: Clone,
    M::Action: Clone,
{
    let mut failures = Vec::new();
    for finding in findings {
        let claim = finding.claim;
        if claim.liveness().is_some() {
            finding.verdict = unrecorded();
        }

        let (Verdict::Violated(run) | Verdict::Reached(run)) = &mut finding.verdict else { continue };
        match repeated(model, run) {
            Some(whole) if shows(model, &claim, &whole) => *run = whole,
            _ => failures.push(format!("{}: its run is not possible without the reduction", claim.id())),
        }
    }

    if let Ended::Panicked { run, .. } = ended {
        match repeated(model, run) {
            Some(whole) => *run = whole,
            None => failures.push("the run to the panic is not possible without the reduction".to_owned()),
        }
    }
    failures
}

/// Replays every reported run now that the model's caches are empty. An interned node may differ from the real one in
/// a field that `Eq` omits, and a trace shows that field.
fn without_interning<M: Model<State: Clone, Action: Clone>>(model: &M, findings: &mut [Finding<M>]) {
    for finding in findings {
        if let Verdict::Violated(run) | Verdict::Reached(run) = &mut finding.verdict
            && let Ok(Some(real)) = quietly(|| repeated(model, run))
        {
            *run = real;
        }
    }
}

fn repeated<M: Model>(model: &M, run: &Run<M>) -> Option<Run<M>>
where
    M::State: Clone,
    M::Action: Clone,
{
    let mut whole = Run { init: run.init.clone(), steps: Vec::with_capacity(run.len()) };
    for action in run.actions() {
        let next = model.next_state(whole.last(), action.clone())?;
        whole.steps.push((action.clone(), next));
    }
    Some(whole)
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
    fn decided(&self, retracer: &Retracer<'_, M, K>, claim: &Claim<M>, decision: Decision) -> Verdict<M> {
        let Retraced { run, difference, whole } = retracer.run(decision.at.id, decision.at.action);
        let shown = run.filter(|_| whole).filter(|run| {
            let shows = AssertUnwindSafe(|| shows(self.model, claim, run));
            catch_unwind(shows).unwrap_or(false)
        });
        let changed = || format!("claim {} gave a different result when its run was replayed", claim.id());
        let says = difference.or_else(|| shown.is_none().then(changed));
        if let Some(says) = &says {
            self.purity.note(says.clone());
        }

        match shown {
            Some(run) if matches!(claim.shape(), Shape::Sometimes(_)) => Verdict::Reached(run),
            Some(run) => Verdict::Violated(run),
            None => Verdict::Unsound { why: says.unwrap_or_else(changed) },
        }
    }

    /// Re-examines the sampled states to detect nondeterminism. Returns the differences and the size of the
    /// sample.
    pub(super) fn impurities(&self, initial: &Initial) -> (Vec<Impurity<M>>, u64) {
        let Search { model, keep, subject, claims, .. } = self;
        let examiner = Examiner { model: *model, keep: *keep, subject: *subject, claims };
        let mut list = Vec::from_iter(initial.again(*model, *keep));
        let (differing, looks) = self.purity.examine_again(&examiner);
        list.extend(differing);
        (list, looks)
    }
}

/// Whether the last state or step of `run` violates `claim` or, for a `sometimes` claim, satisfies it.
fn shows<M: Model>(model: &M, claim: &Claim<M>, run: &Run<M>) -> bool
where
    M::State: Clone,
{
    match claim.shape() {
        Shape::Always(_) => claim.at_state(model, run.last()) == Truth::Broken,
        Shape::Sometimes(_) => claim.at_state(model, run.last()) == Truth::Holds,
        Shape::AtEnd(_) => claim.at_end(model, run.last()) == Truth::Broken,
        Shape::AlwaysStep(_) => {
            let Some((action, after)) = run.steps.last() else { return false };
            let before = run.states().nth(run.len() - 1);
            before.is_some_and(|before| claim.over_step(model, before, action, after) == Truth::Broken)
        }
    }
}

/// An upper bound on the probability of a collision among `states` random 128-bit fingerprints.
fn collision_odds(states: u64) -> f64 {
    (states as f64).powi(2) / 2f64.powi(129)
}

struct Facts<'a, M: Model> {
    ended: &'a Ended<M>,
    unique_states: u64,
    depth: u32,
    odds: f64,
}

/// The verdict of a claim for which the search found neither a counterexample nor a witness.
fn undecided<M: Model>(claim: &Claim<M>, triggers: u64, facts: &Facts<'_, M>) -> Verdict<M> {
    let asked_for = matches!(claim.shape(), Shape::Sometimes(_));
    let bounded = |limit: &str, frontier| Verdict::Bounded { limit: limit.to_owned(), frontier };
    match facts.ended {
        Ended::Panicked { .. } => bounded(PANIC, 0),
        Ended::Stopped => bounded("stopped on purpose", 0),
        Ended::Bounded { limit, frontier } if triggers > 0 || asked_for => bounded(limit, *frontier),
        Ended::Empty | Ended::Complete if asked_for => Verdict::Unreached,
        _ if triggers == 0 => Verdict::Vacuous,
        _ => Verdict::Complete {
            unique_states: facts.unique_states,
            depth: facts.depth,
            collision_odds: facts.odds,
        },
    }
}
