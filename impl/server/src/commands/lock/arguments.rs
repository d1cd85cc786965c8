//! The command line of `quorated lock`.

use super::login::{Login, Scheme};
use crate::system::text::{self, Secret};
use crate::system::tls::read_pem;
use anyhow::{Result, ensure};
use quorate_core::lock::{Path, Zxid};
use quorate_net::address::Address;
use quorate_net::tls::{client_config, identity, system_authorities};
use rustls::ClientConfig;
use std::ffi::OsString;
use std::path::PathBuf;
use std::process::Command;

const MAX_PATH_BYTES: usize = 4096;

#[derive(clap::Args, Debug)]
#[command(
    after_help = "The exit code is the command's, or 123 if the lock may be lost, 124 if the wait timed out, and 125 \
                        if the lock cannot be taken."
)]
pub(crate) struct Arguments {
    /// The lock, such as /locks/backup. Missing nodes are created
    #[arg(value_parser = parse_path)]
    pub(super) path: String,
    /// The program and its arguments. It gets the fencing token in QUORATE_FENCING_TOKEN
    #[arg(last = true, required = true)]
    pub(super) command: Vec<OsString>,
    /// The ZooKeeper ports of the servers, separated by commas
    #[arg(long, value_name = "HOST:PORT", value_delimiter = ',', default_value = "127.0.0.1:2181")]
    pub(super) servers: Vec<Address>,
    /// The longest wait for the lock; 0 gives up if another client has it [default: no limit]
    #[arg(long, value_name = "MS")]
    pub(super) wait_ms: Option<u64>,
    /// The time after which the lock of a silent client passes on. The servers may adjust it
    #[arg(long, value_name = "MS", default_value_t = quorate_core::node::timed::LOCK_SESSION_MS)]
    #[arg(value_parser = clap::value_parser!(u32).range(1_000..=i64::from(i32::MAX)))]
    pub(super) session_timeout_ms: u32,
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

fn parse_path(path: &str) -> Result<String> {
    ensure!(path.len() <= MAX_PATH_BYTES, "expected at most {MAX_PATH_BYTES} bytes, got {}", path.len());
    ensure!(
        Path::try_from(path.to_owned()).is_ok(),
        "expected an absolute path such as /locks/backup, without control characters or an empty, `.` or `..` part"
    );
    Ok(path.to_owned())
}

impl Arguments {
    pub(super) fn command(&self, token: Zxid) -> Command {
        let mut command = Command::new(&self.command[0]);
        command.args(&self.command[1..]).env("QUORATE_FENCING_TOKEN", token.0.to_string());
        command
    }

    pub(super) fn login(&self) -> Result<Option<Login>> {
        let (Some(user), Some(file)) = (&self.user, &self.password_file) else { return Ok(None) };
        let password = Secret(text::read(file)?.trim_end_matches(['\r', '\n']).to_owned());
        Ok(Some(Login { scheme: self.auth_scheme, user: user.clone(), password }))
    }

    /// `None` if no flag asks for TLS.
    pub(super) fn tls_config(&self) -> Result<Option<ClientConfig>> {
        if !self.tls && self.ca_file.is_none() && self.cert_file.is_none() {
            return Ok(None);
        }

        let authorities = match &self.ca_file {
            Some(file) => read_pem(file)?.authorities()?,
            None => system_authorities(),
        };
        let identity = match &self.cert_file {
            Some(file) => {
                Some(identity(&read_pem(file)?, &read_pem(self.key_file.as_ref().unwrap_or(file))?)?)
            }
            None => None,
        };
        Ok(Some(client_config(authorities, identity)))
    }
}
