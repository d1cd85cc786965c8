//! [`LiveModel`]: the type-erased interface through which the command line and the explorer use a registered
//! model.

use super::small_search::{self, Goal, Graph};
use crate::judge::{ClaimKind, Identity};
use crate::trace::export::{ExportError, RustModel, to_rust};
use crate::trace::{Alternative, Divergence, Trace, Verified, shape_name};
use crate::user_code::stated;
use crate::validate::Validator;
use quorate_spec::Spec;

/// The description of a claim.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClaimInfo {
    /// Its id.
    pub id: String,
    /// The claim in one sentence.
    pub text: String,
    /// `always`, `always step`, `at end` or `sometimes`; or the [name](quorate_spec::Liveness::name) of a
    /// liveness form.
    pub kind: &'static str,
    /// Its column in the table of what each method decides.
    pub class: ClaimKind,
    /// The file and line that define the claim: `model/src/lock/recipe/property.rs:11`.
    pub place: String,
}

/// A path through a model, obtained by following tokens. Each token names one action.
#[derive(Clone, Debug, PartialEq)]
pub struct LiveRun {
    /// The path, with the enabled actions of every state, including the last state.
    pub trace: Trace,
    /// The number of tokens that were followed.
    pub followed: usize,
}

/// A registered model of any type.
pub trait LiveModel: Send + Sync {
    /// The model and the scope.
    fn identity(&self) -> &Identity;

    /// Its claims.
    fn claims(&self) -> Vec<ClaimInfo>;

    /// The ids of the claims that a run can violate, and that [give no reason](quorate_spec::Claim::gives_reason).
    fn without_reason(&self) -> Vec<&'static str> {
        Vec::new()
    }

    /// Its kinds of action.
    fn kinds(&self) -> Vec<&'static str>;

    /// See [`Spec::has_default_slow_disk`].
    #[doc(hidden)]
    fn has_default_slow_disk(&self) -> bool {
        false
    }

    /// The number of its initial states.
    fn init_count(&self) -> usize;

    /// Follows `tokens` through the model: an optional `init`, then the token of one enabled action per step. The
    /// path ends at a token that matches no action, or at a step that leaves the boundary. If it violates a safety
    /// property, its trace is a counterexample of the one that fails first.
    fn walk(&self, tokens: &[String]) -> LiveRun;

    /// Replays a trace and compares all of its contents.
    ///
    /// # Errors
    /// [`Divergence`] at the first difference.
    fn verify(&self, trace: &Trace) -> Result<Verified, Divergence>;

    /// Annotates the trace with the values that cause its violation, and marks a minimal set of steps that
    /// reproduces the finding.
    ///
    /// # Errors
    /// If the trace does not replay.
    fn explain(&self, trace: &Trace) -> Result<Trace, Divergence>;

    /// Finds a run that is as similar to `trace` as possible but satisfies the violated property. Returns `None` if
    /// it finds no such run.
    ///
    /// # Errors
    /// If the trace does not replay.
    fn nearest(&self, trace: &Trace) -> Result<Option<Trace>, Divergence>;

    /// The trace without unnecessary steps, or a shorter one if a search of at most `states` states finds it.
    ///
    /// # Errors
    /// If the trace does not replay.
    fn minimise(&self, trace: &Trace, states: u64) -> Result<Trace, Divergence>;

    /// Annotates each state of the trace with the percentage of random continuations that reach the same finding.
    ///
    /// # Errors
    /// If the trace does not replay.
    fn risk(&self, trace: &Trace) -> Result<Trace, Divergence>;

    /// Follows the actions named by `tokens`, then searches from there for `goal`. Examines at most `states`
    /// states.
    fn find(&self, tokens: &[String], goal: &Goal, states: u64) -> small_search::Found;

    /// The state graph of the first `cap` states in breadth-first order.
    fn graph(&self, cap: usize) -> Graph;

    /// Like [`LiveModel::graph`], with a description of each edge's step, in the order of the edges. The default
    /// describes none.
    fn labelled_graph(&self, cap: usize) -> (Graph, Vec<Alternative>) {
        (self.graph(cap), Vec::new())
    }

    /// The Rust expression that builds the model, if one was registered.
    fn rust(&self) -> Option<&RustModel>;

    /// Generates a Rust regression test that replays the trace.
    ///
    /// # Errors
    /// [`ExportError`] says what is missing.
    fn to_rust(&self, trace: &Trace) -> Result<String, ExportError> {
        to_rust(trace, self.rust())
    }

    /// The ids among `claims` that are violated in random runs within the model's bounds, of about `steps` steps in total.
    /// The runs are the same in every call, and evaluate no liveness claim. Use it on defective code, to show that a
    /// claim can fail: an id that is absent from the result need not hold.
    fn falsify(&self, _claims: &[&str], _steps: u64) -> Vec<String> {
        Vec::new()
    }

    /// A validator of recorded runs against this model, if it supports that.
    fn validator(&self) -> Option<Validator> {
        None
    }

    /// Returns and clears the messages of panics that occurred while traces were recorded, for example in an
    /// action's `Debug`. The affected traces lack the data that could not be computed.
    fn take_panics(&self) -> Vec<String> {
        Vec::new()
    }
}

/// The descriptions of a model's claims.
pub(crate) fn claims_of<M: Spec>(model: &M) -> Vec<ClaimInfo> {
    let claims = stated::claims(model);
    let mut infos = Vec::new();
    for claim in claims.as_slice() {
        infos.push(info(claim.id(), claim.text(), shape_name(claim), ClaimKind::of(claim), claim.place()));
    }
    infos
}

fn info(
    id: &str,
    text: &str,
    kind: &'static str,
    class: ClaimKind,
    place: &std::panic::Location<'_>,
) -> ClaimInfo {
    let place = format!("{}:{}", place.file(), place.line());
    ClaimInfo { id: id.to_owned(), text: text.to_owned(), kind, class, place }
}
