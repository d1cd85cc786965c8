//! The guard and the effect of every action.

use super::Queries;
use super::action::Action;
use super::planted::Defect;
use super::state::{Call, Index, LISTS, Replica, State, Watcher};
use crate::guard::require;

impl Queries {
    /// The state after `action`; `None` if it is not enabled. Search bounds do not apply here.
    pub(super) fn apply(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Append { changes } => next.log.push(changes),
            Action::Apply { replica } => self.apply_next(&mut next, replica)?,
            Action::Install { replica, length } => self.install(&mut next, replica, length)?,
            Action::Ask { watcher, replica } => {
                let watcher = next.watchers.get_mut(usize::from(watcher))?;
                require(watcher.call == Call::Idle)?;
                watcher.call = Call::Asking(replica);
            }
            Action::Look { watcher } => self.evaluate(&mut next, watcher)?,
            Action::Hear { watcher } => {
                let watcher = &mut next.watchers[usize::from(watcher)];
                let Call::Answered(known) = watcher.call else { return None };
                *watcher = Watcher { known, call: Call::Idle };
            }
            Action::Leave { watcher } => {
                let watcher = next.watchers.get_mut(usize::from(watcher))?;
                require(watcher.call != Call::Idle)?;
                watcher.call = Call::Idle;
            }
        }
        Some(next)
    }

    /// Applies the next entry at `replica`, and wakes the queries of the lists that it changes.
    fn apply_next(&self, state: &mut State, replica: u8) -> Option<()> {
        let Replica { applied, indices } = &mut state.replicas[usize::from(replica)];
        let changes = *state.log.get(usize::from(*applied))?;
        if self.planted == Some(Defect::Stalled) && *applied > 0 {
            return None;
        }

        for (index, is_changed) in indices.iter_mut().zip(changes) {
            if is_changed || self.planted == Some(Defect::WrongIndex) {
                *index = Index::of(*applied);
            }
        }

        *applied += 1;
        if self.planted != Some(Defect::LostWake) {
            self.wake(state, replica, changes);
        }
        Some(())
    }

    /// Installs a snapshot of the first `length` entries, and wakes all queries.
    fn install(&self, state: &mut State, replica: u8, length: u8) -> Option<()> {
        let is_newer = length > state.replicas[usize::from(replica)].applied;
        require(usize::from(length) <= state.log.len())?;
        require(is_newer || self.planted == Some(Defect::Rewound))?;

        state.replicas[usize::from(replica)] = Replica { applied: length, indices: state.indices(length) };
        if self.planted != Some(Defect::BlindJump) {
            self.wake(state, replica, [true; LISTS]);
        }
        Some(())
    }

    /// Wakes each query that waits at `replica` for one of the lists flagged in `lists`.
    fn wake(&self, state: &mut State, replica: u8, lists: [bool; LISTS]) {
        let indices = state.replicas[usize::from(replica)].indices;
        for (number, watcher) in (0..).zip(&mut state.watchers) {
            if watcher.call == Call::Waiting(replica) && lists[self.list(number)] {
                watcher.call = Call::Asking(replica);

                // The defect wakes only one query, which must wake the next when it is answered.
                if self.planted == Some(Defect::C03) && watcher.known < indices[self.list(number)] {
                    return;
                }
            }
        }
    }

    /// Answers the watcher's query if the replica has a newer result. Otherwise the query waits.
    fn evaluate(&self, state: &mut State, watcher: u8) -> Option<()> {
        let Watcher { known, call } = &mut state.watchers[usize::from(watcher)];
        let Call::Asking(replica) = *call else { return None };

        let index = state.replicas[usize::from(replica)].indices[self.list(watcher)];
        // The defect takes any different result for a newer one.
        let is_new = if self.planted == Some(Defect::Backwards) { index != *known } else { index > *known };
        *call = if is_new { Call::Answered(index) } else { Call::Waiting(replica) };
        // With C03 the waiters wake each other, so an answered query passes the wake-up on.
        if is_new && self.planted == Some(Defect::C03) {
            self.wake(state, replica, [true; LISTS]);
        }
        Some(())
    }
}
