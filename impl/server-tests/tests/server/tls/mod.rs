//! TLS, with certificates that OpenSSL issues.

mod authority;
mod clients;
mod peers;
