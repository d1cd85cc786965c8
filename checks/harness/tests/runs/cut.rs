//! Random runs that are interrupted or run out of memory are reported as cut, wherever they stop.

use quorate::check::{Check, Context, Sampling};
use quorate::judge::{Conclusion, Judgement, Outcome, PropertyResult};
use quorate::simulate::SeededRuns;
use quorate::trace::Form;
use quorate_spec::{Claims, Kind, Spec};
use stateright::Model;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// Counts up, with a payload of `carries` bytes.
struct Walker {
    carries: usize,
    /// The step at which each run sets the interrupt flag.
    stops_at: u32,
    flag: Arc<AtomicBool>,
}

impl Model for Walker {
    type State = (u32, Vec<u8>);
    type Action = ();

    fn init_states(&self) -> Vec<Self::State> {
        vec![(0, vec![1; self.carries])]
    }

    fn actions(&self, _: &Self::State, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, (at, _): &Self::State, (): ()) -> Option<Self::State> {
        if at + 1 == self.stops_at {
            self.flag.store(true, Relaxed);
        }
        Some((at + 1, vec![1; self.carries]))
    }
}

impl Spec for Walker {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("step")]
    }

    fn kind(&self, (): &()) -> Kind {
        Kind("step")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("far", "the count is at most 10,000", |_, (at, _)| *at <= 10_000);
    }
}

const NEVER: u32 = u32::MAX;

fn result(carries: usize, stops_at: u32, plan: SeededRuns, context: &Context) -> PropertyResult {
    outcome(carries, stops_at, plan, context).results.remove(0)
}

fn outcome(carries: usize, stops_at: u32, plan: SeededRuns, context: &Context) -> Outcome {
    let flag = Arc::new(AtomicBool::new(false));
    let sampling =
        Sampling::new("toy", "walker", Walker { carries, stops_at, flag: Arc::clone(&flag) }, Form::debug())
            .plan(plan)
            .property("far");
    let context = Context { traces: None, interrupt: Some(flag), ..context.clone() };
    Check::from(sampling).run(&context, "cut")
}

#[test]
fn a_cut_check_says_how_many_runs_it_made() {
    let context = Context { threads: 1, ..Context::default() };
    let summary =
        |stops_at| outcome(1, stops_at, SeededRuns { seeds: 0..8, steps: 1_000 }, &context).advice.concat();
    assert!(summary(300).ends_with("cut after 1 run"), "{}", summary(300));
    assert!(!summary(NEVER).contains("cut"), "{}", summary(NEVER));
}

#[test]
fn an_interrupt_during_the_last_seed_leaves_the_check_undecided() {
    for threads in [1, 2] {
        for seeds in [0..1, 3..4, 0..8] {
            let context = Context { threads, ..Context::default() };
            let plan = SeededRuns { seeds: seeds.clone(), steps: 1_000 };
            let whole = result(1, NEVER, plan.clone(), &context);
            assert_eq!(whole.judgement, Judgement::Met);
            assert_eq!(whole.transitions, 1_000 * (seeds.end - seeds.start));
            let cut = result(1, 300, plan.clone(), &context);
            assert_eq!(cut.judgement, Judgement::Undecided("interrupted".to_owned()), "{seeds:?}: {cut:?}");
            assert!(matches!(cut.conclusion, Conclusion::Bounded { .. }), "{cut:?}");
            assert!(cut.transitions < whole.transitions, "{cut:?}");
        }
    }
}

#[test]
fn an_interrupt_after_the_last_step_does_not_leave_the_check_undecided() {
    // A run polls the interrupt flag every 256 steps. Here the last poll would coincide with the last step.
    let result =
        result(1, 512, SeededRuns { seeds: 0..1, steps: 512 }, &Context { threads: 1, ..Context::default() });
    assert_eq!((result.judgement, result.transitions), (Judgement::Met, 512));
}

#[test]
fn random_runs_that_hit_the_memory_limit_are_cut_and_report_the_limit() {
    use quorate::engine::Limits;
    let limits = |bytes| Context {
        limits: Limits { bytes: Some(bytes), ..Limits::default() },
        threads: 1,
        ..Context::default()
    };
    let plan = SeededRuns { seeds: 0..1, steps: 600 };
    // A run keeps its states for the report: 512 of them take 128 MiB.
    let cut = result(256 << 10, NEVER, plan.clone(), &limits(16 << 20));
    assert_eq!(cut.judgement, Judgement::Undecided("cut at 16.00 MiB of memory".to_owned()), "{cut:?}");
    assert!(matches!(cut.conclusion, Conclusion::Bounded { .. }), "{cut:?}");
    assert_eq!(result(1, NEVER, plan.clone(), &limits(4 << 30)).judgement, Judgement::Met);
    let whole = Limits { process: Some(64 << 10), ..Limits::default() };
    let cut = result(1, NEVER, plan, &Context { limits: whole, threads: 1, ..Context::default() });
    assert_eq!(
        cut.judgement,
        Judgement::Undecided("cut at 64.00 KiB of memory in this process".to_owned()),
        "{cut:?}"
    );
}
