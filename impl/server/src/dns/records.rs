//! The records of nodes and instances. Their TTL is 0, since health can change at any moment.

use super::lookup::DOMAIN;
use quorate_core::catalog::{Instance, Node};
use simple_dns::rdata::{CNAME, RData, SOA, SRV};
use simple_dns::{CLASS, Name, ResourceRecord};
use std::net::IpAddr;

/// Where a node or an instance is.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Host {
    Ip(IpAddr),
    Named(String),
}

impl Host {
    fn second_ip<'t>(&self, mut tagged: impl Iterator<Item = (&'t str, &'t str)>) -> Option<IpAddr> {
        tagged.find_map(|(tag, address)| match (self, tag) {
            (Host::Ip(IpAddr::V4(_)), "lan_ipv6") => address.parse().ok().map(IpAddr::V6),
            (Host::Ip(IpAddr::V6(_)), "lan_ipv4") => address.parse().ok().map(IpAddr::V4),
            _ => None,
        })
    }
}

fn tagged_addresses(node: &Node) -> impl Iterator<Item = (&str, &str)> {
    node.tagged_addresses.iter().map(|(tag, address)| (tag.as_str(), address.as_str()))
}

/// An A or AAAA record.
pub(super) fn ip_data(ip: IpAddr) -> RData<'static> {
    match ip {
        IpAddr::V4(ip) => RData::A(ip.into()),
        IpAddr::V6(ip) => RData::AAAA(ip.into()),
    }
}

/// A node, or an instance that may get traffic.
pub(super) struct Endpoint {
    pub(super) host: Host,
    /// Its tagged address in the IP version that `host` lacks.
    pub(super) second_ip: Option<IpAddr>,
    /// `None` for a node.
    pub(super) instance: Option<Instance>,
    /// The name that an SRV, NS or PTR record gives.
    pub(super) target: String,
}

fn is_host_name(name: &str) -> bool {
    let is_label = |label: &str| {
        (1..=63).contains(&label.len())
            && label.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c))
    };
    name.len() <= 253 && name.split('.').all(is_label)
}

pub(super) fn record<'r>(name: Name<'r>, data: RData<'r>) -> ResourceRecord<'r> {
    ResourceRecord::new(name, CLASS::IN, 0, data)
}

/// The zone's SOA record. Its `minimum` of 0 keeps resolvers from caching negative answers. The
/// other numbers matter only for zone transfers, which are refused.
pub(super) fn soa() -> ResourceRecord<'static> {
    let soa = SOA {
        mname: Name::new_unchecked("consul.service.consul"),
        rname: Name::new_unchecked("hostmaster.consul"),
        serial: 1,
        refresh: 3600,
        retry: 600,
        expire: 86_400,
        minimum: 0,
    };
    record(Name::new_unchecked(DOMAIN), RData::SOA(soa))
}

impl Endpoint {
    /// `None` if the address is neither an IP address nor a host name.
    pub(super) fn from_address(address: &str) -> Option<Endpoint> {
        let name = address.trim_end_matches('.');
        let host = match address.parse() {
            Ok(ip) => Host::Ip(ip),
            Err(_) if is_host_name(name) => Host::Named(name.to_owned()),
            Err(_) => return None,
        };
        Some(Endpoint { host, second_ip: None, instance: None, target: String::new() })
    }

    pub(super) fn from_node(node: &Node) -> Option<Endpoint> {
        let endpoint = Endpoint::from_address(&node.address)?;
        Some(Endpoint { second_ip: endpoint.host.second_ip(tagged_addresses(node)), ..endpoint })
    }

    /// The endpoint to which a PTR record gives this name; `None` if DNS cannot carry it.
    pub(super) fn with_name(address: &str, target: String) -> Option<Endpoint> {
        let endpoint = Endpoint::from_address(address)?;
        is_host_name(&target).then_some(Endpoint { target, ..endpoint })
    }

    pub(super) fn has_ip(&self) -> bool {
        matches!(self.host, Host::Ip(_))
    }

    /// The endpoint of an instance that may get traffic. An SRV target must be a name, so an IP
    /// address is replaced by the node's name, or else encoded below `addr`.
    pub(super) fn from_instance(instance: &Instance, datacenter: &str) -> Option<Endpoint> {
        // An instance without a weight must get no traffic.
        instance.weight()?;

        let host = Endpoint::from_address(instance.address())?.host;
        let node = format!("{}.node.{datacenter}.{DOMAIN}", instance.node.name);
        let target = match &host {
            Host::Named(name) => name.clone(),
            _ if *instance.address() == instance.node.address && is_host_name(&node) => node,
            Host::Ip(IpAddr::V4(ip)) => format!("{:08x}.addr.{datacenter}.{DOMAIN}", ip.to_bits()),
            Host::Ip(IpAddr::V6(ip)) => format!("{:032x}.addr.{datacenter}.{DOMAIN}", ip.to_bits()),
        };

        let own = instance
            .service
            .tagged_addresses
            .iter()
            .map(|(tag, address, _)| (tag.as_str(), address.as_str()));
        let inherited = tagged_addresses(&instance.node).filter(|_| instance.service.address.is_empty());
        Some(Endpoint {
            second_ip: host.second_ip(own.chain(inherited)),
            host,
            instance: Some(instance.clone()),
            target,
        })
    }

    /// An A, AAAA or CNAME record.
    pub(super) fn address(&self) -> RData<'_> {
        match &self.host {
            Host::Ip(ip) => ip_data(*ip),
            Host::Named(name) => RData::CNAME(CNAME(Name::new_unchecked(name))),
        }
    }

    pub(super) fn srv(&self) -> Option<RData<'_>> {
        let instance = self.instance.as_ref()?;
        let target = Name::new_unchecked(&self.target);
        Some(RData::SRV(SRV { priority: 1, weight: instance.weight()?, port: instance.service.port, target }))
    }

    /// The address of the SRV record's target, if that is in this domain.
    pub(super) fn glue(&self) -> Option<ResourceRecord<'_>> {
        self.has_ip().then(|| record(Name::new_unchecked(&self.target), self.address()))
    }

    /// Equal for endpoints with the same SRV record, apart from its weight. It sorts by host.
    pub(super) fn identity(&self) -> (&Host, &str, Option<u16>) {
        (&self.host, &self.target, self.instance.as_ref().map(|instance| instance.service.port))
    }
}
