//! The history of one lock: the log entries that change its queue, and what each client has learned.
//!
//! This is the whole state of the recipe's model. Only scopes that refine that model keep it.

use super::clients::{FOLDER, OWNER};
use quorate_core::lock::{
    Answer, Change, Command, Entry, Operation, Operations, Outcome, Output, Service, ServiceOutput,
    SessionId, Zxid,
    frontend::{Body, ConnectResponse, Event, FrontendMessage, Reply},
};
use quorate_flat::Map;
use quorate_machine::{NodeId, Replicated};
use serde::Serialize;

/// A log entry that changes the lock's queue.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub enum Update {
    /// The client has created its node in the queue.
    Joined(NodeId),
    /// The client has deleted its node, which was created at this zxid.
    Left(NodeId, Zxid),
    /// The client's session has ended.
    Ended(NodeId),
}

/// What a client last learned about the lock.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub enum Status {
    /// Nothing yet.
    #[default]
    Nothing,
    /// The client has created this node.
    Joined(Zxid),
    /// The client was notified that its predecessor's node is deleted. The field is the client's own node.
    Gone(Zxid),
    /// The client watches its predecessor.
    Waits {
        /// The client's node.
        own: Zxid,
        /// The predecessor of that node.
        before: Zxid,
    },
    /// The client's node is the first, so it holds the lock.
    Holds(Zxid),
    /// The client has released the lock.
    Left,
    /// The client's session has ended.
    Over,
}

/// The effect of one observation on the lock's history.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Step {
    /// A log entry changes the queue.
    Update(Update),
    /// A client learns this status.
    Status(NodeId, Status),
}

/// The history of the lock's queue and of its clients.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct Story {
    sessions: Map<SessionId, NodeId>,
    /// The changes of the queue, each with its zxid.
    pub updates: Vec<(Zxid, Update)>,
    /// The status of each client, and the number of queue changes that it had seen when it last listed the
    /// queue.
    pub clients: Map<NodeId, (Status, usize)>,
    /// The highest fencing token that any client has been told it holds.
    pub granted: Option<Zxid>,
}

impl Story {
    /// What `client` last learned about the lock.
    #[inline]
    pub fn status(&self, client: NodeId) -> Status {
        self.clients.get(&client).copied().unwrap_or_default().0
    }

    /// The [`Step`] for the next log entry, if the entry changes the queue. `service` is the state before the
    /// entry.
    #[inline]
    pub fn written(&self, service: &Service, index: u64, entry: &Entry) -> Option<Step> {
        let Entry::Tree(command) = entry else { return None };
        let output = service.clone().apply(index, entry);
        let client = |session| self.sessions.get(session).copied();
        let update = match (command, output) {
            (
                Command::Write { caller, operations: Operations::One(operation), .. },
                ServiceOutput::Tree(Output::One(done)),
            ) => {
                if caller.session == OWNER {
                    return None;
                }
                let client = client(&caller.session)?;
                match (operation, done) {
                    (_, Outcome::Created { .. }) => Update::Joined(client),
                    (Operation::Delete { path, .. }, Outcome::Deleted) => {
                        Update::Left(client, service.tree.node(path)?.stat().created)
                    }
                    _ => return None,
                }
            }
            (
                Command::Close { session } | Command::Expire { session, .. },
                ServiceOutput::Tree(Output::Done),
            ) => Update::Ended(client(session)?),
            _ => return None,
        };
        Some(Step::Update(update))
    }

    /// The [`Step`] for a message to a client, if the message changes the client's status. `service` is the
    /// state of the sending server.
    pub fn sent<M>(&self, service: &Service, to: NodeId, message: &FrontendMessage<M>) -> Option<Step> {
        let own = match self.status(to) {
            Status::Joined(own) | Status::Gone(own) | Status::Waits { own, .. } => Some(own),
            Status::Nothing | Status::Holds(_) | Status::Left | Status::Over => None,
        };
        let before = || {
            let queue = service.tree.children(FOLDER).map(|(_, node)| node.stat().created);
            queue.filter(|other| Some(*other) < own).max()
        };
        let status = match (message, self.status(to)) {
            // A client that has released the lock may learn later that its session has ended.
            (FrontendMessage::Welcome(_, ConnectResponse::Over), Status::Left) => return None,
            (FrontendMessage::Welcome(_, ConnectResponse::Over), _) => Status::Over,
            (FrontendMessage::Reply(_, Reply { body: Body::Answer(Answer::Children(..)), .. }), _)
                if before().is_none() =>
            {
                Status::Holds(own?)
            }
            (FrontendMessage::Reply(_, Reply { body: Body::Answer(Answer::Data(..)), .. }), _) => {
                Status::Waits { own: own?, before: before()? }
            }
            (FrontendMessage::Event(_, Event::Changed(Change::Deleted(_))), Status::Waits { own, .. }) => {
                Status::Gone(own)
            }
            _ => return None,
        };
        Some(Step::Status(to, status))
    }

    /// Records which client owns a session. The log assigns session ids without naming the client, so the
    /// owner is taken from the handshake reply.
    pub(super) fn note_session<M>(&mut self, to: NodeId, message: &FrontendMessage<M>) {
        if let FrontendMessage::Welcome(_, ConnectResponse::Open { session, .. }) = message {
            self.sessions.insert(*session, to);
        }
    }

    /// Records `step`. `zxid` is used only if the step is a log entry.
    #[inline]
    pub(super) fn take(&mut self, zxid: Zxid, step: Step) {
        let updates = self.updates.len();
        match step {
            Step::Update(update) => {
                self.updates.push((zxid, update));
                match update {
                    Update::Joined(client) => {
                        self.clients.entry(client).or_default().0 = Status::Joined(zxid)
                    }
                    Update::Left(client, _) => self.clients.entry(client).or_default().0 = Status::Left,
                    Update::Ended(_) => {}
                }
            }
            Step::Status(client, status) => {
                let known = self.clients.entry(client).or_default();
                known.0 = status;
                if matches!(status, Status::Holds(_) | Status::Waits { .. }) {
                    known.1 = updates;
                }
                if let Status::Holds(token) = status {
                    self.granted = self.granted.max(Some(token));
                }
            }
        }
    }
}
