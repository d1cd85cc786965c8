//! Keeps a world from building a large local graph before its search has shown that it needs one.
//!
//! A search has *stages*, each with a limit on the steps of the graph. If the graph exceeds the limit, it is *postponed*:
//! the search runs unreduced for a while, and then starts again in the next stage. The limit is thread-local, so that it
//! also reaches a world that is wrapped in a user's model.

use std::cell::Cell;

/// The number of local steps after which the graph of the last stage is truncated. A truncated graph drops no message.
pub(crate) const MAX_GRAPH_STEPS: usize = 2_000_000;

/// The limits of each stage. The last graph often fails, at a high cost, so it waits for a search of its own size.
pub(crate) const STAGES: [Option<Stage>; 3] = [
    Some(Stage { graph_steps: 20_000, search_steps: 20_000 }),
    Some(Stage { graph_steps: 200_000, search_steps: MAX_GRAPH_STEPS as u64 }),
    None,
];

/// The statistic of a result whose search has ended while the graph was postponed.
pub(crate) const POSTPONED: &str = "dead messages kept: the search ended before it was worth finding them";

/// The statistic of a result whose graph was given up at a limit of the search.
pub(crate) const ABANDONED: &str = "dead messages kept: a limit was reached while finding them";

#[derive(Clone, Copy)]
pub(crate) struct Stage {
    graph_steps: u64,
    /// The transitions after which a search without a graph moves on to the next stage.
    search_steps: u64,
}

#[derive(Clone, Copy, Default)]
struct Current {
    stage: Option<Stage>,
    is_postponed: bool,
}

thread_local! {
    static CURRENT: Cell<Current> = Cell::default();
}

/// Sets the stage until it is dropped. It holds that of an enclosing search.
pub(crate) struct GraphLimit(Current);

impl GraphLimit {
    pub(crate) fn set(stage: Option<Stage>) -> Self {
        GraphLimit(CURRENT.replace(Current { stage, is_postponed: false }))
    }

    pub(crate) fn steps() -> Option<usize> {
        CURRENT.get().stage.map(|stage| stage.graph_steps as usize)
    }

    pub(crate) fn postpone() {
        CURRENT.set(Current { is_postponed: true, ..CURRENT.get() });
    }

    pub(crate) fn is_postponed() -> bool {
        CURRENT.get().is_postponed
    }

    /// Whether a search with this many transitions should move on to the next stage. It does so early if it `is_pressed`
    /// for time or memory, since the reduced search needs some of both.
    pub(crate) fn is_outgrown(transitions: u64, is_pressed: &dyn Fn() -> bool) -> bool {
        let Current { stage: Some(stage), is_postponed: true } = CURRENT.get() else { return false };
        transitions >= stage.search_steps || (transitions >= stage.graph_steps && is_pressed())
    }
}

impl Drop for GraphLimit {
    fn drop(&mut self) {
        CURRENT.set(self.0);
    }
}
