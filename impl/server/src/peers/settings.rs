//! The settings of the peer transport.

use crate::address::Address;
use crate::tls;
use quorate_machine::NodeId;
use std::fmt;

#[derive(Clone, Debug)]
pub(crate) struct Settings {
    /// This server's index in `members`.
    pub(crate) node: NodeId,
    /// All servers, this one included, by node id. The voters come first.
    pub(crate) members: Vec<Member>,
    pub(crate) voters: u16,
    /// The address on which the other servers connect; `None` if there are none.
    pub(crate) listen: Option<Address>,
    pub(crate) secret: Option<Secret>,
    pub(crate) tls: tls::Peers,
}

#[derive(Clone, Debug)]
pub(crate) struct Member {
    /// The id in the configuration, by which users know the server.
    pub(crate) id: u64,
    pub(crate) address: Address,
}

impl Settings {
    /// The settings of a server without peers.
    pub(crate) fn alone(id: u64) -> Settings {
        let members = vec![Member { id, address: Address::loopback(0) }];
        Settings {
            node: NodeId(0),
            members,
            voters: 1,
            listen: None,
            secret: None,
            tls: tls::Peers::default(),
        }
    }

    pub(crate) fn own_id(&self) -> u64 {
        self.members[usize::from(self.node.0)].id
    }

    /// The configured id of a member.
    pub(crate) fn id_of(&self, node: NodeId) -> Option<u64> {
        self.members.get(usize::from(node.0)).map(|member| member.id)
    }

    pub(crate) fn votes(&self, node: NodeId) -> bool {
        node.0 < self.voters
    }

    /// The servers that this one talks to. Two observers have nothing to say to each other.
    pub(super) fn peers(&self) -> impl Iterator<Item = (NodeId, &Member)> {
        let all = (0..).map(NodeId).zip(&self.members);
        all.filter(|(node, _)| *node != self.node && (self.votes(*node) || self.votes(self.node)))
    }
}

/// The key that is derived from the shared secret.
#[derive(Clone)]
pub(crate) struct Secret(pub(super) [u8; 32]);

impl Secret {
    pub(crate) fn new(secret: &[u8]) -> Secret {
        Secret(blake3::derive_key("quorated peer secret 1", secret))
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secret")
    }
}
