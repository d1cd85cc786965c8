//! Searches a world again with atomic writes, if a limit has cut its search with the default slow disk.
//!
//! Every run with atomic writes is also a run of the slow disk, with a sync after each write. There are far fewer of
//! them, so a search of those may reach a violation that a cut has hidden.
//!
//! That search runs on one thread and within the same limits. It can add a counterexample, but never makes the check
//! pass.

use crate::engine::signals::atomic_writes::{AtomicWrites, SYNC};
use crate::engine::{Ended, Options, Report};
use crate::steps;
use crate::trace::{Form, Named, Recorder, offered};
use crate::verdict::{Limit, Run, Verdict};
use quorate_spec::Spec;
use std::fmt::Debug;
use std::hash::Hash;

/// If a limit has ended `cut`, searches again with atomic writes, and adds the violations to it.
pub(crate) fn search_after_cut<M>(
    (model, form): (&M, Form<M>),
    cut: &mut Report<M>,
    options: &Options,
    search: &dyn Fn(&Options) -> Report<M>,
) where
    M: Spec<State: Clone + Hash, Action: Clone + Debug>,
{
    let is_interrupted = matches!(&cut.ended, Ended::Bounded { limit: Limit::Interrupted, .. });
    if !model.hooks().has_default_slow_disk() || !cut.is_too_large() || is_interrupted {
        return;
    }

    let atomic = {
        let _assumed = AtomicWrites::assume();
        search(&Options { threads: 1, crew: None, ..options.clone() })
    };

    let advice = "add `.atomic_writes()` to see the run";
    if let Ended::Panicked { message, .. } = &atomic.ended {
        cut.remarks.failures.push(format!("with atomic writes, the code panics: {message}; {advice}"));
    }
    if atomic.is_green() {
        let line = "the search passes with `.atomic_writes()`, but that would leave open every run that loses a write";
        cut.remarks.advice.push(line.to_owned());
    }

    let recorder = Recorder::new(model, form);
    for (old, new) in cut.findings.iter_mut().zip(&atomic.findings) {
        let (None, Verdict::Violated(run)) = (old.verdict.run(), &new.verdict) else { continue };
        let id = old.claim.id();
        let confirmed = with_syncs(model, &form, run).and_then(|mut run| {
            run.steps.truncate(recorder.found_at(id, &run.init, &run.steps)?);
            Some(run)
        });

        let Some(run) = confirmed else {
            cut.remarks.failures.push(format!("with atomic writes, {id} is violated; {advice}"));
            continue;
        };
        old.verdict = Verdict::Violated(run);
        cut.remarks.advice.push(format!(
            "{id} was refuted with atomic writes after the cut, so its run may not be the shortest"
        ));
    }
}

/// A run that was found with atomic writes, as a run of the slow disk. `None` if a step has no counterpart, such as a
/// crash between two outputs that follow a sync.
fn with_syncs<M>(model: &M, form: &Form<M>, atomic: &Run<M>) -> Option<Run<M>>
where
    M: Spec<State: Clone + Hash, Action: Clone + Debug>,
{
    let index = {
        let _assumed = AtomicWrites::assume();
        initial_index(model, &atomic.init)?
    };

    let mut run = Run { init: steps::initial_at(model, index)?, steps: Vec::new() };
    let sync_all = |run: &mut Run<M>| {
        let is_sync = |action: &M::Action| model.kind(action) == SYNC;
        while let Some(sync) = steps::offers(model, run.last()).into_iter().find(is_sync) {
            let next = steps::take(model, run.last(), sync.clone())?;
            run.steps.push((sync, next));
        }
        Some(())
    };

    sync_all(&mut run)?;
    for action in atomic.actions() {
        let text = model.format_action(action);
        let action = offered(model, form, run.last(), &Named { event: None, text: &text, ordinal: 0 })?;
        let next = steps::take(model, run.last(), action.clone())?;
        run.steps.push((action, next));
        sync_all(&mut run)?;
    }
    Some(run)
}

fn initial_index<M: Spec<State: Hash>>(model: &M, init: &M::State) -> Option<usize> {
    model.init_states().iter().position(|state| steps::same_hash(state, init))
}
