//! The history of one lock: what the log says of its queue, and what each client was told.
//!
//! It is all that the model of the recipe speaks of. Only scopes that refine that model keep it.

use super::clients::{FOLDER, OWNER};
use quorate_core::lock::{
    Answer, Change, Command, Entry, Operation, Operations, Outcome, Output, Service, ServiceOutput,
    SessionId, Zxid,
    frontend::{Body, ConnectResponse, Event, FrontendMessage, Reply},
};
use quorate_flat::Map;
use quorate_machine::{NodeId, Replicated};
use serde::Serialize;

/// An entry of the log that changes the queue.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub enum Update {
    /// The client has a node in the queue.
    Joined(NodeId),
    /// The client has deleted its node, which this entry had created.
    Left(NodeId, Zxid),
    /// The client's session has ended.
    Ended(NodeId),
}

/// The last thing that a client was told.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub enum Status {
    /// Nothing of the lock.
    #[default]
    Nothing,
    /// It has this node.
    Joined(Zxid),
    /// The node before its own is gone.
    Gone(Zxid),
    /// It waits.
    Waits {
        /// Its node.
        own: Zxid,
        /// The node before it.
        before: Zxid,
    },
    /// Its node is the first.
    Holds(Zxid),
    /// It has given the lock back.
    Left,
    /// Its session is over.
    Over,
}

/// The meaning of an observation for the lock.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Step {
    /// An entry of the log.
    Update(Update),
    /// A client is told this.
    Status(NodeId, Status),
}

/// The history.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct Story {
    sessions: Map<SessionId, NodeId>,
    /// The entries, each with its place.
    pub updates: Vec<(Zxid, Update)>,
    /// The last thing that each client was told, and how many entries it had seen when it last looked at the queue.
    pub clients: Map<NodeId, (Status, usize)>,
    /// The greatest token of a client that was told that it is the first.
    pub granted: Option<Zxid>,
}

impl Story {
    /// The last thing that a client was told.
    pub fn status(&self, client: NodeId) -> Status {
        self.clients.get(&client).copied().unwrap_or_default().0
    }

    /// The meaning of the next entry, if it changes the queue. `service` is the state before it.
    pub fn written(&self, service: &Service, index: u64, entry: &Entry) -> Option<Step> {
        let Entry::Tree(command) = entry else { return None };
        let said = service.clone().apply(index, entry);
        let client = |session| self.sessions.get(session).copied();
        let update = match (command, said) {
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

    /// The meaning of a message to a client. `service` is the state of the server that sends it.
    pub fn sent<M>(&self, service: &Service, to: NodeId, line: &FrontendMessage<M>) -> Option<Step> {
        let own = match self.status(to) {
            Status::Joined(own) | Status::Gone(own) | Status::Waits { own, .. } => Some(own),
            Status::Nothing | Status::Holds(_) | Status::Left | Status::Over => None,
        };
        let before = || {
            let queue = service.tree.children(FOLDER).map(|(_, node)| node.stat().created);
            queue.filter(|other| Some(*other) < own).max()
        };
        let status = match (line, self.status(to)) {
            // A client that has given the lock back may hear later that its session is over.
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

    /// The sessions are named after the entries that open them, so a client is known by its welcome.
    pub(super) fn meet<M>(&mut self, to: NodeId, line: &FrontendMessage<M>) {
        if let FrontendMessage::Welcome(_, ConnectResponse::Open { session, .. }) = line {
            self.sessions.insert(*session, to);
        }
    }

    /// Goes on by a step. `zxid` is that of the entry, if it is one.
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
