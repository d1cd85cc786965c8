//! A lockstep test as a registered check: the specification picks each step, and the code must follow.

use super::builder::{check_methods, must_declare};
use super::live::Live;
use super::{Check, Context, Property, seed};
use crate::judge::{ClaimKind, Counts, Effort, Evidence, Extent, Identity, Method, Terms, Tested, decide};
use crate::lockstep::{Lockstep, Reach, Walks, walks};
use crate::refine::{Mapping, Refinement};
use crate::simulate::{FAULTS, SeededRuns};
use crate::trace::sorting::SharedSort;
use crate::trace::{CheckInfo, Form, NO_PANIC, REFINES};
use crate::verdict::Limit;
use quorate_spec::words::plural;
use quorate_spec::{Demand, Gap, Kind, Need, Remarks, Spec};
use stateright::Model;
use std::cmp::Reverse;
use std::fmt::Debug;
use std::ops::Range;
use std::sync::Arc;
use std::time::Instant;

const ID: &str = "follows";
const TEXT: &str =
    "the code can take every kind of step of the specification, and agrees with it at each step";

/// A check that takes random walks through a specification, and requires the code to perform the same actions.
/// Unlike refinement, it detects behaviour that is missing from the code. A walk that disagrees with the
/// specification, or that violates a claim, is saved as a trace.
///
/// `checks/harness/examples/lock.rs` registers one. With a planted defect, the code is expected not to follow.
#[must_use = "a check runs only in a registry, or in `quorate::test::check`"]
pub struct LockstepTest<R: Mapping> {
    terms: Terms,
    refinement: Refinement<R>,
    form: Form<Refinement<R>>,
    walks: SeededRuns,
    reach: Reach,
}

impl<R> LockstepTest<R>
where
    R: Mapping + Send + 'static,
    R::Concrete: Send + 'static,
    <R::Concrete as Model>::Action: Debug,
    R::Abstract: 'static,
    <R::Abstract as Model>::Action: Debug,
    <R::Abstract as Model>::State: Debug,
{
    /// Creates a lockstep test for `refinement`, which belongs to `protocol` and is registered as `name`. By
    /// default it takes 30 walks of 14 steps through the specification.
    pub fn new(protocol: &str, name: &str, refinement: Refinement<R>) -> Self {
        let terms = Terms::new(Identity::of(protocol, "lockstep", name, &refinement));
        let walks = SeededRuns { seeds: 0..30, steps: 14 };
        let reach = Reach { events: 6, states: 10_000 };
        let form = Form::of_abstraction();
        LockstepTest { terms, refinement, form, walks, reach }
    }

    check_methods!();

    /// Sets the format of traces. By default they show the specification's state in place of the code's.
    pub fn form(mut self, form: Form<Refinement<R>>) -> Self {
        self.form = form;
        self
    }

    /// The seeds, one for each walk. The environment variable `QUORATE_SEED` replaces their start, unless a defect is
    /// planted.
    pub fn seeds(mut self, seeds: Range<u64>) -> Self {
        self.walks.seeds = seeds;
        self
    }

    /// The maximum number of steps per walk.
    pub fn steps(mut self, steps: usize) -> Self {
        self.walks.steps = steps;
        self
    }

    /// Bounds the search for code events that match one specification step. The default is 6 events and 10,000
    /// states.
    pub fn reach(mut self, reach: Reach) -> Self {
        self.reach = reach;
        self
    }

    /// Requires the code to take only these kinds of event. By default it must take every fault of its scope. A walk
    /// has a fault only if an action of the specification needs one.
    ///
    /// # Panics
    /// If the code has no such kind of event.
    pub fn exercised(mut self, kinds: &'static [&'static str]) -> Self {
        for kind in kinds {
            must_declare(&self.refinement, kind);
        }
        self.terms.waivers.exercised = Some(kinds);
        self
    }
}

impl<R> From<LockstepTest<R>> for Check
where
    R: Mapping + Send + 'static,
    R::Concrete: Send + 'static,
    <R::Concrete as Model>::Action: Debug,
    R::Abstract: 'static,
    <R::Abstract as Model>::Action: Debug,
    <R::Abstract as Model>::State: Debug,
{
    fn from(LockstepTest { mut terms, refinement, form, walks: plan, reach }: LockstepTest<R>) -> Check {
        terms.list_under(ID);
        let expect = terms.expectation(ID, ClaimKind::Invariant);
        let properties = vec![Property { id: ID.to_owned(), text: TEXT.to_owned(), expect }];
        let identity = terms.identity.clone();
        let tier = terms.tier;
        let live = Live::new(Arc::new(refinement), form, identity.clone());
        let replays = live.replays();

        let run = move |context: &Context, stem: &str| {
            let start = Instant::now();
            let refinement = live.model();
            let seeds = if terms.expects_violation() { plan.seeds.clone() } else { seed::range(&plan.seeds) };
            let plan = SeededRuns { seeds, ..plan };
            let Walks { lockstep, counts, failure } =
                walks(refinement, &plan, reach, &|| context.is_interrupted());

            let mut evidence = match &failure {
                Some(failure) => {
                    let claim = violated(failure.claim, &counts, &terms);
                    let claim = Tested { sentence: failure.reason.clone(), ..claim };
                    Evidence::of_violation(Method::Lockstep, claim, failure.run.as_ref().map(|run| run.len()))
                }
                None if context.is_interrupted() => {
                    Evidence::new(Method::Lockstep, Extent::cut(Limit::Interrupted), vec![follows()])
                }
                None => {
                    let mut remarks = refinement.concrete().after_runs();
                    remarks.failures.extend(refinement.unconsulted());
                    refinement.report_coverage(&mut remarks);
                    evidence(&lockstep, &counts, &refinement.kinds(), remarks, &terms)
                }
            };
            evidence.effort = Effort::since(start, counts.steps);

            let property = evidence.claims.first().map_or_default(|claim| claim.id.clone());
            let mut outcome = decide(&terms, evidence);
            if let Some(failure) = &failure
                && let Some(run) = &failure.run
            {
                let about = CheckInfo {
                    property: failure.claim.to_owned(),
                    panic: failure.reason.clone().filter(|_| failure.claim == NO_PANIC),
                    engine: "lockstep".to_owned(),
                    seed: Some(failure.seed.to_string()),
                    ..live.about()
                };
                live.attach(&mut outcome, &property, run, about, context, stem);
                outcome.case.push(format!("walk {}", failure.seed));
            }
            if !outcome.is_pass() && !terms.expects_violation() {
                outcome.reproduce = Some(format!("QUORATE_SEED={}", plan.seeds.start));
            }
            outcome
        };
        Check { tier, ..Check::custom(identity, properties, run).replays_in(replays) }
    }
}

fn follows() -> Tested {
    Tested::new(ID, TEXT, ClaimKind::Invariant)
}

/// The property under which a walk that violates the claim `id` is listed. Any violation but a panic catches a planted
/// defect.
fn violated(id: &str, counts: &Counts, terms: &Terms) -> Tested {
    match counts.claim(id) {
        _ if id == NO_PANIC => Tested::no_panic(terms.identity.runs_code),
        Some(claim) if id != REFINES && !terms.expects_violation() => claim.clone(),
        _ => follows(),
    }
}

/// The evidence of walks that have violated no claim. `kinds` are those of the code's events.
fn evidence(
    lockstep: &Lockstep,
    counts: &Counts,
    kinds: &[Kind],
    mut remarks: Remarks,
    terms: &Terms,
) -> Evidence {
    // Only an action that the code has performed when it was asked to counts.
    let mut refused = Vec::new();
    for demand in &mut remarks.demands {
        let Gap::Unperformed(kind) = demand.gap else { continue };
        let (yes, no) = lockstep.followed.get(&kind).copied().unwrap_or_default();
        demand.count = yes;
        if yes == 0 && no > 0 && demand.need == Need::Required && terms.waivers.reason(kind.0).is_none() {
            refused.push(kind);
        }
    }
    for kind in kinds {
        let need = if FAULTS.contains(&kind.0) { Need::Required } else { Need::Optional };
        remarks.demands.push(Demand { gap: Gap::Untaken(*kind), count: counts.taken(*kind), need });
    }

    let followed = lockstep.followed.iter().map(|(kind, (yes, no))| format!("{kind} {yes} of {}", yes + no));
    remarks.statistics.push(format!("followed: {}", Vec::from_iter(followed).join(", ")));
    remarks.statistics.extend(unfollowed(lockstep));
    remarks.advice.extend(refused.iter().filter_map(|kind| advice(lockstep, *kind)));

    let follows = Tested { triggers: lockstep.followed.values().map(|(yes, _)| yes).sum(), ..follows() };
    let mut evidence = if refused.is_empty() {
        let mut evidence = counts.evidence(Method::Lockstep, 0);
        evidence.claims.push(follows);
        evidence
    } else {
        let sentence = Some(format!("the code never follows {}", quorate_spec::words::list(&refused)));
        Evidence::of_violation(Method::Lockstep, Tested { sentence, ..follows }, None)
    };
    evidence.remarks.merge(remarks);
    evidence
}

/// Why correct code may never have followed `kind`.
fn advice(lockstep: &Lockstep, kind: Kind) -> Option<String> {
    const FEW: u64 = 10;

    if lockstep.behind.contains(&kind) {
        return Some(format!(
            "the code performs {kind} only after another action in the same step, which does not count: \
             merge them into one action of the model"
        ));
    }
    let (_, attempts) = lockstep.followed.get(&kind).filter(|(_, attempts)| *attempts < FEW)?;
    Some(format!(
        "{kind} was tried in only {}, so correct code may fail too: raise `.seeds(…)`",
        plural(attempts, "step")
    ))
}

/// Lists the actions that the walks tried and the code never performed, most often tried first.
fn unfollowed(lockstep: &Lockstep) -> Option<String> {
    const SHOWN: usize = 4;

    let mut all: Vec<_> = lockstep.actions.iter().filter(|(_, (yes, _))| *yes == 0).collect();
    all.shared_sort_by_key(|(_, (_, no))| Reverse(*no));
    let mut listed: Vec<_> =
        all.iter().take(SHOWN).map(|(action, (_, no))| format!("{action} 0 of {no}")).collect();
    listed.extend((all.len() > SHOWN).then(|| format!("and {} more", all.len() - SHOWN)));
    (!listed.is_empty()).then(|| format!("never followed: {}", listed.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unperformed_action_is_reported_even_if_it_was_performed_with_other_arguments() {
        let actions = [("Lead(0)".to_owned(), (9, 2)), ("Lead(1)".to_owned(), (0, 7))].into_iter().collect();
        let lockstep = Lockstep { actions, ..Lockstep::default() };
        assert_eq!(unfollowed(&lockstep).as_deref(), Some("never followed: Lead(1) 0 of 7"));
    }

    #[test]
    fn a_failure_after_few_attempts_advises_more_seeds() {
        let advised = |attempts| {
            let followed = [(Kind("Read"), (0, attempts))].into_iter().collect();
            advice(&Lockstep { followed, ..Lockstep::default() }, Kind("Read"))
        };
        let expected = "Read was tried in only 1 step, so correct code may fail too: raise `.seeds(…)`";
        assert_eq!(advised(1).as_deref(), Some(expected));
        assert_eq!(advised(10), None);
    }

    #[test]
    fn a_planted_defect_is_not_caught_by_a_panic_or_by_an_action_that_no_walk_tried() {
        let mut terms = Terms::new(Identity::default().planted("defect"));
        terms.list_under(ID);
        let is_caught = |attempts| {
            let followed = [(Kind("Grant"), (0, attempts))].into_iter().collect();
            let mut remarks = Remarks::default();
            remarks.gap(Gap::Unperformed(Kind("Grant")));
            let lockstep = Lockstep { followed, ..Lockstep::default() };
            decide(&terms, evidence(&lockstep, &Counts::default(), &[], remarks, &terms)).is_pass()
        };
        assert!(!is_caught(0));
        assert!(is_caught(1));

        let is_caught_by = |id| {
            let claim = violated(id, &Counts::default(), &terms);
            decide(&terms, Evidence::of_violation(Method::Lockstep, claim, Some(1))).is_pass()
        };
        assert!(is_caught_by(REFINES));
        assert!(!is_caught_by(NO_PANIC));
    }
}
