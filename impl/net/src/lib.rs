//! The network code that `quorated`, its proxy and `quorate-tower` share. It serves only those packages, so its
//! interface may change.

pub mod client;
#[cfg(feature = "metrics")]
pub mod metrics;
#[cfg(feature = "tls")]
pub mod tls;
