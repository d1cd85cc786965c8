//! TLS for peers, clients and admin commands, on the set-up in [`quorate_net::tls`].
//!
//! | file | what it holds |
//! |---|---|
//! | `pem.rs`, `store.rs` | reading certificates and keys |
//! | `credentials.rs` | the certificates of one port, and their reloading |
//! | `suites.rs` | the choice of cipher suites |
//! | `stream.rs` | a connection with or without TLS |
//! | `handshake.rs`, `peers.rs` | accepting and opening connections; the policy between servers |

mod credentials;
mod handshake;
mod peers;
mod pem;
mod store;
mod stream;
mod suites;

pub(crate) use credentials::{Credentials, Paths, PortOptions, Purpose, RELOAD_INTERVAL, reloader};
pub(crate) use handshake::{Acceptor, connect};
pub(crate) use peers::{PeerMode, Peers};
pub(crate) use pem::{log_leaves, read_pem};
pub(crate) use quorate_net::tls::is_for_host;
pub(crate) use store::Password;
pub(crate) use stream::Stream;
