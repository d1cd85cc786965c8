//! `-simulate`: the harness's random runs, until one fails, enough are made, or the user stops them.
//!
//! The first line of the output names the first seed, and each further run takes the next one.

use crate::arguments::Arguments;
use quorate::check::{Check, Context};
use quorate::judge::{Conclusion, Judgement, Outcome};
use quorate::trace::Trace;

/// TLC's default.
const DEPTH: usize = 100;

/// The harness makes all the runs that it is given, even after a violation. So it gets them in batches, which grow to
/// this size.
const MAX_BATCH: u64 = 4_096;

pub(crate) struct Simulation {
    pub depth: usize,
    runs: Option<u64>,
    seed: Option<u64>,
}

/// The sums of the batches.
#[derive(Default)]
struct Totals {
    runs: u64,
    steps: u64,
    cpu_seconds: f64,
    wall_seconds: f64,
}

impl Simulation {
    pub(crate) fn new(arguments: &Arguments) -> Simulation {
        Simulation { depth: arguments.depth.unwrap_or(DEPTH), runs: arguments.runs, seed: arguments.seed }
    }

    pub(crate) fn run(&self, check: &Check, context: &Context, stem: &str) -> Outcome {
        let random = u64::from(fastrand::u32(..));
        let first = self.seed.unwrap_or_else(|| context.seeds_for(&(random..random + 1), false).start);
        let first = first.min(u64::MAX - 1);
        let end = first.saturating_add(self.runs.unwrap_or(u64::MAX));
        // A run that is killed must have shown its seed.
        eprintln!("Random runs of at most {} steps, from -seed {first} on.", self.depth);

        let mut totals = Totals::default();
        loop {
            let start = first + totals.runs;
            let seeds = start..start.saturating_add(totals.runs.clamp(16, MAX_BATCH)).min(end);
            totals.runs += seeds.end - seeds.start;
            let is_last = seeds.end == end;

            let mut outcome = check.run(&Context { seeds: Some(seeds), ..context.clone() }, stem);
            totals.add(&mut outcome);
            let is_clean = outcome.results.iter().all(|result| {
                matches!(result.conclusion, Conclusion::Sampled { .. })
                    && !matches!(result.judgement, Judgement::Unmet(_))
            });
            if is_last || !is_clean {
                self.describe(&mut outcome, first, &totals, &context.program);
                return outcome;
            }
        }
    }

    /// Replaces the remarks on the last batch. `program` ends with `-simulate`.
    fn describe(&self, outcome: &mut Outcome, first: u64, totals: &Totals, program: &str) {
        outcome.reproduce = None;
        for result in &mut outcome.results {
            result.bounds.insert("seeds".to_owned(), format!("{:?}", first..first + totals.runs).into());

            let trace = result.trace.as_ref().and_then(|path| Trace::load(path).ok());
            if let Some(seed) = trace.and_then(|trace| trace.harness?.check.seed) {
                outcome.reproduce = Some(format!("{program} num=1 -depth {} -seed {seed}", self.depth));
            }
        }
    }
}

impl Totals {
    /// Adds a batch, and gives its result the sums so far.
    fn add(&mut self, batch: &mut Outcome) {
        let Some(result) = batch.results.first_mut() else { return };
        self.steps += result.transitions;
        self.cpu_seconds += result.cpu_seconds;
        self.wall_seconds += result.wall_seconds;

        result.transitions = self.steps;
        result.cpu_seconds = self.cpu_seconds;
        result.wall_seconds = self.wall_seconds;
        if let Conclusion::Sampled { seeds, steps, .. } = &mut result.conclusion {
            *seeds = self.runs;
            *steps = self.steps;
        }
    }
}
