//! Carries out the probes that the node asks for. The node decides when to probe, and what the results mean for a check's status.

mod connect;
mod grpc;
mod http;
mod url;

use crate::address::Address;
use crate::{engine::Handle, files::Files};
use anyhow::Result;
use connect::connect_plain;
use quorate_core::catalog::{Definition, Status};
use quorate_core::node::{CatalogRequest, Probe};
use std::time::Duration;
use tokio::sync::mpsc::UnboundedReceiver;

/// The longest output of a check, as in Consul.
pub(crate) const OUTPUT_BYTES: usize = 4096;
const LOGGED_OUTPUT_BYTES: usize = 200;

enum Target<'d> {
    Http(http::Target<'d>),
    Tcp(Address),
    Grpc { address: Address, service: &'d str },
}

impl Target<'_> {
    /// The first target that is set: HTTP, TCP, or gRPC as `HOST:PORT[/SERVICE]`.
    fn parse(definition: &Definition) -> Result<Target<'_>> {
        if !definition.http.is_empty() {
            Ok(Target::Http(http::Target::parse(definition)?))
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
            Target::Tcp(_) => format!("TCP connect {}", definition.tcp),
            Target::Grpc { .. } => format!("gRPC check {}", definition.grpc),
        }
    }

    /// Probes once, and returns the check's status and output. The larger futures are boxed, which
    /// keeps the task of a TCP probe small.
    async fn probe(self, definition: &Definition) -> Result<(Status, String)> {
        match self {
            Target::Http(target) => Box::pin(target.probe()).await,
            Target::Grpc { address, service } => Box::pin(grpc::probe(address, service, definition)).await,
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
pub(crate) fn validate(definition: &Definition) -> Result<()> {
    Target::parse(definition)?;
    Ok(())
}

/// Runs each probe that is due in a task of its own.
pub(crate) async fn run(mut due: UnboundedReceiver<Probe>, engine: Handle, files: Files) {
    while let Some(probe) = due.recv().await {
        // This server's lack of file descriptors must not count against the service.
        let file = files.wait().await;

        let engine = engine.clone();
        tokio::spawn(async move {
            let (status, output) = execute(&probe.check().definition).await;
            drop(file);
            report(&engine, probe, status, output);
        });
    }

    // The engine is stopping, and ends the process when it has finished.
    std::future::pending().await
}

/// Probes a check once, within its timeout. Returns the status and the output.
async fn execute(definition: &Definition) -> (Status, String) {
    let target = match Target::parse(definition) {
        Ok(target) => target,
        Err(error) => return (Status::Critical, error.to_string()),
    };

    let title = target.title(definition);
    let timeout = Duration::from_millis(definition.timeout_ms);
    match tokio::time::timeout(timeout, target.probe(definition)).await {
        Ok(Ok((status, text))) => (status, format!("{title}: {text}")),
        Ok(Err(error)) => (Status::Critical, format!("{title}: {error}")),
        Err(_) => (Status::Critical, format!("{title}: no answer within {timeout:?}")),
    }
}

/// Passes a probe's result to the node.
fn report(engine: &Handle, probe: Probe, status: Status, output: String) {
    if status != probe.check().status {
        let check = &probe.check().id;
        let output = &output[..output.floor_char_boundary(LOGGED_OUTPUT_BYTES)];
        tracing::info!(?check, ?status, ?output, "a probe's result differs from its check's status");
    }

    engine.notify(CatalogRequest::Probed(probe, status, output.into()));
}
