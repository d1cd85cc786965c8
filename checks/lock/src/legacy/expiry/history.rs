//! The history of a run: the log, the entries that each server has applied, and each leader's ticks since the
//! session's last heartbeat.

use super::machine::{Server, Shown};
use quorate::world::{Ghost, Observation, sequencer};
use quorate_core::lock::{Command, Notice, Output, Tree};
use quorate_flat::Map;
use quorate_machine::{NodeId, Replicated};
use serde::Serialize;

/// A log entry that matters for session expiry: a command that took effect, or any expiry proposal.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize)]
pub enum Entry {
    /// The session was opened.
    Open,
    /// The session wrote.
    Write,
    /// This server began a term as leader.
    Lead(NodeId),
    /// A leader's proposal to expire the session. The fields are the leader's term, and the number of the
    /// session's writes that the leader had applied.
    Expire(u64, u64),
}

/// The history of one server.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct Watch {
    /// The number of log entries that the server has applied.
    pub applied: usize,
    /// The ticks of the server's clock since it last heard from the session.
    pub quiet: u8,
    /// Whether the server has proposed to expire the session.
    pub closing: bool,
}

/// The log of a run, and each server's view of the session.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct History {
    /// The state after the whole log.
    tree: Tree,
    /// The log, with `None` for each command that had no effect.
    pub log: Vec<Option<Entry>>,
    /// The history of each server.
    pub servers: Map<NodeId, Watch>,
    /// Proposals that are not in the log yet.
    pub proposed: Vec<Entry>,
    /// Once the session has expired: the leader's ticks between the session's last heartbeat and the expiry.
    pub ended_after: Option<u8>,
}

impl History {
    /// Returns the history's [`Entry`] for the next log entry, if it has one, and the data tree after
    /// applying it.
    #[inline]
    pub fn meaning(&self, entry: &sequencer::Entry<Command>) -> (Option<Entry>, Tree) {
        let sequencer::Entry::Command { command, .. } = entry else { return (None, self.tree.clone()) };
        let mut tree = self.tree.clone();
        let output = tree.apply(self.log.len() as u64, command);
        let meaning = match (command, output) {
            (Command::Open { .. }, Output::Opened(_)) => Some(Entry::Open),
            (Command::Attach { .. }, Output::Attached { .. }) => Some(Entry::Write),
            (Command::Lead { leader, .. }, Output::Done) => Some(Entry::Lead(*leader)),
            (Command::Expire { reign, touches, .. }, _) => Some(Entry::Expire(*reign, *touches)),
            _ => None,
        };
        (meaning, tree)
    }

    /// The entry that the server applies next.
    #[inline]
    pub fn next(&self, server: NodeId) -> Option<Entry> {
        let applied = self.servers.get(&server).map_or(0, |watch| watch.applied);
        self.log.get(applied).copied().flatten()
    }

    #[inline]
    fn leader(&self) -> Option<NodeId> {
        self.log.iter().rev().find_map(|entry| match entry {
            Some(Entry::Lead(server)) => Some(*server),
            _ => None,
        })
    }
}

impl Ghost<Server> for History {
    #[inline]
    fn observe(&mut self, at: NodeId, seen: &Observation<Server>) {
        match seen {
            Observation::Durable(entry) => {
                let (meaning, tree) = self.meaning(entry);
                if let Some(entry @ Entry::Expire(..)) = meaning {
                    self.proposed.retain(|other| *other != entry);
                    if self.tree.sessions().count() > tree.sessions().count() {
                        let leader = self.leader().and_then(|leader| self.servers.get(&leader));
                        self.ended_after = leader.map(|watch| watch.quiet);
                    }
                }
                self.log.push(meaning);
                self.tree = tree;
            }
            Observation::Published(Shown::Applied) => {
                let next = self.next(at);
                let watch = self.servers.entry(at).or_default();
                watch.applied += 1;
                if matches!(next, Some(Entry::Open | Entry::Write | Entry::Lead(_))) {
                    (watch.quiet, watch.closing) = (0, false);
                }
            }
            Observation::Published(Shown::Ticked) => self.servers.entry(at).or_default().quiet += 1,
            Observation::Published(Shown::Clock(Notice::Counted(_))) => {
                self.servers.entry(at).or_default().quiet = 0;
            }
            Observation::Published(Shown::Clock(Notice::Expire { reign, touches, .. })) => {
                self.servers.entry(at).or_default().closing = true;
                self.proposed.push(Entry::Expire(*reign, *touches));
            }
            _ => {}
        }
    }
}

#[doc(hidden)]
pub use crate::renamed::expiry_history::*;
