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
    let caller = stream.peer_certificate().filter(|_| settings.admits_by_host()).map(|certificate| Caller {
        certificate: certificate.clone(),
        can_serve: settings.tls.can_serve(&stream),
        ip,
    });

    let answer = |theirs: Hello| async move {
        match caller {
            Some(caller) if !caller.is_admitted(&theirs, settings, links).await => {
                let ours = Hello::outsider(settings.own_id(), theirs.from);
                Some(Hello { terms: ours.terms.with_flag(Flag::RefusesCertificate, true), ..ours })
            }
            _ => answer(&theirs),
        }
    };
    let (theirs, inbox) = handshake::accept(&mut stream, &settings.secrets, answer).await?;
    Ok((theirs, stream, inbox))
}

/// The other side of a connection, with a certificate from a trusted authority.
struct Caller {
    certificate: CertificateDer<'static>,
    /// False if the certificate is only for clients.
    can_serve: bool,
    ip: IpAddr,
}

impl Caller {
    async fn is_admitted(&self, theirs: &Hello, settings: &Settings, links: Option<&Links>) -> bool {
        // A server that lists itself as 0.0.0.0 knows its own certificate, but not its host.
        if settings.tls.is_own(&self.certificate) {
            return true;
        }

        let mut members = member_addresses(settings, links);
        members.retain(|address| self.is_for(address));

        // A recovery replaces all data. A member's name is not enough, since applications on its host may have it too.
        if theirs.terms.has_flag(Flag::Recovers) {
            return self.is_served_at_any(&members, settings).await;
        }
        if theirs.is_joining() {
            return true;
        }
        if !self.can_serve {
            return false;
        }
        if !members.is_empty() || is_for_host(&self.certificate, &self.ip.to_string()) {
            return true;
        }

        // This server may have missed the change that added or moved the caller.
        let Place::Member { node, address, membership } = &theirs.place else { return false };
        let stored = membership.by_node(*node).map(|member| &member.server.peer_addr);
        let claimed = stored.into_iter().chain([address]).filter_map(|address| address.parse().ok());
        let claimed: Vec<Address> = claimed.filter(|address| self.is_for(address)).collect();
        self.is_served_at_any(&claimed, settings).await
    }

    fn is_for(&self, address: &Address) -> bool {
        !address.is_wildcard() && is_for_host(&self.certificate, &address.host)
    }

    /// Whether the caller's certificate answers at one of these addresses. Unlike a reverse lookup, that also works
    /// with NAT and with several interfaces.
    async fn is_served_at_any(&self, addresses: &[Address], settings: &Settings) -> bool {
        for address in addresses {
            if let Ok(stream) = dial::connect_to(address, settings).await
                && let Ok(stream) = settings.tls.dial(stream, &address.host).await
                && stream.peer_certificate() == Some(&self.certificate)
            {
                return true;
            }
        }
        false
    }
}

/// The configured addresses come first, because a recovery needs all of those to answer anyway.
fn member_addresses(settings: &Settings, links: Option<&Links>) -> Vec<Address> {
    let configured = settings.members.iter().map(|member| member.address.clone());
    let stored = links.map(Links::stored_addresses).unwrap_or_default();

    let mut addresses = Vec::new();
    for address in configured.chain([settings.advertised.clone()]).chain(stored) {
        if !addresses.contains(&address) {
            addresses.push(address);
        }
    }
    addresses
}
