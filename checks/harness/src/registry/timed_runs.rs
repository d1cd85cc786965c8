//! A check that makes one timed run for each seed.

use super::any_live::write;
use super::check::{Check, Outcome, Property};
use super::context::Context;
use super::identity::Identity;
use super::naming::naming_methods;
use super::result::{Conclusion, Expect, Judgement, PropertyResult};
use crate::engine::{full, resident_bytes};
use crate::verdict::INTERRUPTED;
use crate::world::timed::{Failure, Incident, Plan, Report, TRACE_KIND, Timed};
use crate::world::{Checkable, Event, Ghost, Scope, World};
use quorate_spec::{Spec, Tier};
use std::ops::Range;
use std::time::Instant;

/// [Timed runs](crate::world::timed) as a registered check.
///
/// ```
/// use quorate::prelude::*;
/// use quorate::registry::TimedRuns;
/// use quorate::world::timed::{Deadline, Plan, Timed};
/// use std::time::Duration;
///
#[doc = include_str!("../../snippets/tickets.rs")]
///
/// const SECOND: Duration = Duration::from_secs(1);
/// let prompt = Deadline::<Tickets, Issued>::new("prompt", "a ticket is issued within 1 s", SECOND, |at| {
///     if at.world.ghost().0.is_empty() { Err("there is no ticket".to_owned()) } else { Ok(()) }
/// });
/// let timed = Timed::new(World::of::<Tickets>(1).ghost::<Issued>()).deadline(prompt);
///
/// quorate::test::check(TimedRuns::new("tickets", "server", timed, |seed| {
///     let mut plan = Plan::new(seed, 5 * SECOND);
///     plan.request(SECOND / 2, NodeId(0), Take);
///     plan
/// }));
/// ```
///
/// Each claim and deadline has a result. The check stops at its first violation, shortens that plan, and saves its trace.
/// A plan determines its run, so the explorer offers no other steps.
#[must_use = "a check runs only in a registry, or in `quorate::test::check`"]
pub struct TimedRuns<M: Checkable, G: Ghost<M> = (), S = Scope<M, G>> {
    identity: Identity,
    tier: Tier,
    timed: Timed<M, G, S>,
    plan: Box<dyn Fn(u64) -> Plan<M> + Send + Sync>,
    seeds: Range<u64>,
    violated: Option<&'static str>,
}

impl<M: Checkable, G: Ghost<M>, S: Spec<State = World<M, G>, Action = Event<M>>> TimedRuns<M, G, S> {
    /// Creates a check that belongs to `protocol` and is registered as `name`. `plan` draws the plan of a seed. By
    /// default there are 20 runs.
    pub fn new(
        protocol: &str,
        name: &str,
        timed: Timed<M, G, S>,
        plan: impl Fn(u64) -> Plan<M> + Send + Sync + 'static,
    ) -> Self {
        let identity = Identity { runs_code: true, ..Identity::new(protocol, TRACE_KIND, name) };
        TimedRuns { identity, tier: Tier::Quick, timed, plan: Box::new(plan), seeds: 0..20, violated: None }
    }

    naming_methods!();

    /// The seeds, one for each run. [`Context::seeds`] may replace them. The environment variable `QUORATE_SEED`
    /// replaces their start, unless the check expects a violation.
    pub fn seeds(self, seeds: Range<u64>) -> Self {
        TimedRuns { seeds, ..self }
    }

    /// Expects the first violation to be one of this claim or deadline. With a planted defect, the default is the first.
    ///
    /// # Panics
    /// If the runs evaluate no such claim.
    pub fn violated(self, id: &'static str) -> Self {
        let known: Vec<&str> = self.timed.claims().iter().map(|claim| claim.id).collect();
        assert!(known.contains(&id), "the timed runs have no property {id}; they have {}", known.join(", "));
        TimedRuns { violated: Some(id), ..self }
    }

    fn property(&self, id: &str, text: &str) -> Property {
        let expect = if self.violated == Some(id) { Expect::Violated { steps: None } } else { Expect::Holds };
        Property { id: id.to_owned(), text: text.to_owned(), expect }
    }

    /// A check that expects a violation claims nothing else, because it stops there.
    fn properties(&self) -> Vec<Property> {
        let mut claims = self.timed.claims();
        claims.retain(|claim| self.violated.is_none_or(|id| id == claim.id));
        claims.iter().map(|claim| self.property(claim.id, claim.text)).collect()
    }

    fn run(&self, context: &Context, stem: &str) -> Outcome {
        let start = Instant::now();
        let seeds = context.seeds_for(&self.seeds, self.violated.is_some());
        let mut report = Report::default();
        let mut outcome = match self.sample(seeds.clone(), context, &mut report) {
            Ok(conclusion) => self.without_violation(&conclusion, &report, context),
            Err(seed) => self.violation(seed, context, stem),
        };

        outcome.lines.insert(0, format!("seeds {seeds:?}, {}", report.totals()));
        for result in &mut outcome.results {
            result.bounds.insert("seeds".to_owned(), format!("{seeds:?}").into());
            result.transitions = report.steps;
            result.wall_seconds = start.elapsed().as_secs_f64();
            result.cpu_seconds = result.wall_seconds;
        }
        outcome
    }

    /// Adds the runs to `report`. The error is the first seed with a violation.
    fn sample(&self, seeds: Range<u64>, context: &Context, report: &mut Report) -> Result<Conclusion, u64> {
        let held = resident_bytes().unwrap_or(0);
        let mut faults = 0;
        self.timed.model.before_runs();

        for seed in seeds {
            let interrupt = context.is_interrupted().then(|| INTERRUPTED.to_owned());
            if let Some(limit) = interrupt.or_else(|| full(&context.limits, held)) {
                return Ok(Conclusion::Bounded { limit, frontier: 0 });
            }

            let plan = (self.plan)(seed);
            for (span, incident) in &plan.incidents {
                faults += u64::from(span.start <= plan.length && !matches!(incident, Incident::Request(..)));
            }
            report.add(self.timed.run(&plan));
            if !report.failures.is_empty() {
                return Err(seed);
            }
        }
        Ok(Conclusion::Sampled { seeds: report.runs, steps: report.steps, faults })
    }

    fn without_violation(&self, conclusion: &Conclusion, report: &Report, context: &Context) -> Outcome {
        let mut gaps = (self.timed.gaps)(&self.timed.model);
        gaps.extend(report.omissions());
        let is_cut = matches!(conclusion, Conclusion::Bounded { .. });

        let mut outcome = Outcome { lines: report.caveats(), ..Outcome::default() };
        for Property { id, text, expect } in self.properties().iter().filter(|own| context.wants(&own.id)) {
            let mut result = PropertyResult::new(&self.identity, id, text, *expect);
            if let Some(tally) = report.claims.iter().find(|tally| tally.id == id) {
                result.triggers = tally.triggers;
                result.sentence =
                    (tally.waits > 0).then(|| format!("longest wait {:.3?}", tally.longest_wait));
            }

            if is_cut || (result.triggers > 0 && gaps.is_empty()) {
                result.conclusion = conclusion.clone();
            }
            result = result.judge(false);
            if !is_cut && !gaps.is_empty() {
                result.judgement = Judgement::Unmet(gaps.join("; "));
            }
            // The user may have chosen too few seeds, which leaves the result undecided.
            if let (Some(seeds), Judgement::Unmet(reason)) = (&context.seeds, &result.judgement) {
                result.judgement = Judgement::Cut(format!("seeds {seeds:?}: {reason}"));
            }
            outcome.results.push(result);
        }
        outcome
    }

    fn violation(&self, seed: u64, context: &Context, stem: &str) -> Outcome {
        let plan = self.timed.shorten(&(self.plan)(seed));
        let report = self.timed.run(&plan);
        let Some(Failure { claim, at, .. }) = report.failures.first() else {
            panic!("the machine or the plan is not deterministic: two runs of seed {seed} differ");
        };

        let mut result = PropertyResult::no_panic(&self.identity);
        if let Some(tally) = report.claims.iter().find(|tally| tally.id == *claim) {
            let Property { id, text, expect } = self.property(claim, tally.text);
            result = PropertyResult::new(&self.identity, &id, &text, expect);
            result.triggers = tally.triggers;
        }
        result.conclusion = Conclusion::Violated;
        result = result.judge(false);

        let mut trace = self.timed.trace(&plan);
        if let Some(harness) = &mut trace.harness {
            let about = &mut harness.check;
            about.protocol.clone_from(&self.identity.protocol);
            about.model.clone_from(&self.identity.model);
            about.scope.clone_from(&self.identity.scope);
            about.planted.clone_from(&self.identity.defect);
            about.unmet = result.unmet(false);
            result.expect.word().clone_into(&mut about.expect);
        }
        result.trace_steps = Some(trace.states.len() - 1);

        let (file, sentence) = write(trace, context.trace_file(stem, claim));
        result.trace = file;
        result.sentence = Some(format!("seed {seed}, at {at:.3?}: {sentence}"));

        let mut lines = self.timed.describe(&plan);
        lines.push(context.reproduce_hint(&self.identity, seed));
        Outcome { results: vec![result], lines, ..Outcome::default() }
    }
}

impl<M, G, S> From<TimedRuns<M, G, S>> for Check
where
    M: Checkable,
    G: Ghost<M>,
    S: Spec<State = World<M, G>, Action = Event<M>> + Send + Sync + 'static,
{
    fn from(mut runs: TimedRuns<M, G, S>) -> Check {
        runs.identity = runs.identity.bound("seeds", format!("{:?}", runs.seeds));
        if runs.identity.defect.is_some() && runs.violated.is_none() {
            runs.violated = runs.timed.claims().first().map(|claim| claim.id);
        }

        let tier = runs.tier;
        Check::custom(runs.identity.clone(), runs.properties(), move |context, stem| runs.run(context, stem))
            .sampled()
            .in_tier(tier)
    }
}
