//! The only implementation of [`LiveModel`]: an [`Untyped`] model, with what is needed to record its traces.

use super::falsify::falsify;
use super::live_model::{ClaimInfo, LiveModel, LiveRun, claims_of};
use super::risk::{method, risk};
use super::small_search::{self, Goal, Graph};
use super::untyped::Untyped;
use crate::check::Context;
use crate::judge::{Identity, Saved};
use crate::steps;
use crate::trace::export::RustModel;
use crate::trace::{
    Alternative, CheckInfo, Divergence, Form, Origin, Recorder, Trace, Verified, excerpts, replay, verify,
};
use crate::user_code::guard::quietly;
use crate::user_code::source;
use crate::validate::Validator;
use crate::verdict::Run;
use quorate_spec::{Shape, Spec};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

/// A run, shortened as far as possible.
pub(super) struct Shortened {
    pub(super) trace: Trace,
    pub(super) steps: usize,
    /// The first difference, if the trace does not replay.
    pub(super) divergence: Option<Divergence>,
}

/// A type-erased registered model, with what is needed to record its traces.
pub(crate) struct AnyLive {
    pub(crate) model: Untyped,
    pub(crate) form: Form<Untyped>,
    identity: Identity,
    rust: Option<RustModel>,
    panics: Mutex<Vec<String>>,
}

impl AnyLive {
    pub(super) fn new(
        (model, form): (Untyped, Form<Untyped>),
        identity: Identity,
        rust: Option<RustModel>,
    ) -> Self {
        AnyLive { model, form, identity, rust, panics: Mutex::default() }
    }

    /// Records the trace of a run, and writes it to `file`.
    pub(crate) fn save(
        &self,
        run: &dyn Fn() -> Run<Untyped>,
        about: CheckInfo,
        context: &Context,
        file: Option<PathBuf>,
    ) -> Saved {
        let about = with_replay(about, context, file.as_deref());
        quietly(|| self.record(&run(), about)).map_or_else(unrecorded, |trace| write(trace, file))
    }

    /// Like [`AnyLive::save`], but first removes the steps that the finding does not need. Recording a long run is slow.
    pub(crate) fn save_shortened(
        &self,
        run: &Run<Untyped>,
        about: CheckInfo,
        context: &Context,
        file: Option<PathBuf>,
    ) -> Saved {
        let about = with_replay(about, context, file.as_deref());
        quietly(|| self.shortened(about, run, 0)).map_or_else(
            unrecorded,
            |Shortened { trace, steps, divergence }| {
                let saved = write(trace, file);
                let divergence =
                    divergence.map(|divergence| format!("its trace does not replay: {divergence}"));
                Saved { steps: Some(steps), problem: saved.problem.clone().or(divergence), ..saved }
            },
        )
    }

    pub(crate) fn about(&self) -> CheckInfo {
        let Identity { protocol, kind, model, scope, says, bounds, defect, .. } = self.identity.clone();
        let (engine, config, planted) = ("quorate search".to_owned(), bounds, defect);
        CheckInfo { protocol, kind, model, scope, says, planted, engine, config, ..CheckInfo::default() }
    }

    pub(super) fn record(&self, run: &Run<Untyped>, about: CheckInfo) -> Trace {
        let recorder = Recorder::new(&self.model, self.form);
        let mut trace = recorder.trace(&run.init, &run.steps, about);
        if let Some(place) =
            self.identity.defect_source.as_ref().and_then(|(file, text)| source::locate(file, text))
        {
            excerpts::add_defect(&mut trace, place);
        }

        let mut panics = self.panics.lock().unwrap_or_else(PoisonError::into_inner);
        panics.extend(recorder.problems());
        trace
    }
}

impl LiveModel for AnyLive {
    fn identity(&self) -> &Identity {
        &self.identity
    }

    fn has_default_slow_disk(&self) -> bool {
        self.model.hooks().has_default_slow_disk()
    }

    fn claims(&self) -> Vec<ClaimInfo> {
        claims_of(&self.model)
    }

    fn without_reason(&self) -> Vec<&'static str> {
        let claims = crate::user_code::stated::claims(&self.model);
        let refutable =
            claims.as_slice().iter().filter(|claim| !matches!(claim.shape(), Shape::Sometimes(_)));
        refutable.filter(|claim| !claim.gives_reason()).map(|claim| claim.id()).collect()
    }

    fn kinds(&self) -> Vec<&'static str> {
        self.model.kinds().into_iter().map(|kind| kind.0).collect()
    }

    fn init_count(&self) -> usize {
        steps::initial(&self.model).len()
    }

    fn walk(&self, tokens: &[String]) -> LiveRun {
        let (run, followed) = small_search::follow(&self.model, tokens);
        // A saved exploration is a counterexample like any other.
        let violated = Recorder::new(&self.model, self.form).first_violated(&run.init, &run.steps);
        let about = CheckInfo { property: violated.unwrap_or_default().to_owned(), ..self.about() };
        LiveRun { trace: self.record(&run, about), followed }
    }

    fn verify(&self, trace: &Trace) -> Result<Verified, Divergence> {
        verify(&self.model, &self.form, trace)
    }

    fn explain(&self, trace: &Trace) -> Result<Trace, Divergence> {
        let run = replay(&self.model, &self.form, trace)?;
        let mut marked = trace.clone();
        Recorder::new(&self.model, self.form).explain(&run, &mut marked, usize::MAX);
        Ok(marked)
    }

    fn nearest(&self, trace: &Trace) -> Result<Option<Trace>, Divergence> {
        let run = replay(&self.model, &self.form, trace)?;
        let CheckInfo { property, at, .. } = check_of(trace);
        let Some(at) = at else { return Ok(None) };
        let about = CheckInfo { property: property.clone(), ..self.about() };
        Ok(self.nearest_to(&run, at, &property).map(|run| self.record(&run, about)))
    }

    fn risk(&self, trace: &Trace) -> Result<Trace, Divergence> {
        let run = replay(&self.model, &self.form, trace)?;
        let mut annotated = trace.clone();
        // No finite continuation decides a liveness claim.
        if let Some(harness) = annotated.harness.as_mut().filter(|_| trace.loop_start.is_none()) {
            let percents = risk(&self.model, &self.form, &run, &harness.check.property);
            harness.extra.insert("risk".to_owned(), percents.into());
            harness.extra.insert("risk_method".to_owned(), method().into());
        }
        Ok(annotated)
    }

    fn minimise(&self, trace: &Trace, states: u64) -> Result<Trace, Divergence> {
        let run = replay(&self.model, &self.form, trace)?;
        let about = check_of(trace);
        let is_there = match &about.panic {
            Some(_) => self.panics_at_end(&run).is_some(),
            None => self.shows(&run, &about.property).is_some(),
        };
        if is_there { Ok(self.shortened(about, &run, states).trace) } else { Ok(trace.clone()) }
    }

    fn find(&self, tokens: &[String], goal: &Goal, states: u64) -> small_search::Found {
        let (start, _) = small_search::follow(&self.model, tokens);
        let (found, summary) = small_search::find(&self.model, &self.form, Some(start), goal, states);
        let property = summary.property.clone().unwrap_or_default();
        let about = CheckInfo { property, ..self.about() };
        small_search::Found { trace: found.map(|run| self.record(&run, about)), ..summary }
    }

    fn graph(&self, cap: usize) -> Graph {
        self.labelled_graph(cap).0
    }

    fn labelled_graph(&self, cap: usize) -> (Graph, Vec<Alternative>) {
        small_search::graph(&self.model, &self.form, cap)
    }

    fn rust(&self) -> Option<&RustModel> {
        self.rust.as_ref()
    }

    fn falsify(&self, claims: &[&str], steps: u64) -> Vec<String> {
        falsify(&self.model, claims, steps)
    }

    fn validator(&self) -> Option<Validator> {
        let Identity { protocol, model, scope, .. } = &self.identity;
        let name = format!("{protocol}/{model}/{scope}");
        Some(Validator::with_form(self.model.clone(), self.form).named(name.trim_end_matches('/')))
    }

    fn take_panics(&self) -> Vec<String> {
        let mut panics = std::mem::take(&mut *self.panics.lock().unwrap_or_else(PoisonError::into_inner));
        panics.dedup();
        panics
    }
}

/// The description of the check that produced `trace`.
fn check_of(trace: &Trace) -> CheckInfo {
    trace.harness.as_ref().map(|harness| harness.check.clone()).unwrap_or_default()
}

/// Adds the command that replays `file`.
fn with_replay(mut about: CheckInfo, context: &Context, file: Option<&Path>) -> CheckInfo {
    if let Some(file) = file.filter(|_| !context.program.is_empty()) {
        about.replay = vec![context.program.clone(), "replay".to_owned(), file.display().to_string()];
    }
    about
}

fn unrecorded(panic: String) -> Saved {
    Saved { problem: Some(format!("recording the trace panicked: {panic}")), ..Saved::default() }
}

/// Writes a trace to `file`, if given.
pub(crate) fn write(mut trace: Trace, file: Option<PathBuf>) -> Saved {
    Origin::current().add_to(&mut trace);
    let error = file.as_ref().and_then(|file| trace.save(file).err());
    Saved {
        file: file.filter(|_| error.is_none()),
        sentence: Some(trace.description),
        steps: None,
        problem: error.map(|error| format!("its trace was not written: {error}")),
    }
}
