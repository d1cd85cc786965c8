//! Whether a transaction may run.
//!
//! Operations name instances, checks and sessions by id, but rules name their *owners*: a service or a node. So the
//! stored records are read first. Replacing a record needs the rights to its old owner and to its new one.

use super::{Denial, Level, Resource, Scope};
use quorate_core::catalog::{
    Check, Condition, Found, Inventory, Name, Node, Operation, Query, Record, Refusal, Requirement, Target,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Why an operation is not executed.
#[derive(PartialEq, Debug)]
pub(crate) enum Rejection {
    Denied(Denial),
    Refused(Refusal),
}

impl From<Denial> for Rejection {
    fn from(denial: Denial) -> Rejection {
        Rejection::Denied(denial)
    }
}

type Owner = (Resource, Name);

/// The owner of a stored record.
fn owner_of(record: &Record) -> Option<Owner> {
    Some(match record {
        Record::Node(node) => (Resource::Node, node.name.clone()),
        Record::Service(service) => (Resource::Service, service.name.clone()),
        Record::Check(check) if check.service.is_empty() => (Resource::Node, check.node.clone()),
        Record::Check(check) => (Resource::Service, check.service_name.clone()),
        Record::Entry(entry) => (Resource::Key, entry.key.clone()),
        Record::Session(session) => (Resource::Session, session.node.clone()),
        _ => return None,
    })
}

/// The instance with this id, or the node if the id is empty.
fn parent(node: &Name, service: &Name) -> Target {
    if service.is_empty() {
        Target::Node(node.clone())
    } else {
        Target::Service(node.clone(), service.clone())
    }
}

fn normalize(target: &Target) -> Target {
    let lower = |name: &Name| Name::from(name.to_ascii_lowercase());
    match target {
        Target::Service(node, id) => Target::Service(lower(node), lower(id)),
        Target::Check(node, id) => Target::Check(lower(node), lower(id)),
        Target::Session(id) => Target::Session(lower(id)),
        other => other.clone(),
    }
}

/// The records that an operation names, except keys.
fn targets(operation: &Operation) -> Vec<Target> {
    match operation {
        Operation::Put(Record::Check(check), _) | Operation::Define(check) => {
            vec![Target::Check(check.node.clone(), check.id.clone()), parent(&check.node, &check.service)]
        }
        Operation::Put(record @ Record::Service(_), _) => vec![record.target()],
        Operation::Get(target) | Operation::Delete(target, _) => vec![target.clone()],
        Operation::Renew(id) => vec![Target::Session(id.clone())],
        Operation::RetainChecks { node, service, .. } => vec![parent(node, service)],
        Operation::Report { node, check, .. } => vec![Target::Check(node.clone(), check.clone())],
        _ => Vec::new(),
    }
}

/// What the decision about one transaction needs to know of the catalog.
#[derive(Default)]
pub(crate) struct Owners {
    by_target: BTreeMap<Target, Owner>,
    nodes: Vec<Arc<Node>>,
}

impl Owners {
    /// The queries whose results must be [added](Self::add).
    pub(crate) fn queries(operations: &[Operation]) -> BTreeSet<Query> {
        let mut queries = BTreeSet::new();
        for operation in operations {
            if matches!(operation, Operation::Put(Record::Node(_), _) | Operation::SyncHost(..)) {
                queries.insert(Query::Nodes);
            }
            for target in targets(operation) {
                queries.insert(match target {
                    Target::Service(node, id) => Query::Instance(node, id),
                    Target::Check(node, _) => Query::NodeChecks(node),
                    Target::Session(id) => Query::Session(id),
                    _ => continue,
                });
            }
        }
        queries
    }

    pub(crate) fn add(&mut self, found: &Found) {
        self.nodes.extend_from_slice(&found.nodes);

        let services = found.instances.iter().map(|instance| Record::Service(Arc::clone(&instance.service)));
        let checks = found.checks.iter().map(|(_, check)| Record::Check(Arc::clone(check)));
        let sessions = found.sessions.iter().cloned().map(Record::Session);
        for record in services.chain(checks).chain(sessions) {
            if let Some(owner) = owner_of(&record) {
                self.by_target.insert(normalize(&record.target()), owner);
            }
        }
    }

    fn get(&self, target: &Target) -> Option<Owner> {
        match target {
            Target::Node(name) => Some((Resource::Node, name.clone())),
            Target::Entry(key) => Some((Resource::Key, key.clone())),
            _ => self.by_target.get(&normalize(target)).cloned(),
        }
    }

    /// Whether this write leaves an existing node as it is.
    fn keeps_node(&self, node: &Node, condition: Condition) -> bool {
        let Some(old) = self.nodes.iter().find(|old| old.name.eq_ignore_ascii_case(&node.name)) else {
            return false;
        };

        let mut new = node.clone();
        new.indexes = old.indexes;
        condition == Condition::Missing || (condition == Condition::Always && new == **old)
    }
}

impl Scope {
    /// Fails with the position of each operation that must not run.
    ///
    /// A write that passes only because it would change nothing becomes a read, since the catalog may change before
    /// the transaction runs.
    pub(crate) fn check_transaction(
        &self,
        operations: &mut [Operation],
        owners: Owners,
    ) -> Result<(), Vec<(u32, Rejection)>> {
        // A registration repeats its node, and needs the right to it only for a change.
        if let [
            Operation::Put(Record::Node(node), condition),
            Operation::Put(Record::Service(_) | Record::Check(_), _),
            ..,
        ] = operations
            && !self.allows(Resource::Node, &node.name, Level::Write)
            && owners.keeps_node(node, *condition)
        {
            operations[0] = no_op();
        }

        let mut review = Review { scope: self, owners };
        let mut rejections = Vec::new();
        for (position, operation) in (0..).zip(operations) {
            if let Operation::Delete(target, None) = operation
                && review.owners.get(target).is_none()
            {
                *operation = no_op();
            }
            if *operation != no_op()
                && let Err(rejection) = review.check(operation)
            {
                rejections.push((position, rejection));
            }
        }
        if rejections.is_empty() { Ok(()) } else { Err(rejections) }
    }

    /// Whether a transaction may return this record.
    pub(crate) fn reads_record(&self, record: &Record) -> bool {
        owner_of(record).is_some_and(|(resource, name)| self.allows(resource, &name, Level::Read))
    }

    /// Removes the instances that are not writable, with their checks, and returns the names of their services. The
    /// health of the host's other instances must still reach the catalog.
    pub(crate) fn trim_inventory(&self, inventory: &mut Inventory) -> BTreeSet<Name> {
        let mut blocked = BTreeSet::new();
        let mut kept_ids = BTreeSet::new();
        inventory.records.retain(|record| match record {
            Record::Service(service) if self.allows(Resource::Service, &service.name, Level::Write) => {
                kept_ids.insert(service.id.to_ascii_lowercase());
                true
            }
            Record::Service(service) => {
                blocked.insert(service.name.clone());
                false
            }
            Record::Check(check) => {
                check.service.is_empty() || kept_ids.contains(&check.service.to_ascii_lowercase())
            }
            _ => false,
        });
        blocked
    }
}

/// An operation that always succeeds and returns nothing, because no key is empty.
fn no_op() -> Operation {
    Operation::Require(Name::default(), Requirement::Missing)
}

/// Checks the operations of a transaction in order.
struct Review<'s> {
    scope: &'s Scope,
    owners: Owners,
}

impl Review<'_> {
    fn check(&mut self, operation: &Operation) -> Result<(), Rejection> {
        match operation {
            Operation::Put(Record::Node(node), _) => self.put_node(node)?,
            Operation::Put(Record::Check(check), _) | Operation::Define(check) => self.put_check(check)?,
            Operation::Put(record, _) => {
                self.put(&record.target(), owner_of(record).ok_or(Denial::Internal)?)?
            }
            Operation::Get(target) => self.require(target, Level::Read, Refusal::Missing)?,
            Operation::Delete(target, _) => self.require(target, Level::Write, |_| Refusal::Index(0))?,
            // Its records are filtered.
            Operation::GetTree(_) => {}
            Operation::DeleteTree(prefix) => self.scope.require_writable_tree(prefix)?,
            Operation::Require(key, _) => self.scope.require(Resource::Key, key, Level::Read)?,
            Operation::Acquire(entry, _) | Operation::Release(entry, _) => {
                self.scope.require(Resource::Key, &entry.key, Level::Write)?
            }
            Operation::Renew(id) => {
                self.require(&Target::Session(id.clone()), Level::Write, Refusal::Missing)?
            }
            Operation::RetainChecks { node, service, .. } => {
                self.require(&parent(node, service), Level::Write, Refusal::Missing)?
            }
            Operation::Report { node, check, .. } => {
                self.require(&Target::Check(node.clone(), check.clone()), Level::Write, |_| {
                    Refusal::Unexpected
                })?
            }
            Operation::SyncHost(inventory, _) => self.sync_host(inventory)?,
            _ => return Err(Denial::Internal.into()),
        }
        Ok(())
    }

    /// Requires a right to a record's owner. `if_missing` gives the refusal that the catalog has for a missing record.
    fn require(
        &self,
        target: &Target,
        level: Level,
        if_missing: fn(Target) -> Refusal,
    ) -> Result<(), Rejection> {
        match self.owners.get(target) {
            Some((resource, name)) => Ok(self.scope.require(resource, &name, level)?),
            None => Err(Rejection::Refused(if_missing(target.clone()))),
        }
    }

    fn put(&mut self, target: &Target, new_owner: Owner) -> Result<(), Denial> {
        let old_owner = self.owners.get(target);
        for (resource, name) in old_owner.iter().chain([&new_owner]) {
            self.scope.require(*resource, name, Level::Write)?;
        }

        self.owners.by_target.insert(normalize(target), new_owner);
        Ok(())
    }

    fn put_check(&mut self, check: &Check) -> Result<(), Rejection> {
        let parent = parent(&check.node, &check.service);
        let owner = self.owners.get(&parent).ok_or(Rejection::Refused(Refusal::Missing(parent)))?;
        Ok(self.put(&Target::Check(check.node.clone(), check.id.clone()), owner)?)
    }

    fn put_node(&self, node: &Node) -> Result<(), Denial> {
        // The catalog removes another node that has the same id.
        for other in &self.owners.nodes {
            if !node.id.is_empty() && other.id.eq_ignore_ascii_case(&node.id) {
                self.scope.require(Resource::Node, &other.name, Level::Write)?;
            }
        }
        self.scope.require(Resource::Node, &node.name, Level::Write)
    }

    fn sync_host(&self, inventory: &Inventory) -> Result<(), Denial> {
        for record in &inventory.records {
            if let Record::Service(service) = record {
                self.scope.require(Resource::Service, &service.name, Level::Write)?;
            }
        }
        self.put_node(&inventory.node)
    }
}
