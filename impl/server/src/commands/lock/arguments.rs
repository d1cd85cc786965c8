//! The command line of `quorated lock`.

use crate::system::text;
use crate::system::tls::read_pem;
use anyhow::Result;
use quorate_net::address::Address;
use quorate_runtime::lock::Client;
use std::ffi::OsString;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

#[derive(clap::Args, Debug)]
#[command(
    after_help = "The exit code is the command's, or 123 if the lock may be lost, 124 if the wait timed out, and 125 \
                        if the lock cannot be taken."
)]
pub(crate) struct Arguments {
    /// The lock, such as /locks/backup. Missing nodes are created
    #[arg(value_parser = Client::parse_path)]
    pub(super) path: String,
    /// The program and its arguments. It gets the fencing token in QUORATE_FENCING_TOKEN
    #[arg(last = true, required = true)]
    pub(super) command: Vec<OsString>,
    /// The ZooKeeper ports of the servers, separated by commas
    #[arg(long, value_name = "HOST:PORT", value_delimiter = ',', default_value = "127.0.0.1:2181")]
    servers: Vec<Address>,
    /// The longest wait for the lock; 0 gives up if another client has it [default: no limit]
    #[arg(long, value_name = "MS")]
    pub(super) wait_ms: Option<u64>,
    /// The time after which the lock of a silent client passes on. The servers may adjust it
    #[arg(long, value_name = "MS", default_value_t = quorate_core::node::timed::LOCK_SESSION_MS)]
    #[arg(value_parser = clap::value_parser!(u32).range(1_000..=i64::from(i32::MAX)))]
    session_timeout_ms: u32,
    /// Print nothing if the wait ends because another client has the lock
    #[arg(long, short)]
    pub(super) quiet: bool,
    /// The time that the command's children get to finish after it has exited
    #[arg(long, value_name = "MS", default_value_t = 2_000)]
    pub(super) grace_ms: u32,
    /// Authenticate as this user
    #[arg(long, value_name = "NAME", requires = "password_file")]
    user: Option<String>,
    /// A file with that user's password
    #[arg(long, value_name = "FILE", requires = "user")]
    password_file: Option<PathBuf>,
    /// How that user authenticates
    #[arg(long, value_name = "SCHEME", default_value = "sasl", requires = "user")]
    auth_scheme: Scheme,
    /// Connect with TLS
    #[arg(long)]
    tls: bool,
    /// The authorities of the servers' certificates; implies TLS [default: those of the system]
    #[arg(long, value_name = "FILE")]
    ca_file: Option<PathBuf>,
    /// A client certificate, if the servers require one; implies TLS
    #[arg(long, value_name = "FILE")]
    cert_file: Option<PathBuf>,
    /// The key of that certificate [default: the same file]
    #[arg(long, value_name = "FILE", requires = "cert_file")]
    key_file: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
enum Scheme {
    /// SASL with DIGEST-MD5
    Sasl,
    /// The scheme `digest`, which sends the password in plain text
    Digest,
}

impl Arguments {
    pub(super) fn command(&self, token: u64) -> Command {
        let mut command = Command::new(&self.command[0]);
        command.args(&self.command[1..]).env("QUORATE_FENCING_TOKEN", token.to_string());
        command
    }

    pub(super) fn client(&self) -> Result<Client> {
        let servers: Vec<String> = self.servers.iter().map(Address::to_string).collect();
        let mut client = Client::new(&servers.join(","))?
            .with_session_timeout(Duration::from_millis(self.session_timeout_ms.into()))
            .with_label(&format!("quorated lock, process {}", std::process::id()));

        if self.tls || self.ca_file.is_some() || self.cert_file.is_some() {
            let identity =
                self.cert_file.as_deref().map(|cert| (cert, self.key_file.as_deref().unwrap_or(cert)));
            client = client.with_tls_from(self.ca_file.as_deref(), identity, read_pem)?;
        }

        let (Some(user), Some(file)) = (&self.user, &self.password_file) else { return Ok(client) };
        let contents = text::read(file)?;
        let password = contents.trim_end_matches(['\r', '\n']);
        Ok(match self.auth_scheme {
            Scheme::Sasl => client.with_sasl(user, password),
            Scheme::Digest => client.with_digest(user, password),
        })
    }
}
