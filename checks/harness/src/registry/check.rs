//! A check of any kind: its identity, its expected results, and the function that runs it.

use super::context::Context;
use super::identity::Identity;
use super::live_model::{ClaimInfo, LiveModel};
use super::result::{Conclusion, Expect, Judgement, PANICKED, PropertyResult};
use crate::guard::{caught, culprit, quietly};
use crate::trace::NO_PANIC;
use crate::verdict::PANIC;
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
    /// Selects the property under which a check reports its single result, if that result covers all `claims`.
    /// It is `chosen` if given, otherwise `refines`, otherwise the first invariant or `at_end` claim.
    pub(super) fn representative(claims: &[ClaimInfo], chosen: Option<&str>, expect: Expect) -> Property {
        let named = |id: &str| claims.iter().find(|claim| claim.id == id);
        let breakable = claims.iter().find(|claim| claim.kind != "sometimes" && !claim.is_liveness());
        let default = named("refines").or(breakable).or(claims.first());
        let id = chosen.or(default.map(|claim| claim.id.as_str())).unwrap_or(NO_PANIC);
        let text = named(id).map_or_else(String::new, |claim| claim.text.clone());
        Property { id: id.to_owned(), text, expect }
    }

    /// The other claims that a result under this property covers. A check that expects a violation covers none,
    /// because it stops there.
    pub(super) fn covered(&self, claims: &[ClaimInfo]) -> Vec<Property> {
        let others = claims
            .iter()
            .filter(|claim| self.expect == Expect::Holds && claim.id != self.id && !claim.is_liveness());
        others.map(|claim| Property { id: claim.id.clone(), text: claim.text.clone(), ..*self }).collect()
    }

    /// The property among `covered` that `context` selects, or else this one.
    pub(super) fn or_selected<'p>(&'p self, covered: &'p [Property], context: &Context) -> &'p Property {
        std::iter::once(self).chain(covered).find(|property| context.wants(&property.id)).unwrap_or(self)
    }
}

/// The result of a check.
#[derive(Clone, Debug, Default)]
pub struct Outcome {
    /// The result of each property.
    pub results: Vec<PropertyResult>,
    /// Remarks, printed below the results.
    pub lines: Vec<String>,
    /// The probability that a fingerprint collision hid a state; 0 if no fingerprints are used.
    pub collision_odds: f64,
}

impl Outcome {
    /// The lines that say what a pass leaves open: each property or fairness condition that was not evaluated, and
    /// each assumption that the user did not state. A test runner should show them even if the check passes.
    pub fn caveats(&self) -> impl Iterator<Item = &str> {
        crate::caveats::among(&self.lines)
    }

    /// The results in the order in which a reader needs them: the unexpected violations come first.
    pub(crate) fn violations_first(&self) -> impl Iterator<Item = &PropertyResult> {
        let others = self.results.iter().filter(|result| !result.is_unexpected_violation());
        self.results.iter().filter(|result| result.is_unexpected_violation()).chain(others)
    }

    /// Attaches `sentence` to the first result that is undecided because the search was cut short. If a later search
    /// has decided them all, it becomes a remark.
    pub(super) fn add_to_cut(&mut self, sentence: impl FnOnce() -> Option<String>) {
        let is_cut = |result: &&mut PropertyResult| matches!(result.judgement, Judgement::Cut(_));
        if let Some(result) = self.results.iter_mut().find(is_cut) {
            result.sentence = result.sentence.take().or_else(sentence);
        } else if self.results.iter().any(|result| result.judgement != Judgement::Met) {
            self.lines.extend(sentence());
        }
    }
}

pub(super) type RunFn = Box<dyn Fn(&Context, &str) -> Outcome + Send + Sync>;

/// A check of one model in one scope.
pub struct Check {
    pub(super) identity: Identity,
    pub(super) properties: Vec<Property>,
    /// Further claims that the check evaluates. It reports one of them only if that one is violated or selected.
    pub(super) covered: Vec<Property>,
    pub(super) tier: Tier,
    pub(super) also_in: Option<&'static str>,
    pub(super) sampled: bool,
    /// Whether each case has a model of its own, of which `live` is only an example.
    pub(super) draws_models: bool,
    /// The reason why the check cannot be split among processes, if it cannot.
    pub(super) unsplit: Option<&'static str>,
    pub(super) live: Option<Arc<dyn LiveModel>>,
    pub(super) run: RunFn,
    /// For a search: builds the same check with this bound on deviations.
    pub(super) with_deviations: Option<Box<dyn Fn(u8) -> Check + Send + Sync>>,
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

    /// Lists the check with a second protocol too. [`Summary::also_in`](super::Summary::also_in) does so for all checks of
    /// a model.
    pub fn also_in(mut self, protocol: &'static str) -> Self {
        self.also_in = Some(protocol);
        self
    }

    /// The invariants that random runs evaluate besides the one that they report. The runs need not reach a goal.
    pub(super) fn also_sampled(&self) -> Vec<&Property> {
        let live = self.live.as_ref().filter(|_| self.sampled);
        let claims = live.and_then(|live| quietly(|| live.claims()).ok()).unwrap_or_default();
        let is_invariant = |id: &str| claims.iter().any(|claim| claim.id == id && claim.kind != "sometimes");
        self.covered.iter().filter(|property| is_invariant(&property.id)).collect()
    }

    /// Marks the check as randomized. It must use [`Context::seeds`] if that is set.
    pub fn sampled(mut self) -> Self {
        self.sampled = true;
        self
    }

    /// Marks a search as fit for several processes, unless the check has an `after` callback.
    pub(super) fn split(mut self, has_after: bool) -> Self {
        self.unsplit = has_after.then_some("its `after` callback needs a model that has taken every step");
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
        let mut outcome =
            caught(|| (self.run)(context, stem)).unwrap_or_else(|message| self.panicked(context, &message));
        let gaps = self.live.iter().flat_map(|live| live.take_panics());
        let gaps: Vec<String> = gaps.map(|gap| format!("while recording a trace, {gap}")).collect();
        if !gaps.is_empty() {
            self.no_panic(&mut outcome, &gaps.join("; "));
        }
        for result in &mut outcome.results {
            if matches!(&result.judgement, Judgement::Unmet(reason) if reason == PANICKED) {
                result.judgement = Judgement::Unmet(format!("{} panicked", culprit(self.identity.runs_code)));
            }
        }
        outcome
    }

    /// The result of a check that panicked: its properties are undecided.
    fn panicked(&self, context: &Context, message: &str) -> Outcome {
        let wanted = self.properties.iter().filter(|property| context.wants(&property.id));
        let results = wanted.map(|property| {
            let result = PropertyResult::new(&self.identity, &property.id, &property.text, property.expect);
            let conclusion = Conclusion::Bounded { limit: PANIC.to_owned(), frontier: 0 };
            PropertyResult { conclusion, ..result }.judge(false)
        });
        let mut outcome = Outcome { results: results.collect(), ..Outcome::default() };
        self.no_panic(&mut outcome, &format!("the check panicked: {message}"));
        outcome
    }

    /// Reports a violation of `no-panic`, by extending its existing result or adding a new one.
    fn no_panic(&self, outcome: &mut Outcome, sentence: &str) {
        if let Some(result) = outcome.results.iter_mut().find(|result| result.property == NO_PANIC) {
            let before = result.sentence.take().map_or_else(String::new, |before| format!("{before}; "));
            result.sentence = Some(format!("{before}{sentence}"));
            return;
        }
        let mut result = PropertyResult::no_panic(&self.identity);
        (result.conclusion, result.sentence) = (Conclusion::Violated, Some(sentence.to_owned()));
        outcome.results.push(result.judge(false));
    }
}
