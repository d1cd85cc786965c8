//! Accepts HTTP connections. At the limit an old one is closed, so that idle and slow clients lock nobody out.

use super::bounded::{self, Metered};
use crate::engine::replies::{Account, Budget};
use crate::system::files::{File, Files};
use crate::system::tls::Acceptor;
use axum::{Router, body::Body, http::Request};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{AbortHandle, JoinSet};

/// The time in which the head of a request must arrive, and its largest size.
const HEAD_TIMEOUT: Duration = Duration::from_secs(30);
const HEAD_BYTES: usize = 64 << 10;

struct Connection {
    task: AbortHandle,
    /// The connection holds one strong reference, and its request in progress another.
    users: Weak<()>,
    file: Option<File>,
}

impl Connection {
    fn is_idle(&self) -> bool {
        self.users.strong_count() < 2
    }
}

/// Serves `routes` on at most `limit` connections. At that limit, or without a file descriptor, a
/// new connection replaces an old one.
pub(crate) async fn serve(
    mut listener: TcpListener,
    acceptor: Acceptor,
    routes: Router,
    limit: u32,
    files: Files,
    replies: Budget,
) {
    tracing::trace!(?routes, "serving HTTP");
    let mut tasks = JoinSet::new();
    // The ids ascend, so the oldest connection comes first.
    let mut open = BTreeMap::<u64, Connection>::new();

    for id in 0.. {
        tokio::select! {
            biased;
            Some(ended) = tasks.join_next() => {
                if let Ok(ended_id) = ended {
                    open.remove(&ended_id);
                }
            }
            // After a failure to accept, this pauses and tries again.
            (stream, _) = axum::serve::Listener::accept(&mut listener) => {
                let mut file = files.take_for_http().filter(|_| open.len() < limit as usize);
                if file.is_none() {
                    file = evict(&mut open);
                    // The aborted task closes its socket when it next runs.
                    tokio::task::yield_now().await;
                }

                let user = Arc::new(());
                let users = Arc::downgrade(&user);
                let account = replies.open_account();
                let task = tasks.spawn(serve_connection(id, stream, acceptor.clone(), routes.clone(), user, account));
                open.insert(id, Connection { task, users, file });
            }
        }
    }
}

/// Closes the oldest connection without a request in progress, or else the oldest. Returns its file
/// permit for reuse.
fn evict(open: &mut BTreeMap<u64, Connection>) -> Option<File> {
    let oldest_idle = open.iter().find(|(_, connection)| connection.is_idle());
    let (&id, _) = oldest_idle.or(open.first_key_value())?;

    let evicted = open.remove(&id)?;
    evicted.task.abort();
    evicted.file
}

/// Serves HTTP/1.1 on one connection, and returns `id` when it has ended. Each request holds a
/// clone of `user`, whose reference count thus tells whether the connection is idle.
async fn serve_connection(
    id: u64,
    stream: TcpStream,
    acceptor: Acceptor,
    routes: Router,
    user: Arc<()>,
    account: Account,
) -> u64 {
    let stream = match acceptor.accept(stream).await {
        Ok(stream) => stream,
        Err(error) => {
            tracing::debug!("refused an HTTPS client: {error}");
            return id;
        }
    };

    let routes = TowerToHyperService::new(routes);
    let service = service_fn(|request: Request<Incoming>| {
        let response = Box::pin(bounded::respond(&routes, request.map(Body::new), &account));
        let user = Arc::clone(&user);
        async move {
            // This reference marks the connection as busy until the response is ready.
            let _user = user;
            Ok::<_, Infallible>(response.await)
        }
    });

    let mut http = http1::Builder::new();
    // Some of Consul's clients look headers up by their exact names.
    http.timer(TokioTimer::new())
        .header_read_timeout(HEAD_TIMEOUT)
        .max_buf_size(HEAD_BYTES)
        .title_case_headers(true);

    let stream = TokioIo::new(Metered { stream, account: account.clone() });
    tokio::select! {
        _ = http.serve_connection(stream, service) => {}
        () = account.evicted() => {}
    }
    id
}
