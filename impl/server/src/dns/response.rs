//! Chooses the records of a response, and encodes it within a size limit.

use super::records::{Endpoint, Host, ip_data, record, soa};
use simple_dns::rdata::{NS, RData};
use simple_dns::{Name, Packet, PacketFlag, QTYPE, RCODE, ResourceRecord, TYPE};
use std::collections::BTreeSet;

/// The largest answer over UDP without EDNS.
const PLAIN_UDP_BYTES: u16 = 512;
/// The largest payload of a datagram.
const MAX_UDP_BYTES: u16 = 65_507;
/// The size of the smallest record.
const RECORD_BYTES: usize = 16;
/// The most NS records, as in Consul.
const MAX_NAME_SERVERS: usize = 3;

/// The size limit of an answer.
#[derive(Clone, Copy)]
pub(super) struct Limit {
    bytes: usize,
    is_tcp: bool,
}

impl Limit {
    /// Over UDP, a client gets all that it offers with EDNS. Some, such as HAProxy, never ask again over TCP.
    pub(super) fn of(query: &Packet, is_tcp: bool) -> Limit {
        let bytes = match query.opt() {
            _ if is_tcp => u16::MAX,
            Some(edns) => edns.udp_packet_size.clamp(PLAIN_UDP_BYTES, MAX_UDP_BYTES),
            None => PLAIN_UDP_BYTES,
        };
        Limit { bytes: bytes.into(), is_tcp }
    }
}

/// An answer without records. The SOA record tells resolvers not to cache that.
pub(super) fn encode_empty(mut reply: Packet, code: RCODE) -> Option<Vec<u8>> {
    *reply.rcode_mut() = code;
    if matches!(code, RCODE::NoError | RCODE::NameError) {
        reply.set_flags(PacketFlag::AUTHORITATIVE_ANSWER);
        reply.name_servers.push(soa());
    }
    reply.build_bytes_vec_compressed().ok()
}

/// Encodes a reply whose answers are all needed.
pub(super) fn encode(reply: Packet, limit: Limit) -> Result<Vec<u8>, RCODE> {
    let needed = reply.answers.len();
    encode_within(reply, needed, limit)
}

/// Drops additional records and then answers, from the end, until the reply fits. With fewer than `needed` answers it
/// is marked, so that the client asks again over TCP.
fn encode_within(mut reply: Packet, needed: usize, limit: Limit) -> Result<Vec<u8>, RCODE> {
    if reply.answers.is_empty() {
        return encode_empty(reply, RCODE::NoError).ok_or(RCODE::ServerFailure);
    }
    reply.set_flags(PacketFlag::AUTHORITATIVE_ANSWER);

    loop {
        if !limit.is_tcp && reply.answers.len() < needed {
            reply.set_flags(PacketFlag::TRUNCATION);
        }
        let bytes = reply.build_bytes_vec_compressed().or(Err(RCODE::ServerFailure))?;
        if bytes.len() <= limit.bytes || reply.answers.is_empty() {
            return Ok(bytes);
        }

        if reply.additional_records.is_empty() {
            // Compression makes the size hard to predict, so the count shrinks in proportion.
            reply.answers.truncate(reply.answers.len() * limit.bytes / bytes.len());
        } else {
            let excess = (bytes.len() - limit.bytes).div_ceil(RECORD_BYTES);
            reply.additional_records.truncate(reply.additional_records.len().saturating_sub(excess));
        }
    }
}

/// Appends a random sample of the addresses of this kind to the reply's CNAME records. Any one serves a client.
pub(super) fn encode_addresses<'a>(
    mut reply: Packet<'a>,
    owner: Name<'a>,
    kind: QTYPE,
    endpoints: Vec<&'a Endpoint>,
    limit: Limit,
) -> Result<Vec<u8>, RCODE> {
    let mut ips = Vec::new();
    for endpoint in endpoints {
        if let Host::Ip(ip) = endpoint.host {
            ips.push(ip);
        }
        ips.extend(endpoint.second_ip);
    }

    ips.retain(|ip| match kind {
        QTYPE::TYPE(TYPE::A) => ip.is_ipv4(),
        QTYPE::TYPE(TYPE::AAAA) => ip.is_ipv6(),
        other => other == QTYPE::ANY,
    });
    ips.sort_unstable();
    ips.dedup();
    sample(&mut ips, limit.bytes / RECORD_BYTES);

    let needed = reply.answers.len() + ips.len().min(1);
    reply.answers.extend(ips.into_iter().map(|ip| record(owner.clone(), ip_data(ip))));
    encode_within(reply, needed, limit)
}

/// Answers with SRV records. A client that balances by them needs them all. `resolved` has the addresses of host names.
pub(super) fn encode_services<'a>(
    mut reply: Packet<'a>,
    owner: Name<'a>,
    mut endpoints: Vec<&'a Endpoint>,
    resolved: &'a [Endpoint],
    limit: Limit,
) -> Result<Vec<u8>, RCODE> {
    endpoints.dedup_by(|one, other| one.identity() == other.identity());
    let needed = endpoints.len();
    sample(&mut endpoints, limit.bytes / RECORD_BYTES);

    let services = endpoints.iter().filter_map(|endpoint| endpoint.srv());
    reply.answers = services.map(|data| record(owner.clone(), data)).collect();
    if !reply.answers.is_empty() {
        endpoints.extend(resolved.iter().take(limit.bytes / RECORD_BYTES));
        reply.additional_records = glue_records(&endpoints);
    }
    encode_within(reply, needed, limit)
}

/// Answers with the NS records of some servers.
pub(super) fn encode_name_servers<'a>(
    mut reply: Packet<'a>,
    owner: Name<'a>,
    mut servers: Vec<&'a Endpoint>,
    limit: Limit,
) -> Result<Vec<u8>, RCODE> {
    servers.dedup_by(|one, other| one.target == other.target);
    sample(&mut servers, MAX_NAME_SERVERS);

    for server in &servers {
        reply.answers.push(record(owner.clone(), RData::NS(NS(Name::new_unchecked(&server.target)))));
    }
    reply.additional_records = glue_records(&servers);
    encode(reply, limit)
}

/// Keeps at most `count` random endpoints, in random order.
fn sample<T>(endpoints: &mut Vec<T>, count: usize) {
    fastrand::shuffle(endpoints);
    endpoints.truncate(count);
}

/// The distinct address records of the targets.
fn glue_records<'a>(endpoints: &[&'a Endpoint]) -> Vec<ResourceRecord<'a>> {
    let mut seen = BTreeSet::new();
    let distinct = endpoints.iter().filter(|endpoint| seen.insert((&endpoint.target, &endpoint.host)));
    distinct.filter_map(|endpoint| endpoint.glue()).collect()
}
