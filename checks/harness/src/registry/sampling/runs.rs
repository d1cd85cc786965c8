//! One run of a check by random runs: turns the sample into results and traces.

use crate::engine::{Limits, full, resident_bytes};
use crate::guard::{caught, quietly};
use crate::plural::plural;
use crate::registry::check::{Outcome, Property};
use crate::registry::context::Context;
use crate::registry::live::Live;
use crate::registry::result::{Conclusion, Expect, Judgement, NO_PANIC, PropertyResult};
use crate::registry::search::Remarks;
use crate::simulate::{Panicked, Plan, Sample, Spread, Steering, runs_on};
use crate::trace::CheckInfo;
use crate::verdict::{PANIC, Run};
use quorate_spec::{Kind, Shape, Spec};
use std::fmt::Debug;
use std::hash::Hash;
use std::time::Instant;

/// The memory by which this process may grow during the random runs of one check, unless [`Context::limits`] says
/// otherwise. It is more than any check needs, because caches are cleared after each run.
const MOST_BYTES: u64 = 4 << 30;

/// The demands on the runs of a check.
pub(super) struct Demands<M: Spec> {
    pub(super) listed: Property,
    pub(super) exercised: Vec<&'static str>,
    pub(super) triggered: &'static [&'static str],
    pub(super) after: Option<fn(&M) -> Remarks>,
}

/// One run of the check.
pub(super) struct Runs<'a, M: Spec> {
    pub(super) live: &'a Live<M>,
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
        let id = self.demands.listed.id.as_str();
        let known = self.live.claims();
        let mut result = self.result(id, &self.demands.listed.text, self.demands.listed.expect);
        let named = [id].into_iter().chain(self.demands.triggered.iter().copied());
        let named = named.chain(self.steering.untested.iter().map(|(claim, _)| *claim));
        if let Some(unknown) = named.into_iter().find(|id| known.iter().all(|claim| claim.id != *id)) {
            let known: Vec<&str> = known.iter().map(|claim| claim.id.as_str()).collect();
            let problem = format!("the model has no property {unknown}; it has {}", known.join(", "));
            (result.judgement, result.sentence) = (Judgement::Unmet(problem), None);
            return Outcome { results: vec![result], ..Outcome::default() };
        }
        self.live.model().before_runs();
        let Spread { sample, panicked, cpu_seconds } = runs_on(
            (self.context.threads, self.context.crew.as_deref()),
            self.live.model(),
            &self.plan,
            &self.steering,
            &self.stopper(),
        );
        self.count(&mut result, &sample);
        self.broken(&mut result, &sample);
        let is_found = result.conclusion == Conclusion::Violated || result.sentence.is_some();
        let Remarks { mut lines, failures, .. } = match panicked {
            None => self.after(),
            Some(_) => Remarks::default(),
        };
        let idle: Vec<String> = self.idle(&sample).into_iter().chain(failures).collect();
        let mut result = match (&panicked, &sample.cut, is_found) {
            (_, _, true) => result.judge(false),
            (Some(_), _, _) => Self::cut(result, PANIC),
            (None, Some(limit), _) => Self::cut(result, limit),
            (None, None, _) => self.judge(result, &idle),
        };
        let elapsed = start.elapsed().as_secs_f64();
        (result.wall_seconds, result.cpu_seconds) = (elapsed, cpu_seconds.unwrap_or(elapsed));
        lines.insert(0, self.summary(&sample, elapsed));
        if self.demands.listed.expect == Expect::Holds && known.len() > 1 && sample.steps > 0 {
            lines.push(format!("{id} stands for all {} claims that the runs evaluate", known.len()));
        }
        lines.extend(self.advice(&sample));
        lines.extend(self.trigger_counts(&sample));
        lines.extend(self.again(&sample, panicked.as_ref()));
        let mut results = vec![result];
        results.extend(panicked.map(|panicked| self.panic(panicked)));
        Outcome { results, lines, ..Outcome::default() }
    }

    fn result(&self, id: &str, text: &str, expect: Expect) -> PropertyResult {
        let mut result = PropertyResult::new(self.live.identity(), id, text, expect);
        result.bounds.insert("seeds".to_owned(), format!("{:?}", self.plan.seeds).into());
        result
    }

    /// Returns a function that gives a reason to stop, if there is one: an interrupt, or full memory.
    fn stopper(&self) -> impl Fn() -> Option<String> {
        let held = resident_bytes().unwrap_or(0);
        let limits = self.context.limits.or(Limits { bytes: Some(MOST_BYTES), ..Limits::default() });
        move || match self.context.is_interrupted() {
            true => Some("interrupted".to_owned()),
            false => full(&limits, held),
        }
    }

    fn cut(result: PropertyResult, limit: &str) -> PropertyResult {
        let conclusion = Conclusion::Bounded { limit: limit.to_owned(), frontier: 0 };
        PropertyResult { conclusion, ..result }.judge(false)
    }

    /// The remarks after the runs, from the model and from the check.
    fn after(&self) -> Remarks {
        let model = self.live.model();
        let said = caught(|| {
            let mut remarks = model.after_runs();
            let more = self.demands.after.map(|after| after(model)).unwrap_or_default();
            remarks.lines.extend(more.lines);
            remarks.failures.extend(more.failures);
            remarks
        });
        said.unwrap_or_else(|message| Remarks {
            failures: vec![format!("the remarks after the runs panic: {message}")],
            ..Remarks::default()
        })
    }

    /// How to repeat the run that broke a claim, or in which the model panicked: a command, if a program has this check.
    fn again(&self, sample: &Sample<M>, panicked: Option<&Panicked<M>>) -> Option<String> {
        let broken = sample.broken().map(|(_, seed, _)| seed).next();
        let seed = broken.or_else(|| panicked.and_then(|panicked| panicked.seed))?;
        let own = self.live.identity();
        let (program, next) = (&self.context.program, seed.saturating_add(1));
        if program.is_empty() {
            return Some(format!("again: the same check with `.seeds({seed}..{next})`"));
        }
        let scope = if own.scope.is_empty() { String::new() } else { format!(" --scope {}", own.scope) };
        Some(format!("again: {program} check {}{scope} --seeds {seed}..{next}", own.protocol))
    }

    /// The required kinds, events and claims that no run exercised.
    fn idle(&self, sample: &Sample<M>) -> Vec<String> {
        let untaken = self.demands.exercised.iter().filter(|kind| taken(sample, &[kind]) == 0).copied();
        let tallied = sample.tally.iter().filter(|(_, count)| *count == 0).map(|(name, _)| *name);
        let unexercised: Vec<&str> = untaken.chain(tallied).collect();
        let waived = |id: &str| self.steering.untested.iter().any(|(claim, _)| *claim == id);
        let untested: Vec<&str> = sample.vacuous().map(|claim| claim.id()).filter(|id| !waived(id)).collect();
        let idle = [("never exercised", unexercised), ("never triggered", untested)];
        let idle = idle.into_iter().filter(|(_, names)| !names.is_empty());
        idle.map(|(what, names)| format!("{what}: {}", names.join(", "))).collect()
    }

    /// Judges runs that broke nothing. If something was not exercised, the check fails. If the seeds were chosen by the
    /// user, there may be too few of them to conclude this, so the result is undecided instead.
    fn judge(&self, mut result: PropertyResult, idle: &[String]) -> PropertyResult {
        let is_asked = self.context.seeds.is_some();
        let is_idle = !idle.is_empty();
        if is_idle && !is_asked {
            result.conclusion = Conclusion::Unreached;
            result.sentence = Some(idle.join("; "));
            result.judgement = Judgement::Unmet("not everything was exercised".to_owned());
            return result;
        }
        let result = result.judge(false);
        let why = match self.demands.listed.expect {
            Expect::Violated { .. } => "none of these runs refutes it".to_owned(),
            _ => idle.join("; "),
        };
        let is_open = is_asked && (is_idle || result.judgement != Judgement::Met);
        let judgement = Judgement::Cut(format!("seeds {:?}: {why}", self.plan.seeds));
        if is_open { PropertyResult { judgement, ..result } } else { result }
    }

    fn count(&self, result: &mut PropertyResult, sample: &Sample<M>) {
        (result.triggers, result.transitions) = (sample.steps, sample.steps);
        let (seeds, steps, faults) = (sample.runs, sample.steps, taken(sample, self.steering.rare));
        result.conclusion = Conclusion::Sampled { seeds, steps, faults };
    }

    fn summary(&self, sample: &Sample<M>, seconds: f64) -> String {
        let kinds = sample.coverage.iter().map(|(kind, count)| (kind.0, *count));
        let counted: Vec<_> = kinds
            .chain(sample.tally.iter().copied())
            .map(|(name, count)| format!("{name} {count}"))
            .collect();
        let each = 1e3 * seconds / sample.runs.max(1) as f64;
        let step = 1e6 * seconds / sample.steps.max(1) as f64;
        let seeds = &self.plan.seeds;
        format!("seeds {seeds:?}, {each:.1} ms a run, {step:.0} us a step: {}", counted.join(", "))
    }

    /// The remedies for budgets that the runs use up before the protocol gets anywhere.
    fn advice(&self, sample: &Sample<M>) -> Vec<String> {
        let are_timers_early = (1..taken(sample, &["timer"])).contains(&taken(sample, &["deliver"]));
        let are_requests_early = (1..sample.steps / 2).contains(&sample.until_last_request);
        let early = [
            (are_timers_early, "timer", "more timers fired than messages arrived"),
            (are_requests_early, "request", "the requests were used up in the first half of the runs"),
        ];
        let early =
            early.iter().filter(|(is_early, kind, _)| *is_early && !self.steering.rare.contains(kind));
        early.map(|(_, kind, sign)| format!("{sign}: add {kind:?} to `.faults` to make them rare")).collect()
    }

    fn trigger_counts(&self, sample: &Sample<M>) -> Vec<String> {
        let triggered = self.demands.triggered.iter();
        let counts =
            triggered.clone().map(|id| format!("{id} {} in {}", tested(sample, id), runs(sample, id)));
        let counts: Vec<String> = counts.collect();
        let head = format!("times triggered, and in how many of {}", plural(sample.runs, "run"));
        let counts = (!counts.is_empty()).then(|| format!("{head}: {}", counts.join(", ")));
        let edge: Vec<String> = triggered
            .filter(|id| runs(sample, id) < EDGE)
            .map(|id| format!("{id} in {}", runs(sample, id)))
            .collect();
        let head = format!("near the edge, exercised by fewer than {EDGE} runs");
        let edge = (!edge.is_empty()).then(|| format!("{head}: {}", edge.join(", ")));
        let waived = self.steering.untested.iter().filter(|(id, _)| tested(sample, id) == 0);
        let waived = waived.map(|(id, why)| format!("{id} need not be triggered: {why}"));
        counts.into_iter().chain(edge).chain(waived).collect()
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

    /// Reports the first run that broke a claim: shortens it, writes its trace and describes it. If a property is
    /// expected to be broken, a violation of another one does not count.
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
        result.conclusion = Conclusion::Violated;
        let about = CheckInfo {
            property: claim.id().to_owned(),
            expect: result.expect.word().to_owned(),
            unmet: result.unmet(false),
            ..self.about(Some(seed))
        };
        self.save(result, seed, run, about, claim.id());
    }

    /// The run in which the model panicked, up to the state whose examination panics.
    fn panic(&self, panicked: Panicked<M>) -> PropertyResult {
        let Panicked { seed, run, message } = panicked;
        let mut result = self.result(NO_PANIC, "the model does not panic", Expect::Holds);
        result.conclusion = Conclusion::Violated;
        result.sentence = Some(format!("the model panics before any run starts: {message}"));
        if let (Some(seed), Some(mut run)) = (seed, run) {
            let panics = |run: &Run<M>| quietly(|| self.live.panics_at_end(run)).ok().flatten().is_some();
            if !panics(&run) {
                // The panic was in a claim over the last step, or in the digest of the state that it leads to.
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

fn taken<M: Spec>(sample: &Sample<M>, kinds: &[&'static str]) -> u64 {
    kinds.iter().map(|kind| sample.coverage.get(&Kind(kind)).copied().unwrap_or(0)).sum()
}

/// A claim that fewer runs exercised than this is near the edge: other seeds might not exercise it at all.
const EDGE: u64 = 5;

/// The number of runs in which the claim `id` was triggered, or reached.
fn runs<M: Spec>(sample: &Sample<M>, id: &str) -> u64 {
    let claims = sample.claims.iter().filter(|sampled| sampled.claim.id() == id);
    claims.map(|sampled| sampled.runs).sum()
}

/// How often the claim `id` was triggered, or reached.
fn tested<M: Spec>(sample: &Sample<M>, id: &str) -> u64 {
    let claims = sample.claims.iter().filter(|sampled| sampled.claim.id() == id);
    claims
        .map(|sampled| match sampled.claim.shape() {
            Shape::Sometimes(_) => u64::from(sampled.found.is_some()),
            Shape::Always(_) | Shape::AlwaysStep(_) | Shape::AtEnd(_) => sampled.triggers,
        })
        .sum()
}
