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
    state::{Held, Kind, Node, Path, Tree, is_due, parent, shared},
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
        let mut undone = Vec::new();
        let noted = changes.len();
        let mut outcomes = Vec::with_capacity(operations.len());
        for operation in operations {
            let undo = self.before(operation);
            match self.perform(now, caller, operation, changes) {
                Ok(outcome) => {
                    undone.push(undo.after(&outcome));
                    outcomes.push(outcome);
                }
                Err(error) => {
                    for undo in undone.into_iter().rev() {
                        self.undo(undo);
                    }
                    changes.truncate(noted);
                    return Err((outcomes.len() as u32, error));
                }
            }
        }
        Ok(outcomes)
    }

    /// Builds the undo record for an operation, by saving the nodes that the operation may change.
    fn before(&self, operation: &Operation) -> Undo {
        let path = match operation {
            Operation::Create(Create { path, .. })
            | Operation::Delete { path, .. }
            | Operation::Set { path, .. }
            | Operation::SetAcl { path, .. }
            | Operation::Check { path, .. } => path,
        };
        let above = parent(path).to_owned();
        let parent_node = self.node(&above).cloned().map(|node| (above, node));
        Undo { parent_node, path: path.clone(), node: self.node(path).cloned() }
    }

    fn undo(&mut self, undo: Undo) {
        self.take(&undo.path);
        if let (Some(node), Ok(path)) = (undo.node, Path::try_from(undo.path)) {
            self.insert_node(path, node);
        }
        if let Some((above, node)) = undo.parent_node {
            self.nodes.update_at(|other| other.order(&above), |now| *now = node);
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
            Operation::Delete { path, expected } => {
                let above = self.node(above(path)?).ok_or(Error::NoNode)?;
                caller.permit(&above.acl, Permissions::DELETE)?;
                let node = self.node(path).ok_or(Error::NoNode)?;
                is_version(node.version, *expected)?;
                (node.children == 0).then_some(()).ok_or(Error::NotEmpty)?;
                self.remove(now.zxid, path, changes);
                Ok(Outcome::Deleted)
            }
            Operation::Set { path, data, expected } => {
                let node = self.named(path)?;
                caller.permit(&node.acl, Permissions::WRITE)?;
                is_version(node.version, *expected)?;
                self.set(now, path, data, changes)
            }
            Operation::SetAcl { path, acl, expected } => {
                let acl = caller.resolve(acl)?;
                let node = self.named(path)?;
                self.check_acl_size(acl.iter())?;
                caller.permit(&node.acl, Permissions::ADMIN)?;
                is_version(node.acl_version, *expected)?;

                let change = |node: &mut Node| {
                    node.acl = acl;
                    node.acl_version = node.acl_version.wrapping_add(1);
                    node.stat()
                };
                self.nodes.update_at(|other| other.order(path), change).map(Outcome::Set).ok_or(Error::NoNode)
            }
            Operation::Check { path, expected } => {
                let node = self.named(path)?;
                caller.permit(&node.acl, Permissions::READ)?;
                is_version(node.version, *expected)?;
                Ok(Outcome::Checked)
            }
        }
    }

    fn create(
        &mut self,
        now: Moment,
        caller: &impl Authority,
        create: &Create,
        changes: &mut Vec<Noted>,
    ) -> Result<Outcome, Error> {
        let is_valid = create.path.starts_with('/')
            && !matches!(create.lifetime, Lifetime::Ttl(ms) if !(1..=MAX_TTL_MS).contains(&ms));
        is_valid.then_some(()).ok_or(Error::BadArguments)?;

        let over = parent(&create.path);
        let acl = caller.resolve(&create.acl)?;
        let above = self.node(over).ok_or(Error::NoNode)?;
        caller.permit(&above.acl, Permissions::CREATE)?;

        let path = match create.sequential {
            true if above.births > MAX_SEQUENCE_NUMBER => return Err(Error::QuotaExceeded),
            true => format!("{}{:010}", create.path, above.births),
            false => create.path.clone(),
        };

        let path = Path::try_from(path)?;
        if self.node(path.as_str()).is_some() {
            return Err(Error::NodeExists);
        }
        if matches!(above.kind, Kind::Ephemeral(_)) {
            return Err(Error::NoChildrenForEphemerals);
        }

        let kind = Kind::of(create.lifetime, caller.session());
        self.check_acl_size(acl.iter())?;
        let acl = shared(acl, above);
        self.check_limits(&path, &create.data, kind)?;

        let node = Node::new(create.data.clone(), acl, kind, now.zxid, now.ms);
        let outcome = Outcome::Created { path: path.as_str().to_owned(), stat: node.stat() };
        changes.push((Change::Created(path.as_str().to_owned()), node.acl.clone()));
        self.insert_node(path, node);
        self.update_parent(over, now.zxid, 1, changes);
        Ok(outcome)
    }

    fn set(
        &mut self,
        now: Moment,
        path: &str,
        data: &Data,
        changes: &mut Vec<Noted>,
    ) -> Result<Outcome, Error> {
        (data.len() <= self.limits.data_bytes as usize).then_some(()).ok_or(Error::QuotaExceeded)?;
        let change = |node: &mut Node| {
            node.data = data.clone();
            node.changed = now.zxid;
            node.changed_ms = now.ms;
            node.version = node.version.wrapping_add(1);
            (node.stat(), node.acl.clone())
        };
        let (stat, acl) = self.nodes.update_at(|other| other.order(path), change).ok_or(Error::NoNode)?;
        changes.push((Change::Data(path.to_owned()), acl));
        Ok(Outcome::Set(stat))
    }

    /// Looks up the node at `path`. Fails if the path does not begin with a slash, or if there is no such node.
    fn named(&self, path: &str) -> Result<&Node, Error> {
        path.starts_with('/').then_some(()).ok_or(Error::BadArguments)?;
        self.node(path).ok_or(Error::NoNode)
    }

    /// Checks the size of an access list, which has the same limit as a node's data.
    fn check_acl_size<'a>(&self, grants: impl Iterator<Item = &'a Grant>) -> Result<(), Error> {
        let bytes: u64 = grants.map(Weigh::weight).sum();
        (bytes <= self.limits.data_bytes.into()).then_some(()).ok_or(Error::QuotaExceeded)
    }

    /// Checks that a new node stays within the limits.
    fn check_limits(&self, path: &Path, data: &Data, kind: Kind) -> Result<(), Error> {
        let limits = &self.limits;
        (path.as_str().len() <= limits.path_bytes as usize).then_some(()).ok_or(Error::BadArguments)?;
        let held = match kind {
            Kind::Ephemeral(session) => self.session(session).map_or(0, |session| session.ephemerals),
            Kind::Persistent | Kind::Container | Kind::Ttl(_) => 0,
        };
        let fits = data.len() <= limits.data_bytes as usize
            && self.nodes.len() < limits.nodes as usize
            && held < limits.ephemerals;
        fits.then_some(()).ok_or(Error::QuotaExceeded)
    }

    fn insert_node(&mut self, path: Path, node: Node) {
        if let Kind::Ephemeral(session) = node.kind {
            self.ephemerals.insert(Held { session, path: path.clone() }, ());
            self.sessions.update(&session, |session| session.ephemerals += 1);
        }
        if node.kind.is_reapable() {
            self.passing.insert(path.clone(), ());
        }
        self.nodes.insert(path, node);
    }

    /// Removes a node and its index entries, but leaves its parent's child count unchanged.
    fn take(&mut self, path: &str) -> Option<Path> {
        let (path, node) = self.nodes.remove_at(|other| other.order(path))?;
        if node.kind.is_reapable() {
            self.passing.remove(&path);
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
        let Some(path) = self.take(path) else { return };
        changes.push((Change::Deleted(path.as_str().to_owned()), acl));
        self.update_parent(path.parent(), now, 0, changes);
    }

    /// Updates a parent after a child was created (`born` is 1) or deleted (`born` is 0).
    fn update_parent(&mut self, above: &str, now: Zxid, born: u64, changes: &mut Vec<Noted>) {
        let change = |node: &mut Node| {
            node.births += born;
            node.children = if born > 0 { node.children + 1 } else { node.children - 1 };
            node.children_changed = now;
            node.acl.clone()
        };
        let acl = self.nodes.update_at(|other| other.order(above), change);
        changes.extend(acl.map(|acl| (Change::Children(above.to_owned()), acl)));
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
        for path in paths.iter() {
            self.remove(now, path.as_str(), changes);
        }
    }
}

/// The path of the parent of a node that is to be created or deleted.
fn above(path: &str) -> Result<&str, Error> {
    (path != "/" && path.starts_with('/')).then(|| parent(path)).ok_or(Error::BadArguments)
}

fn is_version(version: i32, expected: Option<i32>) -> Result<(), Error> {
    expected.is_none_or(|expected| expected == version).then_some(()).ok_or(Error::BadVersion)
}
