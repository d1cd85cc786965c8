//! Enumerates plans: all within the bound, and random ones beyond it.
//!
//! The search deepens iteratively. It keeps the offers of one run for each deviation of the current plan, so its
//! memory does not grow with the number of runs.

use super::guide::Guide;
use super::platform::{execute, execute_guided, has_leaked_too_much};
use super::replay::describe;
use super::run::{Choice, Detail, Failure, Run, Sites, plural};
use super::setup::Subject;
use super::shrink::shrink;
use quorate::registry::Context;
use quorate::simulate::Random;
use std::collections::BTreeMap;
use std::io::Write;
use std::time::{Duration, Instant};

/// A random run has at most this many deviations of tasks. Each takes another pass.
const TASK_DEVIATIONS: usize = 3;

const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

/// Why a search ends early.
pub(super) enum Stop {
    Violated { plan: Vec<Choice>, seed: Option<u64> },
    Unsupported(String),
    Cut(String),
}

#[derive(Default)]
pub(super) struct Counts {
    pub(super) runs: u64,
    pub(super) random_runs: u64,
    pub(super) steps: u64,
    pub(super) cpu_seconds: f64,
    pub(super) reached: BTreeMap<String, u64>,
}

pub(super) struct Search<'a> {
    subject: &'a Subject,
    context: &'a Context,
    started: Instant,
    last_progress: Instant,
    pub(super) counts: Counts,
}

impl<'a> Search<'a> {
    pub(super) fn new(subject: &'a Subject, context: &'a Context) -> Self {
        let started = Instant::now();
        Search { subject, context, started, last_progress: started, counts: Counts::default() }
    }

    pub(super) fn run(&mut self) -> Result<(), Stop> {
        self.extend(&mut Vec::new(), 0)?;
        let sites = self.repeat_default_run()?;

        let settings = &self.subject.settings;
        for deviations in 1..=settings.deviations {
            self.extend(&mut Vec::new(), deviations)?;
        }

        let chosen = self.context.seeds.as_ref().filter(|_| !settings.random_runs.is_empty());
        for seed in chosen.unwrap_or(&settings.random_runs).clone() {
            self.random_run(seed, sites)?;
        }
        Ok(())
    }

    /// Tests that runs are independent. The first one has initialised lazy statics, which may take random
    /// numbers, so only later ones must agree in every packet.
    fn repeat_default_run(&mut self) -> Result<Sites, Stop> {
        let mut digests = [0; 2];
        let mut sites = Sites::default();
        for digest in &mut digests {
            let run = execute(self.subject, &[], Detail::Verdict);
            self.count(&run)?;
            if let Some(failure) = run.failure {
                let symptom =
                    format!("the default run passes once, and then fails with {:?}", failure.text());
                return Err(Stop::Unsupported(Failure::explain_nondeterminism(&symptom)));
            }
            *digest = run.digest;
            sites = run.sites;
        }

        if digests[0] == digests[1] {
            return Ok(sites);
        }
        Err(Stop::Unsupported(Failure::explain_nondeterminism(&first_difference(self.subject))))
    }

    /// Tries every plan that has exactly `more` deviations after those of `plan`.
    fn extend(&mut self, plan: &mut Vec<Choice>, more: u8) -> Result<(), Stop> {
        if more == 0 {
            self.check_limits(plan.len())?;
            self.counts.runs += 1;
            return self.execute(plan, Detail::Verdict).map(drop);
        }
        for offer in self.execute(plan, Detail::Offers)?.offers {
            plan.push(offer.choice);
            self.extend(plan, more - 1)?;
            plan.pop();
        }
        Ok(())
    }

    fn random_run(&mut self, seed: u64, sites: Sites) -> Result<(), Stop> {
        let settings = &self.subject.settings;
        self.check_limits(usize::from(settings.deviations) + 1)?;
        self.counts.random_runs += 1;

        let mut random = Random::new(seed);
        let passes = if settings.steers_tasks && random.below(2) == 0 { 1 + TASK_DEVIATIONS } else { 1 };
        let mut plan = Vec::new();
        for pass in 1..=passes {
            let guide = Guide::random(random.bits(), settings, sites, pass < passes);
            let run = execute_guided(self.subject, &plan, &guide);
            self.count(&run)?;
            if run.failure.is_some() {
                self.rule_out_earlier_runs(&run)?;
                return Err(Stop::Violated { plan: shrink(self.subject, plan, run), seed: Some(seed) });
            }

            // What else a poll could have done is known only afterwards. So the next pass repeats this one up to
            // such a poll, and deviates there.
            let Some(offer) = run.offers.get(random.below(run.offers.len().max(1))) else { break };
            let drawn = run.guided.iter().map(|(choice, _)| *choice);
            plan.extend(drawn.take_while(|choice| choice.at < offer.choice.at));
            plan.push(offer.choice);
        }
        Ok(())
    }

    fn execute(&mut self, plan: &[Choice], detail: Detail) -> Result<Run, Stop> {
        let run = execute(self.subject, plan, detail);
        self.count(&run)?;
        if run.failure.is_none() {
            return Ok(run);
        }
        if !plan.is_empty() {
            self.rule_out_earlier_runs(&run)?;
        }
        Err(Stop::Violated { plan: plan.to_vec(), seed: None })
    }

    /// A thread that an earlier run has stopped may still hold a lock in a static. Then the default run hangs too.
    fn rule_out_earlier_runs(&self, failed: &Run) -> Result<(), Stop> {
        let is_stuck = |run: &Run| matches!(run.failure, Some(Failure::Unfinished(_)));
        if is_stuck(failed) && is_stuck(&execute(self.subject, &[], Detail::Verdict)) {
            let symptom =
                "the default run no longer finishes, as if a stopped thread held a lock in a static";
            return Err(Stop::Unsupported(Failure::explain_nondeterminism(symptom)));
        }
        Ok(())
    }

    /// Adds a run to the counts. Fails if it says nothing about the program.
    fn count(&mut self, run: &Run) -> Result<(), Stop> {
        // A trace shows the failure as a step of its own.
        self.counts.steps += run.length + u64::from(run.failure.is_some());
        self.counts.cpu_seconds += run.cpu_seconds;
        for goal in &run.reached {
            *self.counts.reached.entry(goal.clone()).or_default() += 1;
        }

        match &run.failure {
            Some(Failure::Unsupported(why)) => Err(Stop::Unsupported(why.clone())),
            _ => Ok(()),
        }
    }

    fn check_limits(&mut self, deviations: usize) -> Result<(), Stop> {
        let runs = self.counts.runs + self.counts.random_runs;
        let progress = || format!("{runs} runs, now with {}", plural(deviations, "deviation"));
        if self.context.progress && self.last_progress.elapsed() >= PROGRESS_INTERVAL {
            self.last_progress = Instant::now();
            let _ = writeln!(std::io::stderr(), "quorate: {}", progress());
        }

        let cause = if self.context.is_interrupted() {
            "an interrupt"
        } else if runs >= self.subject.settings.max_runs {
            "`max_runs`"
        } else if self.context.limits.seconds.is_some_and(|max| self.started.elapsed().as_secs_f64() > max) {
            "the time limit"
        } else if has_leaked_too_much() {
            "the memory that stopped threads keep (divide the runs among several test programs)"
        } else {
            return Ok(());
        };
        Err(Stop::Cut(format!("cut by {cause} after {}", progress())))
    }
}

/// Says where two executions of the default run part.
fn first_difference(subject: &Subject) -> String {
    let [first, second] = [(); 2].map(|()| describe(subject, &[]).steps);
    let mut pairs = first.iter().zip(&second).map(|(one, other)| (&one.diagram.label, &other.diagram.label));
    match pairs.find(|(one, other)| one != other) {
        Some((one, other)) => format!("one run has the step `{one}`, and the next has `{other}`"),
        None => match first.iter().zip(&second).find(|(one, other)| one.digest != other.digest) {
            Some((step, _)) => format!("the bytes that are sent differ in the step `{}`", step.diagram.label),
            None => "a replay differs from the first run".to_owned(),
        },
    }
}
