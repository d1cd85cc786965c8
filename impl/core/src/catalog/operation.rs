//! The commands of the catalog, and their results.

use super::record::{Check, Entry, Name, Node, Record, Service, Target, weigh};
use crate::balance::health::Status;
use quorate_machine::{NodeId, Weigh};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Operations that take effect together, or not at all. Each sees the effects of those before it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
#[serde(transparent)]
pub struct Transaction {
    /// The operations.
    pub operations: Vec<Operation>,
}

/// The records that a transaction read or wrote, or else all its refusals. Each comes with the position of its operation.
pub type Outcome = Result<Vec<(u32, Record)>, Vec<(u32, Refusal)>>;

/// One step of a transaction.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Operation {
    /// Creates or replaces a record, and returns it. A key keeps its holder. A session cannot be replaced.
    Put(Record, Condition),
    /// Returns a record, which must exist.
    Get(Target),
    /// Removes a record with all that depends on it; if an index is given, only at that modify index. Only a missing key passes that test.
    Delete(Target, Option<u64>),
    /// Returns the keys with this prefix.
    GetTree(Name),
    /// Removes the keys with this prefix.
    DeleteTree(Name),
    /// Tests a key, and returns it.
    Require(Name, Requirement),
    /// Writes a key, and makes this session its holder.
    Acquire(Arc<Entry>, Name),
    /// Writes a key that this session holds, and frees it without a lock-delay.
    Release(Arc<Entry>, Name),
    /// Restarts the TTL of a session, and returns the session.
    Renew(Name),
    /// Registers a check for its node's server to run, and restarts its timers. An existing check keeps its status and output.
    Define(Arc<Check>),
    /// Removes the checks of an instance, except those that are listed.
    RetainChecks {
        /// The node.
        node: Name,
        /// The id of the instance.
        service: Name,
        /// The ids of the checks that stay.
        checks: Vec<Name>,
    },
    /// Sets the result of a check that a server runs.
    Report {
        /// The node.
        node: Name,
        /// The id of the check.
        check: Name,
        /// For a probe's result, the [`Check::defined`] that the check must still have. `None` for a TTL check, whose TTL restarts.
        defined: Option<u64>,
        /// The status.
        status: Status,
        /// The output.
        output: Name,
    },
    /// Registers a server as a node whose [`SERVER_CHECK`](super::SERVER_CHECK) passes.
    Join(NodeId, Arc<Member>),
    /// Ends a timer, if it still runs since this index.
    Elapse(Timer, u64),
    /// Sets the number of tombstones and other change indexes beyond which all are dropped. See [`Catalog::index`](super::Catalog::index).
    LimitTopics(u32),
    /// Replaces the records of a host that has this [stamp](super::HostStatus::stamp), and counts it as alive. Returns its node, with
    /// the new stamp as the modify index. Needs format 1.
    SyncHost(Arc<Inventory>, u64),
}

/// When [`Operation::Put`] writes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Condition {
    /// In any case.
    Always,
    /// If the record has this modify index, where 0 means that it is missing. Otherwise the operation is refused.
    Index(u64),
    /// If the record is missing. Otherwise the operation returns the existing one.
    Missing,
}

/// What [`Operation::Require`] tests.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Requirement {
    /// The key has this modify index.
    Index(u64),
    /// This session holds the key; or nobody, if it is empty.
    Holder(Name),
    /// The key does not exist.
    Missing,
}

/// How a server appears in the catalog.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Member {
    /// Its node.
    pub node: Arc<Node>,
    /// Its own service, on that node.
    pub service: Arc<Service>,
    /// The silence after which the leader reports it as failed; 0 for never. A leader waits at least until it would have noticed
    /// its own isolation.
    pub timeout_ms: u64,
}

/// Something that happens after a time. Names are in lower case.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Timer {
    /// This session expires.
    Session(Name),
    /// This key can be acquired again.
    LockDelay(Name),
    /// The TTL check with this node and id becomes critical.
    Ttl(Name, Name),
    /// The instance of the critical check with this node and id is removed.
    Critical(Name, Name),
    /// This server is reported as failed.
    Server(NodeId),
    /// This host is reported as failed.
    Host(Name),
    /// This failed host is removed.
    FailedHost(Name),
}

/// Why an operation failed.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Refusal {
    /// This record does not exist.
    Missing(Target),
    /// The record exists.
    Exists,
    /// The record has this modify index; 0 if it is missing.
    Index(u64),
    /// The key has this holder; none if it is empty.
    Holder(Name),
    /// The key is in its lock-delay.
    Delayed,
    /// The session's check with this id is critical.
    Critical(Name),
    /// The name belongs to this live server, which has another id; or the id belongs to this live host.
    Reserved(Arc<Node>),
    /// The name, id or key of the record is empty.
    Unnamed,
    /// The check is missing, or does not take this kind of report.
    Unexpected,
    /// The host's agent has reached its limit of instances and checks.
    HostFull,
    /// The operation adds data, and the cluster has reached its quota of this many bytes. With 0, a majority of the
    /// servers has no disk space for the operation, whether or not it adds data.
    Quota(u64),
    /// The host's agent cannot write a new registration to its disk.
    HostDisk,
}

impl Member {
    /// A server with this node and service.
    pub fn new(node: Node, service: Service, timeout_ms: u64) -> Member {
        let service = Service { node: node.name.clone(), ..service };
        Member { node: node.into(), service: service.into(), timeout_ms }
    }
}

impl Operation {
    /// Writes a record without a condition.
    pub fn put(record: impl Into<Record>) -> Operation {
        Operation::Put(record.into(), Condition::Always)
    }
}

impl Transaction {
    /// Whether no operation can change anything.
    pub fn is_read_only(&self) -> bool {
        self.operations.iter().all(|operation| {
            matches!(operation, Operation::Get(_) | Operation::GetTree(_) | Operation::Require(..))
        })
    }
}

impl From<Vec<Operation>> for Transaction {
    fn from(operations: Vec<Operation>) -> Transaction {
        Transaction { operations }
    }
}

impl Weigh for Transaction {
    fn weight(&self) -> u64 {
        self.operations.iter().map(Weigh::weight).sum()
    }
}

impl Weigh for Operation {
    fn weight(&self) -> u64 {
        match self {
            Operation::Put(record, _) => record.weight(),
            Operation::Get(target) | Operation::Delete(target, _) => target.key().weight(),
            Operation::Require(key, Requirement::Holder(session)) => weigh([key, session]),
            Operation::GetTree(text)
            | Operation::DeleteTree(text)
            | Operation::Require(text, _)
            | Operation::Renew(text) => weigh([text]),
            Operation::Acquire(entry, session) | Operation::Release(entry, session) => {
                Record::Entry(Arc::clone(entry)).weight() + weigh([session])
            }
            Operation::Define(check) => Record::Check(Arc::clone(check)).weight(),
            Operation::RetainChecks { node, service, checks } => weigh(checks.iter().chain([node, service])),
            Operation::Report { node, check, output, .. } => weigh([node, check, output]),
            Operation::Join(_, member) => {
                Record::Node(Arc::clone(&member.node)).weight()
                    + Record::Service(Arc::clone(&member.service)).weight()
            }
            Operation::Elapse(timer, _) => timer.key().weight(),
            Operation::LimitTopics(_) => 1,
            Operation::SyncHost(inventory, _) => inventory.weight(),
        }
    }
}

/// All that a host's agent has registered. This is a stored format.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Inventory {
    /// The host.
    pub node: Arc<Node>,
    /// Its instances, and then its checks. Any other record is ignored.
    pub records: Vec<Record>,
    /// The silence after which the leader reports it as failed.
    pub timeout_ms: u64,
}

impl Inventory {
    /// The inventory of a host with these instances and checks.
    pub fn new(node: Arc<Node>, records: Vec<Record>, timeout_ms: u64) -> Inventory {
        Inventory { node, records, timeout_ms }
    }
}

impl Weigh for Inventory {
    fn weight(&self) -> u64 {
        Record::Node(Arc::clone(&self.node)).weight() + self.records.iter().map(Weigh::weight).sum::<u64>()
    }
}
