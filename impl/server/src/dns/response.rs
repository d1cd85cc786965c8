//! Chooses the records of a response, and encodes it within a size limit.

use super::records::{Endpoint, Host, record, soa};
use simple_dns::{Packet, PacketFlag, QTYPE, Question, RCODE, ResourceRecord, TYPE};
use std::collections::BTreeSet;

/// The largest answer over UDP without EDNS.
pub(super) const PLAIN_UDP_BYTES: u16 = 512;
/// The largest answer over UDP with EDNS. A larger one could be fragmented.
pub(super) const EDNS_UDP_BYTES: u16 = 1232;
/// The size of the smallest record.
const RECORD_BYTES: usize = 16;

/// An answer without endpoints. The SOA record tells resolvers not to cache that.
pub(super) fn encode_empty(mut reply: Packet, code: RCODE) -> Option<Vec<u8>> {
    *reply.rcode_mut() = code;
    if matches!(code, RCODE::NoError | RCODE::NameError) {
        reply.set_flags(PacketFlag::AUTHORITATIVE_ANSWER);
        if reply.answers.is_empty() {
            reply.name_servers.push(soa());
        }
    }
    reply.build_bytes_vec_compressed().ok()
}

/// Keeps one endpoint for each record of this type, in random order.
fn select(endpoints: &mut Vec<&Endpoint>, kind: QTYPE) {
    let has_ip = endpoints.iter().any(|endpoint| matches!(endpoint.host, Host::Ip(_)));
    endpoints.retain(|endpoint| match (kind, &endpoint.host) {
        (QTYPE::TYPE(TYPE::SRV), _) => endpoint.instance.is_some(),
        (QTYPE::TYPE(TYPE::A), Host::Ip(ip)) => ip.is_ipv4(),
        (QTYPE::TYPE(TYPE::AAAA), Host::Ip(ip)) => ip.is_ipv6(),
        (_, Host::Ip(_)) => kind == QTYPE::ANY,
        // A host name becomes a CNAME record, which must not stand beside addresses.
        (_, Host::Named(_)) => !has_ip,
    });

    let is_srv = kind == TYPE::SRV.into();
    endpoints.dedup_by(
        |one, other| if is_srv { one.identity() == other.identity() } else { one.host == other.host },
    );
    fastrand::shuffle(endpoints);

    // A name has at most one CNAME record.
    if !is_srv && !has_ip {
        endpoints.truncate(1);
    }
}

/// Answers with as many of the endpoints as fit into `limit` bytes.
pub(super) fn encode_endpoints<'a>(
    mut reply: Packet<'a>,
    question: &Question<'a>,
    mut endpoints: Vec<&'a Endpoint>,
    limit: usize,
) -> Option<Vec<u8>> {
    if endpoints.is_empty() {
        return encode_empty(reply, RCODE::NameError);
    }
    select(&mut endpoints, question.qtype);
    if endpoints.is_empty() {
        // The name exists, but has no record of this type.
        return encode_empty(reply, RCODE::NoError);
    }

    reply.set_flags(PacketFlag::AUTHORITATIVE_ANSWER);
    let is_srv = question.qtype == TYPE::SRV.into();
    let is_udp = limit <= EDNS_UDP_BYTES.into();
    let answer = |data| record(question.qname.clone(), data);

    // Compression makes the size hard to predict, so the count shrinks in proportion until the response fits.
    let mut count = endpoints.len().min(limit / RECORD_BYTES);
    loop {
        let chosen = &endpoints[..count];
        if is_srv {
            reply.answers = chosen.iter().filter_map(|endpoint| endpoint.srv()).map(answer).collect();
            reply.additional_records = glue_records(chosen);
        } else {
            reply.answers = chosen.iter().map(|endpoint| answer(endpoint.address())).collect();
        }

        // Any address serves a client, but one that balances by SRV records needs them all, and asks again over TCP.
        let needed = if is_srv { endpoints.len() } else { 1 };
        if is_udp && count < needed {
            reply.set_flags(PacketFlag::TRUNCATION);
        }

        let bytes = reply.build_bytes_vec_compressed().ok()?;
        if bytes.len() <= limit || count == 0 {
            return Some(bytes);
        }
        count = count * limit / bytes.len();
    }
}

/// One address record for each distinct SRV target.
fn glue_records<'a>(endpoints: &[&'a Endpoint]) -> Vec<ResourceRecord<'a>> {
    let mut targets = BTreeSet::new();
    let mut records = Vec::new();
    for endpoint in endpoints {
        if targets.insert(&endpoint.target)
            && let Some(glue) = endpoint.glue()
        {
            records.push(glue);
        }
    }
    records
}
