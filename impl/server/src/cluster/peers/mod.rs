//! The transport between servers: framed TCP that may lose messages, which the protocol tolerates.
//!
//! A server dials each peer twice, once for snapshot chunks and once for everything else. Messages travel only from the side that
//! dialed. Both sides send keepalives, so both notice a dead connection.
//!
//! | file | what it holds |
//! |---|---|
//! | `frame.rs` | the encoding, as pure functions |
//! | `links.rs`, `outbox.rs` | the known peers, and the bounded queues between the engine and the connections |
//! | `hello.rs`, `handshake.rs` | what two servers must agree on, and how they prove the shared secret |
//! | `admission.rs` | who is a peer, and who may recover |
//! | `connection.rs` | reading frames, and detecting silence |
//! | `dial.rs`, `accept.rs` | the sending and the receiving side |
//! | `resolver.rs` | the last known addresses of names |
//! | `operator.rs` | the connections of `quorated recover` |
//! | `join.rs` | a new server asks the members for its place |
//! | `survey.rs` | an empty server asks the members whether they have a cluster |

mod accept;
mod admission;
mod connection;
mod dial;
mod frame;
mod handshake;
mod hello;
mod join;
mod links;
mod operator;
mod outbox;
mod resolver;
mod settings;
mod survey;
mod throttle;

pub(crate) use frame::MAX_FRAME_BYTES;
pub(crate) use handshake::VERSION as PROTOCOL_VERSION;
pub(crate) use hello::Terms;
pub(crate) use join::{is_served_by_others, join, require_others};
pub(crate) use links::{DiskStatus, Event, Links, PeerStatus};
pub(crate) use operator::{Operators, connect_as_operator};
pub(crate) use settings::{Member, Secret, Settings};
pub(crate) use survey::Survey;

use quorate_core::node::Message;
use tokio::net::TcpListener;
use tokio::sync::mpsc::Sender;
use tokio::task::JoinSet;

/// Starts the tasks of the transport. None of them ends by itself.
pub(crate) fn spawn(
    tasks: &mut JoinSet<()>,
    listener: TcpListener,
    links: &Links,
    events: &Sender<Event>,
    operators: &Operators,
) {
    tasks.spawn(dial::run(links.clone(), events.clone()));
    tasks.spawn(accept::run(listener, links.clone(), events.clone(), operators.clone()));
}

/// Decodes the complete frames at the start of any bytes; `None` if one is invalid. For fuzzers.
pub fn decode_peer_frames(bytes: &[u8]) -> Option<Vec<Message>> {
    frame::decode(bytes).ok().map(|(messages, _)| messages)
}
