//! The HTTP, TCP and gRPC probes of health checks. The caller decides when to probe, and what a result means.

mod connect;
mod grpc;
mod http;
mod options;
mod url;

pub use options::Options;
pub use url::Url;

use crate::address::Address;
use anyhow::Result;
use connect::{connect_plain, connect_tls};
use quorate_core::catalog::{Definition, Status};
use std::time::Duration;

/// The longest output of a check, as in Consul.
pub const OUTPUT_BYTES: usize = 4096;

/// Precedes the address of a TCP probe that must also complete a TLS handshake.
pub const TLS_SCHEME: &str = "tls://";

enum Target<'d> {
    Http(http::Target<'d>),
    Tcp(Address),
    Tls(Address),
    Grpc { address: Address, service: &'d str },
}

impl Target<'_> {
    /// The first target that is set: HTTP, TCP, or gRPC as `HOST:PORT[/SERVICE]`.
    fn parse(definition: &Definition) -> Result<Target<'_>> {
        if !definition.http.is_empty() {
            Ok(Target::Http(http::Target::parse(definition)?))
        } else if let Some(address) = definition.tcp.strip_prefix(TLS_SCHEME) {
            Ok(Target::Tls(parse_address(address)?))
        } else if !definition.tcp.is_empty() {
            Ok(Target::Tcp(parse_address(&definition.tcp)?))
        } else {
            let (server, service) = definition.grpc.split_once('/').unwrap_or((&definition.grpc, ""));
            Ok(Target::Grpc { address: parse_address(server)?, service })
        }
    }

    /// The words with which the check's output begins.
    fn title(&self, definition: &Definition) -> String {
        match self {
            Target::Http(target) => target.to_string(),
            Target::Tcp(_) | Target::Tls(_) => format!("TCP connect {}", definition.tcp),
            Target::Grpc { .. } => format!("gRPC check {}", definition.grpc),
        }
    }

    /// Probes once, and returns the check's status and output. The larger futures are boxed, which
    /// keeps the task of a TCP probe small.
    async fn probe(self, definition: &Definition, options: &Options) -> Result<(Status, String)> {
        match self {
            Target::Http(target) => Box::pin(target.probe(options)).await,
            Target::Grpc { address, service } => {
                Box::pin(grpc::probe(address, service, definition, options)).await
            }
            Target::Tls(address) => {
                Box::pin(connect_tls(&address, definition, options, None)).await?;
                Ok((Status::Passing, "Success".to_owned()))
            }
            Target::Tcp(address) => {
                connect_plain(&address).await?;
                Ok((Status::Passing, "Success".to_owned()))
            }
        }
    }
}

/// Parses `HOST:PORT`, where an empty host means `localhost`.
fn parse_address(text: &str) -> Result<Address> {
    let default_host = if text.starts_with(':') { "localhost" } else { "" };
    Ok(format!("{default_host}{text}").parse()?)
}

/// Fails if no probe could ever be sent for this definition.
pub fn validate(definition: &Definition) -> Result<()> {
    Target::parse(definition)?;
    Ok(())
}

/// Probes a check once, within its timeout. Returns the status and the output.
pub async fn execute(definition: &Definition, options: &Options) -> (Status, String) {
    let target = match Target::parse(definition) {
        Ok(target) => target,
        Err(error) => return (Status::Critical, error.to_string()),
    };

    let title = target.title(definition);
    let timeout = Duration::from_millis(definition.timeout_ms);
    match tokio::time::timeout(timeout, target.probe(definition, options)).await {
        Ok(Ok((status, text))) => (status, format!("{title}: {text}")),
        Ok(Err(error)) => (Status::Critical, format!("{title}: {error}")),
        Err(_) => (Status::Critical, format!("{title}: no answer within {timeout:?}")),
    }
}

/// Probes once, without a timeout. Returns the status and the output, or why there is no valid answer.
pub async fn send(definition: &Definition, options: &Options) -> Result<(Status, String)> {
    Target::parse(definition)?.probe(definition, options).await
}
