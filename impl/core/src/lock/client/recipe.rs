//! The client side of ZooKeeper's lock recipe, as a state machine with one request in flight at a time.
//!
//! The client appends an ephemeral sequential node to a queue. If its node is the first, it holds the lock.
//! Otherwise it watches its predecessor, and lists the queue again when that node is deleted. A release
//! therefore wakes only one client.
//!
//! If the reply to the create is lost, the client does not know whether its node exists. Each attempt therefore
//! names its node with a unique prefix, so that the client can find the node and never creates a second one.
//!
//! # Sharing a lock with other clients
//!
//! A node is named `lock-<rank>-<session>-<attempt>__lock__<number>`. Kazoo orders nodes by the number after
//! `__lock__`, as this client does. Curator's `InterProcessMutex` orders them by the text after `lock-`, which
//! must be chosen before the number is known. So the client puts an earlier number, the *rank*, into the name,
//! and Curator sorts the node directly behind that number. The first rank is empty, which sorts ahead of all.
//!
//! Every later node of Curator therefore waits for this client. But a node of Curator whose number lies between
//! the rank and this client's number would deadlock with it, since each waits for the other. If there is such a
//! node, the client deletes its own, and queues again with the old number as its rank.
//!
//! Sources: ZooKeeper's recipes, *Locks*; Curator's `LockInternals`, and its protection mode (CURATOR-45).

use super::Step;
use crate::lock::{
    error::Error,
    message::{
        Answer, Change, Create, Data, Grant, Lifetime, Operation, Operations, Outcome, Output, Query,
        SessionId, Zxid,
    },
    protocol::{Body, ClientRequest},
    service::ServiceOutput,
    watches::Interest,
};
use serde::{Deserialize, Serialize};

/// The marker that Kazoo's `Lock` expects before the sequence number in a node's name.
const KAZOO: &str = "__lock__";

/// The marker after which Curator's `InterProcessMutex` reads the position of a node.
const CURATOR: &str = "lock-";

/// The beginning of the names of Curator's own nodes.
const CURATOR_PREFIX: &str = "_c_";

/// One client's state for one recipe lock.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Recipe {
    /// The node whose children are the queue.
    folder: String,
    /// The data of the client's node.
    data: Data,
    /// How many times this client has tried to acquire the lock.
    attempts: u32,
    phase: Phase,
}

/// The client's current step in the lock recipe.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Phase {
    /// Neither holding the lock nor waiting for it.
    Idle,
    /// Creating the client's node, whose name starts with this prefix.
    Creating(String),
    /// The reply to the create request was lost, so the client is searching for its node by this name prefix.
    Finding(String),
    /// The client has found its node at this path, and is reading the node's creation zxid.
    Examining(String),
    /// Listing the nodes in the queue, to find the client's position.
    Looking(Own),
    /// Watching the predecessor, `before`.
    Waiting { own: Own, before: String },
    /// Holding the lock.
    Holding(Own),
    /// Deleting the client's node.
    Releasing(Own),
    /// Closing the session, to remove a node that the client cannot find or delete.
    Ending,
    /// Deleting the client's node, which Curator places too early, to create one with this prefix.
    Requeuing { own: Own, prefix: String },
    /// Asking whether the node `before`, whose name is of no known recipe, is ephemeral. Otherwise it is no contender,
    /// but for example the folder of another lock. `others` are the remaining names.
    Inspecting { own: Own, before: String, others: Vec<String> },
}

/// The client's own node in the lock's queue.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Own {
    path: String,
    /// The zxid that created the node, which is the fencing token.
    token: Zxid,
}

impl Recipe {
    pub(super) fn new(folder: String, data: Data) -> Self {
        Recipe { folder, data, attempts: 0, phase: Phase::Idle }
    }

    /// The fencing token, if the client holds the lock.
    pub(super) fn token(&self) -> Option<Zxid> {
        match &self.phase {
            Phase::Holding(own) => Some(own.token),
            _ => None,
        }
    }

    /// The path of the client's node, if the client holds the lock.
    pub(super) fn held_path(&self) -> Option<&str> {
        match &self.phase {
            Phase::Holding(own) => Some(&own.path),
            _ => None,
        }
    }

    /// Whether the client is watching its predecessor.
    pub(super) fn waits(&self) -> bool {
        matches!(self.phase, Phase::Waiting { .. })
    }

    /// Whether the client neither holds the lock nor waits for it.
    pub(super) fn is_idle(&self) -> bool {
        self.phase == Phase::Idle
    }

    /// Joins the queue, if idle.
    pub(super) fn acquire(&mut self, session: SessionId) -> Step {
        if self.phase != Phase::Idle {
            return Step::Nothing;
        }

        self.attempts += 1;
        // The first rank is empty.
        self.phase = Phase::Creating(format!("{CURATOR}-{:x}-{}{KAZOO}", session.0, self.attempts));
        self.request()
    }

    /// Releases the lock, or stops waiting for it. Does nothing while a request to create the client's node
    /// or to list the queue is in flight.
    pub(super) fn release(&mut self) -> Step {
        match &self.phase {
            Phase::Holding(own) | Phase::Waiting { own, .. } => {
                self.phase = Phase::Releasing(own.clone());
                self.request()
            }
            _ => Step::Nothing,
        }
    }

    /// Builds a write that first checks that the client's node exists. While that node exists, no other
    /// client can hold the lock.
    pub(super) fn guard(&self, operations: Operations) -> Option<ClientRequest> {
        let Phase::Holding(own) = &self.phase else { return None };
        let check = Operation::Check { path: own.path.clone(), expected: None };

        let mut guarded = vec![check];
        match operations {
            Operations::One(operation) => guarded.push(operation),
            Operations::Many(operations) => guarded.extend(operations),
        }
        Some(ClientRequest::Write(Operations::Many(guarded)))
    }

    /// Resets the state after the session has ended. The server has then deleted the client's ephemeral node.
    pub(super) fn forget(&mut self) {
        self.phase = Phase::Idle;
    }

    /// Continues after a reconnection. Replies that were in flight are lost.
    pub(super) fn resume(&mut self, seen: Zxid) -> Step {
        match &self.phase {
            // The create may have taken effect, so search for the node before creating another.
            Phase::Creating(prefix) => self.phase = Phase::Finding(prefix.clone()),
            // The listing is outdated by now.
            Phase::Inspecting { own, .. } => self.phase = Phase::Looking(own.clone()),
            // Check that the client's node still exists, because another client may have deleted it.
            Phase::Holding(own) => {
                return Step::Call(ClientRequest::Read {
                    query: Query::Exists(own.path.clone()),
                    watch: false,
                });
            }
            // Restore the watch on the predecessor. It fires at once if that node has changed since `seen`.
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

    /// The request to send in the current phase.
    fn request(&self) -> Step {
        let read = |query, watch| Step::Call(ClientRequest::Read { query, watch });

        match &self.phase {
            Phase::Idle | Phase::Holding(_) => Step::Nothing,
            Phase::Creating(prefix) => {
                let create = Create {
                    path: self.child_path(prefix),
                    data: self.data.clone(),
                    acl: Grant::open(),
                    lifetime: Lifetime::Ephemeral,
                    sequential: true,
                };
                Step::Call(ClientRequest::Write(Operations::One(Operation::Create(create))))
            }
            Phase::Finding(_) | Phase::Looking(_) => read(Query::Children(self.folder.clone()), false),
            Phase::Examining(path) | Phase::Inspecting { before: path, .. } => {
                read(Query::Exists(path.clone()), false)
            }
            // Only this read sets a watch: on the predecessor.
            Phase::Waiting { before, .. } => read(Query::Data(before.clone()), true),
            Phase::Releasing(own) | Phase::Requeuing { own, .. } => {
                let delete = Operation::Delete { path: own.path.clone(), expected: None };
                Step::Call(ClientRequest::Write(Operations::One(delete)))
            }
            Phase::Ending => Step::Call(ClientRequest::Close),
        }
    }

    /// Handles the reply to the last request.
    pub(super) fn on_reply(&mut self, body: Body) -> Step {
        // The client ends up idle unless an arm enters another phase.
        match std::mem::replace(&mut self.phase, Phase::Idle) {
            // This is the reply to a request that closed the session. It needs no action.
            Phase::Idle => Step::Nothing,
            Phase::Creating(_) => self.on_created(body),
            Phase::Finding(prefix) => self.on_searched(prefix, body),
            Phase::Examining(path) => self.on_examined(path, body),
            Phase::Looking(own) => match body {
                Body::Answer(Answer::Children(names, _)) => self.enter(self.phase_for_queue(own, &names)),
                _ => self.abandon(own),
            },
            Phase::Waiting { own, before } => self.on_watch_set(own, before, &body),
            Phase::Holding(own) => match body {
                Body::Answer(Answer::Exists(_)) => self.enter(Phase::Holding(own)),
                _ => Step::Gone,
            },
            Phase::Inspecting { own, before, others } => match body {
                Body::Answer(Answer::Exists(stat)) if stat.owner.is_none() => {
                    self.enter(self.phase_for_queue(own, &others))
                }
                _ => self.enter(Phase::Waiting { own, before }),
            },
            Phase::Releasing(_) if is_deleted(&body) => Step::Free,
            Phase::Requeuing { prefix, .. } if is_deleted(&body) => self.enter(Phase::Creating(prefix)),
            Phase::Releasing(_) | Phase::Requeuing { .. } => self.end_session(),
            Phase::Ending => {
                self.phase = Phase::Ending;
                Step::Nothing
            }
        }
    }

    /// Handles the reply to the create: takes the node's creation zxid as the fencing token, and lists the queue.
    fn on_created(&mut self, body: Body) -> Step {
        let Body::Said(ServiceOutput::Tree(Output::One(Outcome::Created { path, stat }))) = body else {
            // The queue's parent node is missing, or a server limit is reached.
            return Step::Failed;
        };

        let own = Own { path, token: stat.created };
        self.enter(Phase::Looking(own))
    }

    /// Handles the listing that shows whether a create with a lost reply took effect.
    fn on_searched(&mut self, prefix: String, body: Body) -> Step {
        let Body::Answer(Answer::Children(names, _)) = body else { return self.end_session() };

        match names.iter().find(|name| name.starts_with(&prefix)) {
            Some(name) => self.enter(Phase::Examining(self.child_path(name))),
            None => self.enter(Phase::Creating(prefix)),
        }
    }

    /// Handles the metadata of the node that the search has found, which has its fencing token.
    fn on_examined(&mut self, path: String, body: Body) -> Step {
        match body {
            Body::Answer(Answer::Exists(stat)) => {
                self.enter(Phase::Looking(Own { path, token: stat.created }))
            }
            Body::Answer(Answer::Refused(Error::NoNode)) => Step::Gone,
            _ => Step::Failed,
        }
    }

    /// Handles the reply to the request that watches the predecessor.
    fn on_watch_set(&mut self, own: Own, predecessor: String, body: &Body) -> Step {
        match body {
            // The predecessor was deleted before the watch could be set.
            Body::Answer(Answer::Refused(Error::NoNode)) => self.enter(Phase::Looking(own)),
            Body::Answer(Answer::Refused(_)) => self.abandon(own),
            _ => {
                self.phase = Phase::Waiting { own, before: predecessor };
                Step::Nothing
            }
        }
    }

    /// Enters the phase that follows a reply, and returns its first step.
    fn enter(&mut self, phase: Phase) -> Step {
        self.phase = phase;
        match &self.phase {
            Phase::Holding(own) => Step::Holds(own.token),
            // Another client has deleted this client's node.
            Phase::Idle => Step::Gone,
            _ => self.request(),
        }
    }

    /// Leaves the queue by closing the session, because the client cannot find or delete its node.
    fn end_session(&mut self) -> Step {
        self.phase = Phase::Ending;
        Step::Abandon(ClientRequest::Close)
    }

    /// Leaves the queue by deleting the client's node, because the client lacks permission to list the queue.
    fn abandon(&mut self, own: Own) -> Step {
        self.phase = Phase::Releasing(own);
        match self.request() {
            Step::Call(request) => Step::Abandon(request),
            step => step,
        }
    }

    /// Handles a watch event.
    pub(super) fn on_change(&mut self, change: &Change) -> Step {
        match &self.phase {
            Phase::Waiting { own, before } if change.path() == before => {
                if matches!(change, Change::Deleted(_)) {
                    self.phase = Phase::Looking(own.clone());
                }
                // The watch has fired. If the predecessor still exists, it must be watched again.
                self.request()
            }
            _ => Step::Nothing,
        }
    }

    /// The full path of the queue's node with this name. The queue's parent node may be the root.
    fn child_path(&self, name: &str) -> String {
        format!("{}/{name}", self.folder.trim_end_matches('/'))
    }

    /// The next phase, given the names of the nodes in the queue. The client holds the lock if its node is
    /// first, and otherwise watches its predecessor.
    fn phase_for_queue(&self, own: Own, names: &[String]) -> Phase {
        let own_name = own.path.rsplit('/').next().unwrap_or_default();
        // Another client has deleted this client's node.
        if !names.iter().any(|name| name == own_name) {
            return Phase::Idle;
        }

        let queued = names.iter().filter(|name| sequence_number(name).is_some());
        let earlier = queued.filter(|name| sequence_number(name) < sequence_number(own_name));
        let Some(predecessor) = earlier.max_by_key(|name| sequence_number(name)) else {
            return Phase::Holding(own);
        };

        match requeue_prefix(own_name, names) {
            Some(prefix) => Phase::Requeuing { own, prefix },
            None if !predecessor.contains(KAZOO) && !predecessor.starts_with(CURATOR_PREFIX) => {
                let others = names.iter().filter(|name| *name != predecessor).cloned().collect();
                Phase::Inspecting { own, before: self.child_path(predecessor), others }
            }
            None => Phase::Waiting { own, before: self.child_path(predecessor) },
        }
    }
}

/// The prefix with which to queue again, if Curator places the node `own_name` ahead of an earlier node of its own.
fn requeue_prefix(own_name: &str, names: &[String]) -> Option<String> {
    // The name is `lock-<rank>-<rest><number>`.
    let own_number = sequence_number(own_name)?;
    let (rank, rest) = own_name.strip_prefix(CURATOR)?.strip_suffix(own_number)?.split_once('-')?;

    for name in names {
        let Some(other) = sequence_number(name) else { continue };

        // In Curator's own names, only the number follows the marker.
        let is_curators = name.rsplit_once(CURATOR).is_some_and(|(_, suffix)| suffix == other);
        // Curator's node precedes ours by number, but Curator sorts ours ahead of it: each would wait for the other.
        if is_curators && rank < other && other < own_number {
            return Some(format!("{CURATOR}{own_number}-{rest}"));
        }
    }
    None
}

/// Whether the reply to a delete shows that the node is gone, regardless of who deleted it.
fn is_deleted(body: &Body) -> bool {
    let Body::Said(ServiceOutput::Tree(output)) = body else { return false };
    matches!(
        output,
        Output::One(Outcome::Deleted)
            | Output::Refused(Error::NoNode | Error::SessionExpired | Error::SessionMoved)
    )
}

/// The ten-digit sequence number at the end of a node's name. It has a fixed width, so text order is numeric
/// order. `None` for a name without one: such a node is not part of the queue.
fn sequence_number(name: &str) -> Option<&str> {
    let start = name.len().checked_sub(10)?;
    let digits = name.get(start..)?;
    digits.bytes().all(|byte| byte.is_ascii_digit()).then_some(digits)
}
