//! The optional part of a run's history: executed slots, snapshots, requests with their answers, reads,
//! pre-votes and leadership transfers. Scopes that check only agreement do not record it.

use super::{History, slots};
use crate::log::core::Part;
use crate::log::machine::Observation;
use quorate_core::paxos::{Ballot, Message, Notice, ReplicaRole, Request, Response, Slot, Value, Write};
use quorate_flat::{Map, Set};
use quorate_machine::NodeId;
use serde::Serialize;

/// The number of voters in every scope with an [`Execution`]. All further replicas are observers.
pub const VOTERS: u16 = 3;

/// A majority of the voters.
pub const QUORUM: usize = 2;

/// The history of execution, snapshots, client requests, pre-votes and leadership transfers.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct Execution {
    /// The value that was first announced for each slot, and the ballot at which it was chosen.
    pub decided: Map<Slot, (Ballot, Value<u8>)>,
    /// The record of each replica.
    pub replicas: Map<NodeId, Replica>,
    /// Every snapshot that was ever complete on a disk: its end slot (exclusive), and the values of all
    /// earlier slots.
    pub snapshots: Set<(Slot, Vec<Value<u8>>)>,
    /// The calls of clients, with their answers.
    pub calls: Map<Asked, Call>,
    /// The reads that a leader received, by request id.
    pub reads: Map<u64, Read>,
    /// The unanswered requests, by id. A request is removed when the replica that received it crashes.
    pub waiting: Map<u64, Waiting>,
    /// For each leader's ballot, one past the last slot that the leader assigned to a client's command.
    pub queued: Map<Ballot, Slot>,
    /// For each ballot, the number of its latest round of `Probe` messages.
    pub rounds: Map<Ballot, u64>,
    /// For each ballot, the replicas that granted it a pre-vote. The flag says whether the granting replica
    /// had lost contact with its leader.
    pub granted: Map<Ballot, Map<NodeId, bool>>,
    /// The replicas that a leader asked to take over.
    pub successors: Set<NodeId>,
    /// Whether some replica has voted at a ballot that it had promised before a restart.
    pub resumed: bool,
}

/// What the history records about one replica.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct Replica {
    /// The values of all slots that the replica has executed or installed with a snapshot.
    pub values: Vec<Value<u8>>,
    /// The promised ballot on the replica's disk.
    pub promised: Ballot,
    /// The end slot of the last snapshot that this replica installed from another one.
    pub installed: Slot,
    /// The slots at which the replica has truncated its log, each with its promised ballot at that time.
    pub cuts: Map<Slot, Ballot>,
    /// The values in the snapshot on the replica's disk.
    pub snapshot: Vec<Value<u8>>,
    /// The end slot of the snapshot that is being written, and its chunks so far.
    pub chunks: (Slot, Vec<Part>),
    /// Whether the replica's last announced role is leader.
    pub leads: bool,
    /// One past the last slot that was ever sent to this replica in a `Learn` message.
    pub taught: Slot,
    /// Whether the replica has lost contact with its leader. This is set when it requests pre-votes or steps
    /// down, and cleared when it promises, votes or confirms a leader.
    pub misses: bool,
    /// The ballot promised on disk at the last restart, unless the replica had voted at that ballot. A vote
    /// or a new promise resets this field.
    pub unvoted: Ballot,
}

/// An operation of a client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize)]
pub enum Asked {
    /// A command.
    Command(u8),
    /// A read, identified by its request id.
    Read(u64),
}

/// A client operation: the operations that precede it in real time, and its answers.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct Call {
    /// The operations that had been answered before this one began.
    pub after: Set<Asked>,
    /// The answers, keyed by a command's slot or a read's index. Each is the number of commands before that
    /// slot.
    pub answers: Map<Slot, u64>,
}

/// A read that a leader has received.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Read {
    /// The ballot of the leader that received the read.
    pub ballot: Ballot,
    /// The lowest correct read index, computed from the votes.
    pub index: Slot,
    /// One past the last slot that any replica had announced before the read.
    pub known: Slot,
    /// The replicas that have confirmed this leader since the read arrived: they had promised no higher
    /// ballot.
    pub alive: Set<NodeId>,
    /// The number of the leader's last round of probes before the read arrived; 0 if there was none.
    pub begun: u64,
    /// The replicas that have answered a round of probes that began after the read arrived.
    pub later: Set<NodeId>,
}

/// A request that waits for its answer.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct Waiting {
    /// The replica that received the request.
    pub at: NodeId,
    /// The last ballot that this replica had started when the request arrived; [`Ballot::ZERO`] if there was
    /// none.
    pub ballot: Ballot,
}

/// The number of commands among `values`. A read returns this count.
pub fn commands(values: &[Value<u8>]) -> u64 {
    values.iter().filter(|value| **value != Value::Noop).count() as u64
}

impl History {
    /// The ballot at which `slot` was chosen, given that replica `at` is the first to announce the slot. If a
    /// majority has voted at the ballot of `at`, the result is that ballot. Otherwise `at` learned the slot
    /// from a leader, and the result is the highest ballot at which a majority has voted.
    pub fn deciding(&self, at: NodeId, slot: Slot) -> Ballot {
        let voters = |ballot: Ballot| {
            let votes = self.votes.keys();
            votes.filter(|(_, voted, number)| (*voted, *number) == (slot, ballot)).count()
        };
        let chosen = |ballot: &Ballot| voters(*ballot) >= QUORUM;
        let proposed = self.proposed.keys().filter(|(_, other)| *other == slot).map(|(ballot, _)| *ballot);
        let highest = proposed.filter(chosen).max();
        self.own_ballot(at).filter(chosen).or(highest).unwrap_or(Ballot::ZERO)
    }
}

impl Execution {
    /// Records that `seen` was observed at replica `at`. `past` is the history before it.
    pub(super) fn observe(&mut self, past: &History, at: NodeId, seen: &Observation) {
        self.note_waiting(past, at, seen);
        match seen {
            Observation::Requested { request: Request::Submit(command), .. } => {
                self.call(Asked::Command(*command));
            }
            Observation::Requested { id, request: Request::Confirm } => self.begin_read(past, at, id.0),
            Observation::Replied { id, response: Response::Confirmed { .. } } => self.answer_read(at, id.0),
            Observation::Sent { to, message } => self.sent(at, *to, message),
            Observation::Durable(write) => self.durable(past, at, write),
            Observation::Published(Notice::Chosen { first, values }) => {
                for (slot, value) in slots(*first, values) {
                    self.execute(past, at, slot, value);
                }
            }
            Observation::Published(Notice::Role(standing)) => self.change_role(at, *standing),
            Observation::Restarted => self.restart(past, at),
            Observation::Requested { request: Request::Transfer { .. } | Request::Stop, .. }
            | Observation::Replied { .. }
            | Observation::Published(
                Notice::Installed { .. }
                | Notice::StartedAnew { .. }
                | Notice::Stopped
                | Notice::Admitted
                | Notice::Refused { .. },
            )
            | Observation::DiskLost(_)
            | Observation::Crashed => {}
        }
    }
}

impl Execution {
    /// The record of `node`, if there is one.
    pub fn replica(&self, node: NodeId) -> Option<&Replica> {
        self.replicas.get(&node)
    }

    fn of(&mut self, node: NodeId) -> &mut Replica {
        self.replicas.entry(node).or_default()
    }

    /// A leader that steps down has no leader either, although it has requested no pre-votes. That ends with
    /// its promise, vote or confirmation for another leader.
    fn change_role(&mut self, at: NodeId, standing: ReplicaRole) {
        // Without pre-votes the flag is never read, and would only split states.
        let has_pre_votes = !self.granted.is_empty();
        let replica = self.of(at);
        let steps_down = replica.leads && standing == ReplicaRole::Follower;
        replica.misses |= has_pre_votes && steps_down && replica.promised.node == at;
        replica.leads = standing == ReplicaRole::Leader;
    }

    fn note_waiting(&mut self, past: &History, at: NodeId, seen: &Observation) {
        match seen {
            Observation::Requested { id, .. } => {
                let ballot = past.own_ballot(at).unwrap_or(Ballot::ZERO);
                self.waiting.insert(id.0, Waiting { at, ballot });
            }
            Observation::Replied { id, response } => {
                let asked = self.waiting.remove(&id.0);
                if let (Some(Waiting { ballot, .. }), Response::Queued { slot }) = (asked, response) {
                    let end = self.queued.entry(ballot).or_default();
                    *end = slot.after(1).max(*end);
                }
            }
            Observation::Crashed => self.waiting.retain(|_, asked| asked.at != at),
            _ => {}
        }
    }

    fn call(&mut self, asked: Asked) {
        let answered = self.calls.iter().filter(|(_, call)| !call.answers.is_empty());
        let after = answered.map(|(asked, _)| *asked).collect();
        self.calls.entry(asked).or_insert(Call { after, answers: Map::new() });
    }

    fn begin_read(&mut self, past: &History, at: NodeId, id: u64) {
        let Some(read) = self.begun(past, at) else { return };
        self.call(Asked::Read(id));
        self.reads.insert(id, read);
    }

    /// The record of a read that arrives at replica `at` now. `None` unless `at` leads.
    pub fn begun(&self, past: &History, at: NodeId) -> Option<Read> {
        let replica = self.replica(at).filter(|replica| replica.leads)?;
        let ballot = past.own_ballot(at)?;
        let index = self.lowest_index(past, ballot);
        let known = self.decided.last_key_value().map_or(Slot(0), |(last, _)| last.after(1));
        let alive = Set::from_iter((replica.promised <= ballot).then_some(at));
        let begun = self.rounds.get(&ballot).copied().unwrap_or(0);
        Some(Read { ballot, index, known, alive, begun, later: Set::new() })
    }

    /// The lowest correct index of a read at `ballot`. It covers the slots decided at `ballot`, and the slots
    /// that may have been decided earlier. For the latter, each replica that promised `ballot` has an end
    /// slot, one past its last earlier vote. The leader heard from a majority (two replicas), so it knows at
    /// least the second lowest of these end slots.
    fn lowest_index(&self, past: &History, ballot: Ballot) -> Slot {
        let own = self.decided.iter().filter(|(_, (at, _))| *at == ballot).map(|(slot, _)| slot.after(1));
        let voters = (0..VOTERS).map(NodeId).filter_map(|node| Some((node, self.replica(node)?)));
        let promised = voters.filter(|(_, replica)| replica.promised >= ballot);
        let mut ends: Vec<Slot> = promised
            .map(|(node, replica)| {
                let cut = replica.cuts.iter().rev().find(|(_, promised)| **promised < ballot);
                let voted = past.votes.keys().filter(|(voter, _, at)| *voter == node && *at < ballot);
                let ends = voted.map(|(_, slot, _)| slot.after(1));
                ends.chain(cut.map(|(upto, _)| *upto)).max().unwrap_or(Slot(0))
            })
            .collect();
        ends.sort_unstable();
        own.chain(ends.get(QUORUM - 1).copied()).max().unwrap_or(Slot(0))
    }

    fn answer_read(&mut self, at: NodeId, id: u64) {
        let count = self.replica(at).map_or(0, |replica| commands(&replica.values));
        let (Some(read), Some(call)) = (self.reads.get(&id), self.calls.get_mut(&Asked::Read(id))) else {
            return;
        };
        call.answers.insert(read.index, count);
    }

    fn sent(&mut self, at: NodeId, to: NodeId, message: &Message<u8, Part>) {
        match message {
            Message::Alive { ballot, round } => {
                if let Some(replica) = self.replicas.get_mut(&at) {
                    replica.misses = false;
                }

                let waiting = |id: &u64, calls: &Map<Asked, Call>| {
                    calls.get(&Asked::Read(*id)).is_some_and(|call| call.answers.is_empty())
                };
                let calls = &self.calls;
                let asked = self.reads.iter_mut().filter(|(_, read)| read.ballot == *ballot);
                asked.filter(|(id, _)| waiting(id, calls)).for_each(|(_, read)| {
                    read.alive.insert(at);
                    if *round > read.begun {
                        read.later.insert(at);
                    }
                });
            }
            Message::PreVote { .. } => self.of(at).misses = true,
            Message::PreGrant { ballot } => {
                let misses = self.replica(at).is_some_and(|replica| replica.misses);
                *self.granted.entry(*ballot).or_default().entry(at).or_default() |= misses;
            }
            Message::TimeoutNow { .. } => drop(self.successors.insert(to)),
            Message::Learn { first, entries, .. } => {
                let replica = self.of(to);
                replica.taught = replica.taught.max(first.after(entries.len()));
            }
            Message::Prepare { .. }
            | Message::Promise { .. }
            | Message::Reject { .. }
            | Message::Accept { .. }
            | Message::Accepted { .. }
            | Message::Commit { .. }
            | Message::CatchUp { .. }
            | Message::Snapshot { .. }
            | Message::Fetch { .. }
            | Message::Introduce { .. }
            | Message::Known { .. } => {}
            // A probe with round 0 does not confirm any read.
            Message::Probe { round: 0, .. } => {}
            Message::Probe { ballot, round } => {
                let last = self.rounds.entry(*ballot).or_default();
                *last = (*last).max(*round);
            }
        }
    }

    fn durable(&mut self, past: &History, at: NodeId, write: &Write<u8, Part>) {
        match write {
            Write::Promise(ballot) => self.promise(at, *ballot),
            Write::Accept { ballot, .. } => {
                let resumed = self.replica(at).is_some_and(|replica| replica.unvoted == *ballot);
                if resumed && *ballot != Ballot::ZERO {
                    self.resumed = true;
                }
                self.promise(at, *ballot);
            }
            Write::Chunk { upto, at: index, chunk, .. } => {
                let chunks = &mut self.of(at).chunks;
                if *index == 0 {
                    *chunks = (*upto, Vec::new());
                }
                if chunks.0 == *upto && chunks.1.len() == *index as usize {
                    chunks.1.push(chunk.clone());
                }
            }
            Write::Snapshot { upto, cut } => self.snapshot(past, at, *upto, *cut),
            Write::Incarnation(_) | Write::Chosen(_) | Write::Learned { .. } => {}
            Write::Epoch(_) | Write::Known { .. } | Write::Admitted(_) => {}
        }
    }

    fn promise(&mut self, at: NodeId, ballot: Ballot) {
        let replica = self.of(at);
        replica.promised = replica.promised.max(ballot);
        replica.misses = false;
        replica.unvoted = Ballot::ZERO;
    }

    /// Records a complete snapshot. It counts as installed if it goes beyond the replica's executed slots,
    /// and some replica has taken a snapshot up to the same slot. Otherwise the replica executed those slots
    /// itself, and perhaps crashed before it announced them.
    fn snapshot(&mut self, past: &History, at: NodeId, upto: Slot, cut: Slot) {
        let (of, parts) = std::mem::take(&mut self.of(at).chunks);
        if of != upto {
            return;
        }
        let values = Part::join(&parts);
        let executed = Slot(self.of(at).values.len() as u64);
        if upto > executed && self.is_known(upto) {
            self.of(at).values.clone_from(&values);
            self.of(at).installed = upto;
        } else {
            for (slot, value) in slots(Slot(0), &values) {
                self.execute(past, at, slot, value);
            }
        }
        self.snapshots.insert((upto, values.clone()));
        let replica = self.of(at);
        replica.snapshot = values;
        if at.0 < VOTERS && cut > replica.cuts.last_key_value().map_or(Slot(0), |(last, _)| *last) {
            replica.cuts.insert(cut, replica.promised);
        }
    }

    /// Whether any replica has taken a snapshot up to this slot.
    pub fn is_known(&self, upto: Slot) -> bool {
        self.snapshots.iter().any(|(known, _)| *known == upto)
    }

    /// Records that replica `at` executes a slot. The first execution marks it as decided and answers its
    /// client.
    fn execute(&mut self, past: &History, at: NodeId, slot: Slot, value: &Value<u8>) {
        let values = &mut self.of(at).values;
        let index = usize::try_from(slot.0).unwrap_or(usize::MAX);
        if index < values.len() {
            values[index] = value.clone();
        } else if index == values.len() {
            values.push(value.clone());
        }
        let before = commands(&values[..index.min(values.len())]);
        if self.decided.contains_key(&slot) {
            return;
        }
        self.decided.insert(slot, (past.deciding(at, slot), value.clone()));
        if let Value::Command(command) = value
            && let Some(call) = self.calls.get_mut(&Asked::Command(*command))
        {
            call.answers.insert(slot, before);
        }
    }

    fn restart(&mut self, past: &History, at: NodeId) {
        let replica = self.of(at);
        replica.values.clone_from(&replica.snapshot);
        (replica.misses, replica.leads) = (false, false);
        let voted = past.votes.keys().any(|(node, _, ballot)| (*node, *ballot) == (at, replica.promised));
        replica.unvoted = if voted { Ballot::ZERO } else { replica.promised };
    }
}
