//! A check that uses proptest to generate and shrink runs.

use super::cases::{self, Case, FromCase};
use super::options::{self, Options, random_methods};
use super::sample::{Failure, Reporter, Sample, Start};
use super::shrinking::{Drawn, Trial, example};
use crate::check::builder::{check_methods, must_declare};
use crate::check::live::AnyLive;
use crate::check::{Check, Context};
use crate::judge::{ClaimKind, Effort, Ending, Identity, Judge, Outcome, Terms, decide, show_now};
use crate::simulate::{Choices, FAULTS, Random, Steering};
use crate::steps;
use crate::trace::export::SHRUNK;
use crate::trace::{CheckInfo, Form};
use crate::user_code::guard::quietly;
use proptest::strategy::{SBoxedStrategy, Strategy};
use quorate_spec::{Gap, Kind, Spec};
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
#[doc = include_str!("../../../snippets/seats.rs")]
///
#[doc = include_str!("../../../snippets/seats_model.rs")]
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
    terms: Terms,
    options: Options<M>,
    /// The model of every case, or an example of the family.
    model: M,
    family: AssertUnwindSafe<Option<Family<M>>>,
    cases: u32,
    seed: u64,
}

/// A strategy, and what is built from each of its values.
struct Family<M: Spec> {
    strategy: SBoxedStrategy<Case>,
    model: FromCase<M>,
    steering: Option<FromCase<Steering<M>>>,
}

impl<M: Spec> ProptestCheck<M> {
    /// Creates a proptest check of `model`, which belongs to `protocol` and is registered as `name`. By default
    /// it makes 200 runs of at most 100 steps. `form` defines the format of its traces.
    pub fn new(protocol: &str, name: &str, model: M, form: Form<M>) -> Self {
        let terms = Terms::new(Identity::of(protocol, "choices", name, &model));
        let options = Options::new(form, 100);
        ProptestCheck { terms, options, model, family: AssertUnwindSafe(None), cases: 200, seed: 0 }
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
        let strategy = cases::erased(strategy);
        let model: FromCase<M> = Box::new(move |case| build(cases::typed::<T>(case).clone()));

        let mut check = ProptestCheck::new(protocol, name, model(&example(&strategy)), form).kind("proptest");
        // The bounds of the example are not those of the other cases.
        check.terms.identity.bounds.clear();
        *check.family = Some(Family { strategy, model, steering: None });
        check
    }

    check_methods!();
    random_methods!();

    /// Like [`ProptestCheck::steering`], with a steering for each case, which `build` makes from the drawn value.
    ///
    /// # Panics
    /// Unless the check [draws](ProptestCheck::drawn) values of the type `T`.
    pub fn steering_by<T: 'static>(
        mut self,
        build: impl Fn(&T) -> Steering<M> + Send + Sync + 'static,
    ) -> Self {
        let family = self.family.as_mut().expect("expected a check that draws its cases: use `steering`");
        cases::typed::<T>(&example(&family.strategy));
        family.steering = Some(Box::new(move |case| build(cases::typed(case))));
        self
    }

    /// The number of runs. As many of the greatest length follow if the model has an `at_end` claim.
    pub fn cases(self, cases: u32) -> Self {
        ProptestCheck { cases, ..self }
    }

    /// The seed from which all runs are generated. The environment variable `QUORATE_SEED` replaces it, unless the
    /// check expects a violation. The start of `--seeds` always does, and the length of that range raises the number of runs.
    pub fn seed(self, seed: u64) -> Self {
        ProptestCheck { seed, ..self }
    }

    fn must_declare(&self, kind: &str) {
        if self.family.is_none() {
            must_declare(&self.model, kind);
        }
    }
}

impl<M> From<ProptestCheck<M>> for Check
where
    M: Spec + Send + Sync + 'static,
    M::State: Clone + Hash + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    fn from(ProptestCheck { mut terms, options, model, family, cases, seed }: ProptestCheck<M>) -> Check {
        terms.identity =
            terms.identity.bound("cases", cases).bound("steps", options.steps).bound("seed", seed);
        let live = options.live(model, options.steering.as_ref(), terms.identity.clone());
        let replays = live.replays();
        let family = family.0;
        let draws_models = family.is_some();

        let run = move |terms: Terms, context: &Context, stem: &str| {
            let expected = terms.listed.clone().filter(|_| terms.expects_violation());
            let steering_of = |case: &Case| {
                let own = family.as_ref().and_then(|family| family.steering.as_ref());
                own.map(|build| build(case)).or_else(|| options.steering.clone())
            };
            let run_case = |drawn: &Drawn<'_>| {
                let built =
                    family.as_ref().map(|family| (family.model)(drawn.case)).inspect(Spec::before_runs);
                let model = built.as_ref().unwrap_or(live.model());
                let steering = steering_of(drawn.case);

                let mut sample =
                    run(model, &options, steering.as_ref(), drawn, built.is_some(), expected.as_deref());
                match &built {
                    Some(built) => sample.add_remarks_of(built),
                    None => model.hooks().forget(),
                }
                sample
            };
            let live_of = |case: &Case, identity| {
                let model = (family.as_ref()?.model)(case);
                Some(options.live(model, steering_of(case).as_ref(), identity).untyped)
            };

            live.model().before_runs();
            let runs = Runs {
                live: &live.untyped,
                strategy: family.as_ref().map(|family| &family.strategy),
                run_case: &run_case,
                live_of: &live_of,
                add_remarks: &|sample| sample.add_remarks_of(live.model()),
                steps: options.steps,
                draws_rare: options.draws_rare(),
                rare: options.rare,
            };
            runs.outcome(cases, seed, terms, context, stem)
        };
        Check { draws_models, ..options::check(terms, replays, Box::new(run)) }
    }
}

/// Makes the run of one case, whose model may be its own. A violation of the claim `expected` goes before others.
fn run<M>(
    model: &M,
    options: &Options<M>,
    steering: Option<&Steering<M>>,
    &Drawn { list, mix_seed, must_end, .. }: &Drawn<'_>,
    is_own_model: bool,
    expected: Option<&str>,
) -> Sample
where
    M: Spec<State: Clone + Hash + Send + Sync + 'static, Action: Clone + Debug + Send + Sync + 'static>,
{
    // The sum of the choices can pick every initial state.
    let mut initial = steps::initial(model);
    let sum: usize = list.iter().map(|choice| usize::from(*choice)).sum();
    let index = sum.checked_rem(initial.len()).expect("the model has no initial state within its boundary");

    let chooser = options.chooser(model, steering, Random::new(0), mix_seed);
    let is_even = !is_own_model && options.draws_rare() && chooser.drawn.is_empty() && steering.is_none();
    let start = Start {
        init: initial.swap_remove(index).1,
        chooser,
        choices: if is_even { Choices::Even(list) } else { Choices::Weighted(list) },
        at_limit: must_end.then_some(Ending::Unfinished),
        seed: 0,
    };

    let mut sample = Sample::default();
    let mut judge = Judge::new(model, expected);
    sample.run(start, options, &mut judge, &|| false);
    sample.counts = judge.into_counts();
    sample
}

/// The runs of one check, without the types of its model.
struct Runs<'a> {
    live: &'a AnyLive,
    /// `None` if all cases have the same model.
    strategy: Option<&'a SBoxedStrategy<Case>>,
    run_case: &'a dyn Fn(&Drawn<'_>) -> Sample,
    /// The model of a case, if that has its own.
    live_of: &'a dyn Fn(&Case, Identity) -> Option<Arc<AnyLive>>,
    add_remarks: &'a dyn Fn(&mut Sample),
    steps: usize,
    draws_rare: bool,
    rare: Option<&'static [&'static str]>,
}

impl Runs<'_> {
    fn outcome(&self, cases: u32, seed: u64, mut terms: Terms, context: &Context, stem: &str) -> Outcome {
        let start = Instant::now();
        let seeds = context.seeds_for(&(seed..seed), terms.expects_violation());
        let cases = cases.max(u32::try_from(seeds.end.saturating_sub(seeds.start)).unwrap_or(u32::MAX));
        terms.identity = terms.identity.bound("cases", cases).bound("seed", seeds.start);

        let (mut sample, case) = self.try_all(cases, seeds.start, &terms, context);
        let effort = Effort::since(start, sample.counts.steps);
        let mut outcome = match sample.failures.pop() {
            Some(failure) => {
                let case = case.filter(|_| self.strategy.is_some());
                let words = case.as_ref().map(|case| format!("the shrunk case is {case:?}"));
                // Under the check's own name, the trace would be replayed on the model of another case.
                let own =
                    case.filter(|_| failure.run.is_some()).zip(words.as_ref()).and_then(|(case, words)| {
                        let scope = format!("{} {SHRUNK}", terms.identity.scope);
                        (self.live_of)(&case, terms.identity.clone().scope(scope.trim(), words))
                    });

                let live = own.as_deref().unwrap_or(self.live);
                let about = CheckInfo { engine: "proptest".to_owned(), ..live.about() };
                let reporter = Reporter { terms: &terms, live, about, context, stem };
                let mut outcome = reporter.outcome(failure, &sample.counts, effort);
                outcome.case.extend(words);
                outcome
            }
            None => {
                if self.strategy.is_none() {
                    (self.add_remarks)(&mut sample);
                }
                let mut evidence = sample.evidence(self.steps, None);
                evidence.effort = effort;
                for kind in self.rare.unwrap_or_default().iter().filter(|kind| !FAULTS.contains(kind)) {
                    if evidence.remarks.demands.iter().all(|demand| demand.gap != Gap::Untaken(Kind(kind))) {
                        evidence
                            .remarks
                            .failures
                            .push(format!("`rare` names {kind}, but no case has that kind of action"));
                    }
                }
                decide(&terms, evidence)
            }
        };

        if !outcome.is_pass() {
            outcome.reproduce = Some(format!("QUORATE_SEED={}", seeds.start));
        }
        outcome
    }

    /// Tries all cases. Returns the shrunk one, if one fails.
    fn try_all(&self, cases: u32, seed: u64, terms: &Terms, context: &Context) -> (Sample, Option<Case>) {
        let run = |drawn: &Drawn<'_>| {
            quietly(|| (self.run_case)(drawn)).unwrap_or_else(|message| {
                let mut sample = Sample::default();
                sample.failures.push(Failure::before_any_run(message));
                sample
            })
        };
        // Shrinking can take a minute.
        let on_failure = |failure: &Failure| {
            if !terms.expects_violation() {
                let words = failure.words(terms.identity.runs_code);
                show_now(&format!(
                    "{}: {words} with QUORATE_SEED={seed}; shrinking the run",
                    terms.identity.full_name()
                ));
            }
        };
        let trial = Trial {
            strategy: &self.strategy.map_or_else(cases::nothing, Clone::clone),
            cases,
            steps: self.steps,
            seed,
            run: &run,
            is_expected: &|id| terms.must_break(id),
            on_failure: &on_failure,
            is_interrupted: &|| context.is_interrupted(),
        };

        let mut sample = Sample::default();
        let mut case = trial.try_cases(self.draws_rare, false, &mut sample);

        // A short list cuts its run even if the model always ends, so lists of the greatest length follow. They draw no
        // rare kinds, which might put off the steps that end a run.
        let mut about_ends = sample.counts.claims.iter().filter(|(claim, _)| claim.kind == ClaimKind::AtEnd);
        if case.is_none() && about_ends.any(|(claim, _)| terms.waivers.reason(&claim.id).is_none()) {
            case = trial.try_cases(false, true, &mut sample);
        }
        (sample, case)
    }
}
