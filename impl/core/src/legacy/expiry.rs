//! Session expiry: the leader tracks heartbeats and decides when a session has timed out.
//!
//! **Superseded** by [`node`](crate::node).
//!
//! A session ends through the log, so that all servers agree on it. Only the leader decides *when*: it proposes
//! [`Command::Expire`] once it has had no heartbeat for the whole timeout.
//!
//! * Time is counted in ticks. A heartbeat arrives somewhere between two ticks, so the leader waits one extra
//!   tick: never less than the timeout, and at most one tick longer.
//! * A new leader restarts the timeout of every session, because it has not seen its predecessor's heartbeats.
//! * Once its expiry is proposed, a session is *closing*. The leader rejects its heartbeats, so that no
//!   client is told that a session is alive when it is about to end. If the log contains a write of the
//!   session that the leader had not seen, the proposal has no effect and the timeout restarts.
//! * Followers forward their clients' heartbeats to the leader. A follower that gets no acknowledgement for a
//!   third of the session timeout drops the client's connection, so that the client can find another server
//!   in time.
//!
//! Sources: `SessionTrackerImpl` and `LearnerSessionTracker` of ZooKeeper 3.8; etcd#9888 (leases that never
//! expire, or all at once, after a change of leader).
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
//! assert!(!effects.drain().any(is_proposed), "two ticks may span less than the timeout");
//! expiry.handle(Input::Timer(ExpiryTimer), &mut effects);
//! assert!(effects.drain().any(is_proposed));
//! ```

use crate::lock::{Command, Entry, Output, ServiceOutput, SessionId, Tree};
use quorate_machine::{Effects, Input, Machine, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The settings of [`Expiry`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct ExpiryConfig {
    /// The time between two ticks, in milliseconds.
    pub tick_ms: u32,
}

/// The only timer of [`Expiry`]. It fires once per tick.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct ExpiryTimer;

/// An event that affects session expiry. All but [`Event::Alone`] come from applied log entries.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Event {
    /// A session was opened.
    Opened {
        /// The session.
        session: SessionId,
        /// The session timeout in milliseconds.
        timeout_ms: u32,
    },
    /// A log entry from the session's client was applied, which counts as a heartbeat.
    Wrote {
        /// The session.
        session: SessionId,
        /// The number of log entries that the session has sent ([`crate::lock::Session::touches`]).
        touches: u64,
    },
    /// The session has ended.
    Ended {
        /// The session.
        session: SessionId,
    },
    /// The server has lost contact with a quorum and knows no leader. It will disconnect its clients before
    /// their sessions expire, so that they can find another server.
    Alone,
    /// A leader starts its term.
    Led {
        /// The leader term.
        reign: u64,
        /// The leader.
        leader: NodeId,
    },
}

impl Entry {
    /// The event that this entry causes for the session timers, if any. Like [`Event::of`], but for all kinds of entry.
    pub fn event(&self, output: &ServiceOutput, tree: &Tree) -> Option<Event> {
        match (self, output) {
            (Entry::Tree(command), ServiceOutput::Tree(output)) => Event::of(command, output, tree),
            (Entry::Lock { caller, .. } | Entry::Guarded { caller, .. }, _) => {
                Event::wrote(caller.session, tree)
            }
            _ => None,
        }
    }
}

impl Event {
    /// The event that an applied command causes, if any. `tree` is the state after the command.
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

    /// The event for an applied log entry from this session. A refused entry does not increment `touches`, so
    /// its event has no effect.
    fn wrote(session: SessionId, tree: &Tree) -> Option<Event> {
        tree.session(session).map(|open| Event::Wrote { session, touches: open.touches })
    }
}

/// A request to [`Expiry`] from the server that hosts it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ExpiryRequest {
    /// A heartbeat from a client of this server. The response is a [`SessionStatus`].
    Life(SessionId),
    /// The server has applied a log entry. There is no response.
    Log(Event),
}

/// The response to a heartbeat.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum SessionStatus {
    /// The session is alive, as far as this server knows.
    Lives,
    /// The session has ended, or is about to.
    Over,
}

/// A message between servers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ExpiryMessage {
    /// To the leader: a forwarded client heartbeat.
    Life {
        /// The session.
        session: SessionId,
        /// The leader term that the sender believes to be current.
        reign: u64,
    },
    /// From the leader: acknowledges a forwarded heartbeat.
    Counted {
        /// The session.
        session: SessionId,
        /// The sender's leader term.
        reign: u64,
    },
}

/// An output of [`Expiry`] for the server that hosts it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Notice {
    /// Asks the server to propose this session's expiry ([`Notice::command`]). The server must retry until
    /// the command is applied or the leader changes.
    Expire {
        /// The session.
        session: SessionId,
        /// The leader term.
        reign: u64,
        /// The number of the session's log entries that the leader has seen.
        touches: u64,
    },
    /// Asks the server to close this session's connection, because its heartbeats are not reaching the leader.
    Drop(SessionId),
    /// A heartbeat has reached the leader, which restarted this session's timeout.
    Counted(SessionId),
}

impl Notice {
    /// The command that this notice asks the server to propose, if any. `at_ms` is the time in milliseconds since 1970.
    pub fn command(&self, at_ms: u64) -> Option<Command> {
        match *self {
            Notice::Expire { session, reign, touches } => {
                Some(Command::Expire { session, reign, touches, at_ms })
            }
            Notice::Drop(_) | Notice::Counted(_) => None,
        }
    }
}

/// One server's timeout state for one session.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Watched {
    /// The session timeout in ticks, rounded up.
    timeout: u32,
    /// On the leader: ticks since the last heartbeat or write.
    silent: u32,
    /// The number of log entries that the session has sent.
    touches: u64,
    /// Whether the leader has proposed the session's expiry.
    closing: bool,
    /// On a follower: ticks since the oldest heartbeat that the leader has not acknowledged.
    unheard: Option<u32>,
}

/// The session timers of one server. Nothing is persisted: a restarted server learns the sessions from its log.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Expiry {
    config: ExpiryConfig,
    id: NodeId,
    reign: u64,
    leader: Option<NodeId>,
    sessions: BTreeMap<SessionId, Watched>,
}

impl Expiry {
    /// Whether this server believes that it is the leader.
    pub fn leads(&self) -> bool {
        self.leader == Some(self.id)
    }

    /// Whether this server has proposed the session's expiry. If so, it refuses the session's requests.
    pub fn is_closing(&self, session: SessionId) -> bool {
        self.sessions.get(&session).is_some_and(|watched| watched.closing)
    }

    /// The events that bring this server's session timers up to date with the sessions and the leader in `tree`.
    ///
    /// Pass each one as [`ExpiryRequest::Log`] after the server starts, installs a snapshot, or regains a
    /// quorum after [`Event::Alone`]. In those cases the entries that produced `tree` are not announced one
    /// by one.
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
            // An expiry that was proposed before this write has no effect, so the session is no longer closing.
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
                // If the term is unchanged, an expiry proposed earlier may still take effect, so keep `closing`.
                let is_same = reign == self.reign;
                (self.reign, self.leader) = (reign, Some(leader));
                for watched in self.sessions.values_mut() {
                    *watched =
                        Watched { silent: 0, closing: watched.closing && is_same, unheard: None, ..*watched };
                }
            }
        }
    }

    /// Handles a client's heartbeat. The leader restarts the session's timeout; a follower forwards the heartbeat.
    fn heartbeat(&mut self, session: SessionId, effects: &mut Effects<Self>) -> SessionStatus {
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

    fn on_message(&mut self, from: NodeId, message: ExpiryMessage, effects: &mut Effects<Self>) {
        match message {
            ExpiryMessage::Life { session, reign } if self.leads() && reign == self.reign => {
                // If the session's expiry is already proposed, send no acknowledgement. The follower then
                // disconnects the client.
                if self.heartbeat(session, effects) == SessionStatus::Lives {
                    effects.send(from, ExpiryMessage::Counted { session, reign });
                }
            }
            ExpiryMessage::Counted { session, reign } if reign == self.reign => {
                if let Some(watched) = self.sessions.get_mut(&session) {
                    watched.unheard = None;
                }
            }
            // Ignore the message: it is from another term, or it is for the leader and this server does not lead.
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
            Input::Message { from, message } => self.on_message(from, message, effects),
            Input::Request { request: ExpiryRequest::Log(event), .. } => self.learn(event),
            Input::Request { id, request: ExpiryRequest::Life(session) } => {
                let status = self.heartbeat(session, effects);
                effects.reply(id, status);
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
                "{session:?} was silent for {silent} ticks (timeout {timeout}), but no expiry was proposed"
            );
        }
    }
}
