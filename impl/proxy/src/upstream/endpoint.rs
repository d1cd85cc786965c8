//! Where an instance is, and how a connection to it is opened.

use crate::tls::{InstanceTls, host_of};
use http::Version;
use quorate_net::client::Transport;
use quorate_net::tcp;
use quorate_tower::Unsent;
use std::time::Duration;
use tokio::time::timeout;
use tower::BoxError;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// Also covers the handshakes of TLS and HTTP/2, for which the instance's process must run.
const SETUP_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone, PartialEq)]
pub(crate) struct Endpoint {
    /// The instance's name in the balancer, in logs and in metrics.
    pub(crate) name: String,
    /// The `host:port` that the configuration or the registry gives.
    pub(crate) address: String,
    /// The `ip:port` to connect to. Until a host name has been resolved, it equals `address`.
    pub(crate) target: String,
    pub(crate) tls: Option<InstanceTls>,
    pub(crate) idle_timeout: Duration,
}

impl Endpoint {
    /// The name that the instance's certificate must have.
    pub(crate) fn server_name(&self) -> &str {
        let configured = self.tls.as_ref().and_then(|tls| tls.server_name.as_deref());
        configured.unwrap_or_else(|| host_of(&self.address))
    }

    pub(super) async fn connect(&self, version: Version) -> Result<Box<dyn Transport>, BoxError> {
        let Ok(socket) = timeout(CONNECT_TIMEOUT, tcp::connect(&self.target)).await else {
            return Err(format!("no connection within {CONNECT_TIMEOUT:?}").into());
        };
        let socket = socket?;
        socket.set_nodelay(true)?;

        let Some(tls) = &self.tls else { return Ok(Box::new(socket)) };
        Ok(Box::new(quorate_net::tls::connect(tls.config(version), self.server_name(), socket).await?))
    }
}

/// Limits the time for opening a connection. After a failure, even a POST may go to another instance.
pub(super) async fn set_up<T>(opening: impl Future<Output = Result<T, BoxError>>) -> Result<T, Unsent> {
    match timeout(SETUP_TIMEOUT, opening).await {
        Ok(result) => result.map_err(Unsent::unreached),
        Err(_) => Err(Unsent::unreached(format!("no handshake within {SETUP_TIMEOUT:?}"))),
    }
}
