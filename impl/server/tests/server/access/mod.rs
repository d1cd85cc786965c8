//! Access control on every port.

mod caller;
mod certificates;
mod peer;
mod table;

use quorate_server_fixtures::certificates::Certificates;

pub(crate) fn certificates() -> Option<Certificates> {
    let certificates = Certificates::new();
    quorate_skip::require(certificates.is_some(), "openssl").then_some(certificates?)
}
