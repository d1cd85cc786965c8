//! A check that makes seeded random runs, for scopes that are too large to search. A run that violates a claim
//! is shortened, and saved as a replayable trace that records its seed.
//!
//! The seed of a violation is printed at once, before the run is shortened. A run whose seed has drawn rare kinds of
//! step need not end, since it may only have put off the steps that end it.

use super::options::{self, Options, random_methods};
use super::sample::{Failure, Reporter, Sample, Start};
use super::spread::spread;
use crate::check::builder::{check_methods, must_declare};
use crate::check::live::AnyLive;
use crate::check::{Check, Context};
use crate::engine::{Limits, full, resident_bytes};
use crate::judge::{Effort, Ending, Identity, Judge, Outcome, Terms, decide, show_now};
use crate::simulate::{Choices, Random, SeededRuns};
use crate::steps;
use crate::trace::{CheckInfo, Form, NO_PANIC};
use crate::user_code::guard::caught;
use crate::verdict::Limit;
use quorate_spec::Spec;
use quorate_spec::words::plural;
use std::cell::RefCell;
use std::fmt::Debug;
use std::hash::Hash;
use std::ops::Range;
use std::sync::Once;
use std::time::Instant;

/// The default limit on memory growth during one check's random runs; [`Context::limits`] overrides it. No check
/// should need this much, because caches are cleared after each run.
const MAX_BYTES: u64 = 4 << 30;

/// Random runs of a model.
///
/// ```
/// use quorate::prelude::*;
///
#[doc = include_str!("../../../snippets/count.rs")]
///
/// let runs = || Sampling::new("counting", "count", Count, Form::serde());
/// quorate::test::check(runs().scope("short", "six steps").seeds(0..50).steps(6));
/// quorate::test::check(runs().violated("small"));
/// ```
///
/// Every claim is evaluated, and the result is listed under one of them ([`Sampling::property`]). An unexpected
/// violation is listed under the violated claim instead. The runs must trigger every claim and take every kind of
/// action. If there is an `at_end` claim, they must also end within the step limit. A liveness claim is judged where a
/// run ends, unless a bound has disabled a fair step there. With a planted defect, some run must violate the listed
/// claim, and the check stops there.
#[must_use = "a check runs only in a registry, or in `quorate::test::check`"]
pub struct Sampling<M: Spec> {
    terms: Terms,
    options: Options<M>,
    model: M,
    seeds: Range<u64>,
}

impl<M: Spec> Sampling<M> {
    /// Creates a random-run check of `model`, which belongs to `protocol` and is registered as `name`. By
    /// default it makes 200 runs of 200 steps. `form` defines the format of its traces.
    pub fn new(protocol: &str, name: &str, model: M, form: Form<M>) -> Self {
        let terms = Terms::new(Identity::of(protocol, "random", name, &model));
        Sampling { terms, options: Options::new(form, 200), model, seeds: 0..200 }
    }

    check_methods!();
    random_methods!();

    /// The seeds, one for each run. [`Context::seeds`] may replace them. The environment variable `QUORATE_SEED`
    /// replaces their start, unless the check expects a violation.
    pub fn seeds(self, seeds: Range<u64>) -> Self {
        Sampling { seeds, ..self }
    }

    /// Sets both the seeds and the number of steps.
    pub fn plan(self, plan: SeededRuns) -> Self {
        self.seeds(plan.seeds).steps(plan.steps)
    }

    fn must_declare(&self, kind: &str) {
        must_declare(&self.model, kind);
    }
}

impl<M> From<Sampling<M>> for Check
where
    M: Spec + Send + Sync + 'static,
    M::State: Clone + Hash + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    fn from(Sampling { mut terms, options, model, seeds }: Sampling<M>) -> Check {
        terms.identity = terms.identity.bound("seeds", format!("{seeds:?}")).bound("steps", options.steps);
        let live = options.live(model, options.steering.as_ref(), terms.identity.clone());
        let replays = live.replays();

        let run = move |terms: Terms, context: &Context, stem: &str| {
            let model = live.model();
            model.before_runs();
            let runs = Runs {
                live: &live.untyped,
                sample: &|seeds, terms, watch| sample(model, &options, seeds, terms, watch),
                add_remarks: &|sample| sample.add_remarks_of(model),
                steps: options.steps,
                rare: options.rare.filter(|_| options.pick.is_none()),
            };
            runs.outcome(&seeds, terms, context, stem)
        };
        options::check(terms, replays, Box::new(run))
    }
}

/// Looks on while the runs are made.
struct Watch<'a> {
    /// Gives a reason to end all runs, if there is one.
    stop: &'a (dyn Fn() -> Option<Limit> + Sync),
    on_failure: &'a (dyn Fn(&Failure) + Sync),
}

/// Makes the run of each seed, up to the one that [ends the check](is_over).
fn sample<M>(model: &M, options: &Options<M>, seeds: Range<u64>, terms: &Terms, watch: &Watch<'_>) -> Sample
where
    M: Spec<State: Clone + Hash + Send + Sync + 'static, Action: Clone + Debug + Send + Sync + 'static>,
{
    let mut sample = Sample::default();
    let begin = || {
        let initial = steps::initial(model);
        assert!(!initial.is_empty(), "the model has no initial state within its boundary, so it has no runs");
        (Judge::new(model, terms.listed.as_deref()), initial)
    };
    let (mut judge, initial) = match caught(begin) {
        Ok(begun) => begun,
        Err(message) => {
            sample.failures.push(Failure::before_any_run(message));
            return sample;
        }
    };

    let cut = RefCell::new(None);
    let must_stop = || {
        let mut cut = cut.borrow_mut();
        *cut = cut.take().or_else(watch.stop);
        cut.is_some()
    };
    for seed in seeds {
        if is_over(&sample, terms) || must_stop() {
            break;
        }

        let mut random = Random::new(seed);
        let init = initial[random.below(initial.len())].1.clone();
        let mix_seed = options.draws_rare().then_some(seed);
        let chooser = options.chooser(model, options.steering.as_ref(), random, mix_seed);
        let at_limit = Some(if chooser.drawn.is_empty() { Ending::Unfinished } else { Ending::Short });
        let start = Start { init, chooser, choices: Choices::Seeded(options.steps), at_limit, seed };
        sample.run(start, options, &mut judge, &must_stop);
        sample.failures.iter().for_each(watch.on_failure);

        // What the model has cached in one run is useless for the next, and would fill the memory.
        model.hooks().forget();
    }

    sample.counts = judge.into_counts();
    sample.cut = cut.into_inner();
    sample
}

/// Whether no further run is made: after a limit, a panic or the expected violation.
fn is_over(sample: &Sample, terms: &Terms) -> bool {
    sample.cut.is_some()
        || sample.failures.iter().any(|it| it.claim == NO_PANIC || terms.must_break(it.claim))
}

/// The runs of one check, without the types of its model.
struct Runs<'a> {
    live: &'a AnyLive,
    sample: &'a (dyn Fn(Range<u64>, &Terms, &Watch<'_>) -> Sample + Sync),
    add_remarks: &'a dyn Fn(&mut Sample),
    steps: usize,
    /// The rare kinds, if the user has listed them and they apply.
    rare: Option<&'static [&'static str]>,
}

impl Runs<'_> {
    fn outcome(&self, own_seeds: &Range<u64>, mut terms: Terms, context: &Context, stem: &str) -> Outcome {
        let start = Instant::now();
        let seeds = context.seeds_for(own_seeds, terms.expects_violation());
        terms.identity = terms.identity.bound("seeds", format!("{seeds:?}"));
        terms.has_chosen_seeds = context.seeds.is_some();

        let (mut sample, cpu_seconds) = self.sample_all(seeds.clone(), &terms, context, stem);
        let mut effort = Effort::since(start, sample.counts.steps);
        effort.cpu_seconds = cpu_seconds.unwrap_or(effort.wall_seconds);

        let Some(failure) = sample.take_failure(terms.listed.as_deref()) else {
            (self.add_remarks)(&mut sample);
            let mut evidence = sample.evidence(self.steps, self.rare);
            evidence.effort = effort;

            let mut outcome = decide(&terms, evidence);
            if !outcome.is_pass() && crate::check::seed::requested() == Some(seeds.start) {
                outcome.reproduce = Some(format!("QUORATE_SEED={}", seeds.start));
            }
            return outcome;
        };

        let found = failure.seed.zip(failure.run.as_ref().map(|run| run.len()));
        let about = CheckInfo {
            engine: "random runs".to_owned(),
            seed: failure.seed.map(|seed| seed.to_string()),
            ..self.live.about()
        };
        let reporter = Reporter { terms: &terms, live: self.live, about, context, stem };
        let mut outcome = reporter.outcome(failure, &sample.counts, effort);
        if let Some((seed, steps)) = found {
            outcome.case.push(format!("seed {seed}, shortened from {}", plural(steps, "step")));
            outcome.reproduce = Some(context.how_to_reproduce(&terms.identity, seed));
        }
        outcome
    }

    /// Makes the runs on the threads of `context`. Also returns their CPU seconds, if the system reports them.
    fn sample_all(
        &self,
        seeds: Range<u64>,
        terms: &Terms,
        context: &Context,
        stem: &str,
    ) -> (Sample, Option<f64>) {
        let held = resident_bytes().unwrap_or(0);
        let limits = context.limits.or(Limits { bytes: Some(MAX_BYTES), ..Limits::default() });
        let stop = || context.is_interrupted().then_some(Limit::Interrupted).or_else(|| full(&limits, held));

        // The other seeds and the shortening may take minutes.
        let first = Once::new();
        let on_failure = |failure: &Failure| {
            if let Some(seed) = failure.seed
                && (failure.panic.is_some() || !terms.expects_violation())
            {
                first.call_once(|| {
                    let words = failure.words(terms.identity.runs_code);
                    show_now(&format!(
                        "{}: seed {seed}: {words}; a shortened run follows",
                        stem.trim_end_matches('-')
                    ));
                });
            }
        };
        let sample = self.sample;
        let block = |seeds| sample(seeds, terms, &Watch { stop: &stop, on_failure: &on_failure });
        spread(seeds, context, &block, &|sample| is_over(sample, terms))
    }
}
