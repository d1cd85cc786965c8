//! The reply that a request must get, by the rules of ZooKeeper's programmer's guide. It shares no code with the node.
//!
//! A write may have several reasons to fail, and the guide does not order them. So any of them is accepted.

use super::versions::{Version, parent};
use quorate_checks_node::client::principal::Principal;
use quorate_checks_node::client::tree_action::Target;
use quorate_checks_node::history::is_out_of_room;
use quorate_core::lock::{self, Change, Create, Grant, Holder, Lifetime, Node, Operation, Outcome};
use quorate_core::lock::{Error, Permissions, SessionId};
use quorate_core::node::{self, AclEntry, Body, ClientRequest, Identity, Read};

/// The errors for which the tree before a write must give a reason.
const DECIDED_BY_TREE: [Error; 7] = [
    Error::NoNode,
    Error::NodeExists,
    Error::NotEmpty,
    Error::NoAuth,
    Error::BadVersion,
    Error::InvalidAcl,
    Error::NoChildrenForEphemerals,
];

/// What decides a reply.
pub(super) struct Situation<'a> {
    pub(super) session: Option<SessionId>,
    pub(super) identities: &'a [Identity],
    /// The version at the reply's zxid.
    pub(super) version: &'a Version,
    /// The version before that.
    pub(super) previous: &'a Version,
}

impl Situation<'_> {
    /// Whether `body` answers the request.
    pub(super) fn is_result(&self, request: &ClientRequest, body: &Body) -> bool {
        match (request, body) {
            // ND-S94 judges these refusals.
            (_, Body::Refused(node::Error::AuthenticationRequired | node::Error::NotReadOnly)) => true,
            // The reference of watches judges this refusal.
            (ClientRequest::Read { watch: true, .. }, _) if is_out_of_room(body) => true,
            (ClientRequest::Read { read, path, .. }, _) => self.is_read_result(*read, path, body),
            (ClientRequest::MultiRead(reads), Body::MultiRead(bodies)) => {
                let is_right =
                    |((read, path), body): (&(Read, String), _)| self.is_read_result(*read, path, body);
                reads.len() == bodies.len() && reads.iter().zip(bodies).all(is_right)
            }
            (ClientRequest::Write(operation), Body::Written(outcome)) => {
                self.reasons_to_fail(operation.as_ref(), self.previous).is_empty()
                    && self.is_outcome(operation.as_ref(), outcome)
                    && self.has_effect(operation.as_ref(), outcome)
            }
            (ClientRequest::Write(operation), Body::Refused(node::Error::Tree(error))) => {
                !DECIDED_BY_TREE.contains(error)
                    || self.reasons_to_fail(operation.as_ref(), self.version).contains(error)
            }
            (ClientRequest::Multi(operations), Body::Multi(outcomes)) => {
                operations.len() == outcomes.len()
                    && operations
                        .iter()
                        .zip(outcomes)
                        .all(|(it, outcome)| self.is_outcome(it.as_ref(), outcome))
            }
            // Such a multi has no entry. ND-S3 judges whether it may be refused.
            (ClientRequest::Multi(_), Body::MultiFailed(..)) if is_out_of_room(body) => true,
            (ClientRequest::Multi(_), Body::MultiFailed(..)) => self.version.changes.is_empty(),
            (ClientRequest::Multi(_), _) => matches!(body, Body::Refused(_)),
            (ClientRequest::Write(_) | ClientRequest::MultiRead(_), _) => false,
            (ClientRequest::WhoAmI, _) => *body == Body::Identities(self.identities.to_vec()),
            (ClientRequest::Authenticate(_) | ClientRequest::Negotiate, _) => *body == Body::Done,
            (ClientRequest::Reconfig(_), _) => {
                let members = self.version.tree.node(Target::Members.path());
                let is_permitted =
                    members.is_some_and(|node| self.may(node, Permissions::WRITE, self.version));
                is_permitted != (*body == Error::NoAuth.into())
            }
            _ => true,
        }
    }

    fn may(&self, node: &Node, needed: Permissions, version: &Version) -> bool {
        let covers_caller = |holder: &Holder| {
            *holder == Holder::Anyone
                || Principal::of(holder)
                    .and_then(Principal::identity)
                    .is_some_and(|identity| self.identities.contains(&identity))
        };
        version.skips_acl
            || self.identities.iter().filter_map(Principal::user).any(Principal::is_super)
            || node.acl.iter().any(|grant| grant.permissions.0 & needed.0 != 0 && covers_caller(&grant.to))
    }

    fn is_read_result(&self, read: Read, path: &str, body: &Body) -> bool {
        let tree = &self.version.tree;
        let paths = || tree.nodes().map(|(other, node)| (other.as_str(), node));

        if read == Read::Ephemerals {
            let is_own = |node: &Node| self.session.is_some() && node.stat().owner == self.session;
            let own = paths().filter(|(other, node)| other.starts_with(path) && is_own(node));
            let mut expected = Vec::from_iter(own.map(|(other, _)| other));
            let Body::Paths(found) = body else { return false };
            let mut found = Vec::from_iter(found.iter().map(String::as_str));
            expected.sort_unstable();
            found.sort_unstable();
            return found == expected;
        }

        let Some(node) = tree.node(path) else { return *body == Error::NoNode.into() };
        let is_admin = self.may(node, Permissions::ADMIN, self.version);
        if !(self.may(node, Permissions::READ, self.version) || (read == Read::Acl && is_admin)) {
            return *body == Error::NoAuth.into();
        }

        match (read, body) {
            (Read::Exists, Body::Stat(stat)) => *stat == node.stat(),
            (Read::Data, Body::Data(data, stat)) => {
                *stat == node.stat() && data.as_deref().unwrap_or_default() == &node.data[..]
            }
            (Read::Children, Body::Children(names, stat)) => {
                let children = paths().filter(|(other, _)| *other != "/" && parent(other) == path);
                *stat == node.stat() && children.filter_map(|(child, _)| child.rsplit('/').next()).eq(names)
            }
            (Read::Acl, Body::Acl(entries, stat)) => {
                let expected = node.acl.iter().map(|grant| shown(grant, is_admin));
                *stat == node.stat() && expected.eq(entries.iter().cloned().map(Some))
            }
            (Read::Descendants, Body::Count(count)) => {
                let below = format!("{path}/");
                paths().filter(|(other, _)| other.starts_with(&below)).count() == *count as usize
            }
            _ => false,
        }
    }

    fn reasons_to_fail(&self, operation: &Operation, version: &Version) -> Vec<Error> {
        let tree = &version.tree;
        let (Operation::Create(Create { path, .. })
        | Operation::Delete { path, .. }
        | Operation::Set { path, .. }
        | Operation::SetAcl { path, .. }
        | Operation::Check { path, .. }) = operation;
        let node = tree.node(path);
        let folder = tree.node(parent(path));

        let denies = |node: Option<&Node>, needed| node.is_some_and(|node| !self.may(node, needed, version));
        let differs = |expected: &Option<i32>, found: fn(&Node) -> i32| {
            expected.is_some_and(|expected| node.is_some_and(|node| found(node) != expected))
        };

        let reasons = match operation {
            Operation::Create(create) => vec![
                (Error::NoNode, folder.is_none()),
                (Error::NoAuth, denies(folder, Permissions::CREATE)),
                (Error::NodeExists, node.is_some() && !create.sequential),
                (Error::NoChildrenForEphemerals, folder.is_some_and(|folder| folder.stat().owner.is_some())),
            ],
            Operation::Delete { expected, .. } => vec![
                (Error::NoNode, node.is_none()),
                (Error::NoAuth, denies(folder, Permissions::DELETE)),
                (Error::BadVersion, differs(expected, |node| node.version)),
                (Error::NotEmpty, tree.nodes().any(|(other, _)| parent(other.as_str()) == path)),
            ],
            Operation::Set { expected, .. } | Operation::Check { expected, .. } => {
                let is_set = matches!(operation, Operation::Set { .. });
                vec![
                    (Error::NoNode, node.is_none()),
                    (
                        Error::NoAuth,
                        denies(node, if is_set { Permissions::WRITE } else { Permissions::READ }),
                    ),
                    (Error::BadVersion, differs(expected, |node| node.version)),
                ]
            }
            Operation::SetAcl { acl, expected, .. } => vec![
                (Error::NoNode, node.is_none()),
                (Error::NoAuth, denies(node, Permissions::ADMIN)),
                (Error::BadVersion, differs(expected, |node| node.acl_version)),
                // Every list that a client sends is well formed, so only `auth` can make it invalid.
                (Error::InvalidAcl, !acl.is_empty() && self.expanded(acl).is_empty()),
            ],
        };
        reasons.into_iter().filter_map(|(error, applies)| applies.then_some(error)).collect()
    }

    /// The access list with the caller's users in the place of `auth`.
    fn expanded(&self, acl: &lock::Acl) -> Vec<Grant> {
        let holders = |grant: &Grant| match &grant.to {
            Holder::Caller => {
                self.identities.iter().filter_map(Principal::user).map(Principal::stored).collect()
            }
            holder => vec![holder.clone()],
        };
        acl.iter()
            .flat_map(|grant| {
                holders(grant).into_iter().map(|to| Grant { to, permissions: grant.permissions })
            })
            .collect()
    }

    fn is_outcome(&self, operation: &Operation, outcome: &Outcome) -> bool {
        let change = match (operation, outcome) {
            (Operation::Create(create), Outcome::Created { path, .. }) if path.starts_with(&create.path) => {
                Change::Created(path.clone())
            }
            (Operation::Delete { path, .. }, Outcome::Deleted) => Change::Deleted(path.clone()),
            (Operation::Set { path, .. }, Outcome::Set(_)) => Change::Data(path.clone()),
            (Operation::SetAcl { .. }, Outcome::Set(_)) => return true,
            (Operation::Check { path, .. }, Outcome::Checked) => {
                return self.version.tree.node(path).is_some();
            }
            _ => return false,
        };
        self.version.changes.iter().any(|changed| changed.change == change)
    }

    /// Whether the node has become what a single write has asked for.
    fn has_effect(&self, operation: &Operation, outcome: &Outcome) -> bool {
        let nodes = |path: &str| self.previous.tree.node(path).zip(self.version.tree.node(path));
        match (operation, outcome) {
            (Operation::Create(create), Outcome::Created { path, .. }) => {
                let owner = self.session.filter(|_| create.lifetime == Lifetime::Ephemeral);
                self.version
                    .tree
                    .node(path)
                    .is_some_and(|node| node.data == create.data && node.stat().owner == owner)
            }
            (Operation::Set { path, data, .. }, Outcome::Set(stat)) => {
                nodes(path).is_some_and(|(old, new)| {
                    new.data == *data && new.version == old.version + 1 && *stat == new.stat()
                })
            }
            (Operation::SetAcl { path, acl, .. }, Outcome::Set(stat)) => {
                nodes(path).is_some_and(|(old, new)| {
                    new.acl[..] == self.expanded(acl)
                        && new.acl_version == old.acl_version + 1
                        && *stat == new.stat()
                })
            }
            _ => true,
        }
    }
}

/// The entry as a client reads it. Only an administrator sees the digest of a password.
fn shown(grant: &Grant, is_admin: bool) -> Option<AclEntry> {
    let (scheme, id) = Principal::of(&grant.to)?.written();
    let id = match id.split_once(':') {
        Some((user, _)) if scheme == "digest" && !is_admin => format!("{user}:x"),
        _ => id.to_owned(),
    };
    Some(AclEntry::new(grant.permissions, scheme, id))
}
