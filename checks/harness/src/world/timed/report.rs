//! The results of timed runs.

use super::plan::Seconds;
use crate::plural::plural;
use std::fmt;
use std::time::Duration;

/// The result of one timed run, or the sum of several.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Report {
    /// The number of runs.
    pub runs: u64,
    /// The number of steps.
    pub steps: u64,
    /// The simulated time.
    pub simulated: Duration,
    /// The claims that were evaluated.
    pub claims: Vec<Tally>,
    /// The ids of the `at_end` and liveness claims, which timed runs cannot evaluate.
    pub unevaluated: Vec<&'static str>,
    /// The violations. A run stops at its first.
    pub failures: Vec<Failure>,
}

/// How thoroughly a claim was tested.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Tally {
    /// The claim's id.
    pub id: &'static str,
    /// Its sentence.
    pub text: &'static str,
    /// How often it was triggered or reached. For a deadline: the periods in which its premise held, and its goal was met.
    pub triggers: u64,
    /// The longest time for which the goal of a deadline was missed.
    pub longest_wait: Duration,
}

/// A violation in a timed run.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Failure {
    /// The seed of the plan.
    pub seed: u64,
    /// The claim's id, or `no-panic`.
    pub claim: &'static str,
    /// The time of the violation.
    pub at: Duration,
    /// The claim's reason, or else its sentence.
    pub reason: String,
}

impl Report {
    /// Adds the results of other runs.
    pub fn add(&mut self, other: Report) {
        self.runs += other.runs;
        self.steps += other.steps;
        self.simulated += other.simulated;
        self.failures.extend(other.failures);

        self.unevaluated.retain(|id| !other.unevaluated.contains(id));
        self.unevaluated.extend(other.unevaluated);

        for tally in other.claims {
            match self.claims.iter_mut().find(|known| known.id == tally.id) {
                Some(known) => {
                    known.triggers += tally.triggers;
                    known.longest_wait = known.longest_wait.max(tally.longest_wait);
                }
                None => self.claims.push(tally),
            }
        }
    }

    /// Whether there are claims, and each was triggered and has held.
    pub fn is_green(&self) -> bool {
        self.failures.is_empty()
            && !self.claims.is_empty()
            && self.claims.iter().all(|tally| tally.triggers > 0)
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let runs = plural(self.runs, "timed run");
        write!(f, "{runs}, {} simulated, {}", Seconds(self.simulated), plural(self.steps, "step"))?;

        for Tally { id, text, triggers, longest_wait } in &self.claims {
            let verdict = match self.failures.iter().filter(|failure| failure.claim == *id).count() {
                0 if *triggers == 0 => "NEVER TRIGGERED".to_owned(),
                0 => format!("sampled, triggered ×{triggers}"),
                runs => format!("VIOLATED in {}", plural(runs, "run")),
            };
            write!(f, "\n  {id} ({text}): {verdict}")?;
            if !longest_wait.is_zero() {
                write!(f, ", longest wait {}", Seconds(*longest_wait))?;
            }
        }

        for id in &self.unevaluated {
            write!(f, "\n  not evaluated: {id} (a timed run neither comes to rest nor loops)")?;
        }
        self.failures.iter().try_for_each(|failure| write!(f, "\n  {failure}"))
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "seed {} violates {} at {}: {}", self.seed, self.claim, Seconds(self.at), self.reason)
    }
}
