//! Carries out the probes that the node asks for. The node decides when to probe, and what the results mean for a check's status.

#[cfg(test)]
mod tests;

pub(crate) use quorate_net::probe::{OUTPUT_BYTES, TLS_SCHEME, validate};

use crate::engine::Handle;
use crate::system::files::Files;
use crate::system::tls::{Credentials, Paths, Purpose};
use anyhow::{Result, bail};
use quorate_core::catalog::Status;
use quorate_core::node::{CatalogRequest, Probe};
use quorate_net::probe::{Options, execute};
use std::path::PathBuf;
use tokio::sync::mpsc::UnboundedReceiver;

const LOGGED_OUTPUT_BYTES: usize = 200;

/// Loads the certificate that probes show to a service that asks for one.
pub(crate) fn credentials(
    cert: &Option<PathBuf>,
    key: &Option<PathBuf>,
    ca: &Option<PathBuf>,
) -> Result<Option<Credentials>> {
    match (cert.clone(), key.clone(), ca.clone()) {
        (None, None, None) => Ok(None),
        (Some(cert), Some(key), ca) => Credentials::load(Purpose::Checks, Paths { cert, key, ca }).map(Some),
        _ => bail!("a client certificate for checks needs check_cert_file and check_key_file"),
    }
}

/// Runs each probe that is due in a task of its own.
pub(crate) async fn run(
    mut due: UnboundedReceiver<Probe>,
    engine: Handle,
    files: Files,
    tls: Option<Credentials>,
) {
    while let Some(probe) = due.recv().await {
        // This server's lack of file descriptors must not count against the service.
        let file = files.wait().await;

        let engine = engine.clone();
        let options = Options { tls: tls.as_ref().map(Credentials::client), ..Options::default() };
        tokio::spawn(async move {
            let (status, output) = execute(&probe.check().definition, &options).await;
            drop(file);
            report(&engine, probe, status, output);
        });
    }

    // The engine is stopping, and ends the process when it has finished.
    std::future::pending().await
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
