//! The certificates of one port. They are replaced when their files change.
//!
//! `--check`, the start and a reload share one test: would the other side accept this certificate? A reload refuses
//! only a flaw that the certificate in use does not have, because the test cannot know every name of this host.

use super::pem::log_leaves;
use super::store::{Password, Source};
use super::suites;
use anyhow::{Result, bail};
use quorate_net::tls::{self, Flaw, FlawKind, Role, TrustStore};
use rustls::pki_types::CertificateDer;
use rustls::server::NoServerSessionStorage;
use rustls::{ClientConfig, ServerConfig};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::{fmt, io};
use tokio::signal::unix::{SignalKind, signal};
use tracing::{info, warn};

pub(crate) const RELOAD_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Purpose {
    Peers,
    ZooKeeper,
    Https,
    Checks,
}

#[derive(Clone, Debug)]
pub(crate) struct Paths {
    pub(crate) cert: PathBuf,
    pub(crate) key: PathBuf,
    /// The authorities of which the other side must have a certificate.
    pub(crate) ca: Option<PathBuf>,
}

#[derive(Clone, PartialEq, Debug, Default)]
pub(crate) struct PortOptions {
    pub(crate) key_store_password: Option<Password>,
    pub(crate) trust_store_password: Option<Password>,
    pub(crate) needs_tls13: bool,
    /// The only suites that the port accepts, by their standard names, separated by commas.
    pub(crate) cipher_suites: Option<String>,
    /// Whether a client's own certificate among the authorities admits it.
    pub(crate) trusts_listed_clients: bool,
    /// Whether a client may connect without a certificate, although the port has authorities.
    pub(crate) is_certificate_optional: bool,
}

#[derive(PartialEq, Eq)]
struct Files {
    cert: Source,
    key: Source,
    ca: Option<Source>,
}

impl Paths {
    fn read(&self, options: &PortOptions) -> Result<Files> {
        let cert = Source::read(&self.cert, options.key_store_password.as_ref())?;
        let key = Source::read(&self.key, options.key_store_password.as_ref())?;
        let read_ca = |path| Source::read(path, options.trust_store_password.as_ref());
        let ca = self.ca.as_deref().map(read_ca).transpose()?;
        Ok(Files { cert, key, ca })
    }
}

struct Loaded {
    files: Files,
    chain: Vec<CertificateDer<'static>>,
    /// The authorities, on the port for peers. They judge this server's own certificate too.
    peer_authorities: Option<Arc<TrustStore>>,
    server: Arc<ServerConfig>,
    /// Only peers and checks open connections.
    client: Option<Arc<ClientConfig>>,
    expiries: Vec<(&'static str, u64)>,
    /// The reason why the files on disk are not in use.
    reload_error: Option<String>,
}

impl Loaded {
    /// Validates the files, and builds the port's configurations from them.
    fn new(purpose: Purpose, files: Files, options: &PortOptions) -> Result<Loaded> {
        let cert = &files.cert.identity()?;
        let key = &files.key.key()?;
        let ca = &files.ca.as_ref().map(Source::authorities).transpose()?;

        let identity = tls::identity(cert, key)?;
        let mut verifier = tls::client_verifier(None)?;
        let mut expiries = vec![("cert", cert.expiry()?)];
        if let Some(ca) = ca {
            log_leaves(ca)?;
            let mut trusted = ca.authorities()?;
            trusted.is_certificate_optional = options.is_certificate_optional;
            trusted.trusts_listed_clients = options.trusts_listed_clients;
            verifier = Arc::new(trusted);
            expiries.push(("ca", ca.expiry()?));
        }

        let mut client = None;
        let mut peer_authorities = None;
        if purpose == Purpose::Peers {
            let ca = ca.as_ref().expect("the configuration requires peer_ca_file");
            peer_authorities = Some(Arc::new(ca.authorities()?));
            client = Some(tls::client_config(ca.authorities()?, Some(Arc::clone(&identity))).into());
        } else if purpose == Purpose::Checks {
            let authorities = match ca {
                Some(ca) => ca.authorities()?,
                None => tls::system_authorities(),
            };
            client = Some(tls::client_config(authorities, Some(Arc::clone(&identity))).into());
        }

        let configure = if options.needs_tls13 { tls::tls13_server_config } else { tls::server_config };
        let mut server = configure(identity, Arc::clone(&verifier));
        if let Some(names) = &options.cipher_suites {
            server = suites::restrict(&server, verifier, names, options.needs_tls13)?;
        }
        // A resumed session would outlive the certificate that opened it.
        server.session_storage = Arc::new(NoServerSessionStorage {});
        server.send_tls13_tickets = 0;

        let chain = cert.certificates()?;
        let server = server.into();
        Ok(Loaded { files, chain, peer_authorities, server, client, expiries, reload_error: None })
    }
}

/// Clones share the certificates.
#[derive(Clone)]
pub(crate) struct Credentials {
    purpose: Purpose,
    paths: Arc<Paths>,
    options: Arc<PortOptions>,
    /// The name or address that peers expect in the certificate, if it is known.
    pub(super) host: Option<String>,
    loaded: Arc<Mutex<Loaded>>,
}

impl Credentials {
    pub(crate) fn load(purpose: Purpose, paths: Paths) -> Result<Credentials> {
        Credentials::load_with(purpose, paths, PortOptions::default())
    }

    /// Warns of flaws, except on the port for peers, whose host is not known yet.
    pub(crate) fn load_with(purpose: Purpose, paths: Paths, options: PortOptions) -> Result<Credentials> {
        let loaded = Loaded::new(purpose, paths.read(&options)?, &options)?;
        let credentials = Credentials {
            purpose,
            paths: Arc::new(paths),
            options: Arc::new(options),
            host: None,
            loaded: Arc::new(Mutex::new(loaded)),
        };

        for flaw in credentials.flaws() {
            match flaw.kind {
                _ if purpose != Purpose::Peers => credentials.warn_of(&flaw),
                // Such a server could reach no peer under any name, at any later time.
                FlawKind::Expired | FlawKind::Refused(Role::Client) => bail!(credentials.describe(&flaw)),
                _ => {}
            }
        }
        Ok(credentials)
    }

    /// Why the other side will refuse the certificate in use.
    pub(super) fn flaws(&self) -> Vec<Flaw> {
        self.flaws_of(&self.loaded())
    }

    fn flaws_of(&self, Loaded { chain, peer_authorities, .. }: &Loaded) -> Vec<Flaw> {
        match peer_authorities {
            Some(trusted) => tls::flaws_for_peers(chain, trusted, self.host.as_deref()),
            None if self.purpose == Purpose::Checks => tls::flaws_for_anybody(chain, Role::Client),
            None => tls::flaws_for_anybody(chain, Role::Server),
        }
    }

    pub(super) fn describe(&self, flaw: &Flaw) -> String {
        let context = match (self.purpose, flaw.kind) {
            (Purpose::Peers, FlawKind::Refused(_)) => {
                "expected a certificate of an authority in peer_ca_file, for serverAuth and clientAuth, but "
            }
            (Purpose::Peers, _) => "the peers will refuse this server's certificate: ",
            _ => "",
        };
        format!("{}: {context}{flaw}", self.paths.cert.display())
    }

    pub(super) fn warn_of(&self, flaw: &Flaw) {
        warn!(port = %self.port(), "{}", self.describe(flaw));
    }

    /// Whether this server would accept the chain from a peer that it dials, apart from the name.
    pub(super) fn can_serve(&self, chain: &[CertificateDer]) -> bool {
        let trusted = self.loaded().peer_authorities.clone();
        trusted.is_some_and(|trusted| tls::can_serve(chain, &trusted))
    }

    /// Whether the file of authorities has certificates that admit only themselves.
    pub(crate) fn lists_clients(&self) -> bool {
        let trusted = self.loaded().files.ca.as_ref().and_then(|ca| ca.authorities().ok());
        trusted.is_some_and(|ca| ca.authorities().is_ok_and(|store| !store.leaves().is_empty()))
    }

    fn loaded(&self) -> MutexGuard<'_, Loaded> {
        self.loaded.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn certificate(&self) -> CertificateDer<'static> {
        self.loaded().chain[0].clone()
    }

    pub(super) fn server(&self) -> Arc<ServerConfig> {
        Arc::clone(&self.loaded().server)
    }

    pub(crate) fn client(&self) -> Arc<ClientConfig> {
        self.loaded().client.clone().expect("only peers and checks dial")
    }

    /// The port's name in the log and the metrics.
    pub(crate) fn port(&self) -> &'static str {
        match self.purpose {
            Purpose::Peers => "peers",
            Purpose::ZooKeeper => "zookeeper",
            Purpose::Https => "https",
            Purpose::Checks => "checks",
        }
    }

    /// For the files `cert` and `ca`, the Unix time at which their first certificate expires.
    pub(crate) fn expiries(&self) -> Vec<(&'static str, u64)> {
        self.loaded().expiries.clone()
    }

    pub(crate) fn has_reload_failed(&self) -> bool {
        self.loaded().reload_error.is_some()
    }

    /// Adopts the files on disk if they are valid. An error that persists is logged once.
    pub(crate) fn reload(&self) {
        match self.load_if_changed() {
            Ok(None) => self.loaded().reload_error = None,
            Ok(Some(loaded)) => {
                *self.loaded() = loaded;
                info!(port = %self.port(), "reloaded the certificates");
                for flaw in self.flaws() {
                    self.warn_of(&flaw);
                }
            }
            Err(error) => {
                let message = format!("{error:#}");
                let previous = self.loaded().reload_error.replace(message.clone());
                if previous.as_ref() != Some(&message) {
                    warn!(port = %self.port(), "keeping the previous certificates: {message}");
                }
            }
        }
    }

    fn load_if_changed(&self) -> Result<Option<Loaded>> {
        let files = self.paths.read(&self.options)?;
        if files == self.loaded().files {
            return Ok(None);
        }

        let renewed = Loaded::new(self.purpose, files, &self.options)?;
        let present = self.flaws();
        let is_new = |flaw: &Flaw| !present.iter().any(|known| is_same_requirement(known.kind, flaw.kind));
        match self.flaws_of(&renewed).into_iter().find(is_new) {
            Some(flaw) => bail!(self.describe(&flaw)),
            None => Ok(Some(renewed)),
        }
    }
}

/// An expired certificate fails the test of its dates, so it gives way to one that is not valid yet. The reverse
/// would replace a certificate that heals with the clock by one that never does.
fn is_same_requirement(present: FlawKind, renewed: FlawKind) -> bool {
    present == renewed || (present, renewed) == (FlawKind::Expired, FlawKind::NotValidYet)
}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.paths.fmt(f)
    }
}

/// The task that reads the files periodically, and at SIGHUP. It compares contents, so it follows swapped symbolic links too.
pub(crate) fn reloader(ports: Vec<Credentials>) -> io::Result<impl Future<Output = ()>> {
    let mut hangup = signal(SignalKind::hangup())?;

    Ok(async move {
        loop {
            let _ = tokio::time::timeout(RELOAD_INTERVAL, hangup.recv()).await;

            let ports = ports.clone();
            let reload_all = move || {
                for credentials in &ports {
                    credentials.reload();
                }
            };
            let _ = tokio::task::spawn_blocking(reload_all).await;
        }
    })
}
