//! When timers fire, if they do not simply have a budget.

use super::MAX_TIMER_BUDGETS;
use quorate_machine::Machine;

/// When the timers of one kind fire.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Pace {
    /// At any time, and any number of times.
    Retry,
    /// Any number of times, but only when the world is idle.
    Idle,
    /// Within the budget, or never.
    Optional,
}

/// The kinds of timer that have a [`Pace`].
pub(super) type Paces<M> = [Option<(<M as Machine>::TimerKind, Pace)>; MAX_TIMER_BUDGETS];
