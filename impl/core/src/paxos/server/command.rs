//! A server's log entries, snapshot chunks, requests, responses and notices.

use super::clients::{Client, ClientId, CommandId, Limits, Refusal};
use crate::batch::Batch;
use crate::paxos::error::ConfigError;
use crate::paxos::history::LogHash;
use crate::paxos::message::{self, Slot};
use crate::paxos::state;
use quorate_machine::{NodeId, Weigh};
use serde::{Deserialize, Serialize};

/// The settings of a server. Use the same for every replica, for the cluster's lifetime.
///
/// Changing `clients` is unsafe, because its limits decide which commands execute. `compact_every` decides only when snapshots are
/// taken, so it may be lowered at a restart, but no check covers that. See [`state::Config`] for `log`.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Config {
    /// The settings of the replicated log.
    pub log: state::Config,
    /// The size limits of the client table.
    pub clients: Limits,
    /// The number of slots between two snapshots; 0 for no snapshots. The log is truncated after each snapshot.
    pub compact_every: u32,
}

impl Config {
    /// The production defaults for a cluster of this size.
    pub fn new(replicas: u16) -> Self {
        Config { log: state::Config::new(replicas), clients: Limits::default(), compact_every: 65_536 }
    }

    /// Checks that a cluster can run with this configuration.
    ///
    /// # Errors
    /// The first problem found.
    pub fn validate(&self) -> Result<(), ConfigError> {
        if self.clients.pipeline == 0 {
            return Err(ConfigError::Zero { limit: "pipeline" });
        }
        self.log.validate()
    }
}

/// An entry of the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Command<C> {
    /// Open a session. The new client id is this entry's slot number plus the number of static clients.
    Open,
    /// Execute a client's command, unless it was executed before.
    Execute {
        /// The command's id: its client and sequence number.
        stamp: CommandId,
        /// The command to execute.
        command: C,
    },
}

impl<C: Weigh> Weigh for Command<C> {
    #[inline]
    fn weight(&self) -> u64 {
        match self {
            Command::Open => 1,
            Command::Execute { command, .. } => command.weight(),
        }
    }
}

/// One chunk of a snapshot. The chunks of the client table come first.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ServerChunk<O, K> {
    /// A chunk of the client table.
    Sessions(Batch<Client<O>>),
    /// A chunk of the state machine.
    State(K),
    /// The hash of the log, if it has one. It is the last chunk.
    Hash(LogHash),
}

/// A request of a client. `C` is a command, `Q` a query.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Request<C, Q> {
    /// Open a session.
    Open,
    /// Execute a command once. Retry with the same `stamp`, at any replica, until the response is neither
    /// [`Response::NotLeader`] nor [`Response::Full`].
    Execute {
        /// The command's id: its client and sequence number.
        stamp: CommandId,
        /// The command to execute.
        command: C,
    },
    /// A linearizable read: it sees every command that completed before this request.
    Read {
        /// The query to answer.
        query: Q,
    },
    /// Transfer leadership from this replica to another.
    Transfer {
        /// The replica that is to lead.
        to: NodeId,
    },
    /// Finish the commands in flight, transfer leadership, and do not campaign again until a restart.
    Stop,
}

/// A response to a client. `O` is the output of a command, `R` the answer to a query.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Response<O, R> {
    /// The session is open.
    Opened {
        /// The client id to use in this session.
        client: ClientId,
    },
    /// The command was executed, now or earlier.
    Done {
        /// The output of its execution.
        output: O,
    },
    /// The answer to a query.
    Answer {
        /// The answer.
        answer: R,
        /// The answer reflects every slot before this one.
        index: Slot,
    },
    /// This replica is not the leader, or has lost leadership. The command may still be executed.
    NotLeader {
        /// The replica to ask instead, as far as this one knows.
        leader: Option<NodeId>,
    },
    /// The leader's queue is full, so the request was rejected. An earlier attempt of the same command may
    /// still be executed.
    Full,
    /// The command or session was refused. Every replica gives the same refusal.
    Refused(Refusal),
    /// The leadership transfer is complete: this replica no longer leads.
    Transferred {
        /// The new leader, as far as this replica knows.
        leader: Option<NodeId>,
    },
    /// The leadership transfer failed; this replica still leads.
    NotTransferred,
    /// The replica will stop.
    Stopping,
}

/// A notification from a server to the program that hosts it. `D` describes a change to the state machine.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Notice<C, D = ()> {
    /// A notice of the log. The server publishes it after executing the chosen values or restoring the
    /// installed snapshot.
    Log(message::Notice<Command<C>>),
    /// Executing the entry at this slot changed the state machine in ways that watchers may need to know.
    /// Published before the reply to the entry's client, and before the log's own notice for the slot.
    Changed {
        /// The slot.
        at: Slot,
        /// The changes, in order.
        changes: Vec<D>,
    },
    /// This client's session was evicted to make space for a new one. Every replica publishes this notice.
    Evicted(ClientId),
    /// The server has started to capture a snapshot of the state after exactly the slots before this one.
    Capturing(Slot),
    /// The state machine could not be restored from the snapshot that ends at this slot. The replica still votes and
    /// keeps the log, but executes nothing until it gets another snapshot.
    Unreadable(Slot),
}
