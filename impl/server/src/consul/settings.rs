//! The settings of the API, and this server's entry in the catalog.

use crate::access::{Access, Browsers, ZnodePolicy};
use crate::cluster::peers;
use quorate_core::catalog::{Member, Name, Node, Service};
use quorate_net::address::Address;
use std::net::IpAddr;
use std::time::Duration;

/// The release of Consul whose API this is.
pub(super) const VERSION: &str = "1.7.3";
/// The service that every server registers.
pub(crate) const SERVER_SERVICE: &str = "consul";

#[derive(Clone, Debug)]
pub(crate) struct Settings {
    pub(crate) node: String,
    pub(crate) datacenter: String,
    pub(crate) access: Access,
    pub(crate) browsers: Browsers,
    pub(crate) znodes: ZnodePolicy,
    pub(crate) max_connections: u32,
    pub(crate) server_timeout_ms: u32,
    pub(crate) min_session_ttl_ms: u64,
    pub(crate) min_deregister_ms: u64,
    pub(crate) body_timeout: Duration,
    /// The members. This server has its advertised address.
    pub(crate) peers: peers::Settings,
}

impl Settings {
    pub(super) fn this_server(&self) -> &peers::Member {
        &self.peers.members[usize::from(self.peers.node.0)]
    }

    /// The id of this server's node, which stays the same across restarts.
    fn node_id(&self, cluster: [u8; 16]) -> Name {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&cluster).update(&self.peers.own_id().to_le_bytes());

        let mut id = [0; 16];
        hasher.finalize_xof().fill(&mut id);
        uuid(id)
    }

    /// The node and the service that this server registers in the catalog.
    pub(crate) fn member(&self, cluster: [u8; 16]) -> Member {
        let Address { host, port } = &self.this_server().address;
        let mut node = Node::new(&self.node, host);
        node.id = self.node_id(cluster);

        let tags = ["lan", "wan"].iter().chain(address_tags(host));
        node.tagged_addresses = tags.map(|tag| (Name::from(*tag), host.into())).collect();
        node.tagged_addresses.sort();
        node.meta = vec![("consul-network-segment".into(), Name::default())];

        let mut service = Service::new(&self.node, SERVER_SERVICE, SERVER_SERVICE);
        service.port = *port;
        service.meta = vec![
            ("server_id".into(), self.peers.own_id().to_string().into()),
            ("version".into(), VERSION.into()),
        ];
        Member::new(node, service, self.server_timeout_ms.into())
    }
}

/// The tags under which an agent repeats an IP address.
pub(super) fn address_tags(address: &str) -> &'static [&'static str] {
    match address.parse() {
        Ok(IpAddr::V4(_)) => &["lan_ipv4", "wan_ipv4"],
        Ok(IpAddr::V6(_)) => &["lan_ipv6", "wan_ipv6"],
        Err(_) => &[],
    }
}

pub(super) fn uuid(bytes: [u8; 16]) -> Name {
    let hex = format!("{:032x}", u128::from_be_bytes(bytes));
    [&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..]].join("-").into()
}
