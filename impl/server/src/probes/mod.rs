//! Carries out the probes that the node asks for. The node decides when to probe, and what the results mean for a check's status.

mod connect;
mod grpc;
mod http;

use crate::address::Address;
use crate::{engine::Handle, files::Files};
use connect::{Error, connect};
use quorate_core::balance::catalog::{Definition, Status};
use quorate_core::node::{CatalogRequest, Probe};
use std::time::Duration;
use tokio::sync::mpsc::UnboundedReceiver;

/// The longest output of a check, as in Consul.
pub(crate) const OUTPUT_BYTES: usize = 4096;

enum Target<'d> {
    Http(http::Target<'d>),
    Tcp(Address),
    /// With the name of the service.
    Grpc(Address, &'d str),
}

impl Target<'_> {
    fn of(definition: &Definition) -> Result<Target<'_>, Error> {
        let address = |text: &str| {
            text.strip_prefix(':').map_or(text.to_owned(), |port| format!("localhost:{port}")).parse()
        };
        Ok(if !definition.http.is_empty() {
            Target::Http(http::Target::of(definition)?)
        } else if !definition.tcp.is_empty() {
            Target::Tcp(address(&definition.tcp)?)
        } else {
            let (server, service) = definition.grpc.split_once('/').unwrap_or((&definition.grpc, ""));
            Target::Grpc(address(server)?, service)
        })
    }
}

/// Fails if no probe could ever be sent for this definition.
pub(crate) fn validate(definition: &Definition) -> Result<(), String> {
    Target::of(definition).map(drop).map_err(|error| error.to_string())
}

pub(crate) async fn run(mut due: UnboundedReceiver<Probe>, engine: Handle, files: Files) {
    while let Some(probe) = due.recv().await {
        // This server's lack of file descriptors must not count against the service.
        let file = files.wait().await;
        let engine = engine.clone();
        tokio::spawn(async move {
            let (status, output) = carry_out(&probe.check().definition).await;
            drop(file);
            if status != probe.check().status {
                let check = &probe.check().id;
                let output = &output[..output.floor_char_boundary(200)];
                tracing::info!(?check, ?status, ?output, "a probe's result differs from its check's status");
            }
            engine.notify(CatalogRequest::Probed(probe, status, output.into()));
        });
    }

    // The engine is stopping, and ends the process when it has finished.
    std::future::pending().await
}

async fn carry_out(it: &Definition) -> (Status, String) {
    let (title, probe): (String, std::pin::Pin<Box<dyn Future<Output = _> + Send>>) = match Target::of(it) {
        Ok(Target::Http(target)) => (target.to_string(), Box::pin(target.probe())),
        Ok(Target::Tcp(address)) => (format!("TCP connect {}", it.tcp), Box::pin(tcp(address))),
        Ok(Target::Grpc(address, service)) => {
            (format!("gRPC check {}", it.grpc), Box::pin(grpc::probe(address, service, it)))
        }
        Err(error) => return (Status::Critical, error.to_string()),
    };

    let limit = Duration::from_millis(it.timeout_ms);
    match tokio::time::timeout(limit, probe).await {
        Ok(Ok((status, text))) => (status, format!("{title}: {text}")),
        Ok(Err(error)) => (Status::Critical, format!("{title}: {error}")),
        Err(_) => (Status::Critical, format!("{title}: no answer within {limit:?}")),
    }
}

async fn tcp(address: Address) -> Result<(Status, String), Error> {
    connect(&address, None).await.map(|_| (Status::Passing, "Success".to_owned()))
}
