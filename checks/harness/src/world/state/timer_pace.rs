//! When timers fire, if they do not simply have a budget.

use crate::world::MAX_TIMER_BUDGETS;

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

/// The kinds of timer that have a [`Pace`], each by its digest. The kinds themselves would change the auto traits of
/// the public type that holds this list.
pub(crate) type Paces = [Option<(u128, Pace)>; MAX_TIMER_BUDGETS];

/// The pace of the kind with this digest.
pub(crate) fn of_kind(paces: &[Option<(u128, Pace)>], digest: u128) -> Option<Pace> {
    paces.iter().flatten().find(|(kind, _)| *kind == digest).map(|(_, pace)| *pace)
}

pub(crate) fn is_among(paces: &[Option<(u128, Pace)>], wanted: Pace) -> bool {
    paces.iter().flatten().any(|(_, pace)| *pace == wanted)
}
