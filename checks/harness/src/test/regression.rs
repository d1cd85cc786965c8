//! Regression tests that replay a run on a model that they build.

use super::{LIMITS, Written, about, folder, save, short_name, steps_of, test_name};
use crate::check::search::search_after_cut;
use crate::engine::signals::atomic_writes::SYNC;
use crate::engine::{Ended, Options, Stop, search};
use crate::escape::{file_name, printable};
use crate::judge::{ClaimKind, Judgement};
use crate::steps;
use crate::trace::{CheckInfo, Form, NO_PANIC, Named, Recorder, offered};
use crate::verdict::{Run, Verdict};
use quorate_spec::Spec;
use std::fmt::Debug;
use std::hash::Hash;

/// Replays the events of an exported trace, and panics if `property` fails. Exported regression tests call this. `init`
/// is the index of the initial state. Each event is the printed text of an action, and the action's index among the
/// enabled actions with that text.
///
/// A run that can no longer happen does not show that the defect is gone: a message may just have a new name. So this then
/// searches the model for another violation of `property`, within [`LIMITS`]. It also searches if one run without a
/// violation says too little, as for a liveness claim or a panic. So does a run without a sync if the disk is slow by
/// default: it may have been recorded with atomic writes, and its replies now wait for the disk.
///
/// # Panics
/// If the property fails, the search does not decide it, or the model has no such property.
#[track_caller]
pub fn replay_or_search<M>(model: &M, property: &str, init: usize, events: &[(&str, usize)])
where
    M: Spec + Sync,
    M::State: Clone + Debug + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    let form = Form::debug();
    if property != NO_PANIC
        && let Some(init) = steps::initial_at(model, init)
        && replay(model, form, property, init, events)
        && is_invariant(model, property)
    {
        return;
    }

    eprintln!("the run does not decide {property}, so the model is searched");
    search_for(model, form, property);
}

/// Whether `property` must hold in every state or over every step.
fn is_invariant<M: Spec>(model: &M, property: &str) -> bool {
    crate::user_code::stated::claims(model)
        .as_slice()
        .iter()
        .any(|claim| claim.id() == property && ClaimKind::of(claim) == ClaimKind::Invariant)
}

/// Panics unless a search shows that `property` holds.
#[track_caller]
fn search_for<M>(model: &M, form: Form<M>, property: &str)
where
    M: Spec + Sync,
    M::State: Clone + Debug + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    let until = |stop| {
        let options = Options { limits: LIMITS, stop, ..Options::single() };
        let mut report = search(model, &options);
        search_after_cut((model, form), &mut report, &options, &|options| search(model, options));
        report
    };
    let mut report = until(Stop::FirstViolation);
    let is_decided = report.finding(property).is_some_and(|finding| finding.verdict.run().is_some());
    if matches!(report.ended, Ended::Stopped) && !is_decided {
        // Another claim has stopped the search.
        report = until(Stop::Exhausted);
    }

    if let Ended::Panicked { message, .. } = &report.ended {
        panic!("the search for {property} meets a panic: {}", printable(message));
    }
    let outcome = report.outcome();
    let holds = outcome
        .results
        .iter()
        .any(|result| result.property == property && result.judgement == Judgement::Met);
    match report.finding(property).map(|finding| &finding.verdict) {
        Some(Verdict::Violated(run)) => fail(&Recorder::new(model, form), property, run),
        Some(_) if holds => {}
        None if property == NO_PANIC && report.ended.is_complete() => {}
        None if property != NO_PANIC => panic!("the model has no property {property}"),
        _ => panic!(
            "neither the exported run nor a search decides {property}: {}\n  run the check, and export its trace \
             again or delete this test",
            printable(&report.summary())
        ),
    }
}

/// Takes the events for as long as the model offers them, and panics if `property` fails in that run. Returns whether
/// it is the run that was recorded.
#[track_caller]
fn replay<M>(model: &M, form: Form<M>, property: &str, init: M::State, events: &[(&str, usize)]) -> bool
where
    M: Spec,
    M::State: Clone + Hash,
    M::Action: Clone + Debug,
{
    let recorder = Recorder::new(model, form);
    assert!(recorder.knows(property), "the model has no property {property}");

    let mut run: Run<M> = Run { init, steps: Vec::new() };
    for &(text, ordinal) in events {
        let next = offered(model, &form, run.last(), &Named { event: None, text, ordinal })
            .and_then(|action| Some((action.clone(), steps::take(model, run.last(), action)?)));
        let Some(step) = next else {
            eprintln!("the run can no longer happen: step {} is not enabled", run.len() + 1);
            break;
        };
        run.steps.push(step);
    }

    if recorder.found_at(property, &run.init, &run.steps).is_some() {
        fail(&recorder, property, &run);
    }
    let has_sync = run.actions().any(|action| model.kind(action) == SYNC);
    run.len() == events.len() && (has_sync || !model.hooks().has_default_slow_disk())
}

#[track_caller]
fn fail<M>(recorder: &Recorder<'_, M>, property: &str, run: &Run<M>) -> !
where
    M: Spec,
    M::State: Clone + Hash,
    M::Action: Clone + Debug,
{
    let about = CheckInfo { property: property.to_owned(), ..about::<M>() };
    let trace = recorder.trace(&run.init, &run.steps, about);

    let name = test_name().unwrap_or_else(short_name::<M>);
    let file = folder().join(file_name(&[&name, property]) + ".itf.json");
    Written::by_this_test().add(&file);
    panic!("{}{}{}", printable(&trace.description), steps_of(&trace, usize::MAX), save(&trace, &file));
}
