//! A check that uses proptest to generate and shrink runs.

use super::check::{Check, Outcome, Property};
use super::context::Context;
use super::identity::Identity;
use super::live::Live;
use super::naming::naming_methods;
use super::result::{Conclusion, Expect, Judgement, PropertyResult};
use crate::guard::quietly;
use crate::lockstep::{Choices, Failure, Passed, try_choices};
use crate::stated;
use crate::steps::same_hash;
use crate::trace::{CheckInfo, Form};
use quorate_spec::{Spec, Tier};
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;
use std::time::Instant;

/// [`choice_driven`](crate::lockstep::choice_driven) as a registered check. A run that breaks a claim is saved
/// as a trace.
///
/// `checks/examples/lock.rs` registers one. Every claim is evaluated, and the result is listed under one of them
/// ([`ProptestCheck::property`]). With a planted defect, some run must break the listed claim.
#[must_use = "a check runs only in a registry, or in `quorate::test::check`"]
pub struct ProptestCheck<M: Spec> {
    identity: Identity,
    tier: Tier,
    model: M,
    form: Form<M>,
    choices: Choices,
    property: Option<&'static str>,
    expect: Option<Expect>,
    untested: &'static [(&'static str, &'static str)],
}

impl<M: Spec> ProptestCheck<M> {
    /// Creates a proptest check of `model`, which belongs to `protocol` and is registered as `name`. By default
    /// it makes 200 runs of at most 100 steps. `form` defines the format of its traces.
    pub fn new(protocol: &str, name: &str, model: M, form: Form<M>) -> Self {
        let identity = Identity::of(protocol, "choices", name, &model);
        let choices = Choices { cases: 200, longest: 100, seed: 0 };
        ProptestCheck {
            identity,
            tier: Tier::Quick,
            model,
            form,
            choices,
            property: None,
            expect: None,
            untested: &[],
        }
    }

    naming_methods!();

    /// The number of runs.
    pub fn cases(mut self, cases: u32) -> Self {
        self.choices.cases = cases;
        self
    }

    /// The maximum number of steps per run.
    pub fn steps(mut self, steps: usize) -> Self {
        self.choices.longest = steps;
        self
    }

    /// The seed from which all runs are generated.
    pub fn seed(mut self, seed: u64) -> Self {
        self.choices.seed = seed;
        self
    }

    /// Sets the claim under which the check's single result is reported. The default is `refines`, or else the
    /// first claim that is not a `sometimes` claim.
    pub fn property(mut self, id: &'static str) -> Self {
        self.property = Some(id);
        self
    }

    /// Expects some run to violate this claim. A run ends at its first violation, so no other claim may fail first.
    pub fn violated(mut self, id: &'static str) -> Self {
        self.expect = Some(Expect::Violated { steps: None });
        self.property(id)
    }

    /// Exempts these claims from the rule that the runs must trigger every claim. Each entry is a claim id and
    /// a reason. Runs need not end if every `at_end` claim is exempt.
    pub fn untested(mut self, claims: &'static [(&'static str, &'static str)]) -> Self {
        self.untested = claims;
        self
    }
}

impl<M> From<ProptestCheck<M>> for Check
where
    M: Spec + Send + Sync + 'static,
    M::State: Clone + Hash + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    fn from(check: ProptestCheck<M>) -> Check {
        let ProptestCheck { identity, tier, model, form, choices, property, expect, untested } = check;
        let identity = identity
            .bound("cases", choices.cases)
            .bound("steps", choices.longest)
            .bound("seed", choices.seed);
        let live = Live::new(Arc::new(model), form, identity.clone());
        // A panic of the model is ignored here; it occurs again when the check runs, and is reported there.
        let claims = quietly(|| live.claims()).unwrap_or_default();
        let listed = Property::representative(&claims, property, expect.unwrap_or(Expect::of(&identity)));
        let (properties, replays) = (vec![listed.clone()], live.replays());
        let covered = listed.covered(&claims);
        let others = covered.clone();
        let run = move |context: &Context, stem: &str| {
            let listed = listed.or_selected(&others, context);
            let start = Instant::now();
            let ids = claims.iter().filter(|claim| !claim.is_liveness()).map(|claim| claim.id.as_str());
            let demanded = ids.filter(|id| untested.iter().all(|(waived, _)| waived != id));
            let demanded: Vec<&str> = demanded.chain([listed.id.as_str()]).collect();
            let mut result = PropertyResult::new(live.identity(), &listed.id, &listed.text, listed.expect);
            let tried = try_choices(live.model(), choices, &demanded, same_hash);
            result.wall_seconds = start.elapsed().as_secs_f64();
            result.cpu_seconds = result.wall_seconds;
            let mut lines = stated::unsampled(live.model());
            let result = match tried {
                Ok(Passed { steps, faults, triggers, lines: remarks }) => {
                    lines.extend(remarks);
                    let own = claims.iter().zip(triggers).find(|(claim, _)| claim.id == listed.id);
                    let triggers = own.map_or(0, |(_, count)| count);
                    let conclusion = Conclusion::Sampled { seeds: choices.cases.into(), steps, faults };
                    PropertyResult { conclusion, triggers, transitions: steps, ..result }.judge(false)
                }
                Err(failure) => failed(&live, failure, result, context, stem),
            };
            lines.extend(untested.iter().map(|(id, why)| format!("{id} need not be triggered: {why}")));
            Outcome { results: vec![result], lines, ..Outcome::default() }
        };
        Check { tier, covered, ..Check::custom(identity, properties, run).replays_in(replays) }
    }
}

/// Turns a proptest failure into a result. The failure counts as expected only if it violates the claim that
/// the check reports on.
fn failed<M>(
    live: &Live<M>,
    failure: Failure<M>,
    mut result: PropertyResult,
    context: &Context,
    stem: &str,
) -> PropertyResult
where
    M: Spec + Send + Sync + 'static,
    M::State: Clone + Hash + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    let broken = failure.broken.filter(|(id, _)| result.expect == Expect::Holds || *id == result.property);
    let Some((id, run)) = broken else {
        let (reason, steps) = failure.text.split_once('\n').unwrap_or((&failure.text, ""));
        (result.conclusion, result.judgement) = (Conclusion::Unreached, Judgement::Unmet(reason.to_owned()));
        result.sentence = (!steps.is_empty()).then(|| steps.to_owned());
        return result;
    };
    if let Some(claim) = live.claims().into_iter().find(|claim| claim.id == id && id != result.property) {
        (result.property, result.text) = (claim.id, claim.text);
    }
    result.conclusion = Conclusion::Violated;
    let about = CheckInfo {
        property: id.to_owned(),
        expect: result.expect.word().to_owned(),
        unmet: result.unmet(false),
        engine: "proptest".to_owned(),
        ..live.about()
    };
    let (steps, trace, sentence) = live.save_shortened(&run, about, context, stem, id);
    PropertyResult { trace_steps: Some(steps), trace, sentence: Some(sentence), ..result }.judge(false)
}
