//! The settings that only a `zoo.cfg` or the JVM flags can give.

use super::autocreate::Autocreate;
use super::opt_in::OptIns;
use crate::system::text::Secret;
use crate::system::tls;
use std::path::PathBuf;

#[derive(Clone, PartialEq, Debug, Default)]
pub(super) struct JavaOptions {
    pub(super) opt_ins: OptIns,
    pub(super) autocreate: Autocreate,
    /// Whether a wildcard address for clients also stands for IPv6, as in Java.
    pub(super) is_dual_stack: bool,
    /// Whether only `metricsProvider.*` has opened the HTTP port.
    pub(super) is_http_for_metrics: bool,
    /// The JAAS file in the JVM flags. The next three settings also apply to the one that replaces it.
    pub(super) jaas_file: Option<PathBuf>,
    pub(super) jaas_section: Option<String>,
    pub(super) super_password: Option<Secret>,
    pub(super) jvm_flags: Secret,
    /// A setting that shows that clients are meant to use SASL.
    pub(super) sign_of_sasl: Option<String>,
    pub(super) has_sasl_provider: bool,
    pub(super) has_x509_provider: bool,
    pub(super) ensemble_names: Option<Vec<String>>,
    pub(super) tolerates_failed_sasl: bool,
    pub(super) client_tls: tls::PortOptions,
    pub(super) peer_tls: tls::PortOptions,
}
