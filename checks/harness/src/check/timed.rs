//! A check that makes one timed run for each seed.

use super::builder::check_methods;
use super::live::write;
use super::{Check, Context, Property};
use crate::engine::{full, resident_bytes};
use crate::judge::{Effort, Evidence, Expect, Extent, Identity, Outcome, Saved, Terms, decide};
use crate::trace::CheckInfo;
use crate::verdict::Limit;
use crate::world::timed::{Failure, Plan, TRACE_KIND, Tally, Timed, TimedReport};
use crate::world::{Checkable, Event, Ghost, Scope, World};
use quorate_spec::Spec;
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
    terms: Terms,
    timed: Timed<M, G, S>,
    plan: Box<dyn Fn(u64) -> Plan<M> + Send + Sync>,
    seeds: Range<u64>,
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
        let terms = Terms { waivers: timed.waivers().clone(), ..Terms::new(identity) };
        TimedRuns { terms, timed, plan: Box::new(plan), seeds: 0..20 }
    }

    check_methods!();

    /// The seeds, one for each run. [`Context::seeds`] may replace them. The environment variable `QUORATE_SEED`
    /// replaces their start, unless the check expects a violation.
    pub fn seeds(self, seeds: Range<u64>) -> Self {
        TimedRuns { seeds, ..self }
    }

    /// Expects the first violation to be one of this claim or deadline. With a planted defect, the default is the first.
    ///
    /// # Panics
    /// If the runs evaluate no such claim.
    pub fn violated(mut self, id: &'static str) -> Self {
        let known: Vec<&str> = self.timed.claims().iter().map(|claim| claim.id).collect();
        assert!(known.contains(&id), "the timed runs have no property {id}; they have {}", known.join(", "));
        // The check stops there, and so claims nothing else.
        self.terms.expect = [(id.to_owned(), Expect::Violated { steps: None })].into();
        self.terms.list_under(id);
        self
    }

    fn properties(&self) -> Vec<Property> {
        let mut claims = self.timed.claims();
        claims.retain(|claim| self.terms.listed.as_ref().map_or(claim.is_decided(), |id| id == claim.id));
        let property = |claim: &Tally| Property {
            id: claim.id.to_owned(),
            text: claim.text.to_owned(),
            expect: self.terms.expectation(claim.id, claim.kind),
        };
        claims.iter().map(property).collect()
    }

    fn run(&self, context: &Context, stem: &str) -> Outcome {
        let start = Instant::now();
        let seeds = context.seeds_for(&self.seeds, self.terms.expects_violation());
        let mut terms = context.apply_to(&self.terms);
        terms.identity = terms.identity.bound("seeds", format!("{seeds:?}"));
        terms.has_chosen_seeds = context.seeds.is_some();

        let held = resident_bytes().unwrap_or(0);
        let mut report = TimedReport::default();
        let mut cut = None;
        self.timed.model.before_runs();
        for seed in seeds {
            cut = context
                .is_interrupted()
                .then_some(Limit::Interrupted)
                .or_else(|| full(&context.limits, held));
            if cut.is_some() {
                break;
            }
            report.add(self.timed.run(&(self.plan)(seed)));
            if !report.failures.is_empty() {
                // Whatever the user has selected, the violation has ended the runs.
                terms.selected = None;
                return self.violation(seed, &terms, Effort::since(start, report.steps), context, stem);
            }
        }

        if report.runs == 0 {
            report.claims = self.timed.claims();
        }
        let mut evidence = self.timed.evidence(&report);
        evidence.extent = cut.map_or(evidence.extent, Extent::cut);
        evidence.effort = Effort::since(start, report.steps);
        decide(&terms, evidence)
    }

    fn violation(&self, seed: u64, terms: &Terms, effort: Effort, context: &Context, stem: &str) -> Outcome {
        let plan = self.timed.shorten(&(self.plan)(seed));
        let report = self.timed.run(&plan);
        let Some(Failure { claim, at, .. }) = report.failures.first() else {
            panic!("the machine or the plan is not deterministic: two runs of seed {seed} differ");
        };
        let mut outcome = decide(terms, Evidence { effort, ..report.evidence() });

        let mut trace = self.timed.trace(&plan);
        let recorded = trace.harness.as_ref().map_or_default(|harness| harness.check.clone());
        let Identity { protocol, model, scope, defect: planted, .. } = terms.identity.clone();
        outcome.attach(claim, CheckInfo { protocol, model, scope, planted, ..recorded }, |about| {
            if let Some(harness) = &mut trace.harness {
                harness.check = about;
            }
            Saved { steps: Some(trace.states.len() - 1), ..write(trace, context.trace_file(stem, claim)) }
        });

        outcome.case.push(format!("seed {seed}, violated at {at:.3?}"));
        outcome.case.extend(self.timed.describe(&plan));
        outcome.reproduce = Some(context.how_to_reproduce(&terms.identity, seed));
        outcome
    }
}

impl<M, G, S> From<TimedRuns<M, G, S>> for Check
where
    M: Checkable,
    G: Ghost<M>,
    S: Spec<State = World<M, G>, Action = Event<M>> + Send + Sync + 'static,
{
    fn from(mut runs: TimedRuns<M, G, S>) -> Check {
        runs.terms.identity = runs.terms.identity.bound("seeds", format!("{:?}", runs.seeds));
        if runs.terms.identity.defect.is_some()
            && runs.terms.listed.is_none()
            && let Some(first) = runs.timed.claims().into_iter().find(Tally::is_decided)
        {
            runs.terms.list_under(first.id);
        }

        let identity = runs.terms.identity.clone();
        let tier = runs.terms.tier;
        Check::custom(identity, runs.properties(), move |context, stem| runs.run(context, stem))
            .sampled()
            .in_tier(tier)
    }
}
