//! What the properties need to know of the past. Its size does not grow with the length of a run.

use crate::computer::{Computer, Disk};
use crate::io::{Lock, Note};
use quorate::world::{Ghost, Observation};
use quorate_machine::NodeId;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

/// The number of seconds over which the log's growth is measured.
pub(crate) const GROWTH_SECONDS: usize = 10;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(crate) struct History {
    pub(crate) jobs: BTreeMap<NodeId, Lock>,
    pub(crate) quarantined: BTreeSet<NodeId>,
    /// The short-lived violations of this second and of the last. They are kept that long so that no poll misses one.
    mishaps: [Vec<(NodeId, Note)>; 2],
    /// The number of the newest configuration.
    configuration: u64,
    /// The seconds since the first server entered that configuration; `None` for the initial one.
    configuration_age: Option<u64>,
    executed: u64,
    /// The sessions that are open after those entries. The entry that will end a session counts from its
    /// opening, because the sessions that clients abandon during a long outage all expire together afterwards.
    sessions: u64,
    /// At each of the last seconds, newest first: the entries of the log and the open sessions, less the
    /// client's writes.
    surplus: VecDeque<i64>,
}

impl History {
    pub(crate) fn has_just_seen(&self, node: NodeId, note: Note) -> bool {
        self.mishaps.iter().any(|mishaps| mishaps.contains(&(node, note)))
    }

    /// Whether a new configuration has begun within the period.
    pub(crate) fn has_reconfigured(&self, period: Duration) -> bool {
        self.configuration_age.is_some_and(|seconds| seconds <= period.as_secs())
    }

    /// The recent entries that the client has not asked for.
    pub(crate) fn growth(&self) -> i64 {
        self.surplus.front().zip(self.surplus.back()).map_or(0, |(newest, oldest)| newest - oldest)
    }

    fn note(&mut self, at: NodeId, note: Note) {
        match note {
            Note::Second { writes } => {
                self.mishaps = [Vec::new(), std::mem::take(&mut self.mishaps[0])];
                self.surplus.truncate(GROWTH_SECONDS);
                self.surplus.push_front((self.executed + self.sessions) as i64 - writes as i64);
                self.configuration_age = self.configuration_age.map(|seconds| seconds + 1);
            }
            Note::Reconfigured(number) if number > self.configuration => {
                self.configuration = number;
                self.configuration_age = Some(0);
            }
            Note::Reconfigured(_) => {}
            Note::Executed { entries, sessions } if entries > self.executed => {
                self.executed = entries;
                self.sessions = sessions;
            }
            Note::Executed { .. } => {}
            Note::Quarantined => _ = self.quarantined.insert(at),
            Note::StartedSound if self.quarantined.contains(&at) => self.mishaps[0].push((at, note)),
            Note::StartedSound => {}
            Note::JobStarted(lock) => {
                for (holder, _) in self.jobs.iter().filter(|(_, held)| **held == lock) {
                    self.mishaps[0].push((*holder, Note::JobOverlapped));
                }
                self.jobs.insert(at, lock);
            }
            Note::JobEnded => _ = self.jobs.remove(&at),
            Note::JobInterrupted | Note::JobOverlapped => self.mishaps[0].push((at, note)),
        }
    }
}

impl Ghost<Computer> for History {
    fn observe(&mut self, at: NodeId, seen: &Observation<Computer>) {
        match seen {
            Observation::Published(note) => self.note(at, *note),
            Observation::Crashed => self.note(at, Note::JobEnded),
            Observation::DiskLost(_) => _ = self.quarantined.remove(&at),
            _ => {}
        }
    }

    fn observe_rollback(&mut self, at: NodeId, _: &Disk, _: &Disk) {
        self.quarantined.remove(&at);
    }
}
