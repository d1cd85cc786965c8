//! The kinds of check. Each produces runs, hands their evidence to [the rule](crate::judge), and writes the traces.
//!
//! [`Registry::add`](crate::registry::Registry::add) and [`test::check`](crate::test::check) accept a [`Search`],
//! [`Sampling`], [`ProptestCheck`], [`LockstepTest`], [`TimedRuns`], [`Inductive`] or [`Demonstration`]:
//!
//! ```
//! use quorate::check::{Check, Context};
//! use quorate::prelude::*;
//!
#![doc = include_str!("../../snippets/count.rs")]
//!
//! let search = Search::new("counting", "count", Count, Form::serde());
//! let check = Check::from(search.scope("eight", "one counter, modulo 8").violated("small", 7));
//!
//! let outcome = check.run(&Context { traces: None, ..Context::default() }, "counting-count");
//! assert!(outcome.is_pass());
//! ```
//!
//! These are their most common options:
//!
//! | method | meaning |
//! |---|---|
//! | `.scope(name, text)` | Names the scope. Two checks of the same type on the same code need different scope names. |
//! | `.in_tier(Tier::Full)` | Sets the tier. The default is quick. `test::main` runs the tiers up to `QUORATE_TIER`. |
//! | `.planted(id)` | Declares a planted defect, which the check must find. |
//! | `.planted_at(file, text)` | Links the traces to that defect: to the last line of `file` that contains `text`. |
//! | `.violated(id, steps)` | Expects a search to violate this claim in `steps` steps, or in any number with `None`. Name every claim that the defect violates. |
//! | `.only(&[id])` | Makes a search report only these claims and those with an expectation, for example because the defect keeps the others from being triggered. |
//! | `.stop(Stop::FirstViolation)` | Ends a search at its first violation. Use it with `.only`, because the other claims stay undecided. |
//! | `.waive(name, reason)` | Lets the check pass although it has the [gap](crate::judge::Gap) of this name. |
//! | `.may_be_cut(reason)` | Lets a search pass if its claims hold in the states before a limit. |
//! | `.uncompared(&[field])` | Tells `--audit` that `Hash` and `Eq` omit these fields on purpose. |

// `builder` has the methods of every kind, and `context` and `seed` the settings of one run. `live` is a model without
// its types, on which traces are recorded, shortened and replayed. `untraced` lists the failures that have none.
mod builder;
mod context;
mod demonstration;
mod induction;
pub(crate) mod live;
mod lockstep;
mod random;
pub(crate) mod search;
pub(crate) mod seed;
mod timed;
mod untraced;

pub use context::{Context, TRACES};
pub use demonstration::{Demonstration, SelectedRun, find};
pub use induction::Inductive;
pub use live::{ClaimInfo, Edge, Found, Goal, Graph, GraphNode, Live, LiveModel, LiveRun};
pub use lockstep::LockstepTest;
pub use random::{ProptestCheck, Sampling};
pub use search::Search;
pub use timed::TimedRuns;
pub use untraced::Untraced;

use crate::judge::{ClaimKind, Evidence, Expect, Identity, Method, Outcome, Terms, Tested, decide};
use crate::trace::NO_PANIC;
use crate::user_code::guard::{caught, quietly};
use quorate_spec::Tier;
use std::sync::Arc;

/// One property of a check, before it runs.
#[derive(Clone, Debug)]
pub struct Property {
    /// Its id.
    pub id: String,
    /// The property in one sentence.
    pub text: String,
    /// The expected result.
    pub expect: Expect,
}

impl Property {
    /// Those of `claims` that a check with these terms reports.
    fn all(claims: Vec<ClaimInfo>, terms: &Terms) -> Vec<Property> {
        let reported = claims.into_iter().filter(|claim| terms.reports(&claim.id));
        let property =
            |ClaimInfo { id, text, class, .. }| Property { expect: terms.expectation(&id, class), id, text };
        reported.map(property).collect()
    }
}

pub(crate) type RunFn = Box<dyn Fn(&Context, &str) -> Outcome + Send + Sync>;

/// A check of one model in one scope.
pub struct Check {
    pub(crate) identity: Identity,
    pub(crate) properties: Vec<Property>,
    /// Further claims that the check evaluates. It reports one of them only if that one is violated or selected.
    pub(crate) covered: Vec<Property>,
    pub(crate) tier: Tier,
    pub(crate) also_in: Option<&'static str>,
    pub(crate) sampled: bool,
    /// Whether each case has a model of its own, of which `live` is only an example.
    pub(crate) draws_models: bool,
    /// The reason why the check cannot be split among processes, if it cannot.
    pub(crate) unsplit: Option<&'static str>,
    pub(crate) live: Option<Arc<dyn LiveModel>>,
    pub(crate) run: RunFn,
    /// For a search: builds the same check with this bound on deviations.
    pub(crate) with_deviations: Option<Box<dyn Fn(u8) -> Check + Send + Sync>>,
}

impl Check {
    /// Creates a check that runs custom code, for cases that this module's builders do not cover. `run`
    /// receives the context, and the prefix to use for the names of its output files.
    pub fn custom(
        identity: Identity,
        properties: Vec<Property>,
        run: impl Fn(&Context, &str) -> Outcome + Send + Sync + 'static,
    ) -> Self {
        let (covered, run) = (Vec::new(), Box::new(run));
        let unsplit = Some("only searches are split");
        Check {
            identity,
            properties,
            covered,
            tier: Tier::Quick,
            also_in: None,
            sampled: false,
            draws_models: false,
            unsplit,
            live: None,
            run,
            with_deviations: None,
        }
    }

    pub(crate) fn draws_models(&self) -> bool {
        self.draws_models
    }

    /// Sets the tier. The default is the quick tier.
    pub fn in_tier(mut self, tier: Tier) -> Self {
        self.tier = tier;
        self
    }

    /// Runs the check only under `--deep`.
    pub fn deep(self) -> Self {
        self.in_tier(Tier::Deep)
    }

    /// Lists the check with a second protocol too. [`Summary::also_in`](crate::registry::Summary::also_in) does so for all checks of
    /// a model.
    pub fn also_in(mut self, protocol: &'static str) -> Self {
        self.also_in = Some(protocol);
        self
    }

    /// The invariants that random runs evaluate besides the one that they report. The runs need not reach a goal.
    pub(crate) fn also_sampled(&self) -> Vec<&Property> {
        let live = self.live.as_ref().filter(|_| self.sampled);
        let claims = live.and_then(|live| quietly(|| live.claims()).ok()).unwrap_or_default();
        let is_invariant =
            |id: &str| claims.iter().any(|claim| claim.id == id && claim.class != ClaimKind::Sometimes);
        self.covered.iter().filter(|property| is_invariant(&property.id)).collect()
    }

    /// Marks the check as randomized. It must use [`Context::seeds`] if that is set.
    pub fn sampled(mut self) -> Self {
        self.sampled = true;
        self
    }

    /// Sets the model against which this check's traces are replayed.
    pub fn replays_in(mut self, live: Arc<dyn LiveModel>) -> Self {
        self.live = Some(live);
        self
    }

    /// This check with another bound on deviations; `None` unless it is a search.
    pub(crate) fn with_deviations(&self, deviations: u8) -> Option<Check> {
        self.with_deviations.as_ref().map(|build| Check {
            tier: self.tier,
            also_in: self.also_in,
            ..build(deviations)
        })
    }

    /// The check's protocol, kind, model and scope.
    pub fn identity(&self) -> &Identity {
        &self.identity
    }

    /// The properties that it checks.
    pub fn properties(&self) -> &[Property] {
        &self.properties
    }

    /// The properties by which `check --property` selects it.
    pub(crate) fn selectable(&self) -> impl Iterator<Item = &Property> {
        self.properties.iter().chain(&self.covered)
    }

    /// The tier that it belongs to.
    pub fn tier(&self) -> Tier {
        self.tier
    }

    /// Whether it was registered in the deep tier, and so may take long.
    pub fn is_deep(&self) -> bool {
        self.tier == Tier::Deep
    }

    /// Whether the check is randomized, so that `--seeds` applies to it.
    pub fn is_sampled(&self) -> bool {
        self.sampled
    }

    /// The model against which this check's traces are replayed, if any.
    pub fn live(&self) -> Option<&Arc<dyn LiveModel>> {
        self.live.as_ref()
    }

    /// Runs the check. The name of every file that it writes begins with `stem`. A panic of the checked code is
    /// reported as a violation of the property `no-panic`.
    pub fn run(&self, context: &Context, stem: &str) -> Outcome {
        let _silence = crate::logs::silence();
        let mut outcome = caught(|| (self.run)(context, stem))
            .unwrap_or_else(|message| panicked(&self.identity, format!("the check panicked: {message}")));

        let panics = self.live.as_ref().map_or_default(|live| live.take_panics());
        add_panics(&self.identity, &panics, &mut outcome);
        outcome
    }
}

/// The outcome of a check that has panicked outside its runs.
fn panicked(identity: &Identity, sentence: String) -> Outcome {
    let no_panic = Tested { sentence: Some(sentence), ..Tested::no_panic(identity.runs_code) };
    let terms = Terms::new(Identity { defect: None, ..identity.clone() });
    decide(&terms, Evidence::of_violation(Method::Search, no_panic, None))
}

/// Reports the panics that occurred while the traces of `outcome` were recorded.
pub(crate) fn add_panics(identity: &Identity, panics: &[String], outcome: &mut Outcome) {
    let sentences = panics.iter().map(|panic| format!("while recording a trace, {panic}"));
    if outcome.results.iter().any(|result| result.property == NO_PANIC) {
        outcome.advice.extend(sentences);
    } else if !panics.is_empty() {
        outcome.results.extend(panicked(identity, Vec::from_iter(sentences).join("; ")).results);
    }
}
