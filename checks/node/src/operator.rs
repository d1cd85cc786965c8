//! An operator's requests. A server's id is that of its node.

use quorate_core::lock::Zxid;
use quorate_core::node::{Config, Edit, Membership, MembershipRequest, Server};
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};

/// A change of the membership.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Change {
    /// Adds or promotes a server, if the membership has this version. Otherwise it could add a removed server under a new node id.
    Voter(NodeId, Zxid),
    /// Adds or demotes a server, if the membership has this version.
    Observer(NodeId, Zxid),
    /// Removes a server.
    Remove(NodeId),
    /// Lets a server vote with its new disk.
    Replace(NodeId),
    /// Demotes the first server and promotes the second, in one step.
    Swap(NodeId, NodeId),
}

pub(crate) fn server(id: NodeId, is_voter: bool) -> Server {
    Server::new(id.0.into(), is_voter, id.to_string())
}

/// The description of configuration 0.
pub(crate) fn founders(Config { log, .. }: &Config) -> MembershipRequest {
    let servers = (0..log.replicas + log.observers).map(|id| server(NodeId(id), id < log.replicas));
    MembershipRequest::Start(Membership::initial(servers).into())
}

impl Change {
    pub(crate) fn request(self) -> MembershipRequest {
        MembershipRequest::Change(match self {
            Change::Voter(id, version) => vec![Edit::Expect(version), Edit::Put(server(id, true))],
            Change::Observer(id, version) => vec![Edit::Expect(version), Edit::Put(server(id, false))],
            Change::Remove(id) => vec![Edit::Remove(id.0.into())],
            Change::Replace(id) => {
                vec![Edit::Replace { id: id.0.into(), peer_addr: None, client_addr: None }]
            }
            Change::Swap(old, new) => vec![Edit::Put(server(old, false)), Edit::Promote(new.0.into())],
        })
    }
}
