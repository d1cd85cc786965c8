//! The bounds of a simulation, and how a verdict states them.

use super::run::{Fault, Millis, seconds};
use crate::system::FIRST_START;
use std::ops::Range;
use std::time::Duration;

/// The longest delay of a fixed length, unless the user sets a limit.
const LONGEST_DELAY: Millis = 64_000;

/// The longest wait for the next timer, unless the user sets a limit.
const LONGEST_TIMER_WAIT: Millis = 3_600_000;

/// Random runs also try the program's seeds from 1 to this one. A trace must list each as an alternative.
pub(super) const OTHER_SEEDS: u64 = 1_000;

#[derive(Clone, Debug)]
pub(super) struct Settings {
    pub(super) deviations: u8,
    pub(super) random_runs: Range<u64>,
    /// How often each [`Fault`] may occur in one run.
    pub(super) budgets: [u8; Fault::ALL.len()],
    /// The faults whose own method was called, and not only `faults`.
    pub(super) named_faults: Vec<Fault>,
    pub(super) max_delay: Option<Millis>,
    pub(super) downtime: Millis,
    pub(super) time_limit: Millis,
    pub(super) stall_limit: Duration,
    pub(super) max_runs: u64,
    pub(super) window: usize,
    pub(super) steers_tasks: bool,
    pub(super) select_branches: u8,
    pub(super) seed: u64,
    /// Whether the user has chosen the seed, so that no run has another.
    pub(super) is_seed_fixed: bool,
    pub(super) is_fail_stop: bool,
    pub(super) sector_size: usize,
    /// The reading of the clocks at the start of a run.
    pub(super) start: Duration,
}

impl Default for Settings {
    fn default() -> Self {
        Settings {
            deviations: 2,
            random_runs: 0..0,
            budgets: Default::default(),
            named_faults: Vec::new(),
            max_delay: None,
            downtime: 1_000,
            time_limit: 600_000,
            stall_limit: Duration::from_secs(30),
            max_runs: 1_000_000,
            window: 64 * 1024,
            steers_tasks: cfg!(tokio_unstable),
            select_branches: 4,
            seed: 0,
            is_seed_fixed: false,
            is_fail_stop: false,

            sector_size: 512,
            start: FIRST_START,
        }
    }
}

impl Settings {
    pub(super) fn budget(&self, fault: Fault) -> u8 {
        self.budgets[fault as usize]
    }

    /// Whether the user has asked for this very fault.
    pub(super) fn names(&self, fault: Fault) -> bool {
        self.budget(fault) > 0 && self.named_faults.contains(&fault)
    }

    /// The faults that only `faults` allows.
    pub(super) fn unnamed_faults(&self) -> impl Iterator<Item = Fault> {
        Fault::COMMON.into_iter().filter(|fault| self.budget(*fault) > 0 && !self.names(*fault))
    }

    pub(super) fn longest_delay(&self) -> Millis {
        self.max_delay.unwrap_or(LONGEST_DELAY)
    }

    pub(super) fn longest_timer_wait(&self) -> Millis {
        self.max_delay.unwrap_or(LONGEST_TIMER_WAIT)
    }

    pub(super) fn tries_other_seeds(&self) -> bool {
        !self.is_seed_fixed && !self.random_runs.is_empty()
    }

    /// Whether there is any run besides the default one.
    pub(super) fn may_deviate(&self) -> bool {
        self.deviations > 0 || !self.random_runs.is_empty()
    }

    /// The bounds in one line.
    pub(super) fn bounds(&self) -> String {
        let mut bounds = vec![
            format!("delays up to {}", seconds(self.longest_delay())),
            format!("a TCP window of {} bytes", self.window),
            format!("seed {}", self.seed),
        ];
        for fault in Fault::ALL.into_iter().filter(|fault| self.budget(*fault) > 0) {
            bounds.push(format!("{} ≤ {}", fault.plural(), self.budget(fault)));
        }
        bounds.join(", ")
    }

    /// What no run tries, whatever the number of deviations.
    pub(super) fn untried(&self) -> String {
        let faults = if self.budgets == [0; _] { "faults" } else { "other faults" };
        format!(
            "{faults}, the order in which spawned tasks start, races between plain statements, and the manual's other limits"
        )
    }
}
