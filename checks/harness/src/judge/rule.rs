//! The rule that turns the evidence of any kind of check into its outcome.

use super::evidence::{Evidence, Extent, Tested};
use super::identity::Identity;
use super::outcome::Outcome;
use super::result::{Conclusion, Expect, Judgement, PropertyResult};
use super::table::{Ability, ClaimKind, Method};
use super::terms::{Excuse, TIMER, Terms};
use crate::user_code::guard::culprit;
use crate::verdict::Limit;
use quorate_spec::words::plural;
use quorate_spec::{Bound, Demand, Gap, Kind, Need};
use serde_json::json;
use std::collections::BTreeSet;

/// The property under which the gaps are listed that belong to no claim.
pub(super) const COVERAGE: &str = "coverage";

/// Decides the outcome of a check. Nothing else does.
pub fn decide(terms: &Terms, mut evidence: Evidence) -> Outcome {
    add_demands_of_terms(terms, &mut evidence);
    let mut ruling = Ruling { terms, evidence: &evidence, outcome: Outcome::default() };

    ruling.rule_on_premises();
    ruling.rule_on_claims();
    ruling.rule_on_gaps();
    ruling.name_bounds();
    if let Some(listed) = &terms.listed {
        ruling.fold_into(listed);
    }
    ruling.record_obligations();
    ruling.advise_on_gaps();

    let mut outcome = ruling.outcome;
    outcome.advice.extend(evidence.remarks.advice);
    outcome.reductions = evidence.remarks.reductions;
    outcome.statistics = evidence.remarks.statistics;
    outcome.collision_odds = evidence.effort.collision_odds;
    outcome
}

/// Adds what the terms demand, and the runs know nothing of.
fn add_demands_of_terms(terms: &Terms, evidence: &mut Evidence) {
    let remarks = &mut evidence.remarks;
    for kind in terms.waivers.exercised.unwrap_or_default() {
        let gap = Gap::Untaken(Kind(kind));
        if remarks.demands.iter().all(|demand| demand.gap != gap) {
            remarks.gap(gap);
        }
    }
    if terms.identity.defect.is_some() && !terms.expects_violation() {
        remarks.gap(Gap::Overlooked);
    }
    if let Extent::Sampled { steps, .. } = evidence.extent {
        remarks.demand(Gap::Idle, steps);
    }
}

/// An outcome in the making.
struct Ruling<'a> {
    terms: &'a Terms,
    evidence: &'a Evidence,
    outcome: Outcome,
}

impl Ruling<'_> {
    fn rule_on_claims(&mut self) {
        let terms = self.terms;
        // A known defect accounts for the violations of claims that the check does not list.
        let is_flawed = match terms.expects_violation() {
            true => self.evidence.claims.iter().any(|claim| terms.must_break(&claim.id) && is_false(claim)),
            false => terms.identity.defect.is_some(),
        };

        for claim in &self.evidence.claims {
            let is_violated = claim.finding == Some(Conclusion::Violated);
            let is_reported = if claim.is_builtin {
                is_violated || terms.selected.is_none()
            } else {
                terms.wants(&claim.id) && (terms.reports(&claim.id) || (is_violated && !is_flawed))
            };
            if is_reported && (is_violated || self.ability(claim) != Ability::Leaves) {
                let result = self.result_of(claim);
                self.outcome.results.push(result);
            }
        }
    }

    /// The limit that has cut the check, unless its terms accept that.
    fn cut(&self) -> Option<&Limit> {
        match &self.evidence.extent {
            Extent::Cut { limit, .. } if !accepts(self.terms, limit) => Some(limit),
            _ => None,
        }
    }

    fn ability(&self, claim: &Tested) -> Ability {
        if self.terms.is_listed(claim) { Ability::Decides } else { self.evidence.method.ability(claim.kind) }
    }

    fn result_of(&mut self, claim: &Tested) -> PropertyResult {
        let expect = self.terms.expectation(&claim.id, claim.kind);
        let mut result = self.result(&claim.id, &claim.text, expect, self.conclusion_of(claim, expect));
        result.triggers = claim.triggers;
        result.trace_steps = claim.steps;
        result.sentence.clone_from(&claim.sentence);

        let is_unmet = match result.conclusion {
            Conclusion::Bounded { limit: Limit::Deviations(_), .. } => {
                claim.triggers == 0 && self.terms.excuse(&demand_of(claim)).is_some()
            }
            _ => result.conclusion == Conclusion::Vacuous,
        };
        if is_unmet && !matches!(expect, Expect::Violated { .. }) {
            (result.judgement, result.gaps) = self.judgement_of(&[&demand_of(claim)]);
        } else {
            result.judgement = compare(&result, self.terms);
        }
        if result.is_unexpected_violation() && !claim.is_builtin {
            self.outcome.advice.extend(self.how_to_expect(claim));
        }
        result
    }

    fn conclusion_of(&self, claim: &Tested, expect: Expect) -> Conclusion {
        let extent = &self.evidence.extent;
        let conclusion = match &claim.finding {
            Some(finding) => finding.clone(),
            None if claim.triggers == 0 && self.ability(claim) == Ability::Decides => Conclusion::Vacuous,
            None => extent.conclusion(),
        };

        match (conclusion, extent) {
            // The states beyond the cut may still trigger the claim.
            (Conclusion::Vacuous, Extent::Cut { limit, .. }) if !accepts(self.terms, limit) => {
                extent.conclusion()
            }
            (Conclusion::Unreached, Extent::Complete) if expect == (Expect::Violated { steps: None }) => {
                Conclusion::Violated
            }
            (conclusion, _) => conclusion,
        }
    }

    /// A planted defect often violates other claims than its author has listed.
    fn how_to_expect(&self, claim: &Tested) -> Option<String> {
        if self.terms.identity.defect.is_none() && !self.terms.expects_violation() {
            return None;
        }
        let id = &claim.id;
        let call = match claim.steps.filter(|_| self.evidence.method.is_search()) {
            Some(steps) => format!(".violated({id:?}, {steps})"),
            None => format!(".violated({id:?})"),
        };
        Some(format!("if the defect is meant to violate {id}, add `{call}`"))
    }

    /// Lists an unsupported property under its own id, and all other gaps under `coverage`.
    fn rule_on_gaps(&mut self) {
        let Evidence { extent, remarks, method, .. } = self.evidence;
        let has_stopped = matches!(extent, Extent::Cut { limit: Limit::Stopped | Limit::Panic, .. });

        let is_cut = self.cut().is_some_and(|limit| !matches!(limit, Limit::Deviations(_)));
        let names_timers = remarks
            .demands
            .iter()
            .any(|demand| matches!(demand.gap, Gap::Unfired(_)) && demand.need == Need::Required);

        let mut unmet = Vec::new();
        for demand in remarks.demands.iter().filter(|demand| demand.count == 0) {
            match &demand.gap {
                Gap::Unsupported { property, why } => self.rule_on_unsupported(demand, property, why),
                // Each timer then has a gap of its own.
                Gap::Untaken(Kind(TIMER)) if names_timers && !is_cut => {}
                gap if has_stopped && gap.may_close() => {}
                // A search that is cut answers only for the kinds of step, which come early.
                gap if is_cut && gap.may_close() && !matches!(gap, Gap::Untaken(_)) => {}
                _ => unmet.push(demand),
            }
        }

        let (mut judgement, gaps) = self.judgement_of(&unmet);
        let is_listed =
            method.is_search() && !has_stopped && self.terms.only.is_empty() && self.terms.selected.is_none();

        // Even if no claim is open, the states beyond a cut may panic.
        if let Some(limit) = self.cut().filter(|limit| !matches!(limit, Limit::Deviations(_)))
            && is_listed
            && judgement == Judgement::Met
            && !self.terms.expects_violation()
            && self.outcome.results.iter().all(|result| result.judgement == Judgement::Met)
        {
            judgement = Judgement::Undecided(cut_at(limit));
        }

        let conclusion = match &judgement {
            Judgement::Met if is_listed => Conclusion::Reached,
            Judgement::Met => return,
            Judgement::Unmet(_) => Conclusion::Unreached,
            Judgement::Undecided(_) => match (extent, gaps.last()) {
                (Extent::Sampled { .. }, Some(Gap::Unfinished { runs, steps, .. })) => {
                    Conclusion::Bounded { limit: Limit::Steps(*steps), frontier: *runs }
                }
                (Extent::Complete, _) => Conclusion::Unreached,
                _ => extent.conclusion(),
            },
        };

        let expect = Expect::Reachable { steps: None };
        let result = self.result(COVERAGE, "every kind of action is taken", expect, conclusion);
        let taken =
            remarks.demands.iter().filter(|demand| matches!(demand.gap, Gap::Untaken(_)) && demand.count > 0);
        self.outcome.results.push(PropertyResult {
            judgement,
            gaps,
            triggers: taken.count() as u64,
            ..result
        });
    }

    /// A claim with this id is only a part of the property. It can refute the whole, but not prove it.
    fn rule_on_unsupported(&mut self, demand: &Demand, id: &str, why: &str) {
        if !self.terms.reports(id) || !self.terms.wants(id) {
            return;
        }
        let part = self.outcome.results.iter().position(|result| result.property == id);
        let stands = |part: &PropertyResult| match part.judgement {
            _ if part.expect != Expect::Holds => true,
            Judgement::Met => false,
            Judgement::Unmet(_) => true,
            Judgement::Undecided(_) => self.terms.excuse(demand).is_some(),
        };
        if part.is_some_and(|index| stands(&self.outcome.results[index])) {
            return;
        }

        let (judgement, gaps) = self.judgement_of(&[demand]);
        let conclusion = Conclusion::Bounded { limit: Limit::Unevaluated(why.to_owned()), frontier: 0 };
        let whole = PropertyResult {
            judgement,
            gaps,
            ..self.result(id, "a property of the model", Expect::Holds, conclusion)
        };
        match part {
            Some(index) => self.outcome.results[index] = whole,
            None => self.outcome.results.push(whole),
        }
    }

    /// The judgement on demands that were never met. Each is either waived, which is a bound, or else a gap.
    fn judgement_of(&mut self, unmet: &[&Demand]) -> (Judgement, Vec<Gap>) {
        let mut gaps = Vec::new();
        for demand in unmet {
            match self.terms.excuse(demand) {
                Some(Excuse::Waived(reason)) => self.name_waiver(demand.gap.name(), reason),
                Some(Excuse::Unasked) => {}
                None => gaps.push(demand.gap.clone()),
            }
        }
        if gaps.is_empty() {
            return (Judgement::Met, gaps);
        }

        // Whatever the rest of the search could have done is no gap.
        let cut = self.cut();
        if let Some(limit) = cut.filter(|limit| !matches!(limit, Limit::Deviations(_))) {
            gaps.retain(|gap| !gap.may_close());
            if gaps.is_empty() {
                return (Judgement::Undecided(cut_at(limit)), gaps);
            }
        }

        // A log or a history says nothing about what it lacks.
        let is_log = self.evidence.method == Method::Log;
        let is_open = |gap: &Gap| {
            is_log || gap.is_limit() || (gap.may_close() && (cut.is_some() || self.terms.has_chosen_seeds))
        };
        let judgement = if gaps.iter().all(is_open) { Judgement::Undecided } else { Judgement::Unmet };
        (judgement(in_words(&gaps)), gaps)
    }

    /// Says for each kind of gap what may close it, and how to waive it.
    fn advise_on_gaps(&mut self) {
        let is_sampled = !self.evidence.method.is_search();
        let mut remedies: Vec<(String, String)> = Vec::new();
        for gap in self.outcome.gaps() {
            let remedy = gap.remedy(is_sampled);
            if remedies.iter().all(|(known, _)| *known != remedy) {
                remedies.push((remedy, gap.name().to_owned()));
            }
        }
        for (remedy, name) in remedies {
            self.outcome.advice.push(format!("{remedy}; or accept the gap with `.waive({name:?}, reason)`"));
        }
    }

    fn name_waiver(&mut self, name: &str, why: &str) {
        for bound in &mut self.outcome.bounds {
            if let Bound::Waived { names, reason } = bound
                && reason == why
            {
                names.push(name.to_owned());
                return;
            }
        }
        self.outcome.bounds.push(Bound::Waived { names: vec![name.to_owned()], reason: why.to_owned() });
    }

    /// Fails the check for each premise that is false.
    fn rule_on_premises(&mut self) {
        let Evidence { remarks, flaws, .. } = self.evidence;
        let mut failures =
            Vec::from_iter(remarks.failures.iter().map(|failure| ("premises", failure.clone())));
        failures.extend_from_slice(flaws);
        failures.extend(self.unknown_name().map(|failure| ("premises", failure)));

        for (property, failure) in failures {
            let conclusion = Conclusion::Vacuous;
            let result =
                self.result(property, "the result of the check is meaningful", Expect::Holds, conclusion);
            self.outcome.results.push(PropertyResult { judgement: Judgement::Unmet(failure), ..result });
        }
    }

    /// The failure for a claim or a waiver that names nothing. Only a check that has run to its end knows all names.
    fn unknown_name(&self) -> Option<String> {
        let Evidence { claims, remarks, extent, method, .. } = self.evidence;
        if matches!(extent, Extent::Cut { .. }) || *method == Method::Log || claims.iter().any(is_false) {
            return None;
        }

        let mut known = Vec::from_iter(claims.iter().map(|claim| claim.id.as_str()));
        if let Some(listed) = self.terms.listed.as_deref().filter(|listed| !known.contains(listed)) {
            return Some(match known.is_empty() {
                true => "the model has no claims".to_owned(),
                false => format!("the model has no property {listed}; it has {}", known.join(", ")),
            });
        }

        known.extend(remarks.demands.iter().map(|demand| demand.gap.name()));
        let mut waived = self.terms.waivers.named.iter().map(|(name, _)| name.as_str());
        let unknown = waived.find(|name| !known.contains(name) && !Gap::FIXED_NAMES.contains(name))?;
        Some(format!("the check waives {unknown}, but has nothing of that name; it has {}", known.join(", ")))
    }

    /// Names the claims that the method leaves to a search, and what the model and the user leave open.
    fn name_bounds(&mut self) {
        let Evidence { claims, remarks, extent, .. } = self.evidence;
        let why = |claim: &Tested| match self.ability(claim) {
            Ability::Leaves => Some("left to a search"),
            _ if claim.kind == ClaimKind::Liveness && !self.evidence.method.is_search() => {
                Some("except where a run ends: a loop needs an exhaustive search")
            }
            Ability::Refutes if claim.triggers == 0 => Some("no run triggered these claims"),
            _ => None,
        };

        let mut bounds = Vec::new();
        let open = Vec::from_iter(claims.iter().filter(|claim| claim.finding.is_none()));
        for reason in BTreeSet::from_iter(open.iter().filter_map(|claim| why(claim))) {
            let ids = open.iter().filter(|claim| why(claim) == Some(reason)).map(|claim| claim.id.as_str());
            bounds.extend(Bound::unevaluated(ids, reason));
        }
        if let Extent::Cut { limit, .. } = extent
            && let Some(reason) = self.terms.waivers.reason(Gap::LIMIT).filter(|_| accepts(self.terms, limit))
        {
            bounds.extend(Bound::unevaluated([format!("the states beyond {limit}")], reason));
        }
        bounds.extend_from_slice(&remarks.bounds);
        self.outcome.bounds.splice(..0, bounds);
    }

    /// Leaves one result: an unexpected violation if there is one, and otherwise that of the claim `listed`, with the
    /// judgement of the whole check.
    fn fold_into(&mut self, listed: &str) {
        let results = std::mem::take(&mut self.outcome.results);
        let own = results.iter().find(|result| result.is_unexpected_violation());
        let Some(own) = own.or_else(|| results.iter().find(|result| result.property == listed)) else {
            self.outcome.results =
                results.into_iter().filter(|result| result.judgement != Judgement::Met).collect();
            return;
        };

        let mut whole = own.clone();
        let is_unmet = |result: &&PropertyResult| matches!(result.judgement, Judgement::Unmet(_));
        let failed = || results.iter().filter(|result| result.judgement != Judgement::Met);
        let worst = failed().find(is_unmet).or_else(|| failed().next());
        if let Some(worst) = worst.filter(|_| !own.is_unexpected_violation()) {
            let gaps = Vec::from_iter(failed().flat_map(|result| result.gaps.clone()));
            whole.conclusion = worst.conclusion.clone();
            if worst.gaps.is_empty() {
                whole.judgement = worst.judgement.clone();
                whole.gaps.clear();
                self.outcome.advice.extend(gaps.iter().map(Gap::to_string));
            } else {
                let judgement = if is_unmet(&worst) { Judgement::Unmet } else { Judgement::Undecided };
                whole.judgement = judgement(in_words(&gaps));
                whole.gaps = gaps;
            }
        }
        self.outcome.results = vec![whole];
    }

    /// Adds to the bounds of a sampled result what the runs had to trigger and take, and what they did not. A project can
    /// pin both lists, and so see a new excuse in a diff.
    fn record_obligations(&mut self) {
        let Evidence { claims, remarks, extent, method, .. } = self.evidence;
        if *method != Method::Random || !matches!(extent, Extent::Sampled { .. }) {
            return;
        }

        for (key, is_required) in [("required", true), ("excused", false)] {
            let is_listed = |claim: &&Tested| {
                is_required
                    == (self.ability(claim) == Ability::Decides
                        && self.terms.excuse(&demand_of(claim)).is_none())
            };
            let actions = remarks.demands.iter().filter(|demand| {
                matches!(
                    demand.gap,
                    Gap::Untaken(_) | Gap::Unperformed(_) | Gap::Uncounted(_) | Gap::Unfired(_)
                ) && is_required == self.terms.excuse(demand).is_none()
            });
            let lists = json!({
                "claims": BTreeSet::from_iter(claims.iter().filter(is_listed).map(|claim| &claim.id)),
                "actions": BTreeSet::from_iter(actions.map(|demand| demand.gap.name())),
            });
            for result in &mut self.outcome.results {
                result.bounds.insert(key.to_owned(), lists.clone());
            }
        }
    }

    fn result(&self, property: &str, text: &str, expect: Expect, conclusion: Conclusion) -> PropertyResult {
        let effort = self.evidence.effort;
        PropertyResult {
            conclusion,
            unique_states: effort.unique_states,
            transitions: effort.transitions,
            depth: effort.depth,
            cpu_seconds: effort.cpu_seconds,
            wall_seconds: effort.wall_seconds,
            ..PropertyResult::new(&self.terms.identity, property, text, expect)
        }
    }
}

/// Whether a run violates the claim, or a search has shown that none reaches it.
fn is_false(claim: &Tested) -> bool {
    matches!(claim.finding, Some(Conclusion::Violated | Conclusion::Unreached))
}

fn demand_of(claim: &Tested) -> Demand {
    let gap = if claim.kind == ClaimKind::Sometimes { Gap::Unreached } else { Gap::Untriggered };
    Demand { gap: gap(claim.id.clone()), count: claim.triggers, need: Need::Required }
}

/// Whether the terms let the check pass although `limit` has cut it.
fn accepts(terms: &Terms, limit: &Limit) -> bool {
    terms.waivers.reason(Gap::LIMIT).is_some()
        && terms.identity.deviations().is_none()
        && !matches!(limit, Limit::Interrupted | Limit::Panic | Limit::Lost(_))
}

fn in_words(gaps: &[Gap]) -> String {
    Vec::from_iter(gaps.iter().map(Gap::to_string)).join("; ")
}

fn cut_at(limit: &Limit) -> String {
    match limit {
        Limit::Interrupted => limit.to_string(),
        Limit::Stopped => "the check stopped at another result".to_owned(),
        _ => format!("cut at {limit}"),
    }
}

/// Compares the conclusion of one property with its expectation.
fn compare(result: &PropertyResult, terms: &Terms) -> Judgement {
    let PropertyResult { property: id, expect, .. } = result;
    let missed = expect.participle();
    let unmet = match (*expect, &result.conclusion) {
        (Expect::Holds, Conclusion::Complete | Conclusion::Sampled { .. }) => return Judgement::Met,
        (Expect::Reachable { .. }, Conclusion::Sampled { .. }) if result.triggers > 0 => {
            return Judgement::Met;
        }
        (Expect::Violated { .. }, Conclusion::Violated)
            if let Some(cause) = &terms.cause
                && let found = result.sentence.as_deref().unwrap_or_default()
                && !found.contains(cause) =>
        {
            format!(
                "expected a failure with {cause:?}, found another: {}",
                found.lines().next().unwrap_or_default()
            )
        }
        (Expect::Violated { steps: expected }, Conclusion::Violated)
        | (Expect::Reachable { steps: expected }, Conclusion::Reached) => {
            match (expected, result.trace_steps) {
                (Some(expected), Some(found)) if expected as usize != found => {
                    format!(
                        "{id}: expected a shortest run of {}, found one of {found}",
                        plural(expected, "step")
                    )
                }
                _ => return Judgement::Met,
            }
        }

        (_, Conclusion::Bounded { limit: Limit::Panic, .. }) => {
            format!("{} panicked", culprit(terms.identity.runs_code))
        }
        (_, Conclusion::Bounded { .. }) if result.deviations().is_some() => return Judgement::Met,
        (Expect::Holds, Conclusion::Bounded { limit, .. }) if accepts(terms, limit) => return Judgement::Met,
        (_, Conclusion::Bounded { limit, .. }) if accepts(terms, limit) => {
            format!("{id} is not {missed} before the search was cut ({limit})")
        }
        (_, Conclusion::Bounded { limit, .. }) => {
            return Judgement::Undecided(match limit {
                Limit::Deviations(_) if result.triggers == 0 || *expect != Expect::Holds => {
                    format!("{id} is not {missed} within {limit}")
                }
                Limit::Unevaluated(why) => format!("{id} is not evaluated: {why}"),
                limit => cut_at(limit),
            });
        }

        (_, Conclusion::Unsound { why }) => why.clone(),
        (Expect::Violated { .. }, Conclusion::Unreached) => {
            format!("{id} is never reached, and so has no run: pass `None` as the number of steps")
        }
        (Expect::Violated { .. }, _) if terms.has_chosen_seeds => {
            return Judgement::Undecided(format!("none of these runs refutes {id}"));
        }
        (Expect::Violated { .. }, _) => format!("a refutation of {id} was expected, and none was found"),
        (_, Conclusion::Vacuous) => Gap::Untriggered(id.clone()).to_string(),
        (Expect::Reachable { .. }, _) => Gap::Unreached(id.clone()).to_string(),
        (Expect::Holds, _) => "expected to hold, but does not".to_owned(),
    };
    Judgement::Unmet(unmet)
}

impl PropertyResult {
    /// Compares the conclusion with the expectation, by the rule of every check.
    pub fn judge(mut self) -> PropertyResult {
        self.judgement = compare(&self, &Terms::new(Identity::default()));
        self
    }
}
