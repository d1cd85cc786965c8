//! The certificates of one port. They are replaced when their files change, if the new ones are valid.

use super::pem::{Pem, client_config, provider};
use rustls::pki_types::UnixTime;
use rustls::server::{NoServerSessionStorage, WebPkiClientVerifier};
use rustls::{ClientConfig, ServerConfig};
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
}

#[derive(Clone, Debug)]
pub(crate) struct Paths {
    pub(crate) cert: PathBuf,
    pub(crate) key: PathBuf,
    /// The authorities of which the other side must have a certificate.
    pub(crate) ca: Option<PathBuf>,
}

#[derive(PartialEq, Eq)]
struct Files {
    cert: Pem,
    key: Pem,
    ca: Option<Pem>,
}

impl Paths {
    fn read(&self) -> Result<Files, String> {
        let cert = Pem::read(&self.cert)?;
        let key = Pem::read(&self.key)?;
        Ok(Files { cert, key, ca: self.ca.as_deref().map(Pem::read).transpose()? })
    }
}

struct Loaded {
    files: Files,
    server: Arc<ServerConfig>,
    /// Only peers open connections.
    client: Option<Arc<ClientConfig>>,
    expiries: Vec<(&'static str, u64)>,
    /// The reason why the files on disk are not in use.
    problem: Option<String>,
}

impl Loaded {
    fn new(purpose: Purpose, files: Files) -> Result<Loaded, String> {
        let Files { cert, key, ca } = &files;
        let identity = cert.with_key(key)?;
        let expiry = cert.expiry()?;
        let now = UnixTime::now();
        if expiry < now.as_secs() {
            return Err(cert.error(format_args!("a certificate has expired, at Unix time {expiry}")));
        }

        let mut expiries = vec![("cert", expiry)];
        let mut verifier = WebPkiClientVerifier::no_client_auth();
        let mut client = None;
        if let Some(ca) = ca {
            let builder = WebPkiClientVerifier::builder_with_provider(ca.authorities()?.into(), provider());
            verifier = builder.build().map_err(|error| ca.error(error))?;
            expiries.push(("ca", ca.expiry()?));
        }

        if purpose == Purpose::Peers {
            let chain = cert.certificates()?;
            verifier.verify_client_cert(&chain[0], &chain[1..], now).map_err(|error| {
                cert.error(format_args!(
                    "expected a certificate of an authority in peer_ca_file, for serverAuth and clientAuth: {error}"
                ))
            })?;
            client = Some(client_config(ca.as_ref(), Some((cert, key)))?);
        }

        let mut server = ServerConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()
            .expect("ring supports the default versions")
            .with_client_cert_verifier(verifier)
            .with_cert_resolver(identity);

        // A resumed session would outlive the certificate that opened it.
        server.session_storage = Arc::new(NoServerSessionStorage {});
        server.send_tls13_tickets = 0;
        Ok(Loaded { files, server: server.into(), client, expiries, problem: None })
    }
}

/// Clones share the certificates.
#[derive(Clone)]
pub(crate) struct Credentials {
    purpose: Purpose,
    paths: Arc<Paths>,
    loaded: Arc<Mutex<Loaded>>,
}

impl Credentials {
    pub(crate) fn load(purpose: Purpose, paths: Paths) -> Result<Credentials, String> {
        let loaded = Mutex::new(Loaded::new(purpose, paths.read()?)?).into();
        Ok(Credentials { purpose, paths: paths.into(), loaded })
    }

    fn loaded(&self) -> MutexGuard<'_, Loaded> {
        self.loaded.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn server(&self) -> Arc<ServerConfig> {
        Arc::clone(&self.loaded().server)
    }

    pub(super) fn client(&self) -> Arc<ClientConfig> {
        self.loaded().client.clone().expect("only peers dial")
    }

    /// The port's name in the log and the metrics.
    pub(crate) fn port(&self) -> &'static str {
        match self.purpose {
            Purpose::Peers => "peers",
            Purpose::ZooKeeper => "zookeeper",
            Purpose::Https => "https",
        }
    }

    /// For the files `cert` and `ca`, the Unix time at which their first certificate expires.
    pub(crate) fn expiries(&self) -> Vec<(&'static str, u64)> {
        self.loaded().expiries.clone()
    }

    pub(crate) fn has_reload_failed(&self) -> bool {
        self.loaded().problem.is_some()
    }

    fn reload(&self) {
        let result = self.paths.read().and_then(|files| {
            let has_changed = files != self.loaded().files;
            has_changed.then(|| Loaded::new(self.purpose, files)).transpose()
        });

        match result {
            Ok(None) => self.loaded().problem = None,
            Ok(Some(loaded)) => {
                *self.loaded() = loaded;
                info!(port = %self.port(), "reloaded the certificates");
            }
            Err(problem) => {
                if self.loaded().problem.replace(problem.clone()).as_ref() != Some(&problem) {
                    warn!(port = %self.port(), "keeping the previous certificates: {problem}");
                }
            }
        }
    }
}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.paths.fmt(f)
    }
}

/// The task that reads the files periodically, and at SIGHUP. It compares contents, so it follows swapped symbolic links too.
pub(crate) fn reloader(all: Vec<Credentials>) -> io::Result<impl Future<Output = ()>> {
    let mut hangup = signal(SignalKind::hangup())?;
    Ok(async move {
        loop {
            let _ = tokio::time::timeout(RELOAD_INTERVAL, hangup.recv()).await;
            let all = all.clone();
            let _ = tokio::task::spawn_blocking(move || all.iter().for_each(Credentials::reload)).await;
        }
    })
}
