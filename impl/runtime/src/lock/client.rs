//! The servers and the settings with which locks are taken.

use super::error::Error;
use super::guard::Guard;
use super::login::{Login, Scheme};
use super::session::{Session, Settings};
use quorate_core::lock::client::{Config, Lock};
use quorate_core::lock::{self, Password};
use quorate_core::node::timed::LOCK_SESSION_MS;
use quorate_machine::NodeId;
use quorate_net::tls::{self, Pem};
use std::convert::Infallible;
use std::future::pending;
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

const MAX_TEXT_BYTES: usize = 4096;

/// Takes locks on one cluster. [The module](super) has an example.
#[derive(Clone, Debug)]
#[must_use]
pub struct Client {
    settings: Settings,
    session_timeout: Duration,
    label: String,
}

impl Client {
    /// A client of these ZooKeeper ports, such as `a.example:2181,b.example:2181`. It connects when it takes
    /// a lock, and tries the servers in this order. A later call, also of a clone, skips the servers that
    /// have not answered, until it has tried the others.
    ///
    /// # Errors
    /// If an address is not `HOST:PORT`.
    pub fn new(servers: &str) -> Result<Client, Error> {
        let servers = servers.split(',').map(|server| server.trim().parse().map_err(Error::invalid));
        let servers = servers.collect::<Result<_, _>>()?;
        Ok(Client {
            settings: Settings { servers, first: Arc::default(), tls: None, login: None },
            session_timeout: Duration::from_millis(LOCK_SESSION_MS.into()),
            label: format!("process {}", std::process::id()),
        })
    }

    /// Sets the time after which the lock of a silent client passes on: at least 1 s, and 15 s by default.
    /// The servers may adjust it.
    pub fn with_session_timeout(self, session_timeout: Duration) -> Client {
        Client { session_timeout, ..self }
    }

    /// Sets the data of this client's znodes, which tells others who holds a lock. At most 4,096 bytes.
    pub fn with_label(self, label: &str) -> Client {
        Client { label: label.to_owned(), ..self }
    }

    /// Authenticates with SASL DIGEST-MD5.
    pub fn with_sasl(self, user: &str, password: &str) -> Client {
        self.with_login(Scheme::Sasl, user, password)
    }

    /// Authenticates with the scheme `digest`, which sends the password in plain text.
    pub fn with_digest(self, user: &str, password: &str) -> Client {
        self.with_login(Scheme::Digest, user, password)
    }

    fn with_login(mut self, scheme: Scheme, user: &str, password: &str) -> Client {
        self.settings.login = Some(Login { scheme, user: user.to_owned(), password: password.to_owned() });
        self
    }

    /// Connects with TLS, and trusts the authorities in `ca`, or else those of the system. `identity` is a
    /// client certificate and its key. All files are in PEM format.
    ///
    /// # Errors
    /// If a file cannot be read or used.
    pub fn with_tls(self, ca: Option<&Path>, identity: Option<(&Path, &Path)>) -> Result<Client, Error> {
        self.with_tls_from(ca, identity, |path| match std::fs::read(path) {
            Ok(contents) => Ok(Pem::new(path, &contents)),
            Err(error) => Err(Error::Invalid(format!("cannot read {}: {error}", path.display()))),
        })
    }

    /// For `quorated lock`, which limits the size of the files.
    #[doc(hidden)]
    pub fn with_tls_from<E: From<Error>>(
        mut self,
        ca: Option<&Path>,
        identity: Option<(&Path, &Path)>,
        read: fn(&Path) -> Result<Pem, E>,
    ) -> Result<Client, E> {
        let authorities = match ca {
            Some(file) => read(file)?.authorities().map_err(Error::invalid)?,
            None => tls::system_authorities(),
        };
        let identity = match identity {
            Some((cert, key)) => Some(tls::identity(&read(cert)?, &read(key)?).map_err(Error::invalid)?),
            None => None,
        };

        self.settings.tls = Some(Arc::new(tls::client_config(authorities, identity)));
        Ok(self)
    }

    /// Waits for the lock at `path`, such as `/locks/backup`, and creates missing znodes. Dropping the future
    /// leaves the queue. The lock is not reentrant: a second call waits for the first guard.
    ///
    /// # Errors
    /// If the path or a setting is invalid, no server opens a session, or the servers refuse the client.
    /// Once it has had a session, the call outlasts any outage.
    pub async fn lock(&self, path: &str) -> Result<Guard, Error> {
        let ControlFlow::Continue(guard) = self.lock_unless(path, None, pending::<Infallible>()).await?;
        Ok(guard)
    }

    /// Like [`Client::lock`], but gives up after `wait`. With a wait of zero, it gives up as soon as it finds
    /// another client ahead of it. Leaving the queue then takes as long as [`Guard::release`].
    ///
    /// # Errors
    /// Also [`Error::Busy`] and [`Error::TimedOut`].
    pub async fn try_lock(&self, path: &str, wait: Duration) -> Result<Guard, Error> {
        let ControlFlow::Continue(guard) =
            self.lock_unless(path, Some(wait), pending::<Infallible>()).await?;
        Ok(guard)
    }

    /// For `quorated lock`, which must have left the queue before it exits on a signal.
    #[doc(hidden)]
    pub async fn lock_unless<T>(
        &self,
        path: &str,
        wait: Option<Duration>,
        cancel: impl Future<Output = T>,
    ) -> Result<ControlFlow<T, Guard>, Error> {
        let session = Session::open(&self.config(path)?, self.settings.clone(), wait);
        Guard::acquire(session, cancel).await
    }

    /// For `quorated lock`, which reports a bad path as an error of usage.
    #[doc(hidden)]
    pub fn parse_path(path: &str) -> Result<String, Error> {
        check_length("path", path)?;
        match lock::Path::try_from(path.to_owned()) {
            Ok(_) => Ok(path.to_owned()),
            Err(_) => Err(Error::invalid(
                "expected an absolute path such as /locks/backup, without control characters or an empty, `.` or `..` part",
            )),
        }
    }

    fn config(&self, path: &str) -> Result<Config, Error> {
        check_length("label", &self.label)?;
        let timeout = self.session_timeout;
        let Ok(timeout_ms @ 1_000..) = i32::try_from(timeout.as_millis()) else {
            return Err(Error::Invalid(format!(
                "expected a session timeout of 1 s to 24 days, got {timeout:?}"
            )));
        };
        let servers = u16::try_from(self.settings.servers.len())
            .map_err(|_| Error::invalid("expected at most 65,535 servers"))?;

        let first = self.settings.first.load(Ordering::Relaxed);
        Ok(Config {
            servers: (first..servers).chain(0..first).map(NodeId).collect(),
            timeout_ms: timeout_ms as u32,
            password: Password::default(),
            lock: Lock::Queue {
                folder: Client::parse_path(path)?,
                data: self.label.clone().into_bytes().into(),
            },
        })
    }
}

fn check_length(what: &str, text: &str) -> Result<(), Error> {
    match text.len() {
        ..=MAX_TEXT_BYTES => Ok(()),
        bytes => {
            Err(Error::Invalid(format!("expected a {what} of at most {MAX_TEXT_BYTES} bytes, got {bytes}")))
        }
    }
}
