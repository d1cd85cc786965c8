//! The two nodes of the world: a proxy, whose requests share a balancer, and the hosts.
//!
//! The proxy stands for the program that hosts the production code: it carries out each request's effects at
//! once and in order. The hosts are a separate node, so their answers may arrive at any time, even after the
//! request has moved on to another host.

use super::planted::{Planted, Setup};
use quorate::wrapper::Wrapper;
use quorate_core::balance::{
    Change, Config, Draw, Host, HostId, Members, Outcome, Policy, Refused, Retries, Snapshot, decide,
    decide_again,
    requests::{self, Attempt, AttemptMessage, Attempts, BALANCER, ClientInput, Failure, Reply},
};
use quorate_machine::{Effect, Effects, Input, Machine, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// The production retry logic of one request, wrapped in a layer that can inject a planted defect.
pub type Core = Wrapper<Attempts, Planted>;

/// The node of the proxy.
pub const PROXY: NodeId = NodeId(0);
/// The id of the single node that simulates all hosts.
pub const HOSTS: NodeId = NodeId(1);

/// The number of a request, from 0.
pub type Number = u8;

/// A timer, with the number of the request that it belongs to.
pub type Timer = (Number, requests::Timer);

/// A message between the proxy and the hosts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Call {
    /// An attempt of a request, sent to a host.
    Request(Number, Attempt),
    /// The host has answered, or failed.
    End(Number, Attempt, Option<Failure>),
}

/// A notice that the proxy publishes for the history.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Seen {
    /// A request goes to a host.
    Sent {
        /// The request.
        request: Number,
        /// The attempt.
        to: Attempt,
        /// The remaining retry budget, in hundredths of a retry.
        left: u64,
    },
    /// A host has answered or failed.
    Host {
        /// The request.
        request: Number,
        /// The number of the attempt.
        number: u8,
        /// The failure; `None` for an answer.
        failure: Option<Failure>,
    },
    /// An attempt of a request has ended.
    Over {
        /// The request.
        request: Number,
        /// The number of the attempt.
        number: u8,
        /// The attempt's outcome.
        outcome: Outcome,
    },
}

/// A node of the world: the proxy or the hosts.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub enum Party {
    /// The proxy.
    Proxy(Proxy),
    /// The hosts. A host sends every possible result of an attempt at once. The network then decides which
    /// result arrives, if any, and when.
    Hosts,
}

/// The proxy: the state of each request, and the balancer that the requests share.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Proxy {
    requests: Vec<Core>,
    balancer: Balancer,
}

/// The balancer's state: the number of hosts, which are all healthy, and the retry budget.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
struct Balancer {
    hosts: u8,
    retries: Retries,
    left: u64,
    /// The number of requests that have not been credited to the retry budget yet.
    sent: u64,
}

impl Proxy {
    /// Gives an input to one request, and carries out all effects that follow.
    fn drive(&mut self, request: Number, input: Input<Core>, effects: &mut Effects<Party>) {
        let is_free =
            matches!(input, Input::Message { message: AttemptMessage::Failed(_, Failure::Unreached), .. });
        let mut inputs = VecDeque::from([input]);
        while let Some(input) = inputs.pop_front() {
            let mut inside = Effects::default();
            self.requests[usize::from(request)].handle(input, &mut inside);
            for effect in inside.drain() {
                match effect {
                    Effect::Send { message: AttemptMessage::Try { number, tried }, .. } => {
                        let message = self.balancer.send(request, number, &tried, is_free, effects);
                        inputs.push_back(Input::Message { from: BALANCER, message });
                    }
                    Effect::Send { message: AttemptMessage::Over { number, outcome }, .. } => {
                        effects.publish(Seen::Over { request, number, outcome });
                    }
                    Effect::Reply { id, response } => {
                        effects.push(Effect::Reply { id, response: (request, response) })
                    }
                    Effect::SetTimer(timer) => effects.push(Effect::SetTimer((request, timer))),
                    Effect::CancelTimer(timer) => effects.push(Effect::CancelTimer((request, timer))),
                    Effect::Send { .. } | Effect::Publish(()) | Effect::Persist(()) | Effect::Barrier => {}
                }
            }
        }
    }
}

impl Balancer {
    /// Picks a host for an attempt and sends the attempt to it. Returns the balancer's reply to the request.
    fn send(
        &mut self,
        request: Number,
        number: u8,
        tried: &[HostId],
        is_free: bool,
        effects: &mut Effects<Party>,
    ) -> AttemptMessage {
        let mut members = Members::new(Config { policy: Policy::RoundRobin, ..Config::default() });
        members.apply(&Change::Hosts((0..self.hosts).map(|host| Host::new(host.into(), 1)).collect()));
        let (snapshot, draw) = (Snapshot::of(&members, |_| ()), Draw::default());
        let decision = if number == 1 {
            self.sent += 1;
            decide(&snapshot, &draw, |_| 0).ok_or(Refused::NoHosts)
        } else if number > self.hosts {
            // This bounds the search if a defect returns to a host that refuses connections.
            Err(Refused::Tried)
        } else {
            let other = decide_again(&snapshot, &draw, tried, |_| 0).ok_or(Refused::Tried);
            other.and_then(|decision| (is_free || self.take()).then_some(decision).ok_or(Refused::Spent))
        };
        match decision {
            Ok(decision) => {
                let to = Attempt { number, host: snapshot.hosts[decision.index].id };
                effects.publish(Seen::Sent { request, to, left: self.left() });
                effects.send(HOSTS, Call::Request(request, to));
                AttemptMessage::Sent(to)
            }
            Err(why) => AttemptMessage::Refused { number, why },
        }
    }

    fn take(&mut self) -> bool {
        let (left, is_taken) = self.retries.take(self.left, std::mem::take(&mut self.sent));
        self.left = left;
        is_taken
    }

    /// The remaining retry budget in hundredths of a retry, including what the requests in `sent` add to it.
    fn left(&self) -> u64 {
        let (left, is_taken) = self.retries.take(self.left, self.sent);
        left + if is_taken { 100 } else { 0 }
    }
}

impl Proxy {
    fn new(setup: &Setup) -> Proxy {
        let Setup { requests, hosts, retries, .. } = *setup;
        let core = Core::recover(setup, NodeId(1), &());
        let balancer = Balancer { hosts, retries, left: retries.first(), sent: 0 };
        Proxy { requests: vec![core; usize::from(requests)], balancer }
    }
}

impl Party {
    /// Whether this node is a proxy with a request of this number.
    pub fn serves(&self, request: Number) -> bool {
        matches!(self, Party::Proxy(proxy) if usize::from(request) < proxy.requests.len())
    }
}

impl Machine for Party {
    type Config = Setup;
    type Message = Call;
    type Write = ();
    type Durable = ();
    type Request = (Number, ClientInput);
    type Response = (Number, Reply);
    type Notice = Seen;
    type TimerKind = Timer;

    fn recover(setup: &Setup, id: NodeId, (): &()) -> Self {
        if id == PROXY { Party::Proxy(Proxy::new(setup)) } else { Party::Hosts }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match (self, input) {
            (Party::Proxy(proxy), Input::Request { id, request: (request, input) }) => {
                proxy.drive(request, Input::Request { id, request: input }, effects);
            }
            (Party::Proxy(proxy), Input::Timer((request, timer))) => {
                proxy.drive(request, Input::Timer(timer), effects);
            }
            (Party::Proxy(proxy), Input::Message { message: Call::End(request, to, failure), .. }) => {
                effects.publish(Seen::Host { request, number: to.number, failure });
                let message = failure
                    .map_or(AttemptMessage::Answered(to), |failure| AttemptMessage::Failed(to, failure));
                proxy.drive(request, Input::Message { from: BALANCER, message }, effects);
            }
            (Party::Hosts, Input::Message { message: Call::Request(request, to), .. }) => {
                [None, Some(Failure::Unreached), Some(Failure::Broken)]
                    .into_iter()
                    .for_each(|end| effects.send(PROXY, Call::End(request, to, end)));
            }
            _ => {}
        }
    }

    fn persist((): &mut (), (): &()) {}

    fn check_invariants(&self) {
        if let Party::Proxy(proxy) = self {
            proxy.requests.iter().for_each(Machine::check_invariants);
        }
    }
}
