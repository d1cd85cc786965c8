//! Six counters that go up by one or two. Each quirk shows only in a late state, which the last process examines.

use quorate::distributed::note_evidence;
use quorate::prelude::*;
use quorate::spec::Remarks;
use std::process::{self, Command};
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};

pub(crate) type Counters = [u8; 6];

/// The first and the last state of a level that is split.
const FIRST: Counters = [4, 4, 4, 0, 0, 0];
const LAST: Counters = [0, 0, 0, 4, 4, 4];

#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Quirk {
    None,
    /// The invariant fails in this state.
    Breaks(Counters),
    /// The invariant fails where this many counters are full.
    Fills(usize),
    BreaksOverStep,
    Panics(Counters),
    /// There are hundreds of initial states, and of actions in a state.
    Wide,
    /// Only two counters move, so paths are long and share little.
    Deep,
    Liveness,
    /// The model's remarks need a step from the last state.
    Records,
    /// The model's remarks report a failure, in a worker only.
    Complains,
    /// A worker lists the actions in another order.
    Reorders,
    /// A worker's claim has another value when it is evaluated again.
    Wavers,
    /// The process sends itself this signal, if it is a worker (`true`) or the coordinator (`false`).
    Signals(&'static str, bool),
}

pub(crate) struct Grid {
    quirk: Quirk,
    top: u8,
    is_worker: bool,
    count: AtomicU32,
}

impl Grid {
    pub(crate) fn new(top: u8, quirk: Quirk) -> Grid {
        let is_worker = std::env::args().nth(1).as_deref() == Some("worker");
        Grid { quirk, top, is_worker, count: AtomicU32::new(0) }
    }

    fn is_safe(&self, counters: &Counters) -> bool {
        match self.quirk {
            Quirk::Breaks(at) => *counters != at,
            Quirk::Fills(full) => counters.iter().filter(|count| **count == self.top).count() < full,
            _ => true,
        }
    }
}

impl Model for Grid {
    type State = Counters;
    type Action = (usize, u8);

    fn init_states(&self) -> Vec<Counters> {
        match self.quirk {
            Quirk::Wide => [vec![[9; 6]; 300], vec![[0; 6], [0; 6], [0, 0, 0, 0, 0, 1]]].concat(),
            Quirk::Deep => vec![[0, 0, self.top, self.top, self.top, self.top]],
            _ => vec![[0; 6]],
        }
    }

    fn actions(&self, counters: &Counters, actions: &mut Vec<(usize, u8)>) {
        if self.quirk == Quirk::Wide && counters[..3] == [0; 3] {
            actions.extend([(0, 9); 250]);
        }
        actions.extend((0..6).filter(|at| counters[*at] < self.top).flat_map(|at| [(at, 1), (at, 2)]));
        match self.quirk {
            Quirk::Reorders if self.is_worker => actions.reverse(),
            Quirk::Signals(signal, in_worker) if in_worker == self.is_worker => {
                let at = if in_worker { LAST } else { FIRST };
                if *counters == at && self.count.fetch_add(1, Relaxed) == 0 {
                    let kill = format!("kill -s {signal} {}", process::id());
                    Command::new("sh").args(["-c", &kill]).status().expect("expected a shell");
                }
            }
            _ => {}
        }
    }

    fn next_state(&self, counters: &Counters, (at, by): (usize, u8)) -> Option<Counters> {
        assert!(self.quirk != Quirk::Panics(*counters), "a planted panic");
        if self.quirk == Quirk::Records && *counters == LAST && self.count.fetch_add(1, Relaxed) == 0 {
            note_evidence();
        }
        let mut next = *counters;
        next[at] += by;
        Some(next)
    }

    fn within_boundary(&self, counters: &Counters) -> bool {
        counters.iter().all(|count| *count <= self.top)
    }
}

impl Spec for Grid {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("add")]
    }

    fn kind(&self, _: &(usize, u8)) -> Kind {
        Kind("add")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        let is_full = |grid: &Grid, counters: &Counters| *counters == [grid.top; 6];
        claims.always("safe", "no forbidden state is reached", Grid::is_safe);
        claims.when(|grid, _| {
            grid.quirk != Quirk::Wavers || !grid.is_worker || grid.count.fetch_add(1, Relaxed) % 7 < 3
        });
        claims.sometimes("filled", "all counters are full", is_full);
        if !matches!(self.quirk, Quirk::Fills(_)) {
            claims.always_step("steady", "no forbidden step is taken", |grid, before, (at, _), _| {
                (grid.quirk, *before, *at) != (Quirk::BreaksOverStep, LAST, 2)
            });
            claims.at_end("ends-full", "a run ends with full counters", is_full);
        }
        if self.quirk == Quirk::Liveness {
            claims.eventually("fills", "the counters become full", is_full);
        }
    }

    fn after_search(&self, complete: bool) -> Remarks {
        let failure = match self.quirk {
            Quirk::Records if complete && self.count.load(Relaxed) == 0 => {
                Some("the last state was not seen")
            }
            Quirk::Complains if self.is_worker => Some("a worker complains"),
            _ => None,
        };
        Remarks { failures: failure.map(str::to_owned).into_iter().collect(), ..Remarks::default() }
    }
}
