//! Decides when a command gets its sequence number, or is refused for lack of disk space.
//!
//! Commands execute in the order of their sequence numbers. So a numbered command that no majority can store would
//! hold up all later ones, and could take effect long after its client has given up. A command therefore waits
//! without a number until the disks have room for it.
//!
//! A command is refused only while none is in flight. The state then shows the effects of all earlier commands, and
//! the refusal follows their replies.

use super::Node;
use super::client::Body;
use super::entry::Command;
use super::operation::Operation;
use super::proposer::Proposer;
use super::quota::{FREE_INVENTORY_BYTES, FREE_RECORD_BYTES};
use super::state::{Applied, State};
use crate::catalog::{self, Record, Refusal};
use crate::lock;
use quorate_machine::{Connection, Effects, Weigh};

enum Admission {
    Begin,
    Wait,
    Refuse(Applied),
}

impl Proposer {
    /// The error reply for a command that adds data beyond the disk limit; `None` if the command may be
    /// proposed.
    pub(super) fn disk_refusal(&self, state: &State, command: &Command) -> Option<Applied> {
        let limit = self.disk_limit?;
        let fits = state.stored_bytes() + command.weight() <= limit;
        if fits { None } else { state.refuse_growth(command, limit) }
    }
}

impl Node {
    /// Numbers or refuses the waiting commands in order, until one has to wait.
    pub(super) fn admit_waiting(&mut self, effects: &mut Effects<Node>) {
        while let Some((connection, command)) = self.proposer.next_waiting() {
            match self.admission(connection, command) {
                Admission::Begin => self.proposer.number_next(),
                Admission::Wait => return,
                Admission::Refuse(refusal) => {
                    self.proposer.drop_next();
                    self.report_outcome(Some(connection), refusal, effects);
                }
            }
        }
    }

    /// Proposes a handshake. It follows no command of its connection, so it overtakes the writes that wait for their
    /// share of the disks. Behind them it could time out again and again, and its client would lose the session.
    pub(super) fn admit_handshake(&mut self, connection: Connection, command: Command) {
        if self.room.capacity.is_some() && self.takes_entries() {
            self.proposer.propose_at_once(connection, command);
        } else {
            self.proposer.propose(connection, command);
        }
    }

    fn admission(&self, connection: Connection, command: &Command) -> Admission {
        // A node that takes no entries would miss a change of the leader, and resend the command much later.
        let begin = if self.takes_entries() { Admission::Begin } else { Admission::Wait };
        let (Some(capacity), Some(limit)) = (self.room.capacity, self.proposer.disk_limit) else {
            return begin;
        };

        let weight = command.weight();
        let room = if may_use_reserve(command) { capacity.delete } else { capacity.write };
        let voters = u64::from(self.replica.config().replicas);
        let in_flight = self.proposer.pending_bytes;

        // Every voter may have as much in flight as this node, and a checkpoint stores that a second time.
        let share = (room / 2 / voters).min(self.config.window_bytes.into());
        if in_flight > 0 && in_flight + weight > share {
            return Admission::Wait;
        }

        // The node's own commands have no client that could repeat them.
        if connection.client == self.id() {
            return begin;
        }

        if self.state.stored_bytes() + in_flight * voters + weight > limit
            && let Some(refusal) = self.state.refuse_growth(command, limit)
        {
            return if in_flight > 0 { Admission::Wait } else { Admission::Refuse(refusal) };
        }
        if weight > room
            && let Some(refusal) = refuse(command)
        {
            return Admission::Refuse(refusal);
        }
        begin
    }
}

/// Whether the command deletes data, or keeps sessions, health results or the membership current.
fn may_use_reserve(command: &Command) -> bool {
    match command {
        Command::Write { operation, .. } => !stores_in_tree(operation),
        Command::Multi { operations, .. } => !operations.iter().any(stores_in_tree),
        Command::Catalog(transaction) => !transaction.operations.iter().any(stores_in_catalog),
        Command::Open { .. } | Command::Attach { .. } | Command::Close { .. } | Command::Stop(_) => true,
    }
}

fn stores_in_tree(operation: &Operation) -> bool {
    !matches!(operation.inner, lock::Operation::Delete { .. } | lock::Operation::Check { .. })
}

fn stores_in_catalog(operation: &catalog::Operation) -> bool {
    use catalog::Operation::{Acquire, Define, Put, Release, SyncHost};

    match operation {
        Put(Record::Session(_), _) | Release(..) => operation.weight() > FREE_RECORD_BYTES,
        // A host reports the results of its checks in its inventory.
        SyncHost(..) => operation.weight() > FREE_INVENTORY_BYTES,
        Put(..) | Acquire(..) | Define(_) => true,
        _ => false,
    }
}

/// The error reply for a command that is too large for the disks; `None` if its client expects no such error.
fn refuse(command: &Command) -> Option<Applied> {
    let error = lock::Error::QuotaExceeded;
    match command {
        Command::Write { .. } => Some(Applied::Answered(error.into())),
        Command::Multi { operations, .. } => {
            let index = operations.iter().position(stores_in_tree).unwrap_or(0);
            Some(Applied::Answered(Body::MultiFailed(index as u32, error.into())))
        }
        Command::Catalog(transaction) => {
            let index = transaction.operations.iter().position(stores_in_catalog).unwrap_or(0);
            // No quota is 0, so that value stands for full disks.
            Some(Applied::Catalog(Err(vec![(index as u32, Refusal::Quota(0))]), Vec::new()))
        }
        Command::Open { .. } | Command::Attach { .. } | Command::Close { .. } | Command::Stop(_) => None,
    }
}
