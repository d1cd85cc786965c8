//! A check that uses proptest to generate and shrink runs.

use super::check::{Check, Outcome, Property};
use super::context::Context;
use super::identity::Identity;
use super::live::Live;
use super::naming::{must_declare, naming_methods};
use super::obligations::Obligations;
use super::result::{Conclusion, Expect, Judgement, PropertyResult};
use crate::caveats;
use crate::faults::FAULTS;
use crate::guard::quietly;
use crate::lockstep::{Choices, Failure, Family, Passed, Trial, example};
use crate::trace::export::SHRUNK;
use crate::trace::{CheckInfo, Form};
use proptest::strategy::Strategy;
use quorate_spec::{Spec, Tier};
use std::fmt::Debug;
use std::hash::Hash;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Instant;

/// A check in which proptest chooses the steps of each run. A run that breaks a claim is shrunk, and saved as a
/// trace.
///
/// ```
/// use quorate::prelude::*;
/// use quorate::proptest::collection::vec;
///
#[doc = include_str!("../../snippets/seats.rs")]
///
#[doc = include_str!("../../snippets/seats_model.rs")]
///
/// let world = |(capacity, requests): (u32, Vec<u32>)| {
///     World::of::<BoxOffice>(1).config(capacity).requests(requests).crashes(3).following(Seats { capacity })
/// };
/// let cases = (1..50_u32, vec(1..9_u32, 1..20));
/// quorate::test::check(ProptestCheck::drawn("seats", "server", cases, world, Form::debug()));
/// ```
///
/// Every claim is evaluated, and the result is listed under one of them
/// ([`ProptestCheck::property`]). With a planted defect, some run must break the listed claim. As in
/// [`Sampling`](super::Sampling), the runs must trigger every claim and take every kind of action, and a liveness claim is
/// judged where a run ends.
///
/// A failure is printed at once, with its seed. Shrinking then takes about 50,000 steps at most to simplify the case, and
/// 200,000 to remove steps from its run. The shrunk run violates the same claim.
#[must_use = "a check runs only in a registry, or in `quorate::test::check`"]
pub struct ProptestCheck<M: Spec> {
    identity: Identity,
    tier: Tier,
    model: M,
    family: AssertUnwindSafe<Option<Family<M>>>,
    rare: Option<&'static [&'static str]>,
    exercised: Option<&'static [&'static str]>,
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
            family: AssertUnwindSafe(None),
            rare: None,
            exercised: None,
            form,
            choices,
            property: None,
            expect: None,
            untested: &[],
        }
    }

    /// Like [`ProptestCheck::new`], with a model for each case, which `build` makes from a value of `strategy`. The value
    /// can hold the requests and the configuration, and shrinks with the run.
    ///
    /// Claims and kinds of action count over all cases together. The faults of each case are [rare](ProptestCheck::rare).
    /// The trace of a failure opens in the explorer, but cannot be continued there, because its model is not registered.
    ///
    /// # Panics
    /// If the strategy cannot draw a value.
    pub fn drawn<T: Clone + Debug + 'static>(
        protocol: &str,
        name: &str,
        strategy: impl Strategy<Value = T> + Send + Sync + 'static,
        build: impl Fn(T) -> M + Send + Sync + 'static,
        form: Form<M>,
    ) -> Self {
        let family = Family::new(strategy, build);
        let mut check = ProptestCheck::new(protocol, name, example(&family), form).kind("proptest");
        // The bounds of the example are not those of the other cases.
        check.identity.bounds.clear();
        *check.family = Some(family);
        check
    }

    naming_methods!();

    /// Chooses steps of these kinds rarely, so that their budgets last for the whole run. List the faults, and also `timer`
    /// or `request` if those would crowd out the messages. Without this setting, each case draws which kinds are rare in its run.
    ///
    /// # Panics
    /// If a name is neither one of the model's kinds nor one of a world's faults. With drawn models, the check fails
    /// instead, if no case has that kind.
    pub fn rare(mut self, kinds: &'static [&'static str]) -> Self {
        if self.family.is_none() {
            for kind in kinds.iter().filter(|kind| !FAULTS.contains(kind)) {
                must_declare(&self.model, kind);
            }
        }
        self.rare = Some(kinds);
        self
    }

    /// Requires the runs to take only these kinds of action. The result names the others that they did not take. By
    /// default they must take every kind.
    pub fn exercised(mut self, kinds: &'static [&'static str]) -> Self {
        self.exercised = Some(kinds);
        self
    }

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

    /// The seed from which all runs are generated. The environment variable `QUORATE_SEED` replaces it, unless the
    /// check expects a violation. The start of `--seeds` always does, and the length of that range raises the number of runs.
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
    /// a reason. Runs need not end if every `at_end` claim is exempt. The check fails if no case has a listed claim.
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
        let ProptestCheck { identity, tier, model, family, form, choices, property, expect, .. } = check;
        let ProptestCheck { rare, exercised, untested, .. } = check;
        let draws_models = family.is_some();
        let identity = identity
            .bound("cases", choices.cases)
            .bound("steps", choices.longest)
            .bound("seed", choices.seed);
        let live = Live::new(Arc::new(model), form, identity.clone());
        // A panic of the model is ignored here; it occurs again when the check runs, and is reported there.
        let claims = quietly(|| live.claims()).unwrap_or_default();
        let expect = expect.unwrap_or(Expect::of(&identity));
        let listed = Property::representative(&claims, property, expect);
        let (properties, replays) = (vec![listed.clone()], live.replays());
        let is_tested = move |id: &str| untested.iter().all(|(waived, _)| *waived != id);
        let mut covered = listed.covered(&claims);
        covered.retain(|property| is_tested(&property.id));
        let others = covered.clone();
        let run = move |context: &Context, stem: &str| {
            let listed = listed.or_selected(&others, context);
            let start = Instant::now();
            let choices = with_seeds(choices, context, expect);
            let mut result = PropertyResult::new(live.identity(), &listed.id, &listed.text, listed.expect);
            result.bounds.insert("seed".to_owned(), choices.seed.into());
            result.bounds.insert("cases".to_owned(), choices.cases.into());

            let model = live.model();
            let on_failure = &|reason: &str| announce(live.identity(), listed.expect, reason, choices.seed);
            let family = family.as_ref();
            let is_interrupted = &|| context.is_interrupted();
            let trial = Trial {
                model,
                family,
                choices,
                rare,
                draws_rare: rare.is_none(),
                exercised,
                exempt: &Vec::from_iter(untested.iter().map(|(id, _)| *id)),
                expected: (listed.expect != Expect::Holds).then_some(&listed.id),
                on_failure,
                is_interrupted,
            };
            let tried = trial.run(&[&listed.id], &is_tested);
            result.wall_seconds = start.elapsed().as_secs_f64();
            result.cpu_seconds = result.wall_seconds;
            let mut lines = Vec::new();
            let result = match tried {
                Ok(_) | Err(Failure { broken: None, panic: None, .. }) if is_interrupted() => {
                    result.interrupted()
                }
                Ok(Passed { steps, faults, triggers, claims, actions, lines: remarks }) => {
                    Obligations { claims, actions }.record(&remarks, &mut result);
                    lines.extend(remarks);
                    let counts = Vec::from_iter(triggers.iter().map(|(id, count)| format!("{id} ×{count}")));
                    lines.push(format!("triggered: {}", counts.join(", ")));
                    let own = triggers.into_iter().find(|(id, _)| *id == listed.id);
                    let triggers = own.map_or(0, |(_, count)| count);
                    let conclusion = Conclusion::Sampled { seeds: choices.cases.into(), steps, faults };
                    PropertyResult { conclusion, triggers, transitions: steps, ..result }.judge(false)
                }
                Err(failure) => match (family, failure.drawn.clone()) {
                    (Some(family), Some(value)) if failure.broken.is_some() => {
                        let case = format!("the shrunk case is {value:?}");
                        let own = Identity { bounds: result.bounds.clone(), ..live.identity().clone() };
                        // Under the check's own name, the trace would be replayed on the model of another case.
                        let own = own.scope(format!("{} {SHRUNK}", live.identity().scope).trim(), &case);
                        let shrunk = Live::new(Arc::new(family.build(&value)), form, own);

                        let mut result = failed(&shrunk, failure, result, context, stem);
                        result
                            .sentence
                            .get_or_insert_default()
                            .push_str(&format!("\n{case} (seed {})", choices.seed));
                        result
                    }
                    _ => failed(&live, failure, result, context, stem),
                },
            };
            let purpose = if matches!(result.judgement, Judgement::Unmet(_)) { "reproduce: " } else { "" };
            lines.push(format!("{purpose}QUORATE_SEED={}", choices.seed));
            lines.extend(untested.iter().map(|(id, why)| format!("{id} need not be triggered: {why}")));
            Outcome { results: vec![result], lines, ..Outcome::default() }
        };
        let check = Check::custom(identity, properties, run).replays_in(replays).sampled();
        Check { tier, covered, draws_models, ..check }
    }
}

/// Prints an unexpected failure at once, because shrinking it can take a minute.
fn announce(identity: &Identity, expect: Expect, reason: &str, seed: u64) {
    if expect == Expect::Holds {
        let name = identity.full_name();
        caveats::show_now(&format!("{name}: {reason} with QUORATE_SEED={seed}; shrinking the run"));
    }
}

/// Applies `--seeds`, or else `QUORATE_SEED`. Another seed may miss a defect that the check must find.
fn with_seeds(choices: Choices, context: &Context, expect: Expect) -> Choices {
    if let Some(seeds) = &context.seeds {
        let count = u32::try_from(seeds.end.saturating_sub(seeds.start)).unwrap_or(u32::MAX);
        return Choices { seed: seeds.start, cases: choices.cases.max(count), ..choices };
    }

    let requested = crate::seed::requested().filter(|_| expect == Expect::Holds);
    Choices { seed: requested.unwrap_or(choices.seed), ..choices }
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
    if failure.panic.is_some() && failure.broken.is_some() {
        // No check expects a panic, whatever it expects of its own property.
        let no_panic = PropertyResult::no_panic(live.identity());
        result.property = no_panic.property;
        result.text = no_panic.text;
        result.expect = Expect::Holds;
    }

    let is_reported = |id: &str| result.expect == Expect::Holds || id == result.property;
    let Some(&(id, ref run)) = failure.broken.as_ref().filter(|(id, _)| is_reported(id)) else {
        result.sentence = failure.steps(live.model()).strip_prefix('\n').map(str::to_owned);
        result.conclusion = Conclusion::Unreached;
        result.judgement = Judgement::Unmet(failure.text);
        return result;
    };
    if let Some(claim) = live.claims().into_iter().find(|claim| claim.id == id && id != result.property) {
        (result.property, result.text) = (claim.id, claim.text);
    }
    result.conclusion = Conclusion::Violated;
    result.transitions = run.len() as u64;
    result.triggers = 1;
    let mut about = CheckInfo {
        property: id.to_owned(),
        panic: failure.panic,
        expect: result.expect.word().to_owned(),
        unmet: result.unmet(false),
        engine: "proptest".to_owned(),
        ..live.about()
    };
    // The seed and the number of cases may not be the registered ones.
    about.config.extend(result.bounds.clone());
    let (steps, trace, sentence) = live.save_shortened(run, about, context, stem, id);
    PropertyResult { trace_steps: Some(steps), trace, sentence: Some(sentence), ..result }.judge(false)
}
