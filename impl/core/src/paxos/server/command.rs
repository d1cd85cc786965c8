//! The log entries and snapshot parts of a server, and its requests, responses and notices.

use super::clients::{Client, ClientId, CommandId, Limits, Refusal};
use crate::batch::Batch;
use crate::paxos::error::ConfigError;
use crate::paxos::message::{self, Slot};
use crate::paxos::state;
use quorate_machine::{NodeId, Weigh};
use serde::{Deserialize, Serialize};

/// The settings that are fixed for the life of a cluster. The same for every replica.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Config {
    /// The log's.
    pub log: state::Config,
    /// How many clients, and how much is remembered of each.
    pub clients: Limits,
    /// The number of slots between two snapshots; 0 for no snapshots. The log is cut off behind each.
    pub compact_every: u32,
}

impl Config {
    /// Everything that production wants.
    pub fn new(replicas: u16) -> Self {
        Config { log: state::Config::new(replicas), clients: Limits::default(), compact_every: 65_536 }
    }

    /// Whether a cluster may run with this.
    ///
    /// # Errors
    /// The first thing that is wrong.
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
    /// Open a session, named by the slot at which this is chosen, counted on from the residents' names.
    Open,
    /// Execute a client's command, unless it was executed before.
    Execute {
        /// The client, and the number of its command.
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

/// One chunk of a snapshot. Those of the client table come first.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ServerChunk<O, K> {
    /// Some of the sessions.
    Sessions(Batch<Client<O>>),
    /// A chunk of the state machine.
    State(K),
}

/// A request of a client. `C` is a command, `Q` a query.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Request<C, Q> {
    /// Open a session.
    Open,
    /// Execute a command once. To be sent again, with the same stamp and to any replica, until it is answered by
    /// anything but [`Response::NotLeader`] and [`Response::Full`].
    Execute {
        /// The client, and the number of its command.
        stamp: CommandId,
        /// The command to execute.
        command: C,
    },
    /// Answer from a state that has seen every command that was answered before this was asked.
    Read {
        /// The query to answer.
        query: Q,
    },
    /// Let another replica lead instead of the one that is asked.
    Transfer {
        /// The replica that is to lead.
        to: NodeId,
    },
    /// Finish what is under way, hand over, and never campaign again in this life.
    Stop,
}

/// A response to a client. `O` is the output of a command, `R` the answer to a query.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Response<O, R> {
    /// The session is open.
    Opened {
        /// Its name.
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
        /// The state had seen every slot before this one.
        index: Slot,
    },
    /// This replica does not lead, or no longer. A command may still come to be executed.
    NotLeader {
        /// The replica to ask instead, as far as this one knows.
        leader: Option<NodeId>,
    },
    /// There is no room. The command is not executed because of this request.
    Full,
    /// The command, or the session, was refused; the same on every replica.
    Refused(Refusal),
    /// The transfer is over: this replica no longer leads.
    Transferred {
        /// The new leader, as far as this replica knows.
        leader: Option<NodeId>,
    },
    /// There was no transfer; this replica still leads.
    NotTransferred,
    /// The replica will stop.
    Stopping,
}

/// The announcements of a server to its own process. `D` is a change of the state machine.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Notice<C, D = ()> {
    /// A notice of its log. Chosen values are executed by then, and an installed snapshot is restored.
    Log(message::Notice<Command<C>>),
    /// The entry at this slot changed something that others may watch. It is announced before whoever asked is answered, and
    /// before the log's own notice.
    Changed {
        /// The slot.
        at: Slot,
        /// The changes, in order.
        changes: Vec<D>,
    },
    /// A session had to make room for another. Announced by every replica that executes the slot.
    Evicted(ClientId),
    /// A snapshot of the state after exactly the slots before this one is being captured from now on.
    Capturing(Slot),
    /// The snapshot of the state before this slot is no snapshot of this state machine. The replica votes and keeps
    /// the log, and executes nothing until it has another.
    Unreadable(Slot),
}
