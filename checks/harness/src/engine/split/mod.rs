//! One process's share of a distributed search.
//!
//! States are never serialised. A process reports the fingerprints of successors, and rebuilds those that turn out to
//! be new: from their paths, or from their parents if the paths share little (`share.rs`). After each level, all
//! processes merge the same summaries (`summary.rs`). In the end the coordinator enters the paths to its findings into
//! an ordinary table, so that they are replayed and reported as in one process.
//!
//! * Process 0 is the *coordinator*, which writes the report. The others are *workers*.
//! * A *path* is the index of an initial state, followed by the index of each action taken.
//! * The *table* maps the fingerprint of each state found to a numeric *id*.
//! * A state's *link* packs its parent and the index of the action taken there into one number.
//! * `keep` is the strategy that fingerprints states and queues them (`expand/representation.rs`).
//! * `subject` supplies what `Model` lacks: claims, kinds of action, faults and fairness (`subject`).
//! * To *decline* is to give up distributing the search, with a reason.
//! * `merged` is the sum of the summaries, and `flaws` is the evidence of unsoundness that workers found.

mod replay;
mod share;
mod summary;

use super::expand::representation::Keep;
use super::expand::retrace;
use super::expand::retrace::ROOT;
use super::options::{Options, Store};
use super::report::{Ended, Report};
use super::search::conclude::Shortcut;
use super::search::conclude::{conclude, report};
use super::store::frontier::link;
use super::store::visited::{Ids, LinkRule, Table};
use super::subject::Subject;
use crate::distributed::{Ending, take_peers};
use crate::user_code::guard::quietly;
use crate::verdict::Limit;
use crate::verdict::Run;
use share::Share;
use stateright::Model;
use summary::End;

/// Like [`conclude`], together with other processes if the check was offered any.
pub(super) fn conclude_together<M, K, S>(
    model: &M,
    keep: &K,
    subject: S,
    options: &Options,
    shortcut: Option<Shortcut<'_, M>>,
) -> Report<M>
where
    M: Model<State: Clone + Send + Sync, Action: Clone + Send + Sync> + Sync,
    K: Keep<M>,
    S: Subject<M> + Send,
{
    let Some(peers) = take_peers() else { return conclude(model, keep, subject, options, shortcut) };
    if options.store == Store::Audit {
        peers.decline("an audit compares whole states");
    } else if subject.claims(model).iter().any(|claim| claim.liveness().is_some()) {
        peers.decline("liveness needs the whole graph");
    } else {
        // Process 0 is the coordinator. If it declines, it repeats the search alone.
        let mut share = Share::new(model, keep, subject, options, peers.index());
        let ending = peers.search(&mut share);
        share.control.finish();
        if peers.index() > 0 {
            // A worker has nothing to report. `Check::run` catches this, and no panic message is printed.
            std::panic::resume_unwind(Box::new("the coordinator reports the results"));
        }

        if ending != Ending::Declined {
            match finish(share, ending) {
                Some(report) if !report.remarks.again => return report,
                _ => peers.decline("the coordinator could not confirm the findings"),
            }
        }

        // The local search below must not inherit the samples of this one.
        keep.take_flaws();
    }
    conclude(model, keep, subject, options, shortcut)
}

/// Builds the coordinator's report; `None` if a path cannot be replayed.
fn finish<M, K, S>(share: Share<'_, M, K, S>, ending: Ending) -> Option<Report<M>>
where
    M: Model<State: Clone + Send + Sync, Action: Clone + Send + Sync> + Sync,
    K: Keep<M>,
    S: Subject<M> + Send,
{
    let Share { search, control, progress, merged, flaws, cpu_start, .. } = share;
    let model = search.model;
    let mut progress = progress.or_else(|| search.begin().ok())?;

    // Nothing is merged if a process was lost before the search began.
    if merged.total.found > 0 {
        progress.total = merged.total;
        progress.decisions = merged.decisions;
        progress.levels = merged.levels;
    }

    // No process has seen all steps, so the states that cannot terminate are not counted.
    progress.reach = None;
    let table = progress.table.get_mut().ok()?;
    let mut follow = |path: &[u32]| quietly(|| enter(model, search.keep, table, path)).ok().flatten();
    // A merged decision names its state by a path. The report needs an id in the local table.
    for decision in progress.decisions.iter_mut().flatten() {
        let (id, _) = follow(&merged.paths[decision.at.id as usize])?;
        decision.at.id = id;
    }

    let ended = match (ending, merged.end) {
        (Ending::Lost(loss), _) => {
            Ended::Bounded { limit: Limit::Lost(loss), frontier: *progress.levels.last()? }
        }
        (_, Some(End::Complete)) => Ended::Complete,
        (_, Some(End::Stopped)) => Ended::Stopped,
        (_, Some(End::Bounded(limit, frontier))) => Ended::Bounded { limit, frontier },
        (_, Some(End::Panicked(at, message))) => {
            let (_, run) = follow(&at.path)?;
            let action = |number| quietly(|| retrace::action(model, run.last(), number)).ok()?;
            Ended::Panicked { message, during: at.action.and_then(action), run }
        }
        (_, None) => return None,
    };

    for says in flaws.impure {
        search.purity.note(says);
    }
    let worker_seconds = flaws.nanoseconds as f64 / 1e9;
    let mut report = report(&search, &mut progress, &control, ended, cpu_start, worker_seconds);
    report.sample.hash_broken += flaws.hash_broken;
    report.sample.eq_broken += flaws.eq_broken;

    // A worker may describe the same failure with another example, so its failures count only if they are the first.
    if report.asymmetries.is_empty() {
        report.asymmetries = flaws.merged;
    }
    if report.remarks.failures.is_empty() {
        report.remarks.failures = flaws.failures;
    }

    // Each process has its own model.
    if !report.remarks.statistics.is_empty() {
        report.remarks.statistics.push("these figures are counted in the coordinator only".to_owned());
    }
    report.mark_unsound();
    Some(report)
}

/// Replays `path`, and enters its states into `table`. Returns the id of the last state, and the run.
fn enter<M, K>(model: &M, keep: &K, table: &mut Table, path: &[u32]) -> Option<(u32, Run<M>)>
where
    M: Model<Action: Clone>,
    K: Keep<M>,
{
    let (first, actions) = path.split_first()?;
    let init = model.init_states().into_iter().nth(*first as usize)?;
    let mut run = Run::<M> { init, steps: Vec::new() };
    for number in actions {
        let action = retrace::action(model, run.last(), *number)?;
        run.steps.push((action.clone(), model.next_state(run.last(), action)?));
    }

    // Link each state to the one before it. `ROOT` stands for the parent of an initial state.
    let mut id = ROOT;
    let mut ids = Ids::default();
    for (state, number) in run.states().zip(path) {
        let fingerprint = keep.fingerprint(model, state);
        while !table.reserve(&mut ids, 1) {
            table.grow();
        }
        table.insert(fingerprint, link(id, *number), &mut ids, LinkRule::First);
        id = table.find(fingerprint)?;
    }
    Some((id, run))
}
