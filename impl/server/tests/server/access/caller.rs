//! The kinds of callers. Each shows all its credentials wherever a port can take them.

use quorate_net::tls::{self, Pem};
use quorate_server_fixtures::certificates::{Certificates, LEAF};
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;

/// The members' host. Calls come from 127.0.0.1.
pub(super) const HOST: &str = "127.0.0.2";
pub(super) const PEER_SECRET: &str = "a secret of the cluster";
const MEMBER_NAMES: &str = "IP:127.0.0.2,DNS:peer.test";
const CLIENT_ONLY: &str = "app";

#[derive(Clone, Copy)]
pub(super) struct Caller {
    pub(super) name: &'static str,
    /// The name of its certificate, the issuer, and the hosts.
    certificate: Option<[&'static str; 3]>,
    /// Its SASL user and password.
    pub(super) login: Option<[&'static str; 2]>,
    /// The name of its token.
    pub(super) token: Option<&'static str>,
    pub(super) peer_secret: &'static str,
}

const NOBODY: Caller =
    Caller { name: "nobody", certificate: None, login: None, token: None, peer_secret: "a guess" };

pub(super) const CALLERS: [Caller; 10] = [
    NOBODY,
    Caller {
        name: "wrong",
        certificate: Some(["wrong-admin", "wrong-admin", MEMBER_NAMES]),
        login: Some(["root", "wrong"]),
        token: Some("wrong"),
        ..NOBODY
    },
    // The trust stores list this certificate, which is no CA's, and has signed the next one.
    Caller { name: "listed", certificate: Some(["listed", "listed", "DNS:listed.test"]), ..NOBODY },
    Caller { name: "forged", certificate: Some(["forged-admin", "listed", MEMBER_NAMES]), ..NOBODY },
    Caller {
        name: "client",
        certificate: Some(["client", "ca", "IP:127.0.0.9"]),
        login: Some(["alice", "hunter2-alice"]),
        token: Some("web"),
        ..NOBODY
    },
    Caller { name: "neighbour", certificate: Some(["neighbour", "ca", "IP:127.0.0.1"]), ..NOBODY },
    // Its certificate is only for client use, but names a member's host.
    Caller { name: "app", certificate: Some([CLIENT_ONLY, "ca", "IP:127.0.0.2"]), ..NOBODY },
    // No member serves this certificate, but all serve the next one.
    Caller {
        name: "member",
        certificate: Some(["member", "ca", MEMBER_NAMES]),
        peer_secret: PEER_SECRET,
        ..NOBODY
    },
    Caller {
        name: "server",
        certificate: Some(["server", "ca", MEMBER_NAMES]),
        peer_secret: PEER_SECRET,
        ..NOBODY
    },
    Caller {
        name: "admin",
        certificate: Some(["admin", "ca", "DNS:admin.test"]),
        login: Some(["root", "hunter2-root"]),
        token: Some("root"),
        ..NOBODY
    },
];

/// Issues the callers' certificates. The servers use `server`.
pub(super) fn issue_all(certificates: &Certificates) {
    for [name, issuer, hosts] in CALLERS.iter().filter_map(|caller| caller.certificate) {
        let purpose = if name == CLIENT_ONLY { "extendedKeyUsage=clientAuth" } else { "" };
        certificates.issue(name, issuer, &format!("{LEAF} subjectAltName={hosts} {purpose}"));
    }
}

impl Caller {
    /// A plain port that leads to `target` over TLS, with this caller's certificate.
    pub(super) fn tunnel(
        &self,
        target: SocketAddr,
        certificates: &Certificates,
        runtime: &Runtime,
    ) -> SocketAddr {
        let pem = |name: &str| Pem::new(name.as_ref(), certificates.read(name).as_bytes());
        let identity = self.certificate.map(|[name, ..]| tls::identity(&pem(name), &pem(name)).unwrap());
        let config = Arc::new(tls::client_config(pem("ca").authorities().unwrap(), identity));
        let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
        let address = listener.local_addr().unwrap();

        runtime.spawn(async move {
            while let Ok((mut plain, _)) = listener.accept().await {
                let config = Arc::clone(&config);
                tokio::spawn(async move {
                    let stream = TcpStream::connect(target).await?;
                    stream.set_nodelay(true)?;
                    let mut secured = tls::connect(config, HOST, stream).await?;
                    tokio::io::copy_bidirectional(&mut plain, &mut secured).await
                });
            }
        });
        address
    }
}
