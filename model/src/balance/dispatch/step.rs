//! The effect of each input, and the hosts that an attempt may get.

use super::Dispatch;
use super::action::{Action, Input};
use super::planted::Defect;
use super::state::{Host, Listing, Method, Outcome, Probe, Request, State};

/// The most attempts of one request that hosts may execute.
const TRIES: usize = 3;

/// The number of timeouts, of probes or clients, after which a host that has answered is no reserve any more.
const GRACE: u8 = 5;

impl Dispatch {
    /// The state after an action, even if its host is not one that the balancer may choose.
    pub fn apply(&self, state: &State, action: Action) -> State {
        let mut state = state.clone();
        let waiting = self.receive(&mut state, action.input);
        if let Some((request, host)) = waiting.zip(action.host) {
            let is_last_resort = self.untried(&state, &request).is_empty();
            state.running.push(Request { host, is_last_resort, ..request });
        }

        for index in 0..state.running.len() {
            state.running[index].is_recalled = self.must_recall(&state, &state.running[index]);
        }
        state.steps += 1;
        state
    }

    /// The hosts that may get an attempt after this input. `None` stands for no attempt.
    pub(super) fn choices(&self, state: &State, input: Input) -> Vec<Option<usize>> {
        let mut state = state.clone();
        let Some(request) = self.receive(&mut state, input).filter(|request| self.may_send(request)) else {
            return vec![None];
        };

        let mut untried = self.untried(&state, &request);
        if untried.iter().any(|id| state.hosts[*id].is_answering()) {
            untried.retain(|id| !state.hosts[*id].is_passed_over);
        }
        if !untried.is_empty() {
            return untried.into_iter().map(Some).collect();
        }

        // As a last resort, a retry may go to an ejected host, a reserve, or one that only closed its connection.
        let last_resorts = state.hosts_where(|id, host| {
            let is_worth_trying =
                !request.has_tried(id) || request.last_outcome_on(id) == Some(Outcome::Closed);
            !request.failed.is_empty() && (host.is_healthy || !host.has_failed_check()) && is_worth_trying
        });
        last_resorts.into_iter().map(Some).chain([None]).collect()
    }

    fn has(&self, defect: Defect) -> bool {
        self.planted == Some(defect)
    }

    /// Applies an input to the hosts. Returns the request that it concerns.
    fn receive(&self, state: &mut State, input: Input) -> Option<Request> {
        match input {
            Input::Send(method) => {
                let failed = Vec::new();
                return Some(Request { method, host: 0, failed, is_last_resort: false, is_recalled: false });
            }
            Input::End(index, outcome) => return Some(self.end(state, index, outcome)),
            Input::List(id, listing) => state.hosts[id].listing = listing,
            Input::Probe(id, probe) => self.probe(&mut state.hosts[id], probe),
            Input::Tick => self.tick(state),
        }

        self.derive_health(state);
        None
    }

    fn untried(&self, state: &State, request: &Request) -> Vec<usize> {
        let may_panic =
            self.has(Defect::Panic) || (self.has(Defect::EjectionPanics) && state.ejected().is_some());
        let is_panic = may_panic && 2 * state.up() < state.hosts.len();
        state.hosts_where(|id, host| (host.is_up() || is_panic) && !request.has_tried(id))
    }

    fn may_send(&self, request: &Request) -> bool {
        let Some(&(_, outcome)) = request.failed.last() else { return true };
        let is_repeatable = match outcome {
            Outcome::Answered | Outcome::Error | Outcome::ClientFault | Outcome::ClientLeft => false,
            Outcome::Refused | Outcome::Unprocessed | Outcome::ProxyFault => true,
            Outcome::Unavailable | Outcome::Closed => request.method != Method::Post,
            Outcome::TimedOut if self.has(Defect::RepeatedPut) => request.method != Method::Post,
            Outcome::TimedOut | Outcome::GatewayTimeout | Outcome::Lost => request.method == Method::Get,
        };
        is_repeatable && request.executions() < TRIES
    }

    fn must_recall(&self, state: &State, request: &Request) -> bool {
        let is_sound = |host: &Host| host.is_answering() && !host.has_failed_probe();
        state.hosts[request.host].probe == Some(Probe::Hung)
            && state.hosts[request.host].grace + 1 < GRACE
            && request.method == Method::Get
            && request.executions() + 1 < TRIES
            && self.untried(state, request).iter().any(|id| is_sound(&state.hosts[*id]))
    }

    fn end(&self, state: &mut State, index: usize, outcome: Outcome) -> Request {
        let mut request = state.running.remove(index);
        request.failed.push((request.host, outcome));

        match outcome {
            Outcome::Answered => self.answer(state, &request),
            Outcome::ClientLeft if !self.has(Defect::ClientBlamed) => {
                let host = &mut state.hosts[request.host];
                if host.probe == Some(Probe::Hung) && host.listing != Listing::Failing {
                    host.grace = host.grace.saturating_sub(1);
                    self.derive_health(state);
                }
                state.hosts[request.host].last_failure = Some(outcome);
            }
            Outcome::Unprocessed | Outcome::ProxyFault | Outcome::ClientFault => {}
            _ => self.blame(state, request.host, outcome),
        }
        request
    }

    fn answer(&self, state: &mut State, request: &Request) {
        let host = &mut state.hosts[request.host];
        host.forgive();
        host.is_ejected &= !request.is_last_resort;

        let is_probed = matches!(host.probe, Some(Probe::Passing | Probe::Hung));
        if is_probed && !host.is_sick && !self.has(Defect::SlowIsDead) {
            host.grace = GRACE;
            self.derive_health(state);
        }
    }

    fn blame(&self, state: &mut State, id: usize, outcome: Outcome) {
        state.hosts[id].last_failure = Some(outcome);
        let is_any_answering = state.hosts.iter().any(Host::is_answering);
        let ejected = state.ejected();
        let is_excused = outcome.is_error_response() && !is_any_answering && ejected.is_none();

        let host = &mut state.hosts[id];
        if !host.is_up() || (is_excused && !self.has(Defect::RequestBlamed)) {
            return;
        }
        host.failures = self.focus.threshold().min(host.failures + 1);
        if host.failures < self.focus.threshold() {
            return;
        }

        match ejected {
            None if is_any_answering => *host = Host { is_ejected: true, failures: 0, ..*host },
            None => {}
            Some(_) if self.has(Defect::NoDisplacement) => {}
            Some(_) if is_any_answering => host.is_passed_over = true,
            Some(returning) => state.hosts[returning].is_ejected = false,
        }
    }

    fn tick(&self, state: &mut State) {
        for host in &mut state.hosts {
            host.is_passed_over = false;
        }
    }

    /// A probe that passes refutes a refused connection, but no failure of a request that arrived.
    fn probe(&self, host: &mut Host, probe: Probe) {
        if probe == Probe::Passing && (host.has_failed_probe() || host.last_failure == Some(Outcome::Refused))
        {
            self.start_afresh(host);
        }

        host.probe = Some(probe);
        match probe {
            Probe::Failing => *host = Host { is_sick: true, grace: 0, ..*host },
            Probe::Hung => host.grace = host.grace.saturating_sub(1),
            Probe::Passing | Probe::Pending => host.is_sick = false,
        }
    }

    fn start_afresh(&self, host: &mut Host) {
        host.forgive();
        host.is_ejected &= self.has(Defect::StaysEjected);
    }

    fn derive_health(&self, state: &mut State) {
        let needs_reserves = !state.hosts.iter().any(Host::is_passing) && !self.has(Defect::NoReserve);
        for host in &mut state.hosts {
            let is_healthy = host.is_passing() || (needs_reserves && host.is_reserve());
            if is_healthy != host.is_healthy {
                host.is_healthy = is_healthy;
                self.start_afresh(host);
            }
        }

        if state.up() == 0
            && let Some(ejected) = state.ejected()
        {
            state.hosts[ejected].is_ejected = false;
        }
    }
}
