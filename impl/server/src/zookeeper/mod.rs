//! The port for ZooKeeper clients. Each connection is one task that translates between frames and the node's messages.
//!
//! ```text
//! socket ─► inbox ─► request ─► engine ─► outbox ─► reply ─► socket
//!             ▲                             │
//!             └──────── has room? ──────────┘
//! ```
//!
//! | file | what it holds |
//! |---|---|
//! | `settings.rs` | the limits |
//! | `table.rs` | the open connections, their counters, and their total load |
//! | `connection.rs`, `session.rs` | the task of a connection: its first frame, and the requests after it |
//! | `inbox.rs`, `outbox.rs` | the bytes that were read; the unanswered requests and the unsent replies |
//! | `request.rs`, `reply.rs`, `auth.rs`, `reconfig.rs`, `server_line.rs` | the translation |
//! | `words.rs` | the four-letter words |

mod auth;
mod connection;
mod inbox;
mod outbox;
mod reconfig;
mod reply;
mod request;
pub(crate) mod server_line;
mod session;
mod settings;
mod table;
mod words;

pub(crate) use settings::Settings;
pub(crate) use table::Table;

use crate::{address::Address, engine, files::Files, peers, tls::Acceptor};
use quorate_core::node::{ClientRequest, ConnectRequest};
use std::sync::Arc;
use std::time::{Duration, Instant};
use table::Fault;
use tokio::net::TcpListener;
use tracing::info;

/// The pause after a failed `accept`. Its cause, such as a lack of file descriptors, would make an immediate retry fail too.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// What all connections share.
struct Port {
    settings: Settings,
    engine: engine::Handle,
    table: Table,
    /// The ports without and with TLS; -1 for none.
    numbers: [i32; 2],
    started: Instant,
}

/// Serves clients on `zk_addr` and `zk_tls_addr`, until the task is dropped.
pub(crate) async fn serve(
    listeners: [(Option<TcpListener>, Acceptor); 2],
    mut settings: Settings,
    engine: engine::Handle,
    table: Table,
    files: Files,
) {
    settings.max_connections = connection_limit(settings.max_connections, files.total());
    let number = |listener: &Option<TcpListener>| Some(listener.as_ref()?.local_addr().ok()?.port().into());
    let numbers = listeners.each_ref().map(|(listener, _)| number(listener).unwrap_or(-1));
    let port = Arc::new(Port { settings, engine, table, numbers, started: Instant::now() });
    let [plain, secure] = listeners.map(|(listener, acceptor)| accept(listener, acceptor, &port, &files));
    tokio::join!(plain, secure);
}

async fn accept(listener: Option<TcpListener>, acceptor: Acceptor, port: &Arc<Port>, files: &Files) {
    let Some(listener) = listener else { return std::future::pending().await };
    loop {
        match listener.accept().await {
            Ok((stream, peer)) => {
                let Some(row) = port.table.admit(peer, &port.settings) else { continue };
                let Some(file) = files.take() else {
                    let why = format_args!("refused a client: the limit on open files is reached");
                    port.table.report(Fault::ConnectionLimit, Some(peer), why);
                    continue;
                };

                let port = Arc::clone(port);
                let acceptor = acceptor.clone();
                tokio::spawn(async move {
                    connection::run(stream, acceptor, row, port).await;
                    drop(file);
                });
            }
            Err(error) => {
                port.table.report(Fault::Accept, None, format_args!("cannot accept a client: {error}"));
                tokio::time::sleep(ACCEPT_PAUSE).await;
            }
        }
    }
}

/// The connections that fit into the limit on open files.
fn connection_limit(configured: u32, possible: u32) -> u32 {
    if configured > possible {
        info!("the limit on open files lowers max_connections from {configured} to {possible}");
    }
    if configured == 0 { possible } else { configured.min(possible) }
}

/// Decodes and translates any bytes as a handshake and as a request. For fuzzers.
pub fn decode_client_frame(frame: &[u8]) -> (Option<ConnectRequest>, Option<ClientRequest>) {
    let handshake = request::handshake(frame, [0; 16], None).map(|(request, _)| request);
    let peers = peers::Settings { listen: Some(Address::loopback(1)), ..peers::Settings::alone(1) };
    let settings = Settings {
        super_digest: Some("super:digest".to_owned()),
        reconfig: Some(peers),
        ..Settings::default()
    };
    let call = request::translate(frame, &settings).map(|call| call.request);
    (handshake.ok(), call.ok())
}
