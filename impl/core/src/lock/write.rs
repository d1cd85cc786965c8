//! Writes: create, delete, set, and atomic batches of them.
//!
//! The order of the checks decides which error a request with several faults gets. It matches ZooKeeper 3.8
//! (`PrepRequestProcessor.pRequest2Txn`).

use super::{
    access::Authority,
    error::Error,
    message::{
        Acl, Caller, Change, Create, Data, Grant, Lifetime, Operation, Operations, Outcome, Output,
        Permissions, SessionId, Zxid,
    },
    state::{Held, Kind, Node, Path, Tree, is_due, parent, share_with_parent},
};
use quorate_machine::Weigh;

/// A change, together with the changed node's access list. The list decides which clients may be notified.
pub(crate) type Noted = (Change, Acl);

/// The zxid and the time of a write.
#[derive(Clone, Copy)]
pub(crate) struct Moment {
    pub(crate) zxid: Zxid,
    pub(crate) ms: u64,
}

/// What has happened to a child of a node.
#[derive(Clone, Copy)]
enum ChildChange {
    Created,
    Deleted,
}

/// An undo record: the previous state of the nodes that an operation may change.
struct Undo {
    /// The parent, with its path.
    parent_node: Option<(String, Node)>,
    path: String,
    node: Option<Node>,
}

impl Undo {
    /// Records the path of a created node, which for a sequential node is known only after the operation.
    fn after(self, outcome: &Outcome) -> Undo {
        match outcome {
            Outcome::Created { path, .. } => Undo { path: path.clone(), node: None, ..self },
            Outcome::Deleted | Outcome::Set(_) | Outcome::Checked => self,
        }
    }
}

/// The maximum time to live, as in ZooKeeper: 34 years.
const MAX_TTL_MS: u64 = (1 << 40) - 1;

/// The greatest number of a sequential node. It is the last one with ten digits, so that names sort as
/// numbers do. ZooKeeper's counter turns negative after 2,147,483,647.
const MAX_SEQUENCE_NUMBER: u64 = 9_999_999_999;

impl Tree {
    /// Applies the operations of an open session atomically.
    pub(super) fn write(
        &mut self,
        now: Moment,
        caller: &Caller,
        operations: &Operations,
        changes: &mut Vec<Noted>,
    ) -> Output {
        match operations {
            Operations::One(operation) => match self.perform(now, caller, operation, changes) {
                Ok(outcome) => Output::One(outcome),
                Err(error) => Output::Refused(error),
            },
            Operations::Many(operations) => match self.perform_all(now, caller, operations.iter(), changes) {
                Ok(outcomes) => Output::Many(outcomes),
                Err((at, error)) => Output::RefusedAt { at, error },
            },
        }
    }

    /// Performs all operations, or none. The error has the index of the one that failed.
    pub(crate) fn perform_all<'o>(
        &mut self,
        now: Moment,
        caller: &impl Authority,
        operations: impl ExactSizeIterator<Item = &'o Operation>,
        changes: &mut Vec<Noted>,
    ) -> Result<Vec<Outcome>, (u32, Error)> {
        let mut undo_log = Vec::new();
        let earlier_changes = changes.len();
        let mut outcomes = Vec::with_capacity(operations.len());

        for operation in operations {
            let undo = self.undo_record(operation);
            match self.perform(now, caller, operation, changes) {
                Ok(outcome) => {
                    undo_log.push(undo.after(&outcome));
                    outcomes.push(outcome);
                }
                Err(error) => {
                    for undo in undo_log.into_iter().rev() {
                        self.undo(undo);
                    }
                    changes.truncate(earlier_changes);
                    return Err((outcomes.len() as u32, error));
                }
            }
        }

        Ok(outcomes)
    }

    /// Builds the undo record for an operation, by saving the nodes that the operation may change.
    fn undo_record(&self, operation: &Operation) -> Undo {
        let path = match operation {
            Operation::Create(Create { path, .. })
            | Operation::Delete { path, .. }
            | Operation::Set { path, .. }
            | Operation::SetAcl { path, .. }
            | Operation::Check { path, .. } => path,
        };

        let parent_path = parent(path);
        let parent_node = self.node(parent_path).map(|node| (parent_path.to_owned(), node.clone()));
        Undo { parent_node, path: path.clone(), node: self.node(path).cloned() }
    }

    /// Puts a node and its parent back into their saved states.
    fn undo(&mut self, undo: Undo) {
        self.detach_node(&undo.path);
        if let Some(node) = undo.node
            && let Ok(path) = Path::try_from(undo.path)
        {
            self.insert_node(path, node);
        }

        if let Some((parent_path, saved)) = undo.parent_node {
            self.nodes.update(&parent_path, |parent| *parent = saved);
        }
    }

    /// Performs one operation. A failed one changes nothing.
    pub(crate) fn perform(
        &mut self,
        now: Moment,
        caller: &impl Authority,
        operation: &Operation,
        changes: &mut Vec<Noted>,
    ) -> Result<Outcome, Error> {
        match operation {
            Operation::Create(create) => self.create(now, caller, create, changes),
            Operation::Delete { path, expected } => self.delete(now.zxid, caller, path, *expected, changes),
            Operation::Set { path, data, expected } => {
                let node = self.existing_node(path)?;
                caller.permit(&node.acl, Permissions::WRITE)?;
                check_version(node.version, *expected)?;
                self.set(now, path, data, changes)
            }
            Operation::SetAcl { path, acl, expected } => self.set_acl(caller, path, acl, *expected),
            Operation::Check { path, expected } => {
                let node = self.existing_node(path)?;
                caller.permit(&node.acl, Permissions::READ)?;
                check_version(node.version, *expected)?;
                Ok(Outcome::Checked)
            }
        }
    }

    /// Creates a node, after checking the arguments, the right to create under its parent, and the limits.
    fn create(
        &mut self,
        now: Moment,
        caller: &impl Authority,
        create: &Create,
        changes: &mut Vec<Noted>,
    ) -> Result<Outcome, Error> {
        let has_invalid_ttl = matches!(create.lifetime, Lifetime::Ttl(ms) if !(1..=MAX_TTL_MS).contains(&ms));
        if !create.path.starts_with('/') || has_invalid_ttl {
            return Err(Error::BadArguments);
        }

        let parent_path = parent(&create.path);
        let acl = caller.resolve(&create.acl)?;
        let parent_node = self.node(parent_path).ok_or(Error::NoNode)?;
        caller.permit(&parent_node.acl, Permissions::CREATE)?;

        let path = if create.sequential {
            // `births` counts the children ever created, so a number is never reused.
            if parent_node.births > MAX_SEQUENCE_NUMBER {
                return Err(Error::QuotaExceeded);
            }
            format!("{}{:010}", create.path, parent_node.births)
        } else {
            create.path.clone()
        };

        let path = Path::try_from(path)?;
        if self.node(path.as_str()).is_some() {
            return Err(Error::NodeExists);
        }
        if matches!(parent_node.kind, Kind::Ephemeral(_)) {
            return Err(Error::NoChildrenForEphemerals);
        }

        let kind = Kind::of(create.lifetime, caller.session());
        self.check_acl_size(acl.iter())?;
        let acl = share_with_parent(acl, parent_node);
        self.check_limits(&path, &create.data, kind)?;

        let node = Node::new(create.data.clone(), acl, kind, now.zxid, now.ms);
        let outcome = Outcome::Created { path: path.as_str().to_owned(), stat: node.stat() };
        changes.push((Change::Created(path.as_str().to_owned()), node.acl.clone()));
        self.insert_node(path, node);
        self.update_parent(parent_path, now.zxid, ChildChange::Created, changes);
        Ok(outcome)
    }

    /// Deletes a childless node, if it has the `expected` version. The permission is that of the parent.
    fn delete(
        &mut self,
        now: Zxid,
        caller: &impl Authority,
        path: &str,
        expected: Option<i32>,
        changes: &mut Vec<Noted>,
    ) -> Result<Outcome, Error> {
        if path == "/" || !path.starts_with('/') {
            return Err(Error::BadArguments);
        }

        let parent_node = self.node(parent(path)).ok_or(Error::NoNode)?;
        caller.permit(&parent_node.acl, Permissions::DELETE)?;

        let node = self.node(path).ok_or(Error::NoNode)?;
        check_version(node.version, expected)?;
        if node.children > 0 {
            return Err(Error::NotEmpty);
        }

        self.remove(now, path, changes);
        Ok(Outcome::Deleted)
    }

    /// Replaces a node's access list, if that has the `expected` version. As in ZooKeeper, no watch fires.
    fn set_acl(
        &mut self,
        caller: &impl Authority,
        path: &str,
        acl: &Acl,
        expected: Option<i32>,
    ) -> Result<Outcome, Error> {
        let acl = caller.resolve(acl)?;
        let node = self.existing_node(path)?;
        self.check_acl_size(acl.iter())?;
        caller.permit(&node.acl, Permissions::ADMIN)?;
        check_version(node.acl_version, expected)?;

        let change = |node: &mut Node| {
            node.acl = acl;
            node.acl_version = node.acl_version.wrapping_add(1);
            node.stat()
        };
        let stat = self.nodes.update(path, change).ok_or(Error::NoNode)?;
        Ok(Outcome::Set(stat))
    }

    /// Replaces a node's data and raises its version. The caller has checked the permission and the expected version.
    fn set(
        &mut self,
        now: Moment,
        path: &str,
        data: &Data,
        changes: &mut Vec<Noted>,
    ) -> Result<Outcome, Error> {
        if data.len() > self.limits.data_bytes as usize {
            return Err(Error::QuotaExceeded);
        }

        let change = |node: &mut Node| {
            node.data = data.clone();
            node.changed = now.zxid;
            node.changed_ms = now.ms;
            node.version = node.version.wrapping_add(1);
            (node.stat(), node.acl.clone())
        };

        let (stat, acl) = self.nodes.update(path, change).ok_or(Error::NoNode)?;
        changes.push((Change::Data(path.to_owned()), acl));
        Ok(Outcome::Set(stat))
    }

    /// Looks up the node at `path`. Fails if the path does not begin with a slash, or if there is no such node.
    fn existing_node(&self, path: &str) -> Result<&Node, Error> {
        if !path.starts_with('/') {
            return Err(Error::BadArguments);
        }
        self.node(path).ok_or(Error::NoNode)
    }

    /// Checks the size of an access list, which has the same limit as a node's data.
    fn check_acl_size<'a>(&self, grants: impl Iterator<Item = &'a Grant>) -> Result<(), Error> {
        let bytes: u64 = grants.map(Weigh::weight).sum();
        if bytes <= self.limits.data_bytes.into() { Ok(()) } else { Err(Error::QuotaExceeded) }
    }

    /// Checks that a new node stays within the limits.
    fn check_limits(&self, path: &Path, data: &Data, kind: Kind) -> Result<(), Error> {
        let limits = &self.limits;
        if path.as_str().len() > limits.path_bytes as usize {
            return Err(Error::BadArguments);
        }

        let ephemerals = match kind {
            Kind::Ephemeral(session) => self.session(session).map_or(0, |session| session.ephemerals),
            Kind::Persistent | Kind::Container | Kind::Ttl(_) => 0,
        };
        let fits = data.len() <= limits.data_bytes as usize
            && self.nodes.len() < limits.nodes as usize
            && ephemerals < limits.ephemerals;
        if fits { Ok(()) } else { Err(Error::QuotaExceeded) }
    }

    /// Adds a node and its index entries, but leaves its parent's child count unchanged.
    fn insert_node(&mut self, path: Path, node: Node) {
        if let Kind::Ephemeral(session) = node.kind {
            self.ephemerals.insert(Held { session, path: path.clone() }, ());
            self.sessions.update(&session, |session| session.ephemerals += 1);
        }
        if node.kind.is_reapable() {
            self.reapable.insert(path.clone(), ());
        }
        self.nodes.insert(path, node);
    }

    /// Removes a node and its index entries, but leaves its parent's child count unchanged.
    fn detach_node(&mut self, path: &str) -> Option<Path> {
        let (path, node) = self.nodes.remove(path)?;
        if node.kind.is_reapable() {
            self.reapable.remove(&path);
        }

        if let Kind::Ephemeral(session) = node.kind {
            self.ephemerals.remove(&Held { session, path: path.clone() });
            self.sessions.update(&session, |session| session.ephemerals -= 1);
        }
        Some(path)
    }

    /// Removes a node without children.
    pub(crate) fn remove(&mut self, now: Zxid, path: &str, changes: &mut Vec<Noted>) {
        let Some(acl) = self.node(path).map(|node| node.acl.clone()) else { return };
        let Some(path) = self.detach_node(path) else { return };
        changes.push((Change::Deleted(path.as_str().to_owned()), acl));
        self.update_parent(path.parent(), now, ChildChange::Deleted, changes);
    }

    /// Updates the node at `path` after a child was created or deleted.
    fn update_parent(&mut self, path: &str, now: Zxid, child: ChildChange, changes: &mut Vec<Noted>) {
        let change = |node: &mut Node| {
            match child {
                ChildChange::Created => {
                    node.births += 1;
                    node.children += 1;
                }
                ChildChange::Deleted => node.children -= 1,
            }
            node.children_changed = now;
            node.acl.clone()
        };

        if let Some(acl) = self.nodes.update(path, change) {
            changes.push((Change::Children(path.to_owned()), acl));
        }
    }

    /// Removes a container or TTL node if it is still expired. A child may have been created since the leader
    /// proposed the removal.
    pub(crate) fn reap(&mut self, now: Moment, path: &str, changes: &mut Vec<Noted>) -> Output {
        if !self.node(path).is_some_and(|node| is_due(node, now.ms)) {
            return Output::Void;
        }
        self.remove(now.zxid, path, changes);
        Output::Done
    }

    /// Removes every ephemeral node of a session.
    pub(super) fn remove_ephemerals(&mut self, now: Zxid, session: SessionId, changes: &mut Vec<Noted>) {
        let paths: Vec<Path> = self.ephemerals(session).cloned().collect();
        for path in &paths {
            self.remove(now, path.as_str(), changes);
        }
    }
}

fn check_version(version: i32, expected: Option<i32>) -> Result<(), Error> {
    match expected {
        Some(expected) if expected != version => Err(Error::BadVersion),
        _ => Ok(()),
    }
}
