//! The server: one thread accepts connections, and each connection has its own thread.

use super::http::{self, Trouble};
use super::library::Library;
use super::route::refuse;
use super::site::{HttpRequest, HttpResponse, Site};
use crate::registry::Registry;
use std::io;
use std::net::{TcpListener, TcpStream};
use std::path::PathBuf;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread::Scope;
use std::time::{Duration, Instant};

/// The most concurrent connections.
const MOST_CONNECTIONS: usize = 128;

/// How long a request for changes waits for one.
const PATIENCE: Duration = Duration::from_secs(25);

/// How often the folder is checked while a request waits.
const LOOK: Duration = Duration::from_millis(400);

/// The settings of the server.
#[derive(Clone, Debug)]
pub struct Start {
    /// The folder of traces, or one trace file.
    pub place: PathBuf,
    /// The port; 0 takes a free one.
    pub port: u16,
    /// The file with the table of known defects, which need not exist yet.
    pub defects: Option<PathBuf>,
}

/// A server that listens, and answers once [`Server::run`] is called.
pub struct Server<'r> {
    /// On the loopback interface, by IPv4 and, where there is one, by IPv6: `localhost` may mean either.
    listeners: Vec<TcpListener>,
    site: Site<'r>,
    port: u16,
    stopped: AtomicBool,
    connections: AtomicUsize,
}

impl<'r> Server<'r> {
    /// Listens on the loopback interface.
    ///
    /// # Errors
    /// If the port is taken.
    pub fn new(registry: &'r Registry, start: &Start) -> io::Result<Self> {
        let listener = TcpListener::bind(("127.0.0.1", start.port))?;
        let port = listener.local_addr()?.port();
        let library = Mutex::new(Library::new(&start.place));
        let site = Site { registry, library, defects: start.defects.clone() };
        let (stopped, connections) = (AtomicBool::new(false), AtomicUsize::new(0));
        let listeners = [Some(listener), TcpListener::bind(("::1", port)).ok()];
        let listeners = listeners.into_iter().flatten().collect();
        Ok(Server { listeners, site, port, stopped, connections })
    }

    /// The address of the page.
    pub fn url(&self) -> String {
        format!("http://127.0.0.1:{}/", self.port)
    }

    /// The stored runs and the models.
    pub fn site(&self) -> &Site<'r> {
        &self.site
    }

    /// The id of the only run, if there is only one.
    pub fn only(&self) -> Option<String> {
        self.site.runs().only().map(str::to_owned)
    }

    /// Answers until [`Server::stop`] is called.
    pub fn run(&self) {
        std::thread::scope(|scope| {
            for listener in &self.listeners {
                scope.spawn(move || self.accept(listener, scope));
            }
        });
    }

    fn accept<'scope>(&'scope self, listener: &TcpListener, scope: &'scope Scope<'scope, '_>) {
        for connection in listener.incoming() {
            if self.stopped.load(Ordering::Relaxed) {
                break;
            }
            match connection {
                Ok(socket) => {
                    let serve = move || self.serve(&socket);
                    // If no thread can be started, the connection is closed.
                    drop(std::thread::Builder::new().spawn_scoped(scope, serve));
                }
                // The client has gone, or no socket is free. Wait, because other connections may be closed in the
                // meantime.
                Err(_) => std::thread::sleep(Duration::from_millis(10)),
            }
        }
    }

    /// Ends [`Server::run`] after the current answers are sent.
    pub fn stop(&self) {
        self.stopped.store(true, Ordering::Relaxed);
        // `run` is blocked until connections arrive, so make them. If that fails, the server no longer listens.
        for address in self.listeners.iter().filter_map(|listener| listener.local_addr().ok()) {
            drop(TcpStream::connect(address));
        }
    }

    fn serve(&self, socket: &TcpStream) {
        let others = self.connections.fetch_add(1, Ordering::Relaxed);
        let (answer, bare) = match (others < MOST_CONNECTIONS).then(|| http::read(socket)) {
            Some(Ok((ask, bare))) => (Some(self.answer(&ask)), bare),
            Some(Err(Trouble::Refused(answer))) => (Some(answer), false),
            Some(Err(Trouble::Gone)) => (None, false),
            None => (Some(HttpResponse::text(503, "Too many connections.")), false),
        };
        // The client may have gone; the error is ignored.
        drop(answer.map(|answer| http::write(socket, &answer, bare)));
        self.connections.fetch_sub(1, Ordering::Relaxed);
    }

    fn answer(&self, ask: &HttpRequest) -> HttpResponse {
        let waits = ask.url.strip_prefix("/api/events?after=").and_then(|after| after.parse().ok());
        match (waits, refuse(ask, self.port)) {
            (Some(_), Some(refusal)) => refusal,
            (Some(after), None) => self.news(after),
            (None, _) => self.site.answer(ask, self.port),
        }
    }

    /// Waits until the folder is newer than `after`, or the time limit passes.
    fn news(&self, after: u64) -> HttpResponse {
        let begin = Instant::now();
        loop {
            let version = {
                let mut runs = self.site.runs();
                runs.refresh_after(LOOK);
                runs.version()
            };
            if version != after || begin.elapsed() > PATIENCE || self.stopped.load(Ordering::Relaxed) {
                return HttpResponse::value(&serde_json::json!({ "version": version }));
            }
            std::thread::sleep(LOOK);
        }
    }
}

/// Serves `start` until the process ends. `ready` is called first, for example to print the address.
///
/// # Errors
/// If the port is taken.
pub fn serve(registry: &Registry, start: &Start, ready: impl FnOnce(&Server<'_>)) -> io::Result<()> {
    let server = Server::new(registry, start)?;
    ready(&server);
    server.run();
    Ok(())
}
