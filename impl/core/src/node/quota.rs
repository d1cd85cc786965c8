//! The quota on stored bytes. A command that would exceed the quota is refused if any of its operations adds
//! data.
//!
//! These rules decide how entries execute, so they are part of the stored format and must not change. The
//! same holds for the functions that compute the weights (approximate sizes) of the state and of commands.

use super::client::Body;
use super::entry::Command;
use super::state::{Applied, State};
use crate::catalog::{self, Inventory, Record, Refusal};
use crate::lock::{self, Create, acl_weight};
use quorate_machine::Weigh;
use std::sync::Arc;

/// A health check's output is exempt from the quota up to this length, so that a cluster at its quota still
/// records health results.
pub(super) const FREE_OUTPUT_BYTES: usize = 8192;

/// Creating a catalog session or releasing a lock is exempt from the quota, if the operation weighs at most
/// this many bytes.
pub(super) const FREE_RECORD_BYTES: u64 = 2048;
/// The inventory (the services and checks) of a registered host may grow to this many bytes even when the
/// cluster is at its quota. A host reports check results by sending its whole inventory, so refusing the
/// inventory would also block those results.
pub(super) const FREE_INVENTORY_BYTES: u64 = 64 << 10;

impl State {
    /// The size that the quota counts: paths, keys and data, and a fixed amount for each znode, record and
    /// session.
    pub fn stored_bytes(&self) -> u64 {
        self.tree.weight() + self.null_data.weight() + self.catalog.stored_bytes()
    }

    /// The limit on [`State::stored_bytes`], if the cluster has one.
    pub fn quota(&self) -> Option<u64> {
        self.policy.quota().map(|quota| quota.bytes).filter(|bytes| *bytes > 0)
    }

    /// The error reply for a command that the quota refuses; `None` if the command may execute.
    pub(super) fn quota_refusal(&self, command: &Command) -> Option<Applied> {
        let quota = self.quota()?;
        if self.stored_bytes() + command.weight() <= quota {
            return None;
        }
        self.refuse_growth(command, quota)
    }

    /// The error reply for a command that would take the stored bytes above `quota`. Returns `None` if the
    /// command adds no data, and so may execute anyway.
    pub(super) fn refuse_growth(&self, command: &Command, quota: u64) -> Option<Applied> {
        let error = lock::Error::QuotaExceeded;
        match command {
            Command::Write { caller, operation } => {
                // If the session has expired or moved to another connection, let the write fail with
                // `SessionExpired` or `SessionMoved`. Those errors matter more to the client than the quota
                // error.
                self.check_connection(caller.session, caller.connection).ok()?;
                self.grows_tree(&operation.inner).then(|| Applied::Answered(error.into()))
            }
            Command::Multi { caller, operations } => {
                self.check_connection(caller.session, caller.connection).ok()?;
                let index = operations.iter().position(|operation| self.grows_tree(&operation.inner))?;
                Some(Applied::Answered(Body::MultiFailed(index as u32, error.into())))
            }
            Command::Catalog(transaction) => {
                let index =
                    transaction.operations.iter().position(|operation| self.grows_catalog(operation))?;
                Some(Applied::Catalog(Err(vec![(index as u32, Refusal::Quota(quota))]), Vec::new()))
            }
            Command::Open { .. } | Command::Attach { .. } | Command::Close { .. } | Command::Stop(_) => None,
        }
    }

    /// Whether the operation adds a znode, or makes a znode larger than it is in the current state.
    fn grows_tree(&self, operation: &lock::Operation) -> bool {
        let grows_data =
            |path, data: &lock::Data| self.tree.node(path).is_some_and(|old| data.len() > old.data.len());
        let grows_acl =
            |path, acl| self.tree.node(path).is_some_and(|old| acl_weight(acl) > acl_weight(&old.acl));

        match operation {
            // Creating a znode that already exists does not count as growth. Client recipes create parent
            // znodes without checking first, and rely on getting `NodeExists`.
            lock::Operation::Create(Create { path, data, acl, sequential, .. }) => {
                *sequential
                    || self.tree.node(path).is_none()
                    || grows_data(path, data)
                    || grows_acl(path, acl)
            }
            lock::Operation::Set { path, data, .. } => grows_data(path, data),
            lock::Operation::SetAcl { path, acl, .. } => grows_acl(path, acl),
            lock::Operation::Delete { .. } | lock::Operation::Check { .. } => false,
        }
    }

    /// Like [`State::grows_tree`], for the catalog. Registering one of the cluster's own servers never counts
    /// as growth. Nor does recording the result of a health check.
    fn grows_catalog(&self, operation: &catalog::Operation) -> bool {
        let record = match operation {
            catalog::Operation::Put(Record::Session(_), _) | catalog::Operation::Release(..)
                if operation.weight() <= FREE_RECORD_BYTES =>
            {
                return false;
            }
            catalog::Operation::Put(record, _) => record.clone(),
            catalog::Operation::Acquire(entry, _) | catalog::Operation::Release(entry, _) => {
                Record::Entry(Arc::clone(entry))
            }
            catalog::Operation::Define(check) => Record::Check(Arc::clone(check)),
            catalog::Operation::SyncHost(inventory, _) => return self.grows_host(inventory),
            _ => return false,
        };

        self.catalog.replaced_by(&record).is_none_or(|old| counted_weight(&record) > counted_weight(old))
    }

    fn grows_host(&self, inventory: &Inventory) -> bool {
        let node = Record::Node(Arc::clone(&inventory.node));
        let Some(old_node) = self.catalog.replaced_by(&node) else { return true };

        let old_records = self.catalog.records_of(&inventory.node.name);
        let old: u64 = old_records.iter().chain([old_node]).map(counted_weight).sum();
        let new: u64 = inventory.records.iter().chain([&node]).map(counted_weight).sum();
        new > old.max(FREE_INVENTORY_BYTES)
    }
}

/// A record's size, as used to decide whether a write adds data. It excludes the id of the session that has
/// locked a key, and the first `FREE_OUTPUT_BYTES` of a check's output.
pub(super) fn counted_weight(record: &Record) -> u64 {
    let free_bytes = match record {
        Record::Check(check) => check.output.len().min(FREE_OUTPUT_BYTES),
        Record::Entry(entry) => entry.session.len(),
        _ => 0,
    };
    record.weight() - free_bytes as u64
}
