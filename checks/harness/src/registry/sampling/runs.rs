//! Runs a [`Sampling`](super::Sampling) check, and turns the sample into results and traces.

use super::counts::{Counts, Exercised};
use crate::engine::{Limits, full, resident_bytes};
use crate::escape::visible;
use crate::guard::{caught, culprit, quietly};
use crate::plural::plural;
use crate::registry::check::{Outcome, Property};
use crate::registry::context::Context;
use crate::registry::live::Live;
use crate::registry::live_model::ClaimInfo;
use crate::registry::obligations::Obligations;
use crate::registry::result::{Conclusion, Expect, Judgement, PropertyResult};
use crate::registry::search::Remarks;
use crate::simulate::{Panicked, Plan, Sample, Sampled, Spread, Steering, runs_on};
use crate::stated;
use crate::trace::{CheckInfo, NO_PANIC};
use crate::verdict::{INTERRUPTED, PANIC, Run};
use quorate_spec::{Claim, Shape, Spec, Violation};
use std::fmt::Debug;
use std::hash::Hash;
use std::io::Write;
use std::sync::Once;
use std::time::Instant;

/// The default limit on memory growth during one check's random runs; [`Context::limits`] overrides it. No check
/// should need this much, because caches are cleared after each run.
const MAX_BYTES: u64 = 4 << 30;

/// What the runs of a check must achieve for it to pass.
pub(super) struct Demands<M: Spec> {
    pub(super) exercised: Vec<&'static str>,
    pub(super) triggered: &'static [&'static str],
    /// The reason why runs may reach the step limit although the model has `at_end` claims.
    pub(super) unfinished: Option<&'static str>,
    pub(super) after: Option<fn(&M) -> Remarks>,
}

/// One execution of a random-run check.
pub(super) struct Runs<'a, M: Spec> {
    pub(super) live: &'a Live<M>,
    /// The property under which the result is reported.
    pub(super) listed: Property,
    pub(super) plan: Plan,
    pub(super) steering: Steering<M>,
    pub(super) demands: &'a Demands<M>,
    pub(super) context: &'a Context,
    pub(super) stem: &'a str,
}

impl<M> Runs<'_, M>
where
    M: Spec + Send + Sync + 'static,
    M::State: Clone + Hash + Send + Sync + 'static,
    M::Action: Clone + Debug + Send + Sync + 'static,
{
    pub(super) fn run(&self) -> Outcome {
        let start = Instant::now();
        let id = self.listed.id.as_str();
        let mut known = self.live.claims();
        known.retain(|claim| !claim.is_liveness() || claim.id == id);
        let mut result = self.result(id, &self.listed.text, self.listed.expect);
        if let Some(problem) = unknown(&known, id, self.demands.triggered, self.steering.untested) {
            (result.judgement, result.sentence) = (Judgement::Unmet(problem), None);
            return Outcome { results: vec![result], ..Outcome::default() };
        }
        self.live.model().before_runs();
        let Spread { sample, panicked, cpu_seconds } = self.sample();
        let counts = self.counts(&sample);
        (result.transitions, result.conclusion) = (sample.steps, counts.conclusion());
        self.broken(&mut result, &sample);
        result.triggers = counts.tested(&result.property).max(u64::from(result.trace_steps.is_some()));
        let is_found = result.conclusion == Conclusion::Violated || result.sentence.is_some();
        let Remarks { mut lines, failures, .. } = match panicked {
            None => self.after(),
            Some(_) => Remarks::default(),
        };
        if !is_found && panicked.is_none() {
            self.obligations(&counts).record(&lines, &mut result);
        }
        let mut idle = [counts.idle(&self.demands.exercised), failures].concat();
        if idle.is_empty() && result.triggers == 0 && self.context.property.is_some() {
            // An exempt claim that was selected by name must not pass without a trigger.
            idle.push(format!("never triggered: {id}"));
        }
        let mut result = match (&panicked, &sample.cut, is_found) {
            (_, _, true) => result.judge(false),
            (Some(_), _, _) => Self::cut(result, PANIC),
            (None, Some(limit), _) => Self::cut(result, limit),
            (None, None, _) => self.judge_ends(self.judge(result, &idle), &counts),
        };
        if !is_found && panicked.is_none() {
            lines.extend(counts.without_end());
            lines.extend(self.demands.unfinished.map(|why| format!("runs need not end: {why}")));
        }
        lines.extend(stated::unsampled(self.live.model()));
        let elapsed = start.elapsed().as_secs_f64();
        (result.wall_seconds, result.cpu_seconds) = (elapsed, cpu_seconds.unwrap_or(elapsed));
        lines.insert(0, counts.summary(&self.plan.seeds, elapsed, sample.cut.is_some()));
        if result.expect == Expect::Holds && result.property == id && known.len() > 1 && sample.steps > 0 {
            lines
                .push(format!("the result of {id} covers all {} claims that the runs evaluate", known.len()));
        }
        // Following the advice would end the draw of rare kinds, which covers what it advises.
        if self.steering.pick.is_none() && !self.steering.draws_rare {
            lines.extend(counts.advice());
        }
        lines.extend(counts.triggers(self.demands.triggered));
        lines.extend(self.reproduce_hint(&sample, panicked.as_ref()));
        if result.conclusion == Conclusion::Unreached
            && crate::seed::requested() == Some(self.plan.seeds.start)
        {
            lines.push(format!("reproduce: QUORATE_SEED={}", self.plan.seeds.start));
        }
        if sample.runs == 0 && sample.cut.is_some() {
            lines = vec![format!("seeds {:?}, cut before the first run", self.plan.seeds)];
        }
        let mut results = vec![result];
        results.extend(panicked.map(|panicked| self.panic(panicked)));
        Outcome { results, lines, ..Outcome::default() }
    }

    /// Makes the runs.
    fn sample(&self) -> Spread<M> {
        let (model, stop) = (self.live.model(), self.stopper());
        let threads = (self.context.threads, self.context.crew.as_deref());
        let first = Once::new();
        let announce = |claim: &Claim<M>, seed: u64, run: &Run<M>| {
            if self.listed.expect == Expect::Holds {
                first.call_once(|| announce(self.stem, seed, run.len(), &violation(model, claim, run)));
            }
        };
        runs_on(threads, model, &self.plan, &self.steering, &stop, &announce)
    }

    fn result(&self, id: &str, text: &str, expect: Expect) -> PropertyResult {
        let mut result = PropertyResult::new(self.live.identity(), id, text, expect);
        result.bounds.insert("seeds".to_owned(), format!("{:?}", self.plan.seeds).into());
        result
    }

    /// Returns a function that gives a reason to stop, if there is one: an interrupt, or full memory.
    fn stopper(&self) -> impl Fn() -> Option<String> {
        let held = resident_bytes().unwrap_or(0);
        let limits = self.context.limits.or(Limits { bytes: Some(MAX_BYTES), ..Limits::default() });
        move || match self.context.is_interrupted() {
            true => Some(INTERRUPTED.to_owned()),
            false => full(&limits, held),
        }
    }

    fn cut(result: PropertyResult, limit: &str) -> PropertyResult {
        let conclusion = Conclusion::Bounded { limit: limit.to_owned(), frontier: 0 };
        PropertyResult { conclusion, ..result }.judge(false)
    }

    /// Collects the remarks that the model and the check's `after` callback make once the runs have ended.
    fn after(&self) -> Remarks {
        let model = self.live.model();
        let result = caught(|| {
            let mut remarks = model.after_runs();
            let more = self.demands.after.map(|after| after(model)).unwrap_or_default();
            remarks.lines.extend(more.lines);
            remarks.failures.extend(more.failures);
            remarks
        });
        result.unwrap_or_else(|message| Remarks {
            failures: vec![format!("the `after` callback or `after_runs` panicked: {message}")],
            ..Remarks::default()
        })
    }

    /// A hint on how to reproduce the run that violated a claim or panicked: a command, or a builder call in a test.
    fn reproduce_hint(&self, sample: &Sample<M>, panicked: Option<&Panicked<M>>) -> Option<String> {
        let broken = sample.broken().map(|(_, seed, _)| seed).next();
        let seed = broken.or_else(|| panicked.and_then(|panicked| panicked.seed))?;
        Some(self.context.reproduce_hint(self.live.identity(), seed))
    }

    /// Judges a set of runs that found no violation. The check fails if the runs have coverage gaps (`idle`).
    /// With `--seeds`, gaps make the result undecided instead, because the user may have chosen too few seeds.
    fn judge(&self, mut result: PropertyResult, idle: &[String]) -> PropertyResult {
        let has_custom_seeds = self.context.seeds.is_some();
        let is_idle = !idle.is_empty();
        if is_idle && !has_custom_seeds {
            result.conclusion = Conclusion::Unreached;
            result.sentence = Some(idle.join("; "));
            result.judgement = Judgement::Unmet("not everything was exercised".to_owned());
            return result;
        }
        let result = result.judge(false);
        let why = match self.listed.expect {
            Expect::Violated { .. } => "none of these runs refutes it".to_owned(),
            _ => idle.join("; "),
        };
        let is_open = has_custom_seeds && (is_idle || result.judgement != Judgement::Met);
        let judgement = Judgement::Cut(format!("seeds {:?}: {why}", self.plan.seeds));
        if is_open { PropertyResult { judgement, ..result } } else { result }
    }

    /// Turns a pass into an undecided result if the step limit cut runs, because such a run may never end.
    fn judge_ends(&self, mut result: PropertyResult, counts: &Counts<'_>) -> PropertyResult {
        if result.judgement != Judgement::Met || self.demands.unfinished.is_some() || !counts.misses_ends() {
            return result;
        }
        let advice = "raise `.steps(…)`, or allow such runs with `.unfinished(reason)`";
        result.sentence = Some(format!("{}: {advice}", counts.without_end().join("; ")));
        let limit = plural(self.plan.steps, "step");
        result.conclusion = Conclusion::Bounded { limit, frontier: counts.unfinished };
        result.judge(false)
    }

    fn obligations(&self, counts: &Counts<'_>) -> Obligations<'static> {
        let kinds = Vec::from_iter(self.live.model().kinds().iter().map(|kind| kind.0));
        counts.obligations(&kinds, &self.demands.exercised)
    }

    fn counts<'s>(&self, sample: &'s Sample<M>) -> Counts<'s> {
        let mut claims = Vec::new();
        for Sampled { claim, triggers, runs, found, .. } in &sample.claims {
            // Runs need not end, so they must trigger a liveness claim only if the result is listed under it.
            if claim.liveness().is_some() && claim.id() != self.listed.id {
                continue;
            }
            let is_sometimes = matches!(claim.shape(), Shape::Sometimes(_));
            let tested = if is_sometimes { u64::from(found.is_some()) } else { *triggers };
            let is_about_ends = matches!(claim.shape(), Shape::AtEnd(_));
            claims.push(Exercised { id: claim.id(), is_about_ends, tested, runs: *runs });
        }
        let Sample { runs, steps, slowed, cornered, until_last_request, ref coverage, ref tally, .. } =
            *sample;
        let Steering { rare, untested, .. } = self.steering;
        let unfinished = sample.unfinished();
        Counts {
            claims,
            runs,
            steps,
            unfinished,
            slowed,
            cornered,
            until_last_request,
            coverage,
            tally,
            rare,
            untested,
        }
    }

    fn about(&self, seed: Option<u64>) -> CheckInfo {
        let mut about = CheckInfo {
            engine: "random runs".to_owned(),
            seed: seed.map(|seed| seed.to_string()),
            ..self.live.about()
        };
        about.config.insert("seeds".to_owned(), format!("{:?}", self.plan.seeds).into());
        about
    }

    /// Reports the first run that violated a claim: shortens it, writes its trace and describes it. If the
    /// check expects one property to be violated, a violation of another property does not meet that
    /// expectation.
    fn broken(&self, result: &mut PropertyResult, sample: &Sample<M>) {
        let named = sample.broken().find(|(claim, _, _)| claim.id() == result.property);
        let Some((claim, seed, run)) = named.or_else(|| sample.broken().next()) else { return };
        if matches!(result.expect, Expect::Violated { .. }) && claim.id() != result.property {
            result.conclusion = Conclusion::Unreached;
            let (first, own) = (claim.id(), &result.property);
            let hint = format!("if that is the defect, add `.violated({first:?})`");
            result.sentence = Some(format!("seed {seed} breaks {first}, and not {own}: {hint}"));
            return;
        }
        if claim.id() != result.property {
            // While all claims hold, one result covers them. A violation is listed under the violated claim.
            (result.property, result.text) = (claim.id().to_owned(), claim.text().to_owned());
        }
        result.conclusion = Conclusion::Violated;
        let about = CheckInfo {
            property: claim.id().to_owned(),
            expect: result.expect.word().to_owned(),
            unmet: result.unmet(false),
            ..self.about(Some(seed))
        };
        self.save(result, seed, run, about, claim.id());
    }

    /// The `no-panic` result for a run that panicked. Its trace ends at the state whose examination panics.
    fn panic(&self, panicked: Panicked<M>) -> PropertyResult {
        let Panicked { seed, run, message } = panicked;
        let identity = self.live.identity();
        let mut result = self.result(NO_PANIC, &PropertyResult::no_panic(identity).text, Expect::Holds);
        result.conclusion = Conclusion::Violated;
        result.sentence =
            Some(format!("{} panics before any run starts: {message}", culprit(identity.runs_code)));
        if let (Some(seed), Some(mut run)) = (seed, run) {
            announce(
                self.stem,
                seed,
                run.len(),
                &format!("{} panics: {message}", culprit(identity.runs_code)),
            );
            let panics = |run: &Run<M>| quietly(|| self.live.panics_at_end(run)).ok().flatten().is_some();
            if !panics(&run) {
                // Drop the last step if it caused the panic, either in a step claim or while its target state
                // was hashed.
                let before =
                    Run { init: run.init.clone(), steps: run.steps[..run.len().max(1) - 1].to_vec() };
                if panics(&before) {
                    run = before;
                }
            }
            let about = CheckInfo {
                panic: Some(message),
                expect: result.expect.word().to_owned(),
                unmet: result.unmet(false),
                ..self.about(Some(seed))
            };
            self.save(&mut result, seed, &run, about, NO_PANIC);
        }
        result.judge(false)
    }

    fn save(&self, result: &mut PropertyResult, seed: u64, run: &Run<M>, about: CheckInfo, name: &str) {
        let (steps, file, sentence) = self.live.save_shortened(run, about, self.context, self.stem, name);
        (result.trace_steps, result.trace) = (Some(steps), file);
        result.sentence =
            Some(format!("seed {seed}, {} shortened to {steps}: {sentence}", plural(run.len(), "step")));
    }
}

/// Prints a failure on standard error at once, because the other seeds and the shortening may take minutes.
fn announce(check: &str, seed: u64, steps: usize, failure: &str) {
    let check = check.trim_end_matches('-');
    let failure = crate::verdict::error_in(failure).map_or(failure, |_| "an error");
    let line = format!(
        "quorate: {check}: seed {seed}, after {}: {failure}; a shortened run follows",
        plural(steps, "step")
    );
    // libtest would hold back the output of `eprintln!` until the test ends.
    let _ = writeln!(std::io::stderr(), "{}", visible(&line));
}

/// Says that `run` violates `claim`, with the claim's reason if it gives one.
fn violation<M: Spec>(model: &M, claim: &Claim<M>, run: &Run<M>) -> String {
    let states: Vec<_> = run.states().collect();
    let action = run.steps.last().map(|(action, _)| action);
    let broken = format!("{} ({}) is broken", claim.id(), claim.text());
    match quietly(|| claim.reason(&Violation::new(model, &states, action))) {
        Ok(Some(reason)) => format!("{broken}: {}", reason.text),
        _ => broken,
    }
}

/// An error message if the check names a claim that its model does not have.
fn unknown(
    known: &[ClaimInfo],
    listed: &str,
    triggered: &[&str],
    untested: &[(&str, &str)],
) -> Option<String> {
    let known: Vec<&str> = known.iter().map(|claim| claim.id.as_str()).collect();
    let mut named = [&listed].into_iter().chain(triggered).chain(untested.iter().map(|(claim, _)| claim));
    let unknown = named.find(|id| !known.contains(id))?;
    Some(format!("the model has no property {unknown}; it has {}", known.join(", ")))
}
