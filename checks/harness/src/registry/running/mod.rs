//! Runs a [`Search`], and turns the engine's report into results and traces.

mod further;

use super::after_cut::Beginning;
use super::any_live::AnyLive;
use super::check::{Check, Outcome, Property};
use super::context::Context;
use super::identity::Identity;
use super::live::Live;
use super::live_model::LiveModel;
use super::omitted::Omitted;
use super::result::{Conclusion, Expect, Judgement, PropertyResult};
use super::search::{Remarks, Search, Terms};
use super::searched::{Searched, Typed};
use super::untyped::{State, Untyped};
use crate::after_cut::search_after_cut;
use crate::caveats::{ALSO_ASSUMES, NOT_EVALUATED};
use crate::engine::{Ended, Finding, Limits, Options, Report, Stop, Store, assumptions};
use crate::guard::{caught, quietly};
use crate::trace::{CheckInfo, NO_PANIC, explain_growth};
use crate::verdict::{INTERRUPTED, PANIC, Run, STOPPED, Verdict};
use quorate_spec::{Claims, Fairness, Kind, Spec};
use std::fmt::Debug;
use std::hash::Hash;
use std::path::PathBuf;
use std::sync::Arc;

impl<M> From<Search<M>> for Check
where
    M: Spec + Send + Sync + 'static,
    M::State: Clone + Hash + Eq + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    fn from(search: Search<M>) -> Check {
        let Search { model, form, terms, stop, limits, after, rust, uncompared, symmetric } = search;
        let live = Live::with(Arc::clone(&model), form, terms.identity.clone(), rust);
        let typed = Typed { model, written: form.written, after, symmetric };
        check(Arc::new(typed), live.untyped, terms, Settings { stop, limits, uncompared })
    }
}

#[derive(Clone, Copy)]
struct Settings {
    stop: Stop,
    limits: Limits,
    uncompared: &'static [&'static str],
}

fn check(typed: Arc<dyn Searched>, live: Arc<AnyLive>, terms: Terms, settings: Settings) -> Check {
    let replays = Arc::<AnyLive>::clone(&live);
    // A panic of the model is ignored here; it occurs again when the check runs, and is reported there.
    let claims = quietly(|| live.claims()).unwrap_or_default();
    let claims = claims.into_iter().filter(|claim| terms.reports(&claim.id));
    let properties =
        claims.map(|claim| Property { expect: terms.expectation(&claim), id: claim.id, text: claim.text });
    let (identity, properties, tier) = (terms.identity.clone(), properties.collect(), terms.tier);
    let has_after = typed.has_after();
    let is_bounded = terms.deviations.is_some();

    let with_deviations = {
        let typed = Arc::clone(&typed);
        let live = Arc::clone(&live);
        let terms = terms.clone();
        move |max| check(Arc::clone(&typed), Arc::clone(&live), terms.with_deviations(max), settings)
    };

    let run = move |context: &Context, stem: &str| {
        let running = Running { terms: &terms, live: &live, context, stem };
        let options = running.options(settings);
        let beginning = Beginning::now(&options.limits);
        let search = |options: &Options| running.search(&*typed, options, settings.uncompared);
        let mut report = search(&options);
        // The callback reads what the model has counted, which a further search would reset.
        let after = has_after.then(|| caught(|| typed.after()));
        if !is_bounded {
            let options = Options { limits: beginning.remaining(options.limits), ..options.clone() };
            search_after_cut((&live.model, live.form), &mut report, &options, &search);
        }

        let mut outcome = running.outcome(&report, after);
        if report.is_too_large() {
            running.look_further(&*typed, &report, (&options, &beginning), &mut outcome);
            outcome.add_to_cut(|| explain_growth(&live.model, live.form, &|| typed.growth()));
        }
        outcome
    };

    let mut check =
        Check::custom(identity, properties, run).in_tier(tier).replays_in(replays).split(has_after);
    check.with_deviations = Some(Box::new(with_deviations));
    if is_bounded {
        check.unsplit = Some("a search with a bound on deviations is not split");
    }
    check
}

/// One execution of a search check. The model is type-erased, so that this code is compiled once.
struct Running<'a> {
    terms: &'a Terms,
    /// The type-erased model, which records the traces.
    live: &'a AnyLive,
    context: &'a Context,
    /// The prefix of the names of the files that the check writes.
    stem: &'a str,
}

impl Running<'_> {
    fn options(&self, Settings { stop, limits, .. }: Settings) -> Options {
        let Identity { protocol, model, .. } = &self.terms.identity;
        let limits = limits.or(self.context.limits);
        let has_length = |expect: &Expect| matches!(expect, Expect::Reachable { steps: Some(_) });
        let shortest_witnesses = self.terms.expect.values().any(has_length);
        Options { stop, limits, shortest_witnesses, ..self.context.options(&format!("{protocol} {model}")) }
    }

    fn search(
        &self,
        typed: &dyn Searched,
        options: &Options,
        uncompared: &'static [&'static str],
    ) -> Report<Untyped> {
        let mut claims = Claims::default();
        self.live.model.claims(&mut claims);
        let claims = claims.as_slice();

        let why_unreduced = if claims.iter().any(|claim| claim.liveness().is_some()) {
            Some("liveness needs every cycle")
        } else {
            (options.store == Store::Audit).then_some("an audit compares every state")
        };
        if why_unreduced.is_none()
            && self.terms.deviations.is_none()
            && let Some(report) = typed.search_symmetric(options, claims)
        {
            return report;
        }

        let omitted = Omitted::new(self.live, uncompared);
        let mut report = typed.search(options, self.terms.deviations.map(Into::into), claims, &omitted);
        omitted.add_to(&mut report);
        if let Some(why) = why_unreduced.filter(|_| typed.has_symmetry()) {
            report.remarks.lines.push(format!("the symmetry reduction is off, because {why}"));
        }
        report
    }

    /// Builds the results. `after` is the result of the [`Search::after`] callback, or its panic message.
    fn outcome(&self, report: &Report<Untyped>, after: Option<Result<Remarks, String>>) -> Outcome {
        let mut outcome = Outcome::default();
        let mut remarks = vec![report.remarks.clone()];
        remarks.extend(after.map(|after| {
            after.unwrap_or_else(|message| Remarks {
                failures: vec![format!("the `after` callback panicked: {message}")],
                ..Remarks::default()
            })
        }));
        let mut left_out = Vec::new();
        for Remarks { reductions, lines, failures, undecided, .. } in remarks {
            left_out.extend(undecided);
            outcome.lines.extend(reductions.into_iter().map(|reduction| format!("reduced: {reduction}")));
            outcome.lines.extend(lines);
            let results = failures.into_iter().map(|failure| self.failure(report, "premises", failure));
            outcome.results.extend(results);
        }
        let is_broken = |finding: &Finding<Untyped>| matches!(finding.verdict, Verdict::Violated(_));
        let is_flawed = self.is_flawed(report);
        for finding in &report.findings {
            let id = finding.claim.id();
            let is_reported = self.terms.reports(id) || (!is_flawed && is_broken(finding));
            if is_reported && self.context.wants(id) {
                outcome.results.push(self.finding(report, finding));
            }
        }
        for (id, why) in left_out {
            if !self.terms.reports(&id) || !self.context.wants(&id) {
                continue;
            }
            // A claim with this id is only a part of the property. It can refute the whole, but not prove it.
            match outcome.results.iter_mut().find(|result| result.property == id) {
                Some(part) if part.judgement != Judgement::Met || part.expect != Expect::Holds => {}
                Some(part) => *part = self.undecided(report, &id, &why),
                None => outcome.results.push(self.undecided(report, &id, &why)),
            }
        }
        if self.context.property.is_none() {
            outcome.results.extend(self.coverage(report));
            outcome.results.extend(self.audit(report));
            if self.terms.overlooks_its_defect() {
                let why = "a defect is planted, but no violation is expected: add `.violated(id, None)` or `.survives()`";
                outcome.results.push(self.failure(report, "planted", why.to_owned()));
            }
            if report.lacks_claims() {
                outcome.results.push(self.failure(report, "claims", "the model has no claims".to_owned()));
            }
        }
        outcome.lines.extend(report.lines());
        if let (Ended::Bounded { limit, .. }, Some(reason)) = (&report.ended, self.terms.may_be_cut)
            && self.terms.accepts_cut()
        {
            outcome.lines.push(format!("{NOT_EVALUATED}the states beyond {limit} ({reason})"));
        }
        outcome.results.extend(self.premises(report));
        outcome.results.extend(self.panic(report));
        outcome.collision_odds = report.collision_odds;
        outcome
    }

    fn result(&self, report: &Report<Untyped>, property: &str, text: &str, expect: Expect) -> PropertyResult {
        PropertyResult {
            unique_states: report.unique_states,
            transitions: report.transitions,
            depth: report.depth,
            cpu_seconds: report.cpu_seconds,
            wall_seconds: report.wall_seconds,
            ..PropertyResult::new(&self.terms.identity, property, text, expect)
        }
    }

    /// The result of one claim, compared with its expectation. If the verdict has a run, this also writes the
    /// run's trace.
    fn finding(&self, report: &Report<Untyped>, finding: &Finding<Untyped>) -> PropertyResult {
        let claim = &finding.claim;
        let listed = self.live.claims().into_iter().find(|info| info.id == claim.id());
        let expect = listed.map_or(Expect::Holds, |info| self.terms.expectation(&info));
        let mut result = self.result(report, claim.id(), claim.text(), expect);
        result.triggers = finding.triggers;
        if claim.liveness().is_some() {
            let assumed = assumptions(self.live.model.fairness());
            let unstated = report.remarks.lines.iter().filter_map(|line| line.strip_prefix(ALSO_ASSUMES));
            let all = assumed.iter().map(Fairness::to_string).chain(unstated.map(str::to_owned));
            result.bounds.insert("fairness".to_owned(), all.collect());
        }
        result.conclusion = match (&report.ended, conclusion(&finding.verdict)) {
            // The claim was not triggered before the search was cut; it may be triggered later.
            (Ended::Bounded { limit, frontier }, Conclusion::Vacuous)
                if !self.terms.accepts_cut() || limit == INTERRUPTED =>
            {
                Conclusion::Bounded { limit: limit.clone(), frontier: *frontier }
            }
            (_, conclusion) => conclusion,
        };
        if let (Verdict::Unreached, Expect::Violated { steps }) = (&finding.verdict, expect) {
            result.sentence =
                Some("an unreachable claim has no run: pass `None` as the number of steps".to_owned());
            if steps.is_none() && report.ended.is_complete() {
                result.conclusion = Conclusion::Violated;
                result.sentence = Some(format!("{} is never reached", claim.id()));
            }
        }
        if result.conclusion == Conclusion::Vacuous && self.terms.identity.defect.is_some() {
            result.sentence = Some(
                "if the planted defect keeps this claim from being triggered, select the others with `.only(&[…])`"
                    .to_owned(),
            );
        }
        if let (Conclusion::Vacuous, Some(why)) = (&result.conclusion, report.why_vacuous(finding)) {
            result.sentence = Some(why.to_owned());
        }
        if let Conclusion::Bounded { limit, .. } = &result.conclusion
            && report.deviations().is_some()
            && claim.liveness().is_none()
            && result.deviations().is_none()
        {
            let missing = match expect {
                Expect::Holds => "triggered",
                Expect::Violated { .. } => "refuted",
                Expect::Reachable { .. } => "reached",
            };
            result.sentence = Some(format!("not {missing} within {limit}"));
        }
        if let Some(run) = finding.verdict.run() {
            result.trace_steps = Some(run.len());
            let unmet = result.unmet(self.terms.accepts_cut());
            let about = CheckInfo { property: claim.id().to_owned(), unmet, ..self.about(report, expect) };
            (result.trace, result.sentence) = self.save(run, about, claim.id());
        }
        result.judge(self.terms.accepts_cut())
    }

    /// Whether a known defect accounts for violations of claims that the check does not list. If the check
    /// expects violations, this is true when one of them was found. Otherwise it is true when a defect is
    /// planted.
    fn is_flawed(&self, report: &Report<Untyped>) -> bool {
        let expected = |id: &str| matches!(self.terms.expect.get(id), Some(Expect::Violated { .. }));
        let mut broken = report
            .findings
            .iter()
            .filter(|one| matches!(one.verdict, Verdict::Violated(_) | Verdict::Unreached));
        match self.terms.expect.keys().any(|id| expected(id)) {
            true => broken.any(|finding| expected(finding.claim.id())),
            false => self.terms.identity.defect.is_some(),
        }
    }

    fn about(&self, report: &Report<Untyped>, expect: Expect) -> CheckInfo {
        let expect = expect.word().to_owned();
        CheckInfo { expect, exhaustive: report.ended.is_complete(), ..self.live.about() }
    }

    /// Writes the run's trace. Returns its file and the finding in one sentence.
    fn save(&self, run: &Run<Untyped>, about: CheckInfo, name: &str) -> (Option<PathBuf>, Option<String>) {
        let (file, sentence) = self.live.save(&|| run.clone(), about, self.context, self.stem, name);
        (file, Some(sentence))
    }

    /// Reports whether every kind of action was taken. This is not required of a search that stopped early on
    /// purpose.
    fn coverage(&self, report: &Report<Untyped>) -> Option<PropertyResult> {
        if matches!(report.ended, Ended::Stopped | Ended::Panicked { .. }) || !self.terms.only.is_empty() {
            return None;
        }
        let waived = |kind: &str| self.terms.waived.iter().find(|(name, _)| *name == kind);
        let unhit: Vec<&str> =
            report.unhit().iter().map(|kind| kind.0).filter(|kind| waived(kind).is_none()).collect();
        let taken = |kind: &Kind| report.coverage.iter().any(|(other, count)| other == kind && *count > 0);
        let undeclared: Vec<&str> =
            report.undeclared().into_iter().filter(taken).map(|kind| kind.0).collect();
        let mut result = self.result(
            report,
            "coverage",
            "every kind of action is taken",
            Expect::Reachable { steps: None },
        );
        result.triggers = report.coverage.iter().filter(|(_, count)| *count > 0).count() as u64;
        result.conclusion = match &report.ended {
            Ended::Bounded { limit, frontier } if !unhit.is_empty() => {
                Conclusion::Bounded { limit: limit.clone(), frontier: *frontier }
            }
            _ if unhit.is_empty() && undeclared.is_empty() && result.triggers > 0 => Conclusion::Reached,
            _ => Conclusion::Unreached,
        };
        let mut result = result.judge(self.terms.accepts_cut());
        if matches!(result.judgement, Judgement::Unmet(_)) {
            result.judgement = Judgement::Unmet(match (unhit.is_empty(), undeclared.is_empty()) {
                (false, _) => format!("never taken: {}", unhit.join(", ")),
                (true, false) => format!("taken, but not declared: {}", undeclared.join(", ")),
                (true, true) => "no action was ever taken".to_owned(),
            });
        }
        let mut reasons: Vec<String> = self
            .terms
            .waived
            .iter()
            .map(|(kind, reason)| format!("{kind} need not be taken: {reason}"))
            .collect();
        if report.deviations().is_some() && !unhit.is_empty() {
            reasons.push(format!("not taken within the bound: {}", unhit.join(", ")));
        }
        result.sentence = (!reasons.is_empty()).then(|| reasons.join("; "));
        Some(result)
    }

    /// Reports whether `Hash` agrees with `Eq`. There is a result only if the search ran in audit mode, or if
    /// the sampled states revealed a disagreement.
    fn audit(&self, report: &Report<Untyped>) -> Option<PropertyResult> {
        let audit = report.audit.as_ref().or((!report.sample.is_clean()).then_some(&report.sample))?;
        let mut result = self.result(report, "hash", "`Hash` agrees with `Eq` on states", Expect::Holds);
        result.triggers = audit.compared;
        let cut = |limit: &str, frontier| Conclusion::Bounded { limit: limit.to_owned(), frontier };
        result.conclusion = match &report.ended {
            _ if !audit.is_clean() => Conclusion::Violated,
            Ended::Complete => Conclusion::Complete,
            Ended::Bounded { limit, frontier } => cut(limit, *frontier),
            Ended::Stopped => cut(STOPPED, 0),
            Ended::Panicked { .. } => cut(PANIC, 0),
            Ended::Empty => Conclusion::Vacuous,
        };
        let pair = [&audit.alike, &audit.apart].into_iter().flatten().next();
        let states = pair.map_or_else(String::new, |pair| self.both(pair));
        result.sentence = (!audit.is_clean()).then(|| audit.failures().join("; ") + &states);
        Some(result.judge(self.terms.accepts_cut()))
    }

    /// Reports a failure if one of these assumptions of the search is false: the model is deterministic, and
    /// the canonical form merges only equivalent states.
    fn premises(&self, report: &Report<Untyped>) -> Vec<PropertyResult> {
        let mut results = Vec::new();
        for impurity in &report.impure {
            let at = impurity
                .at
                .as_ref()
                .map_or_else(String::new, |state| format!("\n      in {}", self.text(state)));
            let values = impurity.values.as_ref().map_or_else(String::new, |pair| self.both(pair));
            let sentence = format!("the model is not a function of its state: {}{at}{values}", impurity.says);
            results.push(self.failure(report, "function", sentence));
        }
        for broken in &report.asymmetries {
            let states = report.merged.as_ref().map_or_else(String::new, |pair| self.both(pair));
            results.push(self.failure(report, "symmetry", format!("{broken}{states}")));
        }
        results
    }

    fn both(&self, (one, other): &(State, State)) -> String {
        format!("\n      one   {}\n      other {}", self.text(one), self.text(other))
    }

    fn text(&self, state: &State) -> String {
        serde_json::Value::Object(self.live.form.vars(&self.live.model, state)).to_string()
    }

    fn panic(&self, report: &Report<Untyped>) -> Option<PropertyResult> {
        let Ended::Panicked { message, run, .. } = &report.ended else { return None };
        let text = PropertyResult::no_panic(&self.terms.identity).text;
        let mut result = self.result(report, NO_PANIC, &text, Expect::Holds);
        result.conclusion = Conclusion::Violated;
        result.trace_steps = Some(run.len());
        let (panic, unmet) = (Some(message.clone()), result.unmet(self.terms.accepts_cut()));
        let about = CheckInfo { panic, unmet, ..self.about(report, Expect::Holds) };
        (result.trace, result.sentence) = self.save(run, about, NO_PANIC);
        Some(result.judge(self.terms.accepts_cut()))
    }

    /// The result of a property that the model could not turn into a claim.
    fn undecided(&self, report: &Report<Untyped>, property: &str, why: &str) -> PropertyResult {
        let result = self.result(report, property, "a property of the model", Expect::Holds);
        let conclusion = Conclusion::Bounded { limit: format!("{NOT_EVALUATED}{why}"), frontier: 0 };
        PropertyResult { conclusion, ..result }.judge(false)
    }

    fn failure(&self, report: &Report<Untyped>, property: &str, sentence: String) -> PropertyResult {
        let result = self.result(report, property, "the result of the check is meaningful", Expect::Holds);
        let (conclusion, judgement) = (Conclusion::Vacuous, Judgement::Unmet(sentence));
        PropertyResult { conclusion, judgement, ..result }
    }
}

fn conclusion(verdict: &Verdict<Untyped>) -> Conclusion {
    match verdict {
        Verdict::Complete { .. } => Conclusion::Complete,
        Verdict::Bounded { limit, .. } if limit.starts_with(PANIC) => {
            Conclusion::Bounded { limit: PANIC.to_owned(), frontier: 0 }
        }
        Verdict::Bounded { limit, frontier } => {
            Conclusion::Bounded { limit: limit.clone(), frontier: *frontier }
        }
        Verdict::Violated(_) => Conclusion::Violated,
        Verdict::Reached(_) => Conclusion::Reached,
        Verdict::Unreached => Conclusion::Unreached,
        Verdict::Vacuous => Conclusion::Vacuous,
        Verdict::Unsound { why } => Conclusion::Unsound { why: why.clone() },
    }
}
