//! A service on the sequencer: a ticket office with a counter on every server, and one roll of tickets for all.

use quorate::{
    engine::{Options, Report, search},
    world::{
        Ghost, Observation, Scope, World, WorldModel,
        sequencer::{CommandId, Config, Entry, MessageOf, Notice, Request, Response, Sequencer, Timer},
    },
};
use quorate_machine::{Effect, Effects, Input, Machine, NodeId, Replicated, RequestId};
use quorate_spec::Claims;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// How many tickets were drawn.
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

/// One counter. It asks the log again when an answer is lost, so that its clients need not.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Office {
    id: NodeId,
    /// The defect: it asks again under a new stamp.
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
    /// The state jumped: whoever watches the roll is to look at it anew.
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

/// The tickets that clients hold, and whether a watcher was told of a jump.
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

type Offices = WorldModel<Office, Seen>;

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
        .sometimes("all", "everybody is served", |_, world| world.ghost().tickets.len() == 2)
        .sometimes("jump", "a counter jumps ahead", |_, world| world.ghost().jumped);
}

fn offices(restamps: bool) -> Report<Offices> {
    let mut scope = Scope::new("tickets", 2, (Config::new(2), restamps)).no_other_timers();
    scope.requests = vec![(), ()];
    scope.timers = [(Timer::Lose, 1), (Timer::Snapshot, 1)].into();
    search(&WorldModel::new(scope).claim(claims), &Options::default())
}

#[test]
fn a_service_that_asks_again_under_the_same_stamp_draws_every_ticket_once() {
    let report = offices(false);
    assert!(report.is_green(), "{:?}", report.failures());
    assert!(report.ended.is_complete());
}

#[test]
fn one_that_asks_again_under_a_new_stamp_is_caught() {
    let report = offices(true);
    let found = report.finding("once").expect("it is claimed").verdict.run().map(|run| run.len());
    assert_eq!(found, Some(4), "asked, lost, and both attempts are ordered");
}

type Log = Sequencer<Roll>;

/// The replies and the messages of a server that gets this input.
fn tell(log: &mut Log, input: Input<Log>) -> (Vec<Response<u64>>, Vec<MessageOf<Roll>>) {
    let (mut effects, mut said, mut sent) = (Effects::default(), Vec::new(), Vec::new());
    log.handle(input, &mut effects);
    log.check_invariants();
    for effect in effects.drain() {
        match effect {
            Effect::Reply { response, .. } => said.push(response),
            Effect::Send { message, .. } => sent.push(message),
            _ => {}
        }
    }
    (said, sent)
}

fn propose(id: u64, client: u64) -> Input<Log> {
    let stamp = CommandId { client, sequence: 0 };
    Input::Request { id: RequestId(id), request: Request::Propose { stamp, command: () } }
}

fn hear(from: u16, message: &MessageOf<Roll>) -> Input<Log> {
    Input::Message { from: NodeId(from), message: message.clone() }
}

#[test]
fn a_lost_answer_is_given_again_and_an_evicted_client_gets_none() {
    let server = |id| Log::recover(&Config::new(2), NodeId(id), &Vec::new());
    let (mut first, mut other) = (server(0), server(1));
    let (said, sent) = tell(&mut other, propose(0, 5));
    assert_eq!((said, sent.len()), (vec![], 1));
    assert_eq!(tell(&mut other, Input::Timer(Timer::Lose)).0, [Response::Lost]);
    let (_, entries) = tell(&mut first, hear(1, &sent[0]));
    assert_eq!(tell(&mut first, hear(1, &sent[0])), (vec![], vec![]), "it is ordered once");
    assert_eq!(tell(&mut other, hear(0, &entries[0])), (vec![], vec![]), "nobody waits");
    let done = Response::Done { index: 0, output: 1 };
    assert_eq!(tell(&mut other, propose(1, 5)), (vec![done], vec![]));

    let (_, evicted) = tell(&mut first, Input::Timer(Timer::Evict(5)));
    assert_eq!(tell(&mut first, propose(2, 5)).0, [Response::Refused]);
    tell(&mut other, hear(0, &evicted[0]));
    assert_eq!(tell(&mut other, propose(3, 5)), (vec![Response::Refused], vec![]));
    assert_eq!(first.state(), &Roll(1));
}

#[test]
fn entries_that_arrive_together_are_announced_in_order_from_the_state_after_the_last() {
    let mut first = Log::recover(&Config { batch: 2, ..Config::new(2) }, NodeId(0), &Vec::new());
    let mut other = Log::recover(&Config::new(2), NodeId(1), &Vec::new());
    assert_eq!(tell(&mut first, propose(0, 5)).1.len(), 1, "there is one entry");
    let (_, entries) = tell(&mut first, propose(1, 6));
    let mut effects = Effects::default();
    other.handle(hear(0, &entries[0]), &mut effects);
    let told = effects.drain().filter_map(|effect| match effect {
        Effect::Publish(Notice::Applied { index, output, .. }) => Some((index, output)),
        _ => None,
    });
    assert_eq!(told.collect::<Vec<_>>(), [(0, 1), (1, 2)]);
    assert_eq!((other.state(), other.applied()), (&Roll(2), 2));
    assert!(other.ignores(NodeId(0), &entries[0]) && other.ignores(NodeId(0), &entries[1]));
}

#[test]
fn a_read_waits_until_its_server_has_seen_what_was_answered() {
    let read = |id| Input::Request { id: RequestId(id), request: Request::Read };
    let server = |id, config| Log::recover(&config, NodeId(id), &Vec::new());
    let (mut first, mut other) = (server(0, Config::new(2)), server(1, Config::new(2)));
    let (_, entries) = tell(&mut first, propose(0, 5));
    let (said, asked) = tell(&mut other, read(1));
    assert_eq!(said, []);
    let (_, index) = tell(&mut first, hear(1, &asked[0]));
    assert_eq!(tell(&mut other, hear(0, &index[0])).0, [], "it lags");
    assert!(other.ignores(NodeId(0), &index[0]) && first.ignores(NodeId(1), &asked[0]));
    assert_eq!(tell(&mut other, hear(0, &entries[0])).0, [Response::Read { index: 1 }]);

    let mut stale = server(1, Config { stale_reads: true, ..Config::new(2) });
    assert_eq!(tell(&mut stale, read(1)).0, [Response::Read { index: 0 }], "switched on, it does not wait");
}

#[test]
fn server_0_comes_back_with_everything_and_a_snapshot_brings_the_others_forward() {
    let mut first = Log::recover(&Config::new(2), NodeId(0), &Vec::new());
    tell(&mut first, propose(0, 5));
    tell(&mut first, propose(1, 6));
    let entry = |client| Entry::Command { stamp: CommandId { client, sequence: 0 }, command: () };
    let disk = vec![entry(5), entry(6)];
    let mut back = Log::recover(&Config::new(2), NodeId(0), &disk);
    assert_eq!((back.state(), back.applied()), (first.state(), 2));
    let (_, snapshots) = tell(&mut back, Input::Timer(Timer::Snapshot));
    let mut other = Log::recover(&Config::new(2), NodeId(1), &Vec::new());
    tell(&mut other, hear(0, &snapshots[0]));
    assert_eq!((other.state(), other.applied()), (&Roll(2), 2));
    assert_eq!(tell(&mut other, propose(2, 6)).0, [Response::Done { index: 1, output: 2 }]);
}
