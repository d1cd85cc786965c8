//! Limits an HTTP port that only `metricsProvider.*` has opened. ZooKeeper serves nothing but metrics there, so nobody
//! has chosen to trust the callers of that port.

use super::Level;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};

#[derive(Clone, Copy, Debug)]
pub(crate) struct MetricsPort {
    /// Whether the admin API would serve any local program.
    pub(crate) is_admin_open: bool,
    /// Whether the configuration gives clients a way to authenticate.
    pub(crate) has_credentials: bool,
    /// The most that Consul's API and the console allow on this port.
    pub(crate) api: Level,
}

impl MetricsPort {
    pub(crate) const ADMIN_REFUSAL: &str = "the port of metricsProvider refuses backups and membership \
        changes if clients have credentials. Give the server a token with --admin-token-file";
    pub(crate) const API_REFUSAL: &str = "Permission denied: clients must authenticate, so the port of metricsProvider \
        limits Consul's API. Give the server a token with --http-token-file, or open the port with --http-addr";

    fn refusal(self, path: &str, is_read: bool) -> Option<&'static str> {
        if path.starts_with("/admin/") {
            let is_probe = is_read && matches!(path, "/admin/v1/status" | "/admin/v1/members");
            return (self.is_admin_open && self.has_credentials && !is_probe).then_some(Self::ADMIN_REFUSAL);
        }

        let is_public =
            matches!(path, "/metrics" | "/healthz" | "/readyz" | "/v1/status/leader" | "/v1/status/peers");
        let needed = if is_read { Level::Read } else { Level::Write };
        (!is_public && self.api < needed).then_some(Self::API_REFUSAL)
    }

    pub(crate) async fn guard(State(port): State<MetricsPort>, request: Request, next: Next) -> Response {
        if let Some(refusal) = port.refusal(request.uri().path(), request.method().is_safe()) {
            return (StatusCode::FORBIDDEN, refusal).into_response();
        }
        next.run(request).await
    }
}
