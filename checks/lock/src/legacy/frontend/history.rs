//! The history of a run: the log, and the state after it.

use super::{
    clients::{FOLDER, LOOKING, OWNER},
    story::Story,
};
use quorate::world::sequencer;
use quorate_core::lock::{
    Caller, Command, Create, Entry, Grant, Lifetime, Operation, Operations, Service, Zxid,
    frontend::{Call, Disk, FrontendMessage},
};
use quorate_flat::Set;
use quorate_machine::{NodeId, Replicated};
use serde::Serialize;

/// The ground truth of a run: the state after the whole log. The servers may lag behind it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct History {
    /// The node whose children are the queue of the lock.
    pub folder: &'static str,
    /// The state of the service after the whole log.
    pub service: Service,
    /// The index of the next log entry.
    pub index: u64,
    /// The request ids of the commands that took effect, for logs that may contain duplicates.
    done: Set<(u64, u64)>,
    /// The lowest zxid that the latest read after a `sync` may return: the folder's last change when that
    /// read was sent.
    pub asked: Option<Zxid>,
    /// The history of the lock as its clients saw it. Kept only in scopes that need it.
    pub story: Option<Story>,
}

/// The initial disk contents of every server.
#[inline]
pub fn disk() -> Disk<Vec<sequencer::Entry<Entry>>> {
    Disk { log: beginning(), lives: 0 }
}

/// The initial log entries of every run: they open a session and create the lock's parent node.
#[inline]
fn beginning() -> Vec<sequencer::Entry<Entry>> {
    let open = Command::Open { timeout_ms: 1, password: [0; 16] };
    let entry = |(sequence, command)| sequencer::Entry::Command {
        stamp: sequencer::CommandId { client: u64::MAX, sequence },
        command: Entry::Tree(command),
    };
    (0..).zip([open, write(create())]).map(entry).collect()
}

/// The operation that creates the lock's folder.
#[inline]
pub fn create() -> Operation {
    Operation::Create(Create {
        path: FOLDER.to_owned(),
        data: Vec::new().into(),
        acl: Grant::open(),
        lifetime: Lifetime::Persistent,
        sequential: false,
    })
}

/// A write in the session [`OWNER`].
#[inline]
pub fn write(operation: Operation) -> Command {
    let caller = Caller { session: OWNER, connection: 0, identities: Vec::new() };
    Command::Write { caller, at_ms: 0, operations: Operations::One(operation) }
}

impl Default for History {
    #[inline]
    fn default() -> Self {
        let mut past = History::new(FOLDER);
        beginning().iter().for_each(|entry| past.apply(entry));
        past
    }
}

impl History {
    /// The initial history, for a lock whose parent node is `folder`.
    #[inline]
    pub fn new(folder: &'static str) -> Self {
        History { folder, service: Service::default(), index: 0, done: Set::new(), asked: None, story: None }
    }

    /// An initial history that also records the lock as its clients see it.
    #[inline]
    pub fn with_story() -> Self {
        History { story: Some(Story::default()), ..History::default() }
    }

    /// Applies the next log entry.
    #[inline]
    pub fn apply(&mut self, entry: &sequencer::Entry<Entry>) {
        if let sequencer::Entry::Command { command, .. } = entry {
            if let Some(story) = &mut self.story
                && let Some(step) = story.written(&self.service, self.index, command)
            {
                story.take(Zxid(self.index + 1), step);
            }
            self.service.apply(self.index, command);
        }
        self.index += 1;
    }

    /// Records a message that a server or a client has sent.
    pub(super) fn note<M>(&mut self, to: NodeId, message: &FrontendMessage<M>) {
        if let FrontendMessage::Call(_, Call { xid: LOOKING, .. }) = message {
            self.asked = self.service.tree.node(self.folder).map(|folder| folder.stat().changed);
        }
        if let Some(story) = &mut self.story {
            story.note_session(to, message);
            if let Some(step) = story.sent(&self.service, to, message) {
                story.take(Zxid(0), step);
            }
        }
    }

    /// Applies the next log entry, skipping duplicates. `name` is the command's request id.
    #[inline]
    pub fn execute(&mut self, name: (u64, u64), command: &Entry) {
        if self.done.insert(name) {
            self.service.apply(self.index, command);
        }
        self.index += 1;
    }
}

#[doc(hidden)]
pub use crate::renamed::frontend_history::*;
