//! What some random runs have found, and how that becomes an outcome.

use super::options::Options;
use crate::check::Context;
use crate::check::live::{AnyLive, Untyped};
use crate::judge::{Counts, Effort, Ending, Evidence, Extent, Judge, Method, Outcome, Terms, Tested, decide};
use crate::simulate::{Choices, Chooser, walk};
use crate::trace::{CheckInfo, NO_PANIC};
use crate::user_code::guard::{caught, culprit, quietly};
use crate::verdict::{Limit, Run};
use crate::world::optional_kinds;
use quorate_spec::words::plural;
use quorate_spec::{Demand, Gap, Kind, Need, Remarks, Spec};
use std::fmt::Debug;
use std::hash::Hash;

#[derive(Default)]
pub(super) struct Sample {
    pub(super) counts: Counts,
    pub(super) remarks: Remarks,
    /// For each claim that is violated, the first run that does so.
    pub(super) failures: Vec<Failure>,
    /// What has ended the runs before the last one.
    pub(super) cut: Option<Limit>,
    /// The sum, over all runs, of the number of steps up to the run's last request.
    until_last_request: u64,
}

/// A run that violates a claim. A panic violates [`NO_PANIC`].
pub(super) struct Failure {
    pub(super) claim: &'static str,
    pub(super) panic: Option<String>,
    /// `None` if the model could not be built or started.
    pub(super) run: Option<Run<Untyped>>,
    pub(super) seed: Option<u64>,
}

impl Failure {
    pub(super) fn before_any_run(panic: String) -> Failure {
        Failure { claim: NO_PANIC, panic: Some(panic), run: None, seed: None }
    }

    /// What has gone wrong, in a few words.
    pub(super) fn words(&self, runs_code: bool) -> String {
        match &self.panic {
            Some(message) if crate::verdict::error_in(message).is_some() => "an error".to_owned(),
            Some(message) => format!("{} panics: {message}", culprit(runs_code)),
            None => format!("{} is violated", self.claim),
        }
    }
}

/// One run that is about to be made.
pub(super) struct Start<'a, M: Spec> {
    pub(super) init: M::State,
    pub(super) chooser: Chooser<'a, M>,
    pub(super) choices: Choices<'a>,
    /// How the run counts if it reaches its step limit.
    pub(super) at_limit: Option<Ending>,
    pub(super) seed: u64,
}

impl Sample {
    /// Makes one run. Returns the number of its steps.
    pub(super) fn run<M>(
        &mut self,
        Start { init, mut chooser, choices, at_limit, seed }: Start<'_, M>,
        options: &Options<M>,
        judge: &mut Judge<'_, M>,
        must_stop: &dyn Fn() -> bool,
    ) -> usize
    where
        M: Spec<State: Clone + Hash + Send + Sync + 'static, Action: Clone + Debug + Send + Sync + 'static>,
    {
        let model = chooser.model;
        let mut run = Run { init, steps: Vec::new() };
        let walked = caught(|| {
            let ending = walk(&mut run, &mut chooser, choices, judge, must_stop);
            let last = run.steps.iter().rposition(|(action, _)| model.kind(action) == Kind("request"));
            self.until_last_request += last.map_or(0, |index| index as u64 + 1);
            if let Some(tally) = options.tally {
                self.count_events(tally(model, run.last()));
            }
            ending.map_err(|claim| claim.id())
        });

        let (claim, panic) = match walked {
            Ok(Ok(ending)) => {
                judge.finish(if ending == Some(Ending::Unfinished) { at_limit } else { ending });
                return run.len();
            }
            Ok(Err(claim)) => (claim, None),
            Err(message) => (NO_PANIC, Some(message)),
        };
        judge.finish(None);
        if !self.violates(claim) {
            let erased = quietly(|| Untyped::run(&run)).ok();
            self.failures.push(Failure { claim, panic, run: erased, seed: Some(seed) });
        }
        run.len()
    }

    fn count_events(&mut self, events: Vec<(&'static str, u64)>) {
        let mut counted = Remarks::default();
        for (event, count) in events {
            counted.demand(Gap::Uncounted(event), count);
        }
        self.remarks.merge(counted);
    }

    pub(super) fn violates(&self, claim: &str) -> bool {
        self.failures.iter().any(|failure| failure.claim == claim)
    }

    /// Adds the results of later runs.
    pub(super) fn add(&mut self, later: Sample) {
        self.counts.add(later.counts);
        self.remarks.merge(later.remarks);
        for failure in later.failures {
            if !self.violates(failure.claim) {
                self.failures.push(failure);
            }
        }
        self.cut = later.cut;
        self.until_last_request += later.until_last_request;
    }

    /// Adds what `model`, on which all these runs were made, says about them. They must take each of its kinds of step.
    pub(super) fn add_remarks_of<M: Spec>(&mut self, model: &M) {
        let remarks = caught(|| {
            let mut remarks = model.after_runs();
            remarks.bounds.extend(crate::user_code::stated::replaced(model));
            demand_kinds(&model.kinds(), optional_kinds(model), &self.counts, &mut remarks);
            remarks
        });
        self.remarks.merge(remarks.unwrap_or_else(|message| Remarks {
            failures: vec![format!("`after_runs` panicked: {message}")],
            ..Remarks::default()
        }));
    }

    /// The failure to report: a panic, or else one of the claim `listed`, or else that of the first claim.
    pub(super) fn take_failure(&mut self, listed: Option<&str>) -> Option<Failure> {
        let claims = self.counts.claims.iter().map(|(claim, _)| claim.id.as_str());
        let mut ids = [NO_PANIC].into_iter().chain(listed).chain(claims);
        let index = ids.find_map(|id| self.failures.iter().position(|failure| failure.claim == id))?;
        Some(self.failures.swap_remove(index))
    }

    /// The evidence of these runs, if none has failed. `rare` are the kinds that the user has made rare.
    pub(super) fn evidence(self, steps: usize, rare: Option<&[&str]>) -> Evidence {
        let advice = rare.map_or_default(|rare| self.advice(rare));
        let mut evidence = self.counts.evidence(Method::Random, steps);
        evidence.remarks.merge(self.remarks);
        evidence.remarks.advice.extend(advice);

        let counted = evidence.remarks.demands.iter().filter_map(|demand| match demand.gap {
            Gap::Unperformed(_) | Gap::Uncounted(_) => {
                Some(format!("{} {}", demand.gap.name(), demand.count))
            }
            _ => None,
        });
        let counted = Vec::from_iter(counted);
        if !counted.is_empty() {
            evidence.remarks.statistics.push(format!("performed: {}", counted.join(", ")));
        }

        if let Some(limit) = self.cut {
            evidence
                .remarks
                .advice
                .push(format!("the check was cut after {}", plural(self.counts.runs, "run")));
            evidence.extent = Extent::cut(limit);
        }
        evidence
    }

    /// Advice for the case that runs use up a budget before the protocol makes progress.
    fn advice(&self, rare: &[&str]) -> Vec<String> {
        let counts = &self.counts;
        let are_timers_early = (1..counts.taken(Kind("timer"))).contains(&counts.taken(Kind("deliver")));
        let are_requests_early = (1..counts.steps / 3 * 2).contains(&self.until_last_request);
        let signs = [
            (are_timers_early, "timer", "more timers fired than messages arrived"),
            (are_requests_early, "request", "on average no request came in the last third of a run"),
        ];

        let signs = signs.iter().filter(|(is_early, kind, _)| *is_early && !rare.contains(kind));
        signs.map(|(_, kind, sign)| format!("{sign}: add {kind:?} to `.rare` to make them rare")).collect()
    }
}

fn demand_kinds(kinds: &[Kind], optional: &[Kind], counts: &Counts, remarks: &mut Remarks) {
    for kind in kinds {
        let need = if optional.contains(kind) { Need::Optional } else { Need::Required };
        remarks.demands.push(Demand { gap: Gap::Untaken(*kind), count: counts.taken(*kind), need });
    }
}

/// Reports a failing run, and writes its trace.
pub(super) struct Reporter<'a> {
    pub(super) terms: &'a Terms,
    /// The model of that run.
    pub(super) live: &'a AnyLive,
    pub(super) about: CheckInfo,
    pub(super) context: &'a Context,
    pub(super) stem: &'a str,
}

impl Reporter<'_> {
    pub(super) fn outcome(self, failure: Failure, counts: &Counts, effort: Effort) -> Outcome {
        let Failure { claim, panic, run, .. } = failure;
        let tested = match counts.claim(claim).filter(|_| panic.is_none()) {
            Some(tested) => tested.clone(),
            None => Tested { sentence: panic.clone(), ..Tested::no_panic(self.terms.identity.runs_code) },
        };
        let evidence = Evidence::of_violation(Method::Random, tested, run.as_ref().map(Run::len));
        let mut outcome = decide(self.terms, Evidence { effort, ..evidence });

        let Some(mut run) = run else { return outcome };
        if panic.is_some() {
            self.end_before_panic(&mut run);
        }
        let mut about = CheckInfo { property: claim.to_owned(), panic, ..self.about };
        // The seeds and the number of cases may not be the registered ones.
        about.config.extend(self.terms.identity.bounds.clone());

        let file = self.context.trace_file(self.stem, claim);
        outcome.attach(claim, about, |about| self.live.save_shortened(&run, about, self.context, file));
        outcome
    }

    /// Drops the last step if that has caused the panic, either in a step claim or while its state was hashed.
    fn end_before_panic(&self, run: &mut Run<Untyped>) {
        let panics = |run: &Run<Untyped>| quietly(|| self.live.panics_at_end(run)).ok().flatten().is_some();
        if !panics(run)
            && let Some(last) = run.steps.pop()
            && !panics(run)
        {
            run.steps.push(last);
        }
    }
}
