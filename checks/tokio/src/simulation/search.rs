//! Enumerates plans: all within the bound, and random ones beyond it.
//!
//! The search deepens iteratively. It keeps the offers of one run for each deviation of the current plan, so its
//! memory does not grow with the number of runs.

use super::platform::execute;
use super::run::{Choice, Detail, Failure, Offer, Position, Run, plural};
use super::setup::Subject;
use quorate::registry::Context;
use quorate::simulate::Random;
use std::collections::BTreeMap;
use std::io::Write;
use std::mem::discriminant;
use std::time::{Duration, Instant};

/// A random run exceeds the bound by at most this many deviations.
const EXTRA_DEVIATIONS: usize = 8;

/// An endless run is described for this many steps after its last deviation.
const ENDLESS_TAIL: u64 = 100;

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
        // The first run initialises lazy statics, which may take random numbers. So only later ones must agree.
        self.extend(&mut Vec::new(), 0)?;
        if self.execute(&[], Detail::Verdict)?.digest != self.execute(&[], Detail::Verdict)?.digest {
            return Err(Stop::Unsupported(Failure::nondeterminism().text().to_owned()));
        }

        let settings = &self.subject.settings;
        for deviations in 1..=settings.deviations {
            self.extend(&mut Vec::new(), deviations)?;
        }

        let chosen = self.context.seeds.as_ref().filter(|_| !settings.random_runs.is_empty());
        for seed in chosen.unwrap_or(&settings.random_runs).clone() {
            self.random_run(seed).map_err(|stop| match stop {
                Stop::Violated { plan, .. } => {
                    Stop::Violated { plan: shrink(self.subject, plan), seed: Some(seed) }
                }
                other => other,
            })?;
        }
        Ok(())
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

    fn random_run(&mut self, seed: u64) -> Result<(), Stop> {
        let mut random = Random::new(seed);
        let length = usize::from(self.subject.settings.deviations) + 1 + random.below(EXTRA_DEVIATIONS);
        self.check_limits(length)?;
        self.counts.random_runs += 1;

        let mut plan = Vec::new();
        while plan.len() < length {
            let offers = self.execute(&plan, Detail::Offers)?.offers;
            let Some(choice) = draw(&offers, length - plan.len(), &mut random) else { return Ok(()) };
            plan.push(choice);
        }
        self.execute(&plan, Detail::Verdict).map(drop)
    }

    fn execute(&mut self, plan: &[Choice], detail: Detail) -> Result<Run, Stop> {
        let run = execute(self.subject, plan, detail);
        // A trace shows the failure as a step of its own.
        self.counts.steps += run.length + u64::from(run.failure.is_some());
        self.counts.cpu_seconds += run.cpu_seconds;
        for goal in &run.reached {
            *self.counts.reached.entry(goal.clone()).or_default() += 1;
        }

        match run.failure {
            None => Ok(run),
            Some(Failure::Unsupported(why)) => Err(Stop::Unsupported(why)),
            Some(_) => Err(Stop::Violated { plan: plan.to_vec(), seed: None }),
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
        } else {
            return Ok(());
        };
        Err(Stop::Cut(format!("cut by {cause} after {}", progress())))
    }
}

/// Draws the first of `left` deviations. Each kind is equally likely, or the many delays would crowd out the faults.
fn draw(offers: &[Offer], left: usize, random: &mut Random) -> Option<Choice> {
    let kind_of = |offer: &Offer| discriminant(&offer.choice.deviation);
    let mut kinds = Vec::new();
    for kind in offers.iter().map(kind_of) {
        if !kinds.contains(&kind) {
            kinds.push(kind);
        }
    }

    let kind = *kinds.get(random.below(kinds.len().max(1)))?;
    let alike: Vec<&Offer> = offers.iter().filter(|offer| kind_of(offer) == kind).collect();
    // The earliest of several draws spreads the deviations evenly over the run.
    let index = (0..left).map(|_| random.below(alike.len())).min()?;
    Some(alike[index].choice)
}

/// Executes `plan` with labels.
pub(super) fn describe(subject: &Subject, plan: &[Choice]) -> Run {
    let silence = quorate::logs::silence();
    let last_step = match execute(subject, plan, Detail::Verdict).failure {
        Some(Failure::Unfinished(_)) => plan.last().map_or(0, |choice| choice.at.step) + ENDLESS_TAIL,
        _ => u64::MAX,
    };
    drop(silence);
    execute(subject, plan, Detail::Labels { last_step })
}

/// The plan whose deviations have these labels, each as near to its position as possible. It ends early if a
/// run fails.
pub(super) fn follow(subject: &Subject, wanted: &[(Position, String)]) -> Option<Vec<Choice>> {
    let mut plan = Vec::new();
    for (at, label) in wanted {
        let run = describe(subject, &plan);
        let alike = run.offers.iter().filter(|offer| offer.label == *label).map(|offer| offer.choice);
        let distance =
            |choice: &Choice| (choice.at.step.abs_diff(at.step), choice.at.point.abs_diff(at.point));
        match alike.min_by_key(distance) {
            Some(choice) => plan.push(choice),
            None => return run.failure.map(|_| plan),
        }
    }
    Some(plan)
}

/// Removes the deviations without which the run fails alike.
fn shrink(subject: &Subject, mut plan: Vec<Choice>) -> Vec<Choice> {
    let failure = execute(subject, &plan, Detail::Verdict).failure;
    let mut wanted = Vec::new();
    for (index, choice) in plan.iter().enumerate() {
        let offers = describe(subject, &plan[..index]).offers;
        let Some(offer) = offers.into_iter().find(|offer| offer.choice == *choice) else { return plan };
        wanted.push((choice.at, offer.label));
    }

    for index in (0..wanted.len()).rev() {
        let removed = wanted.remove(index);
        match follow(subject, &wanted) {
            Some(shorter) if execute(subject, &shorter, Detail::Verdict).failure == failure => plan = shorter,
            _ => wanted.insert(index, removed),
        }
    }
    plan
}
