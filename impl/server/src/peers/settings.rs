//! The settings of the peer transport.

use crate::address::Address;
use crate::storage::Identity;
use crate::tls;
use quorate_core::node::{Membership, Server};
use quorate_machine::NodeId;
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
    pub(crate) secret: Option<Secret>,
    pub(crate) tls: tls::Peers,
}

#[derive(Clone, Debug)]
pub(crate) struct Member {
    /// The id in the configuration, by which users know the server.
    pub(crate) id: u64,
    pub(crate) address: Address,
    pub(crate) client_address: Option<Address>,
}

impl Settings {
    /// The settings of a server without peers.
    pub(crate) fn alone(id: u64) -> Settings {
        let members = vec![Member { id, address: Address::loopback(0), client_address: None }];
        Settings {
            node: NodeId(0),
            members,
            voters: 1,
            listen: None,
            advertised: Address::loopback(0),
            is_insecure: false,
            secret: None,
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
        Membership::initial((0..).zip(&identity.members).map(|(at, id)| {
            let member = self.member(*id);
            let address =
                if *id == self.own_id() { Some(&self.advertised) } else { member.map(|it| &it.address) };
            let mut server =
                Server::new(*id, at < identity.voters, address.map(Address::to_string).unwrap_or_default());
            server.client_addr = member.and_then(|it| it.client_address.as_ref()).map(Address::to_string);
            server
        }))
    }

    /// Checks the peer address of a server that is added or moved, and returns it as the membership stores it.
    pub(crate) fn admit(&self, address: &Address) -> Result<String, String> {
        if self.listen.is_none() {
            return Err(
                "this single server has no port for peers; restart it with --peer-addr HOST:PORT".to_owned()
            );
        }

        if address.port == 0 || address.is_wildcard() {
            return Err(format!("no server can be reached at {address}: give its real host and port"));
        }
        self.protect(address).map(|()| address.to_string())
    }

    /// Fails if anybody on the network could pose as a server at this address.
    pub(crate) fn protect(&self, address: &Address) -> Result<(), String> {
        if address.is_loopback() || self.secret.is_some() || self.tls.is_required() || self.is_insecure {
            return Ok(());
        }
        Err(format!(
            "the peer address {address} is not on loopback, so the servers must prove a shared secret. Give each the same \
             --peer-secret-file (make one with `head -c 32 /dev/urandom | base64`), require TLS with --peer-cert-file, or pass \
             --insecure-peers on a trusted network"
        ))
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
