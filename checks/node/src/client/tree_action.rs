//! The requests of a client that changes and watches a small tree.

use super::principal::Principal;
use crate::operator::server;
use quorate_core::lock::watches::Interest;
use quorate_core::lock::{Lifetime, Permissions, SessionId, Zxid};
use quorate_core::node::{AclEntry, ClientRequest, Edit, Operation, Read, WatchKind};
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};

/// A node of the tree.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Target {
    /// `/a`.
    Parent,
    /// `/a/b`.
    Child,
    /// `/a/bc`, whose name begins with that of the child.
    Sibling,
    /// `/a/b/c`.
    Grandchild,
    /// The folder of the lock's queue.
    Lock,
    /// The node that shows the membership.
    Members,
    /// `/p`, whose access list changes, and which nobody watches.
    Private,
    /// `/p/q`.
    PrivateChild,
}

impl Target {
    pub fn path(self) -> &'static str {
        match self {
            Target::Parent => "/a",
            Target::Child => "/a/b",
            Target::Sibling => "/a/bc",
            Target::Grandchild => "/a/b/c",
            Target::Lock => "/lock",
            Target::Members => "/zookeeper/config",
            Target::Private => "/p",
            Target::PrivateChild => "/p/q",
        }
    }
}

/// One request.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum TreeAction {
    /// Creates the node.
    Create(Target, Lifetime),
    /// Replaces its data.
    Set(Target),
    /// Deletes it.
    Delete(Target),
    /// Deletes it and creates it again, in one multi.
    Recreate(Target),
    /// Deletes it in a multi that then fails.
    RollBack(Target),
    /// Takes away the permission to read it.
    Hide(Target),
    /// Reads it without a watch.
    Get(Target, Read),
    /// Reads it with a one-time watch.
    Watch(Target, Read),
    /// Adds a persistent watch.
    Add(Target, Interest),
    /// Removes watches.
    Remove(Target, WatchKind),
    /// Restores the three one-time watches, like a client that has reconnected and has seen this zxid.
    Rearm(Target, Zxid),
    /// Restores one watch.
    RearmOne(Target, Interest, Zxid),
    /// Deletes the first node of the lock's queue, which this session has created, as an operator might.
    Revoke(SessionId),
    /// Replaces its data by this many bytes, if it has the expected version.
    Fill(Target, u16, Option<i32>),
    /// Deletes it, if it has this version.
    DeleteAt(Target, i32),
    /// Replaces its access list by one entry, if the list has the expected version.
    Grant(Target, Principal, Permissions, Option<i32>),
    /// Reads its data and its children in one request.
    GetAll(Target),
    /// Asks whether the connection has such a watch.
    Check(Target, WatchKind),
    /// Adds an identity to the connection.
    Authenticate(Principal),
    /// Asks for the identities of the connection.
    WhoAmI,
    /// Asks for an empty change of the membership.
    Reconfig,
    /// Makes this server a voter or else an observer, if the membership has the expected version.
    SetRole(NodeId, bool, Option<Zxid>),
    /// Removes this server, if the membership has the expected version.
    Leave(NodeId, Option<Zxid>),
    /// Replaces the members by this many voters, from server 0 on.
    SetMembers(u16),
}

impl TreeAction {
    pub(crate) fn request(self) -> ClientRequest {
        let path = |target: Target| target.path().to_owned();
        let acl = |permissions| [AclEntry::new(permissions, "world", "anyone")];
        let create =
            |target, lifetime| Operation::create(path(target), None, &acl(Permissions::ALL), lifetime, false);
        let delete = |target| Operation::delete(path(target), None);

        match self {
            TreeAction::Create(target, lifetime) => ClientRequest::Write(create(target, lifetime)),
            TreeAction::Set(target) => {
                ClientRequest::Write(Operation::set(path(target), Some(vec![1].into()), None))
            }
            TreeAction::Delete(target) => ClientRequest::Write(delete(target)),
            TreeAction::Recreate(target) => {
                ClientRequest::Multi(vec![delete(target), create(target, Lifetime::Persistent)])
            }
            TreeAction::RollBack(target) => ClientRequest::Multi(vec![delete(target), delete(target)]),
            TreeAction::Hide(target) => {
                let all_but_read = Permissions(Permissions::ALL.0 & !Permissions::READ.0);
                ClientRequest::Write(Operation::set_acl(path(target), &acl(all_but_read), None))
            }
            TreeAction::Get(target, read) => ClientRequest::Read { read, path: path(target), watch: false },
            TreeAction::Watch(target, read) => ClientRequest::Read { read, path: path(target), watch: true },
            TreeAction::Add(target, interest) => ClientRequest::AddWatch(path(target), interest),
            TreeAction::Remove(target, kind) => ClientRequest::RemoveWatches(path(target), kind),
            TreeAction::Rearm(target, seen) => {
                let interests = [Interest::Data, Interest::Birth, Interest::Children];
                ClientRequest::SetWatches(seen, interests.map(|interest| (path(target), interest)).to_vec())
            }
            TreeAction::RearmOne(target, interest, seen) => {
                ClientRequest::SetWatches(seen, vec![(path(target), interest)])
            }
            TreeAction::Revoke(SessionId(session)) => {
                let node = format!("{}/lock--{session:x}-1__lock__0000000000", Target::Lock.path());
                ClientRequest::Write(Operation::delete(node, None))
            }
            TreeAction::Fill(target, length, expected) => {
                let data = vec![7; length.into()].into();
                ClientRequest::Write(Operation::set(path(target), Some(data), expected))
            }
            TreeAction::DeleteAt(target, version) => {
                ClientRequest::Write(Operation::delete(path(target), Some(version)))
            }
            TreeAction::Grant(target, principal, permissions, expected) => {
                let (scheme, id) = principal.written();
                let acl = [AclEntry::new(permissions, scheme, id)];
                ClientRequest::Write(Operation::set_acl(path(target), &acl, expected))
            }
            TreeAction::GetAll(target) => {
                ClientRequest::MultiRead(vec![(Read::Data, path(target)), (Read::Children, path(target))])
            }
            TreeAction::Check(target, kind) => ClientRequest::CheckWatches(path(target), kind),
            TreeAction::Authenticate(user) => {
                user.identity().map_or(ClientRequest::Negotiate, ClientRequest::Authenticate)
            }
            TreeAction::WhoAmI => ClientRequest::WhoAmI,
            TreeAction::Reconfig => ClientRequest::Reconfig(Vec::new()),
            TreeAction::SetRole(id, is_voter, expected) => {
                reconfig(expected, Edit::Put(server(id, is_voter)))
            }
            TreeAction::Leave(id, expected) => reconfig(expected, Edit::Remove(id.0.into())),
            TreeAction::SetMembers(count) => {
                let mut edits = vec![Edit::Retain((0..count.into()).collect())];
                edits.extend((0..count).map(|id| Edit::Put(server(NodeId(id), true))));
                ClientRequest::Reconfig(edits)
            }
        }
    }
}

fn reconfig(expected: Option<Zxid>, edit: Edit) -> ClientRequest {
    ClientRequest::Reconfig(expected.map(Edit::Expect).into_iter().chain([edit]).collect())
}
