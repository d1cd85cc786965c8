//! Enumerates plans: all within the bound, and random ones beyond it.
//!
//! The search deepens iteratively. It keeps the offers of one run for each deviation of the current plan, so its
//! memory does not grow with the number of runs.

use super::features::{Features, or_fresh_statics};
use super::gaps::Effects;
use super::guide::Guide;
use super::platform::{execute, execute_guided, has_leaked_too_much};
use super::pools;
use super::replay::describe;
use super::run::{Choice, Detail, Failure, Fault, REPLAY_DIFFERS, Run, Sites, plural};
use super::settings::OTHER_SEEDS;
use super::setup::Subject;
use super::shrink::shrink;
use quorate::check::Context;
use quorate::simulate::Random;
use std::collections::BTreeMap;
use std::io::Write;
use std::ops::Range;
use std::time::{Duration, Instant};

/// A random run has at most this many deviations of tasks. Each takes another pass.
const TASK_DEVIATIONS: usize = 3;

/// The eagerness of each run that aims at a fault. The last one takes the fault wherever it is possible.
const EAGERNESS: [f64; 3] = [2.0, 16.0, f64::INFINITY];

const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

const HELD_STATIC: &str = "a run does not finish, and now the default run does not either, so a lock in a static is still \
                           held. That run may have deadlocked on it, or an earlier one has stopped the thread that held \
                           it. Statics outlive a run, so no trace can show which: create the lock inside the closure of \
                           `Simulation::new`";

/// Why a search ends early.
pub(super) enum Stop {
    Violated {
        plan: Vec<Choice>,
        seed: Option<u64>,
    },
    /// It holds the symptom.
    Nondeterministic(String),
    Unsupported(String),
    Cut(String),
}

#[derive(Default)]
pub(super) struct Counts {
    pub(super) runs: u64,
    pub(super) random_runs: u64,
    /// The further random runs, in which the program has another seed.
    pub(super) reseeded_runs: u64,
    /// The further random runs for a fault whose budget no other run has used.
    pub(super) aimed_runs: u64,
    pub(super) steps: u64,
    pub(super) cpu_seconds: f64,
    pub(super) reached: BTreeMap<String, u64>,
    pub(super) features: Features,
    pub(super) effects: Effects,
    /// Whether a client has never finished in some run.
    pub(super) has_unfinished_run: bool,
}

impl Counts {
    pub(super) fn all_runs(&self) -> u64 {
        self.runs + self.random_runs + self.reseeded_runs + self.aimed_runs
    }

    /// The numbers of runs, one line for each sort.
    pub(super) fn lines(&self) -> Vec<String> {
        let mut lines = vec![plural(self.runs as usize, "run")];
        if self.random_runs > 0 {
            lines.push(plural(self.random_runs as usize, "random run"));
        }
        if self.reseeded_runs > 0 {
            lines.push(format!("{} more with other seeds of the program", self.reseeded_runs));
        }
        if self.aimed_runs > 0 {
            lines.push(format!("{} more for faults that those have missed", self.aimed_runs));
        }
        lines
    }
}

pub(super) struct Search<'a> {
    subject: &'a Subject,
    context: &'a Context,
    started: Instant,
    last_progress: Instant,
    /// Whether the default run loses threads without harm, so that they explain no failure.
    spares_threads: bool,

    pub(super) counts: Counts,
}

impl<'a> Search<'a> {
    pub(super) fn new(subject: &'a Subject, context: &'a Context) -> Self {
        let started = Instant::now();
        Search {
            subject,
            context,
            started,
            last_progress: started,
            spares_threads: false,

            counts: Counts::default(),
        }
    }

    /// `seeds` are those of the random runs.
    pub(super) fn run(&mut self, seeds: Range<u64>) -> Result<(), Stop> {
        let first = self.try_plan(&[])?;
        self.counts.effects.set_default_run(&first);
        let sites = self.repeat_default_run(&first)?;

        let settings = &self.subject.settings;
        for deviations in 1..=settings.deviations {
            self.extend(&mut Vec::new(), deviations)?;
        }

        let beyond = usize::from(settings.deviations) + 1;
        for seed in seeds.clone() {
            self.check_runs(beyond)?;
            self.counts.random_runs += 1;
            self.random_run(seed, None, sites)?;
        }
        for seed in seeds.clone().filter(|_| settings.tries_other_seeds()) {
            self.check_limits(beyond)?;
            self.counts.reseeded_runs += 1;
            self.random_run(seed, Some(1 + seed % OTHER_SEEDS), sites)?;
        }
        if !seeds.is_empty() {
            for fault in Fault::ALL {
                self.aim_at(fault, seeds.start, sites)?;
            }
        }
        Ok(())
    }

    /// Each seed leaves out some faults, so a few seeds can miss one. Luck must not decide whether it is tried.
    fn aim_at(&mut self, fault: Fault, seed: u64, sites: Sites) -> Result<(), Stop> {
        let settings = &self.subject.settings;
        for eagerness in EAGERNESS {
            if self.counts.effects.has_spent(settings, fault) {
                break;
            }
            self.check_limits(settings.budget(fault).into())?;
            self.counts.aimed_runs += 1;
            let run =
                execute_guided(self.subject, &[], &Guide::aimed(seed, settings, sites, fault, eagerness));
            self.count(&run)?;
            if run.failure.is_some() {
                return self.blame_random_run(Vec::new(), run, seed);
            }
        }
        Ok(())
    }

    /// Always fails. `run` has failed with the deviations of `prefix`, and those of its guide.
    fn blame_random_run<T>(&self, prefix: Vec<Choice>, run: Run, seed: u64) -> Result<T, Stop> {
        self.rule_out_lost_threads()?;
        self.rule_out_earlier_runs(&run)?;
        Err(Stop::Violated { plan: shrink(self.subject, prefix, run), seed: Some(seed) })
    }

    /// Tests that runs are independent. The first one has initialised lazy statics, which may take random
    /// numbers, so only later ones must agree in every packet.
    fn repeat_default_run(&mut self, first: &Run) -> Result<Sites, Stop> {
        let second = self.repeat(first)?;
        if let Some(why) = pools::undone_work(first, &second, &self.counts.features.lost_threads) {
            return Err(Stop::Unsupported(why));
        }

        let third = self.repeat(first)?;
        if second.digest != third.digest {
            return Err(Stop::Nondeterministic(first_difference(self.subject)));
        }
        self.spares_threads = !self.counts.features.lost_threads.is_empty();
        Ok(third.sites)
    }

    fn repeat(&mut self, first: &Run) -> Result<Run, Stop> {
        let run = execute(self.subject, &[], Detail::Verdict);
        self.count(&run)?;
        for thread in pools::spawned_once(first, &run) {
            self.counts.features.add_lost_thread(thread);
        }

        let Some(failure) = &run.failure else { return Ok(run) };
        Err(Stop::Nondeterministic(format!(
            "the default run passes once, and then fails with {:?}",
            failure.text()
        )))
    }

    fn try_plan(&mut self, plan: &[Choice]) -> Result<Run, Stop> {
        self.check_runs(plan.len())?;
        self.counts.runs += 1;
        self.execute(plan, Detail::Verdict)
    }

    /// Tries every plan that has exactly `more` deviations after those of `plan`.
    fn extend(&mut self, plan: &mut Vec<Choice>, more: u8) -> Result<(), Stop> {
        if more == 0 {
            return self.try_plan(plan).map(drop);
        }
        for offer in self.execute(plan, Detail::Offers)?.offers {
            plan.push(offer.choice);
            self.extend(plan, more - 1)?;
            plan.pop();
        }
        Ok(())
    }

    /// A pass that initialises a lazy static differs from its replay, as the first default run may. So the run
    /// starts again, unless it has already differed in that pass or a later one.
    fn random_run(&mut self, seed: u64, program_seed: Option<u64>, sites: Sites) -> Result<(), Stop> {
        let mut excused = 1;
        while let Some(pass) = self.run_passes(seed, program_seed, sites)? {
            if pass <= excused {
                return Err(Stop::Nondeterministic(REPLAY_DIFFERS.to_owned()));
            }
            excused = pass;
        }
        Ok(())
    }

    /// Returns the pass that differs from the previous one, if there is one and the program has not failed in it.
    fn run_passes(
        &mut self,
        seed: u64,
        program_seed: Option<u64>,
        sites: Sites,
    ) -> Result<Option<usize>, Stop> {
        let settings = &self.subject.settings;
        let mut random = Random::new(if program_seed.is_some() { !seed } else { seed });
        let passes = if settings.steers_tasks && random.below(2) == 0 { 1 + TASK_DEVIATIONS } else { 1 };
        let mut plan = Vec::from_iter(program_seed.map(Choice::seed));
        for pass in 1..=passes {
            let guide = Guide::random(random.bits(), settings, sites, pass < passes);
            let run = execute_guided(self.subject, &plan, &guide);
            match self.count(&run) {
                Err(Stop::Nondeterministic(_)) if !run.has_failed_early => return Ok(Some(pass)),
                counted => counted?,
            }
            if run.failure.is_some() {
                return self.blame_random_run(plan, run, seed);
            }

            // What else a poll could have done is known only afterwards. So the next pass repeats this one up to
            // such a poll, and deviates there.
            let Some(offer) = run.offers.get(random.below(run.offers.len().max(1))) else { break };
            let drawn = run.guided.iter().map(|(choice, _)| *choice);
            plan.extend(drawn.take_while(|choice| choice.at < offer.choice.at));
            plan.push(offer.choice);
        }
        Ok(None)
    }

    fn execute(&mut self, plan: &[Choice], detail: Detail) -> Result<Run, Stop> {
        let run = execute(self.subject, plan, detail);
        self.count(&run)?;
        if run.failure.is_none() {
            return Ok(run);
        }
        self.rule_out_lost_threads()?;
        if !plan.is_empty() {
            self.rule_out_earlier_runs(&run)?;
        }
        Err(Stop::Violated { plan: plan.to_vec(), seed: None })
    }

    fn rule_out_lost_threads(&self) -> Result<(), Stop> {
        match pools::likely_cause(&self.counts.features.lost_threads) {
            Some(why) if !self.spares_threads => Err(Stop::Unsupported(why)),
            _ => Ok(()),
        }
    }

    /// A thread that an earlier run has stopped may still hold a lock in a static. Then the default run hangs too.
    fn rule_out_earlier_runs(&self, failed: &Run) -> Result<(), Stop> {
        let is_stuck = |run: &Run| matches!(run.failure, Some(Failure::Unfinished(_)));
        if is_stuck(failed) && is_stuck(&execute(self.subject, &[], Detail::Verdict)) {
            return Err(Stop::Unsupported(or_fresh_statics(HELD_STATIC)));
        }
        Ok(())
    }

    /// Adds a run to the counts. Fails if it says nothing about the program.
    fn count(&mut self, run: &Run) -> Result<(), Stop> {
        // A trace shows the failure as a step of its own.
        self.counts.steps += run.length + u64::from(run.failure.is_some());
        self.counts.cpu_seconds += run.cpu_seconds;
        self.counts.features.add(&run.features);
        self.counts.effects.add(run);
        self.counts.has_unfinished_run |= matches!(run.failure, Some(Failure::Unfinished(_)));

        for goal in &run.reached {
            *self.counts.reached.entry(goal.clone()).or_default() += 1;
        }

        match &run.failure {
            Some(failure) if *failure == Failure::nondeterminism() => {
                Err(Stop::Nondeterministic(REPLAY_DIFFERS.to_owned()))
            }
            Some(Failure::Unsupported(why)) => Err(Stop::Unsupported(why.clone())),
            _ => Ok(()),
        }
    }

    /// Like [`Search::check_limits`], before a run that counts towards `max_runs`.
    fn check_runs(&mut self, deviations: usize) -> Result<(), Stop> {
        self.check_limits(deviations)?;
        if self.counts.runs + self.counts.random_runs >= self.subject.settings.max_runs {
            return Err(self.cut("`max_runs`", deviations));
        }
        Ok(())
    }

    fn check_limits(&mut self, deviations: usize) -> Result<(), Stop> {
        if self.context.progress && self.last_progress.elapsed() >= PROGRESS_INTERVAL {
            self.last_progress = Instant::now();
            let _ = writeln!(std::io::stderr(), "quorate: {}", self.progress(deviations));
        }

        let cause = if self.context.is_interrupted() {
            "an interrupt"
        } else if self.context.limits.seconds.is_some_and(|max| self.started.elapsed().as_secs_f64() > max) {
            "the time limit"
        } else if has_leaked_too_much() {
            "the memory or the files that stopped threads keep (divide the runs among several test programs)"
        } else {
            return Ok(());
        };
        Err(self.cut(cause, deviations))
    }

    fn cut(&self, cause: &str, deviations: usize) -> Stop {
        Stop::Cut(format!("{cause}, after {}", self.progress(deviations)))
    }

    fn progress(&self, deviations: usize) -> String {
        format!("{} runs, now with {}", self.counts.all_runs(), plural(deviations, "deviation"))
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
            None => REPLAY_DIFFERS.to_owned(),
        },
    }
}
