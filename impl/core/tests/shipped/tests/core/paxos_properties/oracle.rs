//! One sequential server, which executes each slot when the first replica learns it, and judges every step of the others.

use crate::paxos_properties::rules::Step;
use crate::paxos_properties::table;
use quorate_core::paxos::server::clients::{CommandId, Refusal};
use quorate_core::paxos::server::{Command, Config, Notice, Request, Response, Server};
use quorate_core::paxos::{self, Slot, TimerKind, Value};
use quorate_core_tests::paxos::ledger::{Item, Ledger};
use quorate_core_tests::runner::variant;
use quorate_machine::{Effect, Effects, Input, Machine, NodeId, Replicated, RequestId};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

pub(crate) type Core = Server<Ledger>;

#[derive(Debug)]
pub(crate) struct Oracle {
    log: Vec<Value<Command<Item>>>,
    /// The response to each command in the log. An `Open` has no id.
    results: Vec<(Option<CommandId>, Response<usize, usize>)>,
    ledger: Ledger,
    /// Each request, with the number of slots that were chosen when it arrived.
    requests: BTreeMap<RequestId, (Request<Item, ()>, u64)>,
    pub(crate) table: table::Model,
    /// The variants of all effects so far.
    pub(crate) reached: BTreeSet<String>,
}

impl Oracle {
    pub(crate) fn new(config: &Config) -> Oracle {
        let (log, results, ledger, requests, reached) = Default::default();
        Oracle { log, results, ledger, requests, table: table::Model::new(config.clients), reached }
    }

    fn choose(&mut self, slot: u64, value: &Value<Command<Item>>) {
        if slot != self.log.len() as u64 {
            return assert_eq!(
                self.log.get(slot as usize),
                Some(value),
                "PX-S1 replicas agree on slot {slot}"
            );
        }
        self.log.push(value.clone());
        self.reached.insert(variant(value));
        let (id, result) = match value {
            Value::Noop => return,
            Value::Command(Command::Open) => {
                (None, self.table.open(slot).map(|it| Response::Opened { client: it.client }))
            }
            Value::Command(Command::Execute { stamp, command }) => {
                let output = self.table.execute(slot, stamp, || self.ledger.apply(slot, command));
                (Some(*stamp), output.map(|output| Response::Done { output }))
            }
        };
        self.results.push((id, result.unwrap_or_else(Response::Refused)));
    }

    fn executed_before(&self, end: Slot) -> &[(u64, u64)] {
        &self.ledger.0[..self.ledger.0.partition_point(|(slot, _)| *slot < end.0)]
    }

    fn judge_response(&self, id: RequestId, response: &Response<usize, usize>) {
        let (request, chosen) = &self.requests[&id];
        let commands = |client| {
            self.results
                .iter()
                .filter_map(move |(id, result)| Some((id.filter(|id| id.client == client)?, result)))
        };
        let is_right = match (request, response) {
            (Request::Stop, _) => *response == Response::Stopping,
            (Request::Transfer { .. }, Response::Transferred { .. } | Response::NotTransferred)
            | (_, Response::NotLeader { .. } | Response::Full) => true,
            (Request::Read { .. }, Response::Answer { answer, index }) => {
                index.0 >= *chosen && *answer == self.executed_before(*index).len()
            }
            (Request::Open, _) => self.results.contains(&(None, response.clone())),
            (Request::Execute { stamp, .. }, Response::Refused(Refusal::Stale)) => {
                commands(stamp.client).any(|(id, _)| id.acknowledged > stamp.sequence)
            }
            (Request::Execute { stamp, .. }, _) => {
                commands(stamp.client).any(|(id, result)| id.sequence == stamp.sequence && result == response)
            }
            _ => false,
        };
        assert!(
            is_right,
            "PX-S17 responses are those of one server: {response:?} to {request:?} after {chosen} slots"
        );
    }

    fn judge(&mut self, input: &Input<Core>, effects: &[Effect<Core>], server: &Core) {
        if let Input::Request { id, request } = input {
            self.requests.insert(*id, (request.clone(), self.log.len() as u64));
        }
        for effect in effects {
            if let Effect::Publish(Notice::Log(paxos::Notice::Chosen { first, values })) = effect {
                (first.0..).zip(values).for_each(|(slot, value)| self.choose(slot, value));
            }
        }
        for effect in effects {
            self.reached.insert(match effect {
                Effect::Reply { id, response } => {
                    self.judge_response(*id, response);
                    variant(response)
                }
                Effect::Send { message, .. } => variant(message),
                Effect::Publish(Notice::Log(notice)) => variant(notice),
                Effect::Publish(notice) => variant(notice),
                _ => continue,
            });
        }
        let expected = self.executed_before(server.replica().chosen());
        assert_eq!(server.state().0, expected, "PX-S13 a server has executed exactly the chosen prefix");
    }
}

/// A server whose every step is judged, including those that its own messages cause.
pub(crate) struct Judged {
    pub(crate) server: Core,
    oracle: Arc<Mutex<Oracle>>,
    unanswered: usize,
}

impl Machine for Judged {
    type Config = (Config, Arc<Mutex<Oracle>>);
    type Message = <Core as Machine>::Message;
    type Write = <Core as Machine>::Write;
    type Durable = <Core as Machine>::Durable;
    type Request = <Core as Machine>::Request;
    type Response = <Core as Machine>::Response;
    type Notice = ();
    type TimerKind = TimerKind;

    fn recover((config, oracle): &Self::Config, id: NodeId, durable: &Self::Durable) -> Judged {
        Judged { server: Core::recover(config, id, durable), oracle: Arc::clone(oracle), unanswered: 0 }
    }

    fn handle(&mut self, input: Input<Judged>, effects: &mut Effects<Judged>) {
        let input = match input {
            Input::Start => Input::Start,
            Input::Message { from, message } => Input::Message { from, message },
            Input::Timer(kind) => Input::Timer(kind),
            Input::Request { id, request } => Input::Request { id, request },
        };
        let (before, mut own) = (self.server.replica().clone(), Effects::default());
        self.server.handle(input.clone(), &mut own);
        let mut oracle = self.oracle.lock().expect("no step has failed");
        oracle.judge(&input, own.as_slice(), &self.server);
        Step { before: &before, input: &input, effects: own.as_slice(), after: self.server.replica() }
            .judge();
        let counts = |id: &RequestId| usize::from(!matches!(oracle.requests[id].0, Request::Transfer { .. }));
        if let Input::Request { id, .. } = &input {
            self.unanswered += counts(id);
        }
        for effect in own.drain() {
            match effect {
                Effect::Send { to, message } => effects.send(to, message),
                Effect::Persist(write) => effects.persist(write),
                Effect::Barrier => effects.barrier(),
                Effect::Reply { id, response } => {
                    self.unanswered -= counts(&id);
                    effects.reply(id, response);
                }
                Effect::Publish(_) => {}
                Effect::SetTimer(kind) => effects.set_timer(kind),
                Effect::CancelTimer(kind) => effects.cancel_timer(kind),
            }
        }
        assert_eq!(self.server.waiting(), self.unanswered, "a server forgets no request");
    }

    fn persist(durable: &mut Self::Durable, write: &Self::Write) {
        Core::persist(durable, write);
    }

    fn check_invariants(&self) {
        self.server.check_invariants();
    }
}
