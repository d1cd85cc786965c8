//! The whole lock service on one log: the tree and the native locks, which share their sessions.

use super::{
    error::Error,
    message::{Acl, Answer, Caller, Change, Command, Operations, Output, ReadRequest, SessionId, Zxid},
    native::{Lock, LockReply, LockRequest, Locks, WaitOutcome},
    snapshot::Chunk,
    state::Tree,
    write::{Moment, Noted},
};
use crate::pages::Page;
use quorate_machine::{Replicated, Weigh};
use serde::{Deserialize, Serialize};

/// The lock service's state machine: the ZooKeeper-style tree of nodes, and the native locks.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Service {
    /// The tree of nodes, which also stores the sessions.
    pub tree: Tree,
    /// The native locks.
    pub locks: Locks,
}

/// One entry of the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Entry {
    /// A command to the tree.
    Tree(Command),
    /// A request to a lock.
    Lock {
        /// The client.
        caller: Caller,
        /// The name of the lock.
        name: String,
        /// The request.
        #[serde(rename = "ask")]
        request: LockRequest,
    },
    /// A write to the tree that takes effect only if the client holds the lock with this token.
    Guarded {
        /// The client.
        caller: Caller,
        /// The name of the lock.
        name: String,
        /// The token.
        token: Zxid,
        /// The proposing server's clock, in milliseconds since 1970.
        at_ms: u64,
        /// The operations.
        operations: Operations,
    },
    /// The leader reports its clock, so that the expired waits and lock-delays of one lock are ended.
    Elapsed {
        /// The name of the lock.
        name: String,
        /// The time, in milliseconds since 1970.
        at_ms: u64,
    },
}

/// The output of an [`Entry`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ServiceOutput {
    /// The output of a command to the tree.
    Tree(Output),
    /// The reply of a native lock.
    Lock(LockReply),
    /// A guarded write was refused: the client does not hold the lock with the token that it sent.
    NotHeld,
}

/// An event for a server's clients. Events are not part of the state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ServiceEvent {
    /// A node has changed. A client is notified only if the access list lets it read the node, because a
    /// node's name may be secret (see ZooKeeper's CVE-2024-23944).
    Node(Change, Acl),
    /// A session's wait for a lock has ended.
    Settled(WaitOutcome),
    /// A session has ended, or another connection has taken it over.
    Owned {
        /// The session.
        session: SessionId,
        /// The number of the connection that now owns the session; `None` if the session has ended.
        connection: Option<u32>,
    },
}

impl Service {
    /// Whether a lock request has too long a name, or would add one holder or waiter too many.
    fn exceeds_limits(&self, session: SessionId, name: &str, request: &LockRequest) -> bool {
        // The limits apply only to a session that neither holds the lock nor waits for it. Any other
        // session may be retrying after a lost reply.
        let joins =
            matches!(request, LockRequest::Acquire(_)) && self.locks.status(session, name) == LockReply::Free;
        let is_full = self.locks.uses() >= u64::from(self.tree.limits().nodes);
        joins && (is_full || !self.tree.name_fits(name))
    }

    /// Applies the entry at log `index`. Appends changes of nodes to `changes`, and grants and timeouts of locks to `settled`.
    fn perform(
        &mut self,
        index: u64,
        entry: &Entry,
        changes: &mut Vec<Noted>,
        settled: &mut Vec<WaitOutcome>,
    ) -> ServiceOutput {
        let now = Zxid(index + 1);

        match entry {
            Entry::Tree(command) => {
                let output = self.tree.perform_entry(index, command, changes);
                if output == Output::Done
                    && let Some((session, expired_ms)) = ended_session(command)
                {
                    self.locks.end(now, session, expired_ms, settled);
                }
                ServiceOutput::Tree(output)
            }
            Entry::Lock { caller, name, request } => match self.tree.admit(caller) {
                Ok(()) if self.exceeds_limits(caller.session, name, request) => {
                    ServiceOutput::Lock(LockReply::Unfit)
                }
                Ok(()) => ServiceOutput::Lock(self.locks.ask(now, caller.session, name, request, settled)),
                Err(error) => refused(error),
            },
            Entry::Guarded { caller, name, token, at_ms, operations } => {
                if let Err(error) = self.tree.admit(caller) {
                    return refused(error);
                }
                if self.locks.holds(caller.session, name) != Some(*token) {
                    return ServiceOutput::NotHeld;
                }

                let now = Moment { zxid: now, ms: *at_ms };
                ServiceOutput::Tree(self.tree.write(now, caller, operations, changes))
            }
            Entry::Elapsed { name, at_ms } => {
                self.locks.elapse(now, name, *at_ms, settled);
                ServiceOutput::Tree(Output::Done)
            }
        }
    }
}

/// The `Owned` event, if this entry ended a session or moved it to another connection.
fn ownership_event(entry: &Entry, output: &ServiceOutput) -> Option<ServiceEvent> {
    let Entry::Tree(command) = entry else { return None };
    let ServiceOutput::Tree(output) = output else { return None };

    match (command, output) {
        (Command::Attach { session, .. }, Output::Attached { connection, .. }) => {
            Some(ServiceEvent::Owned { session: *session, connection: Some(*connection) })
        }
        (Command::Close { session } | Command::Expire { session, .. }, Output::Done) => {
            Some(ServiceEvent::Owned { session: *session, connection: None })
        }
        _ => None,
    }
}

/// The session that the command would end, if any. For an expiry, also the time of the expiry.
fn ended_session(command: &Command) -> Option<(SessionId, Option<u64>)> {
    match command {
        Command::Close { session } => Some((*session, None)),
        Command::Expire { session, at_ms, .. } => Some((*session, Some(*at_ms))),
        _ => None,
    }
}

fn refused(error: Error) -> ServiceOutput {
    ServiceOutput::Tree(Output::Refused(error))
}

impl Weigh for Entry {
    fn weight(&self) -> u64 {
        match self {
            Entry::Tree(command) => command.weight(),
            Entry::Lock { caller, name, .. } => 64 + caller.weight() + name.weight(),
            Entry::Elapsed { name, .. } => 64 + name.weight(),
            Entry::Guarded { caller, name, operations, .. } => {
                64 + caller.weight() + name.weight() + operations.weight()
            }
        }
    }
}

/// A chunk of a snapshot of the service.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ServiceChunk {
    /// A chunk of the tree.
    Tree(Chunk),
    /// A page of native locks.
    Locks(Page<String, Lock>),
}

impl Replicated for Service {
    type Command = Entry;
    type Output = ServiceOutput;
    type Query = ReadRequest;
    type Answer = Answer;
    type View = Service;
    type Chunk = ServiceChunk;
    type Change = ServiceEvent;

    fn apply(&mut self, index: u64, entry: &Entry) -> ServiceOutput {
        self.perform(index, entry, &mut Vec::new(), &mut Vec::new())
    }

    /// Applies an entry, and appends its events: changes of nodes, ended waits, and then a session's move or end.
    fn apply_noting(&mut self, index: u64, entry: &Entry, events: &mut Vec<ServiceEvent>) -> ServiceOutput {
        let mut changes = Vec::new();
        let mut settled = Vec::new();
        let output = self.perform(index, entry, &mut changes, &mut settled);

        events.extend(changes.into_iter().map(|(change, acl)| ServiceEvent::Node(change, acl)));
        events.extend(settled.into_iter().map(ServiceEvent::Settled));
        events.extend(ownership_event(entry, &output));
        output
    }

    fn query(&self, request: &ReadRequest) -> Answer {
        self.tree.query(request)
    }

    fn view(&self) -> Service {
        self.clone()
    }

    fn chunks(view: &Service) -> u32 {
        Tree::chunks(&view.tree) + view.locks.pages() as u32
    }

    fn chunk(view: &Service, at: u32) -> ServiceChunk {
        // The pages of the locks follow the chunks of the tree.
        if let Some(index) = at.checked_sub(Tree::chunks(&view.tree))
            && let Some(page) = view.locks.page(index as usize)
        {
            return ServiceChunk::Locks(page);
        }
        ServiceChunk::Tree(Tree::chunk(&view.tree, at))
    }

    /// Rebuilds the service; `None` unless the tree's chunks come first, and every holder and waiter has an open session.
    fn restore(chunks: &[ServiceChunk]) -> Option<Service> {
        let mut tree = Vec::new();
        let mut locks = Vec::new();
        for chunk in chunks {
            match chunk {
                ServiceChunk::Tree(chunk) if locks.is_empty() => tree.push(chunk.clone()),
                ServiceChunk::Tree(_) => return None,
                ServiceChunk::Locks(page) => locks.push(page.clone()),
            }
        }

        let tree = Tree::restore(&tree)?;
        let locks = Locks::restore(locks)?;
        let has_sessions = locks.users().all(|session| tree.session(session).is_some());
        has_sessions.then_some(Service { tree, locks })
    }
}
