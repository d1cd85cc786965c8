//! Decides who is a peer, and who may speak the protocol of `quorated recover`, in every state of the server.
//!
//! The handshakes check the secret and `peer_tls_name`. Without either, a trusted certificate is not enough, because
//! clients may have one from the same CA. Any other caller learns only what a joining server must know.

use super::connection::{Inbox, LinkError};
use super::hello::{Flag, Hello, Place};
use super::links::Links;
use super::settings::Settings;
use super::{dial, handshake};
use crate::system::tls::{Stream, is_for_host};
use quorate_net::address::Address;
use rustls::pki_types::CertificateDer;
use std::net::IpAddr;
use tokio::net::TcpStream;

/// Makes both handshakes on the peer port. `answer` is called only if the caller may have what its hello asks for.
pub(super) async fn accept(
    stream: TcpStream,
    settings: &Settings,
    links: Option<&Links>,
    answer: impl FnOnce(&Hello) -> Option<Hello>,
) -> Result<(Hello, Stream, Inbox), LinkError> {
    let ip = stream.peer_addr()?.ip().to_canonical();
    let mut stream = settings.tls.accept(stream).await?;
    let certificate = stream.peer_certificate().filter(|_| settings.admits_by_host()).cloned();

    let answer = |theirs: Hello| async move {
        match certificate {
            Some(certificate) if !admits(&certificate, ip, &theirs, settings, links).await => {
                let ours = Hello::outsider(settings.own_id(), theirs.from);
                Some(Hello { terms: ours.terms.with_flag(Flag::RefusesCertificate, true), ..ours })
            }
            _ => answer(&theirs),
        }
    };
    let (theirs, inbox) = handshake::accept(&mut stream, &settings.secrets, answer).await?;
    Ok((theirs, stream, inbox))
}

async fn admits(
    certificate: &CertificateDer<'static>,
    ip: IpAddr,
    theirs: &Hello,
    settings: &Settings,
    links: Option<&Links>,
) -> bool {
    let is_for = |address: &Address| !address.is_wildcard() && is_for_host(certificate, &address.host);
    // A server that lists itself as 0.0.0.0 knows its own certificate, but not its host.
    let is_member = settings.tls.is_own(certificate)
        || is_for(&settings.advertised)
        || settings.members.iter().any(|member| is_for(&member.address))
        || links.is_some_and(|links| links.stored_addresses().iter().any(is_for));
    if theirs.terms.has_flag(Flag::Recovers) {
        return is_member;
    }
    if is_member || theirs.is_joining() || is_for_host(certificate, &ip.to_string()) {
        return true;
    }

    // This server may have missed the change that added or moved the caller. An address is the caller's own if its
    // certificate answers there. Unlike a reverse lookup, that also works with NAT and with several interfaces.
    let Some(Place::Member { node, address, membership }) = &theirs.place else { return false };
    let stored = membership.by_node(*node).map(|member| &member.server.peer_addr);
    for claimed in [stored.unwrap_or(address), address] {
        if let Some(address) = claimed.parse().ok().filter(is_for)
            && let Ok(stream) = dial::connect_to(&address, settings).await
            && let Ok(stream) = settings.tls.dial(stream, &address.host).await
            && stream.peer_certificate() == Some(certificate)
        {
            return true;
        }
    }
    false
}
