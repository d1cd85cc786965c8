//! Turns a query into its answer.

use super::lookup::{DOMAIN, parse_reverse};
use super::records::{record, soa};
use super::response::{Limit, encode, encode_addresses, encode_empty, encode_name_servers, encode_services};
use super::zone::{Matches, Zone};
use crate::access::Access;
use crate::engine::Handle;
use simple_dns::rdata::{CNAME, OPT, PTR, RData};
use simple_dns::{Name, OPCODE, Packet, PacketFlag, QTYPE, Question, RCODE, TYPE, header_buffer};

const HEADER_BYTES: usize = 12;
/// The longest query. Real ones have a few hundred bytes at most.
pub(super) const QUERY_BYTES: usize = 1232;

pub(super) struct Resolver {
    zone: Zone,
}

impl Resolver {
    pub(super) fn new(datacenter: String, access: Access, engine: Handle) -> Resolver {
        Resolver { zone: Zone::new(datacenter, access, engine) }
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

        match self.look_up(reply.clone(), question, Limit::of(&query, is_tcp)).await {
            Ok(bytes) => Some(bytes),
            Err(code) => encode_empty(reply, code),
        }
    }

    /// Encodes the records that answer a question.
    async fn look_up(
        &self,
        reply: Packet<'_>,
        question: &Question<'_>,
        limit: Limit,
    ) -> Result<Vec<u8>, RCODE> {
        let labels: Vec<_> = question.qname.as_bytes().collect();
        let name = String::from_utf8_lossy(&labels.join(&b'.')).to_ascii_lowercase();
        let mut owner = question.qname.clone();
        // The new binding has a shorter lifetime, so its records can borrow local values.
        let mut reply = reply;

        match question.qtype {
            QTYPE::TYPE(TYPE::SOA) if name == DOMAIN => {
                reply.answers.push(soa());
                encode(reply, limit)
            }
            QTYPE::TYPE(TYPE::NS) if name == DOMAIN => {
                let servers = self.zone.find("consul.service.consul").await.or(Err(RCODE::ServerFailure))?;
                encode_name_servers(reply, owner, servers.iter().collect(), limit)
            }
            QTYPE::TYPE(TYPE::PTR) | QTYPE::ANY if let Some(ip) = parse_reverse(&name) => {
                let target = self.zone.name_of(ip).await?;
                reply.answers.push(record(owner, RData::PTR(PTR(Name::new_unchecked(&target)))));
                encode(reply, limit)
            }
            QTYPE::TYPE(TYPE::SRV) => {
                let matches = self.zone.find(&name).await?;
                let resolved = self.zone.resolve_targets(&matches).await;
                encode_services(reply, owner, matches.iter().collect(), &resolved, limit)
            }
            kind => {
                let matches = self.zone.find(&name).await?;
                let (aliases, matches) = if kind == TYPE::CNAME.into() {
                    (Vec::from_iter(matches.alias()), Matches::default())
                } else {
                    self.zone.follow(&name, matches).await?
                };

                for alias in &aliases {
                    let target = Name::new_unchecked(alias);
                    reply.answers.push(record(owner, RData::CNAME(CNAME(target.clone()))));
                    owner = target;
                }
                encode_addresses(reply, owner, kind, matches.iter().collect(), limit)
            }
        }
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
        *reply.opt_mut() =
            Some(OPT { opt_codes: Vec::new(), udp_packet_size: QUERY_BYTES as u16, version: 0, flags: 0 });
    }
    if query.has_flags(PacketFlag::RECURSION_DESIRED) {
        reply.set_flags(PacketFlag::RECURSION_DESIRED);
    }
}
