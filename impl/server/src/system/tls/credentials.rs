//! The certificates of one port. They are replaced when their files change, if the new ones are valid.

use super::pem::log_leaves;
use super::store::{Password, Source};
use super::suites;
use anyhow::Result;
use quorate_net::tls::{self, Pem, PemError};
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::{NoServerSessionStorage, danger::ClientCertVerifier};
use rustls::{CertificateError, ClientConfig, Error, ServerConfig};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::{fmt, io};
use tokio::signal::unix::{SignalKind, signal};
use tracing::{info, warn};

const RELOAD_INTERVAL: Duration = Duration::from_secs(1);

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
    certificate: CertificateDer<'static>,
    server: Arc<ServerConfig>,
    /// Only peers and checks open connections.
    client: Option<Arc<ClientConfig>>,
    expiries: Vec<(&'static str, u64)>,
    /// The reason why the files on disk are not in use.
    reload_error: Option<String>,
}

impl Loaded {
    /// Validates the files, and builds the port's configurations from them.
    fn new(purpose: Purpose, files: Files, options: &PortOptions, is_first: bool) -> Result<Loaded> {
        let cert = &files.cert.identity()?;
        let key = &files.key.key()?;
        let ca = &files.ca.as_ref().map(Source::authorities).transpose()?;

        let identity = tls::identity(cert, key)?;
        let expiry = cert.expiry()?;
        if expiry < UnixTime::now().as_secs() {
            return Err(cert
                .error(format_args!("a certificate has expired, at Unix time {expiry}; renew it"))
                .into());
        }

        let mut verifier = tls::client_verifier(None)?;
        let mut expiries = vec![("cert", expiry)];
        if let Some(ca) = ca {
            log_leaves(ca)?;
            let mut trusted = ca.authorities()?;
            trusted.is_certificate_optional = options.is_certificate_optional;
            trusted.trusts_listed_clients = options.trusts_listed_clients;
            verifier = Arc::new(trusted);
            expiries.push(("ca", ca.expiry()?));
        }

        let mut client = None;
        if purpose == Purpose::Peers {
            let ca = ca.as_ref().expect("the configuration requires peer_ca_file");
            check_peers_accept(cert, &*verifier, is_first)?;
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

        let certificate = cert.certificates()?.swap_remove(0);
        Ok(Loaded { files, certificate, server: server.into(), client, expiries, reload_error: None })
    }
}

/// Verifies this server's own certificate as its peers will when it dials them.
fn check_peers_accept(cert: &Pem, verifier: &dyn ClientCertVerifier, is_first: bool) -> Result<(), PemError> {
    let chain = cert.certificates()?;
    let verify = |time| verifier.verify_client_cert(&chain[0], &chain[1..], time);

    // The clock may not be set yet. A running server keeps its previous certificate instead.
    let mut verdict = verify(UnixTime::now());
    for _ in chain.iter().filter(|_| is_first) {
        if let Err(Error::InvalidCertificate(CertificateError::NotValidYetContext { not_before, .. })) =
            verdict
        {
            let time = not_before.as_secs();
            warn!(
                "{}",
                cert.error(format_args!(
                    "not valid yet: peers connect from Unix time {time} on; check this host's clock"
                ))
            );
            verdict = verify(not_before);
        }
    }

    match verdict {
        Ok(_) => Ok(()),
        Err(error) => Err(cert.error(format_args!(
            "expected a certificate of an authority in peer_ca_file, for serverAuth and clientAuth: {}",
            tls::explain(&error)
        ))),
    }
}

/// Clones share the certificates.
#[derive(Clone)]
pub(crate) struct Credentials {
    purpose: Purpose,
    paths: Arc<Paths>,
    options: Arc<PortOptions>,
    loaded: Arc<Mutex<Loaded>>,
}

impl Credentials {
    pub(crate) fn load(purpose: Purpose, paths: Paths) -> Result<Credentials> {
        Credentials::load_with(purpose, paths, PortOptions::default())
    }

    pub(crate) fn load_with(purpose: Purpose, paths: Paths, options: PortOptions) -> Result<Credentials> {
        let loaded = Loaded::new(purpose, paths.read(&options)?, &options, true)?;
        Ok(Credentials {
            purpose,
            paths: Arc::new(paths),
            options: Arc::new(options),
            loaded: Arc::new(Mutex::new(loaded)),
        })
    }

    fn loaded(&self) -> MutexGuard<'_, Loaded> {
        self.loaded.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn certificate(&self) -> CertificateDer<'static> {
        self.loaded().certificate.clone()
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
    fn reload(&self) {
        match self.load_if_changed() {
            Ok(None) => self.loaded().reload_error = None,
            Ok(Some(loaded)) => {
                *self.loaded() = loaded;
                info!(port = %self.port(), "reloaded the certificates");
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
        Ok(Some(Loaded::new(self.purpose, files, &self.options, false)?))
    }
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
