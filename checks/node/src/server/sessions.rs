//! What one input did to a node's sessions and commands, found by comparing the node before and after it.

use quorate_core::lock::{SessionId, Zxid};
use quorate_core::node::inspect::{self, CommandId, Leadership};
use quorate_core::node::{Message, Node, Notice, Timer};
use quorate_core::paxos;
use quorate_machine::{Effect, Input, NodeId};
use serde::{Deserialize, Serialize};

/// An event of the node's sessions or commands.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Event {
    /// The node has started with the state at this zxid, and ticks with this period in milliseconds.
    Started(Zxid, u32),
    /// The node has executed the log up to this zxid.
    Applied(Zxid),
    /// The node has reached this zxid by a snapshot.
    Installed(Zxid),
    /// The node waits for a new command.
    Asked(CommandId),
    /// The node has the result of its command.
    Settled(CommandId),
    /// A snapshot has skipped the node's command.
    Skipped(CommandId),
    /// The node has taken up a leader's duties, with the state at this zxid.
    TookOver(Zxid),
    /// The node has given them up.
    SteppedDown,
    /// The leader's clock has ticked.
    Ticked {
        /// The sessions whose expiry it has proposed.
        expiring: Vec<SessionId>,
        /// Whether it could have proposed another.
        has_room: bool,
    },
    /// The leader has counted a heartbeat that reports a session.
    Heard {
        /// The sender.
        from: NodeId,
        /// The session.
        session: SessionId,
        /// Whether the session has a deadline afterwards.
        is_timed: bool,
    },
    /// A request has arrived on the connection that owns this session.
    Used(SessionId),
    /// The node sends a heartbeat.
    Reported {
        /// The sessions in it.
        sessions: Vec<SessionId>,
        /// The sessions that have a connection to the node.
        connected: Vec<SessionId>,
    },
    /// The leader has answered that a silent session has this many milliseconds left.
    Queried(SessionId, u32),
}

/// The part of an input that matters to sessions.
enum Cause {
    Start,
    Tick,
    Request(SessionId),
    Heartbeat(NodeId, Vec<SessionId>),
    Other,
}

impl Cause {
    fn of(node: &Node, input: &Input<Node>) -> Cause {
        match input {
            Input::Start => Cause::Start,
            Input::Timer(Timer::Tick) => Cause::Tick,
            Input::Message { message: Message::Call { on, .. }, .. } => {
                let owner = node.sessions().find(|(connection, _)| connection == on);
                owner.map_or(Cause::Other, |(_, session)| Cause::Request(session))
            }
            Input::Message { from, message } => match inspect::reported(message) {
                Some(sessions) => Cause::Heartbeat(*from, sessions.to_vec()),
                None => Cause::Other,
            },
            Input::Timer(_) | Input::Request { .. } => Cause::Other,
        }
    }
}

/// A node as it was before an input.
pub(crate) struct Before {
    cause: Cause,
    zxid: Zxid,
    pending: Vec<CommandId>,
    leadership: Option<Leadership>,
}

impl Before {
    pub(crate) fn new(node: &Node, input: &Input<Node>) -> Before {
        Before {
            cause: Cause::of(node, input),
            zxid: node.zxid(),
            pending: inspect::pending(node),
            leadership: inspect::leadership(node),
        }
    }

    /// The events of the input, given the node after it and its effects.
    pub(crate) fn events(&self, node: &Node, effects: &[Effect<Node>]) -> Vec<Event> {
        let mut events = Vec::new();
        self.add_progress(node, effects, &mut events);
        self.add_leadership(node, effects, &mut events);

        if let Cause::Request(session) = self.cause {
            events.push(Event::Used(session));
        }
        for effect in effects {
            if let Effect::Send { message, .. } = effect
                && let Some(sessions) = inspect::reported(message)
            {
                let connected = node.sessions().map(|(_, session)| session).collect();
                events.push(Event::Reported { sessions: sessions.to_vec(), connected });
            }
        }
        events
    }

    fn add_progress(&self, node: &Node, effects: &[Effect<Node>], events: &mut Vec<Event>) {
        let has_installed = effects
            .iter()
            .any(|effect| matches!(effect, Effect::Publish(Notice::Log(paxos::Notice::Installed { .. }))));

        if let Cause::Start = self.cause {
            events.push(Event::Started(node.zxid(), inspect::tick_ms(node)));
        } else if has_installed {
            events.push(Event::Installed(node.zxid()));
        } else if node.zxid() != self.zxid {
            events.push(Event::Applied(node.zxid()));
        }

        let pending = inspect::pending(node);
        for command in self.pending.iter().filter(|command| !pending.contains(command)) {
            events.push(if has_installed { Event::Skipped(*command) } else { Event::Settled(*command) });
        }
        events
            .extend(pending.into_iter().filter(|command| !self.pending.contains(command)).map(Event::Asked));
    }

    fn add_leadership(&self, node: &Node, effects: &[Effect<Node>], events: &mut Vec<Event>) {
        match (&self.leadership, inspect::leadership(node)) {
            (Some(old), Some(new)) if old.term == new.term => {
                if new.heartbeats > old.heartbeats {
                    let answers = inspect::remaining(node, effects);
                    events.extend(answers.iter().map(|(session, ms)| Event::Queried(*session, *ms)));
                }
                self.add_timing(node, old, &new, events);
            }
            (old, new) => {
                if old.is_some() {
                    events.push(Event::SteppedDown);
                }
                if new.is_some() {
                    events.push(Event::TookOver(node.zxid()));
                }
            }
        }
    }

    fn add_timing(&self, node: &Node, old: &Leadership, new: &Leadership, events: &mut Vec<Event>) {
        match &self.cause {
            Cause::Tick => {
                let expiring: Vec<_> =
                    old.timed.iter().copied().filter(|id| !new.timed.contains(id)).collect();
                let has_room = inspect::has_room(node, expiring.len());
                events.push(Event::Ticked { expiring, has_room });
            }
            Cause::Heartbeat(from, sessions) if new.heartbeats > old.heartbeats => {
                for &session in sessions {
                    events.push(Event::Heard {
                        from: *from,
                        session,
                        is_timed: new.timed.contains(&session),
                    });
                }
            }
            _ => {}
        }
    }
}
