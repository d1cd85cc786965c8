//! The history of a run: what clients, hosts and the proxy have done.

use super::machine::{Number, Party, Seen};
use quorate::world::{Ghost, Observation};
use quorate_core::balance::{
    Outcome,
    requests::{Attempt, ClientInput, Failure, Repeat, Reply},
};
use quorate_flat::Map;
use quorate_machine::NodeId;
use serde::Serialize;

/// The record of one attempt: its outcome as the proxy saw it, and the result that its host produced.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct AttemptRecord {
    /// The attempt.
    pub to: Attempt,
    /// The attempt's outcome; `None` while it is in flight.
    pub outcome: Option<Outcome>,
    /// The host's result, if it arrived in time: `Some(None)` for an answer, or the failure.
    pub said: Option<Option<Failure>>,
}

/// The state of a request's client.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub enum Client {
    /// The client waits for a reply.
    Waits,
    /// The client has received this reply.
    Has(Reply),
    /// The client has disconnected.
    Gone,
}

/// The history of one request.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct RequestRecord {
    /// Whether the request may be executed twice.
    pub repeat: Repeat,
    /// The state of the request's client.
    pub client: Client,
    /// The request's attempts, in order.
    pub tries: Vec<AttemptRecord>,
}

/// The history of all requests, and of the retry budget.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct History {
    /// The requests that have arrived.
    pub requests: Map<Number, RequestRecord>,
    /// The remaining retry budget, in hundredths of a retry; `None` before the first attempt.
    pub left: Option<u64>,
}

impl History {
    fn tried(&mut self, request: Number, number: u8) -> Option<&mut AttemptRecord> {
        self.requests.get_mut(&request)?.tries.iter_mut().find(|tried| tried.to.number == number)
    }

    fn see(&mut self, seen: &Seen) {
        match *seen {
            Seen::Sent { request, to, left } => {
                self.left = Some(left);
                if let Some(asked) = self.requests.get_mut(&request) {
                    asked.tries.push(AttemptRecord { to, outcome: None, said: None });
                }
            }
            Seen::Host { request, number, failure } => {
                if let Some(tried) = self.tried(request, number).filter(|tried| tried.outcome.is_none()) {
                    tried.said = Some(failure);
                }
            }
            Seen::Over { request, number, outcome } => {
                if let Some(tried) = self.tried(request, number) {
                    tried.outcome = Some(outcome);
                }
            }
        }
    }
}

impl Ghost<Party> for History {
    fn observe(&mut self, _: NodeId, seen: &Observation<Party>) {
        match seen {
            Observation::Requested { request: (request, ClientInput::Begin(repeat)), .. } => {
                let asked = || RequestRecord { repeat: *repeat, client: Client::Waits, tries: Vec::new() };
                self.requests.entry(*request).or_insert_with(asked);
            }
            Observation::Requested { request: (request, ClientInput::Leave), .. } => {
                let waiting = self.requests.get_mut(request);
                if let Some(asked) = waiting.filter(|asked| asked.client == Client::Waits) {
                    asked.client = Client::Gone;
                }
            }
            Observation::Replied { response: (request, reply), .. } => {
                if let Some(asked) = self.requests.get_mut(request) {
                    asked.client = Client::Has(*reply);
                }
            }
            Observation::Published(seen) => self.see(seen),
            _ => {}
        }
    }
}
