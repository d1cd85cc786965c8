//! A server that runs session expiry on an agreed log, without client connections.

use super::planted::Defect;
use quorate::world::{
    Sequencer,
    sequencer::{self, CommandId, Entry, MessageOf, Request},
};
use quorate_core::lock::{
    Command, Event, Expiry, ExpiryConfig, ExpiryMessage, ExpiryRequest, ExpiryTimer, Notice, SessionId,
    SessionStatus, Tree,
};
use quorate_machine::{Effect, Effects, Input, Machine, NodeId, RequestId};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// The settings of a server.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Setup {
    /// The settings of the log.
    pub log: sequencer::Config,
    /// The session's timeout, in ticks.
    pub timeout: u32,
    /// The planted defect, if any.
    pub defect: Option<Defect>,
}

/// A message between servers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum PeerMessage {
    /// A message of the log.
    Log(MessageOf<Tree>),
    /// A message of session expiry.
    Clock(ExpiryMessage),
}

/// A request of the client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ServerRequest {
    /// Opens a session.
    Open,
    /// Makes a write in the session.
    Write,
    /// A heartbeat, which keeps the session alive.
    Life,
}

/// The timers of a server.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Timer {
    /// A tick of the session expiry clock.
    Tick,
    /// The server campaigns to become leader.
    Campaign,
}

/// A notice that a server publishes for the history.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Shown {
    /// The server has applied the next log entry.
    Applied,
    /// The server is the leader, and its expiry clock has ticked.
    Ticked,
    /// A notice of session expiry.
    Clock(Notice),
}

/// An input for one of the two state machines inside the server: the log or the expiry clock.
enum Inner {
    Log(Input<Sequencer<Tree>>),
    Clock(Input<Expiry>),
}

/// A server: its copy of the log, and its session expiry clock.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Server {
    id: NodeId,
    log: Sequencer<Tree>,
    clock: Expiry,
    /// The number of commands that this server has proposed.
    proposed: u64,
    #[serde(skip)]
    setup: Setup,
}

impl Machine for Server {
    type Config = Setup;
    type Message = PeerMessage;
    type Write = Entry<Command>;
    type Durable = Vec<Entry<Command>>;
    type Request = ServerRequest;
    type Response = SessionStatus;
    type Notice = Shown;
    type TimerKind = Timer;

    #[inline]
    fn recover(setup: &Setup, id: NodeId, durable: &Self::Durable) -> Self {
        let log = Sequencer::recover(&setup.log, id, durable);
        let clock = Expiry::recover(&ExpiryConfig { tick_ms: 1 }, id, &());
        Server { id, log, clock, proposed: 0, setup: *setup }
    }

    #[inline]
    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let mut inputs = self.inputs(input, effects);
        while let Some(input) = inputs.pop_front() {
            match input {
                Inner::Log(input) => {
                    let mut wanted = Effects::default();
                    self.log.handle(input, &mut wanted);
                    self.apply_log_effects(wanted, &mut inputs, effects);
                }
                Inner::Clock(input) => {
                    let mut wanted = Effects::default();
                    self.clock.handle(input, &mut wanted);
                    self.apply_clock_effects(wanted, &mut inputs, effects);
                }
            }
        }
    }

    #[inline]
    fn persist(durable: &mut Self::Durable, write: &Self::Write) {
        Sequencer::<Tree>::persist(durable, write);
    }

    #[inline]
    fn check_invariants(&self) {
        self.log.check_invariants();
        self.clock.check_invariants();
    }
}

impl Server {
    /// The current term, if this server believes that it leads.
    #[inline]
    pub fn reign(&self) -> Option<u64> {
        self.clock.leads().then(|| self.log.state().reign())
    }

    /// Whether this server rejects requests of the session; `None` if it knows of no session.
    #[inline]
    pub fn refuses(&self) -> Option<bool> {
        self.session().map(|session| self.clock.is_closing(session))
    }

    /// The session, once this server knows of it.
    #[inline]
    fn session(&self) -> Option<SessionId> {
        self.log.state().sessions().map(|(id, _)| id).next()
    }

    /// Translates an input of the server into inputs of the log and of the clock.
    #[inline]
    fn inputs(&mut self, input: Input<Self>, effects: &mut Effects<Self>) -> VecDeque<Inner> {
        let inputs = match input {
            Input::Start => {
                effects.set_timer(Timer::Campaign);
                vec![Inner::Log(Input::Start), Inner::Clock(Input::Start)]
            }
            Input::Timer(Timer::Campaign) => {
                // Re-arm the timer, so that the server can campaign more than once.
                effects.set_timer(Timer::Campaign);
                let reign = self.log.state().reign() + 1;
                vec![self.propose(Command::Lead { reign, leader: self.id })]
            }
            Input::Timer(Timer::Tick) => {
                if self.clock.leads() {
                    effects.publish(Shown::Ticked);
                }
                let ticks = if self.setup.defect == Some(Defect::Early) { 2 } else { 1 };
                (0..ticks).map(|_| Inner::Clock(Input::Timer(ExpiryTimer))).collect()
            }
            Input::Message { from, message: PeerMessage::Log(message) } => {
                vec![Inner::Log(Input::Message { from, message })]
            }
            Input::Message { from, message: PeerMessage::Clock(message) } => {
                vec![Inner::Clock(Input::Message { from, message })]
            }
            Input::Request { id, request } => self.ask(id, request, effects).into_iter().collect(),
        };
        inputs.into()
    }

    #[inline]
    fn ask(&mut self, id: RequestId, request: ServerRequest, effects: &mut Effects<Self>) -> Option<Inner> {
        match (request, self.session()) {
            (ServerRequest::Open, _) => {
                effects.reply(id, SessionStatus::Lives);
                let timeout_ms = self.setup.timeout;
                Some(self.propose(Command::Open { timeout_ms, password: [0; 16] }))
            }
            // Any log entry of the session counts as a write, so `Attach` serves as one.
            (ServerRequest::Write, Some(session)) if !self.clock.is_closing(session) => {
                effects.reply(id, SessionStatus::Lives);
                Some(self.propose(Command::Attach { session, password: [0; 16] }))
            }
            (ServerRequest::Life, Some(session)) => {
                if self.setup.defect == Some(Defect::Closing) && self.clock.is_closing(session) {
                    effects.publish(Shown::Clock(Notice::Counted(session)));
                }
                Some(Inner::Clock(Input::Request { id, request: ExpiryRequest::Life(session) }))
            }
            (ServerRequest::Write | ServerRequest::Life, _) => {
                effects.reply(id, SessionStatus::Over);
                None
            }
        }
    }

    #[inline]
    fn propose(&mut self, command: Command) -> Inner {
        let stamp = CommandId { client: self.id.0.into(), sequence: self.proposed };
        self.proposed += 1;
        let request = Request::Propose { stamp, command };
        Inner::Log(Input::Request { id: RequestId(self.proposed), request })
    }

    /// Carries out the effects of the log.
    #[inline]
    fn apply_log_effects(
        &self,
        mut wanted: Effects<Sequencer<Tree>>,
        inputs: &mut VecDeque<Inner>,
        effects: &mut Effects<Self>,
    ) {
        for effect in wanted.drain() {
            match effect {
                Effect::Send { to, message } => {
                    effects.push(Effect::Send { to, message: PeerMessage::Log(message) })
                }
                Effect::Persist(write) => effects.push(Effect::Persist(write)),
                Effect::Barrier => effects.push(Effect::Barrier),
                Effect::Publish(sequencer::Notice::Applied { command, output, .. }) => {
                    effects.publish(Shown::Applied);
                    let event = Event::of(&command, &output, self.log.state()).map(ExpiryRequest::Log);
                    let input = |request| Inner::Clock(Input::Request { id: RequestId(0), request });
                    inputs.extend(event.map(input));
                }
                // These effects need no handling: the scope has no snapshots or evictions, and no client
                // waits for a reply.
                Effect::Publish(_) | Effect::Reply { .. } | Effect::SetTimer(_) | Effect::CancelTimer(_) => {}
            }
        }
    }

    /// Carries out the effects of the clock.
    #[inline]
    fn apply_clock_effects(
        &mut self,
        mut wanted: Effects<Expiry>,
        inputs: &mut VecDeque<Inner>,
        effects: &mut Effects<Self>,
    ) {
        for effect in wanted.drain() {
            match effect {
                Effect::Send { to, message } => {
                    effects.push(Effect::Send { to, message: PeerMessage::Clock(message) })
                }
                Effect::Reply { id, response } => effects.push(Effect::Reply { id, response }),
                Effect::SetTimer(ExpiryTimer) => effects.push(Effect::SetTimer(Timer::Tick)),
                Effect::CancelTimer(ExpiryTimer) => effects.push(Effect::CancelTimer(Timer::Tick)),
                Effect::Publish(notice) => {
                    effects.publish(Shown::Clock(notice));
                    inputs.extend(notice.command(0).map(|command| self.propose(command)));
                }
                Effect::Persist(()) | Effect::Barrier => {}
            }
        }
    }
}

#[doc(hidden)]
pub use crate::renamed::expiry_machine::*;
