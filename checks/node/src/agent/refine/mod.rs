//! The agent refines three models. A tick is a millisecond, and a server's node is named by its number.
//!
//! | file | what it holds |
//! |---|---|
//! | `watchers.rs`, `health.rs`, `clock.rs` | the mapping to each model |
//! | `event.rs` | the observations that the mappings read |
//! | `family.rs` | any number of independent instances of a model |

mod clock;
mod event;
mod family;
mod health;
mod watchers;

pub(super) use clock::Countdowns;
pub(super) use health::Checks;
pub(super) use watchers::Watches;

use crate::history::History;
use crate::refine::Layer;
use family::Family;
use quorate_model::lock::clock::timers::Timers;

/// This history, with the observers of all three models.
pub fn observing(history: History) -> History {
    history.observing(Watches::default()).observing(Checks::default()).observing(Countdowns::default())
}

const ABSENT: &str = "the scope has no such event";

/// The model `watchers`, without these kinds of action.
pub(super) fn watchers(absent: &[&'static str]) -> Layer {
    Layer::of::<Watches>(Family::starting_at).waive(absent, ABSENT)
}

/// The model `health`, without these kinds of action.
pub(super) fn health(absent: &[&'static str]) -> Layer {
    Layer::of::<Checks>(Family::starting_at).waive(absent, ABSENT)
}

/// The model `clock`, without these kinds of action.
pub(super) fn clock(absent: &[&'static str]) -> Layer {
    Layer::of::<Countdowns>(|start| Timers::starting_at(start.clone()))
        .waive(&["Defer"], "a timer that is due stays so until there is room")
        .waive(absent, ABSENT)
        .only(&["LK-S10"])
}
