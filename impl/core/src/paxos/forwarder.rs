//! A server that proposes for clients of its own, whoever leads.
//!
//! [`Server`] answers at the leader alone, and tells everybody else to go there. A [`Forwarder`] goes there itself: it opens a session
//! in the log's client table, sends each command to the leader, and sends it again, under the same stamp, until its own copy of
//! the log has it. So a service on top of it proposes at any server, and a change of leader costs its clients some time and no
//! answer.
//!
//! ```text
//!   service ── Propose ──► forwarder ── Forward ──► the leader's server ──► the log
//!   service ◄── Done ───── forwarder ◄── its own server applies the entry ◄────┘
//! ```
//!
//! A command is answered when the server here has applied it, never before. Each life of a server opens a session of its own, so a
//! command of an earlier life cannot be taken for one of this.
//!
//! Sources: Ongaro, *Consensus: Bridging Theory and Practice* (2014), section 6.3; Hunt et al., *ZooKeeper* (ATC'10) §4.1, where
//! followers forward writes.

use super::{
    message::{self, Slot, TimerKind, Value},
    server::{
        Command, Config, Notice, Request, Response, Server,
        clients::{ClientId, CommandId, CommandStatus, Sequence},
    },
};
use quorate_machine::{
    Agreed, Effect, Effects, Input, LogEvent, Machine, NodeId, Outcome, Replicated, RequestId,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A message between forwarders. `M` is one of the log, `C` a command.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ForwarderMessage<M, C> {
    /// Of the log.
    Log(M),
    /// To the leader: open a session for the life of a server that has this name.
    Open(u64),
    /// From the leader: this is the session.
    Opened {
        /// The name.
        name: u64,
        /// The session.
        session: ClientId,
    },
    /// To the leader: execute this once.
    Forward {
        /// Its name.
        stamp: CommandId,
        /// The command.
        command: C,
    },
}

/// A request of the service above.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Propose<C> {
    /// The name of this life of the server. Its lowest 16 bits are the server's id.
    pub name: u64,
    /// The number of the command. They grow from 0 in each life.
    pub sequence: u64,
    /// The command.
    pub command: C,
}

/// The answer to it. `O` is the output.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Execution<O> {
    /// The command took effect, and this server has applied it.
    Done {
        /// An entry that the state here has, and that is not before the command's.
        index: u64,
        /// The output.
        output: O,
    },
    /// The client table has forgotten this server. Nobody will ever know what became of the command.
    Refused,
}

/// A timer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Timer {
    /// Of the log.
    Log(TimerKind),
    /// To ask the leader again: a few times the time that a message takes there and back.
    Retry,
}

/// A command that is not settled.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Pending<C> {
    id: RequestId,
    command: C,
}

/// A server with a session of its own.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Forwarder<A: Replicated> {
    server: Server<A>,
    /// The name of this life, once somebody has proposed something.
    name: Option<u64>,
    /// Its session, once it has one.
    session: Option<ClientId>,
    /// The commands that are not settled, by number.
    pending: BTreeMap<u64, Pending<A::Command>>,
    /// The requests that the leader has had. All of it is asked for again when another one leads, or when the timer fires.
    asked: Asked,
}

/// The requests that a leader has had.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Asked {
    leader: Option<NodeId>,
    /// A session.
    session: bool,
    /// Every command before this number.
    commands: u64,
    /// The timer runs.
    is_timed: bool,
    /// The oldest command when it was started.
    oldest: Option<u64>,
    /// How often in a row it ran out and nothing was settled.
    fruitless: u8,
}

type WordOf<A> = ForwarderMessage<<Server<A> as Machine>::Message, <A as Replicated>::Command>;

/// The name of requests whose answer is of no interest: this server learns from its log.
const UNNAMED: RequestId = RequestId(u64::MAX);

impl<A: Replicated> Machine for Forwarder<A> {
    type Config = Config;
    type Message = WordOf<A>;
    type Write = <Server<A> as Machine>::Write;
    type Durable = <Server<A> as Machine>::Durable;
    type Request = Propose<A::Command>;
    type Response = Execution<A::Output>;
    type Notice = <Server<A> as Machine>::Notice;
    type TimerKind = Timer;

    fn recover(config: &Config, id: NodeId, durable: &Self::Durable) -> Self {
        let server = Server::recover(config, id, durable);
        Forwarder { server, name: None, session: None, pending: BTreeMap::new(), asked: Asked::default() }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => self.drive(Input::Start, effects),
            Input::Timer(Timer::Log(kind)) => self.drive(Input::Timer(kind), effects),
            Input::Timer(Timer::Retry) => {
                let oldest = self.pending.first_key_value().map(|(number, _)| *number);
                let asked = std::mem::take(&mut self.asked);
                // While the oldest command gets settled, the others are merely under way.
                let is_stuck = self.session.is_none() || oldest == asked.oldest;
                let fruitless = if is_stuck { asked.fruitless.checked_add(1).unwrap_or(8) } else { 0 };
                // Copies of all that is under way would keep a slow log slow, so it asks less and less often.
                let asks_again = is_stuck && (fruitless.is_power_of_two() || fruitless.is_multiple_of(8));
                self.asked = match asks_again {
                    true => Asked { leader: asked.leader, fruitless, ..Asked::default() },
                    false => Asked { is_timed: false, fruitless, ..asked },
                };
            }
            Input::Message { from, message } => match message {
                ForwarderMessage::Log(message) => self.drive(Input::Message { from, message }, effects),
                ForwarderMessage::Open(name) => self.open(name, effects),
                ForwarderMessage::Opened { name, session } if Some(name) == self.name => {
                    self.session.get_or_insert(session);
                }
                // Of an earlier life.
                ForwarderMessage::Opened { .. } => {}
                ForwarderMessage::Forward { stamp, command } => self.execute(stamp, command, effects),
            },
            Input::Request { id, request: Propose { name, sequence, command } } => {
                self.name = Some(name);
                self.pending.insert(sequence, Pending { id, command });
            }
        }
        while self.ask(effects) {}
    }

    fn persist(durable: &mut Self::Durable, write: &Self::Write) {
        Server::<A>::persist(durable, write);
    }

    fn check_invariants(&self) {
        self.server.check_invariants();
    }
}

impl<A: Replicated> Forwarder<A> {
    /// The server inside.
    pub fn server(&self) -> &Server<A> {
        &self.server
    }

    /// How many commands are not settled.
    pub fn waiting(&self) -> usize {
        self.pending.len()
    }

    /// Asks the leader for whatever it has not been asked for: a session, or the next commands for which the client table has room.
    /// Returns whether this server itself was asked, for then there may be more to do.
    fn ask(&mut self, effects: &mut Effects<Self>) -> bool {
        let (own, leader) = (self.server.replica().id(), self.server.replica().leader());
        if leader != self.asked.leader {
            // A new leader knows of nothing.
            let Asked { is_timed, oldest, .. } = self.asked;
            self.asked = Asked { leader, is_timed, oldest, ..Asked::default() };
        }
        let (Some(leader), Some(name), Some((oldest, _))) =
            (leader, self.name, self.pending.first_key_value())
        else {
            return false;
        };
        if !std::mem::replace(&mut self.asked.is_timed, true) {
            self.asked.oldest = Some(*oldest);
            effects.set_timer(Timer::Retry);
        }
        let Some(client) = self.session else {
            match std::mem::replace(&mut self.asked.session, true) {
                true => return false,
                false if leader == own => self.open(name, effects),
                false => effects.send(leader, ForwarderMessage::Open(name)),
            }
            return leader == own;
        };
        let (oldest, room) = (*oldest, self.server.clients().limits().pipeline);
        let first = self.asked.commands.max(oldest);
        let next = self.pending.range(first..oldest + u64::from(room)).next();
        let Some((number, Pending { command, .. })) = next else { return false };
        let stamp = CommandId { client, sequence: Sequence(*number), acknowledged: Sequence(oldest) };
        let command = command.clone();
        self.asked.commands = number + 1;
        match leader == own {
            true => self.execute(stamp, command, effects),
            false => effects.send(leader, ForwarderMessage::Forward { stamp, command }),
        }
        true
    }

    fn open(&mut self, name: u64, effects: &mut Effects<Self>) {
        self.drive(Input::Request { id: RequestId(name), request: Request::Open }, effects);
    }

    fn execute(&mut self, stamp: CommandId, command: A::Command, effects: &mut Effects<Self>) {
        let request = Request::Execute { stamp, command };
        self.drive(Input::Request { id: UNNAMED, request }, effects);
    }

    /// Gives the server an input, and does what it wants done.
    fn drive(&mut self, input: Input<Server<A>>, effects: &mut Effects<Self>) {
        let mut wanted = Effects::default();
        self.server.handle(input, &mut wanted);
        for effect in wanted.drain() {
            match effect {
                Effect::Send { to, message } => effects.send(to, ForwarderMessage::Log(message)),
                Effect::Persist(write) => effects.persist(write),
                Effect::Barrier => effects.barrier(),
                Effect::SetTimer(kind) => effects.set_timer(Timer::Log(kind)),
                Effect::CancelTimer(kind) => effects.cancel_timer(Timer::Log(kind)),
                Effect::Reply { id: RequestId(name), response: Response::Opened { client: session } } => {
                    if Some(name) == self.name {
                        self.session.get_or_insert(session);
                    } else {
                        effects.send(NodeId(name as u16), ForwarderMessage::Opened { name, session });
                    }
                }
                // Whatever else the leader says, the log will tell.
                Effect::Reply { .. } => {}
                Effect::Publish(notice) => {
                    let settled = self.settled(&notice);
                    effects.publish(notice);
                    settled.into_iter().for_each(|(id, told)| effects.reply(id, told));
                }
            }
        }
        if self.pending.is_empty() && std::mem::take(&mut self.asked.is_timed) {
            self.asked.fruitless = 0;
            effects.cancel_timer(Timer::Retry);
        }
    }

    /// The commands that this notice settles, with their answers.
    fn settled(&mut self, notice: &<Self as Machine>::Notice) -> Vec<(RequestId, Execution<A::Output>)> {
        // Its client table is an old one.
        if self.server.is_blind() {
            return Vec::new();
        }
        match notice {
            Notice::Log(message::Notice::Chosen { first, values }) => {
                let own = |(at, value): (u64, &Value<Command<A::Command>>)| match value {
                    Value::Command(Command::Execute { stamp, .. }) if Some(stamp.client) == self.session => {
                        Some((stamp.sequence.0, at))
                    }
                    _ => None,
                };
                let own: Vec<(u64, u64)> = (first.0..).zip(values.iter()).filter_map(own).collect();
                let settled: Vec<_> =
                    own.iter().filter_map(|(number, at)| self.settle(*number, *at)).collect();
                // A command that was chosen and not executed is one of a session that was evicted.
                let is_refused = own.iter().any(|(number, _)| self.pending.contains_key(number));
                if is_refused && !self.is_known() { self.refuse() } else { settled }
            }
            // The state has jumped over entries that may be its own.
            Notice::Log(message::Notice::Installed { upto }) => {
                let index = upto.0.saturating_sub(1);
                let numbers: Vec<u64> = self.pending.keys().copied().collect();
                let settled: Vec<_> =
                    numbers.into_iter().filter_map(|number| self.settle(number, index)).collect();
                let is_older = self.session.is_some_and(|session| session.0 < upto.0);
                if is_older && !self.is_known() { self.refuse() } else { settled }
            }
            Notice::Evicted(client) if Some(*client) == self.session => self.refuse(),
            _ => Vec::new(),
        }
    }

    /// Does the client table know this server?
    fn is_known(&self) -> bool {
        self.server.clients().clients().any(|client| Some(client) == self.session)
    }

    fn settle(&mut self, number: u64, index: u64) -> Option<(RequestId, Execution<A::Output>)> {
        let stamp =
            CommandId { client: self.session?, sequence: Sequence(number), acknowledged: Sequence(0) };
        let id = self.pending.get(&number)?.id;
        let CommandStatus::Executed(output) = self.server.clients().known(&stamp) else { return None };
        let told = Execution::Done { index, output: output.clone() };
        self.pending.remove(&number);
        Some((id, told))
    }

    /// The client table has forgotten this server. The next command opens another session.
    fn refuse(&mut self) -> Vec<(RequestId, Execution<A::Output>)> {
        (self.session, self.asked.session) = (None, false);
        let pending = std::mem::take(&mut self.pending);
        pending.into_values().map(|pending| (pending.id, Execution::Refused)).collect()
    }
}

impl<A: Replicated> Agreed for Forwarder<A> {
    type State = A;

    fn propose(name: u64, sequence: u64, command: A::Command) -> Self::Request {
        Propose { name, sequence, command }
    }

    fn outcome(told: Self::Response) -> Outcome<A::Output> {
        match told {
            Execution::Done { index, output } => Outcome::Done { index, output },
            Execution::Refused => Outcome::Refused,
        }
    }

    fn news(notice: &Self::Notice) -> Option<LogEvent<'_, A::Change>> {
        match notice {
            Notice::Changed { at: Slot(index), changes } => {
                Some(LogEvent::Applied { index: *index, changes })
            }
            Notice::Log(message::Notice::Installed { upto: Slot(index) }) => {
                Some(LogEvent::Installed { index: *index })
            }
            _ => None,
        }
    }

    fn state(&self) -> &A {
        self.server.state()
    }

    fn applied(&self) -> u64 {
        self.server.applied().0
    }

    fn disk(&self) -> u64 {
        self.server.replica().durable().epoch
    }

    /// An applied entry was chosen, so a quorum has it on disk.
    fn is_safe_when_applied(&self) -> bool {
        true
    }
}

#[doc(hidden)]
pub use crate::renamed::paxos_forwarder::*;
