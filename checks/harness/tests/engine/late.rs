//! A mistake that shows only late in a search gives the same failure on any number of threads.
//!
//! Each run draws a fresh seed. `QUORATE_SEED` repeats one, and `QUORATE_TIER=full` draws ten times as many mistakes.

use quorate::engine::{Ended, Induction, Limits, Options, Stop, fingerprint, inductive, search};
use quorate::prelude::*;
use std::hash::{BuildHasher, Hash, Hasher, RandomState};
use std::ops::Range;
use std::sync::Barrier;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};

/// The last logs that have successors begin here.
const LATE: u32 = 1 << 15;

#[derive(Clone, Copy, PartialEq, Debug)]
enum Mistake {
    /// The log can tear, which its `Hash` omits.
    Tear,
    /// A step has another result each time, as if it took the first element of a `HashSet`.
    Disorder,
    Violation,
    Panic,
}

/// A log of bits, after a leading 1.
#[derive(Clone, PartialEq, Eq, Debug)]
struct Log {
    bits: u32,
    is_torn: bool,
}

impl Hash for Log {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.bits.hash(hasher);
    }
}

#[derive(Clone, Debug)]
enum Action {
    Append(u32),
}

struct Appender {
    mistakes: Vec<(Mistake, Range<u32>)>,
    /// How often the actions of each log were listed.
    listings: Vec<AtomicU32>,
}

impl Appender {
    fn new(mistakes: &[(Mistake, Range<u32>)]) -> Appender {
        Appender { mistakes: mistakes.to_vec(), listings: (0..4 * LATE).map(|_| AtomicU32::new(0)).collect() }
    }

    fn has(&self, wanted: Mistake, log: &Log) -> bool {
        self.mistakes.iter().any(|(mistake, logs)| *mistake == wanted && logs.contains(&log.bits))
    }
}

impl Model for Appender {
    type State = Log;
    type Action = Action;

    fn init_states(&self) -> Vec<Log> {
        vec![Log { bits: 1, is_torn: false }]
    }

    fn actions(&self, log: &Log, actions: &mut Vec<Action>) {
        assert!(!self.has(Mistake::Panic, log), "a planted panic");
        if log.bits >= 2 * LATE {
            return;
        }

        actions.extend([0, 1].map(Action::Append));
        if self.has(Mistake::Disorder, log) && self.listings[log.bits as usize].fetch_add(1, Relaxed) % 2 == 1
        {
            actions.reverse();
        }
        if self.has(Mistake::Tear, log) {
            actions.push(Action::Append(2));
        }
    }

    fn next_state(&self, log: &Log, Action::Append(bit): Action) -> Option<Log> {
        Some(Log { bits: 2 * log.bits + bit % 2, is_torn: bit == 2 })
    }
}

impl Spec for Appender {
    kinds!(Append);

    /// Production code gets a thread for every few states.
    fn runs_code(&self) -> bool {
        true
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("whole", "the log is never torn", |model, log| {
            !log.is_torn && !model.has(Mistake::Violation, log)
        });
    }
}

/// The failures of a search and the states in which they show. They must not depend on the threads.
fn failures(mistakes: &[(Mistake, Range<u32>)], options: &Options) -> String {
    let [alone, others @ ..] = [1, 2, 8, 64].map(|threads| {
        let report = search(&Appender::new(mistakes), &Options { threads, ..options.clone() });
        let panic = if let Ended::Panicked { run, .. } = &report.ended { Some(run) } else { None };
        let ends = [report.findings[0].verdict.run(), panic].map(|run| run.map(|run| run.last().bits));
        format!("{:?}, at {ends:?}, with {} states examined twice", report.failures(), report.looks)
    });

    for other in others {
        assert_eq!(other, alone, "{mistakes:?}, {options:?}");
    }
    alone
}

#[test]
fn a_hash_that_omits_a_late_tear_fails() {
    let failures = failures(&[(Mistake::Tear, 2 * LATE - 3_000..2 * LATE)], &Options::default());
    assert!(failures.contains("omits part of the state"), "{failures}");
}

#[test]
fn a_late_step_that_depends_on_an_order_fails() {
    let failures = failures(&[(Mistake::Disorder, 2 * LATE - 300..2 * LATE)], &Options::default());
    assert!(failures.contains("not a function of its state"), "{failures}");
}

#[test]
fn a_limit_on_states_cuts_no_violation_that_one_thread_finds() {
    let limits = Limits { states: Some((3 * LATE).into()), ..Limits::default() };
    let last = LATE + LATE / 2 - 1;
    let failures =
        failures(&[(Mistake::Violation, last..last + 1)], &Options { limits, ..Options::default() });
    assert!(failures.contains(&format!("Some({last})")), "{failures}");
}

#[test]
fn no_state_beyond_a_panic_is_sampled() {
    let options = Options { stop: Stop::FirstViolation, ..Options::default() };
    let failures =
        failures(&[(Mistake::Panic, 18_000..18_001), (Mistake::Disorder, 20_000..21_000)], &options);
    assert!(failures.contains("a planted panic") && !failures.contains("not a function"), "{failures}");
}

#[test]
fn drawn_mistakes_fail_as_on_one_thread() {
    let fresh = || RandomState::new().hash_one(());
    let seed: u64 = std::env::var("QUORATE_SEED").map_or_else(|_| fresh(), |seed| seed.parse().unwrap());
    println!("QUORATE_SEED={seed}");

    let rounds = if quorate::test::tier() == Tier::Quick { 2 } else { 20 };
    for round in 0..rounds {
        for mistake in [Mistake::Tear, Mistake::Disorder, Mistake::Violation, Mistake::Panic] {
            let draw =
                |what: &str, bound: u32| fingerprint(&(seed, round, mistake as u8, what)) as u32 % bound;
            // A sample sees about half of such narrow mistakes.
            let first = LATE / 8 + draw("first", LATE);
            let logs = first..first + 1 + draw("width", 400);

            let states = (draw("limited", 2) == 0).then(|| u64::from(2 * first + draw("limit", 800) - 400));
            let stop = if draw("stop", 2) == 0 { Stop::Exhausted } else { Stop::FirstViolation };
            let limits = Limits { states, ..Limits::default() };
            failures(&[(mistake, logs)], &Options { limits, stop, ..Options::default() });
        }
    }
}

#[test]
fn an_induction_reports_a_failure_before_a_later_panic() {
    // One thread finds the failure only when the other is about to panic.
    static MEETING: Barrier = Barrier::new(2);
    let invariant = |_: &Appender, log: &Log| {
        if [2, LATE].contains(&log.bits) {
            MEETING.wait();
        }
        assert_ne!(log.bits, LATE);
        log.bits != 2
    };

    let logs = (1..LATE).map(|bits| Log { bits, is_torn: false });
    let found = inductive(&Appender::new(&[]), invariant, |_, _| true, logs, 2);
    assert!(matches!(found, Induction::NotPreserved { .. }), "{found:?}");
}
