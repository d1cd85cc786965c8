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
//! | `words.rs`, `dumps.rs`, `problems.rs`; `commands.rs` | the four-letter words; the admin port |
//! | `statistics.rs`, `listings.rs` | what those show |
//! | `waiting.rs` | the port of a server that has no cluster yet |

mod auth;
pub(crate) mod commands;
mod connection;
mod dumps;
mod inbox;
mod listings;
mod outbox;
mod problems;
mod reconfig;
mod reply;
mod request;
pub(crate) mod server_line;
mod session;
mod settings;
mod statistics;
mod table;
pub(crate) mod waiting;
mod words;

pub(crate) use auth::{Authentication, Users};
pub(crate) use settings::Settings;
pub(crate) use statistics::metrics_page;
pub(crate) use table::Table;

use crate::cluster::peers;
use crate::engine;
use crate::system::files::Files;
use crate::system::tls::Acceptor;
use quorate_core::node::{ClientRequest, ConnectRequest};
use quorate_net::address::Address;
use std::sync::Arc;
use std::time::{Duration, Instant};
use table::Fault;
use tokio::net::TcpListener;
use tracing::info;

/// The pause after a failed `accept`. Its cause, such as a lack of file descriptors, would make an immediate retry fail too.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// What all connections share.
pub(crate) struct Port {
    settings: Settings,
    engine: engine::Handle,
    pub(crate) table: Table,
    /// Held while a listing is made.
    listing: Arc<tokio::sync::Mutex<()>>,
    /// The port numbers without and with TLS.
    plain_number: Option<u16>,
    secure_number: Option<u16>,
    started: Instant,
}

/// The listeners on `zk_addr` and `zk_tls_addr`.
type Listeners = [(Option<TcpListener>, Acceptor); 2];

impl Port {
    pub(crate) fn new(
        listeners: &Listeners,
        mut settings: Settings,
        engine: engine::Handle,
        table: Table,
        files: &Files,
    ) -> Arc<Port> {
        settings.max_connections = connection_limit(settings.max_connections, files.total());

        let [(plain, _), (secure, _)] = listeners;
        Arc::new(Port {
            settings,
            engine,
            table,
            listing: Arc::default(),
            plain_number: plain.as_ref().and_then(port_number),
            secure_number: secure.as_ref().and_then(port_number),
            started: Instant::now(),
        })
    }

    fn uptime_ms(&self) -> u64 {
        self.started.elapsed().as_millis() as u64
    }
}

/// Serves clients until the task is dropped.
pub(crate) async fn serve(listeners: Listeners, port: Arc<Port>, files: Files) {
    let [(plain, plain_acceptor), (secure, secure_acceptor)] = listeners;
    tokio::join!(
        accept(plain, plain_acceptor, &port, &files),
        accept(secure, secure_acceptor, &port, &files)
    );
}

fn port_number(listener: &TcpListener) -> Option<u16> {
    listener.local_addr().ok().map(|address| address.port())
}

/// Spawns a task for each client within the limits, and closes the connections of the others. Never
/// returns, even without a listener.
async fn accept(listener: Option<TcpListener>, acceptor: Acceptor, port: &Arc<Port>, files: &Files) {
    let Some(listener) = listener else { return std::future::pending().await };
    let is_secure = matches!(acceptor, Acceptor::Tls(_));

    loop {
        match listener.accept().await {
            Ok((stream, peer)) => {
                let Some(row) = port.table.admit(peer, is_secure, &port.settings) else { continue };
                let Some(file) = files.take() else {
                    let message = format_args!("refused a client: the limit on open files is reached");
                    port.table.report(Fault::ConnectionLimit, Some(peer), message);
                    continue;
                };

                let port = Arc::clone(port);
                let acceptor = acceptor.clone();
                tokio::spawn(async move {
                    let account = row.account.clone();
                    tokio::select! {
                        () = connection::run(stream, acceptor, row, port) => {}
                        () = account.evicted() => {}
                    }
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
    let handshake = request::handshake(frame, [0; 16], None).map(|handshake| handshake.request);

    // These settings enable the paths for `reconfig`, all schemes and the super user. No port is opened.
    let peers = peers::Settings { listen: Some(Address::loopback(1)), ..peers::Settings::alone(1) };
    let settings = Settings {
        super_digest: Some("super:digest".to_owned()),
        reconfig: Some(peers),
        authentication: Authentication { has_sasl: true, has_x509: true, ..Authentication::default() },
        ..Settings::default()
    };
    let call = request::translate(frame, &settings, &mut auth::Login::default()).map(|call| call.request);
    (handshake.ok(), call.ok())
}
