//! When timers fire, if they do not simply have a budget.

/// When the timers of one kind fire.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Pace {
    /// At any time, and any number of times.
    Retry,
    /// Any number of times, but only when the world is idle.
    Idle,
    /// Within the budget, or never.
    Optional,
}
