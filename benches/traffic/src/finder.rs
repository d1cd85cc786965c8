//! Finds scenarios in which the defaults do worse than plain least connections on the same arrivals.
//!
//! One run may be unlucky. A scenario that seems to violate a property is therefore repeated with other arrivals, and
//! the results are pooled. Only a violation that outlasts [`CONFIRMATION`] is reported.

use crate::{
    clients::{Outcome, Results},
    reference,
    scenarios::{Fault, Scenario, Symptom},
    simulation,
};

/// The least numbers of runs and of requests behind a violation.
const CONFIRMATION: (u64, usize) = (8, 30_000);

/// The least number of requests behind a pass.
const MIN_REQUESTS: usize = 500;

/// A property that does not hold, with the figures.
#[derive(Clone, Copy, Debug, thiserror::Error)]
pub enum Violation {
    /// Our percentage of failed requests is more than one point above the reference's.
    #[error("{0:.1} % fail, against {1:.1} % with the reference")]
    Failures(f64, f64),
    /// From 30 s after the last fault, the reference does as well as without faults, and we do not.
    #[error(
        "after the faults, the failures in % and the p99 in ms are {0:.1?}, against {1:.1?} without them"
    )]
    Recovery([f64; 2], [f64; 2]),
}

/// The result of one scenario.
#[derive(Clone, Copy, Debug)]
pub struct Verdict {
    /// Our percentage of failed requests, and the reference's.
    pub failed_percent: [f64; 2],
    /// The first property that does not hold.
    pub violation: Option<Violation>,
}

impl Scenario {
    /// Whether this is a variant of [the recoveries](crate::scenarios::RECOVERIES), at up to their load.
    pub fn is_recovery(&self) -> bool {
        let has_polls = self.poll_share > 0.1;
        let has_their_faults = match self.faults {
            [Fault { symptom: Symptom::Slow(_), from_ms, until_ms, .. }] => until_ms - from_ms <= 3_000,
            _ if has_polls => false,
            [Fault { symptom: Symptom::Hangs(..0.2), .. }] => self.has_probes,
            all => all.iter().all(is_outage),
        };
        let is_plain = self.balancers == 1 && self.weights == [1] && self.hosts <= 5 && !self.do_probes_wait;
        has_their_faults && is_plain && self.phases.len() == 1 && self.load() <= 0.7
    }

    /// The class of inputs in which a property may be violated, if this is in one. The manual gives the reasons.
    pub fn class(&self) -> Option<&'static str> {
        let has_burst = self.phases.len() > 1;
        let is_sparse = self.load() * (self.workers as f64) < self.balancers as f64;

        if self.is_recovery() {
            None
        } else if self.peak_load() > if has_burst { 0.7 } else { 0.9 } {
            Some("overload")
        } else if self.poll_share > 0.1 {
            Some("polls")
        } else {
            (is_sparse && (self.weights != [1] || self.hosts * self.balancers > 32)).then_some("ties")
        }
    }
}

impl Violation {
    /// The scenario's class, if it excuses this violation. None excuses failed requests in a plain outage.
    pub fn excuse(self, scenario: &Scenario) -> Option<&'static str> {
        let Scenario { faults, balancers, phases, poll_share, has_probes, do_probes_wait, .. } = *scenario;
        let is_plain_outage = faults.iter().all(is_outage)
            && faults.len() <= 5
            && balancers == 1
            && !(phases.len() > 1 || poll_share > 0.1 || (has_probes && do_probes_wait));

        scenario.class().filter(|class| match self {
            Violation::Failures(..) => !is_plain_outage,
            Violation::Recovery(..) => *class != "ties",
        })
    }
}

fn is_outage(fault: &Fault) -> bool {
    matches!(fault.symptom, Symptom::Restarts | Symptom::Status(500, _))
}

/// The pooled runs of one balancer in one scenario.
struct Pool {
    scenario: Scenario,
    run: fn(&Scenario, u64) -> Vec<Outcome>,
    seed: u64,
    runs: u64,
    whole: Results,
    /// The requests after the time for recovery.
    late: Results,
}

impl Pool {
    fn after(&mut self, runs: u64) -> &Pool {
        while self.runs < runs {
            self.runs += 1;
            let outcomes =
                (self.run)(&self.scenario, self.seed ^ self.runs.wrapping_mul(0x9E37_79B9_7F4A_7C15));
            self.whole.add(&outcomes, 0);
            self.late.add(&outcomes, self.scenario.counted_from_ms);
        }
        self
    }

    fn late_figures(&self) -> [f64; 2] {
        [self.late.failed_percent(), self.late.p99_ms()]
    }

    /// With a `tolerance` of 1, failures may be one point higher, and the p99 a quarter.
    fn has_recovered(&self, faultless: &Pool, tolerance: f64) -> bool {
        self.late.failed_percent() <= faultless.late.failed_percent() + tolerance
            && self.late.p99_ms() <= faultless.late.p99_ms() * (1.0 + tolerance / 4.0)
    }
}

/// Checks both properties of [`Violation`].
pub fn check(scenario: &Scenario, seed: u64) -> Verdict {
    let pools = |run| {
        [*scenario, Scenario { faults: &[], ..*scenario }].map(|scenario| Pool {
            scenario,
            run,
            seed,
            runs: 0,
            whole: Results::default(),
            late: Results::default(),
        })
    };
    let [mut ours, mut ours_faultless] = pools(simulation::outcomes);
    let [mut theirs, mut theirs_faultless] = pools(reference::outcomes);

    let mut runs = 1;
    loop {
        let ours = ours.after(runs);
        let theirs = theirs.after(runs);
        let failed_percent = [ours.whole.failed_percent(), theirs.whole.failed_percent()];
        let violation = if failed_percent[0] > failed_percent[1] + 1.0 {
            Some(Violation::Failures(failed_percent[0], failed_percent[1]))
        } else if theirs.has_recovered(theirs_faultless.after(runs), 0.4)
            && !ours.has_recovered(ours_faultless.after(runs), 1.0)
        {
            Some(Violation::Recovery(ours.late_figures(), ours_faultless.late_figures()))
        } else {
            None
        };

        let (min_runs, min_requests) = if violation.is_none() { (1, MIN_REQUESTS) } else { CONFIRMATION };
        if runs >= min_runs && ours.whole.requests >= min_requests {
            return Verdict { failed_percent, violation };
        }
        runs *= 2;
    }
}

/// Removes faults and features from a scenario for as long as it still `fails`.
pub fn shorten(mut scenario: Scenario, fails: impl Fn(&Scenario) -> bool) -> Scenario {
    while let Some(simpler) = scenario.simpler().into_iter().find(&fails) {
        scenario = simpler;
    }
    scenario
}
