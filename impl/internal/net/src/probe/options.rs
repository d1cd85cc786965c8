//! The settings of a probe that the catalog does not store.

use rustls::ClientConfig;
use std::sync::Arc;

/// How a probe differs from one of Consul, which is the default.
#[derive(Default)]
pub struct Options {
    /// The authorities and the client's certificate. Without it, the system's authorities are trusted.
    pub tls: Option<Arc<ClientConfig>>,
    /// Whether an HTTP probe uses HTTP/2.
    pub is_http2: bool,
    /// Whether a redirect that is not followed passes.
    pub passes_redirects: bool,
}
