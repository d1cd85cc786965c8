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

/// The state after the whole log, which no server may have yet.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct History {
    /// The node whose children are the queue of the lock.
    pub folder: &'static str,
    /// The state.
    pub service: Service,
    /// The next place in the log.
    pub index: u64,
    /// The names of the commands that took effect, where a log may have one twice.
    done: Set<(u64, u64)>,
    /// The last write of the folder's data, when a reader last sent a `sync` with a read behind it.
    pub asked: Option<Zxid>,
    /// The news that clients had of the lock, in scopes that need it.
    pub story: Option<Story>,
}

/// The disk with which every server begins.
pub fn disk() -> Disk<Vec<sequencer::Entry<Entry>>> {
    Disk { log: beginning(), lives: 0 }
}

/// The entries with which every run begins: a session, and the folder of the lock.
fn beginning() -> Vec<sequencer::Entry<Entry>> {
    let open = Command::Open { timeout_ms: 1, password: [0; 16] };
    let entry = |(sequence, command)| sequencer::Entry::Command {
        stamp: sequencer::CommandId { client: u64::MAX, sequence },
        command: Entry::Tree(command),
    };
    (0..).zip([open, write(create())]).map(entry).collect()
}

/// The creation of the folder.
pub fn create() -> Operation {
    Operation::Create(Create {
        path: FOLDER.to_owned(),
        data: Vec::new().into(),
        acl: Grant::open(),
        lifetime: Lifetime::Persistent,
        sequential: false,
    })
}

/// A write of the owner.
pub fn write(operation: Operation) -> Command {
    let caller = Caller { session: OWNER, connection: 0, identities: Vec::new() };
    Command::Write { caller, at_ms: 0, operations: Operations::One(operation) }
}

impl Default for History {
    fn default() -> Self {
        let mut past = History::new(FOLDER);
        beginning().iter().for_each(|entry| past.apply(entry));
        past
    }
}

impl History {
    /// The history before anything has happened, for a lock with this folder.
    pub fn new(folder: &'static str) -> Self {
        History { folder, service: Service::default(), index: 0, done: Set::new(), asked: None, story: None }
    }

    /// A history that also keeps what clients are told of the lock.
    pub fn with_story() -> Self {
        History { story: Some(Story::default()), ..History::default() }
    }

    /// The next entry of the log.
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

    /// A server or a client has sent this.
    pub(super) fn note<M>(&mut self, to: NodeId, line: &FrontendMessage<M>) {
        if let FrontendMessage::Call(_, Call { xid: LOOKING, .. }) = line {
            self.asked = self.service.tree.node(self.folder).map(|folder| folder.stat().changed);
        }
        if let Some(story) = &mut self.story {
            story.meet(to, line);
            if let Some(step) = story.sent(&self.service, to, line) {
                story.take(Zxid(0), step);
            }
        }
    }

    /// The next entry of a log that may have a command twice.
    pub fn execute(&mut self, name: (u64, u64), command: &Entry) {
        if self.done.insert(name) {
            self.service.apply(self.index, command);
        }
        self.index += 1;
    }
}

#[doc(hidden)]
pub use crate::renamed::frontend_history::*;
