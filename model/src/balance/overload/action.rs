//! The inputs of the balancer, and its reactions.

use super::state::Request;
use quorate_spec::Kind;
use serde::Serialize;

/// What happens to the balancer.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
#[non_exhaustive]
pub enum Input {
    /// A client sends a request.
    Send(Request),
    /// The hosts, which are equally fast, answer all attempts in flight, and then their probes.
    Finish,
    /// A probe of this busy host times out.
    Probe(usize),
    /// The clock ticks.
    Tick,
}

impl Input {
    /// The kind of an action with this input.
    pub fn kind(self) -> Kind {
        Kind(match self {
            Input::Send(_) => "Send",
            Input::Finish => "Finish",
            Input::Probe(_) => "Probe",
            Input::Tick => "Tick",
        })
    }
}

/// An input, with the balancer's reaction.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
#[non_exhaustive]
pub struct Action {
    /// The input.
    pub input: Input,
    /// The hosts of the attempts or copies that begin, in order.
    pub attempts: Vec<usize>,
    /// The host that is ejected, if any.
    pub ejected: Option<usize>,
}

impl Action {
    /// An action with these fields.
    pub fn new(input: Input, attempts: Vec<usize>, ejected: Option<usize>) -> Action {
        Action { input, attempts, ejected }
    }

    pub(super) fn describe(&self) -> String {
        let mut parts = vec![match self.input {
            Input::Send(request) => format!("a {request:?} request arrives"),
            Input::Finish => "the hosts finish their work".to_owned(),
            Input::Probe(host) => format!("a probe of host {host} times out"),
            Input::Tick => "the clock ticks".to_owned(),
        }];
        parts.extend(self.attempts.iter().map(|host| format!("host {host} gets an attempt")));
        parts.extend(self.ejected.map(|host| format!("host {host} is ejected")));
        parts.join("; ")
    }
}
