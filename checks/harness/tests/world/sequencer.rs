//! Tests a service on the sequencer, the harness's stand-in for a replicated log. Each server issues tickets
//! from one replicated counter.

use quorate::{
    engine::{Options, Report, search},
    world::{
        Ghost, Observation, Scope, World,
        sequencer::{CommandId, Config, Entry, MessageOf, Notice, Request, Response, Sequencer, Timer},
    },
};
use quorate_machine::{Effect, Effects, Input, Machine, NodeId, Replicated, RequestId};
use quorate_spec::Claims;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// How many tickets were issued.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Roll(u64);

impl Replicated for Roll {
    type Command = ();
    type Output = u64;
    type Query = ();
    type Answer = u64;
    type View = u64;
    type Chunk = u64;
    type Change = ();

    fn apply(&mut self, _: u64, (): &()) -> u64 {
        self.0 += 1;
        self.0
    }

    fn query(&self, (): &()) -> u64 {
        self.0
    }

    fn view(&self) -> u64 {
        self.0
    }

    fn chunks(_: &u64) -> u32 {
        1
    }

    fn chunk(view: &u64, _: u32) -> u64 {
        *view
    }

    fn restore(chunks: &[u64]) -> Option<Roll> {
        chunks.first().copied().map(Roll)
    }
}

/// The service on one server. It retries when the log loses a response, so that its clients need not.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Office {
    id: NodeId,
    /// Whether the server has the planted defect of retrying with a new command id.
    restamps: bool,
    log: Sequencer<Roll>,
    /// How often each client's command was proposed.
    attempts: BTreeMap<RequestId, u64>,
}

impl Office {
    fn propose(&mut self, id: RequestId, wants: &mut Effects<Sequencer<Roll>>) {
        let attempts = self.attempts.entry(id).or_default();
        *attempts += 1;
        let attempt = if self.restamps { *attempts } else { 0 };
        let stamp = CommandId { client: self.id.0.into(), sequence: id.0 * 10 + attempt };
        self.log.handle(Input::Request { id, request: Request::Propose { stamp, command: () } }, wants);
    }
}

impl Machine for Office {
    type Config = (Config, bool);
    type Message = MessageOf<Roll>;
    type Write = Entry<()>;
    type Durable = Vec<Entry<()>>;
    type Request = ();
    type Response = u64;
    /// A snapshot was installed at this index, so watchers must reread the state.
    type Notice = u64;
    type TimerKind = Timer;

    fn recover((config, restamps): &(Config, bool), id: NodeId, durable: &Self::Durable) -> Self {
        let log = Sequencer::recover(config, id, durable);
        Office { id, restamps: *restamps, log, attempts: BTreeMap::new() }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let mut wants = Effects::default();
        match input {
            Input::Start => self.log.handle(Input::Start, &mut wants),
            Input::Message { from, message } => {
                self.log.handle(Input::Message { from, message }, &mut wants);
            }
            Input::Timer(timer) => self.log.handle(Input::Timer(timer), &mut wants),
            Input::Request { id, request: () } => self.propose(id, &mut wants),
        }
        while !wants.as_slice().is_empty() {
            for effect in std::mem::take(&mut wants).drain() {
                match effect {
                    Effect::Send { to, message } => effects.send(to, message),
                    Effect::Persist(write) => effects.persist(write),
                    Effect::Barrier => effects.barrier(),
                    Effect::SetTimer(timer) => effects.set_timer(timer),
                    Effect::CancelTimer(timer) => effects.cancel_timer(timer),
                    Effect::Reply { id, response: Response::Lost } => self.propose(id, &mut wants),
                    Effect::Reply { id, response: Response::Done { output, .. } } => {
                        self.attempts.remove(&id);
                        effects.reply(id, output);
                    }
                    Effect::Reply { response: Response::Read { .. } | Response::Refused, .. } => {}
                    Effect::Publish(Notice::Installed { index }) => effects.publish(index),
                    Effect::Publish(Notice::Applied { .. } | Notice::Evicted { .. }) => {}
                }
            }
        }
    }

    fn persist(durable: &mut Self::Durable, write: &Self::Write) {
        Sequencer::<Roll>::persist(durable, write);
    }

    fn check_invariants(&self) {
        self.log.check_invariants();
    }
}

/// The number of requests, the tickets that clients hold, and whether a snapshot was installed.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct Seen {
    asked: u64,
    tickets: Vec<u64>,
    jumped: bool,
}

impl Ghost<Office> for Seen {
    fn observe(&mut self, _: NodeId, seen: &Observation<Office>) {
        match seen {
            Observation::Requested { .. } => self.asked += 1,
            Observation::Replied { response, .. } => self.tickets.push(*response),
            Observation::Published(_) => self.jumped = true,
            Observation::Sent { .. }
            | Observation::Durable(_)
            | Observation::Crashed
            | Observation::DiskLost(_)
            | Observation::Restarted => {}
        }
    }
}

type Offices = Scope<Office, Seen>;

fn drawn(world: &World<Office, Seen>) -> u64 {
    world
        .nodes()
        .iter()
        .filter_map(|node| node.driver())
        .map(|driver| driver.machine().log.state().0)
        .max()
        .unwrap_or(0)
}

fn claims(claims: &mut Claims<Offices>) {
    claims
        .always("once", "no more tickets are drawn than were asked for", |_, world| {
            drawn(world) <= world.ghost().asked
        })
        .always("apart", "no two clients hold one ticket", |_, world| {
            let tickets = &world.ghost().tickets;
            tickets.iter().enumerate().all(|(at, ticket)| !tickets[..at].contains(ticket))
        })
        .sometimes("all", "every client gets a ticket", |_, world| world.ghost().tickets.len() == 2)
        .sometimes("jump", "a server installs a snapshot", |_, world| world.ghost().jumped);
}

fn offices(restamps: bool) -> Report<Offices> {
    let mut scope = Scope::new("tickets", 2, (Config::new(2), restamps)).no_other_timers();
    scope.requests = vec![(), ()];
    scope.timers = [(Timer::Lose, 1), (Timer::Snapshot, 1)].into();
    search(&scope.claim(claims), &Options::default())
}

#[test]
fn retrying_with_the_same_command_id_executes_once() {
    let report = offices(false);
    assert!(report.is_green(), "{:?}", report.failures());
    assert!(report.ended.is_complete());
}

#[test]
fn retrying_with_a_new_command_id_is_caught() {
    let report = offices(true);
    let found =
        report.finding("once").expect("expected a finding for the claim").verdict.run().map(|run| run.len());
    assert_eq!(found, Some(4), "a request, a lost response, and both attempts ordered");
}

type Log = Sequencer<Roll>;

/// The replies and the messages of a server that gets this input.
fn step(log: &mut Log, input: Input<Log>) -> (Vec<Response<u64>>, Vec<MessageOf<Roll>>) {
    let (mut effects, mut replies, mut sent) = (Effects::default(), Vec::new(), Vec::new());
    log.handle(input, &mut effects);
    log.check_invariants();
    for effect in effects.drain() {
        match effect {
            Effect::Reply { response, .. } => replies.push(response),
            Effect::Send { message, .. } => sent.push(message),
            _ => {}
        }
    }
    (replies, sent)
}

fn propose(id: u64, client: u64) -> Input<Log> {
    let stamp = CommandId { client, sequence: 0 };
    Input::Request { id: RequestId(id), request: Request::Propose { stamp, command: () } }
}

fn message_from(from: u16, message: &MessageOf<Roll>) -> Input<Log> {
    Input::Message { from: NodeId(from), message: message.clone() }
}

#[test]
fn a_retry_gets_the_original_response_unless_the_client_was_evicted() {
    let server = |id| Log::recover(&Config::new(2), NodeId(id), &Vec::new());
    let (mut first, mut other) = (server(0), server(1));
    let (replies, sent) = step(&mut other, propose(0, 5));
    assert_eq!((replies, sent.len()), (vec![], 1));
    assert_eq!(step(&mut other, Input::Timer(Timer::Lose)).0, [Response::Lost]);
    let (_, entries) = step(&mut first, message_from(1, &sent[0]));
    assert_eq!(step(&mut first, message_from(1, &sent[0])), (vec![], vec![]), "a duplicate is not appended");
    assert_eq!(step(&mut other, message_from(0, &entries[0])), (vec![], vec![]), "no request is pending");
    let done = Response::Done { index: 0, output: 1 };
    assert_eq!(step(&mut other, propose(1, 5)), (vec![done], vec![]));

    let (_, evicted) = step(&mut first, Input::Timer(Timer::Evict(5)));
    assert_eq!(step(&mut first, propose(2, 5)).0, [Response::Refused]);
    step(&mut other, message_from(0, &evicted[0]));
    assert_eq!(step(&mut other, propose(3, 5)), (vec![Response::Refused], vec![]));
    assert_eq!(first.state(), &Roll(1));
}

#[test]
fn batched_entries_are_applied_in_one_step_and_published_in_order() {
    let mut first = Log::recover(&Config { batch: 2, ..Config::new(2) }, NodeId(0), &Vec::new());
    let mut other = Log::recover(&Config::new(2), NodeId(1), &Vec::new());
    assert_eq!(step(&mut first, propose(0, 5)).1.len(), 1, "there is one entry");
    let (_, entries) = step(&mut first, propose(1, 6));
    let mut effects = Effects::default();
    other.handle(message_from(0, &entries[0]), &mut effects);
    let notices = effects.drain().filter_map(|effect| match effect {
        Effect::Publish(Notice::Applied { index, output, .. }) => Some((index, output)),
        _ => None,
    });
    assert_eq!(notices.collect::<Vec<_>>(), [(0, 1), (1, 2)]);
    assert_eq!((other.state(), other.applied()), (&Roll(2), 2));
    assert!(other.ignores(NodeId(0), &entries[0]) && other.ignores(NodeId(0), &entries[1]));
}

#[test]
fn a_read_waits_until_its_server_reaches_the_read_index() {
    let read = |id| Input::Request { id: RequestId(id), request: Request::Read };
    let server = |id, config| Log::recover(&config, NodeId(id), &Vec::new());
    let (mut first, mut other) = (server(0, Config::new(2)), server(1, Config::new(2)));
    let (_, entries) = step(&mut first, propose(0, 5));
    let (replies, asked) = step(&mut other, read(1));
    assert_eq!(replies, []);
    let (_, index) = step(&mut first, message_from(1, &asked[0]));
    assert_eq!(step(&mut other, message_from(0, &index[0])).0, [], "the server is behind the read index");
    assert!(other.ignores(NodeId(0), &index[0]) && first.ignores(NodeId(1), &asked[0]));
    assert_eq!(step(&mut other, message_from(0, &entries[0])).0, [Response::Read { index: 1 }]);

    let mut stale = server(1, Config { stale_reads: true, ..Config::new(2) });
    assert_eq!(
        step(&mut stale, read(1)).0,
        [Response::Read { index: 0 }],
        "with `stale_reads`, a read does not wait"
    );
}

#[test]
fn the_ordering_server_recovers_its_log_and_its_snapshot_brings_another_server_up_to_date() {
    let mut first = Log::recover(&Config::new(2), NodeId(0), &Vec::new());
    step(&mut first, propose(0, 5));
    step(&mut first, propose(1, 6));
    let entry = |client| Entry::Command { stamp: CommandId { client, sequence: 0 }, command: () };
    let disk = vec![entry(5), entry(6)];
    let mut back = Log::recover(&Config::new(2), NodeId(0), &disk);
    assert_eq!((back.state(), back.applied()), (first.state(), 2));
    let (_, snapshots) = step(&mut back, Input::Timer(Timer::Snapshot));
    let mut other = Log::recover(&Config::new(2), NodeId(1), &Vec::new());
    step(&mut other, message_from(0, &snapshots[0]));
    assert_eq!((other.state(), other.applied()), (&Roll(2), 2));
    assert_eq!(step(&mut other, propose(2, 6)).0, [Response::Done { index: 1, output: 2 }]);
}
