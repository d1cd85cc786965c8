//! The evidence in the report of a search.

use super::evidence::{Effort, Evidence, Extent, Tested};
use super::identity::Identity;
use super::outcome::Outcome;
use super::result::Conclusion;
use super::rule::decide;
use super::table::{ClaimKind, Method};
use super::terms::Terms;
use crate::engine::{Ended, Finding, IMPURE, Report};
use crate::user_code::stated;
use crate::verdict::{Limit, Verdict};
use quorate_spec::words::plural;
use quorate_spec::{Bound, Demand, Gap, Kind, Need, Remarks};
use stateright::Model;

/// Writes a state for a message, if that is possible.
type Show<'a, M> = &'a dyn Fn(&<M as Model>::State) -> Option<String>;

impl<M: Model> Report<M> {
    /// The outcome of a check that expects every claim to hold or be reached, and waives nothing.
    pub fn outcome(&self) -> Outcome {
        let identity = Identity { runs_code: self.runs_code, ..Identity::default() };
        decide(&Terms::new(identity), self.evidence(&|_| None))
    }

    /// Every reason why that check fails, one sentence each; empty if it passes.
    pub fn failures(&self) -> Vec<String> {
        self.outcome().failures()
    }

    /// Whether that check passes: the search was complete, every claim holds or is reached, and there is no gap.
    pub fn is_green(&self) -> bool {
        self.outcome().is_pass()
    }

    pub(crate) fn evidence(&self, show: Show<'_, M>) -> Evidence {
        let extent = match &self.ended {
            Ended::Complete => Extent::Complete,
            Ended::Bounded { limit, frontier } => Extent::Cut { limit: limit.clone(), frontier: *frontier },
            Ended::Stopped | Ended::Empty => Extent::cut(Limit::Stopped),
            Ended::Panicked { .. } => Extent::cut(Limit::Panic),
        };

        let mut claims = Vec::new();
        for finding in &self.findings {
            claims.push(self.tested(finding));
        }
        claims.extend(self.tested_hash(&extent, show));
        if let Ended::Panicked { message, run, .. } = &self.ended {
            claims.push(Tested {
                finding: Some(Conclusion::Violated),
                steps: Some(run.len()),
                sentence: Some(message.clone()),
                ..Tested::no_panic(self.runs_code)
            });
        }

        let mut remarks = self.remarks.clone();
        add_coverage(&self.coverage, self.declared, self.optional, &mut remarks);
        if self.outside > 0 {
            remarks.statistics.push(format!("{} left the boundary", plural(self.outside, "step")));
        }
        if claims.iter().any(|claim| claim.kind == ClaimKind::AtEnd) {
            add_endless_states(self.endless, self.unique_states, &mut remarks);
        }

        let Report { unique_states, transitions, depth, cpu_seconds, wall_seconds, collision_odds, .. } =
            *self;
        Evidence {
            method: if self.deviations().is_some() { Method::Deviations } else { Method::Search },
            extent,
            claims,
            remarks,
            flaws: self.flaws(show),
            effort: Effort { unique_states, transitions, depth, cpu_seconds, wall_seconds, collision_odds },
        }
    }

    fn tested(&self, Finding { claim, verdict, triggers }: &Finding<M>) -> Tested {
        let conclusion = match verdict {
            Verdict::Complete { .. } => Conclusion::Complete,
            Verdict::Bounded { limit, frontier } => {
                Conclusion::Bounded { limit: limit.clone(), frontier: *frontier }
            }
            Verdict::Violated(_) => Conclusion::Violated,
            Verdict::Reached(_) => Conclusion::Reached,
            Verdict::Unreached => Conclusion::Unreached,
            Verdict::Vacuous => Conclusion::Vacuous,
            Verdict::Unsound { why } => Conclusion::Unsound { why: why.clone() },
        };
        let is_vacuous = conclusion == Conclusion::Vacuous && self.ended.is_complete();

        Tested {
            triggers: *triggers,
            finding: Some(conclusion),
            steps: verdict.run().map(|run| run.len()),
            sentence: stated::why_vacuous(claim.liveness()).filter(|_| is_vacuous).map(str::to_owned),
            ..Tested::of(claim)
        }
    }

    /// Whether `Hash` agrees with `Eq`, if the search was an audit, or its sample of states shows that it does not.
    fn tested_hash(&self, extent: &Extent, show: Show<'_, M>) -> Option<Tested> {
        let audit = self.audit.as_ref().or((!self.sample.is_clean()).then_some(&self.sample))?;
        let mut hash = Tested::new("hash", "`Hash` agrees with `Eq` on states", ClaimKind::Invariant);
        hash.is_builtin = true;
        hash.triggers = audit.compared;
        hash.finding = Some(extent.conclusion());

        if !audit.is_clean() {
            let pair = audit.alike.as_ref().or(audit.apart.as_ref());
            hash.finding = Some(Conclusion::Violated);
            hash.sentence = Some(audit.failures().join("; ") + &both::<M>(pair, show));
        }
        Some(hash)
    }

    /// The premises of the search that are false.
    fn flaws(&self, show: Show<'_, M>) -> Vec<(&'static str, String)> {
        let mut flaws = Vec::new();
        if matches!(self.ended, Ended::Empty) {
            flaws.push(("premises", "the model has no initial state".to_owned()));
        }
        // Code is still checked for panics, unless the search stops as soon as all claims are decided.
        if self.findings.is_empty() && (!self.runs_code || matches!(self.ended, Ended::Stopped)) {
            flaws.push(("claims", "the model has no claims".to_owned()));
        }

        if let Some(impurity) = self.impure.first() {
            let at = impurity.at.as_ref().and_then(show).map_or_default(|state| format!("\nin {state}"));
            let values = both::<M>(impurity.values.as_ref(), show);
            flaws.push(("function", format!("{IMPURE}: {}{at}{values}", impurity.says)));
        }
        for asymmetry in &self.asymmetries {
            flaws.push(("symmetry", asymmetry.clone() + &both::<M>(self.merged.as_ref(), show)));
        }
        flaws
    }
}

/// Two states, each on a line of its own.
fn both<M: Model>(pair: Option<&(M::State, M::State)>, show: Show<'_, M>) -> String {
    let texts = pair.and_then(|(one, other)| show(one).zip(show(other)));
    texts.map_or_default(|(one, other)| format!("\none   {one}\nother {other}"))
}

/// Demands a step of each of the first `declared` kinds in `coverage`, apart from the `optional` ones.
fn add_coverage(coverage: &[(Kind, u64)], declared: usize, optional: &[Kind], remarks: &mut Remarks) {
    let (declared, undeclared) = coverage.split_at(declared);
    for &(kind, count) in declared {
        let need = if optional.contains(&kind) { Need::Optional } else { Need::Required };
        remarks.demands.push(Demand { gap: Gap::Untaken(kind), count, need });
    }

    // A model that declares no kinds need only take some step.
    if declared.is_empty() {
        return remarks.demand(Gap::Idle, undeclared.iter().map(|(_, count)| count).sum());
    }
    for (kind, _) in undeclared.iter().filter(|(_, count)| *count > 0) {
        remarks.failures.push(format!("steps of kind {kind} were taken, but the kind is not declared"));
    }
}

/// Says how many of the `states` cannot reach an end, since `at_end` claims do not cover those.
fn add_endless_states(endless: Option<u64>, states: u64, remarks: &mut Remarks) {
    match endless {
        Some(0) => remarks.statistics.push("every state can reach a terminal state".to_owned()),
        Some(count) => remarks.bounds.push(Bound::Note(format!(
            "{count} of {} cannot reach a terminal state: `at_end` claims do not cover them",
            plural(states, "state")
        ))),
        None => remarks
            .statistics
            .push("the states that cannot reach a terminal state were not counted".to_owned()),
    }
}
