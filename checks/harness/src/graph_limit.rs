//! Keeps a world from building a large local graph before its search has shown that it needs one.
//!
//! A search has *stages*, each with a limit on the steps of the graph. If the graph exceeds the limit, it is *postponed*:
//! the search runs unreduced for as many transitions, and then starts again in the next stage. The limit is thread-local,
//! so that it also reaches a world that is wrapped in a user's model.

use std::cell::Cell;

/// The limit of each stage.
pub(crate) const STAGES: [Option<u64>; 3] = [Some(20_000), Some(200_000), None];

/// The line of a result whose search has ended while the graph was postponed.
pub(crate) const POSTPONED: &str = "dead messages kept: the search ended before it was worth finding them";

#[derive(Clone, Copy, Default)]
struct Stage {
    limit: Option<u64>,
    is_postponed: bool,
}

thread_local! {
    static STAGE: Cell<Stage> = Cell::default();
}

/// Sets the limit until it is dropped. It holds the stage of an enclosing search.
pub(crate) struct GraphLimit(Stage);

impl GraphLimit {
    pub(crate) fn set(limit: Option<u64>) -> Self {
        GraphLimit(STAGE.replace(Stage { limit, is_postponed: false }))
    }

    pub(crate) fn steps() -> Option<usize> {
        STAGE.get().limit.map(|limit| limit as usize)
    }

    pub(crate) fn postpone() {
        STAGE.set(Stage { is_postponed: true, ..STAGE.get() });
    }

    pub(crate) fn is_postponed() -> bool {
        STAGE.get().is_postponed
    }

    /// Whether a search with this many transitions can afford the next stage.
    pub(crate) fn is_outgrown(transitions: u64) -> bool {
        let Stage { limit, is_postponed } = STAGE.get();
        is_postponed && limit.is_some_and(|limit| transitions >= limit)
    }
}

impl Drop for GraphLimit {
    fn drop(&mut self) {
        STAGE.set(self.0);
    }
}
