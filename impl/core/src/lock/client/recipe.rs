//! The lock recipe, as one client follows it: one request at a time, and what to do with each answer.
//!
//! The client puts an ephemeral node at the end of a queue. If its node is the first, it holds the lock; otherwise it watches the
//! node before its own, and looks again when that is gone. So a release wakes one client, and not all.
//!
//! An answer that is lost leaves a question: is there a node? The name of a node begins with a word that no other attempt uses,
//! so the client finds its own again and never creates a second one.
//!
//! The names are those of Kazoo, so its clients and these can queue for one lock.
//!
//! Sources: ZooKeeper's recipes, *Locks*; Curator's `LockInternals`, and its protection mode (CURATOR-45).

use super::Step;
use crate::lock::{
    error::Error,
    frontend::{Body, ClientRequest},
    message::{
        Answer, Change, Create, Data, Grant, Lifetime, Operation, Operations, Outcome, Output, Query,
        SessionId, Zxid,
    },
    service::ServiceOutput,
    watches::Interest,
};
use serde::{Deserialize, Serialize};

/// The part of a node's name by which Kazoo's `Lock` finds the number behind it.
const KAZOO: &str = "__lock__";

/// One client at one lock.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Recipe {
    /// The node whose children are the queue.
    folder: String,
    /// The data of its node.
    data: Data,
    /// How often this client has asked for the lock.
    attempts: u32,
    phase: Phase,
}

/// How far it is.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Phase {
    /// It neither has the lock nor wants it.
    Idle,
    /// It creates its node. Its name begins with this word.
    Creating(String),
    /// The answer to that was lost: it looks for a node with this word.
    Finding(String),
    /// It has found its node, and asks for its number.
    Examining(String),
    /// It looks at the queue.
    Looking(Own),
    /// It watches the node before its own.
    Waiting { own: Own, before: String },
    /// It holds the lock.
    Holding(Own),
    /// It deletes its node.
    Releasing(Own),
    /// It may have a node that it cannot find or delete. That goes with its session, which it ends.
    Ending,
}

/// The node of the client.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Own {
    path: String,
    /// The entry that created it: the fencing token.
    token: Zxid,
}

impl Recipe {
    pub(super) fn new(folder: String, data: Data) -> Self {
        Recipe { folder, data, attempts: 0, phase: Phase::Idle }
    }

    /// The token with which it holds the lock.
    pub(super) fn token(&self) -> Option<Zxid> {
        match &self.phase {
            Phase::Holding(own) => Some(own.token),
            _ => None,
        }
    }

    /// Does it watch the node before its own?
    pub(super) fn waits(&self) -> bool {
        matches!(self.phase, Phase::Waiting { .. })
    }

    /// Does it neither have the lock nor want it?
    pub(super) fn is_idle(&self) -> bool {
        self.phase == Phase::Idle
    }

    /// Joins the queue.
    pub(super) fn acquire(&mut self, session: SessionId) -> Step {
        if self.phase != Phase::Idle {
            return Step::Nothing;
        }
        self.attempts += 1;
        self.phase = Phase::Creating(format!("{:x}-{}{KAZOO}", session.0, self.attempts));
        self.request()
    }

    /// Gives the lock back, or stops waiting for it. What is under way must be answered first.
    pub(super) fn release(&mut self) -> Step {
        match &self.phase {
            Phase::Holding(own) | Phase::Waiting { own, .. } => {
                self.phase = Phase::Releasing(own.clone());
                self.request()
            }
            _ => Step::Nothing,
        }
    }

    /// These operations, together with a look whether its node is still there: no other client holds the lock as long as it is.
    pub(super) fn guard(&self, operations: Operations) -> Option<ClientRequest> {
        let Phase::Holding(own) = &self.phase else { return None };
        let check = Operation::Check { path: own.path.clone(), expected: None };
        let operations = match operations {
            Operations::One(operation) => vec![operation],
            Operations::Many(operations) => operations,
        };
        Some(ClientRequest::Write(Operations::Many([check].into_iter().chain(operations).collect())))
    }

    /// The session is gone, and the node with it.
    pub(super) fn forget(&mut self) {
        self.phase = Phase::Idle;
    }

    /// The client is back after its connection broke. Answers that were under way never come.
    pub(super) fn resume(&mut self, seen: Zxid) -> Step {
        match &self.phase {
            Phase::Creating(word) => self.phase = Phase::Finding(word.clone()),
            // Somebody may have deleted its node.
            Phase::Holding(own) => {
                return Step::Call(ClientRequest::Read {
                    query: Query::Exists(own.path.clone()),
                    watch: false,
                });
            }
            Phase::Waiting { before, .. } => {
                return Step::Call(ClientRequest::Rearm {
                    seen,
                    watches: vec![(before.clone(), Interest::Data)],
                });
            }
            _ => {}
        }
        self.request()
    }

    /// The request that belongs to the phase.
    fn request(&self) -> Step {
        let read = |query, watch| Step::Call(ClientRequest::Read { query, watch });
        match &self.phase {
            Phase::Idle | Phase::Holding(_) => Step::Nothing,
            Phase::Creating(word) => {
                let create = Create {
                    path: self.below(word),
                    data: self.data.clone(),
                    acl: Grant::open(),
                    lifetime: Lifetime::Ephemeral,
                    sequential: true,
                };
                Step::Call(ClientRequest::Write(Operations::One(Operation::Create(create))))
            }
            Phase::Finding(_) | Phase::Looking(_) => read(Query::Children(self.folder.clone()), false),
            Phase::Examining(path) => read(Query::Exists(path.clone()), false),
            Phase::Waiting { before, .. } => read(Query::Data(before.clone()), true),
            Phase::Releasing(own) => {
                let delete = Operation::Delete { path: own.path.clone(), expected: None };
                Step::Call(ClientRequest::Write(Operations::One(delete)))
            }
            Phase::Ending => Step::Call(ClientRequest::Close),
        }
    }

    /// The answer to the last request.
    pub(super) fn hear(&mut self, body: Body) -> Step {
        let phase = std::mem::replace(&mut self.phase, Phase::Idle);
        self.phase = match (phase, body) {
            (
                Phase::Creating(_),
                Body::Said(ServiceOutput::Tree(Output::One(Outcome::Created { path, stat }))),
            ) => Phase::Looking(Own { path, token: stat.created }),
            (Phase::Finding(word), Body::Answer(Answer::Children(names, _))) => {
                match names.into_iter().find(|name| name.starts_with(&word)) {
                    Some(name) => Phase::Examining(self.below(&name)),
                    None => Phase::Creating(word),
                }
            }
            (Phase::Examining(path), Body::Answer(Answer::Exists(stat))) => {
                Phase::Looking(Own { path, token: stat.created })
            }
            (Phase::Examining(_), Body::Answer(Answer::Refused(Error::NoNode))) => Phase::Idle,
            (holding @ Phase::Holding(_), Body::Answer(Answer::Exists(_))) => holding,
            (Phase::Holding(_), _) => Phase::Idle,
            (Phase::Looking(own), Body::Answer(Answer::Children(names, _))) => self.look(own, &names),
            // The node before was gone before it could be watched.
            (Phase::Waiting { own, .. }, Body::Answer(Answer::Refused(Error::NoNode))) => Phase::Looking(own),
            (Phase::Waiting { own, .. }, Body::Answer(Answer::Refused(_))) => return self.abandon(own),
            (waiting @ Phase::Waiting { .. }, _) => {
                self.phase = waiting;
                return Step::Nothing;
            }
            (Phase::Releasing(_), Body::Said(said)) if is_deleted(&said) => return Step::Free,
            (Phase::Looking(own), _) => return self.abandon(own),
            // The answer to the end of its session.
            (Phase::Idle, _) => return Step::Nothing,
            (Phase::Finding(_) | Phase::Releasing(_), _) => {
                self.phase = Phase::Ending;
                return Step::Abandon(ClientRequest::Close);
            }
            (Phase::Ending, _) => {
                self.phase = Phase::Ending;
                return Step::Nothing;
            }
            // The lock cannot be had: its folder is missing, or a limit is reached.
            (_, _) => return Step::Failed,
        };
        match &self.phase {
            Phase::Holding(own) => Step::Holds(own.token),
            // Somebody has deleted its node.
            Phase::Idle => Step::Gone,
            _ => self.request(),
        }
    }

    /// It may not read the queue.
    fn abandon(&mut self, own: Own) -> Step {
        self.phase = Phase::Releasing(own);
        match self.request() {
            Step::Call(wish) => Step::Abandon(wish),
            step => step,
        }
    }

    /// A watched node has changed.
    pub(super) fn notice(&mut self, change: &Change) -> Step {
        match &self.phase {
            Phase::Waiting { own, before } if change.path() == before => {
                if matches!(change, Change::Deleted(_)) {
                    self.phase = Phase::Looking(own.clone());
                }
                // The watch is over. If the node is still there, another one is needed.
                self.request()
            }
            _ => Step::Nothing,
        }
    }

    /// The path of a node in the queue. The folder may be the root.
    fn below(&self, name: &str) -> String {
        format!("{}/{name}", self.folder.trim_end_matches('/'))
    }

    /// The first in the queue holds the lock, and each other client watches the one before it.
    fn look(&self, own: Own, names: &[String]) -> Phase {
        let mine = own.path.rsplit('/').next().unwrap_or_default();
        let before = names.iter().filter(|name| number(name).is_some_and(|other| Some(other) < number(mine)));
        let before = before.max_by_key(|name| number(name));
        match before {
            _ if !names.iter().any(|name| name == mine) => Phase::Idle,
            None => Phase::Holding(own),
            Some(name) => Phase::Waiting { own, before: self.below(name) },
        }
    }
}

/// Is the node gone, whoever has deleted it?
fn is_deleted(said: &ServiceOutput) -> bool {
    matches!(
        said,
        ServiceOutput::Tree(
            Output::One(Outcome::Deleted)
                | Output::Refused(Error::NoNode | Error::SessionExpired | Error::SessionMoved)
        )
    )
}

/// The number at the end of a sequential node's name, in ten digits, which sort as numbers do. Other nodes have none, and do not
/// queue.
fn number(name: &str) -> Option<&str> {
    let digits = name.get(name.len().checked_sub(10)?..)?;
    digits.bytes().all(|byte| byte.is_ascii_digit()).then_some(digits)
}
