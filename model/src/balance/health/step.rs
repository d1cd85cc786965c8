//! The guard and the effect of every action.

use super::Check;
use super::action::Action;
use super::planted::Defect;
use super::state::{Counted, State, Status};

impl Check {
    /// The state after `action`; `None` if it is not enabled. Search bounds do not apply here.
    pub(super) fn apply(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Register { incarnation, status } => {
                let is_old = match self.planted {
                    Some(Defect::Twice) => incarnation < state.incarnation,
                    Some(Defect::Resurrected) => incarnation <= state.incarnation && state.status.is_some(),
                    _ => incarnation <= state.incarnation,
                };

                if !is_old {
                    let is_timed = status == Status::Critical && self.planted != Some(Defect::Untimed);
                    let critical_since = is_timed.then_some(0);
                    let sent = state.sent;
                    let status = Some(status);
                    next = State { incarnation, status, sent, critical_since, ..State::default() };
                }
            }
            Action::Remove { incarnation } if incarnation >= state.incarnation => {
                next = State { incarnation, sent: state.sent, ..State::default() };
            }
            Action::Remove { .. } => {}
            Action::Restart => next = State { sent: state.sent, ..State::default() },
            Action::Probe => {
                if self.reports || state.status.is_none() || state.is_awaited {
                    return None;
                }
                next.sent += 1;
                next.is_awaited = true;
            }
            Action::Count { probe, result } => {
                if !self.counts(state, probe) {
                    return None;
                }
                next.is_awaited = false;
                self.count(&mut next, result);
            }
            Action::Calm if state.falls > 0 => next.falls = 0,
            Action::Reap if state.critical_since.is_some() && state.status == Some(Status::Critical) => {
                next.is_reaped = true;
            }
            Action::Calm | Action::Reap => return None,
        }
        Some(next)
    }

    /// Whether a result is recorded: it must come from the probe in flight, a TTL report, or the latest TTL
    /// deadline.
    fn counts(&self, state: &State, probe: Option<u8>) -> bool {
        state.status.is_some()
            && match probe {
                None => self.reports,
                Some(_) if self.planted == Some(Defect::B23) => true,
                Some(deadline) if self.reports => usize::from(deadline) == state.results.len(),
                Some(probe) => state.is_awaited && probe == state.sent,
            }
    }

    fn count(&self, state: &mut State, result: Status) {
        let before = state.status.unwrap_or(Status::Critical);
        state.results.push(Counted { result, status: before });
        let status = self.judge(state, before, result);
        state.results.last_mut().expect("expected the result that was just pushed").status = status;
        state.status = Some(status);
        if status == before {
            return;
        }

        if status == Status::Critical {
            state.falls += if self.falls > 0 { 1 } else { 0 };
            state.critical_since.get_or_insert(state.results.len() as u8);
        } else if self.planted != Some(Defect::Unforgotten) {
            state.critical_since = None;
        }
    }

    /// The instance's status after `result`, which is already the last element of `state.results`.
    fn judge(&self, state: &State, before: Status, result: Status) -> Status {
        let is_held = before == Status::Critical && self.is_held(state);
        match self.planted {
            Some(Defect::B17) if state.results.len() == 1 => return result,
            Some(Defect::B19) if before == Status::Critical => return before,
            _ => {}
        }

        let layers = if self.planted == Some(Defect::Layered) { 2 } else { 1 };
        if state.ends_in(self.failures.pow(layers), true) {
            Status::Critical
        } else if state.ends_in(self.warnings, true) && before == Status::Passing {
            Status::Warning
        } else if state.ends_in(self.successes, false) && !is_held {
            result
        } else {
            before
        }
    }
}
