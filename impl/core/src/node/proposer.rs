//! Gets this node's commands executed in order and exactly once, across leader changes.
//!
//! Commands have sequence numbers, and the state executes a command only if it has the next number expected
//! from its proposer. So the proposer can safely resend all unexecuted commands at any time. It does so for
//! each new leader, and when no command has been executed for a while. The node learns a command's result
//! when it executes that log entry, so the leader neither stores nor sends a reply.
//!
//! A command is `waiting` until the [admission](super::admission) gives it a sequence number or refuses it.
//! `pending` has the numbered commands not yet executed, and `first` is the sequence number of the oldest.
//! The first `forwarded` of them were sent to the leader; `rewind` marks them as unsent. `stalled` counts the
//! ticks without progress.

use super::entry::{Command, Entry, EntryKind, Proposal, ProposerId};
use super::{Config, Node, message::Peer};
use crate::catalog::{Operation, Transaction};
use crate::paxos::Value;
use quorate_machine::{Connection, Effects, NodeId, Weigh};
use serde::{Deserialize, Serialize};
use std::{collections::VecDeque, sync::Arc};

/// The interval between two resends of the pending commands doubles at most this many times.
const MAX_DOUBLINGS: u32 = 3;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Proposer {
    pub(super) id: ProposerId,
    /// The sequence number of the first pending command.
    first: u64,
    /// The commands that are not yet executed, each with the connection that waits for it.
    pending: VecDeque<(Connection, Arc<Command>)>,
    /// The later commands, which have no sequence number yet.
    #[serde(default)]
    waiting: VecDeque<(Connection, Arc<Command>)>,
    /// The number of pending commands that have been sent to the leader. `rewind` resets it to 0, so that all
    /// are sent again. `forwarded_bytes` is the approximate size of the sent commands.
    forwarded: usize,
    forwarded_bytes: u64,
    /// The number of ticks since a command was last executed or resent. `retries` counts the resends since a
    /// command was last executed.
    stalled: u32,
    retries: u32,
    /// The approximate total size of the pending commands, in bytes.
    #[serde(default)]
    pub(super) pending_bytes: u64,
    /// See [`Node::disk_limit`].
    #[serde(default)]
    pub(super) disk_limit: Option<u64>,
}

impl Proposer {
    pub(super) fn new(id: ProposerId) -> Proposer {
        Proposer {
            id,
            first: 0,
            pending: VecDeque::new(),
            waiting: VecDeque::new(),
            forwarded: 0,
            forwarded_bytes: 0,
            stalled: 0,
            retries: 0,
            pending_bytes: 0,
            disk_limit: None,
        }
    }

    pub(super) fn len(&self) -> usize {
        self.pending.len() + self.waiting.len()
    }

    /// Whether the pending and the waiting commands together weigh less than `bytes`.
    pub(super) fn weighs_less_than(&self, bytes: u64) -> bool {
        let mut total = self.pending_bytes;
        let mut waiting = self.waiting.iter();
        while total < bytes {
            let Some((_, command)) = waiting.next() else { return true };
            total += command.weight();
        }
        false
    }

    /// The catalog operations in the pending and waiting commands.
    pub(super) fn catalog_operations(&self) -> impl Iterator<Item = &Operation> {
        self.pending.iter().chain(&self.waiting).flat_map(|(_, command)| match &**command {
            Command::Catalog(transaction) => &transaction.operations[..],
            _ => &[],
        })
    }

    /// Removes and returns the oldest waiting transaction. This is for the Consul-compatible agent on an
    /// application host. Such an agent has no log, and executes its transactions itself.
    pub(super) fn take_transaction(&mut self) -> Option<(Connection, Transaction)> {
        let (connection, command) = self.waiting.pop_front()?;
        let Command::Catalog(transaction) = Arc::unwrap_or_clone(command) else { return None };
        Some((connection, transaction))
    }

    /// The sequence numbers of the pending commands.
    pub(super) fn sequences(&self) -> impl Iterator<Item = u64> {
        (self.first..).take(self.pending.len())
    }

    pub(super) fn propose(&mut self, connection: Connection, command: Command) {
        self.waiting.push_back((connection, Arc::new(command)));
    }

    /// Numbers a command ahead of the waiting ones.
    pub(super) fn propose_at_once(&mut self, connection: Connection, command: Command) {
        self.waiting.push_front((connection, Arc::new(command)));
        self.number_next();
    }

    pub(super) fn next_waiting(&self) -> Option<(Connection, &Command)> {
        self.waiting.front().map(|(connection, command)| (*connection, &**command))
    }

    /// Gives the next waiting command its sequence number. From then on, it may execute at any time.
    pub(super) fn number_next(&mut self) {
        if let Some((connection, command)) = self.waiting.pop_front() {
            self.pending_bytes += command.weight();
            self.pending.push_back((connection, command));
        }
    }

    pub(super) fn drop_next(&mut self) {
        self.waiting.pop_front();
    }

    /// Drops the waiting commands of a connection, except the close of its session, which releases its locks.
    pub(super) fn withdraw(&mut self, connection: Connection) {
        self.waiting.retain(|(sender, command)| *sender != connection || is_close(command));
    }

    pub(super) fn has_waiting_close(&self, connection: Connection) -> bool {
        self.waiting.iter().any(|(sender, command)| *sender == connection && is_close(command))
    }

    /// The weight of the command that must execute before any other of this node; 0 if there is none.
    pub(super) fn oldest_weight(&self) -> u64 {
        self.pending.front().map_or(0, |(_, command)| command.weight())
    }

    /// Sends unsent commands to the leader, as many as the flow-control window allows.
    pub(super) fn forward(&mut self, leader: Option<NodeId>, config: &Config, effects: &mut Effects<Node>) {
        let Some(leader) = leader else { return };

        while let Some((_, command)) = self.pending.get(self.forwarded) {
            let bytes = self.forwarded_bytes + command.weight();
            let is_full = self.forwarded >= config.window as usize || bytes > config.window_bytes.into();
            // A command that is larger than the whole window is sent alone.
            if is_full && self.forwarded > 0 {
                return;
            }

            let sequence = self.first + self.forwarded as u64;
            let proposal = Proposal { proposer: self.id, sequence, command: Arc::clone(command) };
            effects.send(leader, Peer::Forward(proposal).into());
            self.forwarded += 1;
            self.forwarded_bytes = bytes;
        }
    }

    /// Checks that every command executed under this proposer's id was proposed by this process. `next` is
    /// the sequence number that the state expects from this proposer after executing `value`. A false result
    /// means that the disk was rolled back. The id includes a counter of process starts, which is stored on
    /// disk. After a rollback, the log can have commands from an earlier process whose counter was the same
    /// or higher.
    pub(super) fn accounts_for(&self, value: &Value<Entry>, next: Option<u64>) -> bool {
        if next == Some(self.first) {
            return true;
        }

        let Value::Command(Entry(EntryKind::Client { proposal, .. })) = value else { return false };
        let is_oldest = self.pending.front().is_some_and(|(_, command)| *command == proposal.command);
        is_oldest && next == Some(self.first + 1)
    }

    /// Whether this process has proposed at least `next` commands, which is how many a snapshot or a peer's
    /// log attributes to it. If not, this node's disk was rolled back. Unlike [`Proposer::accounts_for`],
    /// this check does not need the commands themselves.
    pub(super) fn has_proposed(&self, next: Option<u64>) -> bool {
        next.is_some_and(|next| next <= self.first + self.pending.len() as u64)
    }

    /// Removes the oldest pending command if it was executed, that is, if its sequence number is below
    /// `next`. Returns the connection that sent the command.
    pub(super) fn settle(&mut self, next: u64) -> Option<Connection> {
        if self.first >= next {
            return None;
        }

        let (connection, command) = self.pending.pop_front()?;
        self.first += 1;
        // `forwarded` can be 0 here, because `rewind` resets it while commands are still in flight.
        if self.forwarded > 0 {
            self.forwarded -= 1;
            self.forwarded_bytes -= command.weight();
        }

        self.stalled = 0;
        self.retries = 0;
        self.pending_bytes -= command.weight();
        Some(connection)
    }

    /// Makes [`Proposer::forward`] begin again with the oldest command.
    pub(super) fn rewind(&mut self) {
        self.forwarded = 0;
        self.forwarded_bytes = 0;
        self.stalled = 0;
    }

    /// Schedules a resend of the pending commands if none has been executed for `retry_ticks`. The interval
    /// backs off exponentially, because duplicates would add load to a log that is already slow.
    pub(super) fn tick(&mut self, retry_ticks: u32) {
        if self.pending.is_empty() {
            return;
        }

        self.stalled += 1;
        if self.stalled >= retry_ticks.saturating_mul(1 << self.retries) {
            self.retries = MAX_DOUBLINGS.min(self.retries + 1);
            self.rewind();
        }
    }
}

fn is_close(command: &Command) -> bool {
    matches!(command, Command::Close { .. })
}
