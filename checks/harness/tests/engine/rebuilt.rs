//! A search that rebuilds its large levels has the results of one that stores them.

use quorate::engine::{Limits, Options, Report, search};
use quorate::verdict::Verdict;
use quorate_spec::{Claims, Kind, Spec};
use stateright::Model;
use std::process::Command;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// Just above the size from which levels are rebuilt.
const WIDTH: u32 = 33_000;

#[derive(PartialEq)]
enum Quirk {
    None,
    /// Lists its actions in a changing order.
    Shuffles,
    /// Leads elsewhere when a step is repeated.
    Drifts,
}

/// Parallel chains. A state is the number of its chain, and its depth.
struct Chains {
    length: u32,
    quirk: Quirk,
    steps: AtomicU64,
}

impl Model for Chains {
    type State = Box<(u32, u32)>;
    type Action = bool;

    fn init_states(&self) -> Vec<Self::State> {
        (0..WIDTH).map(|chain| Box::new((chain, 0))).collect()
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<bool>) {
        let is_swapped =
            self.quirk == Quirk::Shuffles && state.0 == 600 && self.steps.load(Relaxed) > WIDTH.into();
        actions.extend([is_swapped, !is_swapped]);
    }

    fn next_state(&self, state: &Self::State, goes_on: bool) -> Option<Self::State> {
        let (chain, depth) = **state;
        (goes_on && depth < self.length).then(|| {
            let is_late = self.steps.fetch_add(1, Relaxed) > WIDTH.into();
            Box::new((chain + u32::from(self.quirk == Quirk::Drifts && chain == 600 && is_late), depth + 1))
        })
    }
}

impl Spec for Chains {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("step")]
    }

    fn kind(&self, _: &bool) -> Kind {
        Kind("step")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("short", "no chain is too long", |model, state| state.1 <= model.length);
        claims.always("avoided", "one state is not reached", |_, state| **state != (20_000, 2));
    }
}

const MEMORY_LIMIT: usize = 512 << 20;

/// Runs the calling test in a process of its own, which holds `ballast` bytes. Here, other tests change the use of memory.
fn in_own_process(ballast: usize, test: impl FnOnce()) {
    if std::env::var_os("QUORATE_OWN_PROCESS").is_some() {
        let _ballast = std::hint::black_box(vec![1_u8; ballast]);
        return test();
    }

    let output = Command::new(std::env::current_exe().unwrap())
        .args(["--exact", std::thread::current().name().unwrap()])
        .env("QUORATE_OWN_PROCESS", "1")
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(text.contains("ok. 1 passed"), "{text}");
}

fn searched(length: u32, quirk: Quirk, threads: usize) -> (Report<Chains>, u64) {
    let model = Chains { length, quirk, steps: AtomicU64::new(0) };
    let limits = Limits { process: Some(MEMORY_LIMIT as u64), ..Limits::default() };
    let report = search(&model, &Options { threads, limits, ..Options::default() });
    (report, model.steps.into_inner())
}

#[test]
fn rebuilt_levels_have_every_state_and_the_shortest_counterexample() {
    in_own_process(MEMORY_LIMIT / 4, || {
        for (quirk, threads) in [(Quirk::None, 1), (Quirk::None, 3), (Quirk::Shuffles, 1)] {
            let (report, steps) = searched(3, quirk, threads);
            assert_eq!(report.levels, [u64::from(WIDTH); 4]);
            assert!(report.findings[0].verdict.is_green());
            assert_eq!(
                report.findings[1].verdict.run().map(|run| (run.len(), **run.last())),
                Some((2, (20_000, 2)))
            );
            assert!(steps > 2 * report.transitions, "expected the levels to be rebuilt, got {steps} steps");
        }
    });
}

#[test]
fn a_search_stores_its_levels_again_if_paths_share_too_little() {
    in_own_process(MEMORY_LIMIT / 4, || {
        let (report, steps) = searched(12, Quirk::None, 1);
        assert_eq!(report.levels, [u64::from(WIDTH); 13]);
        assert!(steps < 3 * report.transitions, "{steps} steps");
    });
}

#[test]
fn a_state_that_cannot_be_rebuilt_makes_the_result_unsound() {
    in_own_process(MEMORY_LIMIT / 4, || {
        let (report, _) = searched(1, Quirk::Drifts, 1);
        assert!(matches!(report.findings[0].verdict, Verdict::Unsound { .. }));
    });
}

#[test]
fn levels_are_stored_while_memory_lasts() {
    in_own_process(0, || {
        let (report, steps) = searched(3, Quirk::None, 1);
        assert!(steps < report.transitions * 5 / 4, "{steps} steps");
    });
}
