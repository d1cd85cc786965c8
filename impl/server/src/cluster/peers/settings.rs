//! The settings of the peer transport.

use super::resolver::Resolver;
use crate::storage::Identity;
use crate::system::tls;
use quorate_core::node::{Membership, Server};
use quorate_machine::NodeId;
use quorate_net::address::Address;
use std::fmt;

#[derive(Clone, Debug)]
pub(crate) struct Settings {
    /// This server's index in `members`.
    pub(crate) node: NodeId,
    /// The servers in the configuration file, this one included. The voters come first.
    pub(crate) members: Vec<Member>,
    pub(crate) voters: u16,
    /// The address on which the other servers connect; `None` if there are none.
    pub(crate) listen: Option<Address>,
    /// The address at which they reach this server, as far as that is known.
    pub(crate) advertised: Address,
    /// The setting `insecure_peers`.
    pub(crate) is_insecure: bool,
    /// A peer may prove any of them. This server tries them in order.
    pub(crate) secrets: Vec<Secret>,
    pub(crate) resolver: Resolver,
    pub(crate) tls: tls::Peers,
}

#[derive(Clone, Debug)]
pub(crate) struct Member {
    /// The id in the configuration, by which users know the server.
    pub(crate) id: u64,
    pub(crate) address: Address,
    pub(crate) client_address: Option<Address>,
}

/// Why a server cannot have a peer address.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PeerAddressError {
    #[error("this single server has no port for peers; restart it with --peer-addr HOST:PORT")]
    NoPeerPort,
    #[error("no server can be reached at {0}: give its real host and port")]
    Unreachable(Address),
    #[error(
        "the peer address {0} is not on loopback, so the servers must prove a shared secret. Give each the same \
         --peer-secret-file (make one with `head -c 32 /dev/urandom | base64`), require TLS with --peer-cert-file, or pass \
         --insecure-peers on a trusted network"
    )]
    Unprotected(Address),
}

impl Settings {
    /// The settings of a server without peers. It is node 0, and port 0 stands for its missing peer
    /// address.
    pub(crate) fn alone(id: u64) -> Settings {
        let members = vec![Member { id, address: Address::loopback(0), client_address: None }];
        Settings {
            node: NodeId(0),
            members,
            voters: 1,
            listen: None,
            advertised: Address::loopback(0),
            is_insecure: false,
            secrets: Vec::new(),
            resolver: Resolver::default(),
            tls: tls::Peers::default(),
        }
    }

    pub(crate) fn own_id(&self) -> u64 {
        self.members[usize::from(self.node.0)].id
    }

    pub(super) fn member(&self, id: u64) -> Option<&Member> {
        self.members.iter().find(|member| member.id == id)
    }

    /// Configuration 0 of this data directory, with the addresses that this server knows.
    pub(crate) fn initial(&self, identity: &Identity) -> Membership {
        let voters = usize::from(identity.voters);
        let servers = identity.members.iter().enumerate().map(|(index, id)| self.server(*id, index < voters));
        Membership::initial(servers)
    }

    /// The entry of a server in the membership. An unknown peer address is left empty.
    fn server(&self, id: u64, is_voter: bool) -> Server {
        let member = self.member(id);
        let peer_address =
            if id == self.own_id() { Some(&self.advertised) } else { member.map(|member| &member.address) };
        let client_address = member.and_then(|member| member.client_address.as_ref());

        let mut server = Server::new(id, is_voter, peer_address.map(Address::to_string).unwrap_or_default());
        server.client_addr = client_address.map(Address::to_string);
        server
    }

    /// Checks the peer address of a server that is added or moved, and returns it as the membership stores it.
    pub(crate) fn admit(&self, address: &Address) -> Result<String, PeerAddressError> {
        if self.listen.is_none() {
            return Err(PeerAddressError::NoPeerPort);
        }
        if address.port == 0 || address.is_wildcard() {
            return Err(PeerAddressError::Unreachable(address.clone()));
        }

        self.check_protected(address)?;
        Ok(address.to_string())
    }

    /// Whether only the hosts in a certificate tell a server from a client of the same CA.
    pub(crate) fn admits_by_host(&self) -> bool {
        self.tls.is_required() && !self.tls.has_name() && self.secrets.is_empty()
    }

    /// Fails if anybody on the network could pose as a server at this address.
    pub(crate) fn check_protected(&self, address: &Address) -> Result<(), PeerAddressError> {
        if address.is_loopback() || !self.secrets.is_empty() || self.tls.is_required() || self.is_insecure {
            return Ok(());
        }
        Err(PeerAddressError::Unprotected(address.clone()))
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
