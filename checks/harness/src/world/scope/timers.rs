//! Timers that fire without a budget, or that need not fire. Liveness claims need them.

use crate::world::state::timer_pace::Pace;
use crate::world::{Checkable, Ghost, NetworkKind, Scope};
use quorate_machine::NodeId;

/// Builder methods for scopes with liveness claims. A budget from [`Scope::timer_of`] takes precedence for the nodes of
/// its role.
impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Timers of this kind fire at any time, and any number of times. Faults still have budgets, so a retry gets
    /// through in the end, and a livelock is a cycle.
    ///
    /// To stay finite, a search merges equal messages on a lossy or FIFO network. That removes no run, and every finding is
    /// confirmed without it. Nothing is merged on [`Scope::connections`], so use [`Scope::idle_timer`] there. The
    /// machines must have finitely many states, however often they retry.
    pub fn retry_timer(self, kind: M::TimerKind) -> Self {
        self.endless(kind, Pace::Retry)
    }

    /// Timers of this kind fire any number of times, but only when no message can arrive and no disk can sync. This
    /// assumes that the timeout is longer than any delay, which a leader election needs in order to finish.
    pub fn idle_timer(self, kind: M::TimerKind) -> Self {
        self.endless(kind, Pace::Idle)
    }

    /// Timers of this kind fire up to `times` times, but need not fire. They count as faults: use this for a false
    /// suspicion, on which progress must not depend.
    pub fn optional_timer(self, kind: M::TimerKind, times: u8) -> Self {
        self.timer(kind, times).paced(kind, Pace::Optional)
    }

    fn endless(self, kind: M::TimerKind, pace: Pace) -> Self {
        // This budget is never spent.
        self.timer(kind, 1).paced(kind, pace)
    }

    fn paced(mut self, kind: M::TimerKind, pace: Pace) -> Self {
        self.settings.paces.insert(kind, pace);
        self
    }

    /// The pace of a kind of timer.
    #[inline]
    pub(crate) fn pace(&self, kind: M::TimerKind) -> Option<Pace> {
        self.settings.paces.get(&kind).copied()
    }

    /// The pace of a timer of the node `id`; `None` if the node's role has its own budget.
    pub(crate) fn pace_at(&self, id: NodeId, kind: M::TimerKind) -> Option<Pace> {
        let pace = self.pace(kind)?;
        let uses_shared_budget = self.timer_budget(id, kind)? < self.timers.len();
        uses_shared_budget.then_some(pace)
    }

    /// Whether a timer of the node `id` fires without using a budget.
    pub(crate) fn is_endless(&self, id: NodeId, kind: M::TimerKind) -> bool {
        matches!(self.pace_at(id, kind), Some(Pace::Retry | Pace::Idle))
    }

    /// Whether some kind of timer has this pace.
    pub(crate) fn has_pace(&self, wanted: Pace) -> bool {
        self.settings.paces.values().any(|pace| *pace == wanted)
    }

    pub(crate) fn has_endless_timers(&self) -> bool {
        self.has_pace(Pace::Retry) || self.has_pace(Pace::Idle)
    }

    /// Whether timers can pile up messages. An idle timer waits for all messages, except those that are blocked.
    pub(crate) fn merges_messages(&self) -> bool {
        let can_block = self.partitions > 0 || self.links > 0;
        self.network != NetworkKind::Monotone
            && (self.has_pace(Pace::Retry) || (self.has_pace(Pace::Idle) && can_block))
    }

    /// Whether a step that only resets a timer has an effect: it changes the order of timers, or may postpone the
    /// timer forever.
    pub(crate) fn resets_matter(&self) -> bool {
        !self.outlasts.is_empty()
            || self.has_endless_timers()
            || (self.settings.has_liveness && self.network == NetworkKind::Monotone)
    }
}
