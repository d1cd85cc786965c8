//! Turns a query into its answer.

use super::lookup::{DOMAIN, Lookup};
use super::records::{Endpoint, soa};
use super::response::{EDNS_UDP_BYTES, PLAIN_UDP_BYTES, encode_empty, encode_endpoints};
use crate::engine::Handle;
use quorate_core::catalog::{Found, Query};
use quorate_core::node::{CatalogReply, CatalogRequest, Consistency};
use simple_dns::rdata::OPT;
use simple_dns::{OPCODE, Packet, PacketFlag, QTYPE, RCODE, TYPE, header_buffer};
use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

const HEADER_BYTES: usize = 12;
/// Only the first use of the catalog waits for anything.
const TIMEOUT: Duration = Duration::from_secs(2);
/// The cache is emptied when it has this many names.
const MAX_CACHED: usize = 16_384;

type Endpoints = Arc<[Endpoint]>;

/// The sorted endpoints of a query, and the index at which they were read.
#[derive(Clone, Default)]
struct Cached {
    index: u64,
    endpoints: Endpoints,
}

pub(super) struct Resolver {
    datacenter: String,
    engine: Handle,
    /// The node says for each use whether an entry is current.
    cache: Mutex<HashMap<Query, Cached>>,
}

impl Resolver {
    pub(super) fn new(datacenter: String, engine: Handle) -> Resolver {
        Resolver { datacenter, engine, cache: Mutex::default() }
    }

    /// The encoded response to a query; `None` for bytes that must get none, such as another
    /// server's response.
    pub(super) async fn answer(&self, bytes: &[u8], is_tcp: bool) -> Option<Vec<u8>> {
        let Some(offset) = unknown_type_offset(bytes) else {
            return self.resolve(bytes, is_tcp).await;
        };

        // The parser refuses record types that it does not know. No name has such records, and none has NULL records.
        // So ask for NULL, and put the original type back into the question that the answer repeats.
        let type_field = offset..offset + 2;
        let mut query = bytes.to_vec();
        query[type_field.clone()].copy_from_slice(&u16::from(TYPE::NULL).to_be_bytes());

        let mut answer = self.resolve(&query, is_tcp).await?;
        if let Some(echo) = answer.get_mut(type_field.clone()) {
            echo.copy_from_slice(&bytes[type_field]);
        }
        Some(answer)
    }

    /// Parses a query with one question, looks its name up, and encodes the records or an error
    /// code.
    async fn resolve(&self, bytes: &[u8], is_tcp: bool) -> Option<Vec<u8>> {
        if bytes.len() < HEADER_BYTES || header_buffer::has_flags(bytes, PacketFlag::RESPONSE).ok()? {
            return None;
        }

        let mut reply = Packet::new_reply(header_buffer::id(bytes).ok()?);
        let Some(query) = Packet::parse(bytes).ok().filter(|query| query.questions.len() == 1) else {
            return encode_empty(reply, RCODE::FormatError);
        };

        let question = &query.questions[0];
        echo_query(&query, &mut reply);
        // AXFR and IXFR are zone transfers.
        if query.opcode() != OPCODE::StandardQuery || matches!(question.qtype, QTYPE::AXFR | QTYPE::IXFR) {
            return encode_empty(reply, RCODE::NotImplemented);
        }

        let labels: Vec<_> = question.qname.as_bytes().collect();
        let name = String::from_utf8_lossy(&labels.join(&b'.')).to_ascii_lowercase();
        let (all, tag) = match Lookup::parse(&name, &self.datacenter) {
            Lookup::Service { name, tag } => (self.endpoints(Query::Health(name.into())).await, tag),
            Lookup::Node(name) => (self.endpoints(Query::Node(name.into())).await, None),
            Lookup::Address(ip) => {
                (Some(Endpoint::from_address(&ip.to_string()).into_iter().collect()), None)
            }
            Lookup::Parent => {
                if name == DOMAIN && question.qtype == TYPE::SOA.into() {
                    reply.answers.push(soa());
                }
                return encode_empty(reply, RCODE::NoError);
            }
            Lookup::Unknown => return encode_empty(reply, RCODE::NameError),
            Lookup::Foreign => return encode_empty(reply, RCODE::Refused),
        };
        let Some(all) = all else { return encode_empty(reply, RCODE::ServerFailure) };

        let tagged = all.iter().filter(|endpoint| match (tag, &endpoint.instance) {
            (Some(tag), Some(instance)) => instance.has_tag(tag),
            _ => true,
        });
        encode_endpoints(reply, question, tagged.collect(), max_answer_bytes(&query, is_tcp).into())
    }

    fn cache(&self) -> MutexGuard<'_, HashMap<Query, Cached>> {
        self.cache.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The current endpoints of a query; `None` if the node does not answer.
    async fn endpoints(&self, query: Query) -> Option<Endpoints> {
        let cached = self.cache().get(&query).cloned().unwrap_or_default();
        let read = CatalogRequest::Read {
            query: query.clone(),
            consistency: Consistency::Stale,
            seen: 0,
            cached: cached.index,
        };
        let (index, found) = match self.engine.call(read, Instant::now() + TIMEOUT).await? {
            CatalogReply::Found(index, found) => (index, found),
            CatalogReply::Unchanged => return Some(cached.endpoints),
            _ => return None,
        };
        let endpoints = self.sorted_endpoints(&query, &found);

        let mut cache = self.cache();
        if cache.len() == MAX_CACHED {
            cache.clear();
        }
        cache.insert(query, Cached { index, endpoints: Arc::clone(&endpoints) });
        Some(endpoints)
    }

    /// The usable endpoints in a result, sorted so that duplicates are adjacent.
    fn sorted_endpoints(&self, query: &Query, found: &Found) -> Endpoints {
        let mut endpoints: Vec<Endpoint> = match query {
            Query::Node(_) => {
                found.nodes.iter().filter_map(|node| Endpoint::from_address(&node.address)).collect()
            }
            _ => found
                .instances
                .iter()
                .filter_map(|instance| Endpoint::from_instance(instance, &self.datacenter))
                .collect(),
        };
        endpoints.sort_by(|one, other| one.identity().cmp(&other.identity()));
        endpoints.into()
    }
}

/// The offset of the question's record type, if the parser does not know that type.
fn unknown_type_offset(query: &[u8]) -> Option<usize> {
    // The type follows the name, which ends with a zero byte.
    let name_length = query.get(HEADER_BYTES..)?.iter().position(|byte| *byte == 0)?;
    let offset = HEADER_BYTES + name_length + 1;
    let record_type = u16::from_be_bytes(*query[offset..].first_chunk()?);
    QTYPE::try_from(record_type).is_err().then_some(offset)
}

/// Copies what a reply repeats of its query, and offers EDNS if the query does.
fn echo_query<'a>(query: &Packet<'a>, reply: &mut Packet<'a>) {
    reply.questions = query.questions.clone();
    *reply.opcode_mut() = query.opcode();
    if query.opt().is_some() {
        *reply.opt_mut() = Some(OPT { opt_codes: Vec::new(), udp_packet_size: EDNS_UDP_BYTES, version: 0 });
    }
    if query.has_flags(PacketFlag::RECURSION_DESIRED) {
        reply.set_flags(PacketFlag::RECURSION_DESIRED);
    }
}

/// The size limit of the answer. Over UDP, a client can raise it with EDNS.
fn max_answer_bytes(query: &Packet, is_tcp: bool) -> u16 {
    if is_tcp {
        return u16::MAX;
    }
    match query.opt() {
        Some(edns) => edns.udp_packet_size.clamp(PLAIN_UDP_BYTES, EDNS_UDP_BYTES),
        None => PLAIN_UDP_BYTES,
    }
}
