//! Makes a verdict and a trace of a search.

use super::features::{Features, beside_foreign_threads, has_fresh_statics};
use super::model::{Action, PROPERTY, PROPERTY_TEXT, Runs, actions_in};
use super::platform::{execute, foreign_threads};
use super::replay::follow;
use super::run::{Choice, Detail, Failure, REPLAY_DIFFERS, Step, plural};
use super::search::{Counts, Search, Stop};
use super::setup::Subject;
use quorate::check::{Check, Context, Live, Property};
use quorate::escape::visible;
use quorate::judge::{Bound, Conclusion, Expect, Identity, Judgement, Outcome, PropertyResult};
use quorate::trace::{CheckInfo, Form, Trace};
use quorate::verdict::Limit;
use std::collections::BTreeSet;
use std::io::Write;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

const GOAL_TEXT: &str = "some run reaches this goal";
const REACHABLE: Expect = Expect::Reachable { steps: None };

/// A trace repeats the run for each of its deviations. Beyond this many steps in all, no trace is written, and the
/// message lists the last steps instead.
const MAX_TRACE_COST: u64 = 50_000;
const LISTED_STEPS: usize = 100;

#[derive(Clone, Default)]
pub(super) struct Expectations {
    /// A part of the message of the expected violation.
    pub(super) failure: Option<String>,
    pub(super) goals: Vec<String>,
    /// Whether the check looks again for the failure of a trace.
    pub(super) is_replay: bool,
}

struct Checker {
    subject: Subject,
    expectations: Expectations,
    expect: Expect,
    live: Live<Runs>,
}

pub(super) fn build(subject: Subject, identity: Identity, expectations: Expectations) -> Check {
    let identity = Identity { runs_code: true, ..identity }
        .bound("scope", subject.settings.bounds())
        .bound("deviations", subject.settings.deviations);
    let expect =
        if expectations.failure.is_some() { Expect::Violated { steps: None } } else { Expect::Holds };

    let mut properties = vec![Property { id: PROPERTY.to_owned(), text: PROPERTY_TEXT.to_owned(), expect }];
    for goal in &expectations.goals {
        properties.push(Property { id: goal.clone(), text: GOAL_TEXT.to_owned(), expect: REACHABLE });
    }

    let is_sampled = !subject.settings.random_runs.is_empty();
    let live = Live::new(Arc::new(Runs::new(subject.clone())), Form::serde(), identity.clone());
    let replays = live.replays();
    let checker = Checker { subject, expectations, expect, live };
    let check = Check::custom(identity, properties, move |context, stem| checker.run(context, stem));
    if is_sampled { check.sampled() } else { check }.replays_in(replays)
}

impl Checker {
    fn run(&self, context: &Context, stem: &str) -> Outcome {
        let started = Instant::now();
        let mut search = Search::new(&self.subject, context);
        let seeds = self.seeds(context);
        let mut foreign = foreign_threads();
        let ending = search.run(seeds.clone()).and_then(|()| self.require_effects(&search.counts, context));
        foreign.extend(foreign_threads());
        let counts = search.counts;

        let settings = &self.subject.settings;
        let bound = plural(settings.deviations.into(), "deviation");
        let mut lines = vec![plural(counts.runs as usize, "run")];
        if counts.random_runs > 0 {
            lines.push(plural(counts.random_runs as usize, "random run"));
        }
        if counts.reseeded_runs > 0 {
            lines.push(format!("{} more with other seeds of the program", counts.reseeded_runs));
        }
        if counts.aimed_runs > 0 {
            lines.push(format!("{} more for faults that those have missed", counts.aimed_runs));
        }
        let mut outcome = Outcome { statistics: lines, ..Outcome::default() };

        let result = PropertyResult {
            triggers: counts.all_runs(),
            transitions: counts.steps,
            cpu_seconds: counts.cpu_seconds,
            wall_seconds: started.elapsed().as_secs_f64(),
            ..PropertyResult::new(self.live.identity(), PROPERTY, PROPERTY_TEXT, self.expect)
        };
        let is_finished = ending.is_ok();
        let is_stuck = counts.has_unfinished_run;
        let mut results = vec![match ending {
            Ok(()) => {
                let most = if counts.random_runs > 0 { "most " } else { "" };
                outcome.bounds.push(Bound::Untried(format!("{most}runs with more than {bound}")));
                let mut untried = settings.untried(has_fresh_statics());
                untried.extend(counts.effects.untried(settings));
                untried.extend(counts.features.untried());
                outcome.bounds.extend(untried.iter().map(|untried| Bound::Untried(untried.to_string())));
                let sentence =
                    self.expectations.failure.as_ref().map(|_| format!("no run fails within {bound}"));
                conclude(
                    PropertyResult { sentence, ..result },
                    Conclusion::Bounded { limit: Limit::Deviations(settings.deviations), frontier: 0 },
                )
            }
            Err(Stop::Cut(limit)) => {
                conclude(result, Conclusion::Bounded { limit: Limit::Other(limit), frontier: 0 })
            }
            Err(Stop::Unsupported(why)) => conclude(result, Conclusion::Unsound { why }),
            Err(Stop::Nondeterministic(symptom)) => conclude(
                result,
                Conclusion::Unsound { why: counts.features.explain_nondeterminism(&symptom) },
            ),
            Err(Stop::Violated { plan, seed }) => {
                let origin = seed.map_or_else(String::new, |seed| format!(", from the random run {seed}"));
                outcome
                    .case
                    .push(format!("the counterexample has {}{origin}", plural(plan.len(), "deviation")));
                outcome.advice.extend(counts.features.doubts().iter().map(ToString::to_string));
                let violation = self.violation(result.clone(), &plan, seed, context, stem);
                violation.unwrap_or_else(|| unrepeatable(result, &counts.features))
            }
        }];
        name_foreign_threads(&mut results[0], is_stuck, &foreign);

        for goal in self.expectations.goals.iter().filter(|goal| context.wants(goal)) {
            if is_finished || counts.reached.contains_key(goal) {
                results.push(self.goal(goal, &counts));
            } else {
                outcome.bounds.extend(Bound::unevaluated([goal], "the search stopped early"));
            }
        }

        let has_failed = results.iter().any(|result| result.judgement != Judgement::Met);
        let follows_variable = !self.looks_for_known_failure() && context.seeds.is_none();
        if has_failed && counts.random_runs > 0 && follows_variable {
            outcome.reproduce = Some(format!("QUORATE_SEED={}", seeds.start));
        }
        Outcome { results, ..outcome }
    }

    /// This follows the search, so that it hides no counterexample. A replay asks only whether one defect remains.
    fn require_effects(&self, counts: &Counts, context: &Context) -> Result<(), Stop> {
        let objections = counts.effects.objections(&self.subject.settings);
        if objections.is_empty() || self.expectations.is_replay || context.is_replay {
            return Ok(());
        }
        Err(Stop::Unsupported(objections.join(". Also, ")))
    }

    fn looks_for_known_failure(&self) -> bool {
        self.expectations.is_replay || self.expectations.failure.is_some()
    }

    /// The seeds of the random runs. A check that looks for a known failure keeps those that have found it.
    fn seeds(&self, context: &Context) -> Range<u64> {
        let own = &self.subject.settings.random_runs;
        if own.is_empty() { own.clone() } else { context.seeds_for(own, self.looks_for_known_failure()) }
    }

    fn goal(&self, goal: &str, counts: &Counts) -> PropertyResult {
        let mut result = PropertyResult::new(self.live.identity(), goal, GOAL_TEXT, REACHABLE);
        result.triggers = counts.reached.get(goal).copied().unwrap_or(0);
        if result.triggers > 0 {
            return conclude(result, Conclusion::Reached);
        }
        let limit = Limit::Deviations(self.subject.settings.deviations);
        result.sentence = Some(format!("not reached within {limit}"));
        conclude(result, Conclusion::Bounded { limit, frontier: 0 })
    }

    /// Returns `None` if the run does not fail again.
    fn violation(
        &self,
        result: PropertyResult,
        plan: &[Choice],
        seed: Option<u64>,
        context: &Context,
        stem: &str,
    ) -> Option<PropertyResult> {
        if seed.is_some() {
            let _silence = quorate::logs::silence();
            let run = execute(&self.subject, plan, Detail::Verdict);
            if plan.len() as u64 * run.length > MAX_TRACE_COST {
                return self.untraced_violation(result, plan, run.length);
            }
        }

        let path = self.live.model().path(plan);
        let Some(Failure::Panic(message) | Failure::Unfinished(message)) = path.last().failure() else {
            return None;
        };

        let result = self.judge_violation(result, message);
        let about = CheckInfo {
            property: PROPERTY.to_owned(),
            expect: self.expect.word().to_owned(),
            unmet: if let Judgement::Unmet(why) = &result.judgement { Some(why.clone()) } else { None },
            seed: seed.map(|seed| seed.to_string()),
            ..self.live.about()
        };
        let (trace, sentence) = self.live.save(&path, about, context, stem, PROPERTY);
        Some(PropertyResult { trace, trace_steps: Some(path.len()), sentence: Some(sentence), ..result })
    }

    /// Lists the last steps of a run of this `length`.
    fn untraced_violation(
        &self,
        result: PropertyResult,
        plan: &[Choice],
        length: u64,
    ) -> Option<PropertyResult> {
        let run = execute(&self.subject, plan, Detail::Labels { last_step: u64::MAX });
        let Some(Failure::Panic(message) | Failure::Unfinished(message)) = &run.failure else {
            return None;
        };

        let last = &run.steps[run.steps.len().saturating_sub(LISTED_STEPS)..];
        let labels = Vec::from_iter(last.iter().map(Step::text));
        let sentence = format!(
            "{message}\nthe run has {length} steps, and too many deviations for a trace. It ends:\n  {}",
            labels.join("\n  ")
        );
        Some(PropertyResult { sentence: Some(sentence), ..self.judge_violation(result, message) })
    }

    fn judge_violation(&self, result: PropertyResult, message: &str) -> PropertyResult {
        let mut result = conclude(result, Conclusion::Violated);
        if let Some(wanted) = self.expectations.failure.as_ref().filter(|wanted| !message.contains(*wanted)) {
            result.judgement = Judgement::Unmet(format!("expected a failure with {wanted:?}, found another"));
        }
        result
    }
}

/// A thread outside the simulation can make a check stop, or a host wait for ever, although the program is correct.
fn name_foreign_threads(result: &mut PropertyResult, is_stuck: bool, foreign: &BTreeSet<String>) {
    if foreign.is_empty() {
        return;
    }
    if let Conclusion::Unsound { why } = &result.conclusion {
        let why = beside_foreign_threads(why, foreign);
        *result = conclude(result.clone(), Conclusion::Unsound { why });
    } else if is_stuck && let Some(sentence) = &mut result.sentence {
        *sentence = beside_foreign_threads(sentence, foreign);
    }
}

fn unrepeatable(result: PropertyResult, features: &Features) -> PropertyResult {
    let why = format!("a run failed, but {}", features.explain_nondeterminism(REPLAY_DIFFERS));
    conclude(result, Conclusion::Unsound { why })
}

fn conclude(result: PropertyResult, conclusion: Conclusion) -> PropertyResult {
    PropertyResult { conclusion, ..result }.judge()
}

/// Returns whether the run of the trace still happens, and passes.
#[track_caller]
pub(super) fn replay(subject: &Subject, file: &Path) -> bool {
    let name = file.display();
    let trace = Trace::load(file).unwrap_or_else(|error| panic!("cannot read the trace {name}: {error}"));
    let Some(stored) = actions_in(&trace) else { panic!("{name} is not the trace of a simulation") };

    let deviations = Vec::from_iter(stored.iter().filter_map(Action::deviation));
    let is_decided = follow(subject, &deviations).is_some_and(|plan| passes_alike(subject, &plan, &stored));
    if !is_decided {
        // libtest captures `eprintln!`, but not a write to the stream itself.
        let _ =
            writeln!(std::io::stderr(), "quorate: the run of {name} can no longer happen, so the check runs");
    }
    is_decided
}

/// Panics if `plan` fails. A run that passes with other steps may just have missed the defect.
#[track_caller]
fn passes_alike(subject: &Subject, plan: &[Choice], stored: &[Action]) -> bool {
    let path = Runs::new(subject.clone()).path(plan);
    let run = path.last().run();
    if let Some(failure) = &run.failure {
        let mut message = visible(failure.text()).into_owned();
        for (index, step) in run.steps.iter().enumerate() {
            message += &format!("\n  {}", visible(&step.text()));
            if let Some(place) = quorate::logs::last_place(path.last().logs(index)) {
                message += &format!("\n      at {}", visible(&place));
            }
        }
        panic!("{message}");
    }

    // The last step of a trace is its failure.
    let before_failure = &stored[..stored.len().saturating_sub(1)];
    path.steps.iter().map(|(action, _)| action).take(before_failure.len()).eq(before_failure)
}
