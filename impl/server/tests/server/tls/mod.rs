//! TLS, with certificates that OpenSSL issues.

pub(crate) mod authority;
mod clients;
mod peers;
