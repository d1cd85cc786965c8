//! The production catalog with one instance, and the translation between that catalog and the instance's check.
//!
//! One transaction registers the instance and defines its check. The index of that transaction is the incarnation of
//! the registration, which each command must name.

use quorate_core::balance::health::{HealthRequest, Incarnation, Notice, Status};
use quorate_core::catalog::{Catalog, Check, Node, Operation, Service, Target};
use quorate_machine::Replicated;
use serde::{Deserialize, Serialize};

const NODE: &str = "host";
const INSTANCE: &str = "web-1";
const CHECK: &str = "http";

/// What the catalog says about the instance.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Record {
    pub(super) incarnation: Incarnation,
    pub(super) status: Status,
}

impl Record {
    /// The request that passes this record to the check.
    pub(super) fn request(self) -> HealthRequest {
        HealthRequest::Registered { incarnation: self.incarnation, status: self.status, probe: 0 }
    }
}

/// What the check asks of the catalog.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Command {
    Report(Incarnation, Status),
    Deregister(Incarnation),
}

impl Command {
    /// The command for a notice of the check, if the notice needs one.
    pub(super) fn of(notice: Notice) -> Option<Command> {
        match notice {
            Notice::Became { incarnation, status } => Some(Command::Report(incarnation, status)),
            Notice::Reap(incarnation) => Some(Command::Deregister(incarnation)),
            Notice::Counted(_) | Notice::Calm => None,
        }
    }
}

/// The catalog, and the index of its next log entry.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub(super) struct Listing {
    catalog: Catalog,
    index: u64,
}

impl Listing {
    /// A catalog in which the instance has just been registered.
    pub(super) fn new() -> Listing {
        let mut listing = Listing { catalog: Catalog::default(), index: 0 };
        listing.execute(vec![Operation::put(Node::new(NODE, "10.0.0.7"))]);
        listing.replace();
        listing
    }

    /// The instance's record; `None` once it is removed.
    pub(super) fn record(&self) -> Option<Record> {
        let check = self.catalog.check(NODE, CHECK)?;
        let defined = check.defined.expect("expected a defined check to keep its index");
        Some(Record { incarnation: Incarnation(defined), status: check.status })
    }

    /// Removes the instance if it exists, and registers it anew, as critical.
    pub(super) fn replace(&mut self) {
        self.execute(vec![
            Operation::Delete(instance(), None),
            Operation::put(Service::new(NODE, INSTANCE, "web")),
            Operation::Define(Check::new(NODE, CHECK, INSTANCE, Status::Critical).into()),
        ]);
    }

    pub(super) fn apply(&mut self, command: Command) {
        let operation = match command {
            Command::Report(Incarnation(index), status) => Operation::Report {
                node: NODE.into(),
                check: CHECK.into(),
                defined: Some(index),
                status,
                output: "".into(),
            },
            Command::Deregister(Incarnation(index)) => Operation::Delete(instance(), Some(index)),
        };
        self.execute(vec![operation]);
    }

    fn execute(&mut self, operations: Vec<Operation>) {
        let before = self.catalog.clone();
        // The check learns of a refusal by reading the record.
        _ = self.catalog.apply(self.index, &operations.into());

        // An entry without an effect leaves no trace of its index. Reusing that index lets a retry lead back to the
        // same state, so that a livelock is a cycle.
        if self.catalog != before {
            self.index += 1;
        }
    }
}

fn instance() -> Target {
    Target::Service(NODE.into(), INSTANCE.into())
}
