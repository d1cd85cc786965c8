//! Turns a search into evidence for the harness's rule, and writes the trace of a failure.

use super::features::beside_foreign_threads;
use super::model::{Action, PROPERTY, PROPERTY_TEXT, Runs, actions_in};
use super::platform::{execute, foreign_threads};
use super::replay::follow;
use super::run::{Choice, Detail, Failure, REPLAY_DIFFERS, Step, plural};
use super::search::{Counts, Search, Stop};
use super::setup::Subject;
use quorate::check::{Check, Context, Live, Property};
use quorate::escape::visible;
use quorate::judge::{
    Bound, ClaimKind, Conclusion, Effort, Evidence, Expect, Extent, Identity, Method, Outcome, Terms, Tested,
    decide,
};
use quorate::spec::Remarks;
use quorate::trace::{CheckInfo, Form, Trace};
use quorate::verdict::{self, Limit};
use std::collections::BTreeSet;
use std::io::Write;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

const GOAL_TEXT: &str = "some run reaches this goal";

/// A trace repeats the run for each of its deviations. Beyond this many steps in all, no trace is written, and the
/// message lists the last steps instead.
const MAX_TRACE_COST: u64 = 50_000;
const LISTED_STEPS: usize = 100;

#[derive(Clone, Default)]
pub(super) struct Expectations {
    /// A part of the message of the expected violation.
    pub(super) failure: Option<String>,
    pub(super) goals: Vec<String>,
    /// The name of each waived gap, with the reason.
    pub(super) waivers: Vec<(String, String)>,
    /// Whether the check looks again for the failure of a trace.
    pub(super) is_replay: bool,
}

struct Checker {
    subject: Subject,
    expectations: Expectations,
    terms: Terms,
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
        let expect = Expect::Reachable { steps: None };
        properties.push(Property { id: goal.clone(), text: GOAL_TEXT.to_owned(), expect });
    }

    let is_sampled = !subject.settings.random_runs.is_empty();
    let live = Live::new(Arc::new(Runs::new(subject.clone())), Form::serde(), identity.clone());
    let replays = live.replays();
    let mut terms = Terms::new(identity.clone());
    if let Some(cause) = &expectations.failure {
        terms.expect_violation(PROPERTY, cause);
    }
    for (name, reason) in &expectations.waivers {
        terms.waive(name, reason);
    }

    let checker = Checker { subject, expectations, terms, live };
    let check = Check::custom(identity, properties, move |context, stem| checker.run(context, stem));
    if is_sampled { check.sampled() } else { check }.replays_in(replays)
}

impl Checker {
    fn run(&self, context: &Context, stem: &str) -> Outcome {
        let started = Instant::now();
        let mut search = Search::new(&self.subject, context);
        let seeds = self.seeds(context);
        let mut foreign = foreign_threads();
        let ending = search.run(seeds.clone());
        foreign.extend(foreign_threads());

        let counts = search.counts;
        let mut evidence = self.evidence(&ending, &counts, context);
        evidence.effort = Effort {
            transitions: counts.steps,
            cpu_seconds: counts.cpu_seconds,
            wall_seconds: started.elapsed().as_secs_f64(),
            ..Effort::default()
        };

        let mut path = None;
        if let Err(Stop::Violated { plan, seed }) = &ending {
            path = self.repeat(plan, seed.is_some(), &counts, &mut evidence.claims[0]);
        }
        blame_foreign_threads(&foreign, &counts, &mut evidence);

        let mut outcome = decide(&context.apply_to(&self.terms), evidence);
        if let Err(Stop::Violated { plan, seed }) = &ending {
            let origin = seed.map_or_default(|seed| format!(", from the random run {seed}"));
            outcome.case.push(format!("the counterexample has {}{origin}", plural(plan.len(), "deviation")));
            if let Some(path) = path {
                let seed = seed.map(|seed| seed.to_string());
                let about = CheckInfo { property: PROPERTY.to_owned(), seed, ..self.live.about() };
                self.live.attach(&mut outcome, PROPERTY, &path, about, context, stem);
            } else if let Some(sentence) = &mut outcome.results[0].sentence {
                // This follows the rule, so that no label of a step passes for the text of `fails_with`.
                *sentence += &self.last_steps(plan);
            }
        }

        let follows_variable = !self.looks_for_known_failure() && context.seeds.is_none();
        if !outcome.is_pass() && counts.random_runs > 0 && follows_variable {
            outcome.reproduce = Some(format!("QUORATE_SEED={}", seeds.start));
        }
        outcome
    }

    /// The first claim is that of the assertions.
    fn evidence(&self, ending: &Result<(), Stop>, counts: &Counts, context: &Context) -> Evidence {
        let (limit, why_unsound) = match ending {
            Ok(()) => (Limit::Deviations(self.subject.settings.deviations), None),
            Err(Stop::Cut(limit)) => (Limit::Other(limit.clone()), None),
            Err(Stop::Violated { .. }) => (Limit::Stopped, None),
            Err(Stop::Unsupported(why)) => (Limit::Stopped, Some(why.clone())),
            Err(Stop::Nondeterministic(symptom)) => {
                (Limit::Stopped, Some(counts.features.explain_nondeterminism(symptom)))
            }
        };
        let assertions = Tested {
            triggers: counts.all_runs(),
            finding: why_unsound.map(|why| Conclusion::Unsound { why }),
            is_builtin: true,
            ..Tested::new(PROPERTY, PROPERTY_TEXT, ClaimKind::Invariant)
        };

        let mut evidence = Evidence::new(Method::Simulation, Extent::cut(limit), vec![assertions]);
        for goal in &self.expectations.goals {
            let triggers = counts.reached.get(goal).copied().unwrap_or(0);
            if ending.is_ok() || triggers > 0 {
                let finding = (triggers > 0).then_some(Conclusion::Reached);
                let goal = Tested::new(goal, GOAL_TEXT, ClaimKind::Sometimes);
                evidence.claims.push(Tested { triggers, finding, ..goal });
            } else {
                evidence.remarks.bounds.extend(Bound::unevaluated([goal], "the search stopped early"));
            }
        }

        evidence.remarks.statistics = counts.lines();
        match ending {
            Ok(()) => self.add_bounds_and_gaps(counts, context, &mut evidence.remarks),
            Err(Stop::Violated { .. }) => evidence.remarks.advice = counts.features.doubts(),
            Err(_) => {}
        }
        evidence
    }

    fn add_bounds_and_gaps(&self, counts: &Counts, context: &Context, remarks: &mut Remarks) {
        let settings = &self.subject.settings;
        let untried = [vec![settings.untried()], counts.effects.untried(settings), counts.features.untried()];
        remarks.bounds.push(Bound::Untried(untried.concat().join("; ")));

        let mut gaps = Vec::from_iter(counts.effects.unreached_servers());
        // A replay asks only whether one defect remains.
        if !self.expectations.is_replay && !context.is_replay {
            gaps.extend(counts.effects.gaps(settings));
        }
        for gap in gaps {
            remarks.gap(gap);
        }
    }

    fn looks_for_known_failure(&self) -> bool {
        self.expectations.is_replay || self.expectations.failure.is_some()
    }

    /// The seeds of the random runs. A check that looks for a known failure keeps those that have found it.
    fn seeds(&self, context: &Context) -> Range<u64> {
        let own = &self.subject.settings.random_runs;
        if own.is_empty() { own.clone() } else { context.seeds_for(own, self.looks_for_known_failure()) }
    }

    /// Repeats a run that has failed, and enters its failure in `claim`. Returns its path, if it gets a trace.
    fn repeat(
        &self,
        plan: &[Choice],
        is_random: bool,
        counts: &Counts,
        claim: &mut Tested,
    ) -> Option<verdict::Run<Runs>> {
        let untraced = is_random.then(|| {
            let _silence = quorate::logs::silence();
            execute(&self.subject, plan, Detail::Verdict)
        });

        let mut path = None;
        if let Some(run) = untraced.filter(|run| plan.len() as u64 * run.length > MAX_TRACE_COST) {
            claim.sentence = run.failure.as_ref().and_then(Failure::of_program).map(str::to_owned);
        } else {
            let traced = self.live.model().path(plan);
            claim.sentence = traced.last().failure().and_then(Failure::of_program).map(str::to_owned);
            path = claim.sentence.is_some().then_some(traced);
            claim.steps = path.as_ref().map(verdict::Run::len);
        }

        claim.finding = Some(if claim.sentence.is_some() {
            Conclusion::Violated
        } else {
            let why = format!("a run failed, but {}", counts.features.explain_nondeterminism(REPLAY_DIFFERS));
            Conclusion::Unsound { why }
        });
        path
    }

    /// The end of a long run, to follow its failure.
    fn last_steps(&self, plan: &[Choice]) -> String {
        let run = execute(&self.subject, plan, Detail::Labels { last_step: u64::MAX });
        let last = &run.steps[run.steps.len().saturating_sub(LISTED_STEPS)..];
        let labels = Vec::from_iter(last.iter().map(Step::text));
        format!(
            "\nthe run has {} steps, and too many deviations for a trace. It ends:\n  {}",
            run.length,
            labels.join("\n  ")
        )
    }
}

/// A thread outside the simulation can make a check stop, or a host wait for ever, although the program is correct.
fn blame_foreign_threads(foreign: &BTreeSet<String>, counts: &Counts, evidence: &mut Evidence) {
    let is_unsound = matches!(evidence.claims[0].finding, Some(Conclusion::Unsound { .. }));
    if !foreign.is_empty() && (is_unsound || counts.has_unfinished_run) {
        evidence.remarks.advice.insert(0, beside_foreign_threads(foreign));
    }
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
