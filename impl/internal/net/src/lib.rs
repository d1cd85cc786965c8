//! The network code that `quorated`, its proxy and `quorate-tower` share. It serves only those packages, so its
//! interface may change.
//!
//! To test this crate, run `cargo test --workspace --test server` in the repository.

#[cfg(feature = "tls")]
pub mod address;
pub mod client;
#[cfg(feature = "metrics")]
pub mod console;
pub mod log;
#[cfg(feature = "metrics")]
pub mod metrics;
#[cfg(feature = "probe")]
pub mod probe;
pub mod systemd;
pub mod tcp;
#[cfg(feature = "tls")]
pub mod text;
#[cfg(feature = "tls")]
pub mod tls;
