//! The transactions, which are the actions of the model.

use super::state::{Id, Query, State, Timer, Value};
use quorate_spec::Kind;
use serde::{Deserialize, Serialize};

/// A transaction. Its kind is that of its first operation.
pub type Action = Vec<Operation>;

/// One step of a transaction.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Operation {
    /// Writes a node or an instance, defines a check, or opens a session. An existing check keeps its status.
    Register(Id, Value),
    /// Sets the status of a check, and restarts its TTL.
    Report(Id, Value),
    /// Restarts the TTL of this session.
    Renew(u8),
    /// Sets this key to 1; with an index, only if the key has it. A missing key has 0.
    Set(u8, Option<u64>),
    /// Sets this key to 0, and gives it to this session.
    Acquire(u8, u8),
    /// Sets this key to 0, and takes it from this session.
    Release(u8, u8),
    /// Removes a record.
    Delete(Id),
    /// Removes all keys.
    DeleteTree,
    /// Ends a timer that was started at this index.
    Elapse(Timer, u64),
}

impl Operation {
    pub(super) const KINDS: [&str; 9] =
        ["Register", "Report", "Renew", "Set", "Acquire", "Release", "Delete", "DeleteTree", "Elapse"];

    /// The name of its variant.
    pub fn kind(self) -> Kind {
        Kind(match self {
            Operation::Register(..) => "Register",
            Operation::Report(..) => "Report",
            Operation::Renew(_) => "Renew",
            Operation::Set(..) => "Set",
            Operation::Acquire(..) => "Acquire",
            Operation::Release(..) => "Release",
            Operation::Delete(_) => "Delete",
            Operation::DeleteTree => "DeleteTree",
            Operation::Elapse(..) => "Elapse",
        })
    }
}

/// The transaction that builds the initial state. Both nodes run service 0, and both sessions are on node 0, where each holds a key.
pub fn setup() -> Action {
    let records = [
        (Id::Node(0), Value::Address(0)),
        (Id::Node(1), Value::Address(0)),
        (Id::Instance(0), Value::Service(0)),
        (Id::Instance(1), Value::Service(0)),
        (Id::NodeCheck(0), Value::Passing),
        (Id::InstanceCheck(0), Value::Passing),
        (Id::InstanceCheck(1), Value::Critical),
        (Id::Session(0), Value::Bound(Id::InstanceCheck(0))),
        (Id::Session(1), Value::Bound(Id::Node(0))),
    ];
    let register = records.into_iter().map(|(id, value)| Operation::Register(id, value));
    // Session 0 acquires key 0, and session 1 acquires key 1.
    register.chain([Operation::Acquire(0, 0), Operation::Acquire(1, 1)]).collect()
}

/// The transactions that a search tries in `state`: each single operation and, if `has_pairs`, each ordered
/// pair.
pub fn offered(state: &State, has_pairs: bool) -> Vec<Action> {
    let operations = operations(state);
    let mut transactions: Vec<Action> = operations.iter().map(|operation| vec![*operation]).collect();
    if has_pairs {
        for first in &operations {
            for second in &operations {
                transactions.push(vec![*first, *second]);
            }
        }
    }
    transactions
}

/// The operations that a search tries in `state`, in a fixed order.
fn operations(state: &State) -> Vec<Operation> {
    let mut all: Vec<_> = Id::all().map(Operation::Delete).collect();
    all.push(Operation::DeleteTree);

    // There are two records of each kind.
    for number in 0..2 {
        all.push(Operation::Register(Id::Node(number), Value::Address(number)));
        for service in 0..2 {
            all.push(Operation::Register(Id::Instance(number), Value::Service(service)));
        }
        for check in [Id::NodeCheck(number), Id::InstanceCheck(number)] {
            all.push(Operation::Register(check, Value::Passing));
            all.push(Operation::Report(check, Value::Passing));
            all.push(Operation::Report(check, Value::Critical));
        }

        all.push(Operation::Register(Id::Session(number), Value::Bound(Id::NodeCheck(number))));
        all.push(Operation::Renew(number));

        // An unconditional write, one that requires a missing key, and a compare-and-set at the current
        // index.
        for expected_index in [None, Some(0), Some(state.indexes[&Query::Key(number)])] {
            all.push(Operation::Set(number, expected_index));
        }
        for session in 0..2 {
            all.push(Operation::Acquire(number, session));
            all.push(Operation::Release(number, session));
        }
    }

    // Each timer has a current expiry, and an outdated one.
    for (timer, since) in &state.timers {
        all.push(Operation::Elapse(*timer, *since));
        all.push(Operation::Elapse(*timer, since - 1));
    }
    all
}
