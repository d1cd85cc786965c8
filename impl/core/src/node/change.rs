//! An operator's membership requests, their replies, and the computation of the membership that results from
//! a change.
//!
//! A *configuration* is one numbered membership. A member has a server `id`, which the operator chooses, and
//! a `node` id, which is never reused. A member's `disk` is the unique id of its disk. A member that loses
//! that disk has forgotten its votes, so it may not vote until a change records the id of its new disk.

use super::membership::{Member, Membership, Server};
use super::report::Progress;
use crate::lock::Zxid;
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// A request about the membership. Each request has its own connection, and closing the connection cancels
/// the request.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum MembershipRequest {
    /// Gives the node the initial membership (configuration 0), which the log does not record. This must be
    /// the first request, and has no reply.
    Start(Arc<Membership>),
    /// Lists the members with their progress.
    List,
    /// Changes the membership. Once the node has proposed the change as a log entry, it waits for a quorum to
    /// commit that entry, with no timeout. From then on, cancelling the request does not undo the change.
    Change(Vec<Edit>),
}

/// One part of a membership change. All parts take effect together. If they add a new voter, a preparatory
/// step first adds that server as an observer, so that it can catch up.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Edit {
    /// Adds a server. If the server is already a member at the same peer address, this edit can only promote
    /// the server to a voter or update its client address.
    Add(Server),
    /// Adds a server, or changes its role and addresses.
    Put(Server),
    /// Makes the observer with this id a voter.
    Promote(u64),
    /// Removes the server with this id.
    Remove(u64),
    /// Removes all servers except those with these ids.
    Retain(Vec<u64>),
    /// Lets a server that has lost its disk vote again, with its new disk.
    Replace {
        /// The server's id.
        id: u64,
        /// The server's new peer address, if it has moved.
        peer_addr: Option<String>,
        /// The server's new client address, if it has moved.
        client_addr: Option<String>,
    },
    /// Refuses the change unless the current [`Membership::version`] equals the given zxid.
    Expect(Zxid),
}

/// The reply to a [`MembershipRequest`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum MembershipReply {
    /// The membership as this node knows it, and the replication progress of each member that answered this
    /// node's poll.
    Listed(Arc<Membership>, Vec<(NodeId, Progress)>),
    /// The change is complete, and this is the new membership. The removed servers may now be stopped.
    Changed(Arc<Membership>),
    /// The change was refused. A preparatory step is not rolled back: a server that was already added as an
    /// observer, or given a new address, keeps that state.
    Refused(Refusal),
}

/// The reason why a change was refused. Servers are named by their ids.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum Refusal {
    /// The server is not a member.
    #[error("server {0} is not a member")]
    Unknown(u64),
    /// The server is a member with another address or role.
    #[error("server {0} is already a member, with another address or role")]
    Exists(u64),
    /// Two servers would have the same peer address.
    #[error("servers {0} and {1} would have the same peer address")]
    SameAddress(u64, u64),
    /// No voter would be left.
    #[error("the cluster would have no voter")]
    NoVoter,
    /// The change would exceed the limit on the number of current members, or on the number of members ever
    /// added. See [`Membership`].
    #[error("a cluster has at most 255 members at a time, and 32,768 in its life")]
    TooMany,
    /// The membership version differs from the one in `Edit::Expect`, or a concurrent change took effect
    /// first.
    ///
    /// In one case, the change may have taken effect despite this refusal. A node that installs a snapshot
    /// can skip several configurations, and sees only the last one. It reports a conflict if that one differs
    /// from the request, even if a skipped configuration matched.
    #[error("the membership has changed meanwhile")]
    Conflict,
    /// This node is carrying out another change.
    #[error("another change is in progress")]
    InProgress,
    /// The server runs an old release, which cannot read the log entry of a membership change.
    #[error("server {0} runs a release without membership changes; upgrade it first")]
    Outdated(u64),
    /// The server that is to be replaced has not lost its disk.
    #[error("server {0} is running and votes with its data directory, so there is nothing to replace")]
    StillVotes(u64),
    /// A server that would become a voter does not answer.
    #[error("server {0} does not answer, and must catch up before it votes")]
    Silent(u64),
    /// A server that would become a voter has not caught up. The fields are its id and the number of entries
    /// that it lacks.
    #[error("server {0} is {1} entries behind, and must catch up before it votes")]
    Behind(u64, u64),
    /// This node is not in contact with a quorum of the present configuration.
    #[error("this server is not in contact with a quorum, which every change needs")]
    NoQuorum,
    /// Too few voters of the new configuration are available.
    #[error(
        "the change would lose the quorum: a majority of the voters {voters:?} is needed, but {unavailable:?} cannot vote now"
    )]
    #[non_exhaustive]
    LosesQuorum {
        /// The voters after the change.
        voters: Vec<u64>,
        /// The voters that do not answer, lag behind, have lost their disks, or would change their address.
        unavailable: Vec<u64>,
    },
}

impl Edit {
    pub(super) fn replaces(&self, server: u64) -> bool {
        matches!(self, Edit::Replace { id, .. } if *id == server)
    }

    /// Applies this edit to `servers`, which are keyed by id.
    fn apply(&self, servers: &mut BTreeMap<u64, Server>) -> Result<(), Refusal> {
        match self {
            Edit::Add(new) => {
                // Adding an existing member succeeds, unless that would change its peer address or turn a
                // voter into an observer.
                let server = servers.entry(new.id).or_insert_with(|| new.clone());
                if server.peer_addr != new.peer_addr || (server.is_voter && !new.is_voter) {
                    return Err(Refusal::Exists(new.id));
                }

                server.is_voter = new.is_voter;
                if new.client_addr.is_some() {
                    server.client_addr.clone_from(&new.client_addr);
                }
            }
            Edit::Put(server) => {
                servers.insert(server.id, server.clone());
            }
            Edit::Promote(id) => {
                let server = servers.get_mut(id).ok_or(Refusal::Unknown(*id))?;
                server.is_voter = true;
            }
            Edit::Remove(id) => {
                servers.remove(id).ok_or(Refusal::Unknown(*id))?;
            }
            Edit::Retain(ids) => servers.retain(|id, _| ids.contains(id)),
            Edit::Replace { id, peer_addr, client_addr } => {
                let server = servers.get_mut(id).ok_or(Refusal::Unknown(*id))?;
                if let Some(address) = peer_addr {
                    server.peer_addr.clone_from(address);
                }
                if client_addr.is_some() {
                    server.client_addr.clone_from(client_addr);
                }
            }
            // `Membership::edited` has checked the version.
            Edit::Expect(_) => {}
        }
        Ok(())
    }
}

impl Membership {
    /// Returns the next configuration, with `edits` applied. The remaining members keep their disk ids.
    pub(super) fn edited(&self, edits: &[Edit]) -> Result<Membership, Refusal> {
        if edits.iter().any(|edit| matches!(edit, Edit::Expect(version) if *version != self.version)) {
            return Err(Refusal::Conflict);
        }

        let mut servers =
            self.members.iter().map(|member| (member.server.id, member.server.clone())).collect();
        for edit in edits {
            edit.apply(&mut servers)?;
        }

        let mut next = Membership { number: self.number + 1, members: Vec::new(), ..*self };
        for server in servers.into_values() {
            let clash = next.members.iter().find(|member| member.server.peer_addr == server.peer_addr);
            if let Some(other) = clash {
                return Err(Refusal::SameAddress(other.server.id, server.id));
            }

            // A server that stays keeps its node id and disk. A new server takes the next unused node id.
            let old = self.by_id(server.id);
            let member = match old {
                Some(old) => Member { server, node: old.node, disk: old.disk },
                None => Member { server, node: NodeId(next.next_node), disk: None },
            };
            if next.members.len() == Membership::MAX_MEMBERS || member.node.0 == Membership::MAX_NODES {
                return Err(Refusal::TooMany);
            }

            if old.is_none() {
                next.next_node += 1;
            }
            next.members.push(member);
        }

        // The voters come first.
        next.members.sort_by_key(|member| !member.server.is_voter);
        if next.voters().next().is_some() { Ok(next) } else { Err(Refusal::NoVoter) }
    }
}
