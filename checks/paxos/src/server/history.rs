//! The history of a run of servers: requests and responses in real-time order, the chosen log, and counts of
//! how often each mechanism was exercised.

mod clients;
pub(super) mod counts;
mod reference;
mod wrong;

pub use clients::Clients;
pub use reference::{Reference, State};
pub use wrong::Wrong;

use super::{
    core::{Answer, Asked, Command, Message, Write},
    limits::REPLICAS,
    machine::{Observation, Wrapped},
    planted::command_of,
    workload::Workload,
};
use counts::{Counts, Mechanism};
use quorate::linear::Ledger;
use quorate::world::{Ghost, Shared};
use quorate_core::{
    paxos::server::clients::{ClientId, CommandId, Refusal, Sequence},
    paxos::{
        self, ReplicaRole, Slot, Value,
        server::{Notice, Request, Response},
    },
};
use quorate_flat::Map;
use quorate_machine::{NodeId, RequestId};
use reference::ReferenceEvent;
use serde::Serialize;

/// A simulated cluster of servers, with the history of its run.
pub type World<A = Ledger> = quorate::world::World<Wrapped<A>, History<A>>;

/// One step of a [`World`].
pub type Step<'a, A = Ledger> = quorate::world::Step<'a, Wrapped<A>, History<A>>;

/// The search bounds of a [`World`].
pub type Scope<A = Ledger> = quorate::world::Scope<Wrapped<A>, History<A>>;

/// The model whose states are [`World`]s.
pub type Model<A = Ledger> = Scope<A>;

/// The kind of an unanswered request.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
enum About<Q> {
    Command(ClientId, Sequence),
    Read { began: u32, query: Q },
    Other,
}

/// What the history tracks about one server.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct ServerRecord {
    /// Whether the server's last announced role is leader.
    leads: bool,
    /// Whether the server was a leader earlier, and then stepped down or crashed.
    led: bool,
    /// Whether the server has restarted, and has written no snapshot chunk since.
    fresh: bool,
    /// Whether the server has started before, so that its next start is a restart.
    again: bool,
}

/// The maximum number of servers in a scope.
const MAX_SERVERS: usize = 8;

/// The part of a run's observations that the claims need.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
#[serde(bound = "")]
pub struct History<A: Workload = Ledger> {
    /// The logical clock of client histories: the number of requests and responses so far.
    clock: u32,
    /// The requests that wait for a response, each with its server.
    asked: Map<RequestId, (NodeId, About<A::Query>)>,
    lives: [ServerRecord; MAX_SERVERS],
    /// The operations of clients, with their responses.
    pub clients: Shared<Clients<A>>,
    /// The chosen values, and the state after each of them.
    pub log: Shared<Reference<A>>,
    /// The command that was answered last.
    pub last: Option<(ClientId, Sequence)>,
    /// The first response or notice that a correct server would never give, if there was one.
    pub wrong: Option<Wrong<A::Output>>,
    /// How often each mechanism of the server was exercised.
    pub counts: Counts,
    /// The request that has just arrived; cleared by the next observation. Used to recognise immediate
    /// responses.
    just_received: Counted<Option<RequestId>>,
    /// Whether each attempt of a command has its own sequence number in the log. Only a planted defect does
    /// this.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    numbers_attempts: bool,
}

/// A value that equality and hashing ignore, so that it does not make two states distinct.
#[derive(Clone, Copy, Debug, Default, Serialize)]
#[serde(transparent)]
struct Counted<T>(T);

impl<T> PartialEq for Counted<T> {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl<T> Eq for Counted<T> {}

impl<T> std::hash::Hash for Counted<T> {
    fn hash<H: std::hash::Hasher>(&self, _: &mut H) {}
}

impl<A: Workload> Default for History<A> {
    fn default() -> Self {
        History {
            clock: 0,
            asked: Map::new(),
            lives: [ServerRecord::default(); MAX_SERVERS],
            clients: Shared::new(Clients::default()),
            log: Shared::new(Reference::default()),
            last: None,
            wrong: None,
            counts: Counts::default(),
            just_received: Counted(None),
            numbers_attempts: false,
        }
    }
}

impl<A: Workload> Ghost<Wrapped<A>> for History<A> {
    fn observe(&mut self, at: NodeId, seen: &Observation<A>) {
        match seen {
            Observation::Requested { id, request } => return self.requested(at, *id, request),
            Observation::Replied { id, response } => self.replied(*id, response),
            Observation::Published(notice) => self.published(at, notice),
            Observation::Durable(write) => self.durable(at, write),
            Observation::Sent { message, .. } => self.sent(at, message),
            Observation::DiskLost(_) => {}
            Observation::Crashed => {
                self.asked.retain(|_, (node, _)| *node != at);
                let record = &mut self.lives[usize::from(at.0)];
                *record = ServerRecord { leads: false, led: record.led || record.leads, ..*record };
            }
            Observation::Restarted => {
                let record = &mut self.lives[usize::from(at.0)];
                *record = ServerRecord { fresh: record.again, again: true, ..*record };
            }
        }
        self.just_received = Counted(None);
    }
}

impl<A: Workload> History<A> {
    /// The initial history for the planted defect that gives each attempt of a command its own sequence
    /// number.
    pub(super) fn of_attempts() -> History<A> {
        History { numbers_attempts: true, ..History::default() }
    }

    /// The initial history for claims that read the counts.
    pub(super) fn with_compared_counts() -> History<A> {
        History { counts: Counts::compared(), ..History::default() }
    }

    /// The function that maps a request id in the log to the id that the client gave its command.
    pub(super) fn meaning(&self) -> fn(&CommandId) -> CommandId {
        if self.numbers_attempts { command_of } else { |stamp| *stamp }
    }

    /// Whether no request waits for a response. A request stops waiting when the server that received it
    /// crashes.
    pub fn is_quiet(&self) -> bool {
        self.asked.is_empty()
    }

    /// The commands that wait for a response.
    pub fn commands(&self) -> impl Iterator<Item = (RequestId, (ClientId, Sequence))> + '_ {
        self.asked.iter().filter_map(|(id, (_, about))| match about {
            About::Command(client, sequence) => Some((*id, (*client, *sequence))),
            About::Read { .. } | About::Other => None,
        })
    }

    fn clients<T>(&mut self, change: impl FnOnce(&mut Clients<A>) -> T) -> T {
        let mut clients = Clients::clone(&self.clients);
        let result = change(&mut clients);
        self.clients = Shared::new(clients);
        result
    }

    /// If `is_right` is false, records the violation `wrong`. Only the first violation of a run is kept.
    fn expect(&mut self, is_right: bool, wrong: Wrong<A::Output>) {
        if !is_right {
            self.wrong.get_or_insert(wrong);
        }
    }

    fn requested(&mut self, at: NodeId, id: RequestId, request: &Asked<A>) {
        self.clock += 1;
        let now = self.clock;
        let about = match request {
            Request::Execute { stamp, command } => {
                self.clients(|clients| clients.send(now, stamp, command.clone()));
                About::Command(stamp.client, stamp.sequence)
            }
            Request::Read { query } => About::Read { began: now, query: query.clone() },
            Request::Open | Request::Transfer { .. } | Request::Stop => About::Other,
        };
        self.asked.insert(id, (at, about));
        self.just_received = Counted(Some(id));
    }

    fn replied(&mut self, id: RequestId, response: &Answer<A>) {
        // No pending request has this id, so this is a duplicate or unsolicited response.
        let Some((_, about)) = self.asked.remove(&id) else { return self.expect(false, Wrong::Unasked(id)) };
        self.clock += 1;
        let now = self.clock;
        match (about, response) {
            (About::Command(client, sequence), Response::Done { output }) => {
                let first = self.clients(|clients| clients.hear(now, (client, sequence), output.clone()));
                self.expect(first == *output, Wrong::Answer { client, sequence, first, now: output.clone() });
                self.last = Some((client, sequence));
                self.counts.told += 1;
                self.counts.note(Mechanism::Answered);
                if self.just_received.0 == Some(id) {
                    self.counts.note(Mechanism::FromTable);
                }
            }
            (About::Command(client, sequence), Response::Refused(refusal)) => {
                self.refused((client, sequence), *refusal);
            }
            (About::Read { began, query }, Response::Answer { answer, .. }) => {
                self.clients(|clients| clients.read(began, now, query, answer.clone()));
                self.counts.told += 1;
                self.counts.note(Mechanism::Read);
            }
            (_, Response::Opened { client }) => {
                let is_new = self.clients(|clients| clients.opened(*client));
                self.expect(is_new, Wrong::Taken(*client));
                self.counts.note(Mechanism::Opened);
            }
            (_, Response::NotLeader { .. }) => self.counts.note(Mechanism::NotLeader),
            (_, Response::Full) => self.counts.note(Mechanism::Full),
            (About::Other, Response::Transferred { .. }) => self.counts.note(Mechanism::Transferred),
            (About::Other, Response::NotTransferred) => self.counts.note(Mechanism::NotTransferred),
            (About::Other, Response::Stopping) => {}
            _ => self.expect(false, Wrong::Unfit(id)),
        }
    }

    fn refused(&mut self, key: (ClientId, Sequence), refusal: Refusal) {
        match refusal {
            Refusal::Stale => {
                self.expect(self.clients.gave_up(key), Wrong::Refusal(key.0, key.1));
                self.counts.note(Mechanism::Stale);
            }
            Refusal::NoSession => {
                let may_be = self.clients(|clients| clients.evicted(key.0));
                self.expect(may_be, Wrong::Evicted(key.0));
                self.counts.note(Mechanism::NoSession);
            }
            // `TooFar` is always wrong here, because these clients never exceed the limit on commands in
            // flight.
            Refusal::TooFar => self.expect(false, Wrong::Refusal(key.0, key.1)),
        }
    }

    fn published(&mut self, at: NodeId, notice: &Notice<A::Command, A::Change>) {
        match notice {
            Notice::Log(paxos::Notice::Chosen { first, values }) => self.chosen(at, *first, values),
            Notice::Log(paxos::Notice::Role(standing)) => self.role_changed(at, *standing),
            Notice::Log(paxos::Notice::Installed { .. }) => self.counts.note(Mechanism::Installed),
            Notice::Log(paxos::Notice::StartedAnew { .. }) => {}
            // Admission notices are always wrong here, because these servers run without disk epochs.
            Notice::Log(paxos::Notice::Admitted | paxos::Notice::Refused { .. }) => {
                self.expect(false, Wrong::Notice);
            }
            Notice::Log(paxos::Notice::Stopped) => self.counts.note(Mechanism::Stopped),
            Notice::Evicted(_) => self.counts.note(Mechanism::Evicted),
            Notice::Capturing(_) => self.counts.note(Mechanism::Capturing),
            // `Unreadable` is always wrong here, because every snapshot contains a valid state.
            Notice::Unreadable(_) => self.expect(false, Wrong::Notice),
            Notice::Changed { .. } => self.expect(A::NOTES_CHANGES, Wrong::Notice),
        }
    }

    fn chosen(&mut self, at: NodeId, first: Slot, values: &[Value<Command<A>>]) {
        if at.0 >= REPLICAS {
            self.counts.note(Mechanism::Observed);
        }
        if self.log.knows(first, values) {
            return;
        }
        let mut log = Reference::clone(&self.log);
        let ReferenceEvent { noops, repeated } = log.choose(first, values, self.meaning());
        self.log = Shared::new(log);
        self.counts.note_many(Mechanism::Noop, noops);
        self.counts.note_many(Mechanism::Repeated, repeated);
    }

    fn role_changed(&mut self, at: NodeId, standing: ReplicaRole) {
        let record = &mut self.lives[usize::from(at.0)];
        let (leads, led) = (standing == ReplicaRole::Leader, record.led);
        if leads {
            self.counts.note(Mechanism::Elected);
            if led {
                self.counts.note(Mechanism::LedAgain);
            }
        } else if record.leads {
            record.led = true;
            self.counts.note(Mechanism::SteppedDown);
        }
        record.leads = leads;
    }

    fn durable(&mut self, at: NodeId, write: &Write<A>) {
        match write {
            paxos::Write::Chunk { .. } => self.lives[usize::from(at.0)].fresh = false,
            paxos::Write::Snapshot { .. } => self.counts.note(Mechanism::Captured),
            _ => {}
        }
    }

    fn sent(&mut self, at: NodeId, message: &Message<A>) {
        match message {
            paxos::Message::Fetch { at: chunk, .. } if *chunk > 0 && self.lives[usize::from(at.0)].fresh => {
                self.lives[usize::from(at.0)].fresh = false;
                self.counts.note(Mechanism::Resumed);
            }
            paxos::Message::PreVote { .. } => self.counts.note(Mechanism::PreVote),
            _ => {}
        }
    }
}
