//! The reactions that the balancer may choose, and their effects.

use super::Overload;
use super::action::{Action, Input};
use super::planted::Defect;
use super::scopes::Traffic;
use super::state::{Attempt, Host, Request, State};

/// The strikes after which a host may be ejected.
const STRIKES: u8 = 5;

impl Overload {
    /// The state after an action, even if the balancer may not choose it.
    pub fn apply(&self, state: &State, action: &Action) -> State {
        let mut state = state.clone();
        match action.input {
            Input::Send(request) => {
                state.bad_bursts += u8::from(request == Request::Bad && !state.was_last_bad);
                state.was_last_bad = request == Request::Bad;
                for (number, host) in action.attempts.iter().enumerate() {
                    state.repeats += u8::from(number > 0);
                    self.attempt(&mut state, request, *host);
                }
            }
            Input::Finish => {
                for Attempt { host, .. } in std::mem::take(&mut state.running) {
                    answer(&mut state, host);
                }
            }
            Input::Probe(hung) => time_out(&mut state, hung, &action.attempts),
            Input::Tick => {
                for host in &mut state.hosts {
                    host.is_ejected &= self.has(Defect::LongEjection);
                }
            }
        }

        if let Some(host) = action.ejected {
            state.hosts[host].is_ejected = true;
        }
        state.steps += 1;
        state
    }

    pub(super) fn reactions(&self, state: &State, input: Input) -> Vec<Action> {
        let choices = match input {
            Input::Send(request) => self.attempts(state, request),
            Input::Finish | Input::Tick => vec![Vec::new()],
            Input::Probe(hung) => self.copies(state, hung),
        };

        let mut actions = Vec::new();
        for attempts in choices {
            let action = Action::new(input, attempts, None);
            let after = self.apply(state, &action);
            let has_room = state.ejected().is_none();
            let outliers =
                action.attempts.iter().filter(|host| has_room && after.hosts[**host].strikes >= STRIKES);
            actions.extend(outliers.map(|host| Action { ejected: Some(*host), ..action.clone() }));
            actions.push(action);
        }
        actions
    }

    fn has(&self, defect: Defect) -> bool {
        self.planted == Some(defect)
    }

    fn sheds(&self, state: &State, host: usize) -> bool {
        self.traffic != Traffic::SlowReads && state.is_busy(host)
    }

    /// The sequences of hosts that a new request may try.
    fn attempts(&self, state: &State, request: Request) -> Vec<Vec<usize>> {
        let all = 0..state.hosts.len();
        let up: Vec<_> = all.clone().filter(|host| state.is_up(*host)).collect();
        if up.is_empty() {
            // The model `dispatch` says which hosts are reserves.
            return all.map(|host| vec![host]).chain([Vec::new()]).collect();
        }

        let has_budget = state.repeats < Overload::BUDGET || self.has(Defect::FreeRetries);
        let mut choices = Vec::new();
        for &first in &up {
            choices.push(vec![first]);
            if request == Request::Read && self.sheds(state, first) && has_budget {
                choices.extend(up.iter().filter(|host| **host != first).map(|second| vec![first, *second]));
            }
        }
        choices
    }

    /// The hosts that may get a copy of a read on a hung host.
    fn copies(&self, state: &State, hung: usize) -> Vec<Vec<usize>> {
        let has_original = state.running.iter().any(|attempt| attempt.host == hung && !attempt.is_copied);
        let may_copy = (has_original && state.repeats < Overload::BUDGET) || self.has(Defect::FreeCopies);
        let others = (0..state.hosts.len()).filter(|host| may_copy && *host != hung && state.is_up(*host));
        others.map(|host| vec![host]).chain([Vec::new()]).collect()
    }

    fn attempt(&self, state: &mut State, request: Request, host: usize) {
        match request {
            Request::Quick => answer(state, host),
            Request::Bad => self.fail(state, host),
            _ if self.sheds(state, host) => self.fail(state, host),
            _ => state.running.push(Attempt { request, host, is_copied: false }),
        }
    }

    fn fail(&self, state: &mut State, host: usize) {
        state.has_failed = true;
        let host = &mut state.hosts[host];
        if !host.is_in_burst || self.has(Defect::FailuresCounted) {
            *host = Host { strikes: host.strikes + 1, is_in_burst: true, ..*host };
        }
    }
}

/// Every answer ends the bursts. An attempt that is older than a strike ends together with the work of the struck host.
fn answer(state: &mut State, host: usize) {
    state.hosts[host] = Host { is_ejected: state.hosts[host].is_ejected, ..Host::default() };
    for other in &mut state.hosts {
        other.is_in_burst = false;
    }
}

/// A timeout cancels nothing. The oldest reads on the hung host get the copies.
fn time_out(state: &mut State, hung: usize, copies: &[usize]) {
    state.has_failed = true;
    state.hosts[hung].is_hung = true;

    for &host in copies {
        if let Some(original) = state.running.iter_mut().find(|it| it.host == hung && !it.is_copied) {
            original.is_copied = true;
        }
        state.running.push(Attempt { request: Request::Read, host, is_copied: true });
        state.repeats += 1;
    }
}
