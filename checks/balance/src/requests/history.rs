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

/// How a try has ended for the proxy, and what its host has done.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct AttemptRecord {
    /// The try.
    pub to: Attempt,
    /// Its end; `None`: it is under way.
    pub outcome: Option<Outcome>,
    /// The word of its host, if that came in time: it has answered, or this failure.
    pub said: Option<Option<Failure>>,
}

/// The client of a request.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub enum Client {
    /// It waits.
    Waits,
    /// It has a reply.
    Has(Reply),
    /// It has gone away.
    Gone,
}

/// One request.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct RequestRecord {
    /// Whether it may be executed twice.
    pub repeat: Repeat,
    /// Its client.
    pub client: Client,
    /// Its tries.
    pub tries: Vec<AttemptRecord>,
}

/// The history.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct History {
    /// The requests that have come.
    pub requests: Map<Number, RequestRecord>,
    /// The retries that are left, in hundredths; `None`: as many as at the start.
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

#[doc(hidden)]
pub use crate::renamed::requests_history::*;
