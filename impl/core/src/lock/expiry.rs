//! The leader's clock of sessions: who is heard, who is not, and when a session ends.
//!
//! A session ends through the log, so that all servers agree on it. One server decides *when*: the leader proposes the end of a
//! session ([`Command::Expire`]) once it has heard nothing for the whole timeout.
//!
//! * Time is counted in ticks. A sign of life falls somewhere between two ticks, so the leader waits for one tick more than the
//!   timeout has: never less than the timeout, and at most one tick longer.
//! * A new leader begins to count anew for every session. It has not heard what its predecessor heard.
//! * From the proposal on the session is *closing*: the leader takes no sign of life for it, so nobody is told that a session
//!   lives which is about to end. If the log shows a write of the session that the leader did not know, the proposal has no
//!   effect, and the leader counts anew.
//! * Other servers hand the signs of life of their clients on to the leader. A server that gets no word back for a third of a
//!   session's timeout drops its client's connection, so that the client finds another server in time.
//!
//! Sources: `SessionTrackerImpl` and `LearnerSessionTracker` of ZooKeeper 3.8; etcd#9888 (leases that never expire, or all at
//! once, after a change of leader).
//!
//! ```
//! use quorate_core::lock::{Expiry, ExpiryConfig, Event, Notice, SessionId, ExpiryRequest, ExpiryTimer};
//! use quorate_machine::{Effect, Effects, Input, Machine, NodeId, RequestId};
//!
//! let (me, session) = (NodeId(0), SessionId(1));
//! let mut expiry = Expiry::recover(&ExpiryConfig { tick_ms: 500 }, me, &());
//! let mut effects = Effects::default();
//! for event in [Event::Opened { session, timeout_ms: 1_000 }, Event::Led { reign: 1, leader: me }] {
//!     expiry.handle(Input::Request { id: RequestId(0), request: ExpiryRequest::Log(event) }, &mut effects);
//! }
//! (0..2).for_each(|_| expiry.handle(Input::Timer(ExpiryTimer), &mut effects));
//! let is_proposed = |effect: Effect<Expiry>| matches!(effect, Effect::Publish(Notice::Expire { .. }));
//! assert!(!effects.drain().any(is_proposed), "two ticks may be less than two whole ones");
//! expiry.handle(Input::Timer(ExpiryTimer), &mut effects);
//! assert!(effects.drain().any(is_proposed));
//! ```

use super::{
    message::{Command, Output, SessionId},
    state::Tree,
};
use quorate_machine::{Effects, Input, Machine, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The settings of the clock.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct ExpiryConfig {
    /// The time between two ticks, in milliseconds.
    pub tick_ms: u32,
}

/// The only timer: the next tick.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct ExpiryTimer;

/// News for the clock, nearly always from the log that the server applies.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Event {
    /// A session is open.
    Opened {
        /// The session.
        session: SessionId,
        /// Its timeout in milliseconds.
        timeout_ms: u32,
    },
    /// The session has written.
    Wrote {
        /// The session.
        session: SessionId,
        /// The number of its entries ([`super::Session::touches`]).
        touches: u64,
    },
    /// The session has ended.
    Ended {
        /// The session.
        session: SessionId,
    },
    /// The server hears no quorum: whoever leads, this server does not know it. It then drops its clients in time.
    Alone,
    /// A leader begins its reign.
    Led {
        /// Its number.
        reign: u64,
        /// The leader.
        leader: NodeId,
    },
}

impl Event {
    /// The meaning of a command for the clock, if it has one. `tree` is the state after it.
    pub fn of(command: &Command, output: &Output, tree: &Tree) -> Option<Event> {
        match (command, output) {
            (Command::Open { timeout_ms, .. }, Output::Opened(session)) => {
                Some(Event::Opened { session: *session, timeout_ms: *timeout_ms })
            }
            (Command::Write { caller, .. }, _) => Event::wrote(caller.session, tree),
            (Command::Attach { session, .. }, _) => Event::wrote(*session, tree),
            (Command::Close { session } | Command::Expire { session, .. }, Output::Done) => {
                Some(Event::Ended { session: *session })
            }
            (Command::Lead { reign, leader }, Output::Done) => {
                Some(Event::Led { reign: *reign, leader: *leader })
            }
            _ => None,
        }
    }

    /// An entry of this session was applied. If it was not admitted, the number has not grown, and the clock ignores it.
    pub(super) fn wrote(session: SessionId, tree: &Tree) -> Option<Event> {
        tree.session(session).map(|open| Event::Wrote { session, touches: open.touches })
    }
}

/// An input from the server around the clock.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ExpiryRequest {
    /// A client of this server has shown that it lives. It is answered.
    Life(SessionId),
    /// The server has applied an entry of the log. Nothing is answered.
    Log(Event),
}

/// The answer to a sign of life.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum SessionStatus {
    /// The session lives, as far as this server knows.
    Lives,
    /// The session has ended, or is about to.
    Over,
}

/// A message between servers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ExpiryMessage {
    /// To the leader: a client has shown that it lives.
    Life {
        /// The session.
        session: SessionId,
        /// The reign in which the sender believes.
        reign: u64,
    },
    /// From the leader: it has counted this sign of life.
    Counted {
        /// The session.
        session: SessionId,
        /// Its reign.
        reign: u64,
    },
}

/// A task for the server around the clock.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Notice {
    /// Propose the end of this session, by [`Notice::command`], until the log has it or another leader reigns.
    Expire {
        /// The session.
        session: SessionId,
        /// The reign.
        reign: u64,
        /// The number of the session's entries that the leader knows.
        touches: u64,
    },
    /// Drop the connection of this client: the leader does not hear of it.
    Drop(SessionId),
    /// A sign of life has reached the leader, who counts anew for this session.
    Counted(SessionId),
}

impl Notice {
    /// The command to propose, if there is one. `at_ms` is the time of day in milliseconds since 1970.
    pub fn command(&self, at_ms: u64) -> Option<Command> {
        match *self {
            Notice::Expire { session, reign, touches } => {
                Some(Command::Expire { session, reign, touches, at_ms })
            }
            Notice::Drop(_) | Notice::Counted(_) => None,
        }
    }
}

/// A session, as one server sees it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Watched {
    /// Its timeout in ticks, rounded up.
    timeout: u32,
    /// On the leader: ticks since it was last heard.
    silent: u32,
    /// The number of its entries in the log.
    touches: u64,
    /// The leader has proposed its end.
    closing: bool,
    /// On another server: ticks since the first sign of life that the leader has not confirmed.
    unheard: Option<u32>,
}

/// The clock of sessions on one server. It has no disk: a server that restarts learns the sessions from its log.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Expiry {
    config: ExpiryConfig,
    id: NodeId,
    reign: u64,
    leader: Option<NodeId>,
    sessions: BTreeMap<SessionId, Watched>,
}

impl Expiry {
    /// Does this server reign, as far as it knows?
    pub fn leads(&self) -> bool {
        self.leader == Some(self.id)
    }

    /// Has this server proposed the end of the session? It then refuses its requests.
    pub fn is_closing(&self, session: SessionId) -> bool {
        self.sessions.get(&session).is_some_and(|watched| watched.closing)
    }

    /// The events of this state that the clock has missed. Give them to it, each as [`ExpiryRequest::Log`], after the server has started, has
    /// installed a snapshot, or hears a quorum again after [`Event::Alone`]: the entries that the state stands for are never
    /// announced.
    pub fn behind(&self, tree: &Tree) -> Vec<Event> {
        let mut events = Vec::new();
        if let Some(leader) = tree.leader().filter(|_| self.leader.is_none() || self.reign != tree.reign()) {
            events.push(Event::Led { reign: tree.reign(), leader });
        }
        for (session, open) in tree.sessions() {
            let known = self.sessions.get(&session).map(|watched| watched.touches);
            if known.is_none() {
                events.push(Event::Opened { session, timeout_ms: open.timeout_ms });
            }
            if known.unwrap_or(0) < open.touches {
                events.push(Event::Wrote { session, touches: open.touches });
            }
        }
        let gone = self.sessions.keys().filter(|session| tree.session(**session).is_none());
        events.extend(gone.map(|session| Event::Ended { session: *session }));
        events
    }

    fn learn(&mut self, event: Event) {
        match event {
            Event::Opened { session, timeout_ms } => {
                let timeout = timeout_ms.div_ceil(self.config.tick_ms.max(1));
                let watched = Watched { timeout, silent: 0, touches: 0, closing: false, unheard: None };
                self.sessions.insert(session, watched);
            }
            // A proposal that did not know of this write has no effect.
            Event::Wrote { session, touches } => {
                let watched = self.sessions.get_mut(&session);
                if let Some(watched) = watched.filter(|watched| watched.touches < touches) {
                    *watched = Watched { silent: 0, touches, closing: false, ..*watched };
                }
            }
            Event::Ended { session } => {
                self.sessions.remove(&session);
            }
            Event::Alone => self.leader = None,
            Event::Led { reign, leader } => {
                // In the same reign, a proposal to end a session may still take effect.
                let is_same = reign == self.reign;
                (self.reign, self.leader) = (reign, Some(leader));
                for watched in self.sessions.values_mut() {
                    *watched =
                        Watched { silent: 0, closing: watched.closing && is_same, unheard: None, ..*watched };
                }
            }
        }
    }

    /// A client of this server lives.
    fn life(&mut self, session: SessionId, effects: &mut Effects<Self>) -> SessionStatus {
        let (leads, leader, reign) = (self.leads(), self.leader, self.reign);
        let Some(watched) = self.sessions.get_mut(&session).filter(|watched| !watched.closing) else {
            return SessionStatus::Over;
        };
        if leads {
            watched.silent = 0;
            effects.publish(Notice::Counted(session));
        } else {
            watched.unheard.get_or_insert(0);
            if let Some(leader) = leader {
                effects.send(leader, ExpiryMessage::Life { session, reign });
            }
        }
        SessionStatus::Lives
    }

    fn hear(&mut self, from: NodeId, word: ExpiryMessage, effects: &mut Effects<Self>) {
        match word {
            ExpiryMessage::Life { session, reign } if self.leads() && reign == self.reign => {
                // The sender hears nothing of a session that is about to end, and drops the connection in time.
                if self.life(session, effects) == SessionStatus::Lives {
                    effects.send(from, ExpiryMessage::Counted { session, reign });
                }
            }
            ExpiryMessage::Counted { session, reign } if reign == self.reign => {
                if let Some(watched) = self.sessions.get_mut(&session) {
                    watched.unheard = None;
                }
            }
            // Of another reign.
            ExpiryMessage::Life { .. } | ExpiryMessage::Counted { .. } => {}
        }
    }

    fn tick(&mut self, effects: &mut Effects<Self>) {
        let (leads, reign) = (self.leads(), self.reign);
        for (session, watched) in &mut self.sessions {
            if leads {
                watched.silent = watched.silent.saturating_add(1);
                if watched.silent > watched.timeout && !watched.closing {
                    watched.closing = true;
                    effects.publish(Notice::Expire { session: *session, reign, touches: watched.touches });
                }
            } else if let Some(ticks) = &mut watched.unheard {
                *ticks += 1;
                if *ticks > watched.timeout.div_ceil(3) {
                    watched.unheard = None;
                    effects.publish(Notice::Drop(*session));
                }
            }
        }
        effects.set_timer(ExpiryTimer);
    }
}

impl Machine for Expiry {
    type Config = ExpiryConfig;
    type Message = ExpiryMessage;
    type Write = ();
    type Durable = ();
    type Request = ExpiryRequest;
    type Response = SessionStatus;
    type Notice = Notice;
    type TimerKind = ExpiryTimer;

    fn recover(config: &ExpiryConfig, id: NodeId, (): &()) -> Self {
        Expiry { config: *config, id, reign: 0, leader: None, sessions: BTreeMap::new() }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => effects.set_timer(ExpiryTimer),
            Input::Timer(ExpiryTimer) => self.tick(effects),
            Input::Message { from, message } => self.hear(from, message, effects),
            Input::Request { request: ExpiryRequest::Log(event), .. } => self.learn(event),
            Input::Request { id, request: ExpiryRequest::Life(session) } => {
                let standing = self.life(session, effects);
                effects.reply(id, standing);
            }
        }
    }

    fn persist((): &mut (), (): &()) {}

    fn check_invariants(&self) {
        for (session, watched) in &self.sessions {
            let Watched { silent, timeout, closing, .. } = watched;
            let is_late = self.leads() && silent > timeout && !closing;
            assert!(
                !is_late,
                "{session:?} was silent for {silent} ticks of {timeout}, and nothing is proposed"
            );
        }
    }
}
