//! Turns a query into its answer.

use super::lookup::{DOMAIN, Lookup};
use super::records::{Endpoint, Host, record, soa};
use crate::engine::Handle;
use quorate_core::balance::catalog::Query;
use quorate_core::node::{CatalogReply, CatalogRequest, Consistency};
use simple_dns::rdata::OPT;
use simple_dns::{OPCODE, Packet, PacketFlag, QTYPE, Question, RCODE, TYPE, header_buffer};
use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

const HEADER_BYTES: usize = 12;
/// The largest answer over UDP, without and with EDNS. A larger one could be fragmented.
const UDP_BYTES: (u16, u16) = (512, 1232);
/// The size of the smallest record.
const RECORD_BYTES: usize = 16;
/// Only the first use of the catalog waits for anything.
const TIMEOUT: Duration = Duration::from_secs(2);
/// The cache is emptied when it has this many names.
const MAX_CACHED: usize = 16_384;

type Endpoints = Arc<[Endpoint]>;

pub(super) struct Resolver {
    datacenter: String,
    engine: Handle,
    /// The sorted endpoints of each query, with their index. The node says for each use whether that is current.
    cache: Mutex<HashMap<Query, (u64, Endpoints)>>,
}

impl Resolver {
    pub(super) fn new(datacenter: String, engine: Handle) -> Resolver {
        Resolver { datacenter, engine, cache: Mutex::default() }
    }

    /// `None` for bytes that must get no answer, such as another server's response.
    pub(super) async fn answer(&self, bytes: &[u8], is_tcp: bool) -> Option<Vec<u8>> {
        // The parser refuses record types that it does not know. No name has such records, and none has NULL records.
        let at = bytes
            .iter()
            .skip(HEADER_BYTES)
            .position(|byte| *byte == 0)
            .map_or(0, |end| HEADER_BYTES + end + 1);

        let is_unknown = |kind: &&[u8; 2]| at > 0 && QTYPE::try_from(u16::from_be_bytes(**kind)).is_err();
        let Some(kind) = bytes[at..].first_chunk().filter(is_unknown) else {
            return self.resolve(bytes, is_tcp).await;
        };

        let null = u16::from(TYPE::NULL).to_be_bytes();
        let mut answer = self.resolve(&[&bytes[..at], &null, &bytes[at + 2..]].concat(), is_tcp).await?;
        if let Some(echo) = answer.get_mut(at..at + 2) {
            echo.copy_from_slice(kind);
        }
        Some(answer)
    }

    async fn resolve(&self, bytes: &[u8], is_tcp: bool) -> Option<Vec<u8>> {
        if bytes.len() < HEADER_BYTES || header_buffer::has_flags(bytes, PacketFlag::RESPONSE).ok()? {
            return None;
        }

        let mut reply = Packet::new_reply(header_buffer::id(bytes).ok()?);
        let Some(query) = Packet::parse(bytes).ok().filter(|query| query.questions.len() == 1) else {
            return empty(reply, RCODE::FormatError);
        };

        let question = &query.questions[0];
        let offered = query.opt().map(|opt| opt.udp_packet_size);
        reply.questions.push(question.clone());
        *reply.opcode_mut() = query.opcode();
        *reply.opt_mut() =
            offered.map(|_| OPT { opt_codes: Vec::new(), udp_packet_size: UDP_BYTES.1, version: 0 });
        if query.has_flags(PacketFlag::RECURSION_DESIRED) {
            reply.set_flags(PacketFlag::RECURSION_DESIRED);
        }
        if query.opcode() != OPCODE::StandardQuery || matches!(question.qtype, QTYPE::AXFR | QTYPE::IXFR) {
            return empty(reply, RCODE::NotImplemented);
        }

        let name = String::from_utf8_lossy(&question.qname.as_bytes().collect::<Vec<_>>().join(&b'.'))
            .to_ascii_lowercase();
        let (all, tag) = match Lookup::of(&name, &self.datacenter) {
            Lookup::Service { name, tag } => (self.endpoints(Query::Health(name.into())).await, tag),
            Lookup::Node(name) => (self.endpoints(Query::Node(name.into())).await, None),
            Lookup::Address(ip) => (Some(Endpoint::at(&ip.to_string()).into_iter().collect()), None),
            Lookup::Parent => {
                reply.answers.extend((name == DOMAIN && question.qtype == TYPE::SOA.into()).then(soa));
                return empty(reply, RCODE::NoError);
            }
            Lookup::Unknown => return empty(reply, RCODE::NameError),
            Lookup::Foreign => return empty(reply, RCODE::Refused),
        };
        let Some(all) = all else { return empty(reply, RCODE::ServerFailure) };

        let has_tag = |it: &&Endpoint| {
            tag.zip(it.instance.as_ref()).is_none_or(|(tag, instance)| instance.has_tag(tag))
        };
        let limit = if is_tcp { u16::MAX } else { offered.unwrap_or(0).clamp(UDP_BYTES.0, UDP_BYTES.1) };
        fill(reply, question, all.iter().filter(has_tag).collect(), limit.into())
    }

    async fn endpoints(&self, query: Query) -> Option<Endpoints> {
        let cache = || self.cache.lock().unwrap_or_else(PoisonError::into_inner);
        let (cached, kept) = cache().get(&query).cloned().unwrap_or_default();
        let read =
            CatalogRequest::Read { query: query.clone(), consistency: Consistency::Stale, seen: 0, cached };
        let (index, found) = match self.engine.call(read, Instant::now() + TIMEOUT).await? {
            CatalogReply::Found(index, found) => (index, found),
            other => return (other == CatalogReply::Unchanged).then_some(kept),
        };
        let mut endpoints: Vec<Endpoint> = match query {
            Query::Node(_) => found.nodes.iter().filter_map(|node| Endpoint::at(&node.address)).collect(),
            _ => found
                .instances
                .iter()
                .filter_map(|instance| Endpoint::of(instance, &self.datacenter))
                .collect(),
        };

        endpoints.sort_by(|one, other| one.identity().cmp(&other.identity()));
        let endpoints = Endpoints::from(endpoints);
        let mut cache = cache();
        if cache.len() == MAX_CACHED {
            cache.clear();
        }

        cache.insert(query, (index, Arc::clone(&endpoints)));
        Some(endpoints)
    }
}

/// An answer without endpoints. The SOA record tells resolvers not to cache that.
fn empty(mut reply: Packet, code: RCODE) -> Option<Vec<u8>> {
    *reply.rcode_mut() = code;
    if matches!(code, RCODE::NoError | RCODE::NameError) {
        reply.set_flags(PacketFlag::AUTHORITATIVE_ANSWER);
        reply.name_servers.extend(reply.answers.is_empty().then(soa));
    }
    reply.build_bytes_vec_compressed().ok()
}

/// Keeps one endpoint for each record of this type, in random order.
fn select(endpoints: &mut Vec<&Endpoint>, kind: QTYPE) {
    let has_ip = endpoints.iter().any(|it| matches!(it.host, Host::Ip(_)));
    endpoints.retain(|it| match (kind, &it.host) {
        (QTYPE::TYPE(TYPE::SRV), _) => it.instance.is_some(),
        (QTYPE::TYPE(TYPE::A), Host::Ip(ip)) => ip.is_ipv4(),
        (QTYPE::TYPE(TYPE::AAAA), Host::Ip(ip)) => ip.is_ipv6(),
        (_, Host::Ip(_)) => kind == QTYPE::ANY,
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
fn fill<'a>(
    mut reply: Packet<'a>,
    question: &Question<'a>,
    mut endpoints: Vec<&'a Endpoint>,
    limit: usize,
) -> Option<Vec<u8>> {
    let code = if endpoints.is_empty() { RCODE::NameError } else { RCODE::NoError };
    select(&mut endpoints, question.qtype);
    if endpoints.is_empty() {
        return empty(reply, code);
    }

    reply.set_flags(PacketFlag::AUTHORITATIVE_ANSWER);
    let is_srv = question.qtype == TYPE::SRV.into();
    let mut count = endpoints.len().min(limit / RECORD_BYTES);
    loop {
        let chosen = &endpoints[..count];
        let mut targets = BTreeSet::new();
        let data = chosen.iter().filter_map(|it| if is_srv { it.srv() } else { Some(it.address()) });
        reply.answers = data.map(|data| record(question.qname.clone(), data)).collect();

        let distinct = chosen.iter().filter(|it| is_srv && targets.insert(it.identity().1));
        reply.additional_records = distinct.filter_map(|it| it.glue()).collect();
        // Any address serves a client, but one that balances by SRV records needs them all, and asks again over TCP.
        if (is_srv || count == 0) && count < endpoints.len() && limit <= UDP_BYTES.1.into() {
            reply.set_flags(PacketFlag::TRUNCATION);
        }

        let bytes = reply.build_bytes_vec_compressed().ok()?;
        if bytes.len() <= limit || count == 0 {
            return Some(bytes);
        }
        count = count * limit / bytes.len();
    }
}
