//! The guard and the effect of every action.

use super::Check;
use super::action::Action;
use super::planted::Defect;
use super::state::{Counted, State, Status};
use crate::guard::require;

impl Check {
    /// The state after `action`; `None` if it is not enabled. Search bounds do not apply here.
    pub(super) fn apply(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Register { incarnation, status } => self.register(&mut next, incarnation, status),
            // Removals and restarts keep the probe counter, so that a new probe never has the number of an
            // old one.
            Action::Remove { incarnation } if incarnation >= state.incarnation => {
                next = State { incarnation, sent: state.sent, ..State::default() };
            }
            // The removal of an earlier registration is stale.
            Action::Remove { .. } => {}
            Action::Restart => next = State { sent: state.sent, ..State::default() },
            Action::Probe => {
                require(!self.reports && state.status.is_some() && !state.is_awaited)?;
                next.sent += 1;
                next.is_awaited = true;
            }
            Action::Count { probe, result } => {
                require(self.counts(state, probe))?;
                next.is_awaited = false;
                self.record(&mut next, result);
            }
            Action::Calm if state.falls > 0 => next.falls = 0,
            Action::Reap if state.critical_since.is_some() && state.status == Some(Status::Critical) => {
                next.is_reaped = true;
            }
            Action::Calm | Action::Reap => return None,
        }
        Some(next)
    }

    /// Starts the check afresh, unless it already knows of this registration or a later one.
    fn register(&self, state: &mut State, incarnation: u8, status: Status) {
        let is_old = match self.planted {
            Some(Defect::Twice) => incarnation < state.incarnation,
            Some(Defect::Resurrected) => incarnation <= state.incarnation && state.status.is_some(),
            _ => incarnation <= state.incarnation,
        };
        if is_old {
            return;
        }

        *state = State { incarnation, status: Some(status), sent: state.sent, ..State::default() };
        if status == Status::Critical && self.planted != Some(Defect::Untimed) {
            // The removal timer runs from the registration on, before the first result.
            state.critical_since = Some(0);
        }
    }

    /// Whether a result is recorded: it must come from the probe in flight, a TTL report, or the latest TTL
    /// deadline.
    fn counts(&self, state: &State, probe: Option<u8>) -> bool {
        if state.status.is_none() {
            return false;
        }

        match probe {
            None => self.reports,
            Some(_) if self.planted == Some(Defect::B23) => true,
            Some(deadline) if self.reports => usize::from(deadline) == state.results.len(),
            Some(probe) => state.is_awaited && probe == state.sent,
        }
    }

    /// Records a result, and updates the status, the flap count and the start of the critical period.
    fn record(&self, state: &mut State, result: Status) {
        let before = state.status.unwrap_or(Status::Critical);
        // `next_status` reads the history with this result in it, so the entry's status is corrected
        // afterwards.
        state.results.push(Counted { result, status: before });
        let status = self.next_status(state, before, result);
        state.results.last_mut().expect("expected the result that was just pushed").status = status;
        state.status = Some(status);
        if status == before {
            return;
        }

        if status == Status::Critical {
            // A threshold of 0 disables flap damping, which is the only use of this count.
            if self.falls > 0 {
                state.falls += 1;
            }
            state.critical_since.get_or_insert(state.results.len() as u8);
        } else if self.planted != Some(Defect::Unforgotten) {
            state.critical_since = None;
        }
    }

    /// The instance's status after `result`, which is already the last element of `state.results`.
    fn next_status(&self, state: &State, before: Status, result: Status) -> Status {
        // Flap damping blocks recovery.
        let is_held = before == Status::Critical && self.is_held(state);
        match self.planted {
            Some(Defect::B17) if state.results.len() == 1 => return result,
            Some(Defect::B19) if before == Status::Critical => return before,
            _ => {}
        }

        // The defect applies the threshold in two layers, one after the other.
        let failures =
            if self.planted == Some(Defect::Layered) { self.failures.pow(2) } else { self.failures };
        if state.ends_in_failures(failures) {
            Status::Critical
        } else if state.ends_in_failures(self.warnings) && before == Status::Passing {
            Status::Warning
        } else if state.ends_in_successes(self.successes) && !is_held {
            result
        } else {
            before
        }
    }
}
